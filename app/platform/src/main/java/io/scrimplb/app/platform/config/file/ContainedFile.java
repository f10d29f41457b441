package io.scrimplb.app.platform.config.file;

import io.scrimplb.app.model.problem.Problem;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.SecureDirectoryStream;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.SecureRandom;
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
    private static final String DESCRIPTORS = "/proc/self/fd";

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
        FileChannel opened = openConfiguredFile(root, resolve(root, file));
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
                "is a symbolic link that does not point to a file in this directory; copy the file here instead");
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
            requireRegularFile(file);
            Set<OpenOption> options = Set.of(StandardOpenOption.READ, LinkOption.NOFOLLOW_LINKS);
            return directory instanceof SecureDirectoryStream<Path> secure
                    ? (FileChannel) secure.newByteChannel(file.getFileName(), options)
                    : FileChannel.open(file, options);
        }
    }

    /**
     * Like {@link #openFile}, but on Linux also opens a file below a directory that we may enter but not list, such as
     * one with mode 711. Java cannot open such a directory, so the file is opened by its path and verified afterwards.
     * The verification examines all file descriptors of the process, which is too slow for serving requests.
     */
    public static FileChannel openConfiguredFile(Path root, Path file) throws IOException {
        try {
            return openFile(root, file);
        } catch (AccessDeniedException denied) {
            if (!Files.isDirectory(Path.of(DESCRIPTORS))) {
                throw denied;
            }
            return openAndVerify(file);
        }
    }

    /** Opens a regular file, and refuses it if the kernel reports that its real path is not {@code file}. */
    static FileChannel openAndVerify(Path file) throws IOException {
        requireRegularFile(file);
        FileChannel opened = FileChannel.open(file, StandardOpenOption.READ, LinkOption.NOFOLLOW_LINKS);
        try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(Path.of(DESCRIPTORS))) {
            // Java does not reveal a channel's descriptor, so it is recognized by a random file position.
            int position = new SecureRandom().nextInt(1 << 30, Integer.MAX_VALUE);
            opened.position(position);
            for (Path descriptor : descriptors) {
                if (refersTo(descriptor, file, position)) {
                    return opened.position(0);
                }
            }
            throw new RefusedException("was replaced while it was being opened");
        } catch (IOException | RuntimeException e) {
            opened.close();
            throw e;
        }
    }

    private static boolean refersTo(Path descriptor, Path file, int position) throws IOException {
        try {
            return Files.readSymbolicLink(descriptor).equals(file)
                    && Files.readAllLines(Path.of("/proc/self/fdinfo").resolve(descriptor.getFileName()))
                            .contains("pos:\t" + position);
        } catch (NoSuchFileException closedMeanwhile) {
            return false;
        }
    }

    /** Checks the type of a file before it is opened, because opening a named pipe would block. */
    private static void requireRegularFile(Path file) throws IOException {
        if (!Files.readAttributes(file, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
                .isRegularFile()) {
            throw new RefusedException(NOT_REGULAR);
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
