package io.scrimplb.app.platform.store.credentials;

import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.cluster.ClusterIdentity;
import io.scrimplb.app.platform.cluster.Enrollment;
import io.scrimplb.app.platform.store.credentials.AccessControl.RefusedException;
import io.scrimplb.app.platform.store.credentials.IssuedCredential.Kind;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.TrustPort;
import io.scrimplb.membership.trust.ClusterSecret;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Determines who currently has access to the cluster, by combining the credential table with the credentials that
 * connected members have presented. Thread-safe and non-blocking.
 */
public final class CredentialDirectory {
    /** Number of digits in the abbreviated ids that commands display and accept. */
    public static final int SHORT_ID = 8;

    private final CredentialStore store;
    private final CredentialTable table;
    private final ClusterIdentity identity;
    private final Supplier<Membership> cluster;

    /** Maps the ID of a console access rule to its session lifetime. Returns empty for an unknown rule. */
    private volatile Function<String, Optional<Duration>> rules = rule -> Optional.empty();

    CredentialDirectory(CredentialStore store, ClusterIdentity identity, Supplier<Membership> cluster) {
        this.store = store;
        this.table = store.table();
        this.identity = identity;
        this.cluster = cluster;
    }

    /**
     * Returns whether a credential is signed by this cluster and has not been revoked.
     *
     * <p>After the cluster secret is replaced, anyone who knows the old secret can still sign with it. We therefore
     * accept the old signature only on credentials that we already know.
     */
    boolean isValid(CredentialRef credential) {
        return !table.isRevoked(credential.id())
                && (isOf(identity.accepted(), credential.authority())
                        || (isOf(identity.secrets(), credential.authority()) && table.lists(credential.id())));
    }

    void useRules(Function<String, Optional<Duration>> present) {
        rules = present;
    }

    /**
     * Returns the console session lifetime for an access rule, or empty if the rule is no longer configured.
     *
     * @param rule the ID of the rule that allowed the login; empty if the user logged in with {@code scrimp console}
     */
    Optional<Duration> sessionTime(String rule) {
        return rule.isEmpty() ? Optional.of(ConsoleSessions.SESSION_TIME) : rules.apply(rule);
    }

    /** Returns whether a credential is an active console session or a still usable login ticket. */
    boolean isLive(IssuedCredential credential) {
        return (credential.kind() == Kind.SESSION
                        || (credential.kind() == Kind.TICKET
                                && table.machinesOf(credential.id()).isEmpty()))
                && !credential.isExpired(store.now())
                && isValid(new CredentialRef(credential.id(), credential.authority()))
                && sessionTime(credential.rule()).isPresent();
    }

    static boolean isOf(List<ClusterSecret> secrets, String authority) {
        return secrets.stream().anyMatch(secret -> secret.fingerprint().equals(authority));
    }

    private Stream<IssuedCredential> valid() {
        return table.all().stream()
                .filter(credential -> isValid(new CredentialRef(credential.credential(), credential.authority())));
    }

    /**
     * Returns the valid invitations, login tickets, sessions and tokens, oldest first. An expired join token stays
     * listed while its machines still have access.
     */
    public List<IssuedCredential> tokens() {
        Instant now = store.now();
        return valid().filter(credential -> switch (credential.kind()) {
                    case INVITATION ->
                        !credential.isExpired(now)
                                && table.machinesOf(credential.id()).isEmpty();
                    case JOIN_TOKEN ->
                        !credential.isExpired(now)
                                || !table.machinesOf(credential.id()).isEmpty();
                    case API_TOKEN -> !credential.isExpired(now);
                    case TICKET, SESSION -> isLive(credential);
                    default -> false;
                })
                .toList();
    }

    /** Returns whether the credential of any backend is on record. This is much cheaper than {@link #members}. */
    public boolean knowsBackends() {
        return table.all().stream().anyMatch(credential -> credential.role().equals(IssuedCredential.BACKEND));
    }

    /** Lists the current cluster members. Also lists absent machines if they are allowed to rejoin. */
    public List<MemberListing> members() {
        Membership joined = cluster.get();
        ClusterView view = joined.view();
        List<MemberListing> all = new ArrayList<>();
        for (Member member : view.members().isEmpty() ? List.of(view.self()) : view.members()) {
            Optional<TrustPort.Proof> proof = joined.trust()
                    .flatMap(port -> member.equals(view.self())
                            ? Optional.of(new TrustPort.Proof(
                                    new CredentialRef(identity.machineId(), presentAuthority()), Claims.UNLIMITED))
                            : port.proofOf(member));
            // Skip a member that was just revoked. It stays in the view briefly after being disconnected.
            if (proof.isPresent()
                    ? !table.isRevoked(proof.get().credential().id())
                    : joined.trust().isEmpty()) {
                all.add(listing(member, proof));
            }
        }
        Instant now = store.now();
        List<MemberListing> present = List.copyOf(all);
        table.all().stream()
                .filter(credential -> credential.isMachine()
                        && credential.counts(identity.secrets(), now)
                        && !table.isRevoked(credential.credential()))
                .map(credential -> new MemberListing(
                        credential.name(),
                        credential.role(),
                        credential.credential(),
                        joinedBy(credential.credential(), credential.claims()),
                        credential.claims(),
                        Optional.empty(),
                        false))
                .filter(away -> present.stream()
                        .noneMatch(here -> here.credential().equals(away.credential())
                                && (here.name().equals(away.name())
                                        || !away.joinedBy().equals("token"))))
                .distinct()
                .forEach(all::add);
        return all;
    }

