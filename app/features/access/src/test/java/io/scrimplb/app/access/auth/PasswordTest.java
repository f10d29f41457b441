package io.scrimplb.app.access.auth;

import static io.scrimplb.app.access.auth.AuthSite.ANNA;
import static io.scrimplb.app.access.auth.AuthSite.HASH;
import static io.scrimplb.app.access.auth.AuthSite.basic;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.platform.config.TestSettings;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.routing.planner.ListenerTlsPolicy;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.proxy.filter.ClientRates;
import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.RouteSpec;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code auth.users}, from the configuration to the application. */
final class PasswordTest {

    private static final String USERS = "'auth': {'users': {'anna': '" + HASH + "'}}";
    private static final String PROTECTED = "'filters': [{" + USERS + "}]";
    private static final String WITH_OPEN_API = "'filters': [{'unless': [{'paths': '/api'}], " + USERS + "}]";

    @TempDir
    Path directory;

    private AuthSite site;

    @BeforeEach
    void start() throws IOException {
        site = new AuthSite(directory);
    }

    @AfterEach
    void stop() {
        site.close();
    }

    @Test
    void onlyTheRightPasswordOfAUserPasses() throws IOException {
        site.operator("app", "a.test/", PROTECTED);

        AuthSite.Response asked = site.get("a.test/");
        assertThat(asked.status()).isEqualTo(401);
        assertThat(asked.values("WWW-Authenticate")).containsExactly("Basic realm=\"restricted\", charset=\"UTF-8\"");
        assertThat(asked.values("X-Scrimp-Error")).containsExactly("unauthorized");
        for (String wrong : List.of(
                basic("anna", "Secret"),
                basic("anna", ""),
                basic("Anna", "secret"),
                basic("", "secret"),
                basic("anna", HASH),
                "Authorization: Basic ???",
                "Authorization: Bearer secret",
                ANNA + "|" + basic("bob", "x"))) {
            assertThat(site.get("a.test/", wrong).status()).as(wrong).isEqualTo(401);
        }
        assertThat(site.served).isEmpty();

        assertThat(site.get("a.test/", ANNA, "Remote-User: root", "Connection: Remote-User")
                        .status())
                .isEqualTo(200);
        assertThat(site.last().values("Remote-User")).containsExactly("anna");
        assertThat(site.last().values("Authorization")).isEmpty();
    }

    /** The hashes are from libxcrypt, which htpasswd and PHP agree with. */
    @Test
    void hashesOfOtherProgramsWork() throws IOException {
        String salt = "$04$abcdefghijklmnopqrstuu";
        site.operator(
                "app",
                "a.test/",
                "'filters': [{'auth': {'users': {'caddy': '%s', 'apache': '%s', 'zoë': '%s', 'long': '%s'}}}]"
                        .formatted(
                                HASH.replace("2b", "2a"),
                                HASH.replace("2b", "2y"),
                                "$2y" + salt + "KnHl.x1yQ06jW2xtQY6ynPSc7M2jr9G",
                                "$2b" + salt + ".5skbTx2BS4jj.FAhPbN7I9dDGDUUN2"));

        assertThat(site.get("a.test/", basic("caddy", "secret")).status()).isEqualTo(200);
        assertThat(site.get("a.test/", basic("apache", "secret")).status()).isEqualTo(200);
        assertThat(site.get("a.test/", basic("long", "x".repeat(71) + "yz")).status())
                .isEqualTo(200);
        assertThat(site.get("a.test/", basic("long", "x".repeat(71))).status()).isEqualTo(401);
        assertThat(site.get("a.test/", basic("zoë", "pässwörd €")).status()).isEqualTo(200);
        assertThat(site.last().values("Remote-User")).containsExactly("zo\u00c3\u00ab");
    }

    /** The hashes are from {@code openssl passwd -apr1}. */
    @Test
    void apr1HashesWork() throws IOException {
        site.operator(
                "app",
                "a.test/",
                "'filters': [{'auth': {'users': {'anna': '%s', 'long': '%s'}}}]"
                        .formatted("$apr1$a./9Zxyz$2Oos1B9LT7P3P4An./pfd.", "$apr1$s$X7iTSd1Ld6pgq0q6vEHcV0"));

        assertThat(site.get("a.test/", basic("anna", "pässwörd €")).status()).isEqualTo(200);
        assertThat(site.get("a.test/", basic("long", "x".repeat(255))).status()).isEqualTo(200);
        for (String wrong : List.of(
                basic("anna", ""),
                basic("bob", "pässwörd €"),
                basic("long", "x".repeat(72)),
                basic("long", "x".repeat(4000)))) {
            assertThat(site.get("a.test/", wrong).status()).isEqualTo(401);
        }
    }

