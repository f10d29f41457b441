package io.scrimplb.app.access.auth.oidc;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.testing.TestClock;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jose4j.jwk.RsaJwkGenerator;
import org.jose4j.keys.HmacKey;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the load balancer asks a provider, and what it believes. */
class ProviderTest {

    private static final String CALLBACK = "https://app.test/callback";
    private static final String DISCOVERY = "/openid-configuration";

    private final TestClock clock = new TestClock();
    private final ManualWorker worker = new ManualWorker();
    private final TestProvider remote = new TestProvider(clock);
    private LoginConfig.Oidc config = config(Optional.of(TestProvider.SECRET));
    private Provider provider = new Provider("sso", config, worker, clock, NEVER);

    ProviderTest() throws IOException {}

    @AfterEach
    void close() {
        remote.close();
    }

    private LoginConfig.Oidc config(Optional<String> secret) {
        return new LoginConfig.Oidc(
                URI.create(remote.url()),
                TestProvider.CLIENT,
                secret,
                Optional.empty(),
                List.of(),
                Duration.ofHours(1),
                false);
    }

    private void useSecret(Optional<String> secret) {
        config = config(secret);
        provider = new Provider("sso", config, worker, clock, NEVER);
    }

    private <T> CompletableFuture<T> done(CompletableFuture<T> pending) {
        worker.runDue();
        assertThat(pending).isDone();
        return pending;
    }

    private CompletableFuture<Optional<User>> begin(Consumer<ObjectNode> claims, Discovery found, InetAddress from) {
        LoginAttempt attempt = LoginAttempt.begin("https://app.test", "/", List.of(), 0);
        String back = remote.authorize(found.loginUrl(config, attempt, CALLBACK, "s"), claims);
        return provider.redeem(attempt, CALLBACK, TestProvider.parameters(back), from);
    }

    private CompletableFuture<Optional<User>> logIn(Consumer<ObjectNode> claims) {
        return done(begin(claims, done(provider.discovery()).join(), InetAddress.getLoopbackAddress()));
    }

    private User user(Consumer<ObjectNode> claims) {
        return logIn(claims).join().orElseThrow();
    }

    private void assertFails(Consumer<ObjectNode> claims, String problem) {
        assertThat(logIn(claims)).isCompletedExceptionally();
        assertThat(provider.problems())
                .singleElement()
                .asString()
                .contains(problem)
                .doesNotContain(remote.secrets)
                .doesNotContain("eyJ");
    }

    @ParameterizedTest
    @ValueSource(strings = {"client_secret_basic", "client_secret_post", "none"})
    void theClientAuthenticatesAsTheProviderAsks(String method) {
        remote.clientAuthentication = method;
        useSecret(method.equals("none") ? Optional.empty() : Optional.of(TestProvider.SECRET));

        assertThat(user(claims -> {}).email()).isEqualTo("anna@example.com");
        assertThat(provider.problems()).isEmpty();
    }

    @Test
    void aWrongClientSecretIsAProblem() {
        useSecret(Optional.of("wrong"));

        assertFails(claims -> {}, "check client-id and client-secret");
    }

