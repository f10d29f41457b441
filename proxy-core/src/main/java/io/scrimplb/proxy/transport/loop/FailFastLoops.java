package io.scrimplb.proxy.transport.loop;

import io.netty.channel.IoEventLoop;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SingleThreadIoEventLoop;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/**
 * Event loops that do not die silently. When an {@link Error} ends a loop, Netty only logs it and leaves the loop's
 * connections hanging. These loops pass the error to the thread's uncaught exception handler, which can end the
 * process.
 */
public final class FailFastLoops extends MultiThreadIoEventLoopGroup {
    public FailFastLoops(int count, ThreadFactory threads, IoHandlerFactory io) {
        super(count, threads, io);
    }

    /** Reports an error that Netty would swallow. */
    public static void escalate(Error cause) {
        Thread thread = Thread.currentThread();
        thread.getUncaughtExceptionHandler().uncaughtException(thread, cause);
    }

    /** Called by the constructor of the base class. */
    @Override
    protected IoEventLoop newChild(Executor executor, IoHandlerFactory io, Object... none) {
        return new FailFastLoop(this, executor, io);
    }

    private static final class FailFastLoop extends SingleThreadIoEventLoop {

        private static final long NO_DEADLINE = -1;

        FailFastLoop(FailFastLoops group, Executor executor, IoHandlerFactory io) {
            super(group, executor, io);
        }

        /** Lets an epoll loop without timers sleep until it has work. By default, Netty wakes it every second. */
        @Override
        protected long deadlineNanos() {
            return nextScheduledTaskDeadlineNanos();
        }

        /** The counterpart of {@link #deadlineNanos} for an NIO loop. */
        @Override
        protected long delayNanos(long nowNanos) {
            return deadlineNanos() == NO_DEADLINE ? TimeUnit.HOURS.toNanos(1) : super.delayNanos(nowNanos);
        }

        @Override
        protected void run() {
            try {
                super.run();
            } catch (Error e) {
                escalate(e);
                throw e;
            }
        }

        /**
         * Makes sure that the event loop's channels are closed on shutdown. Netty normally closes them itself, but
         * skips that step if the shutdown begins while the loop is running tasks.
         */
        @Override
        protected boolean confirmShutdown() {
            if (!isShuttingDown()) {
                return false;
            }
            ioHandler().prepareToDestroy();
            return super.confirmShutdown();
        }
    }
}
