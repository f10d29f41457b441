package io.scrimplb.app.platform.config.file;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** File metadata used to detect a change without reading the file. */
public record FileStamp(
        Path file, long size, FileTime modified, @Nullable Object fileKey) {
    public static FileStamp of(Path file, BasicFileAttributes attributes) {
        return new FileStamp(file, attributes.size(), attributes.lastModifiedTime(), attributes.fileKey());
    }

    /** Returns the current stamp of a file. The size is -1 if the file is missing or inaccessible. */
    public static FileStamp of(Path file) {
        try {
            return of(file, Files.readAttributes(file, BasicFileAttributes.class));
        } catch (IOException unreadable) {
            // The error is reported when the file is read.
            return new FileStamp(file, -1, FileTime.fromMillis(0), null);
        }
    }

    public boolean isCurrent() {
        return equals(of(file));
    }

    // Idle processes compare stamps too, and the generated method would make them load additional classes.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof FileStamp stamp
                && file.equals(stamp.file)
                && size == stamp.size
                && modified.equals(stamp.modified)
                && Objects.equals(fileKey, stamp.fileKey);
    }

    @Override
    public int hashCode() {
        return Objects.hash(file, size, modified, fileKey);
    }
}
