package io.scrimplb.membership.transport;

import io.netty.channel.Channel;
import io.scrimplb.membership.Applicant;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TrustPort;
import io.scrimplb.membership.trust.Credentials;
import io.scrimplb.membership.trust.TrustException;
import io.scrimplb.membership.trust.VerifiedMember;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Applies credential changes to open connections. When a member's credential is revoked, its connections and tunnels
 * are closed. When the cluster secret is rotated, members get new certificates, which they send to each other over
 * their existing connections so that they can stay connected.
 *
 * <p>All methods except those of {@link TrustPort} run on the event loop.
 */
final class TrustMonitor implements TrustPort {
    /**
     * The grace period after a secret rotation. When it ends, members that still use the old secret are disconnected.
     */
    static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final class Peer {
        VerifiedMember proof;

        /**
         * The version of this member's certificates that the peer last received. Used to detect when the peer needs an
         * update.
         */
        int generation;

        /** A renewed certificate chain that the peer has sent and that has not been accepted yet, or null. */
        @Nullable
        List<byte[]> shown;

        boolean checked;

        /**
         * The start of the peer's grace period for using an outdated cluster secret. Zero if the peer's secret is
         * current.
         */
        long retiredNanos;

        Peer(VerifiedMember proof, int generation) {
            this.proof = proof;
            this.generation = generation;
        }
    }

    final LockedOutMachines lockedOut = new LockedOutMachines();

    private final Credentials credentials;
    private final Map<MemberConnection, Peer> peers = new HashMap<>();
    private final Map<Channel, Peer> tunnels = new ConcurrentHashMap<>();
    private volatile Map<UUID, VerifiedMember> proofs = new ConcurrentHashMap<>();
    private volatile Consumer<InetSocketAddress> unknownAuthority = address -> {};
    private volatile @Nullable BiFunction<Applicant, byte[], CompletableFuture<byte[]>> enrollments;

    TrustMonitor(Credentials credentials) {
        this.credentials = credentials;
    }

    @Override
    public void acceptEnrollments(BiFunction<Applicant, byte[], CompletableFuture<byte[]>> answers) {
        enrollments = answers;
    }

    /** Returns the enrollment handler, or null if this member does not accept enrollments. */
    @Nullable
    BiFunction<Applicant, byte[], CompletableFuture<byte[]>> enrollments() {
        return enrollments;
    }

    @Override
    public void onUnknownAuthority(Consumer<InetSocketAddress> listener) {
        unknownAuthority = listener;
    }

    @Override
    public Optional<Proof> proofOf(Member member) {
        return Optional.ofNullable(proofs.get(UUID.fromString(member.id())))
                .map(proof -> new Proof(proof.credential(), proof.grant().claims()));
    }

    @Override
    public List<LockedOut> lockedOut() {
        return lockedOut.list(System.nanoTime());
    }

    /** Reports that the peer at a dialled address uses a different secret. */
    void reportOtherSecret(InetSocketAddress address) {
        unknownAuthority.accept(address);
    }

    /**
     * Starts watching a connection, so that it is closed if the peer's credential becomes invalid.
     *
     * @param generation the version of this member's own credentials that the handshake used
     */
    void opened(MemberConnection connection, VerifiedMember proof, int generation) {
        peers.put(connection, new Peer(proof, generation));
        proofs.put(connection.peer().id(), proof);
    }

    /**
     * Starts watching a tunnel, so that it is closed if the peer's credential becomes invalid. A tunnel has to be
     * watched separately, because it stays open when the cluster connection to the same peer ends. May be called on any
     * thread.
     */
    void tunnelOpened(Channel tunnel, VerifiedMember proof) {
        tunnels.put(tunnel, new Peer(proof, 0));
        tunnel.closeFuture().addListener(closed -> tunnels.remove(tunnel));
    }

    /**
     * Stores a renewed certificate chain from a peer, to be verified in the next periodic check. Only the latest chain
     * is kept, so a peer cannot waste CPU time by sending many chains.
     */
    void recordChain(MemberConnection connection, List<byte[]> chain) {
        Peer peer = peers.get(connection);
        if (peer != null) {
            peer.shown = chain;
            peer.checked = false;
        }
    }

    /** Returns whether there is no connection or tunnel to check. */
    boolean isIdle() {
        return peers.isEmpty() && tunnels.isEmpty() && proofs.isEmpty();
    }

    /** Checks the credentials of all connections and tunnels. Must be called periodically. */
    void sweep(long now) {
        if (isIdle()) {
            return;
        }
        peers.keySet().removeIf(MemberConnection::closed);
        Map<UUID, VerifiedMember> next = new ConcurrentHashMap<>();
        Map.copyOf(peers).forEach((connection, peer) -> {
            check(connection, peer, now);
            next.put(connection.peer().id(), peer.proof);
        });
        proofs = next;
        tunnels.forEach((tunnel, peer) -> {
            if (peer.retiredNanos != 0) {
                next.values().stream()
                        .filter(proof -> proof.memberId().equals(peer.proof.memberId()))
                        .forEach(proof -> peer.proof = proof);
            }
            if (isOut(peer, now)) {
                tunnel.close();
            }
        });
    }

    private void check(MemberConnection connection, Peer peer, long now) {
        if (peer.generation != credentials.generation()) {
            peer.generation = credentials.generation();
            peer.checked = false;
            connection.send(new ControlMessage.Certificates(credentials.chain()));
        }
        List<byte[]> shown = peer.shown;
        if (shown != null && !peer.checked) {
            peer.checked = true;
            verify(peer, shown);
        }
        if (peer.shown != null && connection.peer().role() == Role.LOAD_BALANCER) {
            unknownAuthority.accept(Objects.requireNonNullElse(
                    connection.target(), connection.peer().advertised()));
        }
        if (isOut(peer, now)) {
            connection.abort();
        }
    }

    private boolean isOut(Peer peer, long now) {
        if (credentials.accepts(peer.proof.authority())) {
            peer.retiredNanos = 0;
        } else if (peer.retiredNanos == 0) {
            peer.retiredNanos = now | 1;
        }
        return credentials.isRevoked(peer.proof.credential())
                || (peer.retiredNanos != 0 && now - peer.retiredNanos > GRACE_NANOS);
    }

    private void verify(Peer peer, List<byte[]> chain) {
        try {
            VerifiedMember renewed = credentials.verify(chain);
            // Accept the renewed certificate only if it is for the same member and credential. Otherwise a member could
            // evade revocation by switching credentials.
            if (renewed.memberId().equals(peer.proof.memberId())
                    && renewed.credential().id().equals(peer.proof.credential().id())) {
                peer.proof = renewed;
            }
            peer.shown = null;
        } catch (TrustException e) {
            // If the chain is based on an unknown secret, the peer may have learned of a secret rotation before we did.
            // Keep such a chain and verify it again later.
            peer.shown = e.reason() == TrustException.Reason.OTHER_SECRET ? chain : null;
        }
    }
}
