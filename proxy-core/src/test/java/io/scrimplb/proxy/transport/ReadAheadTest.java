package io.scrimplb.proxy.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.channel.epoll.EpollSocketChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class ReadAheadTest {
    private static final int GROWN_BYTES = 8 << 20;

    private final MemoryBudget budget = new MemoryBudget(1);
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
        ReadAhead download = new ReadAhead(budget, socket);
        download.begin(client);
        socket.config().setReceiveBufferSize(GROWN_BYTES / 2);
        download.read(GROWN_BYTES);
        return download;
    }

    private int bufferBytes(int download) {
        return sockets.get(download).config().getReceiveBufferSize();
    }

    @Test
    void sixPausedDownloadsFitTheShareOfTheirClient() {
        long bytes = 0;
        for (int i = 0; i < 6; i++) {
            fastDownload(1);
            bytes += bufferBytes(i) + KernelBacklog.APPLICATION_BYTES;
        }

        assertThat(bytes).isLessThan(MemoryBudget.CLIENT_SHARE_BYTES);
    }

    @Test
    void aReusedConnectionIsChargedToItsNewClient() {
        fastDownload(1);
        fastDownload(2).begin(1);
        fastDownload(2);

        assertThat(bufferBytes(1)).isEqualTo(ReadAhead.BASE_BYTES);
        assertThat(bufferBytes(2)).isEqualTo(ReadAhead.BASE_BYTES + MemoryBudget.CLIENT_READ_AHEAD_BYTES);
    }
}
