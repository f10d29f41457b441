package io.scrimplb.app.roles.balancer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.platform.certificates.TlsMaterial;
import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.proxy.spec.ChallengeSpec;
import java.time.Clock;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

class CertificateDeliveryTest {
    @Test
    void certificatesAreDeliveredWhenTheProxyUsesThemAndNotBefore() throws Exception {
        Semaphore swaps = new Semaphore(1);
        CountDownLatch applying = new CountDownLatch(2);
        Registry registry =
                new Registry("lb", TestCluster.policy(List.of()), Clock.systemUTC(), TestCluster.NO_CERTIFICATES);
        try (ControlLoop control = new ControlLoop(
                registry,
                spec -> {
                    applying.countDown();
                    swaps.acquireUninterruptibly();
                    return List.of();
                },
                ControlLoop.Timing.defaults(),
                Clock.systemUTC())) {
            control.start(TestCluster.policy(List.of()), List.of(), List.of(), List.of(), TestCluster.NO_CERTIFICATES);
            CertificateDelivery delivery = new CertificateDelivery(control, List::of);
            assertThat(delivery.isComplete()).isTrue();

            delivery.deliver(new TlsMaterial(
                    List.of(),
                    false,
                    List.of(),
                    false,
                    List.of(new ChallengeSpec.Http("token", "content")),
                    TestCluster.NO_CERTIFICATES.fallback()));
            applying.await();
            assertThat(delivery.isComplete()).isFalse();

            swaps.release();
            await().until(delivery::isComplete);
        }
    }
}
