package io.scrimplb.app.platform.config;

import static io.scrimplb.app.main.BuiltModules.FLEET;
import static io.scrimplb.app.main.BuiltModules.assumeModules;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.EffectiveValue;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.JoinToken;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Cluster secrets and join tokens: their sources and checks, and that no message shows them. */
class SecretsTest {
    private static final Loading.Factory LOADING = new Loading.Factory(ScrimpModules.schema());

    private static final ClusterSecret SECRET = ClusterSecret.generate();
    private static final ClusterSecret PREVIOUS = ClusterSecret.generate();
    private static final Instant END = Instant.now().plus(Duration.ofHours(1));
    private static final Claims CLAIMS = new Claims(List.of("*.example.com"), List.of(PortRange.of(443)));
    private static final JoinToken TOKEN = JoinToken.create(SECRET, Role.BACKEND, CLAIMS, END);
    private static final String WEAK = "correct-horse";

    @TempDir
    Path directory;

    private Loading backend() {
        return LOADING.nothing().as(Role.BACKEND).with("SCRIMP_PROVIDER", "dummy");
    }

    @Test
    void secretsComeFromTheEnvironment() throws Exception {
        ClusterConfig config = LOADING.nothing()
                .with("SCRIMP_CLUSTER_SECRET", SECRET.reveal())
                .with("SCRIMP_PREVIOUS_CLUSTER_SECRET", PREVIOUS.reveal())
                .load()
                .config()
                .cluster();

        assertThat(config.secured()).isTrue();
        assertThat(config.secret()).contains(SECRET);
        assertThat(config.previousSecret()).contains(PREVIOUS);
    }

    @Test
    void secretsComeFromFilesThatTheEnvironmentNames() throws Exception {
        ClusterConfig config = LOADING.nothing()
                .with("SCRIMP_CLUSTER_SECRET_FILE", file("secret", SECRET.reveal()))
                .with("SCRIMP_PREVIOUS_CLUSTER_SECRET_FILE", file("previous", PREVIOUS.reveal()))
                .load()
                .config()
                .cluster();

        assertThat(config.secret()).contains(SECRET);
        assertThat(config.previousSecret()).contains(PREVIOUS);
    }

    @Test
    void aTokenComesFromTheEnvironmentOrAFile() throws Exception {
        for (Loading loading : List.of(
                backend().with("SCRIMP_JOIN_TOKEN", TOKEN.reveal()),
                backend().with("SCRIMP_JOIN_TOKEN_FILE", file("token", TOKEN.reveal())))) {
            ClusterConfig config = loading.load().config().cluster();

            assertThat(config.secured()).isTrue();
            assertThat(config.joinToken().orElseThrow().grant().claims()).isEqualTo(CLAIMS);
        }
    }

    @Test
    void theClusterIsNotSecuredWithoutASecretOrToken() throws Exception {
        assertThat(backend().load().config().cluster().secured()).isFalse();
    }

    @Test
    void theLongestTokenFits() throws Exception {
        List<String> domains = IntStream.range(0, 60)
                .mapToObj(i -> "a" + i + ".a-rather-long-name-of-a-machine-in-a-cellar.of-a-company.example.com")
                .toList();
        String longest = JoinToken.create(SECRET, Role.BACKEND, new Claims(domains, List.of()), END)
                .reveal();

        assertThat(longest.length()).isGreaterThan(ScalarTypes.MAX_TEXT_CHARACTERS);
        assertThat(backend()
                        .with("SCRIMP_JOIN_TOKEN", longest)
                        .load()
                        .config()
                        .cluster()
                        .joinToken())
                .isPresent();
    }

    @ParameterizedTest
    @ValueSource(strings = {"cluster-secret", "previous-cluster-secret"})
    void aWeakSecretIsRefusedInOneLine(String key) {
        String text = key.equals("cluster-secret")
                ? "{\"cluster-secret\": \"" + WEAK + "\"}"
                : "{\"cluster-secret\": \"" + SECRET.reveal() + "\",\n\"previous-cluster-secret\": \"" + WEAK + "\"}";

        assertThat(LOADING.text(directory, "scrimp.json", text).problems())
                .singleElement()
                .asString()
                .contains(" " + key + ": it is weak: it is shorter than 20 characters", "allow-weak-secret")
                .doesNotContain(WEAK);
    }

