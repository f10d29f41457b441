package io.scrimplb.membership.transport;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonValue;
import io.netty.util.NetUtil;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.Role;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;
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
        MemberJson toJson() {
            return MemberJson.of(this);
        }

        @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
        static Self fromJson(MemberJson json) {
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

    /** The wire form of {@link Self}. */
    record MemberJson(String id, String role, String name, String address, int port) {
        private static final int NAME_CHARS = 256;
        private static final int MAX_PORT = 65_535;
        private static final Pattern ID = Pattern.compile("[0-9a-f]{8}-(?:[0-9a-f]{4}-){3}[0-9a-f]{12}");

        static MemberJson of(Self self) {
            return new MemberJson(
                    self.id().toString(),
                    self.role() == Role.LOAD_BALANCER ? "lb" : "backend",
                    self.name(),
                    self.address().getAddress().getHostAddress(),
                    self.address().getPort());
        }

        Self toSelf() {
            // Accept only IP addresses, so that a peer cannot trigger a DNS lookup by sending a host name.
            byte[] ip = NetUtil.createByteArrayFromIpAddressString(address);
            if (!ID.matcher(id).matches()
                    || name.length() > NAME_CHARS
                    || address.length() > NAME_CHARS
                    || ip == null
                    || port < 1
                    || port > MAX_PORT) {
                throw new IllegalArgumentException("malformed member");
            }
            Role known = switch (role) {
                case "lb" -> Role.LOAD_BALANCER;
                case "backend" -> Role.BACKEND;
                default -> throw new IllegalArgumentException("unknown role");
            };
            return new Self(UUID.fromString(id), known, name, new InetSocketAddress(IpLiteral.fromBytes(ip), port));
        }
    }
}
