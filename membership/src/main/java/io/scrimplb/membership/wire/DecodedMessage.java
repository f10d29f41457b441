package io.scrimplb.membership.wire;

import java.util.List;

/** The result of decoding a message. */
public sealed interface DecodedMessage {
    /**
     * A valid message.
     *
     * @param refused the number of invalid applications that were skipped
     * @param problems one-line reasons for skipping them, at most {@link WireLimits#PROBLEMS}
     */
    record Understood(WireMessage message, int refused, List<String> problems) implements DecodedMessage {
        public Understood {
            problems = List.copyOf(problems);
        }
    }

    /** Returns the result for a valid message in which nothing was skipped. */
    static DecodedMessage of(WireMessage message) {
        return new Understood(message, 0, List.of());
    }

    /** A well-formed message with an unknown version or type, possibly from a newer member. */
    record Unknown() implements DecodedMessage {}

    /** A message that is malformed or exceeds a limit. */
    record Malformed(String why) implements DecodedMessage {}
}
