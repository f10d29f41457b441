package io.scrimplb.app.files.disk;

import io.netty.buffer.ByteBuf;
import io.scrimplb.app.platform.process.disk.DiskQueue;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.proxy.exchange.LoopCall;
import io.scrimplb.proxy.transport.socket.FileLimit;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Creates the temporary files of a process. Together they use at most half of the free disk space. See
 * {@link ResourceTotal} for what happens then. Thread-safe. All file operations block.
 */
public final class TemporaryFiles {

    /** Maximum number of open temporary files. */
    static final long MAX_FILES = Math.min(4096, FileLimit.OPEN_FILES / 2);

    /** How much data all transfers together may keep in memory in order to avoid temporary files. */
    public static final long SPARE_MEMORY_BYTES = Runtime.getRuntime().maxMemory() / 16;

    private static final Set<StandardOpenOption> NEW_WITHOUT_NAME = Set.of(
            StandardOpenOption.CREATE_NEW,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE,
            StandardOpenOption.DELETE_ON_CLOSE);

    /** States how much a request depends on its file. */
    public enum Purpose {
        /** The request fails without the file. */
        REQUIRED,

        /**
         * The request can proceed without the file. An optional file never displaces another file, and leaves a
         * quarter of the capacity free for required files.
         */
        OPTIONAL;

        private boolean take(ResourceTotal total, ResourceTotal.Claim claim, long amount, long capacity) {
            return this == REQUIRED
                    ? total.take(claim, amount, capacity)
                    : total.takeIfFree(claim, amount, capacity / 4 * 3);
        }
    }

    /** Thrown when a temporary file cannot be created or extended. */
    public static final class NoSpaceException extends IOException {
        private static final long serialVersionUID = 1;

        private NoSpaceException(Path directory, String reason) {
            super("cannot keep an upload in " + directory + " (" + reason + ")");
        }
    }

    private final Optional<Path> preferred;
    private final long maxBytes;
    private final ResourceTotal bytes = new ResourceTotal();
    private final ResourceTotal files = new ResourceTotal();
    private final AtomicLong memoryBytes = new AtomicLong();
    private final DiskQueue queue;

    /**
     * @param preferred the directory to use if it is writable. The system's temporary directory is often small or
     *     memory-backed
     * @param maxBytes limits the size of all files together, even if the disk has room for more
     * @param timeout how long a request waits for one operation on the disk
     */
    public TemporaryFiles(Optional<Path> preferred, long maxBytes, Duration timeout) {
        this.queue = new DiskQueue("temporary", timeout);
        this.preferred = preferred;
        this.maxBytes = maxBytes;
    }

    /** Returns the queue for operations on temporary files. */
    public DiskQueue queue() {
        return queue;
    }

    /**
     * Adjusts the number of bytes that transfers are buffering in memory. When the total gets too high, {@code
     * isMemoryScarce} tells them to move their data to temporary files.
     */
    public void countMemory(long change) {
        memoryBytes.addAndGet(change);
    }

    /** Returns whether transfers should move their data to temporary files as early as possible. */
    public boolean isMemoryScarce() {
        return memoryBytes.get() > SPARE_MEMORY_BYTES;
    }

    public long usedBytes() {
        return bytes.used();
    }

    /** Creates a file for a request, which is aborted if the file has to make room for another client. */
    public TemporaryFile create(LoopCall call, Purpose purpose) throws NoSpaceException {
        Path directory =
                preferred.filter(Files::isWritable).orElseGet(() -> Path.of(System.getProperty("java.io.tmpdir")));
        ResourceTotal.Claim slot = new ResourceTotal.Claim(call);
        if (!purpose.take(files, slot, 1, MAX_FILES)) {
            throw new NoSpaceException(directory, "there are too many temporary files");
        }
        try {
            return new TemporaryFile(directory, slot, new ResourceTotal.Claim(call), purpose);
        } catch (IOException e) {
            files.release(slot);
            throw new NoSpaceException(directory, IoErrorText.text(e));
        }
    }

    /** A temporary file. It is unlinked when opened, so even a crash does not leave it behind. Not thread-safe. */
    public final class TemporaryFile implements Closeable {
        private final Path directory;
        private final ResourceTotal.Claim slot;
        private final ResourceTotal.Claim space;
        private final Purpose purpose;
        private final FileChannel file;

        private long size;
        private boolean closed;

        private TemporaryFile(Path directory, ResourceTotal.Claim slot, ResourceTotal.Claim space, Purpose purpose)
                throws IOException {
            this.directory = directory;
            this.slot = slot;
            this.space = space;
            this.purpose = purpose;
            this.file = FileChannel.open(
                    directory.resolve("scrimp-" + UUID.randomUUID()),
                    NEW_WITHOUT_NAME,
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        }

        /** Appends the readable bytes of a buffer without consuming them. A failure leaves the size unchanged. */
        public void append(ByteBuf data) throws NoSpaceException {
            int length = data.readableBytes();
            long capacity = Math.min(maxBytes, directory.toFile().getUsableSpace() / 2 + bytes.used() / 2);
            if (!purpose.take(bytes, space, length, capacity)) {
                throw new NoSpaceException(directory, "temporary files already take half of the free space");
            }
            try {
                for (int written = 0; written < length; ) {
                    written += data.getBytes(data.readerIndex() + written, file, size + written, length - written);
                }
            } catch (IOException e) {
                bytes.giveBack(space, length);
                throw new NoSpaceException(directory, IoErrorText.text(e));
            }
            size += length;
        }

        public long size() {
            return size;
        }

        /** Returns the channel from which the file can be read. The caller must not close it. */
        public FileChannel channel() {
            return file;
        }

        @Override
        public void close() {
            if (closed) {
                return;
            }
            closed = true;
            try {
                file.close();
            } catch (IOException ignored) {
                // Even a failed close releases the file descriptor, and the file's contents are no longer needed.
            }
            bytes.release(space);
            files.release(slot);
        }
    }
}