    @Test
    void theUserPlaceholderCannotBeForged() throws IOException {
        site.operator(
                "app",
                "a.test/",
                WITH_OPEN_API.replace(
                        "[{'unless'", "[{'headers': {'request': {'set': {'X-Mail': '{user}@{host}'}}}}, {'unless'"));

        for (String check : List.of("hashed", "cached")) {
            site.get("a.test/", ANNA, "X-Mail: forged", "Connection: X-Mail");
            assertThat(site.last().values("X-Mail")).as(check).containsExactly("anna@a.test");
        }
        site.get("a.test/api", basic("root", "x"), "X-Mail: forged", "X_Mail: forged", "Remote-User: forged");
        assertThat(site.last().values("X-Mail")).isEmpty();
        assertThat(site.last().all()).doesNotContain("forged");
    }

    @Test
    void theUserCannotBeForgedWhereAConditionSkipsTheHeader() throws IOException {
        site.operator("app", "a.test/", """
                'filters': [
                  {'headers': {'request': {'add': {'X-Role': 'guest'}}}},
                  {'unless': {'paths': '/api'},
                   'headers': {'request': {'set': {'X-Name': '{user}', 'X-Role': '{user}', 'Authorization': '{user}'}}}}]
                """);

        site.get("a.test/api", "X-Name: forged", "X_Name: forged", "X-Role: forged", "Authorization: Bearer own");

        assertThat(site.last().all()).doesNotContain("forged");
        assertThat(site.last().values("X-Role")).containsExactly("guest");
        assertThat(site.last().values("Authorization")).containsExactly("Bearer own");
    }

    @Test
    void aPasswordIsHashedOnceUntilItsHashChanges() throws IOException {
        site.operator("app", "a.test/", PROTECTED).operator("other", "b.test/", PROTECTED);

        for (String place : List.of("a.test/", "a.test/", "b.test/")) {
            assertThat(site.get(place, ANNA).status()).isEqualTo(200);
        }
        assertThat(site.metrics
                        .addCounter(PasswordChecks.PASSWORD_CHECKS, "result", "right")
                        .sum())
                .isOne();

        site.operator(
                "app",
                "a.test/",
                PROTECTED.replace(HASH, "$2y$04$abcdefghijklmnopqrstuuKnHl.x1yQ06jW2xtQY6ynPSc7M2jr9G"));
        assertThat(site.get("a.test/", ANNA).status()).isEqualTo(401);
        assertThat(site.get("a.test/", basic("anna", "pässwörd €")).status()).isEqualTo(200);
    }

    @Test
    void aBodyWaitsForTheCheck() throws IOException {
        site.operator("app", "a.test/", PROTECTED);

        assertThat(site.send("POST / HTTP/1.1|Host: a.test|" + ANNA + "|Content-Length: 5|Connection: close||hello")
                        .text())
                .endsWith("served hello");
    }

    @Test
    void openPathsAndKnownNetworksNeedNoPasswordAndGetNoName() throws Exception {
        site.configure("'trusted-proxies': ['127.0.0.1']")
                .operator(
                        "app",
                        "a.test/",
                        "'filters': [{'unless': [{'paths': '/api'}, {'clients': '10.0.0.0/8'}], " + USERS + "}]");

        assertThat(site.get("a.test/", "X-Forwarded-For: 192.0.2.1").status()).isEqualTo(401);
        assertThat(site.get("a.test/", "X-Forwarded-For: 10.1.1.1", "Remote-User: root")
                        .status())
                .isEqualTo(200);
        assertThat(site.get("a.test/api/x", "remote_user: root", "Remote.User: root", basic("anna", "key"))
                        .status())
                .isEqualTo(200);
        assertThat(site.served).noneMatch(seen -> seen.all().contains("root"));
        assertThat(site.last().values("Authorization"))
                .as("the application's own password")
                .hasSize(1);
    }

    @Test
    void aLimitedBackendCannotAnswerBeforeTheOperatorsPassword() throws Exception {
        site.configure(PROTECTED).limited("shop", "shop.test/", "'filters': [{'respond': {'body': 'open'}}]");

        assertThat(site.get("shop.test/").status()).isEqualTo(401);
    }

    @Test
    void theOperatorsFilterForOneDomainLeavesTheOthersAlone() throws Exception {
        String filters = "'filters': [{'when': {'domains': 'a.test'}, " + USERS + "},"
                + " {'unless': [{'domains': 'shop.test'}], 'auth': {'login': 'unknown'}}]";
        site.configure(filters).limited("shop", "shop.test/", "'plain-http': true");

        assertThat(site.get("shop.test/", ANNA).status()).isEqualTo(200);
        assertThat(site.last().values("Authorization")).hasSize(1);
        site.configure(
                filters,
                new ListenerTlsPolicy(true, Set.of(), OptionalInt.of(TestCluster.DEFAULT_PORT), 443, true, false));
        assertThat(site.cluster.registry.spec().routes()).anyMatch(RouteSpec::plain);
        assertThat(site.problems()).noneMatch(line -> line.startsWith("application"));
    }

    @Test
    void parentsInATreeGetNoHashes() {
        String settings = ("{'slow-start': '1s', " + PROTECTED + "}").replace('\'', '"');

        assertThat(TestSettings.text(
                        ApplicationDefaults.BUILT_IN.forParents(TestSettings.application("app", settings))))
                .contains("slow-start")
                .doesNotContain("anna");
    }

