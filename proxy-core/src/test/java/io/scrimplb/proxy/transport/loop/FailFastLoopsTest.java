package io.scrimplb.proxy.transport.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.IoHandle;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerContext;
import io.netty.channel.IoRegistration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class FailFastLoopsTest {

    /** Serves no channels. Runs out of memory. */
    private static final class Starved implements IoHandler {

        @Override
        public int run(IoHandlerContext context) {
            throw new OutOfMemoryError("as if");
        }

        @Override
        public void prepareToDestroy() {}

        @Override
        public void destroy() {}

        @Override
        public IoRegistration register(IoHandle handle) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void wakeup() {}

        @Override
        public boolean isCompatible(Class<? extends IoHandle> handleType) {
            return false;
        }
    }

    @Test
    void theErrorThatEndsALoopIsReportedAsUncaught() throws Exception {
        CompletableFuture<Throwable> uncaught = new CompletableFuture<>();
        ThreadFactory threads = task -> {
            Thread thread = new Thread(task);
            thread.setUncaughtExceptionHandler((ended, cause) -> uncaught.complete(cause));
            return thread;
        };
        FailFastLoops loops = new FailFastLoops(1, threads, executor -> new Starved());
        try {
            loops.execute(() -> {});

            assertThat(uncaught.get()).isInstanceOf(OutOfMemoryError.class);
        } finally {
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        }
    }
}
