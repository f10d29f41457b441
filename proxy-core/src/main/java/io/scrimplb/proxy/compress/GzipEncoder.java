package io.scrimplb.proxy.compress;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.function.Consumer;
import java.util.zip.CRC32;
import java.util.zip.Deflater;
import org.jspecify.annotations.Nullable;

/** Writes gzip (RFC 1952) with the zlib of the JDK. */
final class GzipEncoder implements Encoder {

    /** The compression level. The usual level 6 would make HTML only 7% smaller and take 60% longer. */
    private static final int LEVEL = 4;

    /** The gzip header: deflate method, no file name, no timestamp, unknown operating system. */
    private static final byte[] HEADER = {0x1f, (byte) 0x8b, 8, 0, 0, 0, 0, 0, 0, (byte) 0xff};

    private final byte[] output;
    private final CRC32 checksum = new CRC32();
    private @Nullable Deflater deflater;
    private boolean storing;

    /** The uncompressed size modulo 2^32, as the gzip format requires. */
    private int size;

    /** @param output a scratch buffer, used only during a call */
    GzipEncoder(byte[] output) {
        this.output = output;
    }

    @Override
    public void write(byte[] data, int length, Consumer<ByteBuffer> out) {
        checksum.update(data, 0, length);
        size += length;
        if (storing) {
            out.accept(storedBlock(length, false));
            out.accept(ByteBuffer.wrap(data, 0, length));
            return;
        }
        Deflater zlib = started(out);
        zlib.setInput(data, 0, length);
        while (!zlib.needsInput()) {
            deflate(zlib, Deflater.NO_FLUSH, out);
        }
    }

    @Override
    public void flush(Consumer<ByteBuffer> out) {
        Deflater zlib = started(out);
        int written;
        do {
            written = deflate(zlib, Deflater.SYNC_FLUSH, out);
        } while (written == output.length);
    }

    @Override
    public void storeFromNowOn() {
        storing = true;
        close();
    }

    @Override
    public void finish(Consumer<ByteBuffer> out) {
        if (storing) {
            out.accept(storedBlock(0, true));
        } else {
            Deflater zlib = started(out);
            zlib.finish();
            while (!zlib.finished()) {
                deflate(zlib, Deflater.NO_FLUSH, out);
            }
        }
        out.accept(
                littleEndian(8).putInt((int) checksum.getValue()).putInt(size).flip());
    }

    @Override
    public void close() {
        if (deflater != null) {
            deflater.end();
            deflater = null;
        }
    }

    private Deflater started(Consumer<ByteBuffer> out) {
        Deflater zlib = deflater;
        if (zlib == null) {
            zlib = new Deflater(LEVEL, true);
            deflater = zlib;
            out.accept(ByteBuffer.wrap(HEADER));
        }
        return zlib;
    }

    private int deflate(Deflater zlib, int flush, Consumer<ByteBuffer> out) {
        int written = zlib.deflate(output, 0, output.length, flush);
        out.accept(ByteBuffer.wrap(output, 0, written));
        return written;
    }

    /**
     * Returns the header of an uncompressed block (RFC 1951, 3.2.4). This header must start at a byte boundary, so the
     * caller must flush any compressed output first.
     */
    private static ByteBuffer storedBlock(int length, boolean last) {
        return littleEndian(5)
                .put((byte) (last ? 1 : 0))
                .putShort((short) length)
                .putShort((short) ~length)
                .flip();
    }

    private static ByteBuffer littleEndian(int bytes) {
        return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }
}
