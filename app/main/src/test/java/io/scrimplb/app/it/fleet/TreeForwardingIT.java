package io.scrimplb.app.it.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.ChildSpec;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HeaderEditSpec;
import io.scrimplb.proxy.spec.HeadersSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.TimeoutSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.transport.address.NetworkSet;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What a parent does with a child that cannot serve a request. Two proxies with fixed specs, so the parent never hears of it. */
@Tag(Part.SCENARIOS)
class TreeForwardingIT {

    private static final InetAddress HERE = InetAddress.getLoopbackAddress();
    private static final QueueSpec PATIENT = new QueueSpec(Integer.MAX_VALUE, 10, Duration.ofSeconds(50));

    @RegisterExtension
    final Rig rig = new Rig();

    private final ProxyEngine parent = rig.closing(ProxyEngine.create(ProxyOptions.defaults()));
    private final ProxyEngine child = rig.closing(ProxyEngine.create(ProxyOptions.defaults()));

    /** Those of the application at the child. */
    private FilterSpec[] filters = {};

    @Test
    void aRequestThatAChildCannotServeGoesElsewhere() throws Exception {
        TestEndpoint other = rig.closing(TestEndpoint.named("other"));
        TestEndpoint resetting = rig.closing(TestEndpoint.of((request, in, out) -> out.close()));
        TestEndpoint resettingToo = rig.closing(TestEndpoint.of((request, in, out) -> out.close()));

        below();
        assertThat(first("POST", other).body()).as("the child has no endpoint").isEqualTo("other");
        below(Ports.any());
        assertThat(first("POST", other).body()).as("its endpoint refuses").isEqualTo("other");
        below(resetting.port());
        assertThat(first("GET", other).body())
                .as("its only endpoint does not answer")
                .isEqualTo("other");

        long served = other.requests();
        HttpClientConnection.Reply notRepeated = first("POST", other);
        assertThat(notRepeated.status())
                .as("the same with a request that must not be repeated")
                .isEqualTo(502);
        assertThat(notRepeated.headers()).doesNotContainKey("scrimp-declined");
        below(resetting.port(), resettingToo.port());
        assertThat(first("GET", other).status()).as("the child has repeated it").isEqualTo(502);
        assertThat(other.requests()).isEqualTo(served);
    }

    @Test
    void anApplicationCannotMakeTheParentRepeatARequest() throws Exception {
        TestEndpoint other = rig.closing(TestEndpoint.named("other"));
        below(rig.closing(TestEndpoint.of((request, in, out) ->
                        out.write("HTTP/1.1 503 No\r\nScrimp-Declined: untouched\r\nContent-Length: 0\r\n\r\n"
                                .getBytes(StandardCharsets.US_ASCII))))
                .port());

        assertThat(first("POST", other).status()).isEqualTo(503);
        assertThat(other.requests()).isZero();
    }

    @Test
    void norCanItsFilters() throws Exception {
        TestEndpoint other = rig.closing(TestEndpoint.named("other"));
        filters = new FilterSpec[] {
            new HeadersSpec(
                    HeaderEditSpec.NONE,
                    new HeaderEditSpec(Map.of(), Map.of("Scrimp-Declined", "untouched"), List.of()))
        };
        below(rig.closing(TestEndpoint.of((request, in, out) ->
                        out.write("HTTP/1.1 503 No\r\nContent-Length: 0\r\n\r\n".getBytes(StandardCharsets.US_ASCII))))
                .port());

        assertThat(first("POST", other).status()).isEqualTo(503);
        assertThat(other.requests()).isZero();
    }

    @Test
    void aLevelInTheMiddleHandsBackWhatItsOwnChildHasHandedBack() throws Exception {
        ProxyEngine leaf = rig.closing(ProxyEngine.create(ProxyOptions.defaults()));
        asChild(leaf, List.of());
        asChild(child, List.of(to(leaf, 1)));

        assertThat(first("POST", rig.closing(TestEndpoint.named("other"))).body())
                .isEqualTo("other");
    }

    @Test
    void aRequestWaitsAtTheParentUntilItsOnlyChildHasAnEndpoint() throws Exception {
        below();
        above(PATIENT, toChild(1));
        try (HttpClientConnection client = new HttpClientConnection(port(parent))) {
            client.send("shop.test", "/");
            Waiting.until("it waits", () -> waiting() == 1);
            below(rig.closing(TestEndpoint.named("late")).port());
            assertThat(client.receive().body()).isEqualTo("late");
        }
    }

