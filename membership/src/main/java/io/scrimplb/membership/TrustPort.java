package io.scrimplb.membership;

import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/** What the cluster port knows and does about credentials, in a cluster with a secret. Thread-safe. */
public interface TrustPort {
    /**
     * For a load balancer: answers machines that ask for a credential from now on.
     *
     * @param answers gets the request of a stranger. Called on the event loop, so it must not block. It has a few seconds
     */
    void acceptEnrollments(BiFunction<Applicant, byte[], CompletableFuture<byte[]>> answers);

    /**
     * Tells that the secret may have been rotated.
     *
     * @param listener gets the address of somebody who shows a certificate of an unknown authority, again and again while that lasts.
     *     Called on the event loop, so it must not block
     */
    void onUnknownAuthority(Consumer<InetSocketAddress> listener);

    /** What a member has proved last; empty if there is no connection with it. */
    Optional<Proof> proofOf(Member member);

    /** @param claims {@link Claims#UNLIMITED} for a member with the secret */
    record Proof(CredentialRef credential, Claims claims) {}

    /** The machines that have lately tried to join with a credential of this cluster that no longer counts. */
    List<LockedOut> lockedOut();

    /**
     * @param name as the machine says
     * @param expired when its token has expired; empty if it was revoked
     */
    record LockedOut(CredentialRef credential, String name, String address, Optional<Instant> expired) {}
}
