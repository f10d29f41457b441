package io.scrimplb.membership.transport;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A frame that one member sends to another by way of a third member, the relay. The fields are encoded in declaration
 * order, and {@code seenAt} has a one-byte length prefix.
 *
 * @param member the recipient while the frame travels to the relay. The relay replaces it with the sender
 * @param circuit the random id of the relayed connection
 * @param sequence the zero-based number of a {@link Type#DATA} frame, per circuit and direction
 * @param seenAt the sender's IP address, which the relay fills in if it is known
 */
record RelayFrame(
        Type type,
        UUID member,
        long circuit,
        int sequence,
        @Nullable InetAddress seenAt,
        byte[] data) {
    /**
     * Maximum number of data bytes per frame. The whole frame must fit within {@link Frames#MAX_NEWCOMER_BYTES}, so
     * that joining members can use relays too.
     */
    static final int MAX_DATA_BYTES = 8 * 1024;

    private static final int FIXED_BYTES = 1 + 16 + Long.BYTES + Integer.BYTES + 1;
    private static final byte[] NOTHING = {};

    enum Type {
        /** Tests whether a member can be reached through the relay. */
        PROBE,
        /** The member's answer to a probe. */
        REACHED,
        /** Opens a relayed connection. */
        OPEN,
        DATA,
        /**
         * Ends a relayed connection. A relay also sends this frame in reply to a probe if it cannot reach the requested
         * member.
         */
        CLOSE
    }

    /** Creates a frame without data. */
    static RelayFrame of(Type type, UUID member, long circuit) {
        return new RelayFrame(type, member, circuit, 0, null, NOTHING);
    }

    /** Returns a copy of this frame for the relay to forward. The copy carries the sender's ID and address. */
    RelayFrame from(RemoteMember sender) {
        return new RelayFrame(type, sender.id(), circuit, sequence, sender.remote(), data);
    }

    byte[] encode() {
        byte[] address = seenAt == null ? NOTHING : seenAt.getAddress();
        return ByteBuffer.allocate(FIXED_BYTES + address.length + data.length)
                .put((byte) type.ordinal())
                .putLong(member.getMostSignificantBits())
                .putLong(member.getLeastSignificantBits())
                .putLong(circuit)
                .putInt(sequence)
                .put((byte) address.length)
                .put(address)
                .put(data)
                .array();
    }

    static RelayFrame decode(byte[] bytes) throws BadFrameException {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        try {
            Type type = Type.values()[in.get()];
            UUID member = new UUID(in.getLong(), in.getLong());
            long circuit = in.getLong();
            int sequence = in.getInt();
            byte[] address = new byte[Byte.toUnsignedInt(in.get())];
            in.get(address);
            if (in.remaining() > MAX_DATA_BYTES) {
                throw new BadFrameException("the relay frame is too large (" + bytes.length + " bytes)");
            }
            byte[] data = new byte[in.remaining()];
            in.get(data);
            InetAddress seenAt = address.length == 0 ? null : InetAddress.getByAddress(address);
            return new RelayFrame(type, member, circuit, sequence, seenAt, data);
        } catch (BufferUnderflowException | ArrayIndexOutOfBoundsException | UnknownHostException e) {
            throw new BadFrameException("malformed relay frame");
        }
    }
}
