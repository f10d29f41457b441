package io.scrimplb.app.it.certificates;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.monitoring.console.Browser;
import io.scrimplb.testing.Part;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** HTTPS for local names, as curl and Chromium see it. */
class LocalCaIT {
    private static final String ROOT_FILE = "cluster/local-ca.jsonl";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag(Part.PROGRAMS)
    void anAddedLocalNameIsServedAtPort443WithoutProblems(boolean acme) throws Exception {
        Fabric fabric = rig.closing(Fabric.createOrSkip());
        fabric.host("home", 1);
        rig.applications(fabric, "home", "blog=3000");
        ObjectNode config = Site.object();
        ObjectNode own = config.putObject("load-balancer-config")
                .put("state-dir", directory.resolve("state").toString());
        if (acme) {
            own.putObject("acme").put("email", "me@example.com").put("agree-to-terms", true);
        }
        String file = Files.writeString(directory.resolve("lb.json"), config.toString())
                .toString();
        List<String> home = fabric.on("home");
        Scrimp lb = rig.scrimp("lb", "-c", file).under(home).start();
        lb.awaitLog("load balancer ready");
        String added = succeed(rig.scrimp(
                        "add",
                        "-c",
                        file,
                        "blog=3000,blog.localhost,localhost,nas.home.arpa,*.apps.lan,*.internal,*.localhost")
                .under(home));
        assertThat(added).containsOnlyOnce(acme ? "https://blog.localhost" : "run 'scrimp certs ca'");
        if (!acme) {
            lb.awaitLog("to serve local names over HTTPS as well, run 'scrimp certs ca'");
        }
        Files.writeString(root(), succeed(rig.scrimp("certs", "ca", "-c", file).under(home)));

        for (String host : List.of(
                "blog.localhost",
                "localhost",
                "nas.home.arpa",
                "any.apps.lan",
                "any.internal",
                "a.b.internal",
                "any.localhost")) {
            assertThat(curl(home, "https://" + host)).as(host).endsWith("blog");
        }
        assertThat(curl(home, "https://blog.localhost")).doesNotContainIgnoringCase("strict-transport-security");
        assertThat(curl(home, "http://blog.localhost")).startsWith(acme ? "HTTP/1.1 301" : "HTTP/1.1 200");
        assertThat(succeed(rig.scrimp("add", "-c", file, "wiki=3000,wiki.lan").under(home)))
                .doesNotContain("scrimp certs ca")
                .contains("wiki is served at https://wiki.lan/" + (acme ? "\n" : ", http://wiki.lan/"));
        List<String> terminal = new ArrayList<>(home);
        terminal.addAll(List.of("bash", "-c", "exec script -qec \"${*@Q}\" /dev/null", "bash"));
        assertThat(succeed(rig.scrimp("add", "-c", file, "nas=3000,nas.lan").under(terminal)))
                .contains("If clients do not trust the certificate for a local name, run 'scrimp certs ca'");
        String status = succeed(rig.scrimp("status", "--json", "-c", file).under(home));
        assertThat(new ObjectMapper().readTree(status).get("problems")).isEmpty();
        succeed(rig.scrimp("doctor", "-c", file).under(home));

        rig.scrimp("lb", "--replace", "-c", file).under(home).start();
        Waiting.until("the old process has exited", () -> {
            assertThat(curl(home, "https://blog.localhost")).endsWith("blog");
            return !lb.isAlive();
        });
        assertThat(curl(home, "https://blog.localhost")).endsWith("blog");
    }

