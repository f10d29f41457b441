package io.scrimplb.app.platform.store.credentials;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.platform.config.TokenFlags;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.peers.SimulatedNetwork;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.store.credentials.CredentialTable.Change;
import io.scrimplb.app.platform.store.credentials.IssuedCredential.Kind;
import io.scrimplb.io.KebabCase;
import io.scrimplb.membership.Applicant;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.MachineKey;
import io.scrimplb.testing.TestClock;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Two load balancers on the simulated network. */
class EnrollmentTest {
    private static final Claims SHOP = new Claims(List.of("shop.test"), TokenFlags.ANY_PORT);

    @TempDir
    Path directory;

    private final SimulatedNetwork network = new SimulatedNetwork();
    private final ManualWorker worker = new ManualWorker();
    private final TestClock clock = new TestClock();
    private final List<ClusterSecret> secrets = new ArrayList<>(List.of(ClusterSecret.generate()));
    private Balancer lb1;
    private Balancer lb2;

    private final class Balancer {
        final FeatureContext context = new FeatureContext();
        final SavedStates files;
        final CredentialStore store;
        final EnrollmentService service;

        Balancer(String id) {
            Peers peers = new Peers();
            files = new SavedStates(new StateDirectory(directory.resolve(id)), name -> worker);
            Roster roster = new Roster(peers, files, worker, clock);
            store = new CredentialStore(peers, roster, files, worker, clock);
            service = new EnrollmentService(store, () -> secrets, "scrimp");
            roster.open();
            assertThatNoException().isThrownBy(() -> store.open(context));
            network.join(id, peers);
            worker.runDue();
        }

        MachineKey issue(Kind kind, String role) {
            return issue(kind, role, "");
        }

        MachineKey issue(Kind kind, String role, String name) {
            MachineKey key = MachineKey.generate();
            write(Change.of(new IssuedCredential(
                    key.id(),
                    kind,
                    name,
                    role,
                    role.equals("lb") ? Claims.UNLIMITED : SHOP,
                    secrets.get(secrets.size() - 1).fingerprint(),
                    "",
                    clock.instant(),
                    Optional.of(clock.instant().plus(Duration.ofHours(1))))));
            return key;
        }

        void write(Change change) {
            var unused = store.write(change);
            worker.runDue();
        }

        /** The answer to somebody who has proved a key, and shows no valid certificate. */
        String ask(MachineKey proved, MachineKey machine, Role role) {
            String request = JsonNodeFactory.instance
                    .objectNode()
                    .put("role", KebabCase.of(role))
                    .put("host", "web\u001b1")
                    .put("key", machine.publicKey())
                    .put("proof", machine.proofFor(proved.id()))
                    .toString();
            return ask(proved, request);
        }

        String ask(MachineKey proved, String request) {
            var answer = service.answer(
                    new Applicant(proved.publicKey(), Optional.empty()), request.getBytes(StandardCharsets.UTF_8));
            worker.runDue();
            return new String(answer.getNow(new byte[0]), StandardCharsets.UTF_8);
        }

        String enroll(MachineKey proved, MachineKey machine) {
            return ask(proved, machine, Role.BACKEND);
        }
    }

    @BeforeEach
    void start() {
        lb1 = new Balancer("one");
        lb2 = new Balancer("two");
    }

    @AfterEach
    void unlock() {
        lb1.files.close();
        lb2.files.close();
    }

    @Test
    void anInvitationIsGoodForOneMachineAtAnyLoadBalancerAndThatMayAskAgain() {
        MachineKey invitation = lb1.issue(Kind.INVITATION, "backend");
        MachineKey machine = MachineKey.generate();

        assertThat(lb2.enroll(invitation, machine)).contains("certificate").doesNotContain("scrimp-secret");
        assertThat(lb1.enroll(invitation, machine)).contains("certificate");
        assertThat(lb1.enroll(invitation, MachineKey.generate())).contains("was already used by web_1");
    }

