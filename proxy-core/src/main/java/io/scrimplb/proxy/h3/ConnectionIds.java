package io.scrimplb.proxy.h3;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.handler.codec.quic.QuicConnectionIdGenerator;
import io.netty.handler.codec.quic.QuicTokenHandler;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Generates the connection IDs for one socket, and the tokens that validate its clients' addresses (RFC 9000, sections
 * 5.1 and 8.1.2). Runs on the socket's event loop. The formats are as follows, with lengths in bytes:
 *
 * <pre>
 * ID     process tag (4) | socket index (1) | HMAC of the client's address and original ID, or of a counter (11)
 * token  time in seconds (4) | HMAC of the time, the client's address and both IDs (16) | the client's original ID
 * </pre>
 */
final class ConnectionIds implements QuicConnectionIdGenerator, QuicTokenHandler {
    static final int LENGTH = 16;

    /** Key length for {@link #ALGORITHM}. */
    static final int KEY_BYTES = 32;

    /** Lifetime of a Retry token. A client uses its token after one round trip, and may retransmit it a few times. */
    static final int TOKEN_SECONDS = 30;

    private static final String ALGORITHM = "HmacSHA256";
    private static final int INDEX_OFFSET = Integer.BYTES;
    private static final int MAC_BYTES = 16;
    private static final int FIRST_ID_OFFSET = Integer.BYTES + MAC_BYTES;
    private static final int MAX_ID_BYTES = 20;
    private static final byte FOR_ID = 1;
    private static final byte FOR_FURTHER_ID = 2;
    private static final byte FOR_RETRY_ID = 3;
    private static final byte FOR_TOKEN = 4;

    private final int tag;
    private final int index;
    private final Mac mac;
    private final BooleanSupplier validating;
    private final LongSupplier currentMillis;
    private final long salt = ThreadLocalRandom.current().nextLong();
    private long further;
    private boolean retrying;
    private InetAddress client = InetAddress.getLoopbackAddress();

    /**
     * @param validating reports whether new clients must currently prove that their source address is genuine, by
     *     echoing the token from a QUIC Retry packet
     * @param currentMillis a time source such as {@link System#currentTimeMillis()}
     */
    ConnectionIds(int tag, int index, byte[] key, BooleanSupplier validating, LongSupplier currentMillis) {
        this.tag = tag;
        this.index = index;
        this.validating = validating;
        this.currentMillis = currentMillis;
        try {
            mac = Mac.getInstance(ALGORITHM);
            mac.init(new SecretKeySpec(key, ALGORITHM));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /**
     * Returns the part of a connection ID that identifies the process that issued it.
     *
     * @param at the offset in {@code packet} of an ID of {@link #LENGTH} bytes
     */
    static int tag(ByteBuf packet, int at) {
        return packet.getInt(at);
    }

    /**
     * Returns the index of the socket that issued a connection ID.
     *
     * @param at the offset of the ID in {@code packet}
     */
    static int index(ByteBuf packet, int at) {
        return packet.getUnsignedByte(at + INDEX_OFFSET);
    }

    /**
     * Records which address the datagram being processed came from. New connection IDs depend on this address, so an
     * attacker elsewhere cannot make us generate a victim's ID.
     */
    void setSender(InetAddress sender) {
        client = sender;
    }

    /**
     * Returns the server's ID for a new connection. It is derived from the ID that the client chose, so that all of the
     * client's initial datagrams lead to the same connection.
     */
    @Override
    public ByteBuffer newId(ByteBuffer ofClient, ByteBuffer firstId, int length) {
        return firstOwn(firstId);
    }

    ByteBuffer firstOwn(ByteBuffer firstId) {
        // Hash a different prefix for Retry packets, so that their IDs differ from those of real connections.
        mac.update(retrying ? FOR_RETRY_ID : FOR_ID);
        mac.update(ByteBuffer.allocate(1).put((byte) client.getAddress().length).flip());
        mac.update(client.getAddress());
        mac.update(firstId.duplicate());
        return signedId();
    }

    /**
     * Returns an additional ID for a connection. The ID is not derived from {@code input}, because Netty passes
     * the same input several times and needs a different ID each time.
     */
    @Override
    public ByteBuffer newId(ByteBuffer input, int length) {
        return newId(length);
    }

    @Override
    public ByteBuffer newId(int length) {
        mac.update(FOR_FURTHER_ID);
        mac.update(ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(salt)
                .putLong(further++)
                .flip());
        return signedId();
    }

    private ByteBuffer signedId() {
        ByteBuffer id = ByteBuffer.allocate(LENGTH).putInt(tag).put((byte) index);
        return id.put(mac.doFinal(), 0, id.remaining()).flip();
    }

    @Override
    public int maxConnectionIdLength() {
        return LENGTH;
    }

    @Override
    public boolean isIdempotent() {
        return true;
    }

    @Override
    public boolean writeToken(ByteBuf out, ByteBuf firstId, InetSocketAddress address) {
        retrying = validating.getAsBoolean();
        if (!retrying) {
            return false;
        }
        int now = seconds();
        ByteBuffer first = firstId.nioBuffer();
        out.writeInt(now).writeBytes(sign(now, address, first, firstOwn(first))).writeBytes(first.duplicate());
        return true;
    }

    @Override
    public TokenValidationResult validateToken(ByteBuf token, InetSocketAddress address, ByteBuf id) {
        int firstIdBytes = token.readableBytes() - FIRST_ID_OFFSET;
        if (firstIdBytes < 0 || firstIdBytes > MAX_ID_BYTES || id.readableBytes() != LENGTH) {
            return TokenValidationResult.invalidToken();
        }
        int issued = token.getInt(0);
        byte[] expected = sign(issued, address, token.nioBuffer(FIRST_ID_OFFSET, firstIdBytes), id.nioBuffer());
        boolean valid = MessageDigest.isEqual(expected, ByteBufUtil.getBytes(token, Integer.BYTES, MAC_BYTES))
                && Math.abs(seconds() - issued) <= TOKEN_SECONDS;
        return valid ? TokenValidationResult.odcidFromToken(FIRST_ID_OFFSET) : TokenValidationResult.invalidToken();
    }

    /** Unused, because Netty calls only the three-argument overload. */
    @Override
    public int validateToken(ByteBuf token, InetSocketAddress address) {
        return -1;
    }

    @Override
    public int maxTokenLength() {
        return FIRST_ID_OFFSET + MAX_ID_BYTES;
    }

    private byte[] sign(int issued, InetSocketAddress address, ByteBuffer firstId, ByteBuffer id) {
        byte[] from = address.getAddress().getAddress();
        mac.update(FOR_TOKEN);
        mac.update(ByteBuffer.allocate(Integer.BYTES + 1)
                .putInt(issued)
                .put((byte) from.length)
                .flip());
        mac.update(from);
        mac.update(id.duplicate());
        mac.update(firstId.duplicate());
        return Arrays.copyOf(mac.doFinal(), MAC_BYTES);
    }

    private int seconds() {
        return (int) TimeUnit.MILLISECONDS.toSeconds(currentMillis.getAsLong());
    }
}
