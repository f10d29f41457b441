package io.scrimplb.membership.transport;

import io.netty.channel.IoEventLoop;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SingleThreadIoEventLoop;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;

/**
 * Event loops that survive an {@link OutOfMemoryError}. Netty ends the thread of the loop in which one occurs, and the
 * other members then remove this one. Here the loop continues with its next iteration: the kernel reports unhandled
 * events again, and by then there may be memory. JGroups allocates by lengths that a member sends, which no budget can check.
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
                // Not logged, because that needs memory too.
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

        /** Closes the channels. Netty leaves them open if the shutdown comes while the loop runs tasks. */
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
