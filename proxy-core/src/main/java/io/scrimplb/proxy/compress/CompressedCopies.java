package io.scrimplb.proxy.compress;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A complete body, and the compressed copies that have been made of it so far. Thread-safe. */
public final class CompressedCopies {
    private final byte[] original;
    private final Runnable onGrowth;
    private volatile byte @Nullable [] zstd;
    private volatile byte @Nullable [] gzip;

    /**
     * @param original the body, which must not be changed
     * @param onGrowth called after a copy has been added
     */
    public CompressedCopies(byte[] original, Runnable onGrowth) {
        this.original = original;
        this.onGrowth = onGrowth;
    }

    /** Returns whether a body with this {@code Content-Type} is worth compressing. */
    public static boolean isWorthwhile(String contentType) {
        return CompressibleTypes.isCompressible(contentType);
    }

    public byte[] original() {
        return original;
    }

    /** Returns the size of all copies together. */
    public long bytes() {
        long bytes = 0;
        for (ContentCoding coding : ContentCoding.values()) {
            byte[] copy = get(coding);
            bytes += copy == null ? 0 : copy.length;
        }
        return bytes;
    }

    byte @Nullable [] get(ContentCoding coding) {
        return coding == ContentCoding.ZSTD ? zstd : gzip;
    }

    /** Compresses the body and closes the compressor. Returns null if the budget for compression ran out. */
    byte @Nullable [] make(Compressor compressor) {
        ByteArrayOutputStream output = new ByteArrayOutputStream(original.length / 4);
        Consumer<ByteBuffer> collect = data -> {
            byte[] piece = new byte[data.remaining()];
            data.duplicate().get(piece);
            output.writeBytes(piece);
        };
        boolean isWhole;
        try {
            compressor.transform(ByteBuffer.wrap(original), collect);
            compressor.finish(collect);
            isWhole = compressor.isActive();
        } finally {
            compressor.close();
        }
        if (!isWhole) {
            return null;
        }
        byte[] copy = output.toByteArray();
        if (compressor.coding() == ContentCoding.ZSTD) {
            zstd = copy;
        } else {
            gzip = copy;
        }
        onGrowth.run();
        return copy;
    }
}
