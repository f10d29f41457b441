package io.scrimplb.proxy.transport;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class ReadAheadTest {
    private static final int GROWN_BYTES = 8 << 20;
    private static final int FULL_BYTES = ReadAhead.BASE_BYTES + WindowEstimator.MAX_BYTES;
    private static final int KERNEL_BYTES = 96 << 20;

    private final MemoryBudget budget = new MemoryBudget(1, 1 << 20, 1 << 20, KERNEL_BYTES);
    private final EmbeddedChannel tasks = new EmbeddedChannel();
    private final Loop loop = new Loop(0, tasks.eventLoop(), new KernelPipes(0), budget);
    private final List<EpollSocketChannel> sockets = new ArrayList<>();

    @AfterEach
    void closeSockets() throws Exception {
        for (EpollSocketChannel socket : sockets) {
            socket.fd().close();
        }
    }

    private ReadAhead fastDownload(long client) {
        assumeTrue(SocketApi.EPOLL.missing() == null && KernelSocket.maxRequestedReceiveBytes() >= GROWN_BYTES / 2);
        EpollSocketChannel socket = new EpollSocketChannel();
        sockets.add(socket);
        ReceiveWindow.install(loop, socket);
        ReadAhead download = requireNonNull(ReceiveWindow.of(socket)).readAhead(socket);
        download.begin(client);
        socket.config().setReceiveBufferSize(GROWN_BYTES / 2);
        download.read(GROWN_BYTES);
        return download;
    }

    private int bufferBytes(int download) {
        return sockets.get(download).config().getReceiveBufferSize();
    }

    /** Fills most of a download's receive buffer with data that nobody reads. */
    private void pause(int download) throws IOException {
        EpollSocketChannel socket = sockets.get(download);
        socket.config().setAutoRead(false);
        try (ServerSocketChannel server = ServerSocketChannel.open()) {
            server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            ((Socket) socket.fd()).connect(server.getLocalAddress());
            try (SocketChannel endpoint = server.accept()) {
                endpoint.write(ByteBuffer.allocate(FULL_BYTES / 2));
            }
        }
        await().until(() -> KernelSocket.queues(socket).receiveBytes() >= FULL_BYTES / 2);
    }

    @Test
    void sixPausedDownloadsFitTheShareOfTheirClient() throws Exception {
        for (int i = 0; i < 6; i++) {
            fastDownload(1);
            pause(i);
        }
        Client client = new Client();
        KernelBacklog.measure(client, 0);
        KernelBacklog.measure(client, TimeUnit.SECONDS.toNanos(10));
        KernelBacklog backlog = requireNonNull(KernelBacklog.measure(client, TimeUnit.SECONDS.toNanos(20)));

        assertThat(backlog.stuckBytes()).isGreaterThan(MemoryBudget.CLIENT_SHARE_BYTES);
        assertThat(backlog.shareBytes()).isLessThan(MemoryBudget.CLIENT_SHARE_BYTES);
        assertThat(backlog.ceilingBytes()).isLessThan(MemoryBudget.CLIENT_SHARE_BYTES);
    }

    @Test
    void aDownloadGetsAFullBufferBesideFourOthersOfItsClient() {
        for (int i = 0; i < 5; i++) {
            fastDownload(1);
        }

        assertThat(bufferBytes(4)).isEqualTo(FULL_BYTES);
    }

    @Test
    void allClientsTogetherBorrowAThirdOfTheBudgetAtMost() {
        long grownBytes = 0;
        for (int client = 0; client < 50; client++) {
            fastDownload(client);
            grownBytes += bufferBytes(client) - ReadAhead.BASE_BYTES;
        }

        assertThat(grownBytes).isLessThanOrEqualTo(KERNEL_BYTES / 3);
    }

    @Test
    void oneClientLeavesAFifthOfTheLoansToOthers() {
        for (int i = 0; i < 50; i++) {
            fastDownload(1);
        }

        assertThat(budget.readAheadLender().lentBytes()).isLessThanOrEqualTo(KERNEL_BYTES / 3 * 4 / 5);
        assertThat(fastDownload(2).borrowedBytes()).isGreaterThan(WindowEstimator.MAX_BYTES / 2);
    }

    @Test
    void aReusedConnectionIsChargedToItsNewClient() {
        for (int i = 0; i < 30; i++) {
            fastDownload(1);
        }
        fastDownload(2).begin(1);
        fastDownload(2);

        assertThat(bufferBytes(30)).isEqualTo(ReadAhead.BASE_BYTES);
        assertThat(bufferBytes(31)).isGreaterThanOrEqualTo(WindowEstimator.MAX_BYTES);
    }

    @Test
    void anIdleTransferKeepsOnlyTheLoanThatHoldsData() throws Exception {
        ReadAhead idle = fastDownload(1);
        ReadAhead paused = fastDownload(1);
        pause(1);
        tasks.advanceTimeBy(WindowEstimator.PAUSE_NANOS, TimeUnit.NANOSECONDS);
        tasks.runScheduledPendingTasks();

        assertThat(idle.borrowedBytes()).isZero();
        assertThat(paused.borrowedBytes()).isPositive().isLessThan(WindowEstimator.MAX_BYTES);
        assertThat(budget.readAheadLender().lentBytes()).isEqualTo(paused.borrowedBytes());

        idle.read(GROWN_BYTES);
        assertThat(idle.borrowedBytes()).isEqualTo(WindowEstimator.MAX_BYTES);
    }

    @Test
    void aSlightlyOversizedBufferIsNotCutDownToASmallSystemLimit() {
        fastDownload(1);
        KernelSocket.fitReceiveBuffer(sockets.get(0), FULL_BYTES, FULL_BYTES - 100_000, 212_992);

        assertThat(bufferBytes(0)).isEqualTo(FULL_BYTES);
    }

    /** A client connection to which all downloads belong. */
    private final class Client implements Sweepable {
        @Override
        public Channel clientChannel() {
            return tasks;
        }

        @Override
        public void forEachEndpoint(Consumer<Channel> action) {
            sockets.forEach(action);
        }

        @Override
        public boolean isBusy() {
            return true;
        }

        @Override
        public void sweep(long nowNanos) {}

        @Override
        public void drain() {}

        @Override
        public void abort() {}

        @Override
        public int sweepIndex() {
            return NOT_SWEPT;
        }

        @Override
        public void sweepIndex(int index) {}
    }
}
