package io.scrimplb.app.core.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.wire.ApplicationRules;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class UnreadableDefinitionsTest {
    private static final String ADMIN = "admin [a.test] [/admin]";

    private static String read(String text, boolean yaml) {
        return UnreadableDefinitions.in(text.replace('\'', '"'), yaml, "file").stream()
                .map(UnreadableDefinitionsTest::text)
                .collect(Collectors.joining("; "));
    }

    private static String text(ApplicationDefinition found) {
        return found.name() + " " + found.application().domains() + " "
                + found.application().paths()
                + Optional.ofNullable(found.application().listenPort())
                        .map(port -> " " + port)
                        .orElse("");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{'name': 'admin', 'domains': ['a.test'], 'paths': ['/admin'], 'filtres': [{'allow': '10.0.0.0/8'}]}",
                "{'name': 'admin' 'domains': 'a.test' 'port': 80 'paths': '/admin'",
                "{'name': 'admin', 'domains': ['a.test', 'paths': ['/admin'], 'port': 80}",
                "{'name': 'admin, 'domains': ['a.test], 'paths' ['/admin'],}",
                "{'name':'admin','health':{'path':'/up','domains':['a.test'],'paths':['/admin']}",
                "{'name': 'admin', 'domian': 'A.test', 'pahts': 'admin/*', 'hsts': true}",
                "{'name': 'admin', 'host': 'https://a.test:8443/admin'}",
                "{'name': 'admin', 'domains': ['a.test'], 'path': '^/admin/.+'} // 'paths': '/old'",
                "{'filters': [{'auth': {'users': {'name': 'x'}}, 'unless': {'paths': '/api', 'domains': 'b.test'}}],"
                        + " 'name': 'admin', 'domains': 'a.test', 'paths': '/admin/'"
            })
    void findsTheRoutesInBrokenJson(String text) {
        assertThat(read(text, false)).isEqualTo(ADMIN);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "name: admin\ndomains:\n- a.test\nport 80\npaths:\n  - /admin # /other\nfilters:\n- alow: x",
                "name: admin\ndomains: [a.test\nport: 80\n\tpaths: /admin",
                "name: admin\nport: 80\n  domains: a.test\npaths:/admin\nhealth:\n  path: /up",
                "name: admin\nfilters:\n  - auth: x\n    when:\n      paths: [/api]\ndomains: a.test\npaths: /admin",
                "name: admin\ndomains: a.test;\npaths: /admin;",
                "name: admin\ndomains: Host(`a.test`)\npaths: /admin",
                "name: admin\ndomains: \u201ca.test\u201d\npaths: /admin",
                "name: admin\ndomains: a.test@443\npaths: /admin",
                "name: admin\nserver_name: a.test\npaths: /admin",
                "{name: admin, domains: a.test, paths: /admin, filters: [{alow: x}]}"
            })
    void findsTheRoutesInBrokenYaml(String text) {
        assertThat(read(text, true)).isEqualTo(ADMIN);
    }

    @Test
    void keepsTheApplicationsOfAListApart() {
        String both = ADMIN + "; file [b.test] [/] 8443";

        assertThat(read(
                        "[{'name': 'admin', 'domains': 'a.test', 'paths': '/admin'} {'domains': 'b.test', 'listen-port': 8443",
                        false))
                .isEqualTo(both);
        assertThat(read(
                        "- name: admin\n  domains:\n  - a.test\n  paths: /admin\n- domains: b.test\n  listen-port: 8443",
                        true))
                .isEqualTo(both);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "{", "not a definition", "{'name': 'admin', 'domains': '${DOMAIN}', 'port': 80}"})
    void closesNothingIfNoRouteCanBeMadeOut(String text) {
        assertThat(read(text, false)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"domains: ${DOMAIN}", "domains: a..test", "domains: a test", "domains:", "site a.test"})
    void saysIfTheDomainOfAPathIsUnknown(String line) {
        assertThat(read("name: admin\n" + line + "\npaths: /admin", true))
                .isEqualTo("admin [unknown.invalid] [/admin]");
    }

    @ParameterizedTest
    @ValueSource(strings = {"[a.test, b..test]", "['${DOMAIN}', a.test]", "a.test, b test", "\n- b..test\n- a.test"})
    void saysIfOneOfSeveralDomainsIsUnknown(String list) {
        assertThat(read("name: admin\ndomains: " + list + "\npaths: /admin", true))
                .startsWith("admin [unknown.invalid, ")
                .contains("a.test");
        assertThat(read("name: admin\ndomains: " + list, true))
                .contains("a.test")
                .doesNotContain("unknown.invalid");
    }

    @Test
    void saysIfOneOfTheDomainsInALabelIsUnknown() {
        Map<String, String> labels = Map.of("domains", "a.test,b..test", "paths", "/admin");

        assertThat(text(UnreadableDefinitions.inLabels(labels, "admin")))
                .isEqualTo("admin [unknown.invalid, a.test] [/admin]");
    }

    @Test
    void aDefinitionWithoutAnySignOfADomainIsForAnyHost() {
        assertThat(read("name: admin\npaths: /admin\nport: 80x", true)).isEqualTo("admin [] [/admin]");
    }

    @Test
    void findsTheRoutesInMisspeltLabels() {
        Map<String, String> labels = Map.of(
                "domian", "a.test", "paths[0]", "/admin", "filters.0.unless.paths", "/api", "health.path", "/up");

        assertThat(text(UnreadableDefinitions.inLabels(labels, "admin"))).isEqualTo(ADMIN);
    }

    @Test
    void whateverItFindsCanBeAnnounced() {
        Random random = new Random(1);
        String[] words = "{ } [ ] , - \n name: domains: paths: listen-port: a.test * /a /% /é // ? 0 \"".split(" ", -1);
        for (int round = 0; round < 2_000; round++) {
            String text = random.ints(30, 0, words.length)
                    .mapToObj(i -> words[i] + (random.nextBoolean() ? " " : ""))
                    .collect(Collectors.joining());
            for (ApplicationDefinition found : UnreadableDefinitions.in(text, random.nextBoolean(), "a file")) {
                assertThat(ApplicationRules.broken(found.application()))
                        .as(text)
                        .isEmpty();
            }
        }
    }

    @Test
    void findsIpv6Addresses() {
        assertThat(read("domains: ['[2001:db8:0::1]', fd00::7]\npaths: /admin", true))
                .isEqualTo("file [[2001:db8::1], [fd00::7]] [/admin]");
    }
}
