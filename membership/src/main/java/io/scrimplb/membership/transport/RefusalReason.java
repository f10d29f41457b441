package io.scrimplb.membership.transport;

import io.scrimplb.io.KebabCase;
import java.util.Arrays;
import java.util.Optional;

/** The reasons for which a member refuses a connection from another member. */
enum RefusalReason {
    /** This member has a secret, but the connecting member does not. */
    SECRET_WANTED(DialResult.Outcome.SECRET_WANTED),
    /** The connecting member has a secret, but this member does not. */
    NO_SECRET(DialResult.Outcome.NO_SECRET),
    /** The cluster names differ. The detail contains this member's cluster name. */
    OTHER_CLUSTER(DialResult.Outcome.OTHER_CLUSTER),
    /** The protocol versions are incompatible. The detail lists the versions that this member supports. */
    OTHER_VERSION(DialResult.Outcome.OTHER_VERSION),
    /** The newcomer's join token has expired. */
    TOKEN_EXPIRED(DialResult.Outcome.TOKEN_EXPIRED),
    /** The newcomer's certificate is for another role or another member. */
    NOT_GRANTED(DialResult.Outcome.NOT_GRANTED),
    /** An operator has revoked the newcomer's credential. */
    REVOKED(DialResult.Outcome.REVOKED),
    /** A member connected to itself. */
    ITSELF(DialResult.Outcome.ITSELF);

    private final DialResult.Outcome outcome;

    RefusalReason(DialResult.Outcome outcome) {
        this.outcome = outcome;
    }

    /** Returns the name used in control frames. */
    String label() {
        return KebabCase.of(this);
    }

    /** Returns the outcome that the connecting member records for this refusal. */
    DialResult.Outcome outcome() {
        return outcome;
    }

    static Optional<RefusalReason> of(String label) {
        return Arrays.stream(values())
                .filter(reason -> reason.label().equals(label))
                .findFirst();
    }
}
