package io.scrimplb.proxy.tunnel;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.AbstractEventExecutor;
import io.netty.util.concurrent.FastThreadLocal;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;

/**
 * Passes tasks between event loops, waking the receiving loop only once per batch. This saves context switches when
 * both loops share a processor. Thread-safe.
 */
final class Handover implements Runnable {
    private static final FastThreadLocal<Handover> OF_THREAD = new FastThreadLocal<>() {
        @Override
        protected Handover initialValue() {
            return new Handover();
        }
    };

    private static final Runnable NOTHING = () -> {};

    /** The loops that have received tasks from this thread but have not been woken yet. */
    private final List<EventLoop> unwoken = new ArrayList<>();

    /**
     * Submits a task to another event loop. To batch wakeups, the target loop is woken only after the calling loop has
     * run its pending tasks.
     *
     * @return false if the target loop has terminated
     */
    static boolean run(EventLoop from, EventLoop to, Runnable task) {
        if (from == to || !from.inEventLoop() || !(to instanceof AbstractEventExecutor other)) {
            return execute(to, task);
        }
        try {
            other.lazyExecute(task);
        } catch (RejectedExecutionException e) {
            return false;
        }
        Handover own = OF_THREAD.get();
        if (!own.unwoken.contains(to)) {
            own.unwoken.add(to);
            if (own.unwoken.size() == 1 && !execute(from, own)) {
                own.run();
            }
        }
        return true;
    }

    @Override
    public void run() {
        while (!unwoken.isEmpty()) {
            execute(unwoken.remove(unwoken.size() - 1), NOTHING);
        }
    }

    /** Submits a task and wakes the loop. Returns false if the loop has terminated. */
    static boolean execute(EventLoop loop, Runnable task) {
        try {
            loop.execute(task);
            return true;
        } catch (RejectedExecutionException e) {
            return false;
        }
    }
}
