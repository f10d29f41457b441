package io.scrimplb.app.platform.store.credentials;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.membership.Claims;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class CredentialProblemsTest {
    private static final Instant NOW = Instant.parse("2026-05-01T12:00:00Z");

    private static IssuedCredential token(String name, int ageDays, int daysLeft) {
        return new IssuedCredential(
                "a".repeat(32),
                IssuedCredential.Kind.API_TOKEN,
                name,
                "viewer",
                Claims.UNLIMITED,
                "",
                "",
                NOW.minus(Duration.ofDays(ageDays)),
                Optional.of(NOW.plus(Duration.ofDays(daysLeft))));
    }

    private static MemberListing away(String name, String joinedBy) {
        return new MemberListing(
                name, IssuedCredential.BACKEND, "", joinedBy, Claims.UNLIMITED, Optional.empty(), false);
    }

    @Test
    void aTokenThatWasMeantToLastIsAProblemNearItsEnd() {
        assertThat(CredentialProblems.ending(
                        List.of(token("old", 360, 5), token("young", 10, 300), token("short", 1, 1)), NOW))
                .map(Problem::summary)
                .containsExactly("The token old expires soon");
    }

    @Test
    void onlyAnInvitedMachineIsMissed() {
        assertThat(CredentialProblems.away(List.of(away("web1", "invitation"), away("scaled", "token")), NOW))
                .map(Problem::summary)
                .containsExactly("The backend on web1 is gone");
    }
}
