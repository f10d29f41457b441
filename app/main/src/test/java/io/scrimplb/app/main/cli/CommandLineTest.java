package io.scrimplb.app.main.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.RoleRunner;
import io.scrimplb.app.platform.config.SeedSourceConfig;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class CommandLineTest {
    @TempDir
    Path directory;

    private final Map<String, String> environment = new HashMap<>();
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();
    private final RecordingRoleRunner roles = new RecordingRoleRunner();

    @Test
    void runsALoadBalancerOnDefaultsAndReturnsItsExitCode() {
        roles.exitCode = 4;

        assertThat(run("lb")).isEqualTo(4);
        assertThat(roles.ran).containsExactly("lb");
        assertThat(roles.config.config().cluster().portFor(Role.LOAD_BALANCER)).isEqualTo(9999);
    }

    @Test
    void runsTheDemo() {
        assertThat(run("demo")).isZero();
        assertThat(roles.ran).containsExactly("demo");
    }

    @Test
    void aLoadBalancerJoinsOthersByTheSameFlagAsABackend() {
        assertThat(run("lb", "--join", "10.0.0.1", "--join", "10.0.0.2:9998")).isZero();

        SeedSourceConfig seeds = roles.config.config().seedSource();
        assertThat(seeds.provider()).isEqualTo("manual");
        assertThat(seeds.providerConfig().toString()).contains("10.0.0.1", "10.0.0.2:9998");
    }

    @Test
    void aBackendAnnouncesRawTcpByAFlag() {
        assertThat(run("backend", "--join", "10.0.0.1", "--app", "db=5432/tcp@8500"))
                .isZero();

        assertThat(roles.config.config().backend().applications())
                .singleElement()
                .satisfies(db -> {
                    assertThat(db.protocol()).isEqualTo(ApplicationProtocol.TCP);
                    assertThat(db.listenPort()).isEqualTo(8500);
                });
    }

    @Test
    void runsABackendFromFlagsAlone() {
        assertThat(run(
                        "backend",
                        "--join",
                        "10.0.0.1",
                        "--app",
                        "blog=8081,blog.example.com@8443",
                        "--app=api=8082",
                        "--admin-address",
                        "off"))
                .isZero();

        assertThat(roles.config.config().backend().applications())
                .extracting(Application::name)
                .containsExactly("blog", "api");
        assertThat(roles.config.config().seedSource().provider()).isEqualTo("manual");
        assertThat(roles.config.config().admin().off()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"-c", "--config", "-config-file"})
    void acceptsAllNamesOfTheFileFlag(String flag) throws Exception {
        Path file = write("lb.json", "{\"lb\": true, \"port\": 1234}");

        assertThat(run("lb", flag, file.toString())).isZero();
        assertThat(roles.config.config().cluster().portFor(Role.LOAD_BALANCER)).isEqualTo(1234);
        assertThat(run("lb", flag + "=" + file)).isZero();
    }

    @Test
    void aBadConfigurationIsExitCodeThreeWithALineForEachProblem() throws Exception {
        Path file = write("lb.json", "{\"prot\": 1, \"provider\": \"x\"}");

        assertThat(run("lb", "-c", file.toString())).isEqualTo(3);
        assertThat(err.toString().lines()).hasSize(2).allMatch(line -> line.startsWith(file + ":1:"));
        assertThat(roles.ran).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "backnd | scrimp: unknown command 'backnd' (did you mean 'backend'?) | scrimp",
                "lb --basic-auth | scrimp: unknown flag '--basic-auth'; use 'scrimp add NAME --password USER' | scrimp lb",
                "frobnicate | scrimp: unknown command 'frobnicate' | scrimp",
                "--verison | scrimp: unknown flag '--verison' (did you mean '--version'?) | scrimp",
                "-c x | scrimp: write the flag '-c' after the command | scrimp",
                "lb --confg x | scrimp: unknown flag '--confg' (did you mean '--config'?) | scrimp lb",
                "lb -config-fil x | scrimp: unknown flag '-config-fil' (did you mean '-config-file'?) | scrimp lb",
                "lb --config | scrimp: the flag '--config' needs a value: FILE | scrimp lb",
                "lb extra | scrimp: unexpected argument 'extra'; 'scrimp lb' takes only flags | scrimp lb",
                "lb --admin-address 9494 | scrimp: Invalid value for option '--admin-address': must be host:port such"
                        + " as 10.0.0.7:8080 or [fd00::7]:8080, not \"9494\" | scrimp lb",
                "config sho | scrimp: unknown command 'sho' (did you mean 'show'?) | scrimp config",
                "config | scrimp: a command is missing; use 'scrimp config show', 'scrimp config set' or 'scrimp config validate' | scrimp config",
                "token | scrimp: a command is missing; use 'scrimp token create' or 'scrimp token list' | scrimp token",
                "token creat | scrimp: unknown command 'creat' (did you mean 'create'?) | scrimp token",
                "config secret extra | scrimp: unknown command 'extra' | scrimp config secret",
                "tokens | scrimp: unknown command 'tokens' (did you mean 'token'?) | scrimp"
            })
    void aUsageErrorIsTwoLinesAndExitCodeTwo(String line, String message, String command) {
        assertThat(run(line.split(" "))).isEqualTo(2);
        assertThat(err.toString().lines()).containsExactly(message, "try '" + command + " --help'");
        assertThat(out.toString()).isEmpty();
    }

    @Test
    void explainWithoutAUrlIsAUsageError() {
        assertThat(run("explain")).isEqualTo(2);
        assertThat(err.toString()).contains("URL", "try 'scrimp explain --help'");
    }

    @Test
    void withoutArgumentsItPrintsTheHelp() {
        assertThat(run()).isZero();
        assertThat(out.toString()).startsWith("Usage: scrimp").contains("\n  add ");
    }

    @ParameterizedTest
    @ValueSource(strings = {"list", "unban 192.0.2.1", "trust", "validate -c x", "validate --help"})
    void aCommandOfAnotherProgramNamesAReplacementThatExists(String line) {
        assertThat(run(line.split(" "))).isEqualTo(2);
        Matcher advice = Pattern.compile("; use 'scrimp ([^']+)'").matcher(err.toString());
        assertThat(advice.find()).as(err.toString()).isTrue();

        assertThat(run((advice.group(1) + " --help").split(" "))).isZero();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "deploy blog --dry-run --to 3001",
                "deploy blog --promote --rollback",
                "deploy blog --promote --to 3001",
                "deploy blog --rollback 1.0",
                "ban --json 192.0.2.1",
                "ban --list --undo",
                "ban --undo --for 1h 192.0.2.1"
            })
    void flagsOfDifferentActionsAreAUsageError(String line) {
        assertThat(run(line.split(" "))).isEqualTo(2);
    }

    /** The help of each command, also of those below others. */
    static Stream<String> helps() {
        PrintWriter nobody = new PrintWriter(Writer.nullWriter());
        CommandLine top =
                new ScrimpProgram(new DefaultRoleRunner(nobody), Map.of(), nobody, nobody, () -> false).commandLine("");
        return Stream.concat(Stream.of("help lb"), helps(top, ""));
    }

    private static Stream<String> helps(CommandLine command, String words) {
        return Stream.concat(
                Stream.of(words + "--help"),
                command.getSubcommands().entrySet().stream()
                        .filter(below -> !below.getKey().equals("help"))
                        .flatMap(below -> helps(below.getValue(), words + below.getKey() + " ")));
    }

    @Test
    void theHelpDescribesEveryCommandExceptThoseThatOnlyScriptsOrHintsName() {
        assertThat(run("--help")).isZero();
        assertThat(helps().map(line -> line.split(" ", 2)[0])
                        .filter(name -> !out.toString().contains("\n  " + name + "  ")))
                .containsOnly("--help", "help", "healthcheck", "jvm-options", "confirm", "reopen");
    }

    @ParameterizedTest
    @MethodSource("helps")
    void helpIsOneScreenWithAnExample(String line) {
        assertThat(run(line.split(" "))).isZero();
        assertThat(out.toString().lines()).hasSizeLessThanOrEqualTo(40).allMatch(text -> text.length() <= 80 + 20);
        assertThat(out.toString()).contains("Usage:").containsPattern("(?s)(Examples?|machine):.*scrimp");
        assertThat(err.toString()).isEmpty();
    }

    @Test
    void aBanOfEverybodyIsAUsageErrorThatSaysWhy() {
        assertThat(run("ban", "0.0.0.0/0")).isEqualTo(2);
        assertThat(err.toString()).startsWith("scrimp: 0.0.0.0/0 would lock out");
    }

    @Test
    void printsTheVersion() {
        assertThat(run("--version")).isZero();
        assertThat(out.toString().strip()).isEqualTo("scrimp development");
    }

    @Test
    void aFailureThatTheUserCanFixIsOneLineWithItsExitCode() {
        roles.failure = new CommandFailure(ExitCode.PORT, "port 80 is taken; stop the other program");

        assertThat(run("lb")).isEqualTo(4);
        assertThat(err.toString().lines()).containsExactly("scrimp: port 80 is taken; stop the other program");
    }

    @Test
    void anInternalErrorIsOneLineUnlessDebuggingIsOn() {
        roles.failure = new IllegalStateException("deliberate\n  in a test");

        assertThat(run("lb")).isEqualTo(1);
        assertThat(err.toString().lines())
                .containsExactly("scrimp: internal error: deliberate in a test; set SCRIMP_DEBUG=1 for details");

        environment.put("SCRIMP_DEBUG", "1");
        assertThat(run("lb")).isEqualTo(1);
        assertThat(err.toString()).contains("\tat io.scrimplb.app.main.cli");
    }

    @Test
    void validatesAFileAndPrintsWarnings() throws Exception {
        Path chain = Path.of("platform", "src", "test", "resources", "certificates", "rsa.pem");
        Path key = chain.resolveSibling("pkcs1.pem");
        Path file = write(
                "lb.json",
                "{\"lb\": true, \"load-balancer-config\": {\"tls-chain-location\": \"" + chain
                        + "\", \"tls-key-location\": \"" + key + "\", \"generator\": \"nginx\"}}");

        assertThat(run("config", "validate", "-c", file.toString())).isZero();
        // The permissions of the key depend on the checkout.
        assertThat(out.toString().lines().filter(line -> !line.contains("every user of this machine")))
                .containsExactly(
                        file + ": ok",
                        "note: generator have no effect, because this version does not use nginx; remove them");
    }

    @Test
    void validationChecksCertificatesAndApplicationFiles() throws Exception {
        Path applications = Files.createDirectory(directory.resolve("apps.d"));
        Path bad = write("apps.d/a.scrimp.json", "{\"name\": \"a\"}");
        Path file = write(
                "lb.json",
                "{\"load-balancer-config\": {\"certificates\": [{\"chain\": \"/nope.pem\", \"key\": \"" + directory
                        + "\"}]}, \"backend-config\": {\"application-config-dir\": \"" + applications + "\"}}");

        assertThat(run("config", "validate", "-c", file.toString())).isEqualTo(3);
        assertThat(err.toString().lines())
                .containsExactly(
                        file
                                + ":1:54 certificates[0].chain: /nope.pem: no such file; check the path"
                                + " (relative paths start at the working directory)",
                        file + ":1:74 certificates[0].key: " + shortened(directory) + ": is a directory, not a file",
                        bad + ":1:1 port: is required");
        assertThat(out.toString()).isEmpty();
    }

    @Test
    void validationNamesTheApplicationsWhoseLoginIsMissingOrCannotBeChecked() throws Exception {
        Path applications = Files.createDirectory(directory.resolve("apps.d"));
        write("apps.d/a.scrimp.yaml", "{name: wiki, port: 3000, domains: a.test, filters: [{auth: {login: soo}}]}");
        String backend = "backend-config: {application-config-dir: " + applications
                + ", applications: [{name: blog, port: 3001, domains: a.test, filters: [{auth: {login: sso}}]}]}\n";
        String logins = "load-balancer-config: {logins: [{name: sso, domains: a.test, url: 'http://127.0.0.1:9/'}]}";

        assertThat(run(
                        "config",
                        "validate",
                        "-c",
                        write("lb.yaml", backend + logins).toString()))
                .as(err.toString())
                .isZero();
        assertThat(out.toString())
                .contains("note: application wiki: auth refers to the login soo, which is not defined on this load"
                        + " balancer")
                .doesNotContain("application blog");

        assertThat(run(
                        "config",
                        "validate",
                        "-c",
                        write("backend.yaml", backend).toString()))
                .isZero();
        assertThat(out.toString())
                .contains("note: application blog: auth refers to the login sso, which cannot be verified from this"
                        + " file");
    }

    @Test
    void validationWarnsOfEachRedirectThatLeadsBackToItself() throws Exception {
        Path applications = Files.createDirectory(directory.resolve("apps.d"));
        write("apps.d/loop.yaml", "{domains: a.org, redirect: 'https://a.org'}");
        write("apps.d/start.yaml", "{domains: b.org, redirect: 'https://b.org/shop'}");
        write("apps.d/shop.yaml", "{domains: b.org, paths: /shop, address: 'shop.invalid:3000'}");
        write("apps.d/help.yaml", "{domains: help.b.org, redirect: 'https://help.b.org/docs'}");
        write("apps.d/docs.yaml", "{domains: help.b.org, paths: /docs, port: 3001}");
        write("apps.d/www.yaml", "{domains: www.b.org, redirect: 'https://b.org'}");
        Path file = write("lb.yaml", """
                load-balancer-config:
                  acme: {email: me@example.com, agree-to-terms: true}
                  static-backends: [{name: static, domains: c.org, redirect: /new}]
                backend-config:
                  application-config-dir: %s
                  applications: [{name: listed, domains: d.org, port: 3000, redirect: 'https://d.org'}]
                """.formatted(applications));

        assertThat(run("config", "validate", "-c", file.toString()))
                .as(err.toString())
                .isZero();
        assertThat(out.toString().lines().filter(line -> line.contains("leads back to the same application")))
                .map(line -> line.split(":")[1].strip())
                .containsExactlyInAnyOrder("application loop", "application static", "application listed");
    }

    @Test
    void validationWarnsABackendOfARedirectToItsOwnHttpsAddress() throws Exception {
        Path file = write("backend.yaml", """
                lb: false
                cluster-secret: %s
                provider: manual
                provider-config: {addresses: '127.0.0.1:1'}
                backend-config: {applications: [{name: loop, domains: a.org, redirect: 'https://a.org'}]}
                """.formatted(ClusterSecret.generate().reveal()));

        assertThat(run("config", "validate", "-c", file.toString()))
                .as(err.toString())
                .isZero();
        assertThat(out.toString()).contains("note: application loop: The redirect of https://a.org");
    }

    @Test
    void validationAppliesTheRulesOfTheRole() throws Exception {
        Path file = write(
                "b.json",
                "{\"lb\": false, \"cluster-secret\": \""
                        + ClusterSecret.generate().reveal() + "\"}");

        assertThat(run("config", "validate", "-c", file.toString())).isEqualTo(3);
        assertThat(err.toString())
                .startsWith(file + ":1:1 provider: is required for a backend to find its load balancer");
    }

    @Test
    void validationNeedsAFile() {
        assertThat(run("config", "validate")).isEqualTo(3);
        assertThat(err.toString().lines())
                .containsExactly(
                        "scrimp: no configuration file found; specify one with scrimp config validate -c FILE");
    }

    @Test
    void showsTheConfigurationWithOriginsAndWithoutSecrets() throws Exception {
        Path file = write("lb.json", "{\"cluster-secret\": \"open sesame, said Ali Baba\"}");
        environment.put("SCRIMP_PORT", "9990");

        assertThat(run("config", "show", "-c", file.toString(), "--app", "a=1")).isZero();
        assertThat(out.toString())
                .startsWith("# file: " + file)
                .contains("\nport = 9990  # environment SCRIMP_PORT\n")
                .contains("\ncluster-secret = ********  # " + file + ":1:20\n")
                .contains("\napplications[0].name = a  # --app\n")
                .contains("\nresolver = auto  # default\n")
                .doesNotContain("sesame");
    }

    @Test
    void healthcheckIsZeroWhenReady() throws Exception {
        HttpServer server = readiness(200);
        try {
            assertThat(run("healthcheck", "--admin-address", "127.0.0.1:" + port(server)))
                    .isZero();
            assertThat(out.toString().strip()).isEqualTo("ready: 127.0.0.1:" + port(server));
        } finally {
            server.stop(0);
        }
    }

    @Test
    void healthcheckIsOneWhenNotReadyAndUsesTheConfiguredAddress() throws Exception {
        HttpServer server = readiness(503);
        try {
            environment.put("SCRIMP_ADMIN_ADDRESS", "0.0.0.0:" + port(server));
            environment.put("SCRIMP_ADMIN_TOKEN", "token");

            assertThat(run("healthcheck")).isEqualTo(1);
            assertThat(err.toString().strip())
                    .isEqualTo("not ready: 127.0.0.1:" + port(server) + " answers 503: draining");
        } finally {
            server.stop(0);
        }
    }

    @Test
    void healthcheckIsOneWhenNobodyAnswers() throws Exception {
        int free = RefusingAddress.portForLater();

        assertThat(run("healthcheck", "--admin-address", "127.0.0.1:" + free)).isEqualTo(1);
        assertThat(err.toString().lines())
                .singleElement()
                .asString()
                .startsWith("not ready: no process responds at 127.0.0.1:" + free);
    }

    @Test
    void healthcheckSaysWhereItHasLookedForASocket() {
        assertThat(run("healthcheck", "--admin-address", "off")).isEqualTo(1);
        assertThat(err.toString().lines()).singleElement().asString().startsWith("not ready: no process responds at ");
    }

    private static HttpServer readiness(int status) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/readyz", exchange -> {
            exchange.sendResponseHeaders(status, 0);
            exchange.getResponseBody()
                    .write((status == 200 ? "ready\n" : "draining\n").getBytes(StandardCharsets.UTF_8));
            exchange.close();
        });
        server.start();
        return server;
    }

    private static int port(HttpServer server) {
        return server.getAddress().getPort();
    }

    private static String shortened(Path path) {
        String text = path.toString();
        return text.length() > 60 ? text.substring(0, 60) + "…" : text;
    }

    private Path write(String name, String text) throws IOException {
        return Files.writeString(directory.resolve(name), text);
    }

    private int run(String... args) {
        out.getBuffer().setLength(0);
        err.getBuffer().setLength(0);
        return new ScrimpProgram(
                        roles,
                        environment,
                        List.of(),
                        new PrintWriter(out, true),
                        new PrintWriter(err, true),
                        () -> false)
                .run(args);
    }

    /** Records which role would have started. */
    private static final class RecordingRoleRunner implements RoleRunner {
        private final List<String> ran = new ArrayList<>();
        private LoadedConfig config;
        private Exception failure;
        private int exitCode;

        @Override
        public int runLoadBalancer(LoadedConfig loaded, boolean replaces) throws Exception {
            config = loaded;
            return end("lb");
        }

        @Override
        public int runBackend(LoadedConfig loaded) throws Exception {
            config = loaded;
            return end("backend");
        }

        @Override
        public int runDemo() throws Exception {
            return end("demo");
        }

        private int end(String what) throws Exception {
            ran.add(what);
            if (failure != null) {
                throw failure;
            }
            return exitCode;
        }
    }
}
