package io.scrimplb.app.it.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsExchange;
import com.sun.net.httpserver.HttpsServer;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Trust;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Prerequisite;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SNIServerName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** How applications are spoken with, from what stands in their files to their own sockets. */
class ProtocolsIT {
    private static final TestCertificateAuthority PUBLIC = TestCertificateAuthority.root("public");
    private static final TestCertificateAuthority OWN = TestCertificateAuthority.root("own");

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final int port = Ports.listen();

    @Test
    @Tag(Part.SLOW)
    void applicationsAreSpokenWithAsTheirFilesSay() throws Exception {
        TestCertificateAuthority.Issued raw = OWN.issue("raw.test");
        Path apps = Files.createDirectory(directory.resolve("apps.d"));
        Path ca = Files.writeString(directory.resolve("ca.pem"), TestCertificateAuthority.pem(OWN.certificate()));
        ObjectNode shop = application("shop", https(OWN.issue("shop.internal"))).put("protocol", "https");
        shop.putObject("backend-tls").put("ca", ca.toString()).put("server-name", "shop.internal");
        offer(apps, shop);
        offer(apps, application("raw", https(raw)).put("protocol", "tls"));
        offer(apps, application("told", proxied()).put("proxy-protocol", "v1"));
        Site site = new Site(rig, directory);
        Path chain = directory.resolve("chain.pem");
        Path key = directory.resolve("key.pem");
        PUBLIC.issue("shop.test", "told.test").write(chain, key);
        site.balancer(config -> config.withObject("/load-balancer-config")
                .put("https-redirect-port", "off")
                .put("tls-chain-location", chain.toString())
                .put("tls-key-location", key.toString()));
        Path file = site.backendFile(
                config -> config.putObject("backend-config").put("application-config-dir", apps.toString()));
        rig.scrimp("backend", "-c", file.toString()).start();

        Waiting.until(
                "shop is verified by its own authority",
                () -> get("shop", PUBLIC).body().equals("asked for shop.internal"));
        Waiting.until("raw is passed on", () -> get("raw", OWN).body().equals("asked for raw.test"));
        try (HttpClientConnection passed = HttpClientConnection.tls(port, "raw.test", Trust.in(OWN))) {
            assertThat(passed.shown()).isEqualTo(raw.leaf());
        }
        Waiting.until("told answers", () -> get("told", PUBLIC).status() == 200);
        assertThat(get("told", PUBLIC).body()).matches("PROXY TCP4 127\\.0\\.0\\.1 127\\.0\\.0\\.1 \\d+ " + port);

        // The same file with another authority in it.
        TestCertificateAuthority.replace(ca, TestCertificateAuthority.pem(PUBLIC.certificate()));
        Waiting.until("shop is no longer believed", () -> {
            HttpClientConnection.Reply reply = get("shop", PUBLIC);
            return reply.status() == 502
                    && reply.headers().get("x-scrimp-error").equals("upstream-tls");
        });
    }

