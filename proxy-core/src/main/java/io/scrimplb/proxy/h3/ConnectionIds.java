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
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Makes the connection IDs of one socket, and the tokens with which its clients prove their address (RFC 9000, 5.1 and 8.1.2). Runs on the
 * socket's event loop.
 *
 * <pre>
 * ID     tag of the process (4) | index of the socket (1) | HMAC of the client's address and first ID, or of a counter (11)
 * token  time in seconds (4) | HMAC of the time, the client's address and both IDs (16) | the ID that the client chose first
 * </pre>
 */
final class ConnectionIds implements QuicConnectionIdGenerator, QuicTokenHandler {
    static final int LENGTH = 16;

    /** Bytes of the key for {@link #ALGORITHM}. */
    static final int KEY_BYTES = 32;

    /** A client uses its token one round trip after it got it, and repeats that a few times. */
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
    private final long salt = ThreadLocalRandom.current().nextLong();
    private long further;
    private boolean retrying;
    private InetAddress client = InetAddress.getLoopbackAddress();

    /** @param validating whether a client without a token has to prove its address now */
    ConnectionIds(int tag, int index, byte[] key, BooleanSupplier validating) {
        this.tag = tag;
        this.index = index;
        this.validating = validating;
        try {
            mac = Mac.getInstance(ALGORITHM);
            mac.init(new SecretKeySpec(key, ALGORITHM));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** @param at index of an ID of {@link #LENGTH} bytes */
    static int tag(ByteBuf packet, int at) {
        return packet.getInt(at);
    }

    /** @param at as for {@link #tag} */
    static int index(ByteBuf packet, int at) {
        return packet.getUnsignedByte(at + INDEX_OFFSET);
    }

    /** Sets the sender of the datagram that is read next. IDs depend on it, so nobody can learn those of another address. */
    void reading(InetAddress sender) {
        client = sender;
    }

    /** The first ID of a connection. It is the same for each datagram with which the client begins. */
    @Override
    public ByteBuffer newId(ByteBuffer ofClient, ByteBuffer firstId, int length) {
        return firstOwn(firstId);
    }

    private ByteBuffer firstOwn(ByteBuffer firstId) {
        // One datagram of a client may get a token while another begins a connection. The client then needs a second
        // one.
        mac.update(retrying ? FOR_RETRY_ID : FOR_ID);
        mac.update(ByteBuffer.allocate(1).put((byte) client.getAddress().length).flip());
        mac.update(client.getAddress());
        mac.update(firstId.duplicate());
        return signedId();
    }

    /** A further ID, which a client needs to move. Netty asks for several with the same input. */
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

    /** Netty calls only the other one. */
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

    private static int seconds() {
        return (int) TimeUnit.MILLISECONDS.toSeconds(System.currentTimeMillis());
    }
}
