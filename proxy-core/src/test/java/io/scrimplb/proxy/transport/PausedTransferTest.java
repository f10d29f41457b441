package io.scrimplb.proxy.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A client can have only so many paused transfers. No test here runs a sweep, so the limit holds without one. */
final class PausedTransferTest {
    private static final String CLIENT = "192.0.2.1";
    private static final int MAXIMUM = 64;

    private final EmbeddedChannel tasks = new EmbeddedChannel();
    private MemoryBudget budget = budgetWith(96);

    private static MemoryBudget budgetWith(long kernelMegabytes) {
        return new MemoryBudget(2, 1 << 20, 1 << 20, kernelMegabytes << 20);
    }

    private List<Download> pause(String client, int count) {
        Loop loop = new Loop(0, tasks.eventLoop(), new KernelPipes(0), budget);
        return Stream.generate(() -> new Download(loop, client)).limit(count).toList();
    }

    private long closed(List<Download> downloads) {
        tasks.runPendingTasks();
        return downloads.stream().filter(download -> download.closed).count();
    }

    @ParameterizedTest(name = "{0} with a kernel limit of {1} MB keeps {2}")
    @CsvSource({"192.0.2.1,96,64", "192.0.2.1,704,128", "172.17.0.1,96,256"})
    void transfersBeyondTheMaximumAreClosed(String client, long kernelMegabytes, int kept) {
        budget = budgetWith(kernelMegabytes);

        List<Download> downloads = pause(client, 300);

        assertThat(closed(downloads.subList(0, kept))).isZero();
        assertThat(closed(downloads)).isEqualTo(300 - kept);
    }

    @Test
    void theMaximumCoversAllLoopsButNoOtherClient() {
        pause(CLIENT, MAXIMUM);

        assertThat(closed(pause(CLIENT, 1))).isOne();
        assertThat(closed(pause("192.0.2.2", MAXIMUM))).isZero();
    }

    @Test
    void aTransferThatGoesOnMakesRoom() {
        List<Download> downloads = pause(CLIENT, MAXIMUM + 1);

        downloads.get(0).transfer.end();

        assertThat(closed(downloads)).isZero();
    }

    /** A response may fill the client's socket with its last bytes. */
    @Test
    void aTransferThatEndsWithinTheSameEventIsNotClosed() {
        pause(CLIENT, MAXIMUM);
        List<Download> page = pause(CLIENT, 1);

        page.get(0).transfer.end();

        assertThat(closed(page)).isZero();
    }

    private static final class Download extends SweepableHandler {
        private final Channel channel;
        private final PausedTransfer transfer;
        private boolean closed;

        Download(Loop loop, String client) {
            channel = new EmbeddedChannel() {
                @Override
                protected SocketAddress remoteAddress0() {
                    return new InetSocketAddress(client, 1);
                }

                @Override
                protected SocketAddress localAddress0() {
                    return new InetSocketAddress("198.51.100.1", 80);
                }
            };
            loop.addToSweep(this);
            transfer = new PausedTransfer(loop);
            transfer.begin(this, new EmbeddedChannel(), 1 << 30);
        }

        @Override
        public Channel clientChannel() {
            return channel;
        }

        @Override
        public void abort() {
            closed = true;
            transfer.end();
        }

        @Override
        public void sweep(long nowNanos) {}

        @Override
        public void drain() {}
    }
}
