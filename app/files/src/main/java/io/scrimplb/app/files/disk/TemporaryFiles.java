package io.scrimplb.app.files.disk;

import io.netty.buffer.ByteBuf;
import io.scrimplb.app.routing.local.server.DiskQueue;
import io.scrimplb.proxy.transport.FileLimit;
import io.scrimplb.seed.io.IoErrorText;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Creates the temporary files of a process. Together they use at most half of the free disk space. A {@link Quota}
 * divides that space among applications and clients. Thread-safe. All file operations block.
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
         * The request can proceed without the file. Optional files must leave half of the capacity free for required
         * files.
         */
        OPTIONAL;

        private long partOf(long limit) {
            return this == REQUIRED ? limit : limit / 2;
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
    private final Quota bytes = new Quota();
    private final Quota files = new Quota();
    private final AtomicLong memoryBytes = new AtomicLong();
    private final DiskQueue queue = new DiskQueue("temporary");

    /**
     * @param preferred the directory to use if it is writable. The system's temporary directory is often small or
     *     memory-backed
     */
    public TemporaryFiles(Optional<Path> preferred) {
        this(preferred, Long.MAX_VALUE);
    }

    /** @param maxBytes limits the size of all files together, even if the disk has room for more */
    public TemporaryFiles(Optional<Path> preferred, long maxBytes) {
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

    /** @param client the result of {@code ClientAddresses.clientKey} */
    public TemporaryFile create(String application, long client, Purpose purpose) throws NoSpaceException {
        Path directory =
                preferred.filter(Files::isWritable).orElseGet(() -> Path.of(System.getProperty("java.io.tmpdir")));
        if (!files.take(application, client, 1, purpose.partOf(MAX_FILES))) {
            throw new NoSpaceException(directory, "the client or the application has too many temporary files");
        }
        try {
            return new TemporaryFile(directory, application, client, purpose);
        } catch (IOException e) {
            files.release(application, client, 1);
            throw new NoSpaceException(directory, IoErrorText.text(e));
        }
    }

    /** A temporary file. It is unlinked when opened, so even a crash does not leave it behind. Not thread-safe. */
    public final class TemporaryFile implements Closeable {
        private final Path directory;
        private final String application;
        private final long client;
        private final Purpose purpose;
        private final FileChannel file;

        private long size;
        private boolean closed;

        private TemporaryFile(Path directory, String application, long client, Purpose purpose) throws IOException {
            this.directory = directory;
            this.application = application;
            this.client = client;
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
            if (!bytes.take(application, client, length, purpose.partOf(capacity))) {
                throw new NoSpaceException(
                        directory, "the client or the application has used up its share of the free space");
            }
            try {
                for (int written = 0; written < length; ) {
                    written += data.getBytes(data.readerIndex() + written, file, size + written, length - written);
                }
            } catch (IOException e) {
                bytes.release(application, client, length);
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
            bytes.release(application, client, size);
            files.release(application, client, 1);
        }
    }
}
