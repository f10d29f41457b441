package io.scrimplb.proxy.transport;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.scrimplb.proxy.partners.SilentAddress;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Cancelling an attempt to reach an application that does not accept connections. */
class DialerTest {
    private final EventLoops loops = EventLoops.single(SocketApi.NIO);
    private final Loop loop = loops.loops().get(0);
    private final CompletableFuture<Throwable> failure = new CompletableFuture<>();

    @AfterEach
    void stop() {
        loops.close();
    }

    @Test
    void cancellingClosesATcpSocketThatIsStillConnecting() throws Exception {
        CompletableFuture<Void> closed = new CompletableFuture<>();
        try (SilentAddress application = SilentAddress.open()) {
            connectAndCancel(new Dial(application.address(), NEVER, null), new ChannelInitializer<>() {
                @Override
                protected void initChannel(Channel socket) {
                    socket.closeFuture().addListener(done -> closed.complete(null));
                }
            });

            assertThat(failure).succeedsWithin(PATIENCE).isInstanceOf(ClosedChannelException.class);
            assertThat(closed).succeedsWithin(PATIENCE);
        }
    }

    @Test
    void cancellingTellsAUnixEndpointToGiveUp() throws Exception {
        AtomicReference<CompletableFuture<Channel>> attempt = new AtomicReference<>();
        UnixEndpoint application = new UnixEndpoint() {
            @Override
            public String label() {
                return "busy.sock";
            }

            @Override
            public void connect(SocketApi api, CompletableFuture<Channel> result) {
                attempt.set(result);
            }
        };
        InetSocketAddress id = new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);

        connectAndCancel(new Dial(id, NEVER, null, application), new ChannelInboundHandlerAdapter());

        assertThat(failure).succeedsWithin(PATIENCE).isInstanceOf(CancellationException.class);
        assertThat(attempt.get()).isCancelled();
    }

    private void connectAndCancel(Dial dial, ChannelHandler handler) throws Exception {
        Runnable cancel = loop.executor()
                .submit(() -> loops.dialer().connectCancellable(loop, dial, handler, failure::complete))
                .get();
        loop.executor().execute(cancel);
    }
}