    /** The first two are the answers of Google and of Pocket ID 2.0. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {"error": "invalid_request", "error_description": "client_secret is missing."} | client_secret is missing
            {"error": "Client id or secret not provided"}                                  | secret not provided
            {"error": "invalid_request", "error_description": "A code needs a secret"}     | needs a secret
            {"error": "unsupported_grant_type", "error_description": "No code flow"}       | unsupported_grant_type
            {"error": "invalid_scope"}                                                     | invalid_scope
            {}                                                                             | 400
            """)
    void aRefusalThatNoVisitorCanCauseIsAProblemUntilALoginSucceeds(String answer, String problem) {
        remote.wrongClient = answer;
        useSecret(Optional.empty());

        assertFails(claims -> {}, problem);

        remote.clientAuthentication = "none";
        assertThat(user(claims -> {})).isNotNull();
        assertThat(provider.problems()).isEmpty();
    }

    @Test
    void aSecretThatTheProviderRepeatsIsNotShown() {
        remote.wrongClient = "{\"error\": \"The secret hunter2 is unknown\"}";
        useSecret(Optional.of("hunter2"));

        assertFails(claims -> {}, "is unknown");
        assertThat(provider.problems()).asString().doesNotContain("hunter2");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"error\": \"invalid_grant\", \"error_description\": \"Issued to another client\"}",
                "{\"error\": \"Invalid authorization code\"}",
                "{\"error\": \"invalid_request\", \"error_description\": \"Invalid or expired code parameter.\"}"
            })
    void aWrongCodeIsNoProblem(String answer) {
        remote.wrongCode = answer;
        LoginAttempt attempt = LoginAttempt.begin("https://app.test", "/", List.of(), 0);
        var callback = Map.of("code", "guessed", "iss", remote.issuer);

        assertThat(done(provider.redeem(attempt, CALLBACK, callback, InetAddress.getLoopbackAddress()))
                        .join())
                .isEmpty();
        assertThat(provider.problems()).isEmpty();
    }

    static Stream<Arguments> wrongClaims() {
        return Stream.of(
                wrong("another issuer", claims -> claims.put("iss", "https://evil.test")),
                wrong("no issuer", claims -> claims.remove("iss")),
                wrong("another audience", claims -> claims.put("aud", "scrimp2")),
                wrong("no audience", claims -> claims.remove("aud")),
                wrong(
                        "two audiences without azp",
                        claims -> claims.putArray("aud").add("scrimp").add("other")),
                wrong("another azp", claims -> claims.put("azp", "other")),
                wrong("expired", claims -> claims.put("exp", claims.path("iat").asLong() - 121)),
                wrong(
                        "not yet valid",
                        claims -> claims.put("nbf", claims.path("iat").asLong() + 121)),
                wrong("no expiry", claims -> claims.remove("exp")),
                wrong("no subject", claims -> claims.remove("sub")),
                wrong("a line break in the subject", claims -> claims.put("sub", "u-1\nanna@example.com")));
    }

    private static Arguments wrong(String name, Consumer<ObjectNode> change) {
        return arguments(name, change);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("wrongClaims")
    void anIdTokenIsRefused(String name, Consumer<ObjectNode> change) {
        assertFails(change, "the ID token");

        assertThat(user(claims -> claims.put("azp", "scrimp")
                        .putArray("aud")
                        .add("scrimp")
                        .add("other")))
                .isNotNull();
        assertThat(provider.problems()).isEmpty();
    }

    @Test
    void theClockOfTheProviderMayBeTwoMinutesOff() {
        assertThat(user(claims ->
                        claims.put("exp", claims.path("iat").asLong() - 119).put("iat", 0)))
                .isNotNull();
        assertThat(user(claims -> claims.put("nbf", claims.path("iat").asLong() + 119)))
                .isNotNull();
    }

    @Test
    void aLoginMayWaitTwentySecondsForItsTurn() {
        var waiting = begin(claims -> {}, done(provider.discovery()).join(), InetAddress.getLoopbackAddress());

        clock.advance(Duration.ofSeconds(19));

        assertThat(done(waiting).join()).isPresent();
    }

    @Test
    void onlyThePublicKeysOfTheProviderSign() throws Exception {
        remote.key = RsaJwkGenerator.generateJwk(2048);
        assertThat(user(claims -> {})).isNotNull();
        List<TestProvider.Signer> forgers = List.of(
                claims -> remote.sign(claims, "none", null),
                claims -> remote.sign(
                        claims, "HS256", new HmacKey(remote.key.getPublicKey().getEncoded())),
                claims ->
                        remote.sign(claims, "HS256", new HmacKey(TestProvider.SECRET.getBytes(StandardCharsets.UTF_8))),
                claims -> remote.sign(claims, "ES256", TestProvider.newKey().getPrivateKey()),
                claims ->
                        remote.sign(claims, "RS256", remote.key.getPrivateKey()).replaceFirst("[^.]*$", ""),
                claims -> claims);
        for (TestProvider.Signer forger : forgers) {
            remote.signer = forger;
            assertFails(claims -> {}, "not signed with a key that the provider publishes");
        }
    }

    /** CVE-2022-21449. */
    @Test
    void aSignatureOfZerosIsRefused() {
        remote.signer = claims ->
                remote.sign(claims, "ES256", remote.key.getPrivateKey()).replaceFirst("[^.]*$", "A".repeat(86));

        assertFails(claims -> {}, "not signed");
    }

    @Test
    void aTokenOfAnotherAttemptIsRefusedAndNoProblem() {
        assertThat(logIn(claims -> claims.put("nonce", "other")).join()).isEmpty();
        assertThat(logIn(claims -> claims.remove("nonce")).join()).isEmpty();
        assertThat(provider.problems()).isEmpty();
    }

    @Test
    void aNewKeyIsFetchedButNotForEachBadToken() {
        user(claims -> {});
        user(claims -> {});
        assertThat(remote.requestsFor("/keys")).isEqualTo(1);

        remote.key = TestProvider.newKey();
        user(claims -> {});
        remote.signer =
                claims -> remote.sign(claims, "ES256", TestProvider.newKey().getPrivateKey());
        for (int i = 0; i < 3; i++) {
            assertFails(claims -> {}, "not signed");
        }
        assertThat(remote.requestsFor("/keys")).isEqualTo(2);

        clock.advance(Duration.ofSeconds(9));
        assertFails(claims -> {}, "not signed");
        assertThat(remote.requestsFor("/keys")).isEqualTo(2);
        clock.advance(Duration.ofSeconds(1));
        assertFails(claims -> {}, "not signed");
        assertThat(remote.requestsFor("/keys")).isEqualTo(3);
    }