    private MemberListing listing(Member member, Optional<TrustPort.Proof> proof) {
        CredentialRef credential = proof.map(TrustPort.Proof::credential).orElse(CredentialRef.NONE);
        Claims claims = proof.map(TrustPort.Proof::claims).orElse(Claims.UNLIMITED);
        // Show the name recorded at enrollment instead of the name that the machine reports now, which it could change
        // at will.
        String name = table.find(credential.id())
                .filter(issued ->
                        issued.kind() == Kind.MACHINE && !issued.parent().isEmpty())
                .map(IssuedCredential::name)
                .orElse(Enrollment.machineName(member.name()));
        return new MemberListing(
                name,
                IssuedCredential.label(member.role()),
                credential.id(),
                proof.isEmpty() ? "" : joinedBy(credential.id(), claims),
                claims,
                Optional.of(member),
                proof.isEmpty() || credential.authority().equals(presentAuthority()));
    }

    private String joinedBy(String credential, Claims claims) {
        Optional<IssuedCredential> machine = table.find(credential).filter(issued -> issued.kind() == Kind.MACHINE);
        if (claims.unlimited()) {
            return machine.filter(issued -> !issued.parent().isEmpty()).isPresent() ? "invitation" : "secret";
        }
        return machine.map(issued -> issued.role().equals(IssuedCredential.BACKEND) ? "invitation" : "its lb")
                .orElse("token");
    }

    private String presentAuthority() {
        return identity.secret().orElseThrow().fingerprint();
    }

    /**
     * Finds the credential that the user wants to revoke, given a name or the start of an ID.
     *
     * <p>A hostile machine could name itself after another credential to make the command ambiguous. Names that
     * machines chose themselves are therefore tried last.
     */
    String idOf(String name, List<MemberListing> members) {
        Map<String, String> byId = new TreeMap<>();
        Map<String, String> byName = new TreeMap<>();
        Map<String, String> byChosenName = new TreeMap<>();
        Predicate<String> isId = id -> name.length() >= SHORT_ID && id.startsWith(name);
        for (IssuedCredential issued : tokens()) {
            if (isId.test(issued.id()) || issued.name().equals(name)) {
                (isId.test(issued.id()) ? byId : byName)
                        .put(issued.id(), issued.kind() == Kind.INVITATION ? "invitation" : "token");
            }
        }
        for (MemberListing listing : members) {
            if (isId.test(listing.credential()) || listing.isCalled(name)) {
                (isId.test(listing.credential()) ? byId : listing.joinedBy().equals("token") ? byChosenName : byName)
                        .putIfAbsent(
                                listing.credential(),
                                listing.role() + (listing.present().isPresent() ? "" : ", away"));
            }
        }
        Map<String, String> found = Stream.of(byId, byName, byChosenName)
                .filter(tier -> !tier.isEmpty())
                .findFirst()
                .orElseThrow(() -> new RefusedException("no machine, invitation or token is named "
                        + QuotedText.quote(name) + "; 'scrimp members' and 'scrimp token list' show the active ones"));
        if (found.size() > 1) {
            throw new RefusedException(found.size() + " machines, invitations or tokens are named " + name
                    + "; revoke one by its id: "
                    + found.entrySet().stream()
                            .map(entry -> entry.getKey().substring(0, SHORT_ID) + " (" + entry.getValue() + ")")
                            .collect(Collectors.joining(", ")));
        }
        String id = found.keySet().iterator().next();
        if (byId.isEmpty()
                && byName.isEmpty()
                && members.stream()
                        .anyMatch(listing -> listing.credential().equals(id)
                                && listing.present().isPresent()
                                && !listing.isCalled(name))) {
            throw new RefusedException(
                    name + " joined with a token that other members also use, and could use that token to rejoin; run"
                            + " 'scrimp revoke " + QuotedText.forShell(id.substring(0, SHORT_ID))
                            + "' to revoke the token and all members that use it");
        }
        return id;
    }

    /**
     * Returns whether a connected member's credential is still valid. A credential becomes invalid when it is revoked
     * or its signing secret is retired. Always true in a cluster without a secret.
     */
    public boolean isCurrent(Member member) {
        return cluster.get()
                .trust()
                .map(port -> port.proofOf(member)
                        .map(TrustPort.Proof::credential)
                        .filter(shown -> !table.isRevoked(shown.id()) && isOf(identity.accepted(), shown.authority()))
                        .isPresent())
                .orElse(true);
    }

    /**
     * Returns whether a member that joined with the cluster secret may still announce applications. Its credential must
     * not be revoked. If that secret has since been replaced, the member must also be one that we already know.
     */
    boolean admitsHolder(CredentialRef credential) {
        boolean rotated =
                !isOf(identity.accepted(), credential.authority()) && isOf(identity.secrets(), credential.authority());
        return !table.isRevoked(credential.id())
                && (!rotated || table.lists(credential.id()) || isConnected(credential.id()));
    }

    /**
     * Returns whether a machine is currently connected with this credential. The credential must be signed by an
     * authority that we still accept.
     */
    private boolean isConnected(String credential) {
        Membership joined = cluster.get();
        return joined.view().members().stream()
                .flatMap(member -> joined.trust().flatMap(port -> port.proofOf(member)).stream())
                .anyMatch(proof -> proof.credential().id().equals(credential)
                        && isOf(identity.accepted(), proof.credential().authority()));
    }
}