    @Test
    void twoInvitationsWithOneNameAdmitMachinesWithDifferentNames() {
        MachineKey first = lb1.issue(Kind.INVITATION, "backend", "web");
        MachineKey second = lb1.issue(Kind.INVITATION, "backend", "web");
        MachineKey late = MachineKey.generate();

        assertThat(lb1.enroll(first, MachineKey.generate())).contains("\"web\"");
        assertThat(lb2.enroll(second, late)).contains("\"web-2\"");
        assertThat(lb1.enroll(second, late)).contains("\"web-2\"");
    }

    @Test
    void ofTwoMachinesThatUseOneInvitationInAPartitionTheFirstStays() {
        MachineKey invitation = lb1.issue(Kind.INVITATION, "backend");
        MachineKey first = MachineKey.generate();
        MachineKey second = MachineKey.generate();
        network.partition("one");
        lb2.enroll(invitation, first);
        clock.advance(Duration.ofSeconds(1));
        assertThat(lb1.enroll(invitation, second)).contains("certificate");

        network.partition();
        worker.runDue();

        for (Balancer balancer : List.of(lb1, lb2)) {
            assertThat(balancer.store.table().revoked()).containsExactly(second.id());
        }
    }

    @Test
    void aLoadBalancerThatStartsHasCaughtUpOnlyWhenItKnowsWhoIsRevoked() {
        MachineKey machine = MachineKey.generate();
        lb1.write(new Change(List.of(), Set.of(machine.id())));
        network.lose(message -> true);
        Balancer late = new Balancer("late");
        worker.advance(Duration.ofSeconds(1));
        assertThat(late.context.isCaughtUp()).isFalse();
        assertThat(lb1.context.isCaughtUp()).isTrue();

        network.lose(message -> false);
        worker.advance(Duration.ofMillis(250));

        assertThat(late.store.table().isRevoked(machine.id())).isTrue();
        assertThat(late.context.isCaughtUp()).isTrue();
        late.files.close();
    }

    @Test
    void theAnswerOfALoadBalancerThatHasMissedTheRevocationTooIsNotEnough() {
        assertCatchesUpOnlyAfterTheLossOf(message -> message.from().equals("one"));
    }

    @Test
    void anAnswerWhoseRevocationsWereLostIsNotEnough() {
        assertCatchesUpOnlyAfterTheLossOf(
                message -> message.from().equals("one") && !message.topic().startsWith("credentials-digest"));
    }

    private void assertCatchesUpOnlyAfterTheLossOf(Predicate<SimulatedNetwork.Message> lost) {
        MachineKey machine = MachineKey.generate();
        network.lose(lost);
        lb1.write(new Change(List.of(), Set.of(machine.id())));
        Balancer late = new Balancer("late");
        worker.advance(Duration.ofSeconds(3));
        assertThat(late.context.isCaughtUp()).isFalse();

        network.lose(message -> false);
        worker.advance(Duration.ofMillis(250));

        assertThat(late.store.table().isRevoked(machine.id())).isTrue();
        assertThat(late.context.isCaughtUp()).isTrue();
        late.files.close();
    }

    @Test
    void aLoadBalancerThatGetsNoAnswerServesWhatItHasAfterFiveSeconds() {
        network.lose(message -> true);
        Balancer late = new Balancer("late");

        worker.advance(Duration.ofSeconds(5));

        assertThat(late.context.isCaughtUp()).isTrue();
        late.files.close();
    }

