package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.spec.HeaderEditSpec;
import io.scrimplb.proxy.spec.HeadersSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.IdentitySpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.transport.address.NetworkSet;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Who may tell an application who the user is. */
class IdentityTest {
    private static final String[] CLAIMS = {"Remote-User: anna", "Remote_Groups: forged", "X-Staff-Id: 7"};

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    /** Responds with the head and the trailer of the request. */
    private final HttpEndpoint echo = proxy.with(HttpEndpoint.start(exchange -> {
        exchange.body().readAllBytes();
        exchange.send(200, exchange.head().raw() + exchange.body().trailers());
    }));

    /** Starts a proxy for which {@code X-Staff-Id} is an identity header too. */
    private RawClient start(SpecBuilder builder, String... identityProxies) {
        ProxySpec spec = builder.build();
        assertThat(proxy.startWith(new ProxySpec(
                        spec.revision(),
                        spec.listeners(),
                        spec.routes(),
                        spec.upstreams(),
                        spec.tls(),
                        spec.limits(),
                        spec.timeouts(),
                        spec.trustedProxies(),
                        new IdentitySpec(List.of("X-Staff-Id"), List.of(identityProxies)))))
                .isEmpty();
        proxy.server().admitParents(NetworkSet.ALL);
        return proxy.client();
    }

    @Test
    void aClientSuppliesNoIdentity() throws IOException {
        RawClient client = start(SpecBuilder.webTo(echo.address()), "192.0.2.1");

        assertThat(client.get("a.test", "/", CLAIMS).text()).doesNotContain("anna", "forged", "Staff");
    }

    /** The headers in which login services and gateways name a user or a certificate, and those that override the path. */
    @Test
    void noHeaderThatAWellKnownProgramBelievesComesFromAClient() throws IOException {
        String[] lines = """
                Remote-User Remote-Groups Remote-Email Remote-Name X-Remote-User X-Remote-Group X-Remote-Groups
                X-Forwarded-User X-Forwarded-Groups X-Forwarded-Email X-Forwarded-Preferred-Username
                X-Auth-Request-User X-Auth-Request-Groups X-Auth-Request-Email X-Auth-Request-Preferred-Username
                X-Authenticated-User X-Authentik-Username X-Authentik-Groups X-Authentik-Entitlements
                X-Authentik-Email X-Authentik-Name X-Authentik-Uid X-Webauth-User X-Webauth-Email X-Webauth-Name
                X-Webauth-Fullname X-Webauth-Groups X-Webauth-Role Cf-Access-Authenticated-User-Email
                Tailscale-User-Login Tailscale-User-Name X-Amzn-Oidc-Identity X-Goog-Authenticated-User-Email
                X-Goog-Authenticated-User-Id X-Ms-Client-Principal X-Ms-Client-Principal-Id X-Ms-Client-Principal-Name
                X-Client-Subject Client-Cert Client-Cert-Chain Ssl-Client-Cert Ssl-Client-Subject-Dn Ssl-Client-Verify
                X-Client-Cert X-Forwarded-Client-Cert X-Forwarded-Tls-Client-Cert X-Forwarded-Tls-Client-Cert-Info
                X-Ssl-Client-Cert X-Ssl-Client-Dn X-Ssl-Client-Verify
                X-Original-URL X-Original-URI X-Original-Path X-Rewrite-URL X-Override-URL X-Forwarded-URI
                X-Forwarded-URL X-Forwarded-Path X-Replaced-Path X-Envoy-Original-Path X-Forwarded-Prefix
                SCRIPT_NAME X-Script-Name
                """.replaceAll("\\s", ": forged\n").split("\n");
        // A proxy that is trusted only for addresses may pass on every other X-Forwarded-* header.
        RawClient front = start(SpecBuilder.webTo(echo.address()).trusted("127.0.0.1"));

        assertThat(front.get("a.test", "/", lines).text()).contains("a.test").doesNotContain("forged");
    }

    /** A file server obeys this header, so a client could make it answer 503, and have it ejected. */
    @Test
    void aClientDoesNotSpeakToTheFileServerInTheNameOfTheProxy() throws IOException {
        RawClient client = start(SpecBuilder.webTo(echo.address()));

        assertThat(client.get("a.test", "/", "Scrimp-File: /forged").text())
                .contains("a.test")
                .doesNotContain("forged");
    }

