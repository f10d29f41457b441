package io.scrimplb.app.platform.store.credentials;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.ApiToken;
import io.scrimplb.app.platform.admin.ApiTokenKey;
import io.scrimplb.app.platform.cluster.ClusterIdentity;
import io.scrimplb.app.platform.config.ClusterConfig;
import io.scrimplb.app.platform.config.TokenFlags;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.peers.SimulatedNetwork;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.store.credentials.ConsoleSessions.User;
import io.scrimplb.app.platform.store.credentials.CredentialTable.Change;
import io.scrimplb.membership.Applicant;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TrustPort;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.membership.trust.MachineKey;
import io.scrimplb.testing.TestClock;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The credentials that a load balancer accepts, and for how long. */
class AccessControlTest {
    private static final Claims SHOP = new Claims(List.of("shop.test"), TokenFlags.ANY_PORT);
    private static final User OWNER = new User("console", true, "");
    private static final Duration SECOND = Duration.ofSeconds(1);

    @TempDir
    Path directory;

    private final SimulatedNetwork network = new SimulatedNetwork();
    private final ManualWorker worker = new ManualWorker();
    private final TestClock clock = new TestClock();
    private final ClusterSecret firstSecret = ClusterSecret.generate();
    private final Member self = new Member("0".repeat(32), "lb", Role.LOAD_BALANCER, address(1));
    private final Connections connections = new Connections();
    private final List<SavedStates> disks = new ArrayList<>();
    private Roster roster;
    private CredentialStore store;
    private ClusterIdentity identity;
    private AccessControl access;
    private ConsoleSessions sessions;

    /** The other members, with what each has proved when it connected. */
    private static final class Connections implements TrustPort {
        final Map<Member, Proof> proofs = new LinkedHashMap<>();
        BiFunction<Applicant, byte[], CompletableFuture<byte[]>> enrollments =
                (applicant, request) -> new CompletableFuture<>();

        @Override
        public void acceptEnrollments(BiFunction<Applicant, byte[], CompletableFuture<byte[]>> answers) {
            enrollments = answers;
        }

        @Override
        public void onUnknownAuthority(Consumer<InetSocketAddress> listener) {}

        @Override
        public Optional<Proof> proofOf(Member member) {
            return Optional.ofNullable(proofs.get(member));
        }

        @Override
        public List<LockedOut> lockedOut() {
            return List.of();
        }
    }

    /** A member that has connected with a key of its own. */
    private record Machine(Member member, MachineKey key, MemberFacts facts) {}

    @BeforeEach
    void start() throws StartException {
        var config = new ClusterConfig(
                Optional.empty(),
                Optional.empty(),
                "scrimp",
                Optional.of(firstSecret),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                0,
                false);
        identity = ClusterIdentity.of(config, Role.LOAD_BALANCER, Optional.empty());
        store = openStore(self);
        Membership cluster = (Membership) Proxy.newProxyInstance(
                Membership.class.getClassLoader(),
                new Class<?>[] {Membership.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "view" -> view();
                    case "trust" -> Optional.of(connections);
                    case "joined" -> true;
                    default -> throw new UnsupportedOperationException(method.getName());
                });
        access = new AccessControl(store, identity, roster, () -> cluster);
        access.open(new FeatureContext());
        access.start();
        sessions = access.sessions(rule -> Optional.of(Duration.ofHours(12)));
        worker.runDue();
    }

    @AfterEach
    void unlock() {
        disks.forEach(SavedStates::close);
    }

    @Test
    void aLinkWorksForTenMinutes() {
        String first = done(sessions.ticket(OWNER)).text();
        String second = done(sessions.ticket(OWNER)).text();

        clock.advance(Duration.ofMinutes(10).minus(SECOND));
        assertThat(done(sessions.redeem(first, "Firefox"))).isPresent();

        clock.advance(SECOND);
        assertThat(done(sessions.redeem(second, "Firefox"))).isEmpty();
    }

    @Test
    void aLinkThatIsSentTwiceAtOnceLogsInOnce() {
        String link = done(sessions.ticket(OWNER)).text();

        List<CompletableFuture<Optional<ConsoleSessions.Issued>>> logins =
                List.of(sessions.redeem(link, "Firefox"), sessions.redeem(link, "Firefox"));

        assertThat(logins).map(this::done).filteredOn(Optional::isPresent).hasSize(1);
    }

