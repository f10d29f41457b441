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
 * A JGroups message in a frame: whether it is for all members (1 byte), its type (2 bytes), and the message as JGroups
 * writes it without addresses, which the connection knows. Stateless.
 */
final class MessageCodec {
    private static final byte UNICAST = 0;
    private static final byte MULTICAST = 1;

    /** First byte, type, JGroups' leading byte, flags and number of headers. */
    private static final int MIN_BYTES = 1 + 2 + 1 + 2 + 2;

    private static final int INITIAL_BYTES = 128;
    private static final short VERIFY_ID = ClassConfigurator.getProtocolId(VERIFY_SUSPECT2.class);
    private static final short DISCOVERY_ID = ClassConfigurator.getProtocolId(TCPPING.class);

    /** Smallest entry of a discovery answer, bytes: no address, flags, no name, no physical address, no list. */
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
     * Reads a message from an untrusted member.
     *
     * @throws BadFrameException if it is malformed, lies about a length, or speaks for another member
     */
    static Message read(RemoteMember from, byte[] frame) throws IOException {
        if (frame.length < MIN_BYTES || (frame[0] != UNICAST && frame[0] != MULTICAST)) {
            throw new BadFrameException("malformed message");
        }
        ByteArrayDataInputStream in = new ByteArrayDataInputStream(frame, 1, frame.length);
        try {
            Message message = MessageFactory.create(in.readShort());
            message.readFrom(in);
            if (!speaksForItself(message, from.address()) || !discoveryLengthFits(message)) {
                throw new BadFrameException("the message has a forged sender or an invalid length");
            }
            return message;
        } catch (BadFrameException e) {
            throw e;
        } catch (IOException | ClassNotFoundException | RuntimeException e) {
            throw new BadFrameException("the message cannot be parsed");
        }
    }

    /** Whether a frame that {@link #read} accepted is for all members. */
    static boolean isMulticast(byte[] frame) {
        return frame[0] == MULTICAST;
    }

    /**
     * Whether an answer to 'are you alive?' comes from the member that it is about. If anybody could answer, a dead
     * member would stay in the view as long as another one answers for it.
     */
    private static boolean speaksForItself(Message message, Address from) throws IOException, ClassNotFoundException {
        Header verify = message.getHeader(VERIFY_ID);
        if (verify == null) {
            return true;
        }
        // JGroups has no getter for the address in this header.
        ByteArrayDataOutputStream out = new ByteArrayDataOutputStream(INITIAL_BYTES);
        verify.writeTo(out);
        ByteArrayDataInputStream in = new ByteArrayDataInputStream(out.buffer(), 0, out.position());
        in.readShort();
        return from.equals(Util.readAddress(in));
    }

    /**
     * Whether a discovery answer can hold as many members as its first four bytes say. JGroups allocates for that many.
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
