package io.scrimplb.membership.transport;

import io.scrimplb.membership.trust.Grant;
import io.scrimplb.membership.trust.VerifiedMember;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Creates this member's handshake messages, and decides which peers to accept and with which permissions. Thread-safe.
 */
final class JoinPolicy {
    /** Clock skew that is tolerated when checking token expiry. */
    private static final Duration CLOCK_TOLERANCE = Duration.ofSeconds(30);

    /**
     * The decision to accept or refuse a peer.
     *
     * @param refusal the reason for refusing, or null if the peer is accepted
     * @param grant the permissions of an accepted peer
     */
    record Decision(@Nullable RefusalReason refusal, String detail, Grant grant) {
        static Decision refuse(RefusalReason refusal, String detail) {
            return new Decision(refusal, detail, Grant.FULL);
        }
    }

    private final String cluster;
    private final ProtocolVersions versions;
    private final Supplier<ControlMessage.Self> self;
    private final Clock clock;

    /**
     * @param cluster the cluster name
     * @param versions the protocol versions that this program supports
     * @param self supplies the local member, whose address is final once the cluster port is bound
     */
    JoinPolicy(String cluster, ProtocolVersions versions, Supplier<ControlMessage.Self> self, Clock clock) {
        this.cluster = cluster;
        this.versions = versions;
        this.self = self;
        this.clock = clock;
    }

    /** Returns the first message to send on an outgoing connection. */
    ControlMessage hello() {
        return new ControlMessage.Hello(versions, cluster, self.get());
    }

    /**
     * Returns the response for an accepted peer.
     *
     * @param theirs the protocol versions that the peer supports
     * @param certificate see {@link ControlMessage.Welcome}
     */
    ControlMessage.Welcome welcome(ProtocolVersions theirs, byte @Nullable [] certificate) {
        return new ControlMessage.Welcome(versions.common(theirs), self.get(), certificate);
    }

    /**
     * Decides whether to accept the peer of an incoming connection.
     *
     * @param proof the peer's identity from the TLS handshake; null in a cluster without a secret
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

    /** Decides whether to accept the peer of an outgoing connection. The peer has already checked the cluster name. */
    Decision decide(ControlMessage.Welcome welcome, @Nullable VerifiedMember proof) {
        if (welcome.version() < versions.least() || welcome.version() > versions.greatest()) {
            return Decision.refuse(RefusalReason.OTHER_VERSION, "version " + welcome.version());
        }
        return decide(welcome.self(), proof);
    }

    private Decision decide(ControlMessage.Self other, @Nullable VerifiedMember proof) {
        if (other.id().equals(self.get().id())) {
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
            // Do not include the current time in the message, or the log could not suppress duplicates.
            return Decision.refuse(
                    RefusalReason.TOKEN_EXPIRED,
                    "since " + grant.joinsUntil().get() + ", according to the other member's clock");
        }
        return new Decision(null, "", grant);
    }
}
