package io.scrimplb.proxy.h2;

import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;

/**
 * Finds out how much heap the dynamic table of an HPACK decoder takes (RFC 7541, 4). A browser fills a few kilobytes. A peer that sends
 * tiny entries fills 18 KB with 500 bytes. Netty has no public way to ask. Without access to its private one, every table counts as full.
 */
final class HpackTableSize {
    /** HPACK counts an entry as its name, its value and this overhead (4.1). */
    private static final int COUNTED_OVERHEAD_BYTES = 32;

    /** What the five objects of an entry take beyond that. */
    private static final int UNCOUNTED_BYTES = 112;

    static final int MAX_BYTES = Http2CodecUtil.DEFAULT_HEADER_TABLE_SIZE
            / COUNTED_OVERHEAD_BYTES
            * (COUNTED_OVERHEAD_BYTES + UNCOUNTED_BYTES);

    private record Access(Field decoder, Method entries, Method size) {}

    private static final @Nullable Access ACCESS = access();

    private HpackTableSize() {}

    /** Bytes of heap, up to {@link #MAX_BYTES}. */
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

    /** The most by which so many bytes of a field block can make a table grow. An entry needs at least two of them. */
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