    @Test
    void aRevocationReachesALoadBalancerThatMissedItAndOutlivesARestart() {
        MachineKey machine = MachineKey.generate();
        lb1.enroll(lb1.issue(Kind.INVITATION, "backend"), machine);
        network.lose(message -> true);
        lb1.write(new Change(List.of(), Set.of(machine.id())));
        worker.advance(Duration.ofSeconds(3));
        assertThat(lb2.store.table().isRevoked(machine.id())).isFalse();

        network.lose(message -> false);
        worker.advance(CredentialTable.DEFINITION.interval());
        network.leave("one");
        network.leave("two");
        lb2.files.close();

        assertThat(CredentialTable.DEFINITION
                        .codec()
                        .encoder()
                        .apply(new Change(
                                        lb2.store.table().all(),
                                        lb2.store.table().revoked())
                                .entries()))
                .contains(machine.id());
        var restarted = new CredentialStore(
                new Peers(), new Roster(new Peers(), lb2.files, worker, clock), lb2.files, new ManualWorker(), clock);
        assertThatNoException().isThrownBy(() -> restarted.open(new FeatureContext()));
        assertThat(restarted.table().isRevoked(machine.id())).isTrue();
    }

    @Test
    void anExpiredInvitationIsRefusedWithBothTimes() {
        MachineKey invitation = lb1.issue(Kind.INVITATION, "backend");
        clock.advance(Duration.ofHours(2));

        assertThat(lb1.enroll(invitation, MachineKey.generate()))
                .contains(
                        "expired at",
                        "the clock of the load balancer shows "
                                + clock.instant().truncatedTo(ChronoUnit.SECONDS));
    }

    @Test
    void anInvitationWorksUntilTheSecondOfItsEnd() {
        MachineKey first = lb1.issue(Kind.INVITATION, "backend");
        MachineKey second = lb1.issue(Kind.INVITATION, "backend");

        clock.advance(Duration.ofHours(1).minusSeconds(1));
        assertThat(lb1.enroll(first, MachineKey.generate())).contains("certificate");

        clock.advance(Duration.ofSeconds(1));
        assertThat(lb1.enroll(second, MachineKey.generate())).contains("expired at");
    }

    @ParameterizedTest
    @CsvSource({"backend, BACKEND", "lb, LOAD_BALANCER"})
    void aRevokedMachineGetsNothingWithItsKeyOrItsInvitation(String label, Role role) {
        MachineKey invitation = lb1.issue(Kind.INVITATION, label);
        MachineKey machine = MachineKey.generate();
        lb1.ask(invitation, machine, role);

        lb1.write(new Change(List.of(), Set.of(machine.id())));

        for (MachineKey proved : List.of(machine, invitation)) {
            assertThat(lb2.ask(proved, machine, role)).startsWith("{\"refused\"");
        }
    }

    @Test
    void aRevokedTokenNeitherEnrollsNorRenewsAMachine() {
        MachineKey token = lb1.issue(Kind.JOIN_TOKEN, "backend");
        MachineKey machine = MachineKey.generate();
        lb1.enroll(token, machine);
        assertThat(lb1.enroll(machine, machine)).contains("certificate");

        lb1.write(new Change(List.of(), Set.of(token.id())));

        assertThat(lb1.enroll(token, MachineKey.generate())).contains("the token was revoked");
        assertThat(lb1.enroll(machine, machine)).contains("the token was revoked");
    }

    @Test
    void neitherARevokedKeyNorThatOfTheInvitationBecomesTheKeyOfAMachine() {
        MachineKey invitation = lb1.issue(Kind.INVITATION, "backend");
        MachineKey revoked = MachineKey.generate();
        lb1.write(new Change(List.of(), Set.of(revoked.id())));

        assertThat(lb1.enroll(invitation, revoked)).contains("is already in use");
        assertThat(lb1.enroll(invitation, invitation)).contains("is already in use");
    }

    @Test
    void aMachineThatUsesARevokedInvitationInAPartitionIsRevokedWhenItHeals() {
        MachineKey invitation = lb1.issue(Kind.INVITATION, "backend");
        MachineKey machine = MachineKey.generate();
        network.partition("one");
        lb1.write(new Change(List.of(), Set.of(invitation.id())));
        assertThat(lb2.enroll(invitation, machine)).contains("certificate");

        network.partition();
        worker.runDue();

        assertThat(List.of(lb1, lb2))
                .allMatch(balancer -> balancer.store.table().isRevoked(machine.id()));
    }

