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
 * Keeps open connections in line with credentials that change. It closes those of revoked members, and their tunnels. After a rotation of the secret, both
 * sides show their new certificates over the connection that they have, so that no member leaves the cluster. On the event loop, except for
 * the methods of {@link TrustPort}.
 */
final class TrustMonitor implements TrustPort {
    /** Time for a connected member to get the new secret, or a certificate that is signed with it. */
    static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final class Peer {
        VerifiedMember proof;

        /** Of this member's credentials, as the other side knows them. */
        int generation;

        /** The last certificates that it has sent, until they are accepted. */
        @Nullable
        List<byte[]> shown;

        boolean checked;

        /** Since when {@link #proof} is of a retired secret; 0 while it is not. */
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

    /** Null if this member answers none. */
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

    /** A dialled address has answered with another secret. */
    void otherSecretAt(InetSocketAddress address) {
        unknownAuthority.accept(address);
    }

    /** @param generation of this member's credentials when the connection was made */
    void opened(MemberConnection connection, VerifiedMember proof, int generation) {
        peers.put(connection, new Peer(proof, generation));
        proofs.put(connection.peer().id(), proof);
    }

    /** A tunnel counts as long as its member does, also while the cluster has no connection with that. Any thread. */
    void tunnelOpened(Channel tunnel, VerifiedMember proof) {
        tunnels.put(tunnel, new Peer(proof, 0));
        tunnel.closeFuture().addListener(closed -> tunnels.remove(tunnel));
    }

    /** The other side has new certificates. They are verified in the next sweep, so that many of them cost no more than one. */
    void shown(MemberConnection connection, List<byte[]> chain) {
        Peer peer = peers.get(connection);
        if (peer != null) {
            peer.shown = chain;
            peer.checked = false;
        }
    }

    /** Call it regularly. */
    void sweep(long now) {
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
            // A member must not take on another credential, or it could escape the revocation of its own.
            if (renewed.memberId().equals(peer.proof.memberId())
                    && renewed.credential().id().equals(peer.proof.credential().id())) {
                peer.proof = renewed;
            }
            peer.shown = null;
        } catch (TrustException e) {
            // This member may not have the new secret yet, and looks again when it has.
            peer.shown = e.reason() == TrustException.Reason.OTHER_SECRET ? chain : null;
        }
    }
}
