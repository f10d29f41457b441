package io.scrimplb.proxy.compress;

import io.scrimplb.proxy.transport.loop.MemoryBudget;
import io.scrimplb.proxy.transport.loop.MemoryBudget.Area;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Creates compressors as long as memory and CPU time are available. Confined to one event loop. */
public final class Compressors {

    /** Limits compressors to a third of the loop's share of the heap. */
    private static final int MEMORY_PART = 3;

    /**
     * New responses are sent uncompressed while more than 70% of the memory budget is in use. Skipping compression is
     * better than running out of memory and closing connections.
     */
    private static final double MAX_UTILIZATION = 0.7;

    /** Maximum number of bytes passed to a compression library per call. */
    static final int PIECE_BYTES = 32 * 1024;

    private final CompressionBudget budget;
    private final BooleanSupplier shortOfMemory;

    // Scratch buffers shared by all compressors on this loop.
    private final byte[] input = new byte[PIECE_BYTES];
    private final byte[] output = new byte[PIECE_BYTES];

    private String lastAcceptEncoding = "";
    private List<ContentCoding> lastAccepted = List.of();

    public Compressors(MemoryBudget memory) {
        this(
                new CompressionBudget(() -> memory.share(Area.HEAP) / MEMORY_PART, System.nanoTime()),
                () -> memory.processUtilization() > MAX_UTILIZATION);
    }

    Compressors(CompressionBudget budget, BooleanSupplier shortOfMemory) {
        this.budget = budget;
        this.shortOfMemory = shortOfMemory;
    }

    /**
     * Unpacks and loads the native zstd library in advance, so that no event loop blocks on it. May be called from any
     * thread. Subsequent calls do nothing.
     */
    public static void loadLibraries() {
        var unused = ZstdEncoder.isAvailable();
    }

    /** See {@link ContentCoding#accepted}. Most browsers send the same header, so the last result is remembered. */
    List<ContentCoding> accepted(String acceptEncoding) {
        if (!acceptEncoding.equals(lastAcceptEncoding)) {
            lastAccepted = List.copyOf(ContentCoding.accepted(acceptEncoding));
            lastAcceptEncoding = acceptEncoding;
        }
        return lastAccepted;
    }

    /**
     * Opens a compressor, which the caller must close. The codings that the client accepts are tried in order.
     *
     * @param length the content length, or a negative value if unknown
     * @return the compressor, or null if the response must be sent uncompressed
     */
    @Nullable
    Compressor open(List<ContentCoding> accepted, long length) {
        long now = System.nanoTime();
        if (accepted.isEmpty() || shortOfMemory.getAsBoolean() || !budget.hasTime(now)) {
            return null;
        }
        for (ContentCoding coding : accepted) {
            if ((coding != ContentCoding.ZSTD || ZstdEncoder.isAvailable()) && budget.reserve(coding.stateBytes())) {
                Encoder encoder =
                        coding == ContentCoding.ZSTD ? new ZstdEncoder(length, output) : new GzipEncoder(output);
                return new Compressor(coding, encoder, budget, input);
            }
        }
        return null;
    }
}
