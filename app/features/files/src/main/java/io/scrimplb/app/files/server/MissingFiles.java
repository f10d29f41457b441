package io.scrimplb.app.files.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Confirms that a file is missing, without the exception that Java needs to tell a missing file from a broken symlink or
 * a lack of permission. That exception costs as much as opening and reading a small file. Thread-safe.
 */
final class MissingFiles {
    /** A program can set a directory's time back after changing it, so an unchanged time is trusted only briefly. */
    private static final long LIFETIME_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The coarsest unit of file times. A second change within the same unit would leave the time as it is. */
    private static final long TIME_UNIT_MILLIS = 2_000;

    private static final int MAX_FILES = 256;
    private static final int MAX_PATH_CHARS = 256;

    private record Absence(FileTime directoryModified, long checkedNanos) {}

    private final Map<Path, Absence> absences = new ConcurrentHashMap<>();

    /** Returns whether a directory is known to have no entry for {@code file}, not even a broken symlink. Blocks. */
    boolean isMissing(Path directory, Path file) throws IOException {
        // This finds every file that can be reached, whatever has been remembered.
        if (Files.exists(file)) {
            return false;
        }
        long now = System.nanoTime();
        FileTime modified;
        try {
            modified = Files.getLastModifiedTime(directory);
        } catch (NoSuchFileException removed) {
            return true;
        }
        Absence known = absences.get(file);
        if (known != null
                && known.directoryModified().equals(modified)
                && now - known.checkedNanos() < LIFETIME_NANOS) {
            return true;
        }
        boolean isSettled = System.currentTimeMillis() - modified.toMillis() > TIME_UNIT_MILLIS;
        if (!Files.notExists(file, LinkOption.NOFOLLOW_LINKS)) {
            return false;
        }
        if (absences.size() >= MAX_FILES) {
            absences.clear();
        }
        if (file.toString().length() <= MAX_PATH_CHARS && isSettled) {
            absences.put(file, new Absence(modified, now));
        }
        return true;
    }
}