    /** It does not know that header, and so passes on what a client writes. At a child, the question would skip all filters. */
    @Test
    void aProxyThatIsTrustedForIdentityDoesNotSpeakToTheFileServerEither() throws IOException {
        RawClient front = start(SpecBuilder.webTo(echo.address()), "127.0.0.1");

        assertThat(front.get("a.test", "/", "Scrimp-File: ?", "Scrimp-Cgi: forged")
                        .text())
                .contains("a.test")
                .doesNotContain("Scrimp-File", "Scrimp-Cgi");
    }

    @Test
    void aProxyThatIsTrustedForIdentitySuppliesItInTheRightSpelling() throws IOException {
        RawClient front = start(SpecBuilder.webTo(echo.address()), "127.0.0.1");

        assertThat(front.get("a.test", "/", CLAIMS).text())
                .contains("Remote-User: anna", "X-Staff-Id: 7")
                .doesNotContain("forged");
    }

    @Test
    void aParentSuppliesOnlyTheHeadersThatItIsKnownToRemove() throws IOException {
        RawClient parent = start(SpecBuilder.bare()
                .listener(
                        new HttpListenerSpec("web", SpecBuilder.anyPort(), false, OptionalInt.empty(), Optional.of("")))
                .upstream("app", echo.address())
                .route("*", "/", "app"));

        assertThat(parent.get("a.test", "/", CLAIMS).text())
                .contains("Remote-User: anna")
                .doesNotContain("forged", "Staff");
    }

    /** The object that has served one request serves the next. */
    @Test
    void aRequestInheritsNeitherTheClientNorTheUserOfTheRequestBeforeIt() throws IOException {
        RawClient front = start(SpecBuilder.webTo(echo.address())
                .filters(DynamicHeadersTest.login("anna"), DynamicHeadersTest.SHOW_USER)
                .trusted("127.0.0.1"));
        assertThat(front.get("a.test", "/", "X-Forwarded-For: 203.0.113.9").text())
                .contains("X-Real-IP: 203.0.113.9", "X-User: anna");

        proxy.swap(SpecBuilder.webTo(echo.address()).filters(DynamicHeadersTest.SHOW_USER));
        assertThat(proxy.client().get("a.test", "/").text())
                .contains("X-Real-IP: 127.0.0.1")
                .doesNotContain("anna");
    }

    @Test
    void aTrailerSuppliesNoIdentity() throws IOException {
        RawClient front = start(SpecBuilder.webTo(echo.address()), "127.0.0.1");

        front.head("POST / HTTP/1.1", "Host: a.test", "Transfer-Encoding: chunked", "Trailer: X-Sum")
                .send("1\r\na\r\n0\r\nRemote_User: forged\r\nX-Sum: 1\r\nx-staff-id: forged\r\n\r\n");

        assertThat(front.response().text()).contains("X-Sum: 1").doesNotContain("forged");
    }

    @Test
    void anUpgradeSuppliesNoIdentity() throws IOException {
        RawClient client = start(SpecBuilder.webTo(echo.address()));

        String arrived = client.get("a.test", "/", "Remote-User: forged", "Connection: Upgrade", "Upgrade: websocket")
                .text();

        assertThat(arrived).contains("Upgrade: websocket").doesNotContain("forged");
    }

    @Test
    void filtersDoNotSeeAForgedIdentityAndMaySetTheirOwn() throws IOException {
        AtomicReference<String> seen = new AtomicReference<>();
        proxy.filters(request -> {
            seen.set(request.info().headers().toString());
            return null;
        });
        var own = new HeaderEditSpec(Map.of("X-Staff-Id", "1"), Map.of("Remote-User", "bob"), List.of());
        RawClient client = start(SpecBuilder.webTo(echo.address()).filters(new HeadersSpec(own, HeaderEditSpec.NONE)));

        assertThat(client.get("a.test", "/", CLAIMS).text())
                .contains("Remote-User: bob", "X-Staff-Id: 1")
                .doesNotContain("anna", "X-Staff-Id: 7");
        assertThat(seen.get()).contains("a.test").doesNotContain("anna", "forged", "Staff");
    }
}
