package io.scrimplb.membership.transport;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonValue;
import io.scrimplb.membership.Role;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A message for opening or closing a connection between members. Sent in a control frame. */
sealed interface ControlMessage {
    /**
     * A member's description of itself.
     *
     * @param id the member ID. In a cluster with a secret, the ID is verified against the member's certificate
     * @param address the advertised address
     */
    record Self(UUID id, Role role, String name, InetSocketAddress address) {
        @JsonValue
        ControlCodec.MemberJson toJson() {
            return ControlCodec.MemberJson.of(this);
        }

        @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
        static Self fromJson(ControlCodec.MemberJson json) {
            return json.toSelf();
        }
    }

    /**
     * The first message from the connecting side.
     *
     * @param versions the protocol versions that the sender supports
     */
    record Hello(ProtocolVersions versions, String cluster, Self self) implements ControlMessage {}

    /**
     * Accepts a connecting member's {@code Hello}.
     *
     * @param version the negotiated protocol version
     * @param certificate a DER certificate for the member to use instead of its join token. Null if the member did not
     *     use a token
     */
    record Welcome(int version, @JsonProperty("member") Self self, byte @Nullable [] certificate)
            implements ControlMessage {}

    /**
     * The response that rejects a hello.
     *
     * @param detail additional information for the reason, such as the cluster name; may be empty
     */
    record Refused(RefusalReason reason, String detail) implements ControlMessage {}

    /**
     * Delivers the sender's renewed certificate chain. The sender's key is the same as in the handshake.
     *
     * @param chain the DER certificates, leaf first
     */
    record Certificates(List<byte[]> chain) implements ControlMessage {}

    /** Signals that the sender is closing the connection deliberately and has not crashed. */
    record Goodbye() implements ControlMessage {}
}
