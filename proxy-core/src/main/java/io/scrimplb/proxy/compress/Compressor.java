package io.scrimplb.proxy.compress;

import io.scrimplb.proxy.filter.ResponseStage.BodyTransformer;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * Compresses one response body and charges the CPU time to the {@link CompressionBudget}. If the budget runs out, the
 * rest is sent as uncompressed blocks in the same format.
 */
final class Compressor implements BodyTransformer {

    private final ContentCoding coding;
    private final Encoder encoder;
    private final CompressionBudget budget;
    private final byte[] piece;

    /** Whether this compressor still holds its memory and is compressing. */
    private boolean active = true;

    private boolean unflushed;

    /**
     * @param budget the compression budget. The caller must already have reserved this compressor's memory
     * @param piece a scratch buffer, whose contents need not survive between calls
     */
    Compressor(ContentCoding coding, Encoder encoder, CompressionBudget budget, byte[] piece) {
        this.coding = coding;
        this.encoder = encoder;
        this.budget = budget;
        this.piece = piece;
    }

    ContentCoding coding() {
        return coding;
    }

    /** Returns false once the budget has run out, so that the rest is not compressed. */
    boolean isActive() {
        return active;
    }

    @Override
    public void transform(ByteBuffer data, Consumer<ByteBuffer> out) {
        while (data.hasRemaining()) {
            int length = Math.min(data.remaining(), piece.length);
            data.get(piece, 0, length);
            budget.charge(() -> encoder.write(piece, length, out));
            unflushed = true;
            if (active && !budget.hasTime(System.nanoTime())) {
                flush(out);
                encoder.storeFromNowOn();
                release();
            }
        }
    }

    @Override
    public void flush(Consumer<ByteBuffer> out) {
        if (active && unflushed) {
            unflushed = false;
            budget.charge(() -> encoder.flush(out));
        }
    }

    @Override
    public void finish(Consumer<ByteBuffer> out) {
        budget.charge(() -> encoder.finish(out));
    }

    @Override
    public long heldBytes() {
        return active ? coding.stateBytes() : 0;
    }

    @Override
    public void close() {
        release();
        encoder.close();
    }

    private void release() {
        if (active) {
            active = false;
            budget.release(coding.stateBytes());
        }
    }
}
