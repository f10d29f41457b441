package io.scrimplb.app.files.server;

import io.netty.buffer.ByteBuf;
import io.scrimplb.proxy.exchange.LoopCall;
import io.scrimplb.proxy.transport.loop.TightAllocator;
import java.io.EOFException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.BooleanSupplier;

/** The ranges of an open file, with the text that separates them in a multipart response. */
final class FileBody implements Body {
    /** Estimated heap overhead of an open file. The same amount is added for each part of the response. */
    private static final int OVERHEAD_BYTES = 256;

    /**
     * A piece of the response body: literal text, such as a multipart boundary, followed by {@code length} bytes of the
     * file starting at {@code position}. The text may be empty, and the length may be 0.
     */
    record Part(String text, long position, long length) {}

    /** Less than this is cheaper to copy than to load into the page cache and send from there. */
    private static final int MIN_LOAD_BYTES = 512 * 1024;

    /** At this size, the trip to the disk thread costs a few percent of sending. */
    private static final int MAX_LOAD_BYTES = 64 << 20;

    private final FileChannel file;
    private final BooleanSupplier isCacheable;
    private final Deque<Part> parts;
    private final long heldBytes;
    private long remainingBytes;

    /** How much to load next, which follows the client's speed. It is 0 once loading has proved to be of no use. */
    private int loadBytes = 4 * MIN_LOAD_BYTES;

    private boolean knowsFileSystem;

    /** @param isCacheable tells whether the file is {@linkplain PageCache#covers covered} by the page cache; may block */
    FileBody(FileChannel file, List<Part> parts, BooleanSupplier isCacheable) {
        this.file = file;
        this.isCacheable = isCacheable;
        this.parts = new ArrayDeque<>(parts);
        long held = OVERHEAD_BYTES;
        for (Part part : parts) {
            remainingBytes += part.text().length() + part.length();
            held += part.text().length() + OVERHEAD_BYTES;
        }
        this.heldBytes = held;
    }

    long remainingBytes() {
        return remainingBytes;
    }

    @Override
    public ByteBuf read() throws IOException {
        int size = (int) Math.min(remainingBytes, TightAllocator.affordableReadBytes());
        ByteBuf piece = TightAllocator.INSTANCE.directBuffer(size, size);
        try {
            while (piece.isWritable()) {
                Part part = parts.removeFirst();
                int chars = Math.min(part.text().length(), piece.writableBytes());
                piece.writeCharSequence(part.text().substring(0, chars), StandardCharsets.ISO_8859_1);
                int bytes = (int) Math.min(part.length(), piece.writableBytes());
                readFully(file, part.position(), piece, bytes);
                if (chars < part.text().length() || bytes < part.length()) {
                    parts.addFirst(
                            new Part(part.text().substring(chars), part.position() + bytes, part.length() - bytes));
                }
            }
        } catch (IOException | RuntimeException e) {
            piece.release();
            throw e;
        }
        remainingBytes -= size;
        if (!hasMore()) {
            close();
        }
        return piece;
    }

    /** Returns whether the next piece is better sent by {@link #load} and {@link #sendLoaded} than read. */
    boolean prefersLoading() {
        return loadBytes > 0
                && remainingBytes > MIN_LOAD_BYTES
                && parts.size() == 1
                && parts.getFirst().text().isEmpty();
    }

    /** Loads the next piece into the page cache, and returns its length. If that is 0, use {@link #read}. Blocks. */
    int load() throws IOException {
        int length = (int) Math.min(loadBytes, remainingBytes - 1);
        int loaded = knowsFileSystem || isCacheable.getAsBoolean()
                ? PageCache.load(file, parts.getFirst().position(), length)
                : 0;
        knowsFileSystem = true;
        if (loaded == 0) {
            loadBytes = 0;
        }
        return loaded;
    }

    /** Sends what has just been loaded. The body must not be used or closed until {@code done} runs. */
    void sendLoaded(LoopCall call, int length, Runnable done) {
        Part part = parts.removeFirst();
        call.writeFile(file, part.position(), length, sent -> {
            parts.addFirst(new Part("", part.position() + sent, part.length() - sent));
            remainingBytes -= sent;
            loadBytes = Math.max(MIN_LOAD_BYTES, Math.min(sent == length ? 4 * sent : sent, MAX_LOAD_BYTES));
            done.run();
        });
    }

    private static void readFully(FileChannel file, long position, ByteBuf into, int length) throws IOException {
        for (int done = 0; done < length; ) {
            int count = into.writeBytes(file, position + done, length - done);
            if (count < 0) {
                throw new EOFException("the file was truncated while it was being sent");
            }
            done += count;
        }
    }

    @Override
    public boolean hasMore() {
        return remainingBytes > 0;
    }

    @Override
    public long heldBytes() {
        return heldBytes;
    }

    @Override
    public void close() {
        try {
            file.close();
        } catch (IOException ignored) {
            // The descriptor is released anyway, and nothing has been written.
        }
    }
}
