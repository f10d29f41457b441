package io.scrimplb.app.platform.process.state;

import io.scrimplb.io.IoErrorText;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A directory for state that persists across restarts. The directory is set to mode 0700, even if it already exists,
 * and its files to 0600. Files are replaced atomically, so a crash or power failure leaves either the old or the new
 * content. Thread-safe as long as no two threads write the same file.
 */
public final class StateDirectory {

    /** The environment variable in which systemd names the directory. */
    public static final String VARIABLE = "STATE_DIRECTORY";
    /** The subdirectory in which the embedded store keeps the shared configuration. */
    public static final String SHARED_CONFIGURATION = "shared-configuration";

    /** Maximum size of a file that is read. Typical state files are a few kilobytes. */
    private static final long MAX_BYTES = 16L << 20;

    static final String FRESH = ".new";
    private static final Set<StandardOpenOption> CREATE =
            Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);

    static final String LOCK_FILE = "lock";
    private static final String DIRECTORY = "rwx------";
    private static final String FILE = "rw-------";

    private final Path directory;
    /** Null if several processes may write here. */
    private final @Nullable Lock lock;

    /**
     * Creates an instance without accessing the disk.
     *
     * @param directory the directory, which is created when the first file is written
     */
    public StateDirectory(Path directory) {
        this(directory, null);
    }

    private StateDirectory(Path directory, @Nullable Lock lock) {
        this.directory = directory;
        this.lock = lock;
    }

    /**
     * Returns an instance that locks the directory, so that only one process can write to it or its subdirectories.
     * Other processes can still read.
     */
    public StateDirectory forThisProcessAlone() {
        return new StateDirectory(directory, new Lock(directory.resolve(LOCK_FILE)));
    }

    public Path path() {
        return directory;
    }

    public StateDirectory below(String name) {
        return new StateDirectory(directory.resolve(name), lock);
    }

    /**
     * Returns the default state directory. In order of preference, the candidates are the directory assigned by
     * systemd, the system-wide directory (if writable), and a per-user directory.
     *
     * @param environment the process environment. If {@code STATE_DIRECTORY} lists several paths, the first is used
     * @param systems the system-wide directory
     */
    public static Path usual(Map<String, String> environment, Path systems) {
        String managed = environment.getOrDefault(VARIABLE, "");
        if (!managed.isBlank()) {
            int colon = managed.indexOf(':');
            return Path.of(colon < 0 ? managed : managed.substring(0, colon));
        }
        if (Files.isWritable(systems) || (!Files.exists(systems) && parentWritable(systems))) {
            return systems;
        }
        String home = environment.getOrDefault("XDG_STATE_HOME", "");
        if (!home.isBlank()) {
            return Path.of(home, "scrimplb");
        }
        return Path.of(environment.getOrDefault("HOME", "."), ".local", "state", "scrimplb");
    }

    /** Returns the default state directory of this process. */
    public static Path usual() {
        return usual(System.getenv(), Path.of("/var/lib/scrimplb"));
    }

    private static boolean parentWritable(Path path) {
        Path parent = path.getParent();
        return parent != null && Files.isWritable(parent);
    }

    /** Returns the text of a file, or empty if the file does not exist. */
    public Optional<String> read(String name) throws IOException {
        Path file = directory.resolve(name);
        try {
            if (Files.size(file) > MAX_BYTES) {
                throw new FileSystemException(file.toString(), null, "too large");
            }
            // Malformed bytes are replaced, so that they spoil only their own line.
            return Optional.of(new String(Files.readAllBytes(file), StandardCharsets.UTF_8));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
    }

    /** Returns the sorted names of all files with the given suffix. */
    public List<String> names(String ending) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.endsWith(ending))
                    .sorted()
                    .toList();
        } catch (NoSuchFileException e) {
            return List.of();
        }
    }

    /** Creates or replaces a file. It is on disk when this returns. */
    public void write(String name, String text) throws IOException {
        write(name, new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8)));
    }

    /** Like {@link #write(String, String)}, for content that is too large to be held in memory. */
    public void write(String name, InputStream content) throws IOException {
        hold();
        replace(directory.resolve(name), content, Optional.empty());
    }

    /**
     * Creates or replaces a private file, but neither locks its directory nor changes that directory's permissions.
     *
     * @param modified the time that the file gets, if not the present one
     */
    public static void replace(Path file, InputStream content, Optional<FileTime> modified) throws IOException {
        Path fresh = file.resolveSibling(file.getFileName() + FRESH);
        // Delete any temporary file left by a crash. Reusing it would keep its permissions, which may be wrong.
        Files.deleteIfExists(fresh);
        boolean done = false;
        try (FileChannel out = FileChannel.open(fresh, CREATE, permissions(fresh, FILE))) {
            content.transferTo(Channels.newOutputStream(out));
            if (modified.isPresent()) {
                Files.setLastModifiedTime(fresh, modified.get());
            }
            out.force(true);
            done = true;
        } finally {
            if (!done) {
                Files.deleteIfExists(fresh);
            }
        }
        Files.move(fresh, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        syncDirectoryOf(file);
    }

    /**
     * Flushes the directory that contains a file to disk, so that a power failure cannot undo the file's creation,
     * replacement or deletion. Errors are only logged, because some file systems cannot sync a directory.
     */
    public static void syncDirectoryOf(Path file) {
        Path directory = file.resolveSibling(".");
        try (FileChannel names = FileChannel.open(directory, StandardOpenOption.READ)) {
            names.force(true);
        } catch (IOException e) {
            log().debug("cannot sync the directory {}: {}", directory, IoErrorText.text(e));
        }
    }

    public void delete(String name) throws IOException {
        hold();
        Files.deleteIfExists(directory.resolve(name));
    }

    /**
     * Creates the directory. Also locks it, if this object was created by {@code forThisProcessAlone()}.
     *
     * @throws IOException if the directory cannot be created or another process holds the lock
     */
    public void hold() throws IOException {
        if (!Files.isDirectory(directory)) {
            Files.createDirectories(directory, permissions(directory, DIRECTORY));
        } else if (isPosix(directory)
                && !PosixFilePermissions.toString(Files.getPosixFilePermissions(directory))
                        .equals(DIRECTORY)) {
            restrict(directory);
        }
        if (lock != null) {
            lock.hold();
        }
    }

    /** Releases the lock, so that another process can write. */
    public void close() {
        if (lock != null) {
            lock.release();
        }
    }

    /**
     * Tries to restrict the directory's permissions. Failure is expected if another user owns the directory, and is
     * ignored because each file has restrictive permissions too.
     */
    private static void restrict(Path directory) {
        try {
            Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString(DIRECTORY));
        } catch (IOException e) {
            log().debug("the permissions of {} cannot be changed: {}", directory, IoErrorText.text(e));
        }
    }

    /**
     * Returns the attributes that give a new file or directory its permissions, if its file system supports them.
     *
     * @param text such as {@code rw-------}
     */
    public static FileAttribute<?>[] permissions(Path path, String text) {
        return isPosix(path)
                ? new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(text))}
                : new FileAttribute<?>[0];
    }

    private static boolean isPosix(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("posix");
    }

    /**
     * A file lock that gives one process exclusive write access to a directory tree. Without it, two processes could
     * delete each other's half-written files. The lock is held until {@link #release} or until the process exits.
     * Thread-safe.
     */
    private static final class Lock {
        private final Path file;
        private @Nullable FileChannel held;

        /**
         * Creates a lock.
         *
         * @param file the empty lock file, which is created by the first {@link #hold}
         */
        Lock(Path file) {
            this.file = file;
        }

        /**
         * Acquires the lock unless this process already holds it.
         *
         * @throws IOException if another process holds the lock or the file cannot be created
         */
        synchronized void hold() throws IOException {
            if (held != null) {
                return;
            }
            FileChannel opened = FileChannel.open(
                    file, Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE), permissions(file, FILE));
            if (!lock(opened)) {
                opened.close();
                throw new FileSystemException(
                        file.toString(),
                        null,
                        "another process uses this directory; give each process its own state directory");
            }
            held = opened;
        }

        private boolean lock(FileChannel opened) {
            try {
                return opened.tryLock() != null;
            } catch (OverlappingFileLockException e) {
                return false;
            } catch (IOException e) {
                // Continue without the lock, because some network file systems do not support locking.
                log().warn(
                                "{} cannot be locked; make sure that no other process uses this directory: {}",
                                file,
                                IoErrorText.text(e));
                return true;
            }
        }

        synchronized void release() {
            try {
                if (held != null) {
                    held.close();
                }
            } catch (IOException e) {
                log().debug("cannot close {}: {}", file, IoErrorText.text(e));
            }
            held = null;
        }
    }

    /** Returns the logger. A constant would make every command initialize the logging library. */
    private static Logger log() {
        return LoggerFactory.getLogger(StateDirectory.class);
    }

    /** Deletes a directory with everything in it. Links are deleted, not followed. */
    public static void deleteTree(Path directory) throws IOException {
        try (Stream<Path> paths = Files.walk(directory)) {
            for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(path);
            }
        }
    }
}
