package io.scrimplb.app.files.server;

import io.netty.buffer.ByteBuf;
import io.scrimplb.proxy.transport.loop.TightAllocator;
import java.io.EOFException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** The ranges of an open file, with the text that separates them in a multipart response. */
final class FileBody implements Body {
    /** Estimated heap overhead of an open file. The same amount is added for each part of the response. */
    private static final int OVERHEAD_BYTES = 256;

    /**
     * A piece of the response body: literal text, such as a multipart boundary, followed by {@code length} bytes of the
     * file starting at {@code position}. The text may be empty, and the length may be 0.
     */
    record Part(String text, long position, long length) {}

    private final FileChannel file;
    private final Deque<Part> parts;
    private final long heldBytes;
    private long remainingBytes;

    FileBody(FileChannel file, List<Part> parts) {
        this.file = file;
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
