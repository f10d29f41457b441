package io.scrimplb.app.acme.order;

import java.net.InetAddress;
import java.util.List;
import java.util.Set;

/** What load balancers send each other about certificates. The cluster vouches for the sender. */
sealed interface SharingMessage {
    /**
     * A hello. The answer is everything that the sender lacks.
     *
     * @param first whether the sender has received nothing yet, and so needs the ledger too
     * @param key public key of the sender, see {@link SealedBox#publicKey()}
     * @param have short names of the certificates and accounts that need not be sent
     * @param addresses of the sender
     */
    record Hello(boolean first, String key, Set<String> have, Set<InetAddress> addresses) implements SharingMessage {}

    /**
     * The end of an answer.
     *
     * @param more whether there are more certificates; the next hello gets them
     */
    record EndOfAnswer(boolean more) implements SharingMessage {}

    /**
     * A certificate.
     *
     * @param sealed the certificate and its key, in a {@link SealedBox} with the host as context
     */
    record Certificate(String host, String sealed) implements SharingMessage {}

    /**
     * The account at the authority.
     *
     * @param sealed the account, in a {@link SealedBox} with {@link #CONTEXT}
     */
    record Account(String sealed) implements SharingMessage {
        static final String CONTEXT = "account";
    }

    /** Stands for any message of a load balancer that uses another authority. Never sent. */
    record OtherAuthority() implements SharingMessage {}

    record Ledger(OrderLedger.Part part) implements SharingMessage {}

    /**
     * All challenges of the sender's orders. Replaces those that it sent before.
     *
     * @param revision grows with each change
     */
    record Challenges(long revision, List<SharedChallenge> challenges) implements SharingMessage {
        /** More than a load balancer has orders at a time. */
        static final int MAX = 64;
    }

    /** The sender answers the receiver's challenges, up to this revision. */
    record ChallengesShown(long revision) implements SharingMessage {}

    /** Asks the receiver to fetch a challenge through its public address, see {@link PreflightCheck}. */
    record CheckRequest(long id, int port, SharedChallenge.Http challenge) implements SharingMessage {}

    record CheckResult(long id, PreflightCheck.Result result) implements SharingMessage {}
}