    @Test
    void aWeakSecretCanBeAllowed() throws Exception {
        ClusterConfig config = LOADING.nothing()
                .with("SCRIMP_CLUSTER_SECRET", WEAK)
                .with("SCRIMP_ALLOW_WEAK_SECRET", "true")
                .load()
                .config()
                .cluster();

        assertThat(config.secret()).contains(ClusterSecret.parse(WEAK, true));
    }

    @Test
    void detectsTypingErrors() {
        String text = SECRET.reveal();
        char last = text.charAt(text.length() - 1);
        String slip = text.substring(0, text.length() - 1) + (last == 'a' ? 'b' : 'a');

        assertThat(LOADING.nothing().with("SCRIMP_CLUSTER_SECRET", slip).problems())
                .singleElement()
                .asString()
                .startsWith("environment SCRIMP_CLUSTER_SECRET cluster-secret: it contains a typing error")
                .doesNotContain(slip);
        String wrongEnd = TOKEN.reveal().endsWith("_") ? "A" : "_";
        assertThat(backend()
                        .with("SCRIMP_JOIN_TOKEN", TOKEN.reveal().replaceFirst(".$", wrongEnd))
                        .problems())
                .singleElement()
                .asString()
                .startsWith("environment SCRIMP_JOIN_TOKEN join-token: it is incomplete or contains a typing error");
    }

    @Test
    void detectsASecretAndATokenThatWereSwapped() {
        assertThat(LOADING.nothing()
                        .with("SCRIMP_CLUSTER_SECRET", TOKEN.reveal())
                        .problems())
                .containsExactly(
                        "environment SCRIMP_CLUSTER_SECRET cluster-secret: it is a join token; set it as join-token instead");
        assertThat(backend().with("SCRIMP_JOIN_TOKEN", SECRET.reveal()).problems())
                .containsExactly(
                        "environment SCRIMP_JOIN_TOKEN join-token: it is a cluster secret; set it as cluster-secret instead");
    }

    @Test
    void aPreviousSecretNeedsACurrentOne() {
        assertThat(LOADING.nothing()
                        .with("SCRIMP_PREVIOUS_CLUSTER_SECRET", PREVIOUS.reveal())
                        .problems())
                .containsExactly("environment SCRIMP_PREVIOUS_CLUSTER_SECRET previous-cluster-secret: is set"
                        + " without cluster-secret; rename this key to cluster-secret. A previous secret"
                        + " is needed only while you change secrets");
    }

    @Test
    void refusesASecretTogetherWithAToken() {
        assertThat(backend()
                        .with("SCRIMP_CLUSTER_SECRET", SECRET.reveal())
                        .with("SCRIMP_JOIN_TOKEN", TOKEN.reveal())
                        .problems())
                .containsExactly(
                        "environment SCRIMP_CLUSTER_SECRET cluster-secret: is set together with join-token; remove"
                                + " cluster-secret, because the limits of a token apply only to a backend without the secret");
    }

    @Test
    void refusesATokenOnALoadBalancer() {
        assertThat(LOADING.nothing()
                        .as(Role.LOAD_BALANCER)
                        .with("SCRIMP_JOIN_TOKEN", TOKEN.reveal())
                        .problems())
                .containsExactly(
                        "environment SCRIMP_JOIN_TOKEN join-token: is for backends; a load balancer needs the cluster"
                                + " secret, so set cluster-secret instead");
        assertThat(LOADING.nothing()
                        .as(Role.LOAD_BALANCER)
                        .with("SCRIMP_CLUSTER_SECRET", SECRET.reveal())
                        .with("SCRIMP_JOIN_TOKEN", TOKEN.reveal())
                        .problems())
                .singleElement()
                .asString()
                .endsWith("so remove the token");
    }

