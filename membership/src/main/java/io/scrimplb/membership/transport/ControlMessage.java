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
     * A member as it describes itself.
     *
     * @param id proved by its certificate if the cluster has a secret
     * @param address where others connect to it
     */
    record Self(UUID id, Role role, String name, InetSocketAddress address) {}

    /**
     * First message of the side that connected.
     *
     * @param versions what its program supports
     */
    record Hello(
            @JsonUnwrapped ProtocolVersions versions,
            String cluster,
            @JsonProperty("member") Self self) implements ControlMessage {}

    /**
     * Answer to a member that is accepted.
     *
     * @param version of the protocol to use from now on
     * @param certificate DER, for a member that joined with a token: it proves its identity from now on. Null for
     *     others
     */
    record Welcome(int version, @JsonProperty("member") Self self, byte @Nullable [] certificate)
            implements ControlMessage {}

    /**
     * Answer to a member that is refused.
     *
     * @param detail depends on the reason, such as the name of this cluster; may be empty
     */
    record Refused(RefusalReason reason, String detail) implements ControlMessage {}

    /**
     * The sender has new certificates for the key of the handshake.
     *
     * @param chain in DER, its own first
     */
    record Certificates(List<byte[]> chain) implements ControlMessage {}

    /** The sender closes the connection on purpose; it did not crash. */
    record Goodbye() implements ControlMessage {}
}