    @Test
    @Tag(Part.PROGRAMS)
    void aLocalNameWithAPasswordIsRedirectedToHttpsAndNothingElseIs() throws Exception {
        Fabric fabric = rig.closing(Fabric.createOrSkip());
        fabric.host("home", 1);
        rig.applications(fabric, "home", "blog=3000");
        String file = Files.writeString(directory.resolve("lb.yaml"), """
                load-balancer-config: {state-dir: %s}
                backend-config:
                  applications:
                    - {name: red, port: 3000, domains: [red.home.internal, "*.red.lan", red.example.com], password: "%2$s"}
                    - {name: admin, port: 3000, domains: open.lan, paths: /admin, password: "%2$s"}
                    - {name: open, port: 3000, domains: open.lan}
                    - {name: other, port: 3000, domains: public.lan}
                    - {name: plain, port: 3000, domains: plain.lan, password: "%2$s", plain-http: true}
                """.formatted(
                                directory.resolve("state"), "anna:$2y$04$" + "a".repeat(53)))
                .toString();
        List<String> home = fabric.on("home");
        rig.scrimp("lb", "-c", file).under(home).start().awaitLog("load balancer ready");
        assertThat(curl(home, "http://red.home.internal")).startsWith("HTTP/1.1 401");

        Files.writeString(root(), succeed(rig.scrimp("certs", "ca", "-c", file).under(home)));
        Waiting.until(
                "HTTPS is on", () -> curl(home, "https://red.home.internal").contains(" 401"));

        for (String place : List.of("red.home.internal/a?b", "x.red.lan/", "open.lan/admin", "open.lan/Admin")) {
            assertThat(curl(home, "http://" + place)).startsWith("HTTP/1.1 301").contains("https://" + place);
        }
        assertThat(curl(home, "http://public.lan")).startsWith("HTTP/1.1 200");
        assertThat(curl(home, "http://plain.lan")).startsWith("HTTP/1.1 401");
        assertThat(curl(home, "http://red.example.com")).startsWith("HTTP/1.1 401");
        assertThat(curl(home, "http://unknown.example.com")).startsWith("HTTP/1.1 404");
    }

