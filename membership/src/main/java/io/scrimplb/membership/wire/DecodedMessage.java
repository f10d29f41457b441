package io.scrimplb.membership.wire;

/** The result of decoding a message. */
public sealed interface DecodedMessage {
    /** A valid message. */
    record Understood(WireMessage message) implements DecodedMessage {}

    /** Returns the result for a valid message. */
    static DecodedMessage of(WireMessage message) {
        return new Understood(message);
    }

    /** A well-formed message with an unknown version or type, possibly from a newer member. */
    record Unknown() implements DecodedMessage {}

    /** A message that is malformed or exceeds a limit. */
    record Malformed(String why) implements DecodedMessage {}
}
