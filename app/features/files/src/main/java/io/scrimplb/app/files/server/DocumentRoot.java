package io.scrimplb.app.files.server;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.files.catalogue.FilesProblem;
import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.LocalTarget;
import io.scrimplb.app.model.application.PathText;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.file.ContainedFile;
import io.scrimplb.proxy.http.RequestPath;
import java.io.Closeable;
import java.io.File;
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
import java.nio.file.SecureDirectoryStream;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.StringTokenizer;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Provides access to the directory that an application serves. Only files in that directory, or in one listed in the
 * {@code follow-links} setting, can be reached. Most methods block.
 *
 * <p>Each request gets a new instance, which resolves the directory afresh. A deployment can therefore replace the
 * directory or a symlink to it at any time.
 *
 * <p>In path strings, each character stands for one byte of the name on disk, so that the process locale does not
 * matter.
 */
final class DocumentRoot {

    /**
     * Matches the data directory of a Kubernetes ConfigMap, such as {@code /..2024_01_31_12_00_00.123}. All files in a
     * ConfigMap are symlinks into this directory. Despite the leading dot, the directory must not be treated as hidden.
     */
    private static final Pattern CONFIG_MAP = Pattern.compile("^/\\.\\.[0-9]{4}_[0-9_.]+(?=/)");

    /** Maximum number of symlinks in a path, as on Linux. */
    private static final int MAX_LINKS = 40;

    /**
     * Whether a path without symlinks is its own real path. On other systems, resolving it also corrects the spelling
     * of its names, which the access rules rely on.
     */
    private static final boolean NAMES_ARE_REAL = "Linux".equals(System.getProperty("os.name"));

    private final LocalTarget.Directory settings;
    private final Consumer<Problem> refusals;
    private final Path root;
    private final BasicFileAttributes rootAttributes;

    /**
     * Present if the {@code files} setting names a single file instead of a directory. The root is then the file's
     * parent directory.
     */
    private final Optional<Entry> singleFile;

    /**
     * The trusted directory from which files are opened: the document root or one of its parents. No symlinks are
     * followed below this directory, because an attacker could insert one after we have checked a path.
     */
    private final Path base;

    /** Remembers the last walk, because a request's path is first checked and then looked up. */
    private @Nullable Walk lastWalk;

    /**
     * A regular file or directory that has been found.
     *
     * @param path the request path under which it was found
     * @param real its path on disk, with symlinks resolved
     * @param base a trusted directory that contains {@code real}. Opening the entry follows no symlinks below this
     *     directory
     * @param places the location of each symlink that was followed, and then the location of the entry itself
     */
    record Entry(String path, Path real, BasicFileAttributes attributes, Path base, List<Place> places) {

        Entry withPath(String other) {
            return new Entry(other, real, attributes, base, places);
        }

        boolean isDirectory() {
            return attributes.isDirectory();
        }

        /** Returns the file name as it was requested. */
        String name() {
            return path.substring(path.lastIndexOf('/') + 1);
        }

        /** Returns a file's name after resolving symlinks, which may differ from {@link #name}. */
        String realName() {
            return places.get(places.size() - 1).name();
        }
    }

    /**
     * A location in the file system, given as a directory and a file name. The file need not exist.
     *
     * @param directory a real path
     * @param name the name, or the empty string for the directory itself
     * @param file the directory and the name together
     */
    record Place(Path directory, String name, Path file, boolean isDirectoryLink) {
        static Place ofDirectory(Path real) {
            return new Place(real, "", real, false);
        }

        static Place ofFile(Path real) {
            return new Place(directoryOf(real), nameOf(real), real, false);
        }
    }

    /**
     * The result of following a request path on disk.
     *
     * @param places see {@link #trace}
     * @param attributes those of the last place, or null if the path leads to nothing
     * @param denied the error, if the walk ended for lack of permission
     */
    private record Walk(
            String path,
            List<Place> places,
            @Nullable BasicFileAttributes attributes,
            @Nullable AccessDeniedException denied) {}

    /**
     * Resolves the application's directory to its real path.
     *
     * @param refusals receives the reason why a path was refused, if the cause may be a configuration mistake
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
        this.rootAttributes = attributes.isRegularFile() ? attributes(root) : attributes;
        Path trusted = allowed.base(real);
        this.base = trusted.equals(real) ? root : trusted;
        // The file may be a symlink, such as page.html -> v2. A static file is served under the link's name, whose
        // extension sets the Content-Type. A PHP script must be run under its real name.
        this.singleFile = attributes.isRegularFile()
                ? Optional.of(new Entry(
                        "/" + nameOf(settings.php().isPresent() ? real : directory),
                        real,
                        attributes,
                        base,
                        List.of(Place.ofFile(real))))
                : Optional.empty();
    }

    /** Returns a root with the same settings for another directory. */
    DocumentRoot withDirectory(Path directory) throws IOException {
        return new DocumentRoot(settings, directory, settings.allowed().forStorage(directory), refusals);
    }

