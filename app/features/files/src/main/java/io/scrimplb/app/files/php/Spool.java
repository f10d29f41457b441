package io.scrimplb.app.files.php;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.scrimplb.app.files.disk.TemporaryFiles;
import io.scrimplb.proxy.exchange.LoopCall;
import io.scrimplb.proxy.transport.loop.TightAllocator;
import java.io.EOFException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A queue of bytes that overflows from memory into a temporary file. No method blocks. At most one disk operation is in
 * progress at a time, and the listener is called when it ends.
 *
 * <p>Data is kept in direct buffers, which sockets and files can use without a further copy. There is less direct memory
 * than heap, so the heap is used while many transfers hold data.
 */
final class Spool {

    /** The amount of data that may wait in memory. Most forms and pages are smaller, and never touch the disk. */
    static final int MEMORY_BYTES = 64 * 1024;

    /**
     * Replaces the size of the memory buffer and of a piece while memory is scarce. The smaller buffers slow transfers
     * down, which is better than having to abort them for lack of memory.
     */
    static final int SCARCE_BYTES = 8 * 1024;

    private final LoopCall call;
    private final TemporaryFiles temporary;
    private final TemporaryFiles.Purpose purpose;

    private Runnable listener = () -> {};

    // The queued bytes are stored in three parts, oldest first: 'loaded' (read back from the file), 'file', and 'tail'
    // (not yet written to the file).
    private ByteBuf loaded = Unpooled.EMPTY_BUFFER;
    private TemporaryFiles.@Nullable TemporaryFile file;
    private ByteBuf tail = Unpooled.EMPTY_BUFFER;

    private long readPosition;
    private long writePosition;

    /** The buffer of the read or write in progress, if any. No other thread may access the file during that operation. */
    private ByteBuf busy = Unpooled.EMPTY_BUFFER;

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
     *
     * @param followingBytes roughly how much the caller is about to add, so that one buffer can take all of it
     */
    void add(ByteBuf data, int followingBytes) {
        // The memory buffer grows with what is already on disk, so only a body that has proved large gets a large one.
        maxTailBytes = temporary.isMemoryScarce()
                ? SCARCE_BYTES
                : (int) Math.max(MEMORY_BYTES, Math.min(writePosition / 2, diskBytes()));
        if (tail.writableBytes() < data.readableBytes()) {
            int waiting = tail.readableBytes();
            int expected =
                    writePosition == 0 ? Math.min(2 * waiting, 2 * maxTailBytes) : maxTailBytes + data.readableBytes();
            moveTail(Math.max(waiting + data.readableBytes() + followingBytes, expected));
        }
        tail.writeBytes(data);
        countMemory();
    }

    private void moveTail(int capacity) {
        ByteBuf former = tail;
        tail = (temporary.isMemoryScarce()
                        ? Unpooled.wrappedBuffer(new byte[capacity]).clear()
                        : direct(capacity))
                .writeBytes(former);
        former.release();
    }

    private void countMemory() {
        long bytes = closed ? 0 : memoryBytes();
        temporary.countMemory(bytes - countedBytes);
        countedBytes = bytes;
    }

    private int pieceBytes() {
        return temporary.isMemoryScarce() ? SCARCE_BYTES : TightAllocator.affordableReadBytes();
    }

    /**
     * Returns how much to read or write at once. Each trip to a disk thread has a price, so a large upload makes large
     * ones. Output is stored only for slow clients, which would hold large buffers for long.
     */
    private int diskBytes() {
        return purpose == TemporaryFiles.Purpose.REQUIRED ? pieceBytes() : Math.min(MEMORY_BYTES, pieceBytes());
    }

    private static ByteBuf direct(int capacity) {
        return TightAllocator.INSTANCE.directBuffer(capacity, capacity);
    }

    /** While a failed write is retried, the spool stays full, because the data will probably return to the buffer. */
    boolean isFull() {
        return retrying || tail.readableBytes() > maxTailBytes;
    }

    boolean isEmpty() {
        return !loaded.isReadable() && !isBusy() && readPosition == writePosition && !tail.isReadable();
    }

    long memoryBytes() {
        return (long) tail.capacity() + busy.capacity() + loaded.capacity();
    }

