package io.scrimplb.app.core.store.credentials;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.core.store.credentials.CredentialTable.Change;
import io.scrimplb.app.core.store.credentials.IssuedCredential.Kind;
import io.scrimplb.membership.Claims;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What load balancers make of the sessions that they have begun and ended apart from each other. */
final class CredentialTableTest {
    private static final Instant NOW = Instant.parse("2030-01-01T00:00:00Z");
    private static final Instant END = NOW.plus(Duration.ofDays(7));

    private final CredentialTable one = new CredentialTable();
    private final CredentialTable other = new CredentialTable();

    private static IssuedCredential session(String digit, Instant created) {
        return new IssuedCredential(
                digit.repeat(32),
                Kind.SESSION,
                "anna",
                "operator",
                Claims.UNLIMITED,
                "0".repeat(16),
                "f".repeat(32),
                created,
                Optional.of(END));
    }

    private void meet(Instant now) {
        Change ofOne = new Change(one.all(), one.revoked());
        one.merge(new Change(other.all(), other.revoked()), now);
        other.merge(ofOne, now);
        assertThat(one.all()).isEqualTo(other.all());
    }

    @Test
    void ofTwoSessionsOfOneTicketOnlyTheFirstGoesOn() {
        one.merge(Change.of(session("2", NOW)), NOW);
        other.merge(Change.of(session("1", NOW.plusMillis(1))), NOW);

        meet(NOW);

        assertThat(one.all()).extracting(IssuedCredential::kind).containsExactly(Kind.SESSION, Kind.ENDED_SESSION);
    }

    @Test
    void anEndedSessionDoesNotComeBackAndLeavesNothingBehind() {
        one.merge(Change.of(session("1", NOW)), NOW);
        meet(NOW);
        one.merge(Change.of(session("1", NOW).ended()), NOW);
        assertThat(one.digest()).isNotEqualTo(other.digest());

        meet(NOW);
        assertThat(other.all()).extracting(IssuedCredential::kind).containsExactly(Kind.ENDED_SESSION);

        meet(END.plus(CredentialTable.KEEP_SESSIONS));
        assertThat(other.all()).isEmpty();
        assertThat(other.revoked()).isEmpty();
    }
}
