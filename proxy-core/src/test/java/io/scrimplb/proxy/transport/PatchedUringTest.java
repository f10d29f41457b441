package io.scrimplb.proxy.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.IoHandler;
import io.netty.channel.uring.IoUringIoHandler;
import io.netty.channel.uring.IoUringServerSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.ThreadAwareExecutor;
import io.netty.util.internal.CleanableDirectBuffer;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.lang.reflect.Field;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The fault is a race. Without the workaround, about one loop in a thousand shows it on a busy machine. */
@Tag(Part.SCENARIOS)
final class PatchedUringTest {
    private static final int ROUNDS = TestSize.of(250, 1_000);
    private static final int LOOPS = 4;

    private final Queue<ByteBuffer> givenUp = new ConcurrentLinkedQueue<>();

    @Test
    void theKernelWritesNothingIntoTheMemoryOfALoopThatHasEnded() throws Exception {
        assumeTrue(SocketApi.IO_URING.missing() == null, "no io_uring on this machine");

        for (int round = 0; round < ROUNDS; round++) {
            FailFastLoops loops = new FailFastLoops(
                    LOOPS, new DefaultThreadFactory("uring", true), loop -> new PatchedUring(this::watched, loop));
            for (int i = 0; i < LOOPS; i++) {
                new ServerBootstrap()
                        .group(loops)
                        .channel(IoUringServerSocketChannel.class)
                        .childHandler(new ChannelInboundHandlerAdapter())
                        .bind(InetAddress.getLoopbackAddress(), 0)
                        .sync();
            }
            loops.shutdownGracefully(0, 2, TimeUnit.SECONDS).sync();
        }

        assertThat(givenUp).hasSize(ROUNDS * LOOPS);
        assertThat(givenUp.stream().filter(buffer -> buffer.getLong(0) != 0).count())
                .as("late writes")
                .isZero();
    }

    @Test
    void theProxyUsesTheWorkaround() throws Exception {
        assumeTrue(SocketApi.IO_URING.missing() == null, "no io_uring on this machine");
        Queue<IoHandler> made = new ConcurrentLinkedQueue<>();

        FailFastLoops loops = new FailFastLoops(1, new DefaultThreadFactory("uring", true), loop -> {
            made.add(SocketApi.IO_URING.ioHandlers().newHandler(loop));
            return made.element();
        });
        loops.shutdownGracefully(0, 2, TimeUnit.SECONDS).sync();

        assertThat(made).singleElement().isInstanceOf(PatchedUring.class);
    }

    /** Netty's handler, which clears the buffer for its eventfd instead of freeing it. */
    private IoHandler watched(ThreadAwareExecutor loop) {
        IoHandler handler = IoUringIoHandler.newFactory().newHandler(loop);
        try {
            Field field = IoUringIoHandler.class.getDeclaredField("eventfdReadBufCleanable");
            field.setAccessible(true);
            ByteBuffer memory = ((CleanableDirectBuffer) field.get(handler)).buffer();
            field.set(handler, new CleanableDirectBuffer() {
                @Override
                public ByteBuffer buffer() {
                    return memory;
                }

                @Override
                public void clean() {
                    givenUp.add(memory.putLong(0, 0));
                }
            });
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("Netty has changed: check whether the workaround is still needed", e);
        }
        return handler;
    }
}
