package io.scrimplb.membership.transport;

import io.netty.channel.IoEventLoop;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SingleThreadIoEventLoop;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;

/**
 * Event loops that keep running after an {@link OutOfMemoryError}.
 *
 * <p>A peer can cause this error by declaring a huge length in a message, because JGroups allocates a buffer of that
 * length. Netty's standard loop would then terminate, and this member would drop out of the cluster. Continuing loses
 * no I/O events, because the kernel reports unhandled events again.
 */
final class ClusterEventLoops extends MultiThreadIoEventLoopGroup {
    ClusterEventLoops(int count, ThreadFactory threads, IoHandlerFactory io) {
        super(count, threads, io);
    }

    /** Called by the constructor of the superclass. */
    @Override
    protected IoEventLoop newChild(Executor executor, IoHandlerFactory io, Object... none) {
        return new ResilientLoop(this, executor, io);
    }

    private static final class ResilientLoop extends SingleThreadIoEventLoop {
        ResilientLoop(ClusterEventLoops group, Executor executor, IoHandlerFactory io) {
            super(group, executor, io);
        }

        @Override
        protected int runIo() {
            try {
                return super.runIo();
            } catch (OutOfMemoryError e) {
                // Keep the loop running. Do not log the error, because logging needs memory too.
                return 0;
            }
        }

        @Override
        protected boolean runAllTasks(long timeoutNanos) {
            try {
                return super.runAllTasks(timeoutNanos);
            } catch (OutOfMemoryError e) {
                return true;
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
