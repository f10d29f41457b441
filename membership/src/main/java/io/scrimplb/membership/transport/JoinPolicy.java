package io.scrimplb.membership.transport;

import io.scrimplb.membership.trust.Grant;
import io.scrimplb.membership.trust.VerifiedMember;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** Introduces this member to others, and decides which of them it accepts and what it believes of them. Immutable. */
final class JoinPolicy {
    /** Tolerated clock difference when a token expires. */
    private static final Duration CLOCK_TOLERANCE = Duration.ofSeconds(30);

    /**
     * @param refusal null if the member is accepted
     * @param grant what an accepted member may be and offer
     */
    record Decision(@Nullable RefusalReason refusal, String detail, Grant grant) {
        static Decision refuse(RefusalReason refusal, String detail) {
            return new Decision(refusal, detail, Grant.FULL);
        }
    }

    private final String cluster;
    private final ProtocolVersions versions;
    private final ControlMessage.Self self;
    private final Clock clock;

    /**
     * @param cluster name of this cluster
     * @param versions what this program supports
     * @param self this member
     */
    JoinPolicy(String cluster, ProtocolVersions versions, ControlMessage.Self self, Clock clock) {
        this.cluster = cluster;
        this.versions = versions;
        this.self = self;
        this.clock = clock;
    }

    /** First message to a member that this one connected to. */
    ControlMessage hello() {
        return new ControlMessage.Hello(versions, cluster, self);
    }

    /**
     * Answer to a member that is accepted.
     *
     * @param theirs what its program supports
     * @param certificate see {@link ControlMessage.Welcome}
     */
    ControlMessage.Welcome welcome(ProtocolVersions theirs, byte @Nullable [] certificate) {
        return new ControlMessage.Welcome(versions.common(theirs), self, certificate);
    }

    /**
     * Decides about a member that connects.
     *
     * @param proof what it proved in the TLS handshake; null in a cluster without a secret
     */
    Decision decide(ControlMessage.Hello hello, @Nullable VerifiedMember proof) {
        if (!versions.compatibleWith(hello.versions())) {
            return Decision.refuse(RefusalReason.OTHER_VERSION, versions.toString());
        }
        if (!hello.cluster().equals(cluster)) {
            return Decision.refuse(RefusalReason.OTHER_CLUSTER, cluster);
        }
        return decide(hello.self(), proof);
    }

    /** Decides about a member that this one connected to. It has accepted this one, so the cluster is the same. */
    Decision decide(ControlMessage.Welcome welcome, @Nullable VerifiedMember proof) {
        if (welcome.version() < versions.least() || welcome.version() > versions.greatest()) {
            return Decision.refuse(RefusalReason.OTHER_VERSION, "version " + welcome.version());
        }
        return decide(welcome.self(), proof);
    }

    private Decision decide(ControlMessage.Self other, @Nullable VerifiedMember proof) {
        if (other.id().equals(self.id())) {
            return Decision.refuse(RefusalReason.ITSELF, "");
        }
        if (!MemberAddress.id(other.id(), other.role()).equals(other.id())) {
            return Decision.refuse(RefusalReason.NOT_GRANTED, "its id does not match its role");
        }
        if (proof == null) {
            return new Decision(null, "", Grant.FULL);
        }
        Grant grant = proof.grant();
        if (!MemberAddress.id(proof.memberId(), other.role()).equals(other.id())) {
            return Decision.refuse(RefusalReason.NOT_GRANTED, "its id does not match its certificate");
        }
        if (grant.role().isPresent() && grant.role().get() != other.role()) {
            return Decision.refuse(RefusalReason.NOT_GRANTED, "its certificate is for another role");
        }
        Instant now = clock.instant();
        if (grant.joinsUntil().isPresent()
                && now.isAfter(grant.joinsUntil().get().plus(CLOCK_TOLERANCE))) {
            // Without the time here: each attempt would have another text, and be logged again.
            return Decision.refuse(
                    RefusalReason.TOKEN_EXPIRED,
                    "since " + grant.joinsUntil().get() + ", according to the other member's clock");
        }
        return new Decision(null, "", grant);
    }
}
