package io.scrimplb.app.hosting.containers;

import static io.scrimplb.app.hosting.containers.ScriptedEngine.container;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.config.DockerConfig;
import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.platform.config.TestSettings;
import io.scrimplb.app.platform.config.application.ApplicationDirectory;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.proxy.spec.EndpointPolicy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ContainerLabelsTest {
    private static final DockerConfig ALL = ScriptedEngine.reading(DockerConfig.Labels.values());
    private static final String DOMAIN = "scrimp.domains=a.test";
    private static final String ROUTER = "traefik.http.routers.web.";
    private static final String RULE = ROUTER + "rule=Host(`a.test`)";

    private static ContainerLabels read(ObjectNode json) {
        return ContainerLabels.read(
                Container.of(json, VirtualHostVariables.NAMES), ALL, TraefikDefinitions.Shared.NONE);
    }

    private static ContainerLabels read(String... labels) {
        return read(container("web", "172.17.0.2", 3000, labels));
    }

    private static ContainerLabels readVariables(String... variables) {
        ObjectNode json = container("web", "172.17.0.2", 3000);
        Stream.of(variables).forEach(json.withObject("/Config").putArray("Env")::add);
        return read(json);
    }

    private static Application only(ContainerLabels read) {
        assertThat(read.problems()).isEmpty();
        assertThat(read.applications()).hasSize(1);
        return read.applications().get(0).config();
    }

    private static String routes(Application application) {
        return application.name() + " " + application.domains() + " "
                + application.paths() + " "
                + application.applicationPort();
    }

    private static void assertRefused(ContainerLabels read, String words) {
        assertThat(read.applications()).isEmpty();
        assertThat(read.problems())
                .singleElement()
                .asString()
                .containsPattern("^[^:]*: (The )?container web")
                .contains(words);
    }

    @Test
    void theLabelsOfTheRecipesAreValid() throws IOException {
        List<String> services = Pattern.compile("(?m)(^ +scrimp[.].*\n)+")
                .matcher(Files.readString(Path.of("docs/how-to/recipes.md")))
                .results()
                .map(MatchResult::group)
                .toList();

        assertThat(services)
                .isNotEmpty()
                .allSatisfy(labels -> only(read(labels.lines()
                        .map(line -> line.strip().replaceFirst(": ", "=").replace("\"", ""))
                        .toArray(String[]::new))));
    }

    @Test
    void theDomainsAreEnoughWithOnePort() {
        Application application = only(read("scrimp.domains=a.test, b.test"));

        assertThat(routes(application)).isEqualTo("web [a.test, b.test] [/] 3000");
        assertThat(ApplicationDefaults.BUILT_IN
                        .of(application.withOrigin(new Origin(Origin.Kind.CONTAINER, "web", 0)))
                        .orElseThrow()
                        .endpointPolicy()
                        .reuse())
                .isEqualTo(EndpointPolicy.Reuse.IF_REPEATABLE);
    }

    @Test
    void severalPortsNeedALabel() {
        ObjectNode json = container("web", "172.17.0.2", 3000, DOMAIN);
        json.withObject("/Config/ExposedPorts").putObject("53/udp");
        assertThat(only(read(json)).applicationPort()).isEqualTo(3000);

        json.withObject("/Config/ExposedPorts").putObject("9090/tcp");
        assertRefused(
                read(json), "scrimp.port: is required, because the container exposes several ports: [3000, 9090]");

        json.withObject("/Config/Labels").put("scrimp.port", "9090");
        assertThat(only(read(json)).applicationPort()).isEqualTo(9090);
    }

    @Test
    void aUdpPortIsNamedByItsProtocolOrAsDockerWritesIt() {
        ObjectNode json = container("web", "172.17.0.2", 3000, "scrimp.listen-port=8053", "scrimp.protocol=udp");
        assertRefused(read(json), "exposes no UDP port");

        json.withObject("/Config/ExposedPorts").putObject("53/udp");
        assertThat(only(read(json)).applicationPort()).isEqualTo(53);
        assertThat(only(read("scrimp.listen-port=8053", "scrimp.port=53/udp"))).isEqualTo(only(read(json)));
        assertRefused(
                read("scrimp.listen-port=8053", "scrimp.port=53/udp", "scrimp.sleep-after=1h"),
                "sleep-after: does not work with protocol udp");
    }

    @Test
    void theNameIsThatOfTheServiceInItsProject() {
        String[] compose = {DOMAIN, "com.docker.compose.project=shop", "com.docker.compose.service=api"};

        assertThat(only(read(compose)).name()).isEqualTo("shop-api");
        assertThat(only(read(DOMAIN, compose[1], compose[2], "scrimp.name=other"))
                        .name())
                .isEqualTo("other");
        assertThat(read(DOMAIN, "com.docker.compose.oneoff=True").applications())
                .isEmpty();
        assertThat(read(RULE, "scrimp.enable=false").applications()).isEmpty();
    }

    @Test
    void labelsMeanTheSameAsAFile(@TempDir Path directory) throws IOException {
        String hash = "$2b$10$" + "a".repeat(53);
        Files.writeString(directory.resolve("a.scrimp.yaml"), """
                {name: web, port: 3000, domains: a.test, version: 1.2.0,  health: {path: /up, expected-status: ["200", "204"]},
                 filters: [{allow: [10.0.0.0/8, "fd00::/8"]}, {auth: {users: {anna@a.test: "%s"}}}]}
                """.formatted(hash));
        Application file = new ApplicationDirectory(directory, List.of(), List.of())
                .read()
                .applications()
                .get(0);
        List<String> common = List.of(
                DOMAIN, "scrimp.version=1.2.0", "scrimp.health.path=/up", "scrimp.health.expected-status=200,204");

        for (List<String> filters : List.of(
                List.of(
                        "scrimp.filters[2].allow=10.0.0.0/8,fd00::/8",
                        "scrimp.filters.10.auth.users.anna@a.test=" + hash),
                List.of("scrimp.filters=[{allow: [10.0.0.0/8, 'fd00::/8']}, {auth: {users: {anna@a.test: " + hash
                        + "}}}]"),
                List.of("scrimp.filters=- allow: [10.0.0.0/8, 'fd00::/8']\n- auth:\n    users: {anna@a.test: " + hash
                        + "}"))) {
            Application labelled =
                    only(read(Stream.concat(common.stream(), filters.stream()).toArray(String[]::new)));

            assertThat(labelled.version()).isEqualTo(file.version());
            assertThat(labelled.options().settings()).isEqualTo(file.options().settings());
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            scrimp.address=10.0.0.1:22                        | scrimp.address: cannot be set by a label
            scrimp.address.0=unix:/run/docker.sock            | cannot be set by a label
            scrimp.files=/etc                                 | scrimp.files: cannot be set by a label
            scrimp.files.dir=/etc                             | cannot be set by a label
            scrimp.error-pages.502=/etc/passwd                | scrimp.error-pages.502:
            scrimp.filters.0.auth.client-ca=/etc/ssl/ca.pem   | client-ca:
            scrimp.protocol=https;scrimp.backend-tls.ca=/x    | not a file name
            scrimp.filters=                                   | scrimp.filters: is empty
            scrimp.filters=[{allow                            | not valid YAML
            scrimp.filters=[];scrimp.filters.0.allow=::1      | use only one form
            scrimp.health.interval=soon                       | scrimp.health.interval:
            scrimp.enable=maybe                               | must be true or false
            scrimp.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a=1        | more than 16 parts
            """)
    void aWrongLabelGetsOneLine(String labels, String words) {
        assertRefused(read((DOMAIN + ";" + labels).split(";", -1)), words);
    }

    @Test
    void oneConditionOfUnlessNeedsNoNumber() {
        String allow = "scrimp.filters.0.allow=10.0.0.1";

        assertThat(TestSettings.text(only(read(DOMAIN, allow, "scrimp.filters.0.unless.paths=/a,/b"))
                        .options()
                        .settings()))
                .contains("\"unless\":{\"paths\":[\"/a\",\"/b\"]}");
        assertRefused(
                read(DOMAIN, allow, "scrimp.filters.0.unless.methods=GET", "scrimp.filters.0.unless.0.paths=/a"),
                "unknown key");
    }

    @Test
    void aContainerDoesNotGetAllHostsByMistake() {
        assertRefused(read("scrimp.domains="), "is empty");
        assertRefused(read("scrimp.port=80"), "scrimp.domains: is required");
        assertThat(only(read("scrimp.protocol=tcp", "scrimp.listen-port=8500")).domains())
                .isEmpty();
    }

    @Test
    void theLabelsOfOthersAreReadOnlyOnRequest() {
        ObjectNode json = container("web", "172.17.0.2", 3000, RULE);
        json.withObject("/Config").putArray("Env").add("VIRTUAL_HOST=a.test").add("PASSWORD=secret");
        Container container = Container.of(json, VirtualHostVariables.NAMES);

        assertThat(ContainerLabels.read(container, ScriptedEngine.reading(), TraefikDefinitions.Shared.NONE)
                        .applications())
                .isEmpty();
        assertThat(container.toString()).doesNotContain("secret");
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            Host(`a.test`)                                                   ; [a.test] [/]
            Host(`a.test`, `b.test`)                                         ; [a.test, b.test] [/]
            Host("a.test") || Host(`b.test`)                                 ; [a.test, b.test] [/]
            Host(`www.test`) || Host(`a.test`)                               ; [www.test, a.test] [/]
            PathPrefix(`/api`) && Host(`a.test`)                             ; [a.test] [/api]
            (Host(`a.test`) || Host(`b.test`)) && (PathPrefix(`/x`) || PathPrefix(`/y`)) ; [a.test, b.test] [/x, /y]
            PathPrefix(`/api`)                                               ; [] [/api]
            """)
    void aRuleOfTraefikBecomesRoutes(String rule, String routes) {
        assertThat(routes(only(read(ROUTER + "rule=" + rule)))).isEqualTo("web " + routes + " 3000");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Host(`a.test`) && ClientIP(`10.0.0.0/8`)",
                "Host(`a.test`) && !PathPrefix(`/admin`)",
                "Host(`a.test`) && Path(`/x`)",
                "Host(`a.test`) && Method(`GET`)",
                "Host(`a.test`) || Host(`b.test`) && PathPrefix(`/x`)",
                "Host(`a.test`) || PathPrefix(`/x`)",
                "Host(`a.test`) && Host(`b.test`)",
                "Host(`a.test`) && PathPrefix(`/{id:[0-9]+}`)",
                "HostRegexp(`.+`)",
                "(Host(`a.test`)",
                "Host(`a.test`) x",
                ""
            })
    void anyOtherRuleIsRefused(String rule) {
        assertRefused(read(ROUTER + "rule=" + rule), ROUTER + "rule=");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                ROUTER + "tls.options=mtls@file",
                ROUTER + "service=api@internal",
                ROUTER + "new-in-version-4=x",
                "traefik.http.services.s.loadbalancer.server.url=http://10.0.0.1",
                "traefik.http.services.s.loadbalancer.passhostheader=false",
                "traefik.tcp.routers.db.rule=HostSNI(`*`)",
                "traefik.frontend.auth.basic=x"
            })
    void whatCannotBeHonouredKeepsTheContainerOut(String label) {
        assertRefused(read(RULE, label), label + " is not supported");
    }

    @Test
    void anUnknownEntryPointKeepsTheContainerOut() {
        assertRefused(read(RULE, ROUTER + "entrypoints=websecure,internal"), "docker.entrypoints");
    }

    @Test
    void anUnknownMiddlewareKeepsTheContainerOut() {
        assertRefused(read(RULE, ROUTER + "middlewares=auth@file"), "auth@file has no translation");
    }

    @Test
    void aPathWithAMiddlewareStaysClosedAndNoHashIsShown() {
        ContainerLabels read = read(
                RULE + " && PathPrefix(`/admin`)",
                ROUTER + "middlewares=auth",
                "traefik.http.middlewares.auth.digestauth.users=anna:hash");

        assertRefused(read, "middleware auth has no translation: digestauth");
        assertThat(read.problems().toString()).doesNotContain("anna:hash");
        assertThat(read.closed()).singleElement().extracting(Application::paths).isEqualTo(List.of("/admin"));
    }

    @Test
    void theUsualComposeFileOfTraefikIsOneApplication() {
        Application application = only(read(
                "traefik.enable=true",
                "traefik.docker.network=proxy",
                "traefik.http.routers.plain.rule=Host(`a.test`)",
                "traefik.http.routers.plain.entryPoints=web",
                "traefik.http.routers.plain.middlewares=secure@docker",
                "traefik.http.middlewares.secure.redirectscheme.scheme=https",
                RULE,
                ROUTER + "entrypoints=websecure",
                ROUTER + "tls.certresolver=le",
                "traefik.http.services.s.loadbalancer.server.port=8443",
                "traefik.http.services.s.loadbalancer.server.scheme=h2c",
                "scrimp.weight=7"));

        assertThat(routes(application)).isEqualTo("web [a.test] [/] 8443");
        assertThat(application.protocol()).isEqualTo(ApplicationProtocol.H2C);
        assertThat(application.weight()).isEqualTo(7);
        assertThat(read(RULE, "traefik.enable=false").applications()).isEmpty();
    }

    @Test
    void routersWithDifferentServicesAreDifferentApplications() {
        ContainerLabels read = read(
                RULE,
                ROUTER + "service=one",
                "traefik.http.routers.api.rule=Host(`api.test`)",
                "traefik.http.routers.api.service=two",
                "traefik.http.services.one.loadbalancer.server.port=1",
                "traefik.http.services.two.loadbalancer.server.port=2");

        assertThat(read.applications())
                .extracting(application -> routes(application.config()))
                .containsExactly("web-api [api.test] [/] 2", "web-web [a.test] [/] 1");
    }

    @Test
    void theVariablesOfNginxProxyAreTranslated() {
        Application application = only(readVariables(
                "VIRTUAL_HOST=a.test,b.test",
                "VIRTUAL_PORT=8080",
                "VIRTUAL_PATH=/app/",
                "VIRTUAL_DEST=/",
                "VIRTUAL_ENV=/venv"));

        assertThat(routes(application)).startsWith("web [a.test, b.test] [/app").endsWith(" 8080");
        assertThat(TestSettings.text(application.options().settings())).contains("{\"rewrite\":{\"path\":\"/\"}}");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "NETWORK_ACCESS=internal",
                "VIRTUAL_PROTO=fastcgi",
                "VIRTUAL_PATH=~^/(a|b)/",
                "EXTERNAL_HTTPS_PORT=8443"
            })
    void aVariableThatCannotBeHonouredKeepsTheContainerOut(String variable) {
        assertRefused(readVariables("VIRTUAL_HOST=a.test", variable), variable + " is not supported");
    }

    @Test
    void aRouterThatOnlyRedirectsOpensNothing() {
        String[] labels = {
            "traefik.http.routers.plain.rule=Host(`a.test`)",
            "traefik.http.routers.plain.entrypoints=web",
            "traefik.http.routers.plain.middlewares=secure",
            "traefik.http.middlewares.secure.redirectscheme.scheme=https",
            RULE + " && PathPrefix(`/public`)"
        };
        assertThat(routes(only(read(labels)))).isEqualTo("web [a.test] [/public] 3000");
        labels[4] = "traefik.enable=true";
        assertThat(read(labels).problems()).first().asString().contains("only redirect");
    }
}
