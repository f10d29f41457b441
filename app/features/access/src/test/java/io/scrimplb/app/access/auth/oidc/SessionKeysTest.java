package io.scrimplb.app.access.auth.oidc;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.testing.TestClock;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Who can read and make a session, and for how long. */
class SessionKeysTest {

    private static final String SITE = "http://app.test";
    private static final ClusterSecret SECRET = ClusterSecret.generate();

    private final TestClock clock = new TestClock();
    private final Session session = new Session(
            new User("u-1", "anna@example.com", "Änna", List.of("ops")),
            clock.instant().getEpochSecond(),
            false,
            0);
    private final String cookie = keys("sso", "client", SECRET).seal(session, SITE);

    private static LoginConfig.Oidc config(String clientSecret) {
        return new LoginConfig.Oidc(
                URI.create("https://id.test"),
                "scrimp",
                Optional.of(clientSecret),
                Optional.empty(),
                List.of(),
                Duration.ofHours(1),
                false);
    }

    private static SessionKeys keys(String login, String clientSecret, ClusterSecret... secrets) {
        return Objects.requireNonNull(SessionKeys.of(login, config(clientSecret), List.of(secrets)));
    }

    @Test
    void theKeyNeedsBothSecretsAndTheLogin() {
        assertThat(keys("sso", "client", SECRET).session(cookie, SITE)).isEqualTo(session);
        assertThat(keys("sso", "client", ClusterSecret.generate(), SECRET).session(cookie, SITE))
                .isEqualTo(session);

        assertThat(keys("sso", "client", ClusterSecret.generate()).session(cookie, SITE))
                .isNull();
        assertThat(keys("sso", "other", SECRET).session(cookie, SITE)).isNull();
        assertThat(keys("other", "client", SECRET).session(cookie, SITE)).isNull();
    }

    @Test
    void aSessionWithATrustedAddressEndsWithThatTrust() {
        LoginConfig.Oidc strict = config("client");
        var trusting = new LoginConfig.Oidc(
                strict.issuer(),
                strict.clientId(),
                strict.clientSecret(),
                strict.ca(),
                strict.scopes(),
                strict.sessionTime(),
                true);
        String sealed = Objects.requireNonNull(SessionKeys.of("sso", trusting, List.of(SECRET)))
                .seal(session, SITE);

        assertThat(keys("sso", "client", SECRET).session(sealed, SITE)).isNull();
    }

    @Test
    void anOpenClusterNeedsALongClientSecret() {
        String strong = "x".repeat(SessionKeys.MIN_CLIENT_SECRET_CHARS);
        String sealed = keys("sso", strong).seal(session, SITE);

        assertThat(keys("sso", strong).session(sealed, SITE)).isEqualTo(session);
        assertThat(keys("sso", strong + "y").session(sealed, SITE)).isNull();
        assertThat(SessionKeys.of("sso", config("short"), List.of())).isNull();
    }

    @Test
    void noChangedCookieIsASession() {
        SessionKeys keys = keys("sso", "client", SECRET);
        // The last character has bits that mean nothing.
        for (int i = 0; i < cookie.length() - 1; i++) {
            String changed = cookie.substring(0, i) + (cookie.charAt(i) == 'A' ? 'B' : 'A') + cookie.substring(i + 1);
            assertThat(keys.session(changed, SITE)).isNull();
            assertThat(keys.session(cookie.substring(0, i), SITE)).isNull();
        }
    }

    @Test
    void theLargestSessionFitsIntoACookie() {
        List<String> groups = IntStream.range(0, 2000).mapToObj(i -> "€" + i).toList();
        User user = new User("s".repeat(255), "a".repeat(64) + "@" + "b".repeat(189), "€".repeat(100), groups);
        Session large = Session.of(user, LoginAttempt.begin(SITE, "/", List.of("€1999"), 0), null, Long.MAX_VALUE);

        assertThat(keys("sso", "client", SECRET).seal(large, SITE)).hasSizeLessThan(3_200);
        assertThat(large.user().groups()).contains("€1999");
    }

    @Test
    void aRememberedSessionEndsInTimeAndWithTheSecret() {
        AtomicReference<List<ClusterSecret>> secrets = new AtomicReference<>(List.of(SECRET));
        LoginConfig login = new LoginConfig("sso", config("client"), List.of(), List.of(), List.of("app.test"));
        Sessions expiring = new Sessions(login, config("client"), () -> List.of(SECRET), known -> false, clock);
        Sessions rotated = new Sessions(login, config("client"), secrets::get, known -> false, clock);
        BrowserRequest request = requestWith(cookie);
        assertThat(rotated.of(request)).isNotNull().isSameAs(rotated.of(request));

        secrets.set(List.of(ClusterSecret.generate()));
        clock.advance(Duration.ofMinutes(59));
        assertThat(rotated.of(request)).isNull();
        assertThat(expiring.of(request)).isNotNull();

        clock.advance(Duration.ofMinutes(1));
        assertThat(expiring.of(request)).isNull();
    }

    @Test
    void theHashOfAnAccountDependsOnTheClientSecret() {
        assertThat(account("one")).isEqualTo(account("one")).isNotEqualTo(account("other"));
    }

    private long account(String clientSecret) {
        LoginConfig login = new LoginConfig("sso", config(clientSecret), List.of(), List.of(), List.of("app.test"));
        Sessions sessions = new Sessions(login, config(clientSecret), () -> List.of(SECRET), known -> false, clock);
        Session fresh = new Session(new User("anna", "", "", List.of()), sessions.now(), false, 0);
        String sealed = keys("sso", clientSecret, SECRET).seal(fresh, SITE);
        return Objects.requireNonNull(sessions.of(requestWith(sealed))).account();
    }

    private static BrowserRequest requestWith(String cookie) {
        byte[] bytes = ("GET / HTTP/1.1\r\nHost: app.test\r\nCookie: scrimp_login.sso=" + cookie + "\r\n\r\n")
                .getBytes(StandardCharsets.US_ASCII);
        RequestHead head = new RequestHead();
        assertThat(head.parse(bytes, bytes.length, new LimitSpec(bytes.length, 10, 1)))
                .isNull();
        return new BrowserRequest(head, false);
    }
}
