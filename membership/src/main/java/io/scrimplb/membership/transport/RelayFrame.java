package io.scrimplb.membership.transport;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * What two members send each other through a relay. The fields are written in this order, the address with one byte of
 * length before it.
 *
 * @param member the receiver on the way to the relay, and the sender on the way from it
 * @param circuit random number of a relayed connection
 * @param sequence counts the {@link Type#DATA} frames of a circuit in one direction, from 0
 * @param seenAt on the way from the relay: the IP address at the other end of its connection with the sender, if known
 */
record RelayFrame(
        Type type,
        UUID member,
        long circuit,
        int sequence,
        @Nullable InetAddress seenAt,
        byte[] data) {
    /** Most data in one frame, bytes. The frame stays below {@link Frames#MAX_NEWCOMER_BYTES}. */
    static final int MAX_DATA_BYTES = 8 * 1024;

    private static final int FIXED_BYTES = 1 + 16 + Long.BYTES + Integer.BYTES + 1;
    private static final byte[] NOTHING = {};

    enum Type {
        /** Asks whether the relay reaches the member. */
        PROBE,
        /** The member's answer to a probe. */
        REACHED,
        /** Opens a circuit. */
        OPEN,
        DATA,
        CLOSE
    }

    /** A frame without data. */
    static RelayFrame of(Type type, UUID member, long circuit) {
        return new RelayFrame(type, member, circuit, 0, null, NOTHING);
    }

    /** This frame as the relay passes it on. */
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
