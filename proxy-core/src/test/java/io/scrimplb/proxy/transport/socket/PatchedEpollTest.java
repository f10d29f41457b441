package io.scrimplb.proxy.transport.socket;

import static io.scrimplb.testing.Patience.PATIENCE;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.util.ReferenceCountUtil;
import io.scrimplb.proxy.partners.AcceptingSocket;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.loop.Loop;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Faults of Netty's epoll that {@link PatchedEpoll} avoids. TcpTest shows the other one. */
class PatchedEpollTest {
    private static final int ROUNDS = 50;

    private final BlockingQueue<Socket> accepted = new ArrayBlockingQueue<>(16);
    private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
    private final AtomicInteger reused = new AtomicInteger();

    @Test
    void anEventOfAClosedChannelDoesNotReachTheOneThatGotItsDescriptor() throws Exception {
        assumeTrue(SocketApi.EPOLL.missing() == null, "no epoll on this machine");
        try (AcceptingSocket endpoint = AcceptingSocket.start("PatchedEpollTest endpoint", (socket, number) -> {
                    accepted.add(socket);
                    InputStream in = socket.getInputStream();
                    while (in.read() >= 0) {
                        // Waits until the proxy's side closes.
                    }
                });
                EventLoops loops = new EventLoops(SocketApi.EPOLL, 1, new KernelPipes(0))) {
            for (int round = 0; round < ROUNDS; round++) {
                twoEventsOfWhichTheFirstClosesTheOther(loops, endpoint.address());
            }
        }

        assertThat(failures).isEmpty();
        assertThat(reused).as("rounds in which the descriptor came back").hasPositiveValue();
    }

    @Test
    void aConnectThatIsCompleteDoesNotWaitBehindAFloodWhileItsTimeRunsOut() throws Exception {
        assumeTrue(SocketApi.EPOLL.missing() == null, "no epoll on this machine");
        try (AcceptingSocket endpoint = AcceptingSocket.start("PatchedEpollTest endpoint", (socket, number) -> {
                    accepted.add(socket);
                    socket.getInputStream().readAllBytes();
                });
                EventLoops loops = new EventLoops(SocketApi.EPOLL, 1, new KernelPipes(0))) {
            Loop loop = loops.loops().get(0);
            CompletableFuture<ChannelFuture> honest = new CompletableFuture<>();
            CompletableFuture<Boolean> connectedBeforeTimers = new CompletableFuture<>();
            Channel flooding = loops.dialer()
                    .sockets(loop, PATIENCE, socket -> {})
                    .handler(new ChannelInboundHandlerAdapter() {
                        @Override
                        public void channelRead(ChannelHandlerContext ctx, Object message) {
                            ReferenceCountUtil.release(message);
                            for (int i = 0; i < PatchedEpoll.MAX_NEW_CHANNELS; i++) {
                                loop.executor()
                                        .register(new EpollSocketChannel())
                                        .channel()
                                        .close();
                            }
                            loop.executor()
                                    .execute(() -> connectedBeforeTimers.complete(
                                            honest.join().isSuccess()));
                        }
                    })
                    .connect(endpoint.address())
                    .sync()
                    .channel();
            Socket stranger = otherEnd(flooding);

            loop.executor()
                    .submit(() -> {
                        send(stranger);
                        return honest.complete(loops.dialer()
                                .sockets(loop, PATIENCE, socket -> {})
                                .handler(new ChannelInboundHandlerAdapter())
                                .connect(endpoint.address()));
                    })
                    .sync();

            assertThat(connectedBeforeTimers.get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS))
                    .isTrue();
        }
    }

    private void twoEventsOfWhichTheFirstClosesTheOther(EventLoops loops, InetSocketAddress address) throws Exception {
        Loop loop = loops.loops().get(0);
        CompletableFuture<ChannelFuture> third = new CompletableFuture<>();
        Channel[] pair = new Channel[2];
        for (int i = 0; i < 2; i++) {
            int other = 1 - i;
            pair[i] = loops.dialer()
                    .sockets(loop, PATIENCE, socket -> {})
                    .handler(new ChannelInboundHandlerAdapter() {
                        @Override
                        public void channelRead(ChannelHandlerContext ctx, Object message) {
                            ReferenceCountUtil.release(message);
                            if (!third.isDone()) {
                                third.complete(replace(loops, loop, address, pair[other]));
                            }
                        }
                    })
                    .connect(address)
                    .sync()
                    .channel();
        }
        Socket first = otherEnd(pair[0]);
        Socket second = otherEnd(pair[1]);
        CountDownLatch bothSent = new CountDownLatch(1);
        CountDownLatch held = new CountDownLatch(1);
        loop.executor().execute(() -> {
            held.countDown();
            awaitQuietly(bothSent);
        });
        // Otherwise the loop would read the first byte before it waits for events.
        assertThat(held.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
        send(first);
        send(second);
        bothSent.countDown();

        Channel made = third.get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS).sync().channel();
        otherEnd(made);
        made.close().sync();
        pair[0].close().sync();
        pair[1].close().sync();
    }

    /** The accepted side of a connection. Ignores strangers who connect to a port that another server had before. */
    private Socket otherEnd(Channel channel) throws InterruptedException {
        int port = ((InetSocketAddress) channel.localAddress()).getPort();
        Socket found = accepted.take();
        while (found.getPort() != port) {
            accepted.add(found);
            found = accepted.take();
        }
        return found;
    }

    /** Closes a channel and opens another one, which gets the lowest free descriptor. */
    private ChannelFuture replace(EventLoops loops, Loop loop, InetSocketAddress address, Channel old) {
        int descriptor = ((EpollSocketChannel) old).fd().intValue();
        old.close();
        ChannelFuture made = loops.dialer()
                .sockets(loop, PATIENCE, socket -> {})
                .handler(new ChannelInboundHandlerAdapter() {
                    @Override
                    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
                        failures.add(cause);
                    }
                })
                .connect(address);
        if (((EpollSocketChannel) made.channel()).fd().intValue() == descriptor) {
            reused.incrementAndGet();
        }
        return made;
    }

    private static void send(Socket socket) throws IOException {
        socket.getOutputStream().write('x');
    }

    private static void awaitQuietly(CountDownLatch latch) {
        try {
            if (!latch.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)) {
                throw new IllegalStateException("the bytes were not sent");
            }
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