    @Test
    void theSessionOfALinkLastsSevenDays() {
        String link = done(sessions.ticket(OWNER)).text();

        assertLasts(done(sessions.redeem(link, "Firefox")).orElseThrow().text(), Duration.ofDays(7));
    }

    @Test
    void theSessionOfAUserLastsAsLongAsItsRuleSays() {
        User viewer = new User("anna", false, "rule");

        assertLasts(done(sessions.begin(viewer)).orElseThrow().text(), Duration.ofHours(12));
    }

    private void assertLasts(String session, Duration time) {
        assertThat(access.verify(session).orElseThrow().token().expires())
                .isEqualTo(clock.instant().plus(time));

        clock.advance(time.minus(SECOND));
        assertThat(accessOf(session)).isPresent();

        clock.advance(SECOND);
        assertThat(accessOf(session)).isEmpty();
    }

    @Test
    void aSessionCannotBeExchangedForANewOne() {
        String session = done(sessions.begin(OWNER)).orElseThrow().text();

        assertThat(done(sessions.redeem(session, "Firefox"))).isEmpty();
    }

    @Test
    void anInvitationWorksForTheTimeThatWasAskedFor() {
        String id = done(access.invite("web", Role.BACKEND, SHOP, Duration.ofMinutes(30), List.of()))
                .result()
                .id();

        clock.advance(Duration.ofMinutes(30).minus(SECOND));
        assertThat(access.directory().tokens())
                .singleElement()
                .returns(id, IssuedCredential::id)
                .returns(SHOP, IssuedCredential::claims)
                .returns("backend", IssuedCredential::role);

        clock.advance(SECOND);
        assertThat(access.directory().tokens()).isEmpty();
    }

    @Test
    void theSessionOfALinkIsListedByItsDeviceAndThatOfAUserByTheUser() {
        done(sessions.redeem(done(sessions.ticket(OWNER)).text(), "Firefox on Linux"));
        done(sessions.redeem(
                done(sessions.ticket(new User("anna", true, "rule"))).text(), "Safari on Mac"));

        assertThat(access.directory().tokens())
                .extracting(IssuedCredential::name)
                .containsExactlyInAnyOrder("Firefox on Linux", "anna");
    }

    @Test
    void whatIsRevokedByItsIdIsReportedByItsName() {
        done(access.createToken(new ApiToken(
                "ci", Access.READ, Claims.UNLIMITED, clock.instant().plusSeconds(60))));
        String token = access.directory().tokens().get(0).id();
        String unnamed = invite("");

        assertThat(done(access.revoke(token)).result().what()).isEqualTo("ci");
        assertThat(done(access.revoke(unnamed)).result().what()).isEqualTo("invitation " + unnamed.substring(0, 8));
    }

    @Test
    void anInvitationCannotTakeTheNameOfAMachineUntilThatIsRevoked() {
        connect("web", Role.BACKEND, 2, SHOP);
        assertThatThrownBy(() -> invite("Web")).hasMessageContaining("a machine is already named web");
        assertThatThrownBy(() -> invite("lb")).hasMessageContaining("a machine is already named lb");

        assertThat(done(access.revoke("web")).result().freedNames()).containsExactly("web");

        assertThat(invite("web")).isNotEmpty();
    }

    @Test
    void aNameIsNotFreedWhileAnotherMachineHasIt() {
        Machine first = connect("web", Role.BACKEND, 2, SHOP);
        connect("web", Role.BACKEND, 3, SHOP);

        assertThat(done(access.revoke(first.key().id())).result().freedNames()).isEmpty();
    }

    private String invite(String name) {
        return done(access.invite(name, Role.BACKEND, SHOP, Duration.ofMinutes(30), List.of()))
                .result()
                .id();
    }

    @Test
    void aRevokedApiTokenIsRefusedAndTheOthersAreNot() {
        String alice = apiToken("alice", firstSecret);
        String bob = apiToken("bob", firstSecret);
        assertThat(accessOf(alice)).contains(Access.OPERATE);

        done(access.revoke("alice"));

        assertThat(accessOf(alice)).isEmpty();
        assertThat(accessOf(bob)).contains(Access.OPERATE);
    }