    @Test
    @Tag(Part.SLOW)
    void filtersChooseTheServerNameAndGuardTheResponses() throws Exception {
        Prerequisite.program("curl");
        String secret = "q7Zr2LxV9mTb4KcW8nHs1YdG6pJf3AeU";
        Path apps = Files.createDirectory(directory.resolve("apps.d"));
        Path ca = Files.writeString(directory.resolve("ca.pem"), TestCertificateAuthority.pem(OWN.certificate()));
        Path shop = apps.resolve("shop.yaml");
        String settings = """
                domains: shop.test
                listen-port: %d
                port: %d
                protocol: https
                backend-tls: {ca: %s}
                health: {path: /}
                filters:
                  - rewrite: {host: "one.test:8443"}
                  - when: {headers: {User-Agent: ["*CCBot*", "*GPTBot*"]}}
                    respond: 403
                  - headers: {response: {status: [2xx, 304], set: {Cache-Control: immutable}}}
                  - headers: {response: {status: 401, set: {X-Help: ask anna}}}
                  - when: {paths: /me}
                    headers: {response: {set: {X-User: "{user}"}}}
                    auth: {users: {anna: "$apr1$IweQ4f74$4j4GLKjJhB.l6F2kisbl0/"}}
                """.formatted(port, https(OWN.issue("one.test", "two.test")), ca);
        Files.writeString(shop, settings);
        Site site = new Site(rig, directory);
        Path chain = directory.resolve("chain.pem");
        Path key = directory.resolve("key.pem");
        PUBLIC.issue("shop.test").write(chain, key);
        site.balancer(config -> config.put("cluster-secret", secret)
                .withObject("/load-balancer-config")
                .put("https-redirect-port", "off")
                .put("tls-chain-location", chain.toString())
                .put("tls-key-location", key.toString()));
        Path file = site.backendFile(config -> config.put("cluster-secret", secret)
                .putObject("backend-config")
                .put("tunnel", "on")
                .put("application-config-dir", apps.toString()));
        rig.scrimp("backend", "-c", file.toString()).start();

        Waiting.until(
                "the rewritten host is the SNI",
                () -> get("shop", PUBLIC).body().equals("asked for one.test"));
        assertThat(curl("/me", "-u", "anna:secret"))
                .contains("x-user: anna", "immutable", "location: https://shop.test/next")
                .doesNotContain("x-help");
        assertThat(curl("/me", "-u", "anna:wrong")).contains(" 401", "x-help").doesNotContain("x-user");
        assertThat(curl("/", "-H", "User-Agent: a", "-H", "User-Agent: Mozilla/5.0 (compatible; GPTBot/1.2)"))
                .contains(" 403")
                .doesNotContain("immutable");

        TestCertificateAuthority.replace(shop, settings.replace("one.test", "two.test"));
        Waiting.until(
                "pooled connections are replaced",
                () -> get("shop", PUBLIC).body().equals("asked for two.test"));
        TestCertificateAuthority.replace(shop, settings.replace("one.test", "other.test"));
        Waiting.until("the certificate is refused", () -> get("shop", PUBLIC).status() >= 502);
        TestCertificateAuthority.replace(shop, settings.replace("{ca:", "{server-name: two.test, ca:"));
        Waiting.until(
                "server-name takes precedence", () -> get("shop", PUBLIC).body().equals("asked for two.test"));
    }

    /** Returns the whole response in lower case. */
    private String curl(String path, String... options) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                "curl", "-ski", "--noproxy", "*", "--connect-to", "::127.0.0.1:" + port, "https://shop.test" + path));
        command.addAll(List.of(options));
        try (var output = new ProcessBuilder(command).start().getInputStream()) {
            return new String(output.readAllBytes(), StandardCharsets.ISO_8859_1).toLowerCase(Locale.ROOT);
        }
    }

    private HttpClientConnection.Reply get(String name, TestCertificateAuthority authority) throws IOException {
        try (HttpClientConnection exchange = HttpClientConnection.tls(port, name + ".test", Trust.in(authority))) {
            return exchange.get(name + ".test", "/");
        }
    }

    private ObjectNode application(String name, int applicationPort) {
        return Site.object()
                .put("name", name)
                .put("domains", name + ".test")
                .put("listen-port", port)
                .put("application-port", applicationPort);
    }

    private static void offer(Path apps, ObjectNode application) throws IOException {
        Files.writeString(apps.resolve(application.get("name").asText() + ".scrimp.json"), application.toString());
    }

    /** Answers with the name that it was asked for by TLS. */
    private int https(TestCertificateAuthority.Issued issued) throws IOException {
        HttpsServer server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(Trust.showing(issued)));
        server.createContext("/", exchange -> {
            ExtendedSSLSession session = (ExtendedSSLSession) ((HttpsExchange) exchange).getSSLSession();
            List<SNIServerName> names = session.getRequestedServerNames();
            byte[] body = ("asked for " + new String(names.get(0).getEncoded(), StandardCharsets.US_ASCII)).getBytes();
            exchange.getResponseHeaders().add("Location", "http://shop.test/next");
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        server.start();
        rig.closing(() -> server.stop(0));
        return server.getAddress().getPort();
    }

    /** Answers one request a connection with the line that the connection began with. */
    private int proxied() throws IOException {
        ServerSocket server = rig.closing(new ServerSocket(0, 50, InetAddress.getLoopbackAddress()));
        Thread thread = new Thread(() -> answerProxied(server), "proxied");
        thread.setDaemon(true);
        thread.start();
        return server.getLocalPort();
    }

    private static void answerProxied(ServerSocket server) {
        while (!server.isClosed()) {
            try (Socket socket = server.accept()) {
                InputStream in = new BufferedInputStream(socket.getInputStream());
                String first = HttpClientConnection.line(in);
                HttpClientConnection.line(in);
                HttpClientConnection.headers(in);
                OutputStream out = socket.getOutputStream();
                out.write(("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: " + first.length() + "\r\n\r\n"
                                + first)
                        .getBytes(StandardCharsets.US_ASCII));
            } catch (IOException ended) {
                // What matters is asserted at the client.
            }
        }
    }
}
