package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.transport.loop.Loop;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The proxy itself stands still for a moment, as on a virtual machine with busy neighbours. */
class OwnPauseTest {
    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture().loops(1);

    private final HttpEndpoint a = proxy.with(HttpEndpoint.named("a"));
    private final HttpEndpoint b = proxy.with(HttpEndpoint.named("b"));

    @Test
    void anEndpointIsNotBlamedForAPauseBeforeItsConnectionIsNoticed() throws IOException {
        proxy.filters(request -> {
                    long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(2 * Loop.SWEEP_MILLIS);
                    while (System.nanoTime() < end) {
                        LockSupport.parkNanos(end - System.nanoTime());
                    }
                    proxy.advance(Duration.ofMillis(2 * Loop.SWEEP_MILLIS));
                    return null;
                })
                .start(SpecBuilder.webTo(a.address(), b.address()));

        assertThat(proxy.client().get("a.test", "/").text()).isEqualTo("a");

        assertThat(proxy.server().traffic().endpoints())
                .as("attempts")
                .extracting(endpoint -> endpoint.begun())
                .containsExactlyInAnyOrder(1L, 0L);
    }
}