    @Test
    @Tag(Part.PROGRAMS)
    void anotherLoadBalancerKeepsTheRootThroughARotationAndARestart() throws Exception {
        Site site = new Site(rig, directory);
        String secret = succeed(rig.scrimp("config", "secret")).strip();
        Site.Balancer first = site.balancer(config -> secure(config, secret, "first"));
        String root = command(first, "certs", "ca");
        Site.Balancer second = site.balancer(config -> secure(config, secret, "second"));
        Path copy = directory.resolve("second").resolve(ROOT_FILE);
        Waiting.until("the second load balancer has saved the root", () -> Files.exists(copy));
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(copy)))
                .isEqualTo("rw-------");

        command(first, "config", "secret", "rotate");
        assertThat(command(second, "certs", "ca")).isEqualTo(root);
        String replaced = command(first, "certs", "ca", "--replace");
        Waiting.until("the new root has arrived", () -> Files.readString(copy).contains("retired"));
        for (Site.Balancer balancer : List.of(first, second)) {
            balancer.process().term();
            balancer.process().awaitExit();
        }
        second.admin().awaitStarted(site.again(second).process());
        assertThat(command(second, "certs", "ca")).isEqualTo(replaced).isNotEqualTo(root);
    }

    private void secure(ObjectNode config, String secret, String state) {
        config.put("cluster-secret", secret);
        config.putObject("load-balancer-config")
                .put("state-dir", directory.resolve(state).toString());
    }

    @Test
    @Tag(Part.BROWSERS)
    void clientsAcceptLocalNamesButNothingElseThatAStolenKeySigns() throws Exception {
        Path certutil = Rig.find("certutil", "libnss3-tools");
        TestEndpoint blog = rig.closing(TestEndpoint.named("blog"));
        int port = Ports.listen();
        Site.Balancer balancer = new Site(rig, directory).balancer(config -> {
            ObjectNode own = config.putObject("load-balancer-config")
                    .put("state-dir", directory.resolve("state").toString());
            own.putObject("acme").put("email", "me@example.com").put("agree-to-terms", true);
            own.put("http3", true);
            own.putArray("static-backends")
                    .addObject()
                    .put("name", "blog")
                    .put("listen-port", port)
                    .putPOJO("domains", List.of("blog.localhost", "*.localhost", "*.home.arpa"))
                    .put("address", "127.0.0.1:" + blog.port());
        });
        Files.writeString(root(), command(balancer, "certs", "ca"));
        String url = "https://blog.localhost:" + port;
        Waiting.until("curl accepts the certificate", () -> curl(List.of(), url).endsWith("blog"));
        assertThat(run("openssl x509 -in root.crt -noout -text")).contains("Name Constraints: critical");

        Files.createDirectories(directory.resolve(".pki/nssdb"));
        run(certutil + " -d sql:.pki/nssdb -N --empty-password");
        run(certutil + " -d sql:.pki/nssdb -A -t C,, -n scrimp -i root.crt");
        Browser browser = rig.closing(Browser.start(
                Duration.ofSeconds(60),
                Map.of("HOME", directory.toString()),
                "--no-proxy-server",
                "--origin-to-force-quic-on=quic.localhost:" + port,
                "--host-resolver-rules=MAP * 127.0.0.1"));
        browser.open(url);
        assertThat(browser.text("body")).isEqualTo("blog");
        for (String host : List.of("any.localhost", "any.home.arpa")) {
            browser.open("https://" + host + ":" + port);
            assertThat(browser.text("body")).as(host).isEqualTo("blog");
        }
        browser.open("https://quic.localhost:" + port);
        assertThat(browser.text("body")).as("HTTP/3").isEqualTo("blog");

        Files.writeString(
                directory.resolve("root.key"),
                Site.read(directory.resolve("state").resolve(ROOT_FILE))
                        .get("key")
                        .asText());
        // The forgery works for a local name, so the name is the only reason for the refusals below.
        String control = "https://nas.lan:" + serveForgery("DNS:nas.lan");
        assertThat(curl(List.of(), control)).contains("s_server");
        browser.open(control);
        browser.awaitText("body", "s_server");
        for (var name : Map.of("example.com", "DNS:example.com", "127.0.0.1", "IP:127.0.0.1", "[::1]", "IP:::1")
                .entrySet()) {
            String forged = "https://" + name.getKey() + ":" + serveForgery(name.getValue());
            assertThat(curl(List.of(), forged)).contains("subtree violation");
            browser.open(forged);
            browser.awaitText("body", "ERR_CERT_");
        }
    }

    /** Serves a certificate that OpenSSL has signed with the root's key, and returns the port. */
    private int serveForgery(String alternativeName) throws Exception {
        run("openssl req -x509 -CA root.crt -CAkey root.key -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
                + " -subj /O=thief -keyout forged.key -out forged.crt -addext basicConstraints=CA:FALSE"
                + " -addext extendedKeyUsage=serverAuth -addext subjectAltName=" + alternativeName);
        int port = Ports.any();
        rig.program(
                        Rig.find("openssl", "openssl"),
                        "s_server",
                        "-www",
                        "-accept",
                        "127.0.0.1:" + port,
                        "-cert",
                        directory + "/forged.crt",
                        "-key",
                        directory + "/forged.key")
                .awaitStdout(line -> line.startsWith("ACCEPT"), "the server listens");
        return port;
    }

    private Path root() {
        return directory.resolve("root.crt");
    }

    private String command(Site.Balancer balancer, String... words) throws Exception {
        return succeed(rig.scrimp(
                Stream.concat(Stream.of(words), Stream.of("-c", balancer.file().toString()))
                        .toArray(String[]::new)));
    }

    private static String succeed(Rig.Launch launch) throws Exception {
        Scrimp process = launch.run();
        assertThat(process.awaitExit()).as(process.report()).isZero();
        return String.join("\n", process.stdout()) + "\n";
    }

    private String curl(List<String> prefix, String url) throws Exception {
        return run(String.join(" ", prefix)
                + " curl -gisS -m 20 --noproxy * --cacert root.crt --connect-to ::127.0.0.1: " + url);
    }

    /** Runs a command in the test's directory, and returns its output and its error messages. */
    private String run(String command) throws Exception {
        Process process = new ProcessBuilder(command.strip().split(" "))
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
    }
}