    @Test
    void aBackendLearnsWhichLoadBalancersAreRevoked() {
        MachineKey revoked = MachineKey.generate();
        MachineKey valid = MachineKey.generate();
        for (MachineKey key : List.of(revoked, valid)) {
            lb1.ask(lb1.issue(Kind.INVITATION, "lb"), key, Role.LOAD_BALANCER);
        }
        lb1.write(new Change(List.of(), Set.of(revoked.id())));

        assertThat(lb1.enroll(lb1.issue(Kind.INVITATION, "backend"), MachineKey.generate()))
                .contains(revoked.id())
                .doesNotContain(valid.id());
    }

    @Test
    void aMachineThatCannotBeSavedGetsNoCredential() throws IOException {
        MachineKey invitation = lb1.issue(Kind.INVITATION, "backend");
        network.leave("two");
        // No file can be created with this name, as on a full disk.
        Files.createDirectories(lb1.files.path("credentials.json.new").resolve("in the way"));

        assertThat(lb1.enroll(invitation, MachineKey.generate())).contains("cannot save its list of machines");
    }

    @Test
    void theMachineOfATokenIsForgotten52DaysAfterItsLastRenewal() {
        MachineKey machine = MachineKey.generate();
        lb1.enroll(lb1.issue(Kind.JOIN_TOKEN, "backend"), machine);
        clock.advance(Duration.ofDays(2));
        lb1.enroll(machine, machine);

        clock.advance(Duration.ofDays(52).minusSeconds(1));
        worker.advance(CredentialTable.DEFINITION.interval());
        assertThat(lb1.store.table().find(machine.id())).isPresent();

        clock.advance(Duration.ofSeconds(1));
        worker.advance(CredentialTable.DEFINITION.interval());
        assertThat(lb1.enroll(machine, machine)).contains("has no record of");
    }

    @Test
    void onlyALoadBalancerGetsTheSecret() {
        MachineKey forBackend = lb1.issue(Kind.INVITATION, "backend");
        MachineKey machine = MachineKey.generate();

        assertThat(lb1.ask(forBackend, machine, Role.LOAD_BALANCER)).contains("is for 'scrimp backend'");
        assertThat(lb1.enroll(forBackend, machine)).contains("certificate");
        assertThat(lb1.ask(machine, machine, Role.LOAD_BALANCER))
                .contains("refused")
                .doesNotContain("scrimp-secret");
        assertThat(lb1.ask(lb1.issue(Kind.INVITATION, "lb"), MachineKey.generate(), Role.LOAD_BALANCER))
                .contains(secrets.get(0).reveal());
    }

    @Test
    void aMachineRenewsAfterRotationsButNotAfterTheSecretWasReplacedByHand() {
        MachineKey machine = MachineKey.generate();
        lb1.enroll(lb1.issue(Kind.INVITATION, "backend"), machine);
        clock.advance(Duration.ofDays(400));
        secrets.add(ClusterSecret.generate());
        assertThat(lb1.enroll(machine, machine)).contains("certificate");

        secrets.remove(0);
        assertThat(lb1.enroll(machine, machine)).contains("has no record of");
    }

    @Test
    void nobodyTakesOverTheLineOfAnotherMachineOrGetsAnythingWithAnUnknownKey() {
        MachineKey victim = MachineKey.generate();
        lb1.enroll(lb1.issue(Kind.INVITATION, "backend"), victim);

        assertThat(lb1.enroll(lb1.issue(Kind.JOIN_TOKEN, "backend"), victim)).contains("is already in use");
        assertThat(lb1.enroll(MachineKey.generate(), victim)).contains("has no record of");
        assertThat(lb1.ask(victim, "[")).contains("cannot read the request");
        assertThat(lb1.ask(victim, "{\"role\":\"backend\",\"key\":\"AAAA\"}")).contains("cannot read the request");
    }

