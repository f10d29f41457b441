package io.scrimplb.app.it.setup;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.app.acme.order.Pebble;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Knot;
import io.scrimplb.app.it.rig.Podman;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.monitoring.console.Browser;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** A new user sets up a site in Chromium. Podman, Pebble and Knot are real, and a script plays Cloudflare's API. */
@Tag(Part.BROWSERS)
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class ConsoleSetupIT {
    private static final String HOST = "host";
    private static final String PROVIDER = "provider";
    private static final String TOKEN = "dns-token-7f3a";
    private static final String APPLICATION = """
            import http.server, os, signal, socket
            class Handler(http.server.BaseHTTPRequestHandler):
                def do_GET(self):
                    self.send_response(200)
                    self.end_headers()
                    self.wfile.write(socket.gethostname().encode())
            signal.signal(signal.SIGTERM, lambda *ignored: os._exit(0))
            http.server.ThreadingHTTPServer(("", 80), Handler).serve_forever()
            """;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Fabric fabric;
    private Podman podman;
    private Pebble pebble;
    private Browser browser;

    @Test
    void anUnlabelledContainerGetsAPasswordAndAWildcardAndSurvivesBeingRecreated() throws Exception {
        startMachines();
        runContainer("wiki", "10.88.0.10");
        runContainer("photos-server-1", "10.88.0.11");
        Scrimp balancer = startBalancer();
        openConsole();

        publishWithPassword();
        editYaml();
        setUpWildcard();

        Waiting.until("the wildcard is served", () -> visit("anna:open sesame").equals("wiki 200"));
        assertThat(visit("anna:wrong")).endsWith(" 401");
        assertThat(pebble.log()).containsOnlyOnce("Added order");
        assertTokenIsInNoResponse();

        podman.command("rm", "--force", "wiki");
        runContainer("intruder", "10.88.0.10");
        browser.click("#state");
        browser.awaitText("main", "The container wiki (wiki.example.com) does not exist");
        var waiting = new FutureTask<>(() -> visit("anna:open sesame"));
        new Thread(waiting).start();
        runContainer("wiki", "10.88.0.12");
        assertThat(waiting.get()).isEqualTo("wiki 200");
        assertThat(visit("anna:wrong")).endsWith(" 401");

        balancer.term();
        balancer.awaitExit();
        assertThat(balancer.stderr()).isNotEmpty().noneMatch(line -> line.contains(TOKEN));
        startBalancer();
        assertThat(visit("anna:open sesame")).isEqualTo("wiki 200");
        assertThat(fabric.api(HOST, "/api/v1/wildcards")).contains("*.example.com");
    }

    private void publishWithPassword() throws IOException {
        browser.press("Add your first application");
        browser.click("[name=container] [value=wiki]");
        browser.type("[name=domains]", "wiki.example.com");
        browser.click("[name=https]");
        inspect("pick");
        browser.press("Add application");
        browser.awaitText(".hero", "Public");

        browser.press("Edit");
        browser.click("[name=login][value=password]");
        browser.type("[name=user-name]", "anna");
        browser.type("[name=user-password]", "open sesame");
        browser.press("Save");
        browser.awaitText(".hero", "Password");
    }

    private void editYaml() throws IOException {
        browser.press("Edit YAML");
        browser.awaitText("#verdict", "No errors");
        String text = (String) browser.run("return document.querySelector('textarea').value");
        browser.type("textarea", "domains: wiki.example.com\nfiles: /etc\n");
        browser.awaitText("#verdict", "only on the machine itself");
        browser.type("textarea", "# My wiki.\ncompres: true\n" + text);
        browser.awaitText("#verdict", "compres: unknown key");
        assertThat(browser.text("#verdict")).startsWith("Line 2");
        inspect("yaml");
        browser.type("textarea", text + "filters: [{when: {paths: /admin}, allow: 10.0.0.0/8}]\n");
        browser.press("Save");
        browser.awaitText("#settings", "/admin");
        inspect("application");
        assertThat(browser.text("#settings")).contains("anna").doesNotContain("always-reuse", "queue-size", "filters[");
    }

    private void setUpWildcard() throws IOException {
        browser.click("nav a[href='#/certificates']");
        browser.press("Add a wildcard");
        browser.type("[name=domain]", "example.com");
        browser.type("[name=token]", TOKEN + "-mistyped");
        browser.type("[name=email]", "anna@example.com");
        inspect("wildcard");
        browser.press("Get the certificate");
        browser.click("#certificates summary");
        browser.awaitText("#certificates", "status 403");
        assertThat(browser.text("main")).doesNotContain(TOKEN);
        inspect("refused");

        browser.press("Replace token");
        browser.type("[name=token]", TOKEN);
        browser.press("Save token");
        browser.awaitText("#certificates", "89 days left");
        inspect("certificates");
    }

    private void assertTokenIsInNoResponse() throws Exception {
        List<String> paths =
                new ArrayList<>(List.of("/api/v1/config/defaults/acme", "/api/v1/config/defaults/acme/history"));
        new ObjectMapper()
                .readTree(fabric.api(HOST, "/api/v1/openapi.json"))
                .path("paths")
                .fieldNames()
                .forEachRemaining(paths::add);
        assertThat(paths).contains("/api/v1/wildcards", "/api/v1/events", "/api/v1/effective-config");
        for (String path : paths) {
            assertThat(fabric.api(HOST, path.replaceAll("\\{\\w+}", "*.example.com")))
                    .as(path)
                    .doesNotContain(TOKEN);
        }
    }

    /** Checks the page on a phone and on a desktop, and keeps pictures of both. */
    private void inspect(String name) throws IOException {
        for (int width : List.of(390, 1280)) {
            boolean phone = width < 500;
            browser.size(width, 900, phone);
            browser.preferColours(phone ? "dark" : "light");
            browser.run("scrollTo(0, 0)");
            browser.picture("setup-" + name + "-" + width);
            assertThat(browser.barriers()).as(name).isEmpty();
            assertThat((Long) browser.run("return document.documentElement.scrollWidth"))
                    .as(name)
                    .isLessThanOrEqualTo(width);
        }
    }

    /** Returns the body and the status of a request that trusts only Pebble. */
    private String visit(String credentials) throws IOException, InterruptedException {
        return fabric.output(
                HOST,
                "sh",
                "-c",
                "curl -sS -m 60 --noproxy '*' --cacert \"$0\" -u \"$1\" -w ' %{http_code}'"
                        + " --connect-to ::127.0.0.1: https://wiki.example.com || true",
                directory.resolve("root.pem").toString(),
                credentials);
    }

    private void runContainer(String name, String address) throws Exception {
        podman.create(name, "web", "--ip", address);
        podman.command("start", name);
    }

    private void startMachines() throws Exception {
        fabric = rig.closing(Fabric.createOrSkip());
        fabric.server(HOST, 11);
        fabric.host(PROVIDER, 12);
        new Knot("0.0.0.0", 53).start(rig, fabric.on(PROVIDER), directory);
        pebble = rig.closing(Pebble.startOrSkip(
                directory,
                fabric.on(PROVIDER),
                fabric.address(12),
                new Pebble.Validation(80, 443, 53),
                Duration.ofDays(90),
                fabric.address(11)));
        startCloudflare();
        podman = new Podman(rig, fabric, HOST, directory);
        podman.image("web", APPLICATION);
        String fetch = "curl -sk --noproxy * --retry 30 --retry-connrefused " + pebble.rootUrl();
        Files.writeString(directory.resolve("root.pem"), fabric.output(HOST, fetch.split(" ")));
    }

    private void startCloudflare() throws Exception {
        TestCertificateAuthority authority = TestCertificateAuthority.root("Test CA");
        authority.issue("api.cloudflare.com").write(directory.resolve("chain.pem"), directory.resolve("key.pem"));
        KeyStore trusted = KeyStore.getInstance("JKS");
        trusted.load(null, null);
        trusted.setCertificateEntry("test", authority.certificate());
        try (OutputStream out = Files.newOutputStream(directory.resolve("trusted.jks"))) {
            trusted.store(out, new char[0]);
        }
        Files.writeString(directory.resolve("hosts"), fabric.address(12) + " api.cloudflare.com\n");
        Files.writeString(directory.resolve("resolv.conf"), "nameserver " + fabric.address(12) + "\n");
        Path script = Path.of("main/src/test/resources/cloudflare.py").toAbsolutePath();
        startOn(PROVIDER, "python3", script.toString(), TOKEN, Knot.SECRET);
    }

    /** The configuration only turns on Docker support, and replaces Let's Encrypt with Pebble. */
    private Scrimp startBalancer() throws IOException {
        List<String> prefix = new ArrayList<>(fabric.on(HOST));
        prefix.addAll(List.of(
                "unshare", "--mount", "sh", "-c", "mount --bind resolv.conf /etc/resolv.conf && exec \"$@\"", "sh"));
        Scrimp balancer = rig.scrimp("lb", "--docker")
                .under(prefix)
                .in(directory)
                .property("jdk.net.hosts.file", "hosts")
                .property("javax.net.ssl.trustStore", "trusted.jks")
                .environment("STATE_DIRECTORY", directory.resolve("state").toString())
                .environment("DOCKER_HOST", "unix://" + podman.socket())
                .environment("SCRIMP_CLUSTER_SECRET", Site.SECRET)
                .environment("SCRIMP_ACME_DIRECTORY", pebble.directoryUrl().toString())
                .environment("SCRIMP_ACME_CA", pebble.roots().toString())
                .start();
        balancer.awaitLog("load balancer ready");
        return balancer;
    }

    /** Opens the link of {@code scrimp console} through a forwarded port, as with {@code ssh -L}. */
    private void openConsole() throws Exception {
        int port = RefusingAddress.portForLater();
        startOn(HOST, "socat", "UNIX-LISTEN:console.sock,fork", "TCP:127.0.0.1:9494");
        rig.installed(
                "socat",
                "socat",
                directory,
                Map.of(),
                "TCP-LISTEN:" + port + ",bind=127.0.0.1,reuseaddr,fork",
                "UNIX:console.sock");
        String link = rig.scrimp("console")
                .under(fabric.on(HOST))
                .environment("STATE_DIRECTORY", directory.resolve("state").toString())
                .run()
                .stdout()
                .get(0);
        browser = rig.closing(Browser.start(PATIENCE.plusMinutes(2)));
        browser.open(link.replace(":9494", ":" + port));
    }

    private void startOn(String host, String... command) throws IOException {
        rig.installed(
                "env",
                "coreutils",
                directory,
                Map.of(),
                Stream.concat(fabric.on(host).stream(), Stream.of(command)).toArray(String[]::new));
    }
}
