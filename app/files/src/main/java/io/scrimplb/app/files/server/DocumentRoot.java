package io.scrimplb.app.files.server;

import io.scrimplb.app.core.config.AllowedDirs;
import io.scrimplb.app.core.config.ContainedFile;
import io.scrimplb.app.core.config.LocalTarget;
import io.scrimplb.app.core.config.PathText;
import io.scrimplb.app.files.catalogue.FilesProblem;
import io.scrimplb.app.model.problem.Problem;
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
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.StringTokenizer;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Provides access to an application's directory for one request. Access is confined to that directory and the
 * directories listed in {@code follow-links}. The application's directory is resolved again for each request, so a
 * deployment can replace it or the symlink that points to it. Most methods block.
 *
 * <p>File names are treated as bytes regardless of the process locale, so each character in a path represents one byte.
 */
final class DocumentRoot {

    /**
     * Matches the data directory of a Kubernetes ConfigMap, such as {@code /..2024_01_31_12_00_00.123}. All files in a
     * ConfigMap are symlinks into this directory. Despite the leading dot, the directory must not be treated as hidden.
     */
    private static final Pattern CONFIG_MAP = Pattern.compile("^/\\.\\.[0-9]{4}_[0-9_.]+(?=/)");

    /** Maximum number of symlinks in a path, as on Linux. */
    private static final int MAX_LINKS = 40;

    private final LocalTarget.Directory settings;
    private final Consumer<Problem> refusals;
    private final Path root;

    /**
     * Present if the {@code files} setting names a single file instead of a directory. The root is then the file's
     * parent directory.
     */
    private final Optional<Entry> singleFile;

    /**
     * The starting directory for opening files. It is the document root or an ancestor of the root.
     *
     * <p>Symlinks leading to this directory are trusted, because only the operator can create them. Symlinks inside it
     * are not followed when a file is opened.
     */
    private final Path base;

    /**
     * A regular file or directory that has been found.
     *
     * @param path the request path under which it was found
     * @param real its real path, with symlinks resolved
     * @param base the trusted directory from which it is opened
     */
    record Entry(String path, Path real, BasicFileAttributes attributes, Path base) {

        boolean isDirectory() {
            return attributes.isDirectory();
        }

