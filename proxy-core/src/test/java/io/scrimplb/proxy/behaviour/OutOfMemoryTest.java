package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.TcpEchoEndpoint;
import io.scrimplb.proxy.telemetry.AccessLog;
import io.scrimplb.proxy.telemetry.AccessRecord;
import java.util.ArrayDeque;
import java.util.Deque;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** An exchange ends even if there is no memory for its last steps. */
class OutOfMemoryTest {
    private static final AccessLog STARVED = new AccessLog() {
        @Override
        public boolean enabled() {
            return true;
        }

        @Override
        public void write(AccessRecord accessRecord) {
            throw new OutOfMemoryError("as if");
        }
    };

    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private final ProxyEngine proxy = with(
            ProxyEngine.create(ProxyOptions.defaults().withEventLoops(1).withAccessLog(STARVED), new ProxyClock()));

    private <T extends AutoCloseable> T with(T one) {
        opened.push(one);
        return one;
    }

    @AfterEach
    void close() throws Exception {
        while (!opened.isEmpty()) {
            opened.pop().close();
        }
    }

    @Test
    void aRequestThatCannotBeRecordedIsNotInFlightForEver() throws Exception {
        HttpEndpoint endpoint = with(HttpEndpoint.start(exchange -> exchange.send(200, "done")));
        proxy.apply(SpecBuilder.webTo(endpoint.address()).build());

        try (RawClient client = RawClient.connect(proxy.boundListeners().get(SpecBuilder.WEB))) {
            client.send("GET / HTTP/1.1\r\nHost: a.test\r\n\r\n");
            await().until(() -> endpoint.requests() == 1);
        }

        await().untilAsserted(() -> assertThat(proxy.activeExchanges()).isZero());
    }

    @Test
    void aSessionThatCannotBeRecordedIsNotInFlightForEver() throws Exception {
        TcpEchoEndpoint echo = with(new TcpEchoEndpoint());
        proxy.apply(SpecBuilder.tcpTo(echo.address()).build());

        try (RawClient client = RawClient.connect(proxy.boundListeners().get("raw"))) {
            assertThat(client.send("x").exactText(1)).isEqualTo("x");
            assertThat(proxy.activeExchanges()).isOne();
        }

        await().untilAsserted(() -> assertThat(proxy.activeExchanges()).isZero());
    }
}
