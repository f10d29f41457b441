package io.scrimplb.membership.transport;

import io.scrimplb.seed.io.JsonBinding;
import java.util.Arrays;
import java.util.Optional;

/** Why a member refuses another one. */
enum RefusalReason {
    /** This member has a secret, the newcomer has none. */
    SECRET_WANTED(DialResult.Outcome.SECRET_WANTED),
    /** The newcomer has a secret, this member has none. */
    NO_SECRET(DialResult.Outcome.NO_SECRET),
    /** The detail is the name of this member's cluster. */
    OTHER_CLUSTER(DialResult.Outcome.OTHER_CLUSTER),
    /** The detail is the versions that this member supports. */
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

    /** Name in control frames. */
    String label() {
        return JsonBinding.label(this);
    }

    /** What this refusal means to the member that connected. */
    DialResult.Outcome outcome() {
        return outcome;
    }

    static Optional<RefusalReason> of(String label) {
        return Arrays.stream(values())
                .filter(reason -> reason.label().equals(label))
                .findFirst();
    }
}
