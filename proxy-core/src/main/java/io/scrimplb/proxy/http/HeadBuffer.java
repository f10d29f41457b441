package io.scrimplb.proxy.http;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.scrimplb.proxy.transport.loop.SendBuffer;
import java.util.Arrays;

/** A reusable, growable buffer for an outgoing head and the start of its body. Not thread-safe. */
public final class HeadBuffer {
    private static final byte[] CRLF = {'\r', '\n'};

    /** Size to which {@link #clear} shrinks the buffer. Heads are seldom longer. */
    private static final int KEPT_BYTES = 4 * 1024;

    /** Extra capacity reserved when growing, so that the headers added by the proxy do not force another resize. */
    private static final int ROOM_BYTES = 512;

    private byte[] bytes = new byte[1024];
    private int length;

    public void clear() {
        length = 0;
        if (bytes.length > KEPT_BYTES) {
            bytes = new byte[KEPT_BYTES];
        }
    }

    public void put(byte[] from, int start, int end) {
        int count = end - start;
        reserve(count);
        System.arraycopy(from, start, bytes, length, count);
        length += count;
    }

    public void put(byte[] from) {
        put(from, 0, from.length);
    }

    public void putCrlf() {
        put(CRLF);
    }

    /** @param value not negative */
    public void putNumber(long value) {
        int digits = 1;
        for (long rest = value / 10; rest > 0; rest /= 10) {
            digits++;
        }
        reserve(digits);
        length += digits;
        long rest = value;
        for (int at = length - 1; digits > 0; digits--, at--) {
            bytes[at] = (byte) ('0' + rest % 10);
            rest /= 10;
        }
    }

    /** Copies all readable bytes. The caller releases the buffer. */
    public void put(ByteBuf from) {
        int count = from.readableBytes();
        reserve(count);
        from.readBytes(bytes, length, count);
        length += count;
    }

    public int length() {
        return length;
    }

    public void sendTo(SendBuffer sending, Channel to) {
        sending.put(to, bytes, 0, length);
    }

    /** @param end index after the last byte */
    public void sendTo(SendBuffer sending, Channel to, int from, int end) {
        sending.put(to, bytes, from, end - from);
    }

    /** Returns the backing array, of which the first {@link #length()} bytes are valid. It must not be modified. */
    public byte[] array() {
        return bytes;
    }

    private void reserve(int count) {
        if (bytes.length - length < count) {
            bytes = Arrays.copyOf(bytes, Math.max(bytes.length * 3 / 2, length + count + ROOM_BYTES));
        }
    }
}
