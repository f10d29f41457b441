package io.scrimplb.proxy.transport.loop;

import static io.scrimplb.testing.Patience.PATIENCE;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.unix.UnixChannel;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.socket.ConnectFailures;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(OS.LINUX)
final class DatagramBurstTest {
    private static final InetSocketAddress ANY_PORT = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

    private final EventLoops loops = EventLoops.single(SocketApi.EPOLL);
    private final Loop loop = loops.loops().get(0);
    private final Channel socket = SocketApi.EPOLL.newDatagram();
    private final AtomicInteger combinedWrites = new AtomicInteger();
    private final CompletableFuture<Throwable> loss = new CompletableFuture<>();
    private final DatagramBurst.Losses losses = (datagrams, cause) -> loss.complete(cause);
    private final Random random = new Random(139);
    private final List<DatagramSocket> recipients = new ArrayList<>();

    /** Makes writes wait in Netty, as a full socket does. A socket on loopback never fills up. */
    private volatile boolean full;

    private record Datagram(DatagramSocket to, byte[] bytes) {}

    @BeforeEach
    void bind() {
        socket.config().setAutoRead(false);
        socket.pipeline().addLast(new ChannelOutboundHandlerAdapter() {
            @Override
            public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
                combinedWrites.incrementAndGet();
                var unused = ctx.write(message, promise);
            }

            @Override
            public void flush(ChannelHandlerContext ctx) {
                if (!full) {
                    ctx.flush();
                }
            }
        });
        loop.executor().register(socket).syncUninterruptibly();
        socket.bind(ANY_PORT).syncUninterruptibly();
    }

    @AfterEach
    void close() {
        recipients.forEach(DatagramSocket::close);
        loops.close();
    }

    private DatagramSocket recipient() throws IOException {
        DatagramSocket recipient = new DatagramSocket(ANY_PORT);
        recipient.setSoTimeout(PATIENCE_MILLIS);
        recipients.add(recipient);
        return recipient;
    }

    private Datagram datagram(DatagramSocket to, int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return new Datagram(to, bytes);
    }

    private List<Datagram> equalDatagrams(DatagramSocket to, int count) {
        return Stream.generate(() -> datagram(to, 1_400)).limit(count).toList();
    }

    /** Sends the datagrams as if they had arrived together. */
    private void forward(List<Datagram> datagrams) throws Exception {
        forward(datagrams, true);
    }

    private void forward(List<Datagram> datagrams, boolean accepted) throws Exception {
        loop.executor()
                .submit(() -> {
                    DatagramBurst burst = loop.datagrams().burst();
                    burst.beginRead();
                    for (Datagram datagram : datagrams) {
                        ByteBuf bytes = Unpooled.directBuffer(datagram.bytes().length + 1)
                                .writeBytes(datagram.bytes());
                        var to = socket.remoteAddress() == null ? datagram.to().getLocalSocketAddress() : null;
                        assertThat(burst.send(socket, bytes, (InetSocketAddress) to, losses))
                                .isEqualTo(accepted);
                        bytes.release();
                    }
                    burst.endRead();
                    return null;
                })
                .get();
    }

    private void assertArrived(List<Datagram> datagrams) throws IOException {
        for (Datagram datagram : datagrams) {
            DatagramPacket packet = new DatagramPacket(new byte[4_000], 4_000);
            datagram.to().receive(packet);
            assertThat(Arrays.copyOf(packet.getData(), packet.getLength())).isEqualTo(datagram.bytes());
        }
        assertThat(loss).isNotDone();
    }

    @Test
    void equalDatagramsAfterTheFirstShareOneWrite() throws Exception {
        List<Datagram> datagrams = equalDatagrams(recipient(), 32);

        forward(datagrams);

        assertArrived(datagrams);
        assertThat(combinedWrites).hasValue(1);
    }

    @Test
    void everyRecipientGetsItsOwnDatagramsWholeAndInOrder() throws Exception {
        List<DatagramSocket> two = List.of(recipient(), recipient());
        int[] lengths = {0, 1, 100, 1_400, 1_472, 1_473, 3_000};
        for (int round = 0; round < 200; round++) {
            List<Datagram> datagrams = new ArrayList<>();
            DatagramSocket to = two.get(0);
            int length = 100;
            for (int i = 0; i < 20; i++) {
                to = random.nextInt(6) == 0 ? two.get(random.nextInt(2)) : to;
                length = random.nextInt(3) == 0 ? lengths[random.nextInt(lengths.length)] : length;
                datagrams.add(datagram(to, length));
            }

            forward(datagrams);

            assertArrived(datagrams);
        }
    }

    @Test
    void datagramsGoSinglyWhereTheKernelRefusesToSplitThem() throws Exception {
        // SO_NO_CHECK turns off checksums, without which Linux refuses segmentation.
        ((io.netty.channel.unix.Socket) ((UnixChannel) socket).fd()).setIntOpt(1, 11, 1);
        List<Datagram> datagrams = equalDatagrams(recipient(), 5);

        for (int round = 0; round < 2; round++) {
            forward(datagrams);
            assertArrived(datagrams);
        }

        assertThat(combinedWrites).as("attempts").hasValue(1);
    }

    @Test
    void aFullSocketKeepsOneBurstAndRecovers() throws Exception {
        DatagramSocket to = recipient();
        List<Datagram> waiting = equalDatagrams(to, 5);
        full = true;
        forward(waiting);
        forward(equalDatagrams(to, 5), false);

        full = false;
        socket.flush();
        List<Datagram> later = equalDatagrams(to, 5);
        forward(later);

        assertArrived(waiting);
        assertArrived(later);
    }

    @Test
    void theSenderLearnsOfAClosedPort() throws Exception {
        DatagramSocket gone = recipient();
        socket.connect(gone.getLocalSocketAddress()).syncUninterruptibly();
        // A socket that is connected elsewhere refuses our datagrams, but keeps other tests from taking the port.
        gone.connect(recipient().getLocalSocketAddress());

        forward(equalDatagrams(gone, 5));

        assertThat(loss).succeedsWithin(PATIENCE).matches(ConnectFailures::isRefused);
    }
}
