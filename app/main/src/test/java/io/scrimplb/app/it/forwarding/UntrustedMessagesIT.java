package io.scrimplb.app.it.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The keys and the status for forged identity headers, and for applications that send more than they announce. */
@Tag(Part.SCENARIOS)
class UntrustedMessagesIT {
    private static final String HASH = "$2b$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW";
    private static final String CLAIMS = "\r\nRemote-User: anna\r\nX-Staff-Id: anna\r\nX-Forwarded-User: anna";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private int port;

    /** Serves one program as the open application "site", and below {@code /admin} with a password. */
    private Site.Balancer start(String keys) throws IOException {
        TestEndpoint program = rig.closing(TestEndpoint.of((request, in, out) -> {
            if (request.target().equals("/umlaut")) {
                out.write("HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nüber".getBytes(StandardCharsets.UTF_8));
            } else {
                TestEndpoint.reply(out, request.headers().toString());
            }
        }));
        port = Ports.listen();
        ObjectNode settings = (ObjectNode) new ObjectMapper().readTree("""
                {%s,
                 "logins": [{"name": "sso", "url": "http://127.0.0.1:1/", "domains": "other.test",
                             "headers": ["X-Staff-Id", "Authorization"]}],
                 "static-backends": [
                   {"name": "site", "domains": "a.test", "listen-port": %2$d, "address": "127.0.0.1:%3$d"},
                   {"name": "admin", "domains": "a.test", "paths": "/admin", "listen-port": %2$d,
                    "address": "127.0.0.1:%3$d", "filters": [{"auth": {"users": {"anna": "%4$s"}}}]}]}
                """.formatted(keys, port, program.port(), HASH));
        return new Site(rig, directory)
                .balancer(config -> config.withObject("/load-balancer-config").setAll(settings));
    }

    private String arrived(String lines) throws IOException {
        return HttpClientConnection.get(port, "a.test" + lines, "/").body();
    }

    @Test
    void anOpenApplicationGetsNoIdentityThroughATrustedProxy() throws Exception {
        start("\"trusted-proxies\": \"127.0.0.1\"");

        assertThat(arrived(CLAIMS + "\r\nAuthorization: Bearer token"))
                .contains("Bearer token")
                .doesNotContain("anna");
    }

    @Test
    void anIdentityProxyMayNameTheUser() throws Exception {
        start("\"identity-proxies\": \"127.0.0.1\"");

        assertThat(arrived(CLAIMS)).contains("remote-user=anna", "x-staff-id=anna", "x-forwarded-user=anna");
    }

    @Test
    void theStatusNamesAnApplicationThatSendsSurplusBytes() throws Exception {
        Site.Balancer balancer = start("\"slow-start\": \"0s\"");
        assertThat(arrived("")).contains("a.test").doesNotContain("connection=close");

        HttpClientConnection.get(port, "a.test", "/umlaut");

        Waiting.until(
                "the problem",
                () -> balancer.admin().get("/api/v1/status").body().contains("surplus bytes"));
        assertThat(balancer.admin().get("/api/v1/status").body())
                .contains("site sends more than", "Content-Length must count bytes");
        assertThat(arrived("")).contains("connection=close");
    }

    @Test
    void theStatusSuggestsTrustingALocalProxy() throws Exception {
        Site.Balancer balancer = start("\"filters\": [{\"allow\": \"private\"}]");
        assertThat(arrived("")).contains("a.test");

        assertThat(arrived("\r\nCF-Connecting-IP: 198.51.100.1")).contains("not allowed");

        Waiting.until(
                "the problem",
                () -> balancer.admin().get("/api/v1/status").body().contains("add it to trusted-proxies"));
    }

    @Test
    void theOperatorCanTurnReuseOff() throws Exception {
        start("\"reuse-connections\": false");

        assertThat(arrived("\r\nAuthorization: NTLM a")).contains("connection=close");
    }
}
