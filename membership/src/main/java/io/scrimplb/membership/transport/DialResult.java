package io.scrimplb.membership.transport;

/**
 * Result of the last attempt to connect to an address.
 *
 * @param detail depends on the outcome, such as the name of the other cluster; may be empty
 */
public record DialResult(Outcome outcome, String detail) {
    /**
     * The possible outcomes, from least to most informative. For a host name with several addresses, the most
     * informative outcome is used.
     */
    public enum Outcome {
        /** Not tried yet, or no result yet. */
        UNKNOWN,
        /** TCP is connected, and there is no answer yet. */
        CONNECTED,
        /** The host refused the connection. */
        CONNECTION_REFUSED,
        /** No answer in time, or no route. */
        NO_ANSWER,
        /** The address is this process. */
        ITSELF,
        /** The peer does not support the cluster protocol. */
        NOT_A_MEMBER,
        /** The peer belongs to a different cluster. The {@code detail} field holds that cluster's name. */
        OTHER_CLUSTER,
        /** The peer supports only incompatible protocol versions, which are given in the detail. */
        OTHER_VERSION,
        /** The peer has a secret, but this member does not. */
        SECRET_WANTED,
        /** This member has a secret, but the peer does not. */
        NO_SECRET,
        /** The peer has a different secret. */
        OTHER_SECRET,
        /** The join token of this member has expired. */
        TOKEN_EXPIRED,
        /** An operator has revoked the credential of this member. */
        REVOKED,
        /** The certificate of this member does not allow its role. */
        NOT_GRANTED,
        /** The peer is a member of this cluster. */
        MEMBER;

        /**
         * Returns whether a cluster exists but has refused this member. The member must then not create a second
         * cluster of its own.
         */
        public boolean forbidsNewCluster() {
            return switch (this) {
                case OTHER_VERSION, SECRET_WANTED, NO_SECRET, OTHER_SECRET, TOKEN_EXPIRED, REVOKED, NOT_GRANTED -> true;
                default -> false;
            };
        }

        /**
         * Returns whether the dialed address might belong to another member of this cluster. For example, a timeout may
         * just mean that the member is overloaded.
         */
        public boolean mayBeAMember() {
            return switch (this) {
                case CONNECTION_REFUSED, ITSELF, OTHER_CLUSTER -> false;
                default -> true;
            };
        }
    }

    static final DialResult UNKNOWN = new DialResult(Outcome.UNKNOWN, "");

    static DialResult of(Outcome outcome) {
        return new DialResult(outcome, "");
    }
}
