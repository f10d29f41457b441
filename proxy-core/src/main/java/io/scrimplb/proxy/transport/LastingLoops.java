package io.scrimplb.proxy.transport;

import io.netty.channel.IoEventLoop;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SingleThreadIoEventLoop;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;

/**
 * Event loops that survive a lack of memory. In Netty an OutOfMemoryError ends the thread of a loop, and all its connections
 * hang for ever. These loops continue with the next turn. The kernel then reports the unhandled events again, and there may be
 * memory by then.
 */
public final class LastingLoops extends MultiThreadIoEventLoopGroup {
    public LastingLoops(int count, ThreadFactory threads, IoHandlerFactory io) {
        super(count, threads, io);
    }

    /** Called by the constructor of the base class. */
    @Override
    protected IoEventLoop newChild(Executor executor, IoHandlerFactory io, Object... none) {
        return new LastingLoop(this, executor, io);
    }

    private static final class LastingLoop extends SingleThreadIoEventLoop {
        LastingLoop(LastingLoops group, Executor executor, IoHandlerFactory io) {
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
