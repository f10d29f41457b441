package io.scrimplb.app.routing.health;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.config.TestTimeouts;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.endpoint.EndpointKey;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.EndpointPolicy;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.HealthCheckSpec;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.testing.LocalHttp;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class SharedHealthChecksTest {
    private static Member member(String id) {
        return new Member(id, id, Role.LOAD_BALANCER, new InetSocketAddress("127.0.0.1", 9999));
    }

    private static ProxySpec checking(InetSocketAddress endpoint) {
        HealthCheckSpec check = new HealthCheckSpec("/", Duration.ofMillis(20), NEVER, 1, 3);
        UpstreamSpec upstream = new UpstreamSpec(
                        "web", BalancePolicy.ROUND_ROBIN, List.of(new EndpointSpec("web-1", endpoint, 1, false)))
                .with(new EndpointPolicy(Optional.of(check), 0, Duration.ZERO));
        return new ProxySpec(
                1, List.of(), List.of(), List.of(upstream), LimitSpec.defaults(), TestTimeouts.SPEC, List.of());
    }

    @Test
    void aWorkerChecksTheEndpointOfASilentOrchestratorThatNobodySuspectsYet() throws Exception {
        Semaphore checked = new Semaphore(0);
        try (LocalHttp web = new LocalHttp(exchange -> {
                    checked.release();
                    LocalHttp.text(exchange, 200, "ok");
                });
                ProxyEngine proxy = ProxyEngine.create(ProxyOptions.defaults().withEventLoops(1))) {
            InetSocketAddress endpoint =
                    new InetSocketAddress("127.0.0.1", URI.create(web.url()).getPort());
            EndpointKey key = new EndpointKey("web", endpoint, "web-1");
            List<String> ids = List.of("lb-1", "lb-2");
            boolean first = new CheckShard(ids.get(0), ids, Set.of(), Set.of()).includes(key);
            String silent = ids.get(first ? 0 : 1);
            String self = ids.get(first ? 1 : 0);
            Peers peers = new Peers();
            SharedHealthChecks shared = new SharedHealthChecks(proxy.healthChecks(), peers);
            shared.open(new FeatureContext());
            peers.viewChanged(new ClusterView(member(self), List.of(member(self), member(silent)), Set.of()));
            proxy.apply(checking(endpoint));
            checked.acquire();

            shared.follow(Set.of(silent), Set.of(self));

            assertThat(checked.tryAcquire(10, PATIENCE_MILLIS, TimeUnit.MILLISECONDS))
                    .as("more checks than one a minute")
                    .isTrue();
        }
    }
}
