package io.scrimplb.app.routing.registry;

import static io.scrimplb.app.routing.registry.TestCluster.application;
import static io.scrimplb.app.routing.registry.TestCluster.http;
import static io.scrimplb.app.routing.registry.TestCluster.httpAt;
import static io.scrimplb.app.routing.registry.TestCluster.tcp;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationOptions;
import io.scrimplb.app.model.application.ApplicationOptions.BackendTls;
import io.scrimplb.app.model.application.ApplicationOptions.Hsts;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.platform.certificates.CertificateEntry;
import io.scrimplb.app.platform.certificates.CertificateRegistry;
import io.scrimplb.app.platform.certificates.CertificateSource;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.routing.planner.ClaimPolicy;
import io.scrimplb.app.routing.planner.ListenerTlsPolicy;
import io.scrimplb.app.routing.planner.RegistryPolicy;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import io.scrimplb.proxy.spec.CertificateSpec;
import io.scrimplb.proxy.spec.ConnectionSpec;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.EndpointTlsSpec;
import io.scrimplb.proxy.spec.HstsSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.ListenerSpec;
import io.scrimplb.proxy.spec.ProxyProtocol;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class RegistryTlsTest {
    private static final TestCertificateAuthority AUTHORITY = TestCertificateAuthority.root("root");
    private static final ListenerTlsPolicy ON =
            new ListenerTlsPolicy(true, Set.of(8081), OptionalInt.of(80), 443, true, false);

    private final TestCluster cluster = new TestCluster();
    private final CertificateRegistry board = new CertificateRegistry(Clock.systemUTC());

    private static RegistryPolicy policy(ListenerTlsPolicy tls, int defaultPort, String... allowedDomains) {
        return TestCluster.policy(new ClaimPolicy(
                TestCluster.LISTEN_PORTS,
                List.of(allowedDomains),
                defaultPort,
                ApplicationDefaults.BUILT_IN,
                tls,
                Optional.empty()));
    }

    /** With a certificate, as after a reload. */
    private TestCluster encrypted() {
        TestCertificateAuthority.Issued issued = AUTHORITY.issue("a.test");
        board.replace(
                CertificateSource.FILE,
                List.of(CertificateEntry.of(new CertificateSpec(
                        "chain.pem", issued.chain(), issued.pair().getPrivate()))));
        cluster.registry.setPolicy(policy(ON, 443));
        cluster.registry.setTlsMaterial(board.material());
        return cluster;
    }

    @Test
    void http3IsAProblemUntilAPortHasTls() {
        cluster.registry.setPolicy(
                policy(new ListenerTlsPolicy(false, Set.of(), OptionalInt.empty(), 443, true, true), 80));
        cluster.registry.spec();
        assertThat(cluster.registry.status().problems())
                .extracting(problem -> problem.subject() + " " + problem.message() + " " + problem.hint())
                .containsExactly(
                        "http3 No certificates are configured. HTTP/3 is not served, because it needs HTTPS. Turn on 'acme', or list certificate files under 'certificates'.");

        cluster.registry.setPolicy(
                policy(new ListenerTlsPolicy(true, Set.of(), OptionalInt.empty(), 443, true, true), 443));

        assertThat(cluster.registry.spec().tls().http3()).isTrue();
        assertThat(cluster.registry.status().problems()).isEmpty();
    }

    /** Port and kind of each listener. */
    private List<String> listeners() {
        return cluster.registry.spec().listeners().stream()
                .map(RegistryTlsTest::text)
                .toList();
    }

    private static String text(ListenerSpec listener) {
        if (listener instanceof HttpListenerSpec http) {
            return http.name()
                    + (http.tls() ? " https" : " http")
                    + (http.redirectPort().isPresent()
                            ? " to " + http.redirectPort().getAsInt()
                            : "");
        }
        return listener.name() + " tcp";
    }

    private List<String> passthroughs() {
        return cluster.registry.spec().tls().passthroughs().stream()
                .map(passthrough -> passthrough.listener() + " " + passthrough.host() + " " + passthrough.upstream())
                .toList();
    }

    private UpstreamSpec upstream(String name) {
        return cluster.registry.spec().upstreams().stream()
                .filter(upstream -> upstream.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private static Application tls(String name, Integer port, String... domains) {
        return application(name, ApplicationProtocol.TLS, port, List.of("/"), domains);
    }

    private static Application with(Application plain, ApplicationProtocol protocol, ApplicationOptions options) {
        return Application.named(plain.name())
                .withProtocol(protocol)
                .withDomains(plain.domains())
                .withPaths(plain.paths())
                .withListenPort(plain.listenPort())
                .withPort(plain.applicationPort())
                .withVersion(plain.version())
                .withWeight(plain.weight())
                .withOptions(options);
    }

    private static Application https(String name, BackendTls tls, String... domains) {
        return with(
                http(name, domains),
                ApplicationProtocol.HTTPS,
                new ApplicationOptions(tls, null, null, SettingsLayer.NONE, List.of(), null, ""));
    }

    @Test
    void withACertificateListenersSpeakTlsAndPort80RedirectsToThem() {
        encrypted().backend("web", http("blog", "a.test"), httpAt(8443, "shop", "b.test"));

        assertThat(listeners()).containsExactly("80 http to 443", "443 https", "8443 https");
        assertThat(cluster.routes()).containsExactly("443 a.test / blog", "8443 b.test / shop");
        assertThat(cluster.registry.spec().tls().certificates()).hasSize(1);
        assertThat(cluster.problems()).isEmpty();
        assertThat(cluster.registry.plan().certificateHosts().keySet()).containsExactlyInAnyOrder("a.test", "b.test");
    }

    /** A proxy that terminates TLS before this load balancer must not be redirected to https forever. */
    @Test
    void requestsThatTrustedProxiesGotByHttpsAreServedOnTheRedirectPort() {
        encrypted().backend("web", http("blog", "a.test"), httpAt(8443, "shop", "b.test"));
        RegistryPolicy nobodyTrusted = policy(ON, 443);
        RegistryPolicy.Forwarding plain = nobodyTrusted.forwarding();

        cluster.registry.setPolicy(new RegistryPolicy(
                nobodyTrusted.claims(),
                nobodyTrusted.retention(),
                new RegistryPolicy.Forwarding(
                        plain.listenAddresses(),
                        plain.limits(),
                        plain.timeouts(),
                        List.of("10.0.0.0/8"),
                        List.of(),
                        List.of(),
                        Optional.empty()),
                Set.of(),
                SharedConfig.EMPTY));

        assertThat(listeners()).containsExactly("80 http to 443", "443 https", "8443 https");
        assertThat(cluster.routes())
                .containsExactlyInAnyOrder("443 a.test / blog", "80 a.test / blog", "8443 b.test / shop");
        assertThat(cluster.registry.plan().certificateHosts().keySet()).containsExactlyInAnyOrder("a.test", "b.test");
    }

    @Test
    void plainPortsStayInClearText() {
        encrypted().backend("web", httpAt(8081, "metrics", "a.test"));
        assertThat(listeners()).containsExactly("80 http to 443", "443 https", "8081 http");
        assertThat(cluster.registry.plan().certificateHosts().keySet()).isEmpty();
    }

    @Test
    void anApplicationThatAsksForTheRedirectPortGetsTheHttpsPort() {
        encrypted().backend("web", httpAt(80, "blog", "a.test"), tls("db", 80, "db.test"));
        assertThat(listeners()).containsExactly("80 http to 443", "443 https");
        assertThat(cluster.routes()).containsExactly("443 a.test / blog");
        assertThat(passthroughs()).containsExactly("443 db.test db");
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void aTokenForTheRedirectPortAloneOpensNoOther() {
        encrypted();
        cluster.limited("web", new Claims(List.of("*.test"), List.of(PortRange.of(80))), httpAt(80, "blog", "a.test"));
        assertThat(cluster.routes()).isEmpty();
        assertThat(cluster.problems())
                .singleElement()
                .asString()
                .contains("port 80 only redirects to https", "needs port 443", "token");
    }

    @Test
    void rawTcpCannotHaveTheRedirectPort() {
        encrypted().backend("db", tcp("db", 80));
        assertThat(listeners()).containsExactly("80 http to 443", "443 https");
        assertThat(cluster.problems()).singleElement().asString().contains("port 80 is reserved for HTTP");
    }

    @Test
    void aReloadTurnsTlsOnAndOffUnderRunningApplications() {
        cluster.backend("web", http("blog", "a.test"));
        assertThat(listeners()).containsExactly("8080 http");
        encrypted();
        assertThat(listeners()).containsExactly("80 http to 443", "443 https");
        assertThat(cluster.routes()).containsExactly("443 a.test / blog");

        cluster.registry.setPolicy(policy(ListenerTlsPolicy.OFF, 8080));
        board.replace(CertificateSource.FILE, List.of());
        cluster.registry.setTlsMaterial(board.material());
        assertThat(listeners()).containsExactly("8080 http");
        assertThat(cluster.registry.spec().tls().certificates()).isEmpty();
        assertThat(cluster.routes()).containsExactly("8080 a.test / blog");
    }

    @Test
    void aListenerOn443WithoutACertificateGetsASelfSignedOneAndAWarning() {
        cluster.registry.setTlsMaterial(board.material());
        cluster.backend("web", httpAt(443, "blog", "a.example.com"));
        assertThat(listeners()).containsExactly("443 https", "8080 http");
        assertThat(cluster.registry.spec().tls().certificates())
                .extracting(CertificateSpec::name)
                .containsExactly("self-signed");
        assertThat(cluster.problems())
                .singleElement()
                .asString()
                .contains("listener 443", "self-signed", "tls-chain-location");
    }

    @ParameterizedTest
    @EnumSource(names = {"ACME", "UPLOADED"})
    void onlyACertificateOfTheConfigurationFileBecomesTheDefault(CertificateSource source) {
        TestCertificateAuthority.Issued issued = AUTHORITY.issue("private.test");
        board.replace(
                source,
                List.of(CertificateEntry.of(new CertificateSpec(
                        "private", issued.chain(), issued.pair().getPrivate()))));
        cluster.registry.setPolicy(policy(ON, 443));
        cluster.registry.setTlsMaterial(board.material());
        cluster.backend("web", http("blog", "private.test"));

        assertThat(cluster.registry.spec().tls().certificates())
                .extracting(CertificateSpec::name)
                .containsExactly("self-signed", "private");
        assertThat(cluster.problems()).isEmpty();

        assertThat(encrypted().registry.spec().tls().certificates())
                .extracting(CertificateSpec::name)
                .containsExactly("chain.pem", "private");
    }

    @Test
    void untilTheFirstCertificateArrivesTheSelfSignedOneServes() {
        cluster.registry.setPolicy(policy(ON, 443));
        cluster.registry.setTlsMaterial(board.material());
        cluster.backend("web", http("blog", "a.example.com"));
        assertThat(listeners()).containsExactly("80 http to 443", "443 https");
        assertThat(cluster.problems()).singleElement().asString().contains("No certificate can be used yet");
        assertThat(cluster.registry.status().problems())
                .map(problem -> problem.state() + ": " + problem.summary())
                .containsExactly("self-signed: There is no certificate for HTTPS yet");

        encrypted();
        assertThat(cluster.registry.spec().tls().certificates())
                .extracting(CertificateSpec::name)
                .containsExactly("chain.pem");
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void decryptedNamesAndPassthroughNamesShareAPort() {
        encrypted().backend("web", http("blog", "a.test"), tls("db", null, "db.test", "*.db.test"));
        assertThat(listeners()).containsExactly("80 http to 443", "443 https");
        assertThat(cluster.routes()).containsExactly("443 a.test / blog");
        assertThat(passthroughs()).containsExactly("443 *.db.test db", "443 db.test db");
        assertThat(upstream("db").connection().protocol()).isEqualTo(EndpointProtocol.RAW);
        assertThat(cluster.registry.plan().certificateHosts().keySet()).containsExactlyInAnyOrder("a.test");
    }

    @Test
    void theFirstNameDecidesBetweenDecryptionAndPassthrough() {
        encrypted().backend("web1", http("blog", "a.test")).backend("web2", tls("secret", null, "a.test"));
        assertThat(cluster.routes()).containsExactly("443 a.test / blog");
        assertThat(passthroughs()).isEmpty();
        assertThat(cluster.problems())
                .singleElement()
                .asString()
                .contains(
                        "application secret: The application is set up for TLS passthrough to a.test",
                        "application blog already uses that host for HTTP");

        cluster.die("web1");
        assertThat(passthroughs()).containsExactly("443 a.test secret");
        assertThat(cluster.routes()).isEmpty();

        cluster.backend("web1", http("blog", "a.test"));
        assertThat(cluster.routes()).containsExactly("443 a.test / blog");

        cluster.backend("web1", http("wiki", "a.test"));
        assertThat(passthroughs()).containsExactly("443 a.test secret");
        assertThat(cluster.problems())
                .singleElement()
                .asString()
                .contains(
                        "application wiki: The application is set up for a.test/",
                        "application secret uses that host for TLS passthrough");
    }

    @Test
    void tcpAndTlsDoNotShareAPort() {
        encrypted().backend("db", tcp("db", 8500)).backend("web", tls("secret", 8500, "s.test"));
        assertThat(listeners()).containsExactly("80 http to 443", "443 https", "8500 https");
        assertThat(cluster.problems()).singleElement().asString().contains("used by application secret for TLS");
    }

    @Test
    void tlsApplicationsGetTheHttpsPortOrTheirOwnWithoutCertificates() {
        cluster.registry.setTlsMaterial(board.material());
        cluster.backend("web", http("blog", "a.test"), tls("db", null, "db.test"), tls("queue", 8500, "q.test"));
        assertThat(listeners()).containsExactly("443 https", "8080 http", "8500 https");
        assertThat(passthroughs()).containsExactly("443 db.test db", "8500 q.test queue");

        cluster.backend("more", httpAt(8500, "site", "q.test"));
        assertThat(cluster.routes()).containsExactly("8080 a.test / blog", "8500 q.test / site");
        assertThat(cluster.problems())
                .singleElement()
                .asString()
                .contains("port 8500 is used by application site for HTTP");
    }

    @Test
    void theProtocolDecidesHowEndpointsAreConnected() {
        cluster.backend(
                "web",
                with(http("grpc", "g.test"), ApplicationProtocol.H2C, ApplicationOptions.NONE),
                with(http("old", "o.test"), ApplicationProtocol.HTTP, sending(ApplicationOptions.ProxyProtocol.V1)),
                with(tcp("db", 8500), ApplicationProtocol.TCP, sending(ApplicationOptions.ProxyProtocol.V2)));
        assertThat(upstream("grpc").connection()).isEqualTo(ConnectionSpec.of(EndpointProtocol.H2C));
        assertThat(upstream("old").connection())
                .isEqualTo(new ConnectionSpec(EndpointProtocol.HTTP, EndpointTlsSpec.DEFAULT, ProxyProtocol.V1));
        assertThat(upstream("db").connection())
                .isEqualTo(new ConnectionSpec(EndpointProtocol.RAW, EndpointTlsSpec.DEFAULT, ProxyProtocol.V2));
    }

    @Test
    void theCertificateOfAnHttpsEndpointHasToMatchItsDomainOrServerName() {
        cluster.backend(
                "web",
                https("a", null, "*.a.test", "a.test"),
                https(
                        "b",
                        new BackendTls(TestCertificateAuthority.pem(AUTHORITY.certificate()), "inner.test", false),
                        "b.test"),
                https("c", new BackendTls(null, null, true), "c.test"),
                https("any", null));
        assertThat(upstream("a").connection().tls())
                .isEqualTo(new EndpointTlsSpec(List.of(), Optional.of("a.test"), false));
        assertThat(upstream("b").connection().tls())
                .isEqualTo(new EndpointTlsSpec(List.of(AUTHORITY.certificate()), Optional.of("inner.test"), false));
        assertThat(upstream("c").connection().tls().insecure()).isTrue();
        assertThat(upstream("any").connection().tls()).isEqualTo(EndpointTlsSpec.DEFAULT);
    }

    @Test
    void anEndpointWithAnUnreadableAuthorityIsLeftOut() {
        cluster.backend("web", https("b", new BackendTls("hello", null, false), "b.test"));
        assertThat(cluster.endpoints("b")).isEmpty();
        assertThat(cluster.problems()).singleElement().asString().contains("CA in 'backend-tls'", "not a PEM file");
    }

    @Test
    void hstsIncludesSubdomainsOnlyIfTheMemberMayClaimThem() {
        ApplicationOptions hsts = ApplicationOptions.NONE.withHsts(new Hsts(3600, true));
        cluster.limited(
                "web",
                new Claims(List.of("example.com"), List.of(PortRange.of(8080))),
                with(http("blog", "example.com"), ApplicationProtocol.HTTP, hsts));
        assertThat(upstream("blog").filters()).containsExactly(new HstsSpec(Duration.ofHours(1), false));
        assertThat(cluster.problems()).singleElement().asString().contains("include-subdomains");

        cluster.limited(
                "web2",
                new Claims(List.of("*.example.org"), List.of(PortRange.of(8080))),
                with(http("shop", "a.example.org"), ApplicationProtocol.HTTP, hsts));
        assertThat(upstream("shop").filters()).containsExactly(new HstsSpec(Duration.ofHours(1), true));
    }

    @Test
    void hstsNeverIncludesSubdomainsOfAnyHost() {
        ApplicationOptions hsts = ApplicationOptions.NONE.withHsts(new Hsts(3600, true));
        cluster.backend("web", with(http("blog"), ApplicationProtocol.HTTP, hsts));
        assertThat(upstream("blog").filters()).containsExactly(new HstsSpec(Duration.ofHours(1), false));
        assertThat(cluster.problems()).singleElement().asString().contains("include-subdomains");

        cluster.backend("web2", with(http("shop", "shop.test"), ApplicationProtocol.HTTP, hsts));
        assertThat(upstream("shop").filters()).containsExactly(new HstsSpec(Duration.ofHours(1), true));
    }

    private void createLocalCa() {
        board.markLocalRootPublished();
        cluster.registry.setTlsMaterial(board.material());
    }

    @Test
    void theLocalCaAddsHttpsOnlyForTheOperatorsLocalNames() {
        cluster.backend("web", http("nas", "nas.lan", "nas.example.com", "nas.milan"));
        cluster.limited(
                "guest", new Claims(List.of("guest.lan"), List.of(PortRange.of(8080))), http("guest", "guest.lan"));
        assertThat(listeners()).containsExactly("8080 http");

        createLocalCa();
        assertThat(listeners()).containsExactly("443 https", "8080 http");
        assertThat(cluster.registry.plan().certificateHosts()).containsOnlyKeys("nas.lan");
        assertThat(cluster.problems()).isEmpty();

        cluster.registry.setPolicy(
                policy(new ListenerTlsPolicy(false, Set.of(443), OptionalInt.empty(), 443, true, false), 8080));
        assertThat(listeners()).containsExactly("8080 http");
    }

    @Test
    void localHttpsLeavesOutAHostOfTheHttpsPortAndTheWildcardsAboveIt() {
        createLocalCa();
        cluster.backend(
                "web",
                http("all", "*.apps.lan", "a.apps.lan", "nas.lan"),
                application("api", ApplicationProtocol.HTTP, 443, List.of("/api"), "a.apps.lan"));

        assertThat(cluster.routes())
                .filteredOn(route -> route.startsWith("443 "))
                .containsExactlyInAnyOrder("443 a.apps.lan /api api", "443 nas.lan / all");
    }

    private static ApplicationOptions sending(ApplicationOptions.ProxyProtocol version) {
        return new ApplicationOptions(null, version, null, SettingsLayer.NONE, List.of(), null, "");
    }

    @Test
    void aHostThatOnlyALimitedCredentialAnnouncesIsNotTrusted() {
        var limits = new Claims(List.of("*.friend.net"), List.of());
        cluster.backend("web", http("blog", "blog.example.com"));
        cluster.limited("friend", limits, http("own", "0.friend.net"));
        cluster.limited("namesake", limits, http("blog", "1.friend.net"));

        assertThat(cluster.registry.status().trustedHosts()).containsExactly("blog.example.com");
        assertThat(cluster.registry.status().ownHosts()).isEmpty();
    }
}