        /** Returns the entry's location, with symlinks resolved. */
        Place place() {
            return isDirectory() ? new Place(real, "", false) : new Place(directoryOf(real), nameOf(real), false);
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
     * A location in the file system, given as a directory and a file name. The file need not exist.
     *
     * @param directory a real path
     * @param name the name, or the empty string for the directory itself
     */
    record Place(Path directory, String name, boolean isDirectoryLink) {
        Path file() {
            return resolve(directory, "/" + name);
        }
    }

    /** Creates a document root that does not report why it refuses a path. */
    DocumentRoot(LocalTarget.Directory settings) throws IOException {
        this(settings, refusal -> {});
    }

    /**
     * Resolves the application's directory to its real path.
     *
     * @param refusals is told why a path was refused, if the cause may be a configuration mistake
     * @throws IOException if the directory is missing or is outside the allowed directories
     */
    DocumentRoot(LocalTarget.Directory settings, Consumer<Problem> refusals) throws IOException {
        this(settings, settings.dir(), settings.allowed(), refusals);
    }

    private DocumentRoot(
            LocalTarget.Directory settings, Path directory, AllowedDirs allowed, Consumer<Problem> refusals)
            throws IOException {
        this.settings = settings;
        this.refusals = refusals;
        Path real = directory.toRealPath();
        BasicFileAttributes attributes = attributes(real);
        this.root = attributes.isRegularFile() ? directoryOf(real) : real;
        this.base = allowed.base(root);
        // The configured file may be a symlink. For a script, php-fpm gets the name of the link's target. Other files
        // keep the configured name, because it determines their media type.
        this.singleFile = attributes.isRegularFile()
                ? Optional.of(
                        new Entry("/" + nameOf(settings.php().isPresent() ? real : directory), real, attributes, base))
                : Optional.empty();
    }

    /** Returns a root with the same settings for another directory. */
    DocumentRoot withDirectory(Path directory) throws IOException {
        return new DocumentRoot(settings, directory, settings.allowed().forStorage(directory), refusals);
    }

    /**
     * Returns the file to serve if the application consists of a single file. For such an application, {@link #find}
     * always returns empty.
     */
    Optional<Entry> singleFile() {
        return singleFile;
    }

    void report(Problem refusal) {
        refusals.accept(refusal);
    }

    /** Returns where a request path is on disk, without resolving its symlinks. */
    Path locate(String path) {
        return resolve(root, path);
    }

    /**
     * Converts a path on disk to a request path. The result starts with {@code /..} if the file is outside the root.
     */
    String relativize(Path file) {
        return bytesOf(Path.of("/").resolve(root.relativize(file)));
    }

    /** Returns the root's path, with one character per byte. */
    String path() {
        return bytesOf(root);
    }

    /**
     * Looks up a file or directory. A symlink is treated as missing if it may not be followed, or if it would expose a
     * hidden file such as {@code .env}.
     *
     * @param path the decoded request path; see {@link RequestPath#decoded}
     */
    Optional<Entry> find(String path) throws IOException {
        if (singleFile.isPresent()) {
            return Optional.empty();
        }
        try {
            Path real = locate(path).toRealPath();
            Path tree = treeOf(real).orElse(null);
            if (tree == null) {
                reportLink(path);
                return Optional.empty();
            }
            if (isHidden(tree, real) && !isHidden(path)) {
                return Optional.empty();
            }
            Path trusted = tree.equals(root)
                    ? base
                    : settings.allowed().forStorage(tree).base(tree);
            BasicFileAttributes attributes = attributes(real);
            boolean usable = attributes.isDirectory() || (attributes.isRegularFile() && !path.endsWith("/"));
            return usable ? Optional.of(new Entry(path, real, attributes, trusted)) : Optional.empty();
        } catch (AccessDeniedException denied) {
            throw denied;
        } catch (FileSystemException missing) {
            return Optional.empty();
        }
    }

    /**
     * Returns the permitted directory that contains {@code real}. This is either the document root or a directory
     * listed in {@code follow-links}.
     */
    private Optional<Path> treeOf(Path real) {
        if (real.startsWith(root)) {
            return Optional.of(root);
        }
        for (Path target : settings.rules().linkTargets()) {
            try {
                Path tree = target.toRealPath();
                if (real.startsWith(tree)
                        && settings.allowed().forStorage(target).contains(tree)) {
                    return Optional.of(Files.isDirectory(tree) ? tree : directoryOf(tree));
                }
            } catch (IOException ignored) {
                // No link can lead into a directory that is missing.
            }
        }
        return Optional.empty();
    }

    private void reportLink(String path) throws IOException {
        for (Place place : trace(path)) {
            Path target = place.file().toRealPath();
            if (treeOf(target).isEmpty()) {
                report(FilesProblem.LINK_NOT_FOLLOWED.of(PathText.printable(place.file()), PathText.printable(target)));
                return;
            }
        }
    }

    /**
     * Follows a request path on disk. Returns the location of each symlink on the way, followed by the final location.
     * Stops early at a segment that is missing or is not a directory.
     */
    List<Place> trace(String path) throws IOException {
        List<Place> places = new ArrayList<>();
        Path directory = root;
        for (StringTokenizer names = new StringTokenizer(path, "/"); names.hasMoreTokens(); ) {
            String name = names.nextToken();
            Path next = resolve(directory, "/" + name);
            boolean isDirectory = Files.isDirectory(next);
            if (Files.isSymbolicLink(next) && Files.exists(next)) {
                if (places.size() == MAX_LINKS) {
                    throw new NoSuchFileException(null, null, "too many levels of symbolic links");
                }
                places.add(new Place(directory, name, isDirectory));
                next = next.toRealPath();
            }
            if (!isDirectory) {
                places.add(new Place(directoryOf(next), nameOf(next), false));
                return places;
            }
            directory = next;
        }
        places.add(new Place(directory, "", false));
        return places;
    }

    /**
     * Returns the location of each symlink on the way to {@code entry}. The last element is always the entry's own
     * location, even if a symlink has changed since the lookup.
     */
    List<Place> trace(Entry entry) throws IOException {
        List<Place> places = isLinked(entry) ? trace(entry.path()) : new ArrayList<>();
        places.add(entry.place());
        return places;
    }

    /** Returns whether a real path is in the root, or in a directory into which links may lead. */
    boolean contains(Path real) {
        return treeOf(real).isPresent();
    }

    /**
     * Returns the parent from which {@code directory} inherits access rules. Rules above the document root are ignored,
     * because projects often deny access to their top directory and publish only a subdirectory.
     */
    Optional<Path> parent(Path directory) {
        return Optional.ofNullable(directory.getParent())
                .filter(parent -> parent.equals(root) || (!root.startsWith(parent) && contains(parent)));
    }

    private static BasicFileAttributes attributes(Path real) throws IOException {
        return Files.readAttributes(real, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
    }

    private static Path directoryOf(Path file) {
        return Objects.requireNonNull(file.getParent());
    }

    private static String nameOf(Path file) {
        String path = bytesOf(file);
        return path.substring(path.lastIndexOf('/') + 1);
    }

    private static boolean isHidden(Path tree, Path real) {
        String below = "/" + tree.relativize(real);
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
        return ContainedFile.openFile(file.base(), file.real());
    }

    /**
     * Returns up to {@code most} names from a directory, in no particular order. Fails under the same conditions as
     * {@link #open}.
     */
    List<String> names(Entry directory, int most) throws IOException {
        List<String> names = new ArrayList<>();
        try (DirectoryStream<Path> files = ContainedFile.openDirectory(directory.base(), directory.real())) {
            for (Iterator<Path> each = files.iterator(); each.hasNext() && names.size() < most; ) {
                names.add(nameOf(each.next()));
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
