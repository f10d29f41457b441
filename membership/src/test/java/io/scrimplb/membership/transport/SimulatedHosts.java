package io.scrimplb.membership.transport;

import io.netty.channel.AbstractEventLoop;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelPromise;
import io.netty.channel.EventLoop;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoHandle;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.IoRegistration;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.ScheduledFuture;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Hosts that exchange packets under a virtual clock, all on the calling thread. The state is static because it replaces static methods
 * of the JDK; each {@link SimulationLoader} has its own copy.
 */
public final class SimulatedHosts {
    /** The minimum time between two random losses. Repeated losses would amount to a second broken link. */
    private static final long LOSS_INTERVAL_MILLIS = 2_000;

    private static final Queue<Task> tasks = new PriorityQueue<>();
    static final Map<InetSocketAddress, Host> listening = new HashMap<>();
    private static Random random = new Random(0);
    private static long nanos;
    private static long scheduledTasks;
    private static double lossRate;
    private static long lastLossMillis;

    private record Task(long dueNanos, long order, Runnable action) implements Comparable<Task> {
        @Override
        public int compareTo(Task other) {
            return dueNanos == other.dueNanos
                    ? Long.compare(order, other.order)
                    : Long.compare(dueNanos, other.dueNanos);
        }
    }

    private SimulatedHosts() {}

    /** Discards all hosts and begins a new history. */
    public static void reset(Random source) {
        listening.values().forEach(host -> host.crash(true));
        listening.clear();
        tasks.clear();
        random = source;
        nanos = 0;
        lossRate = 0;
        lastLossMillis = 0;
    }

    public static void setLossRate(double rate) {
        lossRate = rate;
    }

    /** Advances the clock, running each task when it is due. */
    public static void run(long millis) {
        long end = nanos + TimeUnit.MILLISECONDS.toNanos(millis);
        while (!tasks.isEmpty() && tasks.peek().dueNanos() <= end) {
            Task task = tasks.remove();
            nanos = Math.max(nanos, task.dueNanos());
            task.action().run();
        }
        nanos = Math.max(nanos, end);
    }

    static void after(long millis, Runnable action) {
        tasks.add(new Task(nanos + TimeUnit.MILLISECONDS.toNanos(millis), scheduledTasks++, action));
    }

    /** Sends a packet, and runs {@code arrival} unless the packet is dropped. */
    static void transmit(Host from, Host to, Runnable arrival) {
        if (random.nextDouble() < lossRate && currentTimeMillis() - lastLossMillis > LOSS_INTERVAL_MILLIS) {
            lastLossMillis = currentTimeMillis();
        } else if (from.powered && to.powered && !to.dropsFrom.contains(from)) {
            after(1 + random.nextInt(5), arrival);
        }
    }

    // The following methods replace the JDK's methods of the same names.

    public static long nanoTime() {
        return ++nanos;
    }

    public static long currentTimeMillis() {
        return TimeUnit.NANOSECONDS.toMillis(nanos);
    }

    public static Random current() {
        return random;
    }

    public static UUID randomUUID() {
        return new UUID(random.nextLong(), random.nextLong());
    }

    public static void shuffle(List<?> list) {
        Collections.shuffle(list, random);
    }

    public static NetworkInterface getByInetAddress(InetAddress address) {
        return null;
    }

    /** Replaces {@link NetworkWatch}, which reads the real kernel's tables. */
    record IdleWatch(EventLoop loop, Connections connections, Set<InetAddress> addresses) {
        void sweep(boolean overdue) {}

        int sweepsPerCheckWhenAlone() {
            return 20;
        }
    }

    /** A machine with a firewall and one member. It also serves as that member's event loop. */
    public static final class Host extends AbstractEventLoop implements IoEventLoop {
        /** The hosts whose packets the firewall silently drops. */
        public final Set<Host> dropsFrom = new HashSet<>();

        /** The hosts whose packets the firewall answers with a TCP reset. */
        public final Set<Host> rejectsFrom = new HashSet<>();

        /** Whether closing a socket sends a reset, as it does when a process dies with unread data. */
        public boolean resetsOnClose;

        final List<Channel> sockets = new ArrayList<>();
        InetSocketAddress address;
        Consumer<Channel> acceptor;
        private boolean running = true;
        private boolean powered = true;

        Host(int threads, ThreadFactory factory, IoHandlerFactory io) {}

        /** Kills the member. Unless the machine loses power too, the peers see its connections close. */
        public void crash(boolean losesPower) {
            running = false;
            powered = !losesPower;
            sockets.forEach(socket -> socket.unsafe().closeForcibly());
        }

        @Override
        public void execute(Runnable task) {
            schedule(task, 0, TimeUnit.MILLISECONDS);
        }

        @Override
        public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
            after(unit.toMillis(delay), () -> {
                if (running) {
                    task.run();
                }
            });
            return null;
        }

        @Override
        public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, long first, long delay, TimeUnit unit) {
            return schedule(
                    () -> {
                        task.run();
                        scheduleWithFixedDelay(task, delay, delay, unit);
                    },
                    first,
                    unit);
        }

        @Override
        public ChannelFuture register(Channel channel) {
            return register(new DefaultChannelPromise(channel, this));
        }

        @Override
        public ChannelFuture register(ChannelPromise promise) {
            promise.channel().unsafe().register(this, promise);
            return promise;
        }

        @Override
        @Deprecated
        public ChannelFuture register(Channel channel, ChannelPromise promise) {
            return register(promise);
        }

        @Override
        public Future<IoRegistration> register(IoHandle handle) {
            throw new UnsupportedOperationException();
        }

        @Override
        public IoEventLoop next() {
            return this;
        }

        @Override
        public boolean inEventLoop(Thread thread) {
            return true;
        }

        @Override
        public boolean isCompatible(Class<? extends IoHandle> type) {
            return true;
        }

        @Override
        public boolean isIoType(Class<? extends IoHandler> type) {
            return false;
        }

        @Override
        public boolean isShuttingDown() {
            return !running;
        }

        @Override
        public boolean isShutdown() {
            return !running;
        }

        @Override
        public boolean isTerminated() {
            return !running;
        }

        @Override
        public boolean awaitTermination(long timeout, TimeUnit unit) {
            return !running;
        }

        @Override
        public Future<?> shutdownGracefully(long quietPeriod, long timeout, TimeUnit unit) {
            return terminationFuture();
        }

        @Override
        public Future<?> terminationFuture() {
            return newPromise();
        }

        @Override
        @Deprecated
        public void shutdown() {
            throw new UnsupportedOperationException();
        }
    }
}
