package io.scrimplb.seed.provider;

import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.Sha256;
import io.scrimplb.seed.ProviderConfig;
import io.scrimplb.seed.SeedConfigException;
import io.scrimplb.seed.SeedConflictException;
import io.scrimplb.seed.SeedException;
import io.scrimplb.seed.SeedProvider;
import io.scrimplb.seed.SeedSet;
import io.scrimplb.seed.SeedSnapshot;
import io.scrimplb.seed.SeedStore;
import io.scrimplb.seed.SeedVersion;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.UUID;

/**
 * Stores the seed list in a file, usually on a shared file system. If the configured path is a folder, the file name is
 * {@value #DEFAULT_NAME}. A missing file counts as an empty list.
 *
 * <p>Writers take a lock and replace the file atomically. A write fails if the file has changed since the writer read
 * it.
 *
 * <p>On file systems without working locks, simultaneous writes can lose an address. The address reappears the next
 * time its load balancer publishes it.
 */
final class FileSeedProvider implements SeedStore {
    static final String DEFAULT_NAME = "scrimplb.json";

    private final Path configured;
    private final Duration lockTimeout;

    FileSeedProvider(Path path) {
        this(path, SeedFileLock.TIMEOUT);
    }

    FileSeedProvider(Path path, Duration lockTimeout) {
        this.configured = path.toAbsolutePath();
        this.lockTimeout = lockTimeout;
    }

    /** Creates the provider from the key {@code path}. */
    static SeedProvider create(ProviderConfig config) throws SeedConfigException {
        String path = config.text("path");
        try {
            return new FileSeedProvider(Path.of(path));
        } catch (InvalidPathException e) {
            throw new SeedConfigException("'path' is not a path: " + e.getReason());
        }
    }

    @Override
    public String type() {
        return "file";
    }

    @Override
    public String location() {
        return "file " + configured;
    }

    @Override
    public SeedSnapshot read() throws SeedException {
        Path file = target();
        byte[] content;
        try (InputStream in = Files.newInputStream(file)) {
            content = in.readNBytes(SeedSet.MAX_BYTES + 1);
        } catch (NoSuchFileException e) {
            return SeedSnapshot.absent();
        } catch (IOException e) {
            throw failure("cannot be read", e);
        }
        return SeedSnapshot.parse(content, new SeedVersion.Tagged(Sha256.hex(content)), location());
    }

    @Override
    public void write(SeedSet seeds, SeedVersion version) throws SeedException {
        Path file = target();
        Path folder = file.getParent();
        if (folder == null || !Files.isDirectory(folder)) {
            throw new SeedException(location() + " cannot be written: create or mount the folder " + folder + " first");
        }
        try (SeedFileLock ignored = SeedFileLock.take(file, lockTimeout)) {
            if (!current(file).equals(version)) {
                throw new SeedConflictException("another member changed " + location() + " at the same time");
            }
            replace(file, seeds.toJson());
        } catch (IOException e) {
            throw failure("cannot be written", e);
        }
    }

    /** Replaces the file in one step: after a crash it has either the old content or the new one. */
    private static void replace(Path file, byte[] content) throws IOException {
        // Name the temporary file ourselves. Files.createTempFile would set mode 0600, so other users of a shared
        // folder could not read the seeds.
        Path fresh = file.resolveSibling("." + file.getFileName() + "." + UUID.randomUUID() + ".tmp");
        try {
            try (FileChannel out = FileChannel.open(fresh, StandardOpenOption.WRITE, StandardOpenOption.CREATE_NEW)) {
                ByteBuffer bytes = ByteBuffer.wrap(content);
                while (bytes.hasRemaining()) {
                    out.write(bytes);
                }
                out.force(true);
            }
            Files.move(fresh, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        } finally {
            Files.deleteIfExists(fresh);
        }
    }

    private static SeedVersion current(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return new SeedVersion.Tagged(Sha256.hex(in.readNBytes(SeedSet.MAX_BYTES + 1)));
        } catch (NoSuchFileException e) {
            return new SeedVersion.Absent();
        }
    }

    /** Returns the seed file with symbolic links resolved, so that a rename replaces the file rather than the link. */
    private Path target() {
        Path file = Files.isDirectory(configured) ? configured.resolve(DEFAULT_NAME) : configured;
        try {
            return file.toRealPath();
        } catch (IOException e) {
            return file;
        }
    }

    private SeedException failure(String what, IOException e) {
        String why = e instanceof AccessDeniedException
                ? "permission denied; allow this user to read and write the file and its folder"
                : IoErrorText.text(e);
        return new SeedException(location() + " " + what + ": " + why, e);
    }
}
