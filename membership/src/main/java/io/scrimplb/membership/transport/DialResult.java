package io.scrimplb.membership.transport;

import io.netty.channel.ConnectTimeoutException;
import java.net.ConnectException;

/**
 * Result of the last attempt to connect to an address.
 *
 * @param detail depends on the outcome, such as the name of the other cluster; may be empty
 */
public record DialResult(Outcome outcome, String detail) {
    /** Ordered by how much they say. For a name with several addresses, the last one counts. */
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
        /** Something answers that does not speak the cluster's protocol. */
        NOT_A_MEMBER,
        /** A member of a cluster with another name; the detail is that name. */
        OTHER_CLUSTER,
        /** A member that supports other versions; the detail names them. */
        OTHER_VERSION,
        /** The member there has a secret, this one has none. */
        SECRET_WANTED,
        /** The member there has no secret, this one has one. */
        NO_SECRET,
        /** The member there has another secret. */
        OTHER_SECRET,
        /** The join token of this member has expired. */
        TOKEN_EXPIRED,
        /** An operator has revoked the credential of this member. */
        REVOKED,
        /** The certificate of this member does not allow its role. */
        NOT_GRANTED,
        /** A member of this cluster. */
        MEMBER;

        /** Whether there is a cluster that this member should join and cannot. Founding another one would split it. */
        public boolean forbidsFounding() {
            return switch (this) {
                case OTHER_VERSION, SECRET_WANTED, NO_SECRET, OTHER_SECRET, TOKEN_EXPIRED, REVOKED, NOT_GRANTED -> true;
                default -> false;
            };
        }

        /** Whether a member of a cluster with this name could be there. One that is overloaded may look like no member. */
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

    /** TCP could not connect. */
    static DialResult unreachable(Throwable cause) {
        boolean refused = cause instanceof ConnectException && !(cause instanceof ConnectTimeoutException);
        return of(refused ? Outcome.CONNECTION_REFUSED : Outcome.NO_ANSWER);
    }
}
