package io.scrimplb.proxy.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RequestPacerTest {
    private static final long CLIENT = 1;

    private final Channel channel = new EmbeddedChannel();
    private final MemoryBudget budget = new MemoryBudget(1);
    private final Loop loop = new Loop(0, channel.eventLoop(), new KernelPipes(0), budget);
    private final RequestPacer pacer = new RequestPacer(loop, CLIENT, true);

    /** A loop with a connection reads its clock only at a tick, so time stands still during a test. */
    @BeforeEach
    void addConnection() {
        loop.addToSweep(new SweepableHandler() {
            @Override
            public Channel clientChannel() {
                return channel;
            }

            @Override
            public void sweep(long nowNanos) {}

            @Override
            public void drain() {}

            @Override
            public void abort() {}
        });
    }

    @ParameterizedTest(name = "a first part of {0} bytes")
    @CsvSource({"100,0", "16384,1"})
    void aResponseThatBeginsLateCountsAgainIfItIsLarge(int bytes, int expected) {
        RequestPacer.Ticket request = new RequestPacer.Ticket(() -> true, () -> {});
        request.begin(pacer);
        pacer.sweep(loop.now() + TimeUnit.MILLISECONDS.toNanos(100));
        int whileSilent = budget.pacedRequests(CLIENT).get();

        request.received(bytes);

        assertThat(whileSilent).isZero();
        assertThat(budget.pacedRequests(CLIENT)).hasValue(expected);
        request.end(true);
        assertThat(budget.pacedRequests(CLIENT)).hasValue(0);
    }

    @Test
    void anHttp1StreamStopsCountingAfterALateSnapshot() {
        ClientShares shares = new ClientShares(loop);
        RequestPacer.Ticket request = new RequestPacer.Ticket(() -> true, () -> {});
        request.begin(shares.pacer(CLIENT));
        shares.enforce(loop.now() + TimeUnit.MILLISECONDS.toNanos(600));

        request.received(16_384);
        shares.enforce(loop.now() + TimeUnit.SECONDS.toNanos(2));

        assertThat(budget.pacedRequests(CLIENT)).hasValue(0);
        assertThat(shares.isAtRest()).isTrue();
    }
}