    @Test
    void aLimitedBackendCannotSkipThePasswordWithUndecryptedTls() throws Exception {
        site.configure(PROTECTED);
        site.cluster.limited(
                "shop",
                TestCluster.token("shop.test"),
                TestCluster.application("shop", ApplicationProtocol.TLS, 443, List.of("/"), "shop.test"));
        site.cluster.backend("db", TestCluster.tcp("db", 8500));

        assertThat(site.cluster.registry.spec().upstreams()).hasSize(2).allSatisfy(upstream -> {
            FilterChain filters = FilterChain.compile(upstream.filters(), null, new ClientRates());
            assertThat(filters == null || filters.admits(InetAddress.getLoopbackAddress(), "shop.test"))
                    .isEqualTo(upstream.name().equals("db"));
        });
        assertThat(site.problems())
                .anyMatch(line -> line.contains("needs HTTP, but this application uses another protocol"));
    }

    @Test
    void onlyWrongPasswordsCountAgainstAClient() throws IOException {
        site.operator("app", "a.test/", PROTECTED).limited("shop", "shop.test/", PROTECTED);

        site.get("a.test/");
        site.get("a.test/", ANNA);
        site.get("a.test/", basic("nobody", "secret"));
        // The worker has reported the others before it answers this one.
        site.get("shop.test/", ANNA);

        assertThat(site.failedLogins).containsExactly(InetAddress.getLoopbackAddress());
    }

    @Test
    void withoutTheFeatureTheFilterLetsNobodyIn() {
        site.operator("app", "a.test/", PROTECTED);
        List<FilterSpec> unbound = site.cluster.upstreamAt("a.test").filters();

        assertThat(FilterChain.fault(unbound.toArray(FilterSpec[]::new))).isNotNull();
        assertThat(site.cluster.registry.spec().toString()).doesNotContain(HASH.substring(7));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            {}                                              | needs users
            null                                            | auth
            {'users': {'anna': 'hunter2'}}                  | create one with 'scrimp hash-password'
            {'users': {'anna': '$apr1$hunter2'}}            | is not a complete $apr1$ hash
            {'users': {'anna': '$1$hunter2'}}               | is not a bcrypt hash
            {'users': {'anna': '$$apr1$$a$$hunter2'}}       | doubled dollar signs
            {'users': {'anna': 'anna:$apr1$a$hunter2'}}     | complete htpasswd line
            {'users': {'anna': '$$2b$$04$$hunter2'}}        | doubled dollar signs
            {'users': {'anna': 'COSTLY'}}                   | has a bcrypt cost of 15
            {'users': {'anna': 'HASH'}, 'login': 'sso'}     | has both users and login
            {'users': {'anna': 'HASH'}, 'groups': 'admins'} | groups works only with a login
            {'login': 'sso', 'emails': null}                | emails
            {'login': 'http://10.0.0.1/'}                   | login
            {'url': 'http://10.0.0.1/'}                     | unknown key
            """)
    void aFilterThatIsNotValidIsRefusedInAFileAndInAnAnnouncement(String auth, String message) throws IOException {
        String filters = "'filters': [{'auth': "
                + auth.replace("COSTLY", HASH.replace("$04", "$15")).replace("HASH", HASH) + "}]";

        assertThatThrownBy(() -> AuthSite.load(directory, filters))
                .hasMessageContaining(message)
                .hasMessageNotContaining("hunter2");
        assertThat(TestSettings.refusals("{" + filters.replace('\'', '"') + "}"))
                .singleElement()
                .asString()
                .contains("auth")
                .doesNotContain("hunter2");
    }

    @Test
    void theConfigurationIsShownWithoutHashesAndSecrets() throws Exception {
        LoadedConfig config = AuthSite.load(
                directory,
                PROTECTED.replace("{'auth'", "{'unless': [{'headers': {'X-Key': 'sesame'}}], 'auth'")
                        + ", 'logins': [{'name': 'id', 'domains': 'a.test',"
                        + " 'oidc': {'issuer': 'https://id.test', 'client-id': 'lb', 'client-secret': 'hunter2'}}]");

        assertThat(config.valuesWith(SharedConfig.EMPTY) + " " + config.config().loadBalancer())
                .contains("client-secret")
                .doesNotContain(HASH.substring(7), "hunter2");
        assertThat(config.valuesWith(SharedConfig.EMPTY).toString())
                .contains("unless")
                .doesNotContain("sesame");
    }

    @Test
    void aForwardedPasswordReachesTheApplication() throws Exception {
        site.configure("'filters': [{'auth': {'forward-password': true, 'users': {'anna': '" + HASH + "'}}}]");
        site.operator("app", "a.test/", "'compress': false");

        assertThat(site.get("a.test/", ANNA).status()).isEqualTo(200);
        assertThat(site.last().values("Authorization")).hasSize(1);
    }
}
