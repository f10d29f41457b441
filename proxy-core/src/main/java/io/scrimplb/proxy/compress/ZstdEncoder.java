package io.scrimplb.proxy.compress;

import com.github.luben.zstd.EndDirective;
import com.github.luben.zstd.ZstdCompressCtx;
import com.github.luben.zstd.util.Native;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Writes one frame of Zstandard (RFC 8878) with the native library of zstd-jni. */
final class ZstdEncoder implements Encoder {

    /** Level 3 matches the compression ratio of gzip level 4 and is four times as fast. */
    private static final int LEVEL = 3;

    // Sizes of zstd's window and search tables, as base-2 logarithms. They are kept small because the defaults need 3.5
    // MB for each response of unknown length.
    private static final int WINDOW_LOG = 16;
    private static final int HASH_LOG = 14;
    private static final int CHAIN_LOG = 13;

    private static final boolean AVAILABLE = load();

    private final long contentLength;
    private final byte[] output;
    private @Nullable ZstdCompressCtx context;
    private boolean storing;

    /**
     * @param contentLength the content length, which lets the library allocate less for small bodies; negative if
     *     unknown
     * @param output a scratch buffer, used only during a call
     */
    ZstdEncoder(long contentLength, byte[] output) {
        this.contentLength = contentLength;
        this.output = output;
    }

    /** Returns whether the native library works on this machine. The first call loads it. */
    static boolean isAvailable() {
        return AVAILABLE;
    }

    private static boolean load() {
        try {
            Native.load();
            return true;
        } catch (LinkageError | RuntimeException e) {
            LoggerFactory.getLogger(ZstdEncoder.class)
                    .warn(
                            "responses are compressed with gzip only, because the library for zstd cannot be loaded:"
                                    + " {}. The library needs Linux on x86-64 or aarch64. In addition, java.io.tmpdir must be"
                                    + " writable and not mounted with noexec",
                            String.valueOf(e.getMessage()).lines().findFirst().orElse(""));
            return false;
        }
    }

    @Override
    public void write(byte[] data, int length, Consumer<ByteBuffer> out) {
        ByteBuffer source = ByteBuffer.wrap(data, 0, length);
        if (storing) {
            out.accept(rawBlock(length, false));
            out.accept(source);
            return;
        }
        while (source.hasRemaining()) {
            compress(source, EndDirective.CONTINUE, out);
        }
    }

    @Override
    public void flush(Consumer<ByteBuffer> out) {
        drain(EndDirective.FLUSH, out);
    }

    @Override
    public void storeFromNowOn() {
        storing = true;
        close();
    }

    @Override
    public void finish(Consumer<ByteBuffer> out) {
        if (storing) {
            out.accept(rawBlock(0, true));
        } else {
            drain(EndDirective.END, out);
        }
    }

    @Override
    public void close() {
        if (context != null) {
            context.close();
            context = null;
        }
    }

    private void drain(EndDirective directive, Consumer<ByteBuffer> out) {
        ByteBuffer nothing = ByteBuffer.allocate(0);
        boolean done;
        do {
            done = compress(nothing, directive, out);
        } while (!done);
    }

    /**
     * Compresses input. Returns whether zstd has finished the operation that {@code directive} requests, such as ending
     * the frame.
     */
    private boolean compress(ByteBuffer source, EndDirective directive, Consumer<ByteBuffer> out) {
        ByteBuffer target = ByteBuffer.wrap(output);
        boolean done = started().compressByteBufferStream(target, source, directive);
        out.accept(target.flip());
        return done;
    }

    private ZstdCompressCtx started() {
        ZstdCompressCtx zstd = context;
        if (zstd == null) {
            zstd = new ZstdCompressCtx();
            context = zstd;
            zstd.setLevel(LEVEL)
                    .setWindowLog(WINDOW_LOG)
                    .setHashLog(HASH_LOG)
                    .setChainLog(CHAIN_LOG)
                    .setChecksum(false);
            if (contentLength >= 0) {
                zstd.setPledgedSrcSize(contentLength);
            }
        }
        return zstd;
    }

    /**
     * Returns the header of an uncompressed block (RFC 8878, 3.1.1.2). Uncompressed blocks can be appended without
     * going through the zstd library, because the frame has no checksum that would need updating.
     */
    private static ByteBuffer rawBlock(int length, boolean last) {
        int header = (length << 3) | (last ? 1 : 0);
        return ByteBuffer.wrap(new byte[] {(byte) header, (byte) (header >> 8), (byte) (header >> 16)});
    }
}