    /** Returns the part of {@link #memoryBytes} that is in direct buffers. */
    long directBytes() {
        return directBytes(tail) + directBytes(busy) + directBytes(loaded);
    }

    private static long directBytes(ByteBuf buffer) {
        return buffer.isDirect() ? buffer.capacity() : 0;
    }

    private boolean isBusy() {
        return busy.capacity() > 0;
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
        if (!isFull() || isBusy() || !mayWrite || closed) {
            return;
        }
        retrying = writeFailure != null;
        ByteBuf data = tail;
        tail = Unpooled.EMPTY_BUFFER;
        Callable<ByteBuf> write = () -> {
            if (file == null) {
                file = temporary.create(call, purpose);
            }
            file.append(data);
            return data;
        };
        Runnable done = () -> {
            writePosition = Objects.requireNonNull(file).size();
            writeFailure = null;
            data.release();
        };
        runOnDisk(data, write, done, cause -> {
            writeFailure = cause;
            mayWrite = false;
            ByteBuf newer = tail;
            tail = data;
            add(newer, 0);
            newer.release();
        });
    }

    void allowRetry() {
        mayWrite = true;
    }

    /**
     * Removes and returns the oldest piece, as a direct buffer that the caller must release. Returns null if the queue is
     * empty or is waiting for the disk.
     *
     * @throws IOException if the file could not be read
     */
    @Nullable
    ByteBuf poll() throws IOException {
        if (readFailure != null) {
            throw readFailure;
        }
        ByteBuf piece;
        if (loaded.isReadable()) {
            piece = loaded;
            loaded = Unpooled.EMPTY_BUFFER;
        } else if (isBusy() || closed || isEmpty()) {
            return null;
        } else if (readPosition < writePosition) {
            load();
            return null;
        } else {
            piece = pollTail();
        }
        countMemory();
        allowRetry();
        return piece;
    }

    private ByteBuf pollTail() {
        int length = Math.min(pieceBytes(), tail.readableBytes());
        boolean whole = tail.isDirect() && length == tail.writerIndex() && length >= tail.capacity() / 2;
        ByteBuf piece = whole ? tail.retain() : direct(length).writeBytes(tail, length);
        if (whole || !tail.isReadable()) {
            tail.release();
            tail = Unpooled.EMPTY_BUFFER;
        } else if (tail.readableBytes() <= SCARCE_BYTES) {
            // Copy the last few bytes to a small buffer, so that the large buffer can be freed.
            moveTail(tail.readableBytes());
        }
        return piece;
    }

    private void load() {
        FileChannel source = Objects.requireNonNull(file).channel();
        long position = readPosition;
        ByteBuf piece = direct((int) Math.min(diskBytes(), writePosition - position));
        Callable<ByteBuf> read = () -> {
            if (piece.writeBytes(source, position, piece.capacity()) <= 0) {
                throw new EOFException("the file has been truncated");
            }
            return piece;
        };
        Runnable done = () -> {
            loaded = piece;
            readPosition += piece.readableBytes();
        };
        runOnDisk(piece, read, done, cause -> {
            readFailure = cause;
            piece.release();
        });
    }

    /** @param work returns the buffer, so that the queue releases it if the event loop has shut down */
    private void runOnDisk(ByteBuf buffer, Callable<ByteBuf> work, Runnable done, Consumer<IOException> failed) {
        busy = buffer;
        countMemory();
        Consumer<ByteBuf> afterSuccess = result -> diskFinished(done);
        Consumer<IOException> afterFailure = cause -> diskFinished(() -> failed.accept(cause));
        if (file == null) {
            temporary.queue().submit(call, work, afterSuccess, afterFailure);
        } else {
            temporary.queue().resume(call, work, afterSuccess, afterFailure);
        }
    }

    private void diskFinished(Runnable outcome) {
        busy = Unpooled.EMPTY_BUFFER;
        retrying = false;
        outcome.run();
        if (closed) {
            close();
            return;
        }
        countMemory();
        if (readPosition == writePosition) {
            deleteFile();
        }
        listener.run();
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
        loaded.release();
        loaded = Unpooled.EMPTY_BUFFER;
        tail.release();
        tail = Unpooled.EMPTY_BUFFER;
        countMemory();
        if (!isBusy()) {
            deleteFile();
        }
    }
}
