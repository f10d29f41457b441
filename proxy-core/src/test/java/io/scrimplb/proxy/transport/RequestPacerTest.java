package io.scrimplb.proxy.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RequestPacerTest {
    private static final long CLIENT = 1;

    private final MemoryBudget budget = new MemoryBudget(1);
    private final Loop loop = new Loop(0, new EmbeddedChannel().eventLoop(), new KernelPipes(0), budget);
    private final RequestPacer pacer = new RequestPacer(loop, CLIENT, true);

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
}
