package io.scrimplb.app.files.server;

import io.scrimplb.app.core.config.ContainedFile;
import io.scrimplb.app.core.config.LocalTarget;
import io.scrimplb.proxy.http.RequestPath;
import java.io.IOException;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Confines file access to an application's directory. Each request gets a new instance, so a deploy can swap the
 * directory or repoint a symlink at any time.
 *
 * <p>In paths, each character represents one byte, regardless of the locale.
 */
final class DocumentRoot {

    /**
     * Matches the data directory of a Kubernetes ConfigMap, such as {@code /..2024_01_31_12_00_00.123}. All files in a
     * ConfigMap are symlinks into this directory. Despite the leading dot, the directory must not be treated as hidden.
     */
    private static final Pattern CONFIG_MAP = Pattern.compile("^/\\.\\.[0-9]{4}_[0-9_.]+(?=/)");

    private final Path root;

    /**
     * The starting directory for opening files. It is the document root or an ancestor of the root.
     *
     * <p>Symlinks leading to this directory are trusted, because only the operator can create them. Symlinks inside it
     * are not followed when a file is opened.
     */
    private final Path base;

    /**
     * A regular file or directory inside the root.
     *
     * @param path the request path under which it was found
     * @param real its real path, with symlinks resolved
     */
    record Entry(String path, Path real, BasicFileAttributes attributes) {

        boolean isDirectory() {
            return attributes.isDirectory();
        }

        /** Returns the file name as it was requested. */
        String name() {
            return path.substring(path.lastIndexOf('/') + 1);
        }

        /**
         * Returns the file name after resolving symlinks, which may differ from {@link #name}. Only its ASCII
         * characters are reliable.
         */
        String realName() {
            return String.valueOf(real.getFileName());
        }
    }

    /**
     * Resolves the application's directory to its real path.
     *
     * @throws IOException if the directory is missing or is outside the allowed directories
     */
    DocumentRoot(LocalTarget.Directory directory) throws IOException {
        this.root = directory.dir().toRealPath();
        this.base = directory.allowed().base(root);
    }

    /** Returns the root's path, with one character per byte. */
    String path() {
        return bytesOf(root);
    }

    /**
     * Looks up a file or directory. A symlink is treated as missing if it leads outside the root, or if it would expose
     * a hidden file such as {@code .env}.
     *
     * @param path the decoded request path; see {@link RequestPath#decoded}
     */
    Optional<Entry> find(String path) throws IOException {
        try {
            Path real = resolve(root, path).toRealPath();
            if (!real.startsWith(root) || (isHidden(real) && !isHidden(path))) {
                return Optional.empty();
            }
            BasicFileAttributes attributes =
                    Files.readAttributes(real, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
            boolean usable = attributes.isDirectory() || (attributes.isRegularFile() && !path.endsWith("/"));
            return usable ? Optional.of(new Entry(path, real, attributes)) : Optional.empty();
        } catch (AccessDeniedException denied) {
            throw denied;
        } catch (FileSystemException missing) {
            return Optional.empty();
        }
    }

    private boolean isHidden(Path real) {
        String below = "/" + root.relativize(real);
        return isHidden(below) && isHidden(CONFIG_MAP.matcher(below).replaceFirst(""));
    }

    /** Returns whether the path from the root to the entry passes through a symlink. */
    boolean isLinked(Entry entry) {
        return !entry.real().equals(resolve(root, entry.path()));
    }

    /** Looks up a regular file. For a missing file, this method is faster than {@link #find}. */
    Optional<Entry> findFile(String path) throws IOException {
        return Files.isRegularFile(resolve(root, path))
                ? find(path).filter(entry -> !entry.isDirectory())
                : Optional.empty();
    }

    /**
     * Opens a file. Fails if the file or one of its parent directories has been replaced by a symlink since it was
     * found.
     */
    FileChannel open(Entry file) throws IOException {
        return ContainedFile.openFile(base, file.real());
    }

    /**
     * Returns up to {@code most} names from a directory, in no particular order. Fails under the same conditions as
     * {@link #open}.
     */
    List<String> names(Entry directory, int most) throws IOException {
        List<String> names = new ArrayList<>();
        try (DirectoryStream<Path> files = ContainedFile.openDirectory(base, directory.real())) {
            for (Iterator<Path> each = files.iterator(); each.hasNext() && names.size() < most; ) {
                String path = bytesOf(each.next());
                names.add(path.substring(path.lastIndexOf('/') + 1));
            }
        } catch (DirectoryIteratorException e) {
            throw new IOException(e);
        }
        return names;
    }

    /** Resolves a request path against a directory. */
    static Path resolve(Path directory, String path) {
        Path absolute = isAscii(path) ? Path.of(path) : Path.of(URI.create("file://" + RequestPath.encode(path)));
        int names = absolute.getNameCount();
        return names == 0 ? directory : directory.resolve(absolute.subpath(0, names));
    }

    /** Returns whether any path segment begins with a dot, other than {@code .well-known} (RFC 8615). */
    static boolean isHidden(String path) {
        for (int at = path.indexOf("/."); at >= 0; at = path.indexOf("/.", at + 1)) {
            if (!path.startsWith("/.well-known/", at) && !path.substring(at).equals("/.well-known")) {
                return true;
            }
        }
        return false;
    }

    /**
     * Converts the absolute path {@code file} to a string with one character per byte. A non-ASCII path is converted
     * through a URI, which is the only way to get the raw bytes of a file name in Java.
     */
    static String bytesOf(Path file) {
        String text = file.toString();
        return isAscii(text)
                ? text
                : RequestPath.bare(RequestPath.decode(file.toUri().getRawPath()));
    }

    private static boolean isAscii(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) >= 0x80) {
                return false;
            }
        }
        return true;
    }
}
