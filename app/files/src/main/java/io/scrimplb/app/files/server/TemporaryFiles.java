package io.scrimplb.app.files.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.FileRegion;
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
 * Creates temporary files that buffer uploads and directory listings. Together they use at most half of the free disk
 * space. Thread-safe.
 */
public final class TemporaryFiles {

    private static final Set<StandardOpenOption> NEW_WITHOUT_NAME = Set.of(
            StandardOpenOption.CREATE_NEW,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE,
            StandardOpenOption.DELETE_ON_CLOSE);

    private final Optional<Path> preferred;
    private final AtomicLong usedBytes = new AtomicLong();

    /**
     * @param preferred where to put the files, if writable. The fallback is the system's temporary directory, which is
     *     often small or held in RAM
     */
    public TemporaryFiles(Optional<Path> preferred) {
        this.preferred = preferred;
    }

    /** Thrown when a temporary file cannot be created or extended. */
    static final class NoSpaceException extends IOException {
        private static final long serialVersionUID = 1;

        NoSpaceException(Path directory, String reason) {
            super("cannot keep an upload or a listing in " + directory + " (" + reason + ")");
        }
    }

    Spool create() throws NoSpaceException {
        Path directory =
                preferred.filter(Files::isWritable).orElseGet(() -> Path.of(System.getProperty("java.io.tmpdir")));
        try {
            return new Spool(
                    directory,
                    FileChannel.open(
                            directory.resolve("scrimp-" + UUID.randomUUID()),
                            NEW_WITHOUT_NAME,
                            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"))));
        } catch (IOException e) {
            throw new NoSpaceException(directory, IoErrorText.text(e));
        }
    }

    /** A temporary file. It is unlinked when opened, so even a crash does not leave it behind. Not thread-safe. */
    final class Spool implements Closeable {
        private final Path directory;
        private final FileChannel file;

        private long size;

        private Spool(Path directory, FileChannel file) {
            this.directory = directory;
            this.file = file;
        }

        /** Appends all readable bytes of a buffer without releasing it. */
        void append(ByteBuf bytes) throws NoSpaceException {
            size += bytes.readableBytes();
            if (usedBytes.addAndGet(bytes.readableBytes()) > directory.toFile().getUsableSpace()) {
                throw new NoSpaceException(directory, "temporary files would take more than half of the free space");
            }
            try {
                while (bytes.isReadable()) {
                    bytes.readBytes(file, bytes.readableBytes());
                }
            } catch (IOException e) {
                throw new NoSpaceException(directory, IoErrorText.text(e));
            }
        }

        long size() {
            return size;
        }

        FileRegion region(long position, long count) {
            return Response.region(file, position, count);
        }

        @Override
        public void close() {
            usedBytes.addAndGet(-size);
            size = 0;
            try {
                file.close();
            } catch (IOException ignored) {
                // The descriptor is released anyway, and the contents are no longer needed.
            }
        }
    }
}
