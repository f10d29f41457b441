package io.scrimplb.app.platform.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.scrimplb.membership.Claims;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.trust.ClusterSecret;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class AuthenticationTest {
    private static final String STRONG = "0123456789abcdef";
    private static final String WEAK = "hunter2";
    private static final int BURST = 10;
    private static final ApiTokenKey KEY = ApiTokenKey.of(ClusterSecret.generate());
    private static final Instant NOW = Instant.parse("2027-01-02T03:04:05Z");
    private static final Claims CLAIMS = new Claims(List.of("a.example.com"), List.of(PortRange.of(443)));

    private final List<Runnable> logLines = new ArrayList<>();
    private Duration time = Duration.ZERO;
    private final FailedLoginLimiter wrong = new FailedLoginLimiter(logLines::add, () -> time.toNanos());

    private Authentication authentication(@Nullable String adminToken, ApiTokenKey... keys) {
        return new Authentication(adminToken, Caller.ANONYMOUS, () -> List.of(keys), wrong, () -> NOW);
    }

    private static String token(Access access, Instant expires) {
        return KEY.sign(new ApiToken("alice", access, CLAIMS, expires));
    }

    private static InetAddress client(String address) {
        try {
            return InetAddress.getByName(address);
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException(e);
        }
    }

    private static Caller caller(Authentication authentication, String token) throws RequestRefusedException {
        return authentication.identify(List.of("Bearer " + token), client("203.0.113.7"));
    }

    private static Reply refused(Authentication authentication, String client, String... headers) {
        return catchThrowableOfType(
                        RequestRefusedException.class, () -> authentication.identify(List.of(headers), client(client)))
                .reply();
    }

    private static String text(Reply reply) {
        return reply.status() + " " + new String(reply.body(), StandardCharsets.UTF_8).strip();
    }

    @Test
    void theAdminTokenAllowsEverything() throws Exception {
        assertThat(caller(authentication(STRONG), STRONG))
                .isEqualTo(new Caller("admin", Access.OPERATE, Claims.UNLIMITED, CredentialRef.NONE, true));
    }

    @Test
    void withoutAnAdminTokenNobodyGetsAccess() throws Exception {
        Authentication open = authentication(null, KEY);
        assertThat(open.identify(List.of(), client("127.0.0.1"))).isEqualTo(Caller.ANONYMOUS);
        assertThat(caller(open, "whatever")).isEqualTo(Caller.ANONYMOUS);
    }

    @Test
    void aTokenGivesItsNameAccessAndClaims() throws Exception {
        String token = token(Access.ANNOUNCE, NOW.plusSeconds(1));
        Caller alice = new Caller("alice", Access.ANNOUNCE, CLAIMS, KEY.credentialOf(token), false);
        assertThat(caller(authentication(STRONG, KEY), token)).isEqualTo(alice);
        assertThat(caller(authentication(null, KEY), token))
                .as("also without an admin-token")
                .isEqualTo(alice);
        assertThat(caller(authentication(STRONG, ApiTokenKey.of(ClusterSecret.generate()), KEY), token))
                .as("signed with previous-cluster-secret")
                .isEqualTo(alice);
    }

    @Test
    void anExpiredTokenIsRefusedWithItsName() {
        assertThat(text(refused(authentication(null, KEY), "127.0.0.1", "Bearer " + token(Access.READ, NOW))))
                .isEqualTo("401 the token of alice expired at 2027-01-02T03:04:05Z; the time on this machine is"
                        + " 2027-01-02T03:04:05Z");
    }

    @Test
    void aTokenNeedsAClusterSecret() {
        assertThat(text(refused(
                        authentication(STRONG), "127.0.0.1", "Bearer " + token(Access.READ, NOW.plusSeconds(1)))))
                .startsWith("401 this member has no cluster-secret");
    }

    @Test
    void aBackendKnowsNoRevocationsSoATokenOnlyReadsThereAndASessionIsRefused() throws Exception {
        var backend =
                new Authentication(null, Caller.ANONYMOUS, ApiTokens.readOnly(() -> List.of(KEY)), wrong, () -> NOW);
        Instant end = NOW.plusSeconds(1);
        String session = KEY.sign(new ApiToken("alice", Access.OPERATE, CLAIMS, end, "session"));

        assertThat(caller(backend, token(Access.OPERATE, end)).access()).isEqualTo(Access.READ);
        assertThat(refused(backend, "127.0.0.1", "Bearer " + session).status()).isEqualTo(401);
    }

    @Test
    void missingAndAmbiguousTokensIdentifyNobodyAndAreNotCounted() throws Exception {
        Authentication authentication = authentication(WEAK, KEY);
        List<List<String>> headers =
                List.of(List.of(), List.of("Basic " + WEAK), List.of("Bearer " + WEAK, "Bearer " + WEAK));
        for (int i = 0; i < 2 * BURST; i++) {
            for (List<String> sent : headers) {
                assertThat(authentication.identify(sent, client("203.0.113.7"))).isEqualTo(Caller.ANONYMOUS);
            }
        }
        assertThat(caller(authentication, WEAK)).isEqualTo(Caller.ADMIN);
    }

    @Test
    void aShortAdminTokenCannotBeFoundByTryingMany() throws Exception {
        Authentication authentication = authentication(WEAK, KEY);
        for (int i = 0; i < BURST; i++) {
            assertThat(refused(authentication, "203.0.113.7", "Bearer guess" + i)
                            .status())
                    .isEqualTo(401);
        }
        assertThat(refused(authentication, "203.0.113.7", "Bearer " + WEAK))
                .as("even the right one")
                .satisfies(reply -> assertThat(reply.status()).isEqualTo(429))
                .satisfies(reply -> assertThat(reply.headers()).containsEntry("Retry-After", "6"));
        assertThat(caller(authentication, token(Access.OPERATE, NOW.plusSeconds(1)))
                        .name())
                .as("an operator at the same address, with a token of her own")
                .isEqualTo("alice");
        assertThat(authentication.identify(List.of("Bearer " + WEAK), client("203.0.113.8")))
                .as("from another address")
                .isEqualTo(Caller.ADMIN);

        time = Duration.ofSeconds(6).minusMillis(1);
        assertThat(refused(authentication, "203.0.113.7", "Bearer " + WEAK).status())
                .isEqualTo(429);
        time = Duration.ofSeconds(6);
        assertThat(caller(authentication, WEAK)).isEqualTo(Caller.ADMIN);
        assertThat(refused(authentication, "203.0.113.7", "Bearer guess").status())
                .isEqualTo(401);
        assertThat(refused(authentication, "203.0.113.7", "Bearer " + WEAK).status())
                .as("one guess for each six seconds")
                .isEqualTo(429);
    }

    @Test
    void nobodyCanLockOutWhoHasALongAdminToken() throws Exception {
        Authentication authentication = authentication(STRONG, KEY);
        List<Integer> statuses = new ArrayList<>();
        for (int i = 0; i < BURST + 1; i++) {
            statuses.add(
                    refused(authentication, "203.0.113.7", "Bearer guess" + i).status());
        }
        assertThat(statuses).endsWith(401, 429);
        assertThat(caller(authentication, STRONG)).isEqualTo(Caller.ADMIN);
    }

    @Test
    void oneIpv6CustomerIsOneClient() {
        Authentication authentication = authentication(WEAK);
        for (int i = 0; i < BURST; i++) {
            refused(authentication, "2001:db8:1:" + i + "::1", "Bearer guess");
        }
        assertThat(refused(authentication, "2001:db8:1:ffff::1", "Bearer guess").status())
                .isEqualTo(429);
        assertThat(refused(authentication, "2001:db8:2::1", "Bearer guess").status())
                .isEqualTo(401);
    }

    @Test
    void aSeriesOfWrongTokensIsLoggedOnce() {
        Authentication authentication = authentication(STRONG);
        for (int minute = 0; minute < 10; minute++) {
            for (int i = 0; i < 100; i++) {
                refused(authentication, "203.0.113.7", "Bearer guess");
            }
            time = time.plusSeconds(30);
        }
        assertThat(logLines).hasSize(1);

        time = time.plus(Duration.ofMinutes(5));
        for (int client = 0; client < 50; client++) {
            for (int i = 0; i < 100; i++) {
                refused(authentication, "198.51.100." + client, "Bearer guess");
            }
        }
        assertThat(logLines).as("one a minute for all clients").hasSize(2);
    }
}
