package io.scrimplb.proxy.compress;

import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * Compresses one stream. Native memory is allocated on the first write. Output buffers are valid only during the call
 * to the consumer.
 */
interface Encoder {

    /**
     * Encodes the first {@code length} bytes of the array. The length must be between 1 and {@link
     * Compressors#PIECE_BYTES}.
     */
    void write(byte[] data, int length, Consumer<ByteBuffer> out);

    /**
     * Flushes the output so that the receiver can decode all data written so far. May only be called after {@link
     * #write}.
     */
    void flush(Consumer<ByteBuffer> out);

    /**
     * Frees the compressor's native memory without ending the stream. Later data is written in the format's
     * uncompressed blocks, so the receiver can still decode it. May only be called directly after {@link #flush}.
     */
    void storeFromNowOn();

    /** Ends the stream. */
    void finish(Consumer<ByteBuffer> out);

    /** Frees the native memory. May be called repeatedly. */
    void close();
}
