package io.scrimplb.membership;

/**
 * A problem with the cluster that an operator has to fix. Both texts begin in lower case and have no final period.
 *
 * @param message what is wrong
 * @param hint what to do; may be empty
 */
public record ClusterProblem(Kind kind, String message, String hint) {

    public enum Kind {
        SEED_SOURCE_FAILED,
        /** No cluster member answers at one of the seed addresses. */
        SEED_UNREACHABLE,
        /** A seed address leads to a member with a different cluster name or protocol version. */
        SEED_INCOMPATIBLE,
        /** A seed member rejected our secret, token or credential. */
        JOIN_REFUSED,
        /** This member has not joined the cluster yet, and no more specific kind applies. */
        JOIN_PENDING,
        ADDRESS_LOST,

        MESSAGE_INVALID;

        public ClusterProblem of(String message) {
            return of(message, "");
        }

        public ClusterProblem of(String message, String hint) {
            return new ClusterProblem(this, message, hint);
        }
    }

    /** Returns the line for the log. */
    @Override
    public String toString() {
        return hint.isEmpty() ? message : message + "; " + hint;
    }
}
