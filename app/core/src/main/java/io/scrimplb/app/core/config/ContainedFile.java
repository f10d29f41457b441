package io.scrimplb.app.core.config;

import io.scrimplb.app.model.problem.Problem;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.SecureDirectoryStream;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Set;

/**
 * Opens a file only if it is still inside a given directory after symbolic links have been resolved. Without this
 * check, a user who can write to the directory could link to a secret file elsewhere, and see its content quoted in our
 * error messages.
 *
 * <p>Symbolic links that stay within the directory are allowed, because Kubernetes mounts config maps that way. Hard
 * links need no check, because Linux lets users hard-link only files that they can already access
 * (fs.protected_hardlinks).
 */
public final class ContainedFile {
    private static final String NOT_REGULAR = "is not a regular file";

    private ContainedFile() {}

    /** Thrown if a file is rejected. The message is suitable for a {@link Problem}. */
    static final class RefusedException extends IOException {
        private static final long serialVersionUID = 1;

        RefusedException(String reason) {
            super(reason);
        }
    }

    /**
     * Reads a file inside the directory into memory. Files larger than {@code maxBytes} are refused. A growing file can
     * still yield {@code maxBytes + 1} bytes, so the caller should check the length.
     */
    public static InputStream open(Path directory, Path file, int maxBytes) throws IOException {
        return open(directory, file, maxBytes, TimeLimitedReader.FILES);
    }

    static InputStream open(Path directory, Path file, int maxBytes, TimeLimitedReader files) throws IOException {
        return new ByteArrayInputStream(files.read(() -> {
            try (InputStream in = find(directory, file, maxBytes)) {
                return in.readNBytes(maxBytes + 1);
            }
        }));
    }

    private static InputStream find(Path directory, Path file, int maxBytes) throws IOException {
        Path root = directory.toRealPath();
        FileChannel opened = openFile(root, resolve(root, file));
        if (opened.size() > maxBytes) {
            opened.close();
            throw new RefusedException(SourceFile.tooLarge(maxBytes));
        }
        return Channels.newInputStream(opened);
    }

    /**
     * Resolves symbolic links. Broken links and links that leave the directory cause the same error. Different errors
     * would reveal which files exist outside the directory.
     */
    private static Path resolve(Path root, Path file) throws IOException {
        boolean link = Files.isSymbolicLink(file);
        try {
            Path real = file.toRealPath();
            if (real.startsWith(root)) {
                return real;
            }
        } catch (IOException unreachable) {
            if (!link) {
                throw unreachable;
            }
        }
        throw new RefusedException(
                "is a symbolic link that does not point to a file in this directory; copy the file here" + " instead");
    }

    /**
     * Opens a regular file. See {@link #openDirectory}.
     *
     * @param file a path under {@code root} that contains no symbolic links
     */
    public static FileChannel openFile(Path root, Path file) throws IOException {
        Path parent = file.getParent();
        if (parent == null || !parent.startsWith(root)) {
            throw new RefusedException(NOT_REGULAR);
        }
        try (DirectoryStream<Path> directory = openDirectory(root, parent)) {
            // Check the file type before opening, because opening a named pipe would block.
            if (!Files.readAttributes(file, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
                    .isRegularFile()) {
                throw new RefusedException(NOT_REGULAR);
            }
            Set<OpenOption> options = Set.of(StandardOpenOption.READ, LinkOption.NOFOLLOW_LINKS);
            return directory instanceof SecureDirectoryStream<Path> secure
                    ? (FileChannel) secure.newByteChannel(file.getFileName(), options)
                    : FileChannel.open(file, options);
        }
    }

    /**
     * Opens a directory one path component at a time, without following links. This defeats an attacker who inserts a
     * link after the path has been checked.
     *
     * @param directory {@code root} or a directory below it. The path must contain no symbolic links
     */
    public static DirectoryStream<Path> openDirectory(Path root, Path directory) throws IOException {
        DirectoryStream<Path> open = Files.newDirectoryStream(root);
        for (int i = root.getNameCount(); i < directory.getNameCount(); i++) {
            try (DirectoryStream<Path> above = open) {
                if (!(above instanceof SecureDirectoryStream<Path> secure)) {
                    return Files.newDirectoryStream(directory);
                }
                open = secure.newDirectoryStream(directory.getName(i), LinkOption.NOFOLLOW_LINKS);
            }
        }
        return open;
    }
}
