package io.scrimplb.membership.transport;

import java.io.DataInput;
import java.io.IOException;
import java.util.function.Supplier;
import org.jgroups.BaseMessage;
import org.jgroups.BytesMessage;
import org.jgroups.EmptyMessage;
import org.jgroups.Global;
import org.jgroups.Header;
import org.jgroups.Message;
import org.jgroups.MessageFactory;
import org.jgroups.ObjectMessage;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.logging.LogFactory;
import org.jgroups.util.ByteArrayDataInputStream;
import org.jgroups.util.Digest;
import org.jgroups.util.MutableDigest;
import org.jgroups.util.SeqnoList;

/**
 * Protects JGroups from malicious messages. By default, JGroups parses a frame before identifying the sender, and
 * parsing can run any class's {@code readObject} method or no-argument constructor.
 *
 * <p>This class disables Java deserialisation in JGroups. A message's payload must be empty, a byte array, or one of
 * three types that JGroups needs internally. The restrictions are process-wide, because JGroups keeps its factories in
 * static fields.
 */
public final class SafeMessages extends MessageFactory {
    /** The number of messages to which the stack must limit its own retransmission requests. */
    public static final int RETRANSMISSION_BATCH = 1_024;

    private static final String FILTER_PROPERTY = "jgroups.deserialization.filter";
    private static final String NOTHING = "!*";

    /**
     * A resource that maps JGroups type IDs to classes. JGroups' default mapping is too broad: it lets a peer
     * instantiate 60 types, and loads 120 classes at startup.
     */
    static final String MAGIC_NUMBERS = "io/scrimplb/membership/transport/magic-numbers.xml";

    static final String PROTOCOL_IDS = "io/scrimplb/membership/transport/protocol-ids.xml";

    private SafeMessages() {}

    /**
     * Restricts the classes and message types that JGroups will deserialize. Must be called before the process opens
     * its first JGroups channel. Idempotent.
     */
    public static void install() {
        // Block Java deserialisation of all classes. The property must be set early, because JGroups reads it only on
        // first use.
        System.setProperty(FILTER_PROPERTY, NOTHING);
        System.setProperty(Global.MAGIC_NUMBER_FILE, MAGIC_NUMBERS);
        System.setProperty(Global.PROTOCOL_ID_FILE, PROTOCOL_IDS);
        // LogFactory is the first class that would cause the lookup.
        OwnHostName.initializeWithoutLookup();
        LogFactory.setCustomLogFactory(JGroupsLog.factory());
        synchronized (SafeMessages.class) {
            creators[Message.BYTES_MSG] = BoundedBytes::new;
            creators[Message.EMPTY_MSG] = Empty::new;
            creators[Message.OBJ_MSG] = ProtocolObject::new;
            // Reject the remaining message types, which no protocol in our stack uses.
            creators[Message.NIO_MSG] = refused("NIO");
            creators[Message.LONG_MSG] = refused("LONG");
            creators[Message.COMPOSITE_MSG] = refused("COMPOSITE");
            creators[Message.FRAG_MSG] = refused("FRAG");
            creators[Message.EARLYBATCH_MSG] = refused("EARLYBATCH");
        }
    }

    private static Supplier<Message> refused(String type) {
        return () -> {
            throw new IllegalArgumentException("messages of type " + type + " are not accepted");
        };
    }

    /**
     * Returns the number of unread bytes in a received frame.
     *
     * @throws IOException if the input is not backed by a byte array
     */
    static int remaining(DataInput in) throws IOException {
        if (in instanceof ByteArrayDataInputStream frame) {
            return frame.limit() - frame.position();
        }
        throw new IOException("messages can only be read from a frame");
    }

    /**
     * Reads the flags and headers. Addresses are taken from the connection, so a message that contains its own
     * addresses is rejected.
     */
    private static Header[] readHeaders(BaseMessage message, DataInput in) throws IOException, ClassNotFoundException {
        if (in.readByte() != 0) {
            throw new IOException("a message must not contain addresses");
        }
        message.setFlag(in.readShort(), false, false);
        return AllowedHeaders.read(in);
    }

    private static final class Empty extends EmptyMessage {
        @Override
        public void readFrom(DataInput in) throws IOException, ClassNotFoundException {
            headers = readHeaders(this, in);
        }

        @Override
        public Supplier<Message> create() {
            return Empty::new;
        }
    }

    /** Refuses a payload that is longer than its frame. */
    private static final class BoundedBytes extends BytesMessage {
        @Override
        public void readFrom(DataInput in) throws IOException, ClassNotFoundException {
            headers = readHeaders(this, in);
            readPayload(in);
        }

        @Override
        public void readPayload(DataInput in) throws IOException {
            int length = in.readInt();
            if (length < -1 || length > remaining(in)) {
                throw new IOException("a payload of " + length + " bytes does not fit into its frame");
            }
            if (length >= 0) {
                byte[] bytes = new byte[length];
                in.readFully(bytes);
                setArray(bytes, 0, length);
            }
        }

        @Override
        public Supplier<Message> create() {
            return BoundedBytes::new;
        }
    }

    /**
     * A message whose payload is restricted to the types that JGroups needs internally: digests (for STABLE) and lists
     * of missing messages (for NAKACK2 and UNICAST3).
     */
    private static final class ProtocolObject extends ObjectMessage {
        private static final short DIGEST = ClassConfigurator.getMagicNumber(Digest.class);
        private static final short MUTABLE_DIGEST = ClassConfigurator.getMagicNumber(MutableDigest.class);
        private static final short SEQNO_LIST = ClassConfigurator.getMagicNumber(SeqnoList.class);
        /**
         * Maximum number of messages that one retransmission request may ask for. This bounds the work that a malicious
         * peer can cause. Legitimate requests stay far below the limit.
         */
        private static final int MAX_REQUESTED = 16 * RETRANSMISSION_BATCH;

        @Override
        public void readFrom(DataInput in) throws IOException, ClassNotFoundException {
            headers = readHeaders(this, in);
            readPayload(in);
        }

        @Override
        public void readPayload(DataInput in) throws IOException, ClassNotFoundException {
            if (in.readByte() == 0) {
                return;
            }
            short magic = in.readShort();
            if (magic == SEQNO_LIST) {
                checkSeqnoList(in);
                SeqnoList list = new SeqnoList();
                list.readFrom(in);
                setObject(list);
            } else if (magic == DIGEST || magic == MUTABLE_DIGEST) {
                Digest digest = magic == DIGEST ? new Digest() : new MutableDigest();
                digest.readFrom(in);
                setObject(digest);
            } else {
                throw new IOException("an object of kind " + magic + " is not accepted");
            }
        }

        @Override
        public Supplier<Message> create() {
            return ProtocolObject::new;
        }

        /**
         * Validates the declared size of a list of missing messages. JGroups trusts this size when it allocates and
         * scans the list's bit set.
         */
        private static void checkSeqnoList(DataInput in) throws IOException {
            if (remaining(in) < Integer.BYTES || !(in instanceof ByteArrayDataInputStream frame)) {
                throw new IOException("the list of missing messages has no length");
            }
            int start = frame.position();
            int bits = frame.readInt();
            frame.position(start);
            if (bits < 1 || bits > MAX_REQUESTED || bits / Byte.SIZE > remaining(frame)) {
                throw new IOException("a list of " + bits + " missing messages does not fit into its frame");
            }
        }
    }
}