    @Test
    void warnsAboutAnExpiredToken() throws Exception {
        String over = JoinToken.create(SECRET, Role.BACKEND, CLAIMS, Instant.parse("2026-01-02T03:04:05Z"))
                .reveal();

        assertThat(backend().with("SCRIMP_JOIN_TOKEN", over).load().warnings())
                .containsExactly(
                        "join-token expired at 2026-01-02T03:04:05Z according to this machine's clock; unless that clock is wrong,"
                                + " create a new token with 'scrimp token create' on a load balancer");
        assertThat(backend().with("SCRIMP_JOIN_TOKEN", TOKEN.reveal()).load().warnings())
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"203.0.113.7", "0.0.0.0", "::"})
    void allowsPublicAddressesWithASecret(String address) throws Exception {
        assertThat(LOADING.nothing()
                        .with("SCRIMP_BIND_ADDRESS", address)
                        .with("SCRIMP_CLUSTER_SECRET", SECRET.reveal())
                        .load()
                        .config()
                        .cluster()
                        .bindAddress())
                .contains(InetAddress.getByName(address));
        assertThat(backend()
                        .with("SCRIMP_BIND_ADDRESS", address)
                        .with("SCRIMP_JOIN_TOKEN", TOKEN.reveal())
                        .load()
                        .config()
                        .cluster()
                        .bindAddress())
                .contains(InetAddress.getByName(address));
    }

    /** Typical mistakes with a secret. */
    enum Slip {
        WEAK_JSON("scrimp.json", "{\"cluster-secret\": \"hunter2-horse\"}"),
        WITHOUT_QUOTES("scrimp.json", "{\"cluster-secret\": hunter2-horse}"),
        WITHOUT_QUOTES_ALONE("scrimp.json", "hunter2-horse"),
        WITHOUT_END("scrimp.json", "{\"cluster-secret\": \"hunter2-horse}"),
        LIST("scrimp.json", "{\"cluster-secret\": [\"hunter2-horse\"]}"),
        OBJECT("scrimp.json", "{\"cluster-secret\": {\"value\": \"hunter2-horse\"}}"),
        REFERENCE("scrimp.json", "{\"cluster-secret\": \"${hunter2-horse}\"}"),
        MISNAMED("scrimp.json", "{\"clustersecret\": \"hunter2-horse\"}"),
        CONTROL("scrimp.json", "{\"cluster-secret\": \"hunter2-horse\\u0007\"}"),
        TWICE("scrimp.json", "{\"cluster-secret\": \"hunter2-horse\", \"cluster-secret\": \"hunter2-horse\"}"),
        TOKEN_JSON("scrimp.json", "{\"join-token\": \"hunter2-horse\"}"),
        TOKEN_REFERENCE("scrimp.json", "{\"join-token\": \"${hunter2-horse}\"}"),
        ALIAS("scrimp.yaml", "cluster-secret: *hunter2-horse\n"),
        ANCHOR("scrimp.yaml", "cluster-secret: &hunter2-horse\n"),
        TAG("scrimp.yaml", "cluster-secret: !hunter2-horse x\n"),
        COLON("scrimp.yaml", "cluster-secret: hunter2-horse: x\n"),
        AT("scrimp.yaml", "cluster-secret: @hunter2-horse\n"),
        WEAK_YAML("scrimp.yaml", "cluster-secret: hunter2-horse\n");

        private final String file;
        private final String text;

        Slip(String file, String text) {
            this.file = file;
            this.text = text;
        }
    }

    @ParameterizedTest
    @EnumSource(Slip.class)
    void neverShowsAnInvalidSecret(Slip slip) {
        assertThat(LOADING.text(directory, slip.file, slip.text).problems())
                .isNotEmpty()
                .allSatisfy(line -> assertThat(line).doesNotContain("hunter2").doesNotContain("horse"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"SCRIMP_CLUSTER_SECRET_FILE", "SCRIMP_PREVIOUS_CLUSTER_SECRET_FILE", "SCRIMP_JOIN_TOKEN_FILE"})
    void neverShowsASecretGivenAsAFileName(String variable) {
        for (String given : List.of(SECRET.reveal(), TOKEN.reveal(), "hunter2-horse", "nul\0hunter2")) {
            assertThat(LOADING.nothing().with(variable, given).problems())
                    .isNotEmpty()
                    .allSatisfy(line -> assertThat(line)
                            .contains(variable)
                            .doesNotContain(given)
                            .doesNotContain("hunter2"));
        }
    }

    @Test
    void noToStringShowsASecret() throws Exception {
        LoadedConfig loaded = LOADING.text(
                        directory,
                        "scrimp.json",
                        "{\"cluster-secret\": \"" + SECRET.reveal() + "\", \"previous-cluster-secret\": \""
                                + PREVIOUS.reveal() + "\", \"join-token\": \"" + TOKEN.reveal() + "\"}")
                .load();

        for (Object shown : List.of(loaded, loaded.config(), loaded.config().cluster(), loaded.values())) {
            assertThat(shown.toString())
                    .doesNotContain(SECRET.reveal())
                    .doesNotContain(PREVIOUS.reveal())
                    .doesNotContain(TOKEN.reveal());
        }
        assertThat(loaded.values())
                .extracting(EffectiveValue::path, EffectiveValue::text)
                .contains(
                        tuple("cluster-secret", QuotedText.MASK),
                        tuple("previous-cluster-secret", QuotedText.MASK),
                        tuple("join-token", QuotedText.MASK));
    }

    private String file(String name, String text) throws IOException {
        return Files.writeString(directory.resolve(name), text + "\n").toString();
    }

    @ParameterizedTest
    @ValueSource(strings = {"on", "auto"})
    void aTunnelNeedsASecretOrAToken(String mode) throws Exception {
        Loading loading = backend()
                .flags(new Overrides(
                        List.of(),
                        List.of(),
                        Optional.empty(),
                        Optional.of(mode),
                        Optional.empty(),
                        Optional.empty(),
                        false));

        assertThat(loading.problems())
                .singleElement()
                .asString()
                .contains("--tunnel", "needs cluster-secret or join-token");
        assertThat(loading.with("SCRIMP_JOIN_TOKEN", TOKEN.reveal())
                        .load()
                        .config()
                        .tunnel()
                        .name())
                .isEqualToIgnoringCase(mode);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    JOIN_TOKEN     | 203.0.113.7           |                                | AUTO
                    JOIN_TOKEN     | 203.0.113.7           | TUNNEL=off                     | OFF
                    CLUSTER_SECRET | 203.0.113.7           |                                | AUTO
                    CLUSTER_SECRET |                       |                                | AUTO
                    CLUSTER_SECRET | localhost             |                                | AUTO
                    CLUSTER_SECRET | 127.0.0.1:9998,[::1]  |                                | AUTO
                    CLUSTER_SECRET | localhost,10.0.0.2    |                                | AUTO
                    CLUSTER_SECRET | localhost             | BIND_ADDRESS=10.0.0.1          | AUTO
                    CLUSTER_SECRET | localhost             | TUNNEL=off                     | OFF
                    """)
    void autoIsTheDefaultWithATokenOrTheSecret(
            String credential, @Nullable String join, @Nullable String setting, TunnelMode expected) throws Exception {
        Loading loading = backend()
                .flags(new Overrides(
                        join == null ? List.of() : List.of(join),
                        List.of(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        false))
                .with("SCRIMP_" + credential, credential.equals("JOIN_TOKEN") ? TOKEN.reveal() : SECRET.reveal());
        if (setting != null) {
            loading = loading.with("SCRIMP_" + setting.replaceAll("=.*", ""), setting.replaceAll(".*=", ""));
        }

        assertThat(loading.load().config().tunnel()).isEqualTo(expected);
    }

    @Test
    void aTunnelToParentsNeedsASecretOrAToken() throws Exception {
        assumeModules(FLEET);
        String parents = "SCRIMP_PARENTS_";
        Loading loading = backend()
                .with(parents + "PROVIDER", "manual")
                .with(parents + "PROVIDER_CONFIG_IP", "10.0.0.1")
                .with(parents + "TUNNEL", "on");

        assertThat(loading.problems()).singleElement().asString().contains("requires join-token or cluster-secret");
    }
}
