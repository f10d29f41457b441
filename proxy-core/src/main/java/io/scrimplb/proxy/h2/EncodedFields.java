package io.scrimplb.proxy.h2;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersEncoder;
import io.netty.util.AsciiString;
import org.jspecify.annotations.Nullable;

/**
 * Wraps header fields that {@link HpackWriter} has already encoded, so that they can pass through Netty's codec in
 * place of ordinary headers.
 */
final class EncodedFields extends OpaqueHeaders {
    private static final AsciiString FINAL = AsciiString.cached("200");

    private final byte[] bytes;
    private final int length;
    private final boolean interim;

    /**
     * @param bytes not copied; must not change until the section is sent
     * @param interim whether this is the head of an interim response
     */
    EncodedFields(byte[] bytes, int length, boolean interim) {
        this.bytes = bytes;
        this.length = length;
        this.interim = interim;
    }

    /** Size of the encoded section in bytes. */
    int length() {
        return length;
    }

    /** Returns a placeholder status, since Netty's codec only needs to distinguish interim from final responses. */
    @Override
    public @Nullable CharSequence status() {
        return interim ? INTERIM : FINAL;
    }

    @Override
    public int size() {
        return 1;
    }

    @Override
    public boolean isEmpty() {
        return false;
    }

    /**
     * Writes already encoded header blocks for one connection. Before the first block, it tells the peer that HPACK's
     * dynamic table will not be used.
     */
    static final class Encoder implements Http2HeadersEncoder, Http2HeadersEncoder.Configuration {
        private boolean begun;
        private long tableSize = 4096;
        private long listSize = Long.MAX_VALUE;

        @Override
        public void encodeHeaders(int streamId, Http2Headers headers, ByteBuf buffer) {
            if (!begun) {
                begun = true;
                buffer.writeByte(HpackWriter.NO_DYNAMIC_TABLE);
            }
            EncodedFields fields = (EncodedFields) headers;
            buffer.writeBytes(fields.bytes, 0, fields.length);
        }

        @Override
        public Configuration configuration() {
            return this;
        }

        @Override
        public void maxHeaderTableSize(long max) {
            tableSize = max;
        }

        @Override
        public long maxHeaderTableSize() {
            return tableSize;
        }

        @Override
        public void maxHeaderListSize(long max) {
            listSize = max;
        }

        @Override
        public long maxHeaderListSize() {
            return listSize;
        }
    }
}