    @Test
    void aWithdrawnKeyStopsCounting() {
        user(claims -> {});
        var withdrawn = remote.key.getPrivateKey();
        String id = remote.key.getKeyId();
        remote.key = TestProvider.newKey();
        remote.key.setKeyId(id);
        remote.signer = claims -> remote.sign(claims, "ES256", withdrawn);

        clock.advance(Duration.ofMinutes(10).minusSeconds(1));
        assertThat(user(claims -> {}))
                .as("the keys are not fetched for each login")
                .isNotNull();

        clock.advance(Duration.ofSeconds(1));

        assertFails(claims -> {}, "not signed");
    }

    @Test
    void userinfoAddsWhatTheTokenLacks() {
        remote.userinfo = info -> info.put("email", "Bob@Example.com")
                .put("email_verified", "true")
                .putArray("groups")
                .add("ops");

        assertThat(user(claims -> claims.remove(List.of("email", "email_verified"))))
                .isEqualTo(new User("u-1", "bob@example.com", "", List.of("ops")));
        assertThat(user(claims -> claims.remove("email_verified")).email())
                .as("the mark belongs to the address beside it")
                .isEqualTo("bob@example.com");
        assertThat(user(claims -> claims.put("groups", "one")).groups()).containsExactly("one");
        assertThat(remote.requestsFor("/userinfo")).isEqualTo(2);
    }

    @Test
    void userinfoAboutAnotherUserIsRefused() {
        remote.userinfo = info -> info.put("sub", "u-2").putArray("groups").add("admins");

        assertFails(claims -> {}, "different users");
    }

    @Test
    void aLineBreakInAGroupDoesNotBecomeAnotherGroupOfTheSession() {
        assertThat(user(claims ->
                                claims.putArray("groups").add("guests\nadmins").add("staff"))
                        .groups())
                .containsExactly("staff");
    }

    @Test
    void aProviderThatIsAwayIsAProblemUntilItIsBack() {
        worker.runDue();
        assertThat(provider.problems()).isEmpty();

        remote.away = true;
        pass(Duration.ofSeconds(59));
        assertThat(provider.problems()).isEmpty();
        pass(Duration.ofSeconds(1));
        assertThat(provider.problems()).singleElement().asString().contains(remote.url(), "returned 502");
        assertThat(done(provider.discovery())).isCompletedExceptionally();

        remote.away = false;
        pass(Duration.ofSeconds(15));
        assertThat(provider.problems()).isEmpty();
    }

    private void pass(Duration time) {
        for (int i = 0; i < time.toSeconds(); i++) {
            clock.advance(Duration.ofSeconds(1));
            worker.advance(Duration.ofSeconds(1));
        }
    }

    @Test
    void manyVisitorsShareOneDiscovery() {
        List<CompletableFuture<Discovery>> all =
                Stream.generate(provider::discovery).limit(100).toList();
        worker.runDue();
        done(provider.discovery());

        assertThat(all).allMatch(CompletableFuture::isDone);
        assertThat(remote.requestsFor(DISCOVERY)).isEqualTo(1);

        clock.advance(Duration.ofMillis(1_999));
        done(provider.discovery());
        assertThat(remote.requestsFor(DISCOVERY)).isEqualTo(1);
        clock.advance(Duration.ofMillis(1));
        done(provider.discovery());
        assertThat(remote.requestsFor(DISCOVERY)).isEqualTo(2);
    }

    @Test
    void oneClientCannotFillTheQueue() throws Exception {
        Discovery found = done(provider.discovery()).join();
        List<CompletableFuture<Optional<User>>> all = new ArrayList<>();
        for (int client = 1; client <= 5; client++) {
            for (int i = 0; i < 30; i++) {
                all.add(begin(claims -> {}, found, InetAddress.getByName("192.0.2." + client)));
            }
            assertThat(all)
                    .filteredOn(future -> !future.isDone())
                    .as("each further client gets one place")
                    .hasSize(Math.min(client, 2) * Provider.MAX_WAITING_OF_CLIENT + Math.max(0, client - 2));
        }
        for (int subnet = 0; subnet < Provider.MAX_WAITING; subnet++) {
            all.add(begin(claims -> {}, found, InetAddress.getByName("2001:db8:0:" + subnet + "::1")));
        }
        all.add(begin(claims -> {}, found, InetAddress.getByName("198.51.100.1")));
        assertThat(all.get(all.size() - 1)).isNotDone();

        clock.advance(Duration.ofSeconds(20));
        worker.runDue();

        assertThat(all).allMatch(CompletableFuture::isCompletedExceptionally);
        assertThat(remote.requestsFor("/token")).isZero();
        assertThat(user(claims -> {})).isNotNull();
    }

    @ParameterizedTest
    @CsvSource({
        "issuer, https://other.test, reports its issuer as",
        "token_endpoint, http://192.0.2.1/token, token_endpoint is not an https URL",
        "jwks_uri, file:///etc/passwd, jwks_uri",
        "authorization_endpoint, javascript:alert(1), authorization_endpoint"
    })
    void aDiscoveryThatLeadsElsewhereIsRefused(String name, String value, String problem) {
        remote.discovery = document -> document.put(name, value);

        assertThat(done(provider.discovery())).isCompletedExceptionally();
        assertThat(provider.problems()).singleElement().asString().contains(problem);
    }
}
