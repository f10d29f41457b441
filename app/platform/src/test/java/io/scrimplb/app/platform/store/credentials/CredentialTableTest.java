package io.scrimplb.app.platform.store.credentials;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.platform.peers.TableSimulation;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.store.credentials.CredentialTable.Change;
import io.scrimplb.app.platform.store.credentials.IssuedCredential.Kind;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Claims;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What load balancers make of the sessions that they have begun and ended apart from each other. */
final class CredentialTableTest {
    private static final Instant NOW = Instant.parse("2030-01-01T00:00:00Z");
    private static final Instant END = NOW.plus(Duration.ofDays(7));

    private Instant now = NOW;
    private final CredentialTable first = table(Path.of("unused"));
    private final CredentialTable other = table(Path.of("unused"));

    private CredentialTable table(Path state) {
        var files = new SavedStates(new StateDirectory(state), name -> new ManualWorker());
        return new CredentialTable(files.file("credentials.json", ""), () -> now);
    }

    private static long digest(CredentialTable table) {
        return table.storage().read().join().digest();
    }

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

    @Test
    void revocationsSurviveFaults() {
        TableSimulation.of((process, context) -> {
                    var store = new CredentialStore(
                            process.peers, process.roster, process.files, process.worker(), process.clock);
                    assertThatNoException().isThrownBy(() -> store.open(context));
                    return new TableSimulation.Replica(
                            number -> store.update(
                                    () -> store.write(new Change(List.of(), Set.of("%032x".formatted(number))))),
                            number -> store.table().isRevoked("%032x".formatted(number)),
                            store.table()::revoked);
                })
                .run();
    }

    private void meet(Instant time) {
        now = time;
        Change ofOne = new Change(first.all(), first.revoked());
        first.storage().merge(new Change(other.all(), other.revoked()).entries());
        other.storage().merge(ofOne.entries());
        assertThat(first.all()).isEqualTo(other.all());
    }

    @Test
    void ofTwoSessionsOfOneTicketOnlyTheFirstGoesOn() {
        first.storage().merge(Change.of(session("2", NOW)).entries());
        other.storage().merge(Change.of(session("1", NOW.plusMillis(1))).entries());

        meet(NOW);

        assertThat(first.all()).extracting(IssuedCredential::kind).containsExactly(Kind.SESSION, Kind.ENDED_SESSION);
    }

    @Test
    void anEndedSessionDoesNotComeBackAndLeavesNothingBehind() {
        first.storage().merge(Change.of(session("1", NOW)).entries());
        meet(NOW);
        first.storage().merge(Change.of(session("1", NOW).ended()).entries());
        assertThat(digest(first)).isNotEqualTo(digest(other));

        meet(NOW);
        assertThat(other.all()).extracting(IssuedCredential::kind).containsExactly(Kind.ENDED_SESSION);

        meet(END.plus(Duration.ofMinutes(59)));
        assertThat(other.all()).as("for load balancers with a slow clock").hasSize(1);
        meet(END.plus(Duration.ofHours(1)));
        assertThat(other.all()).isEmpty();
        assertThat(other.revoked()).isEmpty();
    }

    @Test
    void aRevocationIsNeverForgotten() {
        first.storage().merge(new Change(List.of(), Set.of("1".repeat(32))).entries());

        meet(NOW.plus(Duration.ofDays(36_500)));

        assertThat(List.of(first, other)).allMatch(table -> table.isRevoked("1".repeat(32)));
    }

    @ParameterizedTest
    @EnumSource(names = {"JOIN_TOKEN", "TOKEN_MACHINE", "PROCESS"})
    void noCredentialOfABackendHasTheRoleThatGetsEverySecret(Kind kind) {
        assertThatThrownBy(() -> new IssuedCredential(
                        "1".repeat(32), kind, "", "lb", Claims.UNLIMITED, "", "", NOW, Optional.empty()))
                .hasMessageContaining("role of a load balancer");
    }

    @ParameterizedTest
    @ValueSource(strings = {"{\"issued\":[],\"revo", "{\"issued\":[],\"revoked\":[\"12?4\"]}"})
    void aDamagedLinePreventsTheStart(String line, @TempDir Path state) throws Exception {
        Path file = Files.createDirectory(state.resolve("cluster")).resolve("credentials.json");
        Files.write(file, List.of("{\"issued\":[],\"revoked\":[]}", line));

        assertThatThrownBy(table(state)::load)
                .isInstanceOf(StartException.class)
                .hasMessageContainingAll(file + " is damaged in line 2", "restore it");
    }

    @Test
    void anInvitationIsForgottenIfTheRecordOfItsUseIsUnreadable(@TempDir Path state) throws Exception {
        String parent = session("1", NOW).parent();
        var invitation = new IssuedCredential(
                parent, Kind.INVITATION, "web", "backend", Claims.UNLIMITED, "0".repeat(16), "", NOW, Optional.of(END));
        Files.write(
                Files.createDirectory(state.resolve("cluster")).resolve("credentials.json"),
                List.of(
                        Json.text(Change.of(invitation)),
                        Json.text(new Change(List.of(session("1", NOW)), Set.of("2".repeat(32))))
                                .replace("SESSION", "PASSKEY")));
        CredentialTable table = table(state);

        table.load();

        assertThat(table.find(parent)).isEmpty();
        assertThat(table.revoked()).containsExactly("2".repeat(32));
    }

    @Test
    void anUnreadableFilePreventsTheStart(@TempDir Path state) throws Exception {
        Path file = Files.createDirectories(state.resolve("cluster/credentials.json"));

        assertThatThrownBy(table(state)::load)
                .isInstanceOf(StartException.class)
                .hasMessageContainingAll(file + " cannot be read", "restore it");
    }
}
