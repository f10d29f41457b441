package io.scrimplb.app.files.php;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.scrimplb.app.files.disk.TemporaryFiles;
import io.scrimplb.proxy.exchange.LoopCall;
import io.scrimplb.proxy.transport.loop.TightAllocator;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A queue of bytes that overflows from memory into a temporary file. No method blocks. At most one disk operation is in
 * progress at a time, and the listener is called when it ends.
 *
 * <p>All buffers are unpooled heap buffers, so they do not need to be released.
 */
final class Spool {

    /** The amount of data that may wait in memory. Most forms and pages are smaller, and never touch the disk. */
    static final int MEMORY_BYTES = 64 * 1024;

    /** Maximum size of a piece returned by {@link #poll}. A piece fits in one FastCGI record. */
    private static final int PIECE_BYTES = 60 * 1024;

    /**
     * Replaces {@code MEMORY_BYTES} and {@code PIECE_BYTES} while memory is scarce. The smaller buffers slow transfers
     * down, which is better than having to abort them for lack of memory.
     */
    static final int SCARCE_BYTES = 8 * 1024;

    private final LoopCall call;
    private final TemporaryFiles temporary;
    private final TemporaryFiles.Purpose purpose;

    private Runnable listener = () -> {};

    // The queued bytes are stored in three parts, oldest first: 'loaded' (read back from the file), 'file', and 'tail'
    // (not yet written to the file).
    private @Nullable ByteBuf loaded;
    private TemporaryFiles.@Nullable TemporaryFile file;
    private ByteBuf tail = Unpooled.EMPTY_BUFFER;

    private long readPosition;
    private long writePosition;

    /**
     * The size of the background read or write in progress, or 0 for none. No other thread may access the file during
     * that operation.
     */
    private int busyBytes;

    /** The memory usage that this spool last reported to {@code TemporaryFiles}. */
    private long countedBytes;

    /**
     * The size limit of the memory buffer, which is lowered when memory is scarce. Only add() changes the limit, so
     * that the buffer cannot unexpectedly become full between two writes.
     */
    private int maxTailBytes = MEMORY_BYTES;

    private @Nullable IOException writeFailure;
    private boolean mayWrite = true;
    private boolean retrying;
    private @Nullable IOException readFailure;
    private boolean closed;

    Spool(LoopCall call, TemporaryFiles temporary, TemporaryFiles.Purpose purpose) {
        this.call = call;
        this.temporary = temporary;
        this.purpose = purpose;
    }

    /** Sets the callback for the end of each disk operation. It runs through {@code call.execute}. */
    void setListener(Runnable next) {
        listener = next;
    }

    /**
     * Copies {@code data} into the spool's memory buffer. The caller must stop adding data while {@link #isFull} is
     * true.
     */
    void add(ByteBuffer data) {
        maxTailBytes = temporary.isMemoryScarce() ? SCARCE_BYTES : MEMORY_BYTES;
        if (tail.writableBytes() < data.remaining()) {
            // Use a new buffer, because pieces of the old one may still be in use.
            int waiting = tail.readableBytes();
            int capacity = Math.max(waiting + data.remaining(), Math.min(2 * waiting, 2 * MEMORY_BYTES));
            tail = allocate(capacity).writeBytes(tail);
        }
        tail.writeBytes(data);
        countMemory();
    }

    private void countMemory() {
        long bytes = closed ? 0 : memoryBytes();
        temporary.countMemory(bytes - countedBytes);
        countedBytes = bytes;
    }

    private int pieceBytes() {
        return temporary.isMemoryScarce() ? SCARCE_BYTES : Math.min(PIECE_BYTES, TightAllocator.affordableReadBytes());
    }

    private static ByteBuf allocate(int capacity) {
        return Unpooled.wrappedBuffer(new byte[capacity]).clear();
    }

    /** While a failed write is retried, the spool stays full, because the data will probably return to the buffer. */
    boolean isFull() {
        return retrying || tail.readableBytes() > maxTailBytes;
    }

    boolean isEmpty() {
        return loaded == null && busyBytes == 0 && readPosition == writePosition && !tail.isReadable();
    }

