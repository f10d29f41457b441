package io.scrimplb.app.platform.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationOptions;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.platform.config.application.ApplicationLabels;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.ConditionalSpec;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The everyday keys protect as the filters do that they stand for. */
final class EverydayKeysTest {
    private static final String HASH = "$apr1$rfxpN3Vi$cbVxIMrEBfobWLmHO9hAP.";

    @TempDir
    private Path directory;

    private Loading application(String keys) {
        return Loading.text(directory, "a.yaml", "applications: [{name: a, " + keys + "}]");
    }

    private static Application first(Loading loading) throws ConfigException {
        return loading.load().config().backend().applications().get(0);
    }

    @Test
    void theyEqualTheirFiltersWithAccessControlFirst() throws Exception {
        Application keys = first(application(
                "redirect: /b, filters: [{deny: 10.0.0.1}], password: 'anna:" + HASH + "', allow: private"));
        Application filters = first(application("filters: [{allow: private}, {auth: {users: {anna: " + HASH
                + "}}}, {deny: 10.0.0.1}, {respond: {status: 308, location: /b}}]"));

        assertThat(keys.options().settings()).isEqualTo(filters.options().settings());
    }

    @Test
    void defaultsAddUpAndARedefinitionKeepsThem() throws Exception {
        ScrimpConfig config = Loading.text(
                        directory, "a.yaml", "{allow: 10.0.0.0/8, applications: [{name: a, port: 1, allow: 10.0.0.1}]}")
                .with("SCRIMP_APPLICATIONS", "[{\"name\": \"a\", \"port\": 2}]")
                .load()
                .config();

        assertThat(config.loadBalancer()
                        .defaults()
                        .of(config.backend().applications().get(0))
                        .orElseThrow()
                        .filters())
                .containsExactly(new AllowSpec(List.of("10.0.0.0/8")), new AllowSpec(List.of("10.0.0.1")));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "'password': null",
                "'password': 'hunter2'",
                "'password': 'anna:hunter2'",
                "'password': {'anna': 'hunter2'}",
                "'login': null",
                "'login': {}",
                "'login': {'name': 'sso', 'emails': null}",
                "'allow': null",
                "'allow': 'file:/etc/passwd'",
                "'header': 'hunter2'"
            })
    void anInvalidValueInADocumentClosesTheApplicationWithoutBeingQuoted(String key) {
        String text = "{" + key.replace('\'', '"') + "}";
        for (var documents :
                List.of(Map.of("applications", Map.of("a", text)), Map.of("defaults", Map.of("applications", text)))) {
            SharedConfigReader.Result result = SharedConfigReader.read(documents);

            assertThat(result.problems()).singleElement().asString().doesNotContain("hunter2");
            assertThat(ApplicationDefaults.BUILT_IN.with(result.config()).of(Application.named("a")))
                    .isEmpty();
        }
    }

    @Test
    void protectedPathsLimitOnlyThePasswordLoginAndAllowListBesideThem() throws Exception {
        String others = "header: 'A: b', filters: [{allow: 10.0.0.1}]";
        ScrimpConfig config = Loading.text(
                        directory,
                        "a.yaml",
                        "{allow: 10.0.0.0/8, applications: [{name: a, port: 1, protected-paths: [/a, /b], " + others
                                + ", login: sso, allow: 10.0.0.2}]}")
                .load()
                .config();
        var shared = SharedConfigReader.read(Map.of("applications", Map.of("a", "{\"allow\": \"10.0.0.3\"}")));
        Application filters = first(application("port: 1, filters: [{allow: 10.0.0.0/8},"
                + " {when: {paths: [/a, /b]}, allow: 10.0.0.2, auth: {login: sso}},"
                + " {headers: {response: {set: {A: b}}}}, {allow: 10.0.0.1}, {allow: 10.0.0.3}]"));

        assertThat(config.loadBalancer()
                        .defaults()
                        .with(shared.config())
                        .of(config.backend().applications().get(0))
                        .orElseThrow()
                        .filters())
                .isEqualTo(filters.options().settings().filters());
    }

    @Test
    void theLabelForProtectedPathsIsAListThatMustNotBeEmpty() throws Exception {
        Map<String, String> labels = new HashMap<>(Map.of("name", "a", "port", "80", "allow", "private"));
        labels.put("protected-paths", "/a, /b");
        assertThat(ApplicationLabels.read("a", labels).options().settings())
                .isEqualTo(first(application("port: 1, allow: private, protected-paths: [/a, /b]"))
                        .options()
                        .settings());

        for (String empty : List.of("", " ", "[]", ",", "/a,")) {
            labels.put("protected-paths", empty);
            assertThatThrownBy(() -> ApplicationLabels.read("a", labels)).isInstanceOf(ConfigException.class);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            allow: private, protected-paths: []                                 | is empty
            allow: private, protected-paths: null                               | is empty
            protected-paths: /a                                                 | protects nothing by itself
            protected-paths: /a, filters: [{allow: private}]                    | protects nothing by itself
            allow: private, protected-paths: /a, paths: /shop                   | /shop/a
            allow: private, protected-paths: /a, protocol: tcp, listen-port: 99 | works only with HTTP
            allow: private, protected-paths: /a, protocol: udp, listen-port: 99 | works only with HTTP
            """)
    void protectedPathsThatWouldProtectNothingAreRefused(String keys, String reason) {
        assertThat(application("port: 1, " + keys).problems())
                .singleElement()
                .asString()
                .contains("protected-paths", reason);
    }

    @ParameterizedTest
    @ValueSource(strings = {"paths: /a/b", "paths: [/shop, /a]", "paths: /shop, strip-prefix: true"})
    void aProtectedPathMayBeAboveTheApplicationOrTheResultOfARewrite(String keys) throws Exception {
        assertThat(first(application("port: 1, allow: private, protected-paths: /a, " + keys))
                        .options()
                        .settings()
                        .accessHashes())
                .hasSize(1);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            allow: private, protected-paths: /a | "compress": true                          | true
            allow: private, protected-paths: /a | "login": "sso"                            | false
            allow: private                      | "login": "sso", "protected-paths": "/a"   | false
            allow: private                      | "allow": "::1", "protected-paths": "/a"   | true
            """)
    void aRedefinitionLimitsNoKeyThatWasWrittenWithoutThosePaths(String file, String variable, boolean limited)
            throws Exception {
        Loading loading = application("port: 1, " + file)
                .with("SCRIMP_APPLICATIONS", "[{\"name\": \"a\", \"port\": 2, " + variable + "}]");

        assertThat(first(loading).options().settings().filters())
                .isNotEmpty()
                .allMatch(filter -> filter instanceof ConditionalSpec == limited);
    }

    @ParameterizedTest
    @ValueSource(strings = {"null", "[]", "\"\"", "\"/admin*\""})
    void invalidProtectedPathsInAnOverrideCloseTheApplication(String paths) {
        var shared = SharedConfigReader.read(
                Map.of("applications", Map.of("a", "{\"allow\": \"::1\", \"protected-paths\": " + paths + "}")));

        assertThat(ApplicationDefaults.BUILT_IN.with(shared.config()).of(Application.named("a")))
                .isEmpty();
    }

    @Test
    void anotherInvalidKeyOfAnOverrideLeavesItsProtectedPathsInForce() {
        var shared = SharedConfigReader.read(Map.of(
                "applications", Map.of("a", "{\"allow\": \"::1\", \"protected-paths\": \"/a\", \"sticky\": \"x\"}")));

        assertThat(ApplicationDefaults.BUILT_IN
                        .with(shared.config())
                        .of(Application.named("a"))
                        .orElseThrow()
                        .filters())
                .singleElement()
                .isInstanceOf(ConditionalSpec.class);
    }

    @Test
    void onlyAllowWorksWithoutHttp() {
        assertThat(application("address: 'tcp://db:5432', listen-port: 5432, allow: private, login: sso")
                        .problems())
                .singleElement()
                .asString()
                .contains("login: works only with HTTP");
    }

    @Test
    void aUrlNamesTheProtocolThePortAndTheServer() throws Exception {
        Application nas = first(application("address: 'https://nas.lan/'"));

        assertThat(nas.protocol()).isEqualTo(ApplicationProtocol.HTTPS);
        assertThat(nas.applicationPort()).isEqualTo(443);
        assertThat(nas.options().backendTls()).isEqualTo(new ApplicationOptions.BackendTls(null, "nas.lan", false));
        assertThat(application("address: 'https://nas.lan', protocol: http").problems())
                .singleElement()
                .asString()
                .contains("scheme differs");
    }

    @ParameterizedTest
    @CsvSource({
        "host, domains",
        "rule, domains",
        "url, domains",
        "auth, password",
        "whitelist, allow",
        "headers, header"
    })
    void aMistakenLabelGetsTheRightOne(String wrong, String right) {
        assertThatThrownBy(() -> ApplicationLabels.read("a", Map.of("name", "a", "port", "80", wrong, "x")))
                .isInstanceOfSatisfying(
                        ConfigException.class,
                        bad -> assertThat(bad.problems().toString())
                                .containsAnyOf("scrimp." + right + "=", '"' + right + '"'));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            allow: 10.0.0.1                                  | {}                                            | true
            allow: 10.0.0.1                                  | {"allow": "10.0.0.0/8", "replace": ["allow"]} | true
            allow: 10.0.0.1                                  | {"allow": "10.0.0.0/8"}                       | false
            filters: [{allow: 10.0.0.1}, {allow: private}]   | {"allow": "10.0.0.0/8"}                       | false
            filters: [{when: {paths: /a}, allow: 10.0.0.1}]  | {"allow": "10.0.0.0/8"}                       | false
            allow: private, filters: [{deny: 10.0.0.1}]      | {}                                            | false
            """)
    void theKeysInForceAreCompleteOnlyIfNoOtherFilterRefusesClients(String keys, String override, boolean complete)
            throws Exception {
        var shared = SharedConfigReader.read(Map.of("applications", Map.of("a", override)));
        var access = ApplicationDefaults.BUILT_IN
                .with(shared.config())
                .everydayAccess(first(application("port: 1, " + keys)));

        assertThat(access.complete()).isEqualTo(complete);
    }
}