    @Test
    void aRetiredSecretSignsNoNewToken() {
        String known = apiToken("alice", firstSecret);
        assertThat(accessOf(known)).isPresent();

        done(access.rotate());

        String forged = apiToken("mallory", firstSecret);
        assertThat(access.register(access.verify(forged).orElseThrow())).isCompletedExceptionally();
        assertThat(accessOf(forged)).isEmpty();
        assertThat(accessOf(known)).isPresent();
    }

    @Test
    void aRevokedJoinTokenIsRefusedAtTheClusterPortAndAnnouncesNothing() {
        JoinToken token = JoinToken.create(
                firstSecret, Role.BACKEND, SHOP, clock.instant().plusSeconds(60));
        var facts = new MemberFacts(SHOP, Optional.empty(), token.credential());
        done(access.register(token, "web"));
        assertThat(access.admits(facts)).isTrue();

        assertThat(done(access.revoke("web")).result().rotated()).isFalse();

        assertThat(access.admits(facts)).isFalse();
        assertThat(identity.credentials().orElseThrow().isRevoked(token.credential()))
                .isTrue();
    }

    @Test
    void aRevokedHolderOfTheSecretGetsNoNewOneAndNeitherDoesAnotherProcessOfItsMachine() {
        Machine revoked = connect("bad", Role.BACKEND, 2);
        Machine neighbour = connect("neighbour", Role.BACKEND, 2);
        Machine honest = connect("good", Role.BACKEND, 3);

        assertThat(done(access.revoke("bad")).result().rotated()).isTrue();

        String next = identity.secret().orElseThrow().reveal();
        assertThat(next).isNotEqualTo(firstSecret.reveal());
        for (Machine machine : List.of(revoked, neighbour)) {
            assertThat(done(renew(machine))).contains("refused").doesNotContain(next);
            assertThat(access.admits(machine.facts())).isFalse();
        }
        assertThat(done(renew(honest))).contains(next);
        assertThat(access.admits(honest.facts())).isTrue();
    }

    @Test
    void aRevokedHolderOfTheSecretAnnouncesNothingEvenBeforeTheSecretIsReplaced() {
        Machine revoked = connect("bad", Role.BACKEND, 2);
        assertThat(access.admits(revoked.facts())).isTrue();

        done(store.write(revocationOf(revoked.key().id())));

        assertThat(access.admits(revoked.facts())).isFalse();
    }

    @Test
    void whatAnUnlistedHolderOfARetiredSecretHasAnnouncedCountsOnlyWhileItIsConnectedWithTheNewOne() {
        Machine renewed = connect("renewed", Role.LOAD_BALANCER, 2);
        Machine stale = connect("stale", Role.LOAD_BALANCER, 3);
        done(access.rotate());

        var current = new CredentialRef(
                renewed.key().id(), identity.secret().orElseThrow().fingerprint());
        connections.proofs.put(renewed.member(), new TrustPort.Proof(current, Claims.UNLIMITED));

        assertThat(access.admits(renewed.facts())).isTrue();
        assertThat(access.admits(stale.facts())).isFalse();
    }

    @Test
    void aListedTokenEndsWithASecretThatIsReplacedByHand() {
        JoinToken token = JoinToken.create(
                firstSecret, Role.BACKEND, SHOP, clock.instant().plusSeconds(60));
        done(access.register(token, "web"));

        var ofOtherSecret = new CredentialRef(
                token.credential().id(), ClusterSecret.generate().fingerprint());

        assertThat(access.admits(new MemberFacts(SHOP, Optional.empty(), ofOtherSecret)))
                .isFalse();
    }

    @Test
    void aRotationGivesTheSecretToNoBackendThatHasOnlyAToken() {
        Machine limited = connect("web", Role.BACKEND, 2, SHOP);

        done(access.rotate());

        assertThat(done(renew(limited))).contains("refused").doesNotContain("scrimp-secret");
    }

