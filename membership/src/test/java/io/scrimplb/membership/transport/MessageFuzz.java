package io.scrimplb.membership.transport;

import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.Grant;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.UUID;
import org.jgroups.Message;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.Discovery;
import org.jgroups.protocols.TCPPING;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.JoinRsp;
import org.jgroups.util.Util;

/** Fuzz target: a message of a member, and what JGroups' protocols read from its payload. */
public final class MessageFuzz {
    /**
     * Counts have two bytes. Two readers allocate an array of addresses and one of numbers before they notice the end.
     */
    private static final long FIXED_BYTES = 2 * 1024 * 1024;

    private static final long FACTOR = 200;
    private static final RemoteMember FROM = RemoteMember.of(
            new ControlMessage.Self(
                    MemberAddress.id(new UUID(1, 2), Role.BACKEND),
                    Role.BACKEND,
                    "web-1",
                    new InetSocketAddress("127.0.0.1", 4_242)),
            Grant.FULL,
            CredentialRef.NONE,
            InetAddress.getLoopbackAddress());

    static {
        SafeMessages.install();
    }

    private MessageFuzz() {}

    /** Called by the fuzzer. */
    public static void fuzzerTestOneInput(byte[] input) {
        check(input);
    }

    static void check(byte[] input) {
        Allocation.bounded(FIXED_BYTES, FACTOR, input.length, () -> read(input));
    }

    private static void read(byte[] input) {
        try {
            Message message = MessageCodec.read(FROM, input);
            if (message.getSrc() != null || message.getDest() != null) {
                throw new AssertionError("it brought addresses");
            }
            message.setSrc(FROM.address());
            message.getHeaders();
            message.copy(true, true);
            parse(message);
        } catch (IOException e) {
            // Declared: closes the connection.
        }
    }

    /** Parses the payload like the protocols. They survive exceptions here; only memory and errors matter. */
    private static void parse(Message message) {
        if (!message.hasArray()) {
            return;
        }
        try {
            if (message.getHeader(ClassConfigurator.getProtocolId(TCPPING.class)) != null) {
                Discovery.deserialize(message.getArray(), message.getOffset(), message.getLength());
            } else if (message.getHeader(ClassConfigurator.getProtocolId(GMS.class)) != null) {
                try {
                    GMS._readViewAndDigest(message.getArray(), message.getOffset(), message.getLength());
                } finally {
                    Util.streamableFromBuffer(
                            JoinRsp::new, message.getArray(), message.getOffset(), message.getLength());
                }
            }
        } catch (Exception e) {
            // JGroups logs the exception and continues.
            return;
        }
    }
}
