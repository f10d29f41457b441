package io.scrimplb.app.platform.store.credentials;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.cluster.ClusterIdentity;
import io.scrimplb.app.platform.cluster.Enrollment;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.process.PlatformProblem;
import io.scrimplb.app.platform.process.Problems;
import io.scrimplb.membership.TrustPort;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Reports machines that cannot join, invited machines that remain absent, and tokens that expire soon. Thread-safe. */
public final class CredentialProblems implements Feature {
    /**
     * How long to wait before reporting a disconnected machine. The delay is long enough for a reboot. Application
     * outages are reported separately and much sooner.
     */
    static final Duration AWAY_AFTER = Duration.ofMinutes(2);

    /** The credential table rarely changes, so only every fifth periodic check reads it. */
    private static final int CHECKS_PER_READING = 5;

    /**
     * Limits expiry warnings to the last 1/5 of a token's lifetime. Otherwise a short-lived token would cause a warning
     * soon after its creation.
     */
    private static final int NEAR_PART = 5;

    private final CredentialDirectory directory;
    private final Supplier<Optional<TrustPort>> trust;
    private final Clock clock;
    private final Problems away = new Problems();
    private final Problems ending = new Problems();
    private int checks;

    /**
     * Creates the feature.
     *
     * @param trust provides information about rejected machines. Empty before startup, or if the cluster has no secret
     */
    public CredentialProblems(CredentialDirectory directory, Supplier<Optional<TrustPort>> trust, Clock clock) {
        this.directory = directory;
        this.trust = trust;
        this.clock = clock;
    }

    @Override
    public void open(FeatureContext context) {
        context.addCheck(() -> {
            if (checks++ % CHECKS_PER_READING == 0 && trust.get().isPresent()) {
                away.set(directory.knowsBackends() ? away(directory.members(), clock.instant()) : List.of());
                ending.set(ending(directory.tokens(), clock.instant()));
            }
        });
        context.addProblems(() -> trust.get().map(TrustPort::lockedOut).orElse(List.of()).stream()
                .map(CredentialProblems::lockedOut)
                .toList());
        context.addProblems(() -> away.get().stream()
                .filter(problem -> problem.since().plus(AWAY_AFTER).isBefore(clock.instant()))
                .toList());
        context.addProblems(ending);
    }

    /** Returns the names of the invited machines that are absent but not revoked. */
    public Set<String> absent() {
        return away.get().stream().map(problem -> problem.subject().name()).collect(Collectors.toSet());
    }

    /**
     * Creates the problem for a machine that was refused because its credential is revoked or expired. The problem is
     * identified by the credential's id, because the machine can claim any name.
     */
    private static Problem lockedOut(TrustPort.LockedOut machine) {
        String id = shortId(machine.credential().id());
        String host = Enrollment.machineName(machine.name());
        return machine.expired()
                .map(end -> PlatformProblem.JOIN_TOKEN_EXPIRED.about(
                        id, arg("host", host), arg("address", machine.address()), arg("time", end)))
                .orElse(PlatformProblem.REVOKED_MACHINE_CONNECTING.about(
                        id, arg("host", host), arg("address", machine.address())))
                .withKey(String.valueOf(machine.address()));
    }

    private static String shortId(String credential) {
        return credential.substring(0, CredentialDirectory.SHORT_ID);
    }

    /**
     * Returns a problem for each backend that joined by invitation and is not connected now. Backends that used a join
     * token are ignored, because they are expected to come and go.
     */
    static List<Problem> away(List<MemberListing> members, Instant now) {
        return members.stream()
                .filter(listing -> listing.present().isEmpty()
                        && listing.role().equals(IssuedCredential.BACKEND)
                        && listing.joinedBy().equals("invitation"))
                .map(member -> PlatformProblem.BACKEND_GONE
                        .about(member.name(), arg("member", member.name()))
                        .withSince(now))
                .toList();
    }

    /**
     * Warns about API tokens that will expire soon. Temporary tokens, issued for a week or less, are skipped. Join
     * tokens need no warning, because their machines keep working after expiry.
     */
    static List<Problem> ending(List<IssuedCredential> tokens, Instant now) {
        List<Problem> found = new ArrayList<>();
        for (IssuedCredential token : tokens) {
            Instant end = token.expires().orElse(Instant.MAX);
            if (token.kind() != IssuedCredential.Kind.API_TOKEN || end.isAfter(now.plus(ClusterIdentity.NEAR_END))) {
                continue;
            }
            Duration life = Duration.between(token.created(), end);
            if (life.compareTo(ClusterIdentity.NEAR_END) > 0 && now.isAfter(end.minus(life.dividedBy(NEAR_PART)))) {
                found.add(PlatformProblem.API_TOKEN_EXPIRING
                        .about(shortId(token.id()), arg("token", token.name()), arg("time", end))
                        .withSince(now));
            }
        }
        return found;
    }
}