    /**
     * Returns the file to serve if the {@code files} setting names a single file instead of a directory. In that case,
     * use this method instead of {@link #find}, which always returns empty.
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

    /** Returns the path at which php-fpm sees the root, with one character per byte. */
    String pathForPhp() {
        return bytesOf(settings.php().flatMap(LocalTarget.Php::root).orElse(root));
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
            Walk walk = walk(path);
            if (walk.denied() != null) {
                throw walk.denied();
            }
            BasicFileAttributes attributes = walk.attributes();
            if (attributes == null) {
                return Optional.empty();
            }
            Path real = walk.places().get(walk.places().size() - 1).file();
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
            boolean usable = attributes.isDirectory() || (attributes.isRegularFile() && !path.endsWith("/"));
            return usable ? Optional.of(new Entry(path, real, attributes, trusted, walk.places())) : Optional.empty();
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
                report(FilesProblem.LINK_NOT_FOLLOWED.of(
                        arg("link", PathText.printable(place.file())), arg("target", PathText.printable(target))));
                return;
            }
        }
    }

    /**
     * Follows a request path on disk. Returns the location of each symlink on the way, followed by the final location.
     * Stops early at a segment that is missing or is not a directory.
     */
    List<Place> trace(String path) throws IOException {
        return walk(path).places();
    }

    private Walk walk(String path) throws IOException {
        if (lastWalk == null || !lastWalk.path().equals(path)) {
            lastWalk = walkFromRoot(path);
        }
        return lastWalk;
    }

    /** Follows a path with one system call for each segment that is not a symlink. */
    private Walk walkFromRoot(String path) throws IOException {
        List<Place> places = new ArrayList<>(2);
        Path directory = root;
        BasicFileAttributes attributes = rootAttributes;
        for (StringTokenizer names = new StringTokenizer(path, "/"); names.hasMoreTokens(); ) {
            String name = names.nextToken();
            Path named = directory.resolve(pathOf(name));
            Path real = named;
            boolean isLink;
            try {
                attributes = attributes(named);
                isLink = attributes.isSymbolicLink();
                if (isLink || !NAMES_ARE_REAL || name.equals(".") || name.equals("..")) {
                    real = named.toRealPath();
                    attributes = attributes(real);
                }
            } catch (FileSystemException missing) {
                places.add(new Place(directory, name, named, false));
                return new Walk(path, places, null, missing instanceof AccessDeniedException denied ? denied : null);
            }
            if (isLink) {
                if (places.size() == MAX_LINKS) {
                    throw new NoSuchFileException(null, null, "too many levels of symbolic links");
                }
                places.add(new Place(directory, name, named, attributes.isDirectory()));
            }
            if (!attributes.isDirectory()) {
                places.add(real.equals(named) ? new Place(directory, name, named, false) : Place.ofFile(real));
                return new Walk(path, places, names.hasMoreTokens() ? null : attributes, null);
            }
            directory = real;
        }
        places.add(Place.ofDirectory(directory));
        return new Walk(path, places, attributes, null);
    }

    /**
     * Returns whether a resolved path lies inside the document root, or inside another directory that symlinks are
     * allowed to point to.
     */
    boolean contains(Path real) {
        return treeOf(real).isPresent();
    }

    /**
     * Returns the parent directory whose access rules also apply to {@code directory}, if any. Rules above the document
     * root are ignored. For example, "deny all" in {@code project/} does not block a site in {@code project/public/}.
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
        if (!real.toString().contains(File.separator + ".")) {
            return false;
        }
        String below = "/" + tree.relativize(real);
        return isHidden(below) && isHidden(CONFIG_MAP.matcher(below).replaceFirst(""));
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
            for (Iterator<Path> iterator = files.iterator(); iterator.hasNext() && names.size() < most; ) {
                names.add(nameOf(iterator.next()));
            }
        } catch (DirectoryIteratorException e) {
            throw new IOException(e);
        }
        return names;
    }

    /** Opens a directory in order to look up many of its names. Fails under the same conditions as {@link #open}. */
    Children children(Entry directory) throws IOException {
        return new Children(directory, ContainedFile.openDirectory(directory.base(), directory.real()));
    }

    /**
     * Looks up names relative to an open directory. That is faster than following each path from the root, and a
     * symlink that replaces the directory meanwhile has no effect.
     */
    final class Children implements Closeable {
        private final Entry directory;
        private final DirectoryStream<Path> open;

        private Children(Entry directory, DirectoryStream<Path> open) {
            this.directory = directory;
            this.open = open;
        }

        /** Like {@link DocumentRoot#find}, but also returns empty for lack of permission. */
        Optional<Entry> find(String name) throws IOException {
            String path = directory.path() + name;
            try {
                if (open instanceof SecureDirectoryStream<Path> secure) {
                    Path relative = pathOf(name);
                    Path real = directory.real().resolve(relative);
                    BasicFileAttributes attributes = secure.getFileAttributeView(
                                    relative, BasicFileAttributeView.class, LinkOption.NOFOLLOW_LINKS)
                            .readAttributes();
                    if (attributes.isRegularFile() || attributes.isDirectory()) {
                        List<Place> places = new ArrayList<>(directory.places());
                        places.set(
                                places.size() - 1,
                                attributes.isDirectory()
                                        ? Place.ofDirectory(real)
                                        : new Place(directory.real(), name, real, false));
                        return Optional.of(new Entry(path, real, attributes, directory.base(), places));
                    }
                }
                return DocumentRoot.this.find(path);
            } catch (FileSystemException unreachable) {
                return Optional.empty();
            }
        }

        @Override
        public void close() throws IOException {
            open.close();
        }
    }

    /** Converts a file name to a relative path. */
    private static Path pathOf(String name) {
        return NAMES_ARE_REAL && isAscii(name) ? Path.of(name) : resolve(Path.of(""), "/" + name);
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
