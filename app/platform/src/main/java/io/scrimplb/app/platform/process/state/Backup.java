package io.scrimplb.app.platform.process.state;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Role;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory copy of a machine's configuration and state files. Immutable.
 *
 * <p>A backup covers several locations, called places. On disk it is a ZIP archive with one numbered directory per
 * place. For example, {@code 0/a/b} is the file {@code a/b} in the first place. The entry {@value #INDEX} lists the
 * places and their contents.
 *
 * @param format the highest {@linkplain StateFormat format version} of the state in it
 * @param leftOut the symbolic links and special files that were skipped
 */
public record Backup(int format, Instant made, List<Place> places, List<Path> leftOut) {
    /** Limit for all files together. A large state directory has about 10 MB. */
    static final int MAX_BYTES = 64 << 20;

    /**
     * The name prefix for working directories created while restoring a backup. These directories hold the unpacked
     * files and the replaced files.
     */
    static final String KEPT = ".before-restore-";

    private static final String INDEX = "scrimp-backup.json";

    /** Maximum number of attempts to read a consistent snapshot of a changing directory. */
    private static final int ATTEMPTS = 20;

    /**
     * A directory tree or single file that a backup covers.
     *
     * @param path the absolute path
     * @param usual whether this is the default state directory. If so, it is restored to the target machine's default
     *     state directory instead of {@code path}
     * @param only a regular expression for the names at its top that a restore replaces, unless it replaces all
     * @param items the files and directories, with each directory listed before its contents
     */
    public record Place(Path path, boolean usual, Optional<String> only, List<Item> items) {
        /** Returns whether a restore replaces the file or directory with this relative path. */
        public boolean covers(String name) {
            String top = name.split("/", 2)[0];
            return !top.equals(StateFormat.COPIES) && only.map(top::matches).orElse(true);
        }

        public long files() {
            return items.stream().filter(item -> item.content() != null).count();
        }
    }

    /**
     * A file or directory in the backup.
     *
     * @param name the relative path within the backed-up location; empty for the location itself
     * @param permissions the permissions in the form {@code rw-r-----}
     * @param content the file's content, or null for a directory
     */
    public record Item(
            String name,
            String owner,
            String group,
            String permissions,
            FileTime modified,
            @Nullable ByteBuffer content) {
        /** Returns an empty, private file that belongs to the owner of this directory. */
        Item newFile(Path path) {
            return new Item(path.toString(), owner, group, "rw-------", modified, ByteBuffer.allocate(0));
        }

        public String text() {
            return content == null ? "" : new String(content.array(), StandardCharsets.UTF_8);
        }

        Item withText(String text) {
            return new Item(
                    name, owner, group, permissions, modified, ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)));
        }
    }

    private record Index(int format, Instant made, List<IndexedPlace> places) {}

    private record IndexedPlace(String path, boolean usual, Optional<String> only, List<IndexedItem> items) {}

    /** @param entry the name of the content in the archive, or null for a directory */
    private record IndexedItem(
            String name,
            String owner,
            String group,
            String permissions,
            long modified,
            @Nullable String entry) {}

    /** Opens a file under a directory without following any symbolic links. */
    @FunctionalInterface
    public interface Opener {
        FileChannel open(Path root, Path file) throws IOException;
    }

    /**
     * Backs up files that a running process may be changing. To get a consistent copy, each path is read repeatedly
     * until two passes give the same result.
     *
     * @param paths existing directories and files; nested paths are copied only once
     * @param usual the default state directory
     * @param archive the output file, which is excluded from the backup
     */
    public static Backup take(Collection<Path> paths, Path usual, Path archive, Opener opener) throws IOException {
        Path excluded = archive.toAbsolutePath().normalize();
        SortedSet<Path> absolute = new TreeSet<>();
        paths.forEach(path -> absolute.add(path.toAbsolutePath().normalize()));
        List<Place> places = new ArrayList<>();
        SortedSet<Path> leftOut = new TreeSet<>();
        for (Path path : absolute) {
            if (places.stream().noneMatch(outer -> path.startsWith(outer.path()))) {
                Path root = checked(path).toRealPath();
                List<Item> items = copy(root, name -> !root.resolve(name).equals(excluded), leftOut, opener);
                places.add(new Place(path, path.equals(usual.toAbsolutePath().normalize()), Optional.empty(), items));
            }
        }
        return new Backup(formatOf(places), Instant.now(), List.copyOf(places), List.copyOf(leftOut));
    }

    /**
     * Backs up part of a state directory, to be restored at the same path.
     *
     * @param only see {@link Place#only}
     * @param wanted selects files and directories by their path within {@code state}
     */
    public static Backup ofState(Path state, int format, String only, Predicate<String> wanted, Opener opener)
            throws IOException {
        SortedSet<Path> leftOut = new TreeSet<>();
        List<Item> items = copy(state.toRealPath(), wanted.or(String::isEmpty), leftOut, opener);
        var place = new Place(state.toAbsolutePath().normalize(), false, Optional.of(only), items);
        return new Backup(format, Instant.now(), List.of(place), List.copyOf(leftOut));
    }

    private static int formatOf(List<Place> places) {
        return places.stream()
                .flatMap(place -> place.items().stream())
                .filter(item -> Stream.of(Role.values())
                        .anyMatch(role -> Path.of(item.name()).endsWith(StateFormat.fileName(role))))
                .flatMap(item -> StateFormat.Mark.parse(item.text()).stream())
                .mapToInt(StateFormat.Mark::number)
                .max()
                .orElse(1);
    }

    /**
     * Checks that the path contains no unsafe symbolic link, and returns it.
     *
     * <p>A link is unsafe if it belongs to an untrusted user and points to someone else's file. Such a link could trick
     * root into backing up or overwriting that file.
     */
    static Path checked(Path path) throws IOException {
        Set<String> trusted = Set.copyOf(List.of("root", System.getProperty("user.name")));
        for (Path part = path; part != null; part = part.getParent()) {
            if (Files.isSymbolicLink(part)) {
                UserPrincipal maker = Files.getOwner(part, LinkOption.NOFOLLOW_LINKS);
                if (!trusted.contains(maker.getName()) && !maker.equals(Files.getOwner(part))) {
                    throw new FileSystemException(
                            part.toString(),
                            null,
                            "is a symbolic link owned by " + maker.getName()
                                    + " that points to another user's files; remove the link, or recreate"
                                    + " it as root");
                }
            }
        }
        return path;
    }

    private static List<Item> copy(Path root, Predicate<String> wanted, Set<Path> leftOut, Opener opener)
            throws IOException {
        List<Item> before = List.of();
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            List<Item> now = new ArrayList<>();
            try {
                collect(root, root, wanted, now, leftOut, opener);
            } catch (NoSuchFileException renamed) {
                continue;
            }
            if (now.equals(before)) {
                return now;
            }
            before = now;
        }
        throw new FileSystemException(
                root.toString(), null, "its files kept changing during the backup; try again later");
    }

    private static void collect(
            Path root, Path path, Predicate<String> wanted, List<Item> into, Set<Path> leftOut, Opener opener)
            throws IOException {
        String name = root.relativize(path).toString();
        if (isLeftOut(name) || !wanted.test(name)) {
            return;
        }
        // Do not follow symbolic links. This code may run as root, and the service user can create links in this
        // directory.
        PosixFileAttributes about = Files.readAttributes(path, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
        if (!about.isDirectory() && !about.isRegularFile()) {
            leftOut.add(path);
            return;
        }
        ByteBuffer content = null;
        if (about.isRegularFile()) {
            // Do not follow symlinks below 'top'. An attacker may have swapped a directory for a symlink since we
            // checked.
            Path top = path.equals(root) ? Objects.requireNonNull(root.getParent()) : root;
            try (InputStream in = Channels.newInputStream(opener.open(top, path))) {
                content = readWithin(in, into, root);
            }
        }
        into.add(new Item(
                name,
                about.owner().getName(),
                about.group().getName(),
                PosixFilePermissions.toString(about.permissions()),
                // To get a consistent backup, we read everything until two passes match. Ignore directory timestamps,
                // which change with every temporary file.
                content == null ? FileTime.fromMillis(0) : about.lastModifiedTime(),
                content));
        if (about.isDirectory()) {
            try (Stream<Path> children = Files.list(path)) {
                for (Path child : children.sorted().toList()) {
                    collect(root, child, wanted, into, leftOut, opener);
                }
            }
        }
    }

    /**
     * Returns whether to exclude a file from backups. Excluded are lock files, sockets, socket metadata, partly written
     * files, leftovers from an earlier restore or upgrade, and the {@linkplain SavedStates#NOT_BACKED_UP records of this disk}.
     */
    private static boolean isLeftOut(String name) {
        return name.startsWith(KEPT)
                || name.equals(StateFormat.COPIES)
                || name.matches("handover|admin-[^/]+/(?!token$).*|(.*/)?" + StateDirectory.LOCK_FILE)
                || name.endsWith(StateDirectory.FRESH)
                || name.endsWith(SavedStates.NOT_BACKED_UP);
    }

    private static ByteBuffer readWithin(InputStream in, List<Item> earlier, Path place) throws IOException {
        int room = MAX_BYTES;
        for (Item item : earlier) {
            room -= item.content() == null ? 0 : item.content().remaining();
        }
        byte[] bytes = in.readNBytes(room + 1);
        if (bytes.length > room) {
            throw new FileSystemException(
                    place.toString(), null, "is larger than " + (MAX_BYTES >> 20) + " MB; move other files out of it");
        }
        return ByteBuffer.wrap(bytes);
    }

    /**
     * Writes the archive and syncs it to disk, replacing any existing file. The archive is readable only by the current
     * user.
     */
    public void write(Path archive) throws IOException {
        Path directory = Objects.requireNonNull(archive.toAbsolutePath().getParent());
        Path fresh = Files.createTempFile(directory, ".scrimp-backup", ".new");
        try {
            try (FileChannel file = FileChannel.open(fresh, StandardOpenOption.WRITE);
                    ZipOutputStream zip = new ZipOutputStream(Channels.newOutputStream(file))) {
                writeEntries(zip);
                zip.finish();
                file.force(true);
            }
            Files.move(fresh, archive, StandardCopyOption.ATOMIC_MOVE);
            StateDirectory.syncDirectoryOf(archive);
        } finally {
            Files.deleteIfExists(fresh);
        }
    }

    /** Writes the archive to a stream, and closes the stream. */
    public void write(OutputStream out) throws IOException {
        try (ZipOutputStream zip = new ZipOutputStream(out)) {
            writeEntries(zip);
        }
    }

    private void writeEntries(ZipOutputStream zip) throws IOException {
        List<IndexedPlace> list = new ArrayList<>();
        for (Place place : places) {
            String prefix = list.size() + "/";
            List<IndexedItem> items = new ArrayList<>();
            list.add(new IndexedPlace(place.path().toString(), place.usual(), place.only(), items));
            for (Item item : place.items()) {
                String entry = null;
                ByteBuffer content = item.content();
                if (content != null) {
                    entry = prefix + (item.name().isEmpty() ? place.path().getFileName() : item.name());
                    zip.putNextEntry(new ZipEntry(entry));
                    zip.write(content.array());
                }
                items.add(new IndexedItem(
                        item.name(),
                        item.owner(),
                        item.group(),
                        item.permissions(),
                        item.modified().toMillis(),
                        entry));
            }
        }
        zip.putNextEntry(new ZipEntry(INDEX));
        zip.write(Json.writer().withDefaultPrettyPrinter().writeValueAsBytes(new Index(format, made, list)));
    }

    /**
     * Reads a whole archive into memory.
     *
     * @throws IOException if the file is unreadable, corrupt or not a backup
     */
    public static Backup read(Path archive) throws IOException {
        try (ZipFile zip = new ZipFile(archive.toFile())) {
            JsonNode json = Json.parse(content(zip, INDEX, List.of(), archive).array());
            int format = json.path("format").asInt();
            if (format > StateFormat.CURRENT) {
                throw new FileSystemException(
                        archive.toString(),
                        null,
                        "has format " + format
                                + ", which a newer release has written; this release reads formats up to "
                                + StateFormat.CURRENT
                                + ". Restore it with the newer release, or choose an older backup");
            }
            if (format < 1) {
                throw new ZipException("no format");
            }
            List<Place> places = new ArrayList<>();
            Index index = Json.read(json, Index.class);
            for (IndexedPlace place : index.places()) {
                places.add(place(zip, place, archive));
            }
            return new Backup(index.format(), index.made(), List.copyOf(places), List.of());
        } catch (ZipException | EOFException | JsonProcessingException | IllegalArgumentException e) {
            throw new FileSystemException(
                    archive.toString(), null, "is damaged, or was not created by 'scrimp backup'");
        }
    }

    /**
     * Like {@link #read(Path)}, for a stream. The stream is copied to a private temporary file, because the directory of a
     * ZIP archive is at its end.
     *
     * @param name what error messages call the stream
     */
    public static Backup read(InputStream in, String name) throws IOException {
        Path copy = Files.createTempFile("scrimp-backup", ".zip");
        try (OutputStream out = Files.newOutputStream(copy)) {
            in.transferTo(out);
            return read(copy);
        } catch (FileSystemException e) {
            throw new FileSystemException(name, null, e.getReason());
        } finally {
            Files.delete(copy);
        }
    }

    private static Place place(ZipFile zip, IndexedPlace place, Path archive) throws IOException {
        Path path = Path.of(place.path()).normalize();
        List<Item> items = new ArrayList<>();
        for (IndexedItem item : place.items()) {
            String name = item.name();
            if (name.isEmpty() != items.isEmpty() || !name.matches("(?s)(?!/)(?!(.*/)?\\.\\.(/|$)).*")) {
                throw new ZipException("an entry's path points outside its directory");
            }
            items.add(new Item(
                    name,
                    item.owner(),
                    item.group(),
                    PosixFilePermissions.toString(PosixFilePermissions.fromString(item.permissions())),
                    FileTime.fromMillis(item.modified()),
                    item.entry() != null ? content(zip, item.entry(), items, archive) : null));
        }
        if (items.isEmpty() || !path.isAbsolute() || path.getParent() == null) {
            throw new ZipException("no place");
        }
        return new Place(path, place.usual(), place.only(), List.copyOf(items));
    }

    private static ByteBuffer content(ZipFile zip, String name, List<Item> earlier, Path archive) throws IOException {
        ZipEntry entry = zip.getEntry(name);
        if (entry == null) {
            throw new ZipException("an entry is missing");
        }
        // ZipFile itself does not compare the checksum.
        try (CheckedInputStream in = new CheckedInputStream(zip.getInputStream(entry), new CRC32())) {
            ByteBuffer content = readWithin(in, earlier, archive);
            if (in.getChecksum().getValue() != entry.getCrc()) {
                throw new ZipException("wrong checksum");
            }
            return content;
        }
    }
}
