package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.ChildSpec;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.DenySpec;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HeaderEditSpec;
import io.scrimplb.proxy.spec.HeadersSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.MaintenanceSpec;
import io.scrimplb.proxy.spec.RespondSpec;
import io.scrimplb.proxy.transport.address.NetworkSet;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The visitors of a local proxy that is not trusted do not inherit its private address. */
class UntrustedProxyTest {
    private static final List<String> PRIVATE = List.of("127.0.0.0/8", "192.168.0.0/16", "fc00::/7");
    private static final String FOR_STRANGER = "X-Forwarded-For: 198.51.100.1";
    private static final String FOR_COLLEAGUE = "X-Forwarded-For: 192.168.1.5";
    private static final FilterSpec REFUSAL = new RespondSpec(403, "", RespondSpec.PLAIN_TEXT, "");

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(
            exchange -> exchange.send(200, exchange.head().first("X-Role").orElse("visitor"))));

    private SpecBuilder site(FilterSpec filter) {
        return SpecBuilder.webTo(endpoint.address()).filters(filter);
    }

    private int status(String... lines) throws IOException {
        return proxy.client().get("a.test", "/", lines).status();
    }

    /** Sends a request from a peer that is not loopback. */
    private int statusFrom(String peer, String line) throws IOException {
        return proxy.client()
                .send("PROXY TCP4 " + peer + " 192.168.1.1 56324 80\r\n")
                .get("a.test", "/", line)
                .status();
    }

    private static Condition clients(List<String> networks) {
        return new Condition(List.of(), List.of(), List.of(), List.of(), List.of(), networks, Map.of());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                FOR_STRANGER,
                "X-Forwarded-For: 192.168.1.5, 198.51.100.1",
                "X-Forwarded-For: 198.51.100.1, 192.168.1.5",
                FOR_COLLEAGUE + "\r\nX-Real-IP: 198.51.100.1",
                "CF-Connecting-IP: 2001:db8::1",
                "True-Client-IP: 198.51.100.1",
                "Forwarded: proto=https;For=\"[2001:db8::1]:4711\"",
                "Forwarded: for=192.168.1.5, for=198.51.100.1;proto=https",
                "Forwarded: for=192.168.1.5;host=\", for=198.51.100.1",
                "Forwarded: for=_hidden",
                "X-Forwarded-For: unknown",
                "X-Forwarded-For: \"",
                "X-Real-IP:",
                FOR_STRANGER + "\r\nConnection: X-Forwarded-For"
            })
    void aPrivateListRefusesAVisitorThatIsPublicOrUnknown(String lines) throws IOException {
        proxy.start(site(new AllowSpec(PRIVATE)));

        assertThat(status(lines)).isEqualTo(403);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Accept: */*",
                FOR_COLLEAGUE,
                "X-Forwarded-For: 192.168.1.5:4711, ::ffff:127.0.0.1",
                "Forwarded: for=\"[fd00::5]:4711\";by=203.0.113.1;proto=https",
                "Forwarded: proto=https",
                "X-Forwarded-Proto: https"
            })
    void aPrivateListAdmitsPrivateVisitors(String lines) throws IOException {
        proxy.start(site(new AllowSpec(PRIVATE)));

        assertThat(status(lines)).isEqualTo(200);
    }

    @Test
    void aHeaderAdmitsNobodyByItself() throws IOException {
        proxy.start(site(new AllowSpec(List.of("192.168.0.0/16"))));

        assertThat(status(FOR_COLLEAGUE)).isEqualTo(403);
    }

    @Test
    void aListThatNamesThePeerAdmitsItsVisitorsUnlessItIsLoopback() throws IOException {
        proxy.start(site(new AllowSpec(List.of("192.168.0.0/16", "192.168.1.9/32", "203.0.113.0/24")))
                .trusted("127.0.0.1"));
        assertThat(statusFrom("192.168.1.9", FOR_STRANGER)).isEqualTo(200);
        assertThat(statusFrom("192.168.1.8", FOR_STRANGER)).isEqualTo(403);
        assertThat(statusFrom("203.0.113.1", FOR_STRANGER)).isEqualTo(200);

        proxy.swap(site(new AllowSpec(List.of("127.0.0.1"))));
        assertThat(status(FOR_STRANGER)).isEqualTo(403);
    }

    @Test
    void aProxyBehindATrustedProxyIsJudgedInTheSameWay() throws IOException {
        proxy.start(site(new AllowSpec(List.of("192.168.0.0/16"))).trusted("127.0.0.0/8"));

        assertThat(status("X-Forwarded-For: 198.51.100.1, 192.168.1.5")).isEqualTo(403);
        assertThat(status("X-Forwarded-For: 192.168.1.5, 127.0.0.9")).isEqualTo(200);
    }

    @Test
    void aChildJudgesTheVisitorsOfItsParentsClient() throws IOException {
        ProxyEngine child =
                proxy.with(ProxyEngine.create(ProxyOptions.defaults().withEventLoops(1)));
        child.admitParents(NetworkSet.ALL);
        var forParents =
                new HttpListenerSpec("web", SpecBuilder.anyPort(), false, OptionalInt.empty(), Optional.of(""));
        assertThat(child.apply(SpecBuilder.bare()
                        .listener(forParents)
                        .upstream("app", endpoint.address())
                        .filters(new AllowSpec(PRIVATE))
                        .route("*", "/", "app")
                        .build()))
                .isEmpty();
        EndpointSpec below = new EndpointSpec(
                "child",
                child.boundListeners().get("web"),
                1,
                false,
                false,
                AdminState.ENABLED,
                "",
                Optional.of(new ChildSpec(1, 1, true)),
                Optional.empty());
        proxy.start(SpecBuilder.web()
                .upstream("app", BalancePolicy.ROUND_ROBIN, below)
                .route("*", "/", "app"));

        assertThat(status(FOR_STRANGER, "Scrimp-Visitors: 192.168.1.5")).isEqualTo(403);
        assertThat(status(FOR_COLLEAGUE)).isEqualTo(200);
    }

    @Test
    void theProxyIsReportedForAnHourOrUntilItIsTrusted() throws Exception {
        proxy.start(site(new AllowSpec(PRIVATE)));
        status(FOR_COLLEAGUE);
        assertThat(proxy.server().untrustedProxies()).isEmpty();

        status(FOR_STRANGER);
        proxy.assertExpiresAfter(
                Duration.ofHours(1), () -> proxy.server().untrustedProxies().isEmpty());

        status(FOR_STRANGER);
        proxy.swap(site(new AllowSpec(PRIVATE)).trusted("127.0.0.1"));
        assertThat(proxy.server().untrustedProxies()).isEmpty();
    }

    @Test
    void aDenyListRefusesTheVisitor() throws IOException {
        proxy.start(site(new DenySpec(List.of("198.51.100.0/24"))));

        assertThat(status("X-Forwarded-For: unknown")).isEqualTo(200);
        assertThat(status(FOR_STRANGER)).isEqualTo(403);
        assertThat(status(FOR_COLLEAGUE)).isEqualTo(200);
    }

    @Test
    void theVisitorIsNotExemptFromAFilter() throws IOException {
        proxy.start(site(new ConditionalSpec(Condition.ALWAYS, List.of(clients(PRIVATE)), REFUSAL)));

        assertThat(status(FOR_STRANGER)).isEqualTo(403);
        assertThat(status(FOR_COLLEAGUE)).isEqualTo(200);
    }

    @Test
    void theVisitorIsNotExemptFromMaintenance() throws IOException {
        proxy.start(site(new MaintenanceSpec("", Optional.empty(), PRIVATE)));

        assertThat(status(FOR_STRANGER)).isEqualTo(503);
        assertThat(status(FOR_COLLEAGUE)).isEqualTo(200);
    }

    @Test
    void aProtectiveFilterAppliesIfAnyAddressMatches() throws IOException {
        proxy.start(site(new ConditionalSpec(clients(List.of("198.51.100.0/24")), List.of(), REFUSAL)));
        assertThat(status(FOR_STRANGER)).isEqualTo(403);
        assertThat(status("X-Forwarded-For: unknown")).isEqualTo(403);
        assertThat(status(FOR_COLLEAGUE)).isEqualTo(200);

        proxy.swap(site(new ConditionalSpec(clients(PRIVATE), List.of(), REFUSAL)));
        assertThat(status(FOR_STRANGER)).isEqualTo(403);
    }

    @Test
    void theVisitorGetsNoHeaderThatIsMeantForPrivateClients() throws IOException {
        var role = new HeadersSpec(
                new HeaderEditSpec(Map.of("X-Role", "staff"), Map.of(), List.of()), HeaderEditSpec.NONE);
        proxy.start(site(new ConditionalSpec(clients(PRIVATE), List.of(), role)));

        assertThat(proxy.client().get("a.test", "/", FOR_STRANGER).text()).isEqualTo("visitor");
        assertThat(proxy.client().get("a.test", "/", FOR_COLLEAGUE).text()).isEqualTo("staff");
    }
}
