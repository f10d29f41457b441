package io.scrimplb.proxy.h2;

import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;

/**
 * Measures the heap used by an HPACK decoder's dynamic table (RFC 7541, 4). This cannot be estimated from the bytes
 * received, because a malicious peer can make the table use 18 KB by sending just 500 bytes.
 *
 * <p>The table is read by reflection, because Netty has no API for it. If reflection fails, the table is assumed to be
 * full.
 */
final class HpackTableSize {
    /** The fixed overhead that HPACK adds to the size of each table entry (RFC 7541, 4.1). */
    private static final int COUNTED_OVERHEAD_BYTES = 32;

    /** Heap used by an entry's five Java objects, beyond the size that HPACK counts. */
    private static final int UNCOUNTED_BYTES = 112;

    static final int MAX_BYTES = Http2CodecUtil.DEFAULT_HEADER_TABLE_SIZE
            / COUNTED_OVERHEAD_BYTES
            * (COUNTED_OVERHEAD_BYTES + UNCOUNTED_BYTES);

    private record Access(Field decoder, Method entries, Method size) {}

    private static final @Nullable Access ACCESS = access();

    private HpackTableSize() {}

    /** Returns the heap used by the decoder's table, at most {@link #MAX_BYTES}. */
    static long of(DefaultHttp2HeadersDecoder headers) {
        if (ACCESS == null) {
            return MAX_BYTES;
        }
        try {
            Object decoder = ACCESS.decoder().get(headers);
            long entries = (Integer) ACCESS.entries().invoke(decoder);
            return entries * UNCOUNTED_BYTES + (Long) ACCESS.size().invoke(decoder);
        } catch (ReflectiveOperationException e) {
            return MAX_BYTES;
        }
    }

    /**
     * Returns how much the heap usage of the HPACK table can grow when a header block of this size is decoded. In the
     * worst case, every two bytes of the block add an entry to the table.
     */
    static int maxGrowth(int blockBytes) {
        return Math.min(MAX_BYTES, blockBytes / 2 * (COUNTED_OVERHEAD_BYTES + UNCOUNTED_BYTES));
    }

    private static @Nullable Access access() {
        try {
            Field decoder = DefaultHttp2HeadersDecoder.class.getDeclaredField("hpackDecoder");
            Method entries = decoder.getType().getDeclaredMethod("length");
            Method size = decoder.getType().getDeclaredMethod("size");
            boolean open = decoder.trySetAccessible() && entries.trySetAccessible() && size.trySetAccessible();
            return open ? new Access(decoder, entries, size) : null;
        } catch (ReflectiveOperationException e) {
            return null;
        }
    }
}
