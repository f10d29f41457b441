package io.scrimplb.app.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.core.admin.Operator;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Two tenants offer an application called blog, and an operator sets a password header. */
class OwnersIT {
    private static final String FILTERS =
            "\"filters\": [{\"headers\": {\"request\": {\"set\": {\"X-Password\": \"%s\"}}}}]";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final ClusterSecret secret = ClusterSecret.generate();
    private Site site;
    private Site.Balancer balancer;
    private int port;

    @Test
    void onlyTheOwnerGetsThePassword() throws Exception {
        startBalancer();
        put("blog", "{" + FILTERS.formatted("plain") + "}");
        tenant("evil.test");
        Waiting.until("the intruder is served", () -> answer("evil.test").startsWith("evil.test"));
        assertThat(answer("evil.test")).isEqualTo("evil.test null");

        int ownersAdmin = tenant("blog.test");
        awaitAnswer("blog.test null");
        String qualified = "blog@blog.test:" + port;
        put(qualified, "{" + FILTERS.formatted("qualified") + "}");
        awaitAnswer("blog.test qualified");

        // The backend knows its application only by the plain name.
        send(ownersAdmin, "POST", "/api/v1/drain", "");
        Waiting.until(
                "it is drained", () -> balancer.admin().status().toString().contains("draining"));
        send(ownersAdmin, "POST", "/api/v1/undrain", "");

        assertThat(put("blog", "{\"owner\": \"blog.test\", " + FILTERS.formatted("plain") + "}"))
                .contains("the tenant at blog.test gets the name blog");
        awaitAnswer("blog.test plain");
        assertThat(answer("evil.test")).isEqualTo("evil.test null");

        balancer.process().term();
        balancer.process().awaitExit();
        balancer.admin().awaitStarted(site.again(balancer).process());
        assertThat(balancer.admin()
                        .get("/api/v1/config/applications/" + qualified)
                        .body())
                .contains("X-Password");
    }

    @Test
    @Tag(Part.SCENARIOS)
    void aTokenOwnsItsDomainBeforeItsFirstUseAndAfterARestartUntilItIsRevoked() throws Exception {
        startBalancer();
        put("blog@blog.test:" + port, "{" + FILTERS.formatted("secret") + "}");
        issue("blog", token("blog.test", 3_600));
        issue("expiring", token("other.test", 5));

        tenant("*.test", "blog.test,other.test");
        Waiting.until(
                "the wide token gets the domain of the expired one",
                () -> answer("other.test").startsWith("*.test"));
        assertThat(answer("blog.test")).doesNotStartWith("*.test");

        balancer.process().term();
        balancer.process().awaitExit();
        balancer.admin().awaitStarted(site.again(balancer).process());
        Waiting.until("it is served again", () -> answer("other.test").startsWith("*.test"));
        assertThat(answer("blog.test")).doesNotStartWith("*.test");

        send(balancer.admin().port(), "POST", "/api/v1/revocations", "{\"name\": \"blog\"}");
        awaitAnswer("*.test secret");
    }

    private void startBalancer() throws IOException {
        site = new Site(rig, directory);
        port = Ports.listen();
        balancer = site.balancer(config -> config.put("cluster-secret", secret.reveal())
                .withObjectProperty("load-balancer-config")
                .put("state-dir", directory.resolve("state").toString()));
    }

    private void issue(String name, JoinToken token) throws Exception {
        send(
                balancer.admin().port(),
                "POST",
                "/api/v1/tokens",
                Site.object().put("name", name).put("token", token.reveal()).toString());
    }

    private JoinToken token(String domain, int seconds) {
        Claims claims = new Claims(List.of(domain), List.of(PortRange.of(port)));
        return JoinToken.create(secret, Role.BACKEND, claims, Instant.now().plusSeconds(seconds));
    }

    /** Starts a backend with a token for one domain, and returns its admin port. */
    private int tenant(String domain) throws IOException {
        return tenant(domain, domain);
    }

    /** @param claimed the domains of its application, separated by commas */
    private int tenant(String domain, String claimed) throws IOException {
        TestEndpoint endpoint = rig.closing(TestEndpoint.of((request, in, out) ->
                TestEndpoint.reply(out, domain + " " + request.headers().get("x-password"))));
        JoinToken token = token(domain, 3_600);
        int admin = Ports.any();
        Path file = site.backendFile(
                config -> config.put("join-token", token.reveal()).put("admin-address", "127.0.0.1:" + admin));
        rig.scrimp("backend", "-c", file.toString(), "--app", "blog=" + endpoint.port() + "," + claimed + "@" + port)
                .start();
        return admin;
    }

    private String put(String application, String document) throws Exception {
        return send(balancer.admin().port(), "PUT", "/api/v1/config/applications/" + application, document);
    }

    private static String send(int admin, String method, String path, String body) throws Exception {
        HttpResponse<String> response =
                Operator.send(HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + admin + path))
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .build());
        assertThat(response.statusCode()).as(response.body()).isBetween(200, 202);
        return response.body();
    }

    private void awaitAnswer(String expected) {
        Waiting.until(expected, () -> answer("blog.test").equals(expected));
    }

    private String answer(String host) {
        try {
            return HttpClientConnection.get(port, host, "/").body();
        } catch (IOException notOpenYet) {
            return "";
        }
    }
}