    @Test
    void aBackendHasTenMinutesToFetchTheNextSecret() {
        Machine backend = connect("web", Role.BACKEND, 2);
        done(access.rotate());

        clock.advance(Duration.ofMinutes(10).minus(SECOND));
        assertThat(done(renew(backend))).contains("scrimp-secret");

        clock.advance(SECOND);
        assertThat(done(renew(backend))).contains("refused").doesNotContain("scrimp-secret");
    }

    @Test
    void aRevokedLoadBalancerCannotChangeTheList() {
        Machine other = connect("other", Role.LOAD_BALANCER, 2);
        CredentialStore its = openStore(other.member());
        done(its.write(revocationOf("1".repeat(32))));
        assertThat(store.table().revoked()).containsExactly("1".repeat(32));

        done(store.write(revocationOf(other.key().id())));

        assertCannotChangeTheList(its);
    }

    @Test
    void aLoadBalancerThatHasOnlyARetiredSecretCannotChangeTheList() {
        CredentialStore its = openStore(connect("other", Role.LOAD_BALANCER, 2).member());

        done(access.rotate());

        assertCannotChangeTheList(its);
    }

    private void assertCannotChangeTheList(CredentialStore its) {
        var unused = its.write(revocationOf(identity.machineId()));
        worker.advance(Duration.ofMinutes(1));

        assertThat(store.table().revoked()).doesNotContain(identity.machineId());
    }

    @Test
    void aLoadBalancerThatLearnsOfItsRevocationHandsOutNothing() {
        Machine backend = connect("web", Role.BACKEND, 2);
        done(access.rotate());

        done(store.write(revocationOf(identity.machineId())));

        assertThat(renew(backend)).isNotDone();
        assertThatThrownBy(() -> done(access.invite("lb", Role.LOAD_BALANCER, SHOP, SECOND, List.of())))
                .hasMessageContaining("this load balancer was revoked");
    }

    private CredentialStore openStore(Member member) {
        Peers peers = new Peers();
        var files = new SavedStates(new StateDirectory(directory.resolve(member.name())), name -> worker);
        disks.add(files);
        roster = new Roster(peers, files, worker, clock);
        var opened = new CredentialStore(peers, roster, files, worker, clock);
        roster.open();
        assertThatNoException().isThrownBy(() -> opened.open(new FeatureContext()));
        network.join(member, peers);
        worker.runDue();
        return opened;
    }

    private ClusterView view() {
        List<Member> members = new ArrayList<>(List.of(self));
        members.addAll(connections.proofs.keySet());
        return new ClusterView(self, members, Set.of());
    }

    private static InetSocketAddress address(int host) {
        return new InetSocketAddress("192.0.2." + host, 9999);
    }

    private Machine connect(String name, Role role, int host) {
        return connect(name, role, host, Claims.UNLIMITED);
    }

    private Machine connect(String name, Role role, int host, Claims claims) {
        MachineKey key = MachineKey.generate();
        Member member = new Member(key.id(), name, role, address(host));
        var credential = new CredentialRef(key.id(), firstSecret.fingerprint());
        connections.proofs.put(member, new TrustPort.Proof(credential, claims));
        return new Machine(member, key, new MemberFacts(claims, Optional.empty(), credential));
    }

    /** Asks for a new credential, as a backend does after a rotation. */
    private CompletableFuture<String> renew(Machine machine) {
        String request = "{\"role\":\"backend\",\"key\":\"" + machine.key().publicKey() + "\"}";
        var answer = connections.enrollments.apply(
                new Applicant(machine.key().publicKey(), Optional.empty()), request.getBytes(StandardCharsets.UTF_8));
        worker.runDue();
        return answer.thenApply(bytes -> new String(bytes, StandardCharsets.UTF_8));
    }

    private static Change revocationOf(String id) {
        return new Change(List.of(), Set.of(id));
    }

    private String apiToken(String name, ClusterSecret secret) {
        return ApiTokenKey.of(secret)
                .sign(new ApiToken(
                        name, Access.OPERATE, Claims.UNLIMITED, clock.instant().plusSeconds(60)));
    }

    private Optional<Access> accessOf(String token) {
        Optional<Access> granted = access.verify(token).flatMap(access::access);
        worker.runDue();
        return granted;
    }

    private <T> T done(CompletableFuture<T> pending) {
        worker.runDue();
        assertThat(pending).isDone();
        return pending.join();
    }
}
