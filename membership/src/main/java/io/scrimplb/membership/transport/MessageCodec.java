package io.scrimplb.membership.transport;

import java.io.IOException;
import org.jgroups.Address;
import org.jgroups.Header;
import org.jgroups.Message;
import org.jgroups.MessageFactory;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.NoBundler;
import org.jgroups.protocols.TCPPING;
import org.jgroups.protocols.VERIFY_SUSPECT2;
import org.jgroups.util.Bits;
import org.jgroups.util.ByteArrayDataInputStream;
import org.jgroups.util.ByteArrayDataOutputStream;
import org.jgroups.util.Util;

/**
 * Encodes JGroups messages as frame payloads. A payload consists of a 1-byte multicast flag, a 2-byte message type, and
 * the message in JGroups' format. Addresses are omitted because the connection implies them. Stateless.
 */
final class MessageCodec {
    private static final byte UNICAST = 0;
    private static final byte MULTICAST = 1;

    /** Minimum payload size: the multicast flag, type, JGroups' leading byte, flags and header count. */
    private static final int MIN_BYTES = 1 + 2 + 1 + 2 + 2;

    private static final int INITIAL_BYTES = 128;
    private static final short VERIFY_ID = ClassConfigurator.getProtocolId(VERIFY_SUSPECT2.class);
    private static final short DISCOVERY_ID = ClassConfigurator.getProtocolId(TCPPING.class);

    /** Minimum size of an entry in a discovery response: a flags byte and four empty fields. */
    private static final int MIN_DISCOVERED_BYTES = 1 + 1 + 1 + 1 + 2;

    private MessageCodec() {}

    /** Writes each message to a frame of its own. */
    static final class Writer extends NoBundler {
        @Override
        public void send(Message msg) throws Exception {
            sendSingle(msg.getDest(), msg, new ByteArrayDataOutputStream(msg.getLength() + INITIAL_BYTES));
        }

        @Override
        protected void sendSingleMessage(Address to, Message msg, ByteArrayDataOutputStream out) throws Exception {
            out.writeByte(to == null ? MULTICAST : UNICAST);
            out.writeShort(msg.getType());
            msg.writeToNoAddrs(msg.getSrc(), out);
            transport.doSend(out.buffer(), 0, out.position(), to);
            transport.getMessageStats().incrNumSingleMsgsSent();
        }
    }

    /**
     * Parses a message from an untrusted member.
     *
     * @throws BadFrameException if the message is malformed, has an incorrect length, or impersonates another member
     */
    static Message read(RemoteMember from, byte[] frame) throws IOException {
        if (frame.length < MIN_BYTES || (frame[0] != UNICAST && frame[0] != MULTICAST)) {
            throw new BadFrameException("malformed message");
        }
        ByteArrayDataInputStream in = new ByteArrayDataInputStream(frame, 1, frame.length);
        try {
            Message message = MessageFactory.create(in.readShort());
            message.readFrom(in);
            if (!namesOnlyItsSender(message, from.address()) || !discoveryLengthFits(message)) {
                throw new BadFrameException("the message has a forged sender or an invalid length");
            }
            return message;
        } catch (BadFrameException e) {
            throw e;
        } catch (IOException | ClassNotFoundException | RuntimeException e) {
            throw new BadFrameException("the message cannot be parsed");
        }
    }

    /** Returns whether a frame accepted by {@link #read} is addressed to all members. */
    static boolean isMulticast(byte[] frame) {
        return frame[0] == MULTICAST;
    }

    /**
     * Returns false if the message is an "I am alive" reply sent on behalf of another member. Such a forgery could keep
     * a dead member in the cluster.
     */
    private static boolean namesOnlyItsSender(Message message, Address from)
            throws IOException, ClassNotFoundException {
        Header verify = message.getHeader(VERIFY_ID);
        if (verify == null) {
            return true;
        }
        // Serialize the header and read the address back, because JGroups has no getter for it.
        ByteArrayDataOutputStream out = new ByteArrayDataOutputStream(INITIAL_BYTES);
        verify.writeTo(out);
        ByteArrayDataInputStream in = new ByteArrayDataInputStream(out.buffer(), 0, out.position());
        in.readShort();
        return from.equals(Util.readAddress(in));
    }

    /**
     * Checks a discovery response's entry count against the message length. A forged count could make JGroups allocate
     * too much memory.
     */
    private static boolean discoveryLengthFits(Message message) {
        if (message.getHeader(DISCOVERY_ID) == null || !message.hasArray()) {
            return true;
        }
        if (message.getLength() < Integer.BYTES) {
            return false;
        }
        int count = Bits.readInt(message.getArray(), message.getOffset());
        return count >= 0 && count <= (message.getLength() - Integer.BYTES) / MIN_DISCOVERED_BYTES;
    }
}
