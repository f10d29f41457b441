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
 * The directory of an application during one request. Finds and opens only what is inside it. It is located again for each request, so a
 * deployment can replace it, or the link that leads to it.
 *
 * <p>File names are bytes, whatever the locale of the process is, so each character of a path stands for one byte.
 */
final class DocumentRoot {

    /** Kubernetes mounts a config map as links into a directory with such a name. */
    private static final Pattern CONFIG_MAP = Pattern.compile("^/\\.\\.[0-9]{4}_[0-9_.]+(?=/)");

    private final Path root;

    /** Only the operator can put a link on the way to this directory. It is the root or above it. */
    private final Path base;

    /**
     * A regular file or a directory inside the root.
     *
     * @param path by which it was found
     * @param real without links
     */
    record Entry(String path, Path real, BasicFileAttributes attributes) {

        boolean isDirectory() {
            return attributes.isDirectory();
        }

        /** The name that it was asked for. */
        String name() {
            return path.substring(path.lastIndexOf('/') + 1);
        }

        /** Differs from {@link #name} if that is a link. Only its ASCII characters are reliable. */
        String realName() {
            return String.valueOf(real.getFileName());
        }
    }

    /** @throws IOException if the directory is missing, or is not allowed */
    DocumentRoot(LocalTarget.Directory directory) throws IOException {
        this.root = directory.dir().toRealPath();
        this.base = directory.allowed().base(root);
    }

    /** The bytes of its path. */
    String path() {
        return bytesOf(root);
    }

    /**
     * Looks up a file or directory. A symbolic link that points outside the root, or to a hidden name, is treated as
     * missing.
     *
     * @param path as in {@link RequestPath#decoded}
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

    /** Whether there is a link between the root and an entry. */
    boolean isLinked(Entry entry) {
        return !entry.real().equals(resolve(root, entry.path()));
    }

    /** As {@link #find}, for a regular file. Quicker if it is missing. */
    Optional<Entry> findFile(String path) throws IOException {
        return Files.isRegularFile(resolve(root, path))
                ? find(path).filter(entry -> !entry.isDirectory())
                : Optional.empty();
    }

    /** Fails if a link has taken the place of the file, or of a directory above it, since it was found. */
    FileChannel open(Entry file) throws IOException {
        return ContainedFile.openFile(base, file.real());
    }

    /** The first names in a directory, in no order. Fails in the same way as {@link #open}. */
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

    /** The file with this path below a directory. */
    static Path resolve(Path directory, String path) {
        Path absolute = isAscii(path) ? Path.of(path) : Path.of(URI.create("file://" + RequestPath.encode(path)));
        int names = absolute.getNameCount();
        return names == 0 ? directory : directory.resolve(absolute.subpath(0, names));
    }

    /** Whether a segment begins with a dot, except for the one of RFC 8615. */
    static boolean isHidden(String path) {
        for (int at = path.indexOf("/."); at >= 0; at = path.indexOf("/.", at + 1)) {
            if (!path.startsWith("/.well-known/", at) && !path.substring(at).equals("/.well-known")) {
                return true;
            }
        }
        return false;
    }

    /** The bytes of an absolute path. Java gives them only by way of a URI. */
    private static String bytesOf(Path file) {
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
