package io.scrimplb.app.acme.order;

import io.scrimplb.seed.io.JsonBinding.SkipInvalid;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** What load balancers send each other about certificates. The cluster vouches for the sender. */
sealed interface SharingMessage {
    /**
     * A hello. The answer is everything that the sender lacks.
     *
     * @param first whether the sender has received nothing yet, and so needs the ledger too
     * @param key public key of the sender, see {@link SealedBox#publicKey()}
     * @param shortNames those of the certificates and accounts that need not be sent. They have a fixed length and are joined without a
     *     separator, which saves a fifth of the message
     * @param addresses of the sender
     */
    record Hello(
            boolean first,
            String key,
            String shortNames,
            @SkipInvalid Set<InetAddress> addresses) implements SharingMessage {
        /**
         * Maximum number of short names in a hello: those of certificates, rejected certificates, lost accounts and the
         * current account. These 4,517 names take 49,687 characters, the addresses 1,600 and the other fields 300,
         * which is within the limit of 65,536 for a message.
         */
        static final int MAX_HAVE = CertificateStore.MAX_CERTIFICATES
                + CertificateStore.MAX_REJECTED
                + OrderLedger.AllHosts.MAX_LOST_ACCOUNTS
                + 1;

        static final int MAX_ADDRESSES = 32;

        private static final int SHORT_CHARS = (IssuedCertificate.SHORT_BYTES * 4 + 2) / 3;

        public Hello {
            addresses = addresses.stream().limit(MAX_ADDRESSES).collect(Collectors.toUnmodifiableSet());
        }

        Hello(boolean first, String key, Set<String> have, Set<InetAddress> addresses) {
            this(first, key, String.join("", have), addresses);
        }

        /** Splits the short names, and returns at most {@link #MAX_HAVE}. */
        Set<String> have() {
            return IntStream.range(0, Math.min(shortNames.length() / SHORT_CHARS, MAX_HAVE))
                    .mapToObj(index -> shortNames.substring(index * SHORT_CHARS, (index + 1) * SHORT_CHARS))
                    .collect(Collectors.toSet());
        }
    }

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

        public Challenges {
            challenges = challenges.stream().limit(MAX).toList();
        }
    }

    /** The sender answers the receiver's challenges, up to this revision. */
    record ChallengesShown(long revision) implements SharingMessage {}

    /** Asks the receiver to fetch a challenge through its public address, see {@link PreflightCheck}. */
    record CheckRequest(long id, int port, SharedChallenge.Http challenge) implements SharingMessage {
        /** The receiver builds a URL from these values, so only a host name and a port number are accepted. */
        public CheckRequest {
            if (!WantedCertificates.isIssuableName(challenge.host()) || port < 1 || port > 65_535) {
                throw new IllegalArgumentException("not a host name with a port");
            }
        }
    }

    record CheckResult(long id, PreflightCheck.Result result) implements SharingMessage {
        public CheckResult {
            result = new PreflightCheck.Result(result.outcome(), OrderFailure.printable(result.detail()));
        }
    }
}
