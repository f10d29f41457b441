package io.scrimplb.membership.transport;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.scrimplb.membership.Role;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The messages in control frames, with which two members open and close a connection. */
sealed interface ControlMessage {
    /**
     * A member's description of itself.
     *
     * @param id the member id, which its certificate authenticates if the cluster has a secret
     * @param address the advertised address
     */
    record Self(UUID id, Role role, String name, InetSocketAddress address) {}

    /**
     * The first message from the connecting side.
     *
     * @param versions the protocol versions that the sender supports
     */
    record Hello(
            @JsonUnwrapped ProtocolVersions versions,
            String cluster,
            @JsonProperty("member") Self self) implements ControlMessage {}

    /**
     * The response that accepts a hello.
     *
     * @param version the negotiated protocol version
     * @param certificate a DER certificate with which a member that joined with a token authenticates from now on; null
     *     for other members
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
     * Delivers renewed certificates for the key that the sender used in the handshake.
     *
     * @param chain the DER certificates, leaf first
     */
    record Certificates(List<byte[]> chain) implements ControlMessage {}

    /** Signals that the sender is closing the connection deliberately and has not crashed. */
    record Goodbye() implements ControlMessage {}
}
