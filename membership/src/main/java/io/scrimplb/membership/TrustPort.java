package io.scrimplb.membership;

import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/**
 * The cluster's API for enrolling machines and inspecting peers' credentials. Available only if the cluster has a
 * secret. Thread-safe.
 */
public interface TrustPort {
    /**
     * Starts accepting enrollment requests on a load balancer.
     *
     * @param answers handles an untrusted request and must complete its future within a few seconds. It is called on
     *     the event loop and must not block
     */
    void acceptEnrollments(BiFunction<Applicant, byte[], CompletableFuture<byte[]>> answers);

    /**
     * Sets a listener for certificates from an unknown CA, which may indicate that the secret was rotated.
     *
     * @param listener called repeatedly with the address of a peer that presents such a certificate. It runs on the
     *     event loop and must not block
     */
    void onUnknownAuthority(Consumer<InetSocketAddress> listener);

    /** Returns the credential with which a member last authenticated, or empty if it is not connected. */
    Optional<Proof> proofOf(Member member);

    /**
     * The credential with which a member authenticated, and what it permits.
     *
     * @param claims the domains, ports and addresses that the member may use; {@link Claims#UNLIMITED} if it knows the
     *     cluster secret
     */
    record Proof(CredentialRef credential, Claims claims) {}

    /** Returns the machines that recently tried to join with an expired or revoked credential of this cluster. */
    List<LockedOut> lockedOut();

    /**
     * A machine that was refused.
     *
     * @param name the machine's self-reported name
     * @param expired when its token expired; empty if it was revoked
     */
    record LockedOut(CredentialRef credential, String name, String address, Optional<Instant> expired) {}
}