    long memoryBytes() {
        return (long) tail.capacity() + busyBytes + (loaded == null ? 0 : loaded.capacity());
    }

    long fileBytes() {
        return writePosition;
    }

    /** Returns why the last {@link #spill} failed, or null. Such a failure loses no data. */
    @Nullable
    IOException writeFailure() {
        return writeFailure;
    }

    /**
     * Starts moving data to the temporary file if the memory buffer is full. A failed write is not retried until
     * {@code poll} has removed some data, or {@link #allowRetry} is called.
     */
    void spill() {
        if (!isFull() || busyBytes > 0 || !mayWrite || closed) {
            return;
        }
        retrying = writeFailure != null;
        ByteBuf data = tail;
        tail = Unpooled.EMPTY_BUFFER;
        Callable<Long> write = () -> {
            if (file == null) {
                file = temporary.create(call, purpose);
            }
            file.append(data);
            return file.size();
        };
        Consumer<Long> done = size -> {
            writePosition = size;
            writeFailure = null;
        };
        runOnDisk(data.capacity(), write, done, cause -> {
            writeFailure = cause;
            mayWrite = false;
            ByteBuf newer = tail;
            tail = data;
            add(newer.nioBuffer());
        });
    }

    void allowRetry() {
        mayWrite = true;
    }

    /**
     * Removes and returns the oldest piece. Returns null if the queue is empty or is waiting for the disk.
     *
     * @throws IOException if the file could not be read
     */
    @Nullable
    ByteBuffer poll() throws IOException {
        if (readFailure != null) {
            throw readFailure;
        }
        ByteBuf piece = loaded;
        loaded = null;
        if (piece == null) {
            if (busyBytes > 0 || closed || isEmpty()) {
                return null;
            }
            if (readPosition < writePosition) {
                load();
                return null;
            }
            piece = tail.readSlice(Math.min(pieceBytes(), tail.readableBytes()));
            if (tail.readableBytes() <= SCARCE_BYTES) {
                // Copy the last few bytes to a small buffer, so that the large buffer can be freed.
                tail = tail.isReadable() ? allocate(tail.readableBytes()).writeBytes(tail) : Unpooled.EMPTY_BUFFER;
            }
        }
        countMemory();
        allowRetry();
        return piece.nioBuffer();
    }

    private void load() {
        FileChannel source = Objects.requireNonNull(file).channel();
        long position = readPosition;
        int length = (int) Math.min(pieceBytes(), writePosition - position);
        Callable<ByteBuf> read = () -> {
            ByteBuf piece = allocate(length);
            if (piece.writeBytes(source, position, length) <= 0) {
                throw new EOFException("the file has been truncated");
            }
            return piece;
        };
        Consumer<ByteBuf> done = piece -> {
            loaded = piece;
            readPosition += piece.readableBytes();
        };
        runOnDisk(length, read, done, cause -> readFailure = cause);
    }

    private <T> void runOnDisk(int bytes, Callable<T> work, Consumer<T> done, Consumer<IOException> failed) {
        busyBytes = bytes;
        countMemory();
        Consumer<T> afterSuccess = done.andThen(result -> diskFinished());
        Consumer<IOException> afterFailure = failed.andThen(cause -> diskFinished());
        if (file == null) {
            temporary.queue().submit(call, work, afterSuccess, afterFailure);
        } else {
            temporary.queue().resume(call, work, afterSuccess, afterFailure);
        }
    }

    private void diskFinished() {
        busyBytes = 0;
        retrying = false;
        countMemory();
        if (closed || readPosition == writePosition) {
            deleteFile();
        }
        if (!closed) {
            listener.run();
        }
    }

    private void deleteFile() {
        if (file != null) {
            temporary.queue().execute(file::close);
            file = null;
            readPosition = 0;
            writePosition = 0;
        }
    }

    /** Discards the contents. May be called repeatedly. */
    void close() {
        closed = true;
        loaded = null;
        tail = Unpooled.EMPTY_BUFFER;
        countMemory();
        if (busyBytes == 0) {
            deleteFile();
        }
    }
}