    @Test
    void aUsedInvitationAndThePublicKeyOfItsMachineGiveNothing() {
        MachineKey invitation = lb1.issue(Kind.INVITATION, "lb");
        MachineKey machine = MachineKey.generate();
        lb1.ask(invitation, machine, Role.LOAD_BALANCER);

        for (String proof : List.of("", invitation.proofFor(invitation.id()), machine.proofFor(machine.id()))) {
            ObjectNode request = JsonNodeFactory.instance
                    .objectNode()
                    .put("role", "load-balancer")
                    .put("key", machine.publicKey());
            assertThat(lb1.ask(invitation, request.put("proof", proof).toString()))
                    .contains("does not prove");
        }
    }

    @Test
    void aProcessFetchesOnlyTheNextSecretAndOnlyInTime() {
        MachineKey process = lb1.issue(Kind.PROCESS, "backend");
        assertThat(lb1.enroll(process, process)).contains("refused");

        secrets.add(ClusterSecret.generate());
        assertThat(lb1.enroll(process, process)).contains(secrets.get(1).reveal());
        MachineKey late = lb1.issue(Kind.PROCESS, "backend");

        secrets.add(ClusterSecret.generate());
        assertThat(lb1.enroll(process, process)).contains("refused");
        clock.advance(Duration.ofHours(1));
        assertThat(lb1.enroll(late, late)).contains("refused");
    }

    @Test
    void theMachinesOfTokensAreLimitedAndLeaveTheListWhenTheyNoLongerRenew() {
        MachineKey token = lb1.issue(Kind.JOIN_TOKEN, "backend");
        fill(token.id(), EnrollmentService.MAX_MACHINES_OF_TOKEN);
        assertThat(lb1.enroll(token, MachineKey.generate())).contains("too many machines");
        assertThat(lb1.enroll(lb1.issue(Kind.JOIN_TOKEN, "backend"), MachineKey.generate()))
                .contains("certificate");

        fill("0".repeat(32), EnrollmentService.MAX_TOKEN_MACHINES);
        assertThat(lb1.enroll(lb1.issue(Kind.JOIN_TOKEN, "backend"), MachineKey.generate()))
                .contains("too many machines");
        MachineKey invited = MachineKey.generate();
        assertThat(lb1.enroll(lb1.issue(Kind.INVITATION, "backend"), invited)).contains("certificate");

        fill("0".repeat(32), 2 * CredentialTable.MAX_ENTRIES);
        assertThat(lb2.store.table().all()).hasSizeLessThanOrEqualTo(2 * CredentialTable.MAX_ENTRIES);
        lb1.write(new Change(List.of(), Set.of(token.id())));
        assertThat(lb2.store.table().isRevoked(token.id()))
                .as("a full list takes a revocation")
                .isTrue();

        clock.advance(EnrollmentService.TOKEN_MACHINE_LIFE.plus(CredentialTable.KEEP_EXPIRED));
        worker.advance(CredentialTable.DEFINITION.interval());
        assertThat(lb2.store.table().all()).extracting(IssuedCredential::id).containsExactly(invited.id());
    }

    private void fill(String token, int machines) {
        String authority = secrets.get(0).fingerprint();
        lb1.write(new Change(
                Stream.generate(() -> new IssuedCredential(
                                UUID.randomUUID().toString().replace("-", ""),
                                Kind.TOKEN_MACHINE,
                                "web",
                                "backend",
                                SHOP,
                                authority,
                                token,
                                clock.instant(),
                                Optional.of(clock.instant().plus(EnrollmentService.TOKEN_MACHINE_LIFE))))
                        .limit(machines)
                        .toList(),
                Set.of()));
        worker.advance(CredentialTable.DEFINITION.interval());
    }
}
