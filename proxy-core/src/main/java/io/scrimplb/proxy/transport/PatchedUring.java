package io.scrimplb.proxy.transport;

import io.netty.channel.IoHandle;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerContext;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.IoRegistration;
import io.netty.util.concurrent.ThreadAwareExecutor;

/**
 * Works around a fault of Netty's io_uring in 4.2.21 that can crash the JVM when an event loop ends.
 *
 * <p>A loop always has a read of its eventfd under way, so that it can be woken. At the end Netty cancels that read and frees its buffer
 * without waiting for the outcome. On a busy machine the kernel may still do the read, and write into freed memory. Netty does wait for the
 * read if another thread has just woken the loop. So here the loop wakes itself last, and passes for another thread.
 */
final class PatchedUring implements IoHandler {
    private final IoHandler uring;
    private volatile boolean posingAsAnotherThread;

    /** @param netty makes the handler of io_uring */
    PatchedUring(IoHandlerFactory netty, ThreadAwareExecutor loop) {
        this.uring = netty.newHandler(new ThreadAwareExecutor() {
            @Override
            public boolean isExecutorThread(Thread thread) {
                return !posingAsAnotherThread && loop.isExecutorThread(thread);
            }

            @Override
            public void execute(Runnable task) {
                loop.execute(task);
            }
        });
    }

    @Override
    public void destroy() {
        posingAsAnotherThread = true;
        try {
            uring.wakeup();
        } finally {
            posingAsAnotherThread = false;
        }
        uring.destroy();
    }

    @Override
    public void initialize() {
        uring.initialize();
    }

    @Override
    public int run(IoHandlerContext context) {
        return uring.run(context);
    }

    @Override
    public void prepareToDestroy() {
        uring.prepareToDestroy();
    }

    @Override
    public IoRegistration register(IoHandle handle) throws Exception {
        return uring.register(handle);
    }

    @Override
    public void wakeup() {
        uring.wakeup();
    }

    @Override
    public boolean isCompatible(Class<? extends IoHandle> handleType) {
        return uring.isCompatible(handleType);
    }
}
