package io.scrimplb.app.it.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.SessionHost;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.it.rig.WebSocketClient;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Passwords and forward auth, with the program itself. */
class AuthIT {

    private static final String PASSWORD = "hünter2";
    /** Of "secret", with the least cost. After costly hashes, a busy machine lets the next password wait for seconds. */
    private static final String CHEAP_HASH = "$2b$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW";

    private static final String SESSION = "\r\nCookie: authelia_session=c00kie";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private static ObjectNode json(String text, Object... values) throws IOException {
        return (ObjectNode) new ObjectMapper().readTree(text.formatted(values));
    }

    private static String basic(String password) {
        return Base64.getEncoder().encodeToString(("anna:" + password).getBytes(StandardCharsets.UTF_8));
    }

    private String hash() throws Exception {
        Scrimp command = rig.scrimp("hash-password").start();
        command.say(PASSWORD);
        assertThat(command.awaitExit()).isZero();
        return command.awaitStdout(line -> line.startsWith("$2b$10$"), "the hash");
    }

    @Test
    void aPasswordAndALoginBehindATunnelProtectApplicationsThere() throws Exception {
        String hash = hash();
        String secret = ClusterSecret.generate().reveal();
        int port = Ports.listen();
        Site site = new Site(rig, directory);
        Site.Balancer balancer = site.balancer(config -> config.put("cluster-secret", secret)
                .putObject("load-balancer-config")
                .putObject("access-log")
                .put("format", "json"));
        TestEndpoint application = rig.closing(TestEndpoint.of((request, in, out) ->
                SessionHost.answer("hello " + request.headers().get("remote-user"), request, in, out)));
        AtomicInteger questions = new AtomicInteger();
        TestEndpoint login = rig.closing(TestEndpoint.of((request, in, out) -> {
            questions.addAndGet(request.target().equals("/verify") ? 1 : 0);
            boolean known = request.headers().containsKey("cookie")
                    && "app.example.com".equals(request.headers().get("x-forwarded-host"));
            out.write(("HTTP/1.1 " + (known ? "200 OK\r\nRemote-User: bob" : "401 Unauthorized")
                            + "\r\nContent-Length: 0\r\n\r\n")
                    .getBytes(StandardCharsets.US_ASCII));
        }));
        ObjectNode home = json("""
                {"tunnel": "on", "applications": [
                  {"name": "authelia", "domains": "auth.example.com", "listen-port": %1$d, "application-port": %2$d},
                  {"name": "app", "domains": "app.example.com", "listen-port": %1$d, "application-port": %3$d,
                   "health": {"path": "/"}, "filters": [{"auth": {"login": "sso"}}]},
                  {"name": "wiki", "domains": "wiki.example.com", "listen-port": %1$d, "application-port": %3$d,
                   "filters": [{"auth": {"users": {"anna": "%4$s"}}}]}]}""", port, login.port(), application.port(), hash);
        site.embeddedBackend(
                site.backendFile(config -> config.put("cluster-secret", secret).set("backend-config", home)));

        String withPassword = "wiki.example.com\r\nAuthorization: Basic ";
        Waiting.routed(port, withPassword + basic(PASSWORD), "hello anna");
        assertThat(HttpClientConnection.get(port, withPassword + basic("wrong"), "/")
                        .status())
                .isEqualTo(401);

        assertThat(HttpClientConnection.get(port, "app.example.com" + SESSION, "/")
                        .headers())
                .containsEntry("x-scrimp-error", "login-unavailable");
        ObjectNode config = (ObjectNode) Site.read(balancer.file());
        ((ObjectNode) config.get("load-balancer-config")).putArray("logins").add(json("""
                {"name": "sso", "url": "http://auth.example.com/verify", "application": "authelia",
                 "domains": "*.example.com"}"""));
        Site.replace(balancer.file(), config.toString());
        balancer.process().signal("HUP");
        Waiting.routed(port, "app.example.com" + SESSION, "hello bob");

        assertThatThrownBy(() -> new WebSocketClient(port, "app.example.com")).hasMessageContaining("401");
        try (var socket = new WebSocketClient(port, "app.example.com" + SESSION)) {
            assertThat(socket.echoes()).isTrue();
        }

        Admin admin = balancer.admin();
        int asked = questions.get();
        String explain = "/api/v1/explain?url=http://%s.example.com:" + port + "/";
        assertThat(admin.get(explain.formatted("app")).body()).contains("only if the login sso authenticates the user");
        assertThat(admin.get(explain.formatted("wiki")).body()).contains("requires a user name and password");
        assertThat(questions).hasValue(asked);
        assertThat(admin.get("/metrics").body()).contains("scrimp_password_checks_total{result=\"wrong\"} 1");

        balancer.process().awaitStdout(line -> line.contains("\"status\":101"), "the WebSocket in the access log");
        List<String> shown = new ArrayList<>(balancer.process().stdout());
        shown.addAll(balancer.process().stderr());
        for (String resource : List.of("status", "effective-config", "effective-config/wiki")) {
            shown.add(admin.get("/api/v1/" + resource).body());
        }
        shown.add(admin.get(explain.formatted("wiki")).body());
        assertThat(String.join("\n", shown))
                .doesNotContain(hash.substring(7), "nter2", basic(PASSWORD), basic("wrong"), "c00kie");
    }

    @Test
    @Tag(Part.SCENARIOS)
    void wrongPasswordsLeadToABanIfThatIsTurnedOn() throws Exception {
        int port = Ports.listen();
        ObjectNode settings = json("""
                {"auto-ban": {"failures": 3, "period": "1d", "duration": "1d"}, "trusted-proxies": "127.0.0.1",
                 "static-backends": [{"name": "wiki", "listen-port": %d, "filters": [
                   {"auth": {"users": {"anna": "%s"}}}, {"respond": {"body": "hello"}}]}]}""", port, CHEAP_HASH);
        new Site(rig, directory)
                .balancer(config -> config.withObject("/load-balancer-config").setAll(settings));
        String from = "wiki.example.com\r\nX-Forwarded-For: %s\r\nAuthorization: Basic %s";
        Waiting.routed(port, from.formatted("203.0.113.7", basic("secret")), "hello");

        for (String guess : List.of("one", "two", "three")) {
            assertThat(HttpClientConnection.get(port, from.formatted("203.0.113.7", basic(guess)), "/")
                            .status())
                    .isEqualTo(401);
        }

        Waiting.until(
                "the client is banned",
                () -> "banned"
                        .equals(HttpClientConnection.get(port, from.formatted("203.0.113.7", basic("secret")), "/")
                                .headers()
                                .get("x-scrimp-error")));
        Waiting.routed(port, from.formatted("203.0.113.8", basic("secret")), "hello");
    }

    @Test
    @Tag(Part.SCENARIOS)
    void aPasswordIsNoArgument() throws Exception {
        Scrimp command = rig.scrimp("hash-password", "hunter2").run();

        assertThat(command.awaitExit()).isEqualTo(ExitCode.USAGE);
        assertThat(command.report()).contains("omit the password");
        assertThat(command.stderr()).noneMatch(line -> line.contains("hunter2"));
    }
}