    @Test
    void aChildGetsAsManyRequestsAsTheEndpointsBehindItMayHave() throws Exception {
        AtomicInteger slow = new AtomicInteger();
        below(silent(slow));
        above(new QueueSpec(2, 10, PATIENT.maxWait()), toChild(3));
        for (int i = 0; i < 7; i++) {
            rig.closing(new HttpClientConnection(port(parent))).send("shop.test", "/wait");
        }

        Waiting.until("six are served and one waits", () -> slow.get() == 6 && waiting() == 1);
    }

    @Test
    void anotherEndpointGetsWhatAChildHasNoRoomFor() throws Exception {
        AtomicInteger near = new AtomicInteger();
        AtomicInteger far = new AtomicInteger();
        below(silent(near));
        above(
                new QueueSpec(2, 10, PATIENT.maxWait()),
                toChild(2),
                new EndpointSpec("far", new InetSocketAddress(HERE, silent(far)), 1, false));
        for (int i = 0; i < 6; i++) {
            rig.closing(new HttpClientConnection(port(parent))).send("shop.test", "/wait");
        }

        Waiting.until("both are full", () -> near.get() == 4 && far.get() == 2);
    }

    private int waiting() {
        return parent.traffic().conditions().iterator().next().waiting();
    }

    /** Sends a request that goes to the child first, because the other endpoint is about to leave. */
    private HttpClientConnection.Reply first(String method, TestEndpoint other) throws IOException {
        parent.apply(ProxySpec.empty());
        above(
                PATIENT,
                toChild(1),
                new EndpointSpec(
                        "other", new InetSocketAddress(HERE, other.port()), 1, false, true, AdminState.ENABLED, ""));
        return TreeIT.request(new InetSocketAddress(HERE, port(parent)), method, "shop.test", "");
    }

    private EndpointSpec toChild(int endpoints) {
        return to(child, endpoints);
    }

    private static EndpointSpec to(ProxyEngine child, int endpoints) {
        return new EndpointSpec(
                "child",
                new InetSocketAddress(HERE, port(child)),
                1,
                false,
                false,
                AdminState.ENABLED,
                "",
                Optional.of(new ChildSpec(endpoints, 1, true)),
                Optional.empty());
    }

    private void above(QueueSpec queue, EndpointSpec... endpoints) {
        apply(parent, Optional.empty(), queue, List.of(endpoints));
    }

    private void below(int... ports) {
        asChild(
                child,
                IntStream.of(ports)
                        .mapToObj(port -> new EndpointSpec("host", new InetSocketAddress(HERE, port), 1, false))
                        .toList());
    }

    private void asChild(ProxyEngine proxy, List<EndpointSpec> endpoints) {
        proxy.admitParents(NetworkSet.parse(List.of("127.0.0.1")));
        apply(proxy, Optional.of(""), PATIENT, endpoints);
    }

    /** An application that never answers. Counts the requests of clients, and not those with which the proxy checks it. */
    private int silent(AtomicInteger requests) throws IOException {
        CountDownLatch release = new CountDownLatch(1);
        rig.closing(release::countDown);
        return rig.closing(TestEndpoint.of((request, in, out) -> {
                    if (request.target().equals("/wait")) {
                        requests.incrementAndGet();
                        release.await();
                    }
                    TestEndpoint.reply(out, "checked");
                }))
                .port();
    }

    private void apply(ProxyEngine proxy, Optional<String> forParents, QueueSpec queue, List<EndpointSpec> endpoints) {
        assertThat(proxy.apply(new ProxySpec(
                        1,
                        List.of(new HttpListenerSpec(
                                "web", new InetSocketAddress(HERE, 0), false, OptionalInt.empty(), forParents)),
                        List.of(new RouteSpec("web", "*", "/", "shop")),
                        List.of(new UpstreamSpec("shop", BalancePolicy.ROUND_ROBIN, endpoints)
                                .with(queue)
                                .with(forParents.isPresent() ? filters : new FilterSpec[0])),
                        LimitSpec.defaults(),
                        TimeoutSpec.defaults(),
                        List.of())))
                .isEmpty();
    }

    private static int port(ProxyEngine proxy) {
        return Objects.requireNonNull(proxy.boundListeners().get("web")).getPort();
    }
}
