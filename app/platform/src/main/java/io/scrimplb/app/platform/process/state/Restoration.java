package io.scrimplb.app.platform.process.state;

import io.scrimplb.io.IoErrorText;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/**
 * Restores the files of a {@link Backup}. All files are first written to a temporary location, so the existing files
 * are untouched if the disk fills up. The existing files are then moved aside rather than deleted. Not thread-safe.
 */
public final class Restoration {
    /** Maximum depth of lock files and revocations within a restored directory. */
    private static final int MAX_DEPTH = 4;

    private static final String KEPT_DIRECTORY = "^" + Pattern.quote(Backup.KEPT) + "[^/]*/";

    private static final String UID = "unix:uid";
    private static final String MODE = "unix:mode";
    private static final int WRITABLE_BY_OTHERS = 0b000_010_010;

    /**
     * One directory or file to restore from the backup.
     *
     * @param target the destination on this machine
     */
    public record Step(Backup.Place place, Path target) {
        private boolean isFile() {
            return place.items().get(0).content() != null;
        }

        /**
         * Returns the directory that receives the restored files. Only its contents are replaced, because the directory
         * itself may be a mount point and cannot then be moved.
         */
        private Path directory() {
            return isFile() ? Objects.requireNonNull(target.getParent()) : target;
        }
    }

    /**
     * Files that record revocations or guards. A restore merges them instead of replacing them.
     *
     * @param names a regular expression for their paths within a state directory
     */
    public record MergedFiles(String names, Merger merger) {
        /** Merges two texts of a file. The first is empty if the backup has none. An empty result creates no file. */
        public interface Merger {
            String merge(String inBackup, String onDisk);
        }

        /** For a table with one entry per line, whose reader merges repeated keys. Damaged lines are left behind. */
        public static MergedFiles ofTable(String name, SavedState.Parser<?> parser) {
            return ofTable(name, parser, line -> Optional.empty());
        }

        /** Like {@link #ofTable(String, SavedState.Parser)}, for a file and its {@linkplain SavedStates#withCopy copy}. */
        public static MergedFiles ofTableWithCopy(String name, SavedState.Parser<?> parser) {
            MergedFiles first = ofTable(name, parser);
            return new MergedFiles(first.names() + "(" + Pattern.quote(SavedStates.COPY) + ")?", first.merger());
        }

        /** @param salvage returns the line that takes the place of a damaged one, if it can tell */
        public static MergedFiles ofTable(
                String name, SavedState.Parser<?> parser, Function<String, Optional<String>> salvage) {
            Function<String, Stream<String>> kept =
                    line -> isIntact(line, parser) ? Stream.of(line) : salvage.apply(line).stream();
            return new MergedFiles(
                    Pattern.quote(SavedStates.DIRECTORY + "/" + name),
                    (restored, present) -> Stream.concat(
                                    restored.lines(), present.lines().flatMap(kept))
                            .distinct()
                            .map(line -> line + '\n')
                            .collect(Collectors.joining()));
        }

        private static boolean isIntact(String line, SavedState.Parser<?> parser) {
            try {
                return parser.parse(line) != null;
            } catch (IOException | RuntimeException damaged) {
                return false;
            }
        }
    }

    private final List<Step> steps;

    /**
     * Prepares a restore.
     *
     * @param usual the default state directory of this machine
     */
    public Restoration(Backup backup, Path usual) {
        this.steps = backup.places().stream()
                .map(place -> new Step(place, place.usual() ? usual.toAbsolutePath() : place.path()))
                .toList();
    }

    public List<Step> steps() {
        return steps;
    }

    /**
     * Returns a target directory that is in use by a running process, if any. That process would overwrite the restored
     * files.
     */
    public Optional<Path> inUse() throws IOException {
        for (Step step : steps) {
            if (Files.isDirectory(step.target()) && hasLock(step.target().toRealPath())) {
                return Optional.of(step.target());
            }
        }
        return Optional.empty();
    }

    private static boolean hasLock(Path directory) throws IOException {
        try (Stream<Path> locks = Files.find(
                directory,
                MAX_DEPTH,
                (path, about) -> about.isRegularFile() && path.endsWith(StateDirectory.LOCK_FILE))) {
            for (Path lock : locks.toList()) {
                try (FileChannel file = FileChannel.open(lock, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS)) {
                    if (file.tryLock() == null) {
                        return true;
                    }
                } catch (OverlappingFileLockException e) {
                    return true;
                }
            }
            return false;
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /**
     * Restores the files from the backup. The files that they replace are moved aside, into the directories that this
     * method returns.
     */
    public List<Path> run(List<MergedFiles> merged, Backup.Opener opener) throws IOException {
        Map<Step, Path> staged = new IdentityHashMap<>();
        List<Closeable> taken = new ArrayList<>();
        try {
            for (Step step : steps) {
                Backup.Item top = step.place().items().get(0);
                boolean existed = Files.exists(Backup.checked(step.target()));
                String owner = existed ? Files.getOwner(step.target()).getName() : top.owner();
                Files.createDirectories(step.directory());
                if (!step.isFile()) {
                    if (!existed) {
                        describe(step.target(), top, owner);
                    }
                    taken.add(takeOver(step.target()));
                }
                Path stage = Files.createTempDirectory(step.directory(), Backup.KEPT);
                staged.put(step, stage);
                write(step.isFile() ? step : withRevocations(step, merged, opener), stage, owner);
            }
            List<Path> kept = new ArrayList<>();
            for (Step step : steps) {
                swap(step, Objects.requireNonNull(staged.get(step))).ifPresent(kept::add);
            }
            return kept;
        } finally {
            try {
                for (Path stage : staged.values()) {
                    StateDirectory.deleteTree(stage);
                }
            } finally {
                for (int i = taken.size() - 1; i >= 0; i--) {
                    taken.get(i).close();
                }
            }
        }
    }

    /** Also searches the files that earlier restores have moved aside, because such a restore may have been interrupted. */
    private static Step withRevocations(Step step, List<MergedFiles> merged, Backup.Opener opener) throws IOException {
        Map<String, Backup.Item> items = new LinkedHashMap<>();
        step.place().items().forEach(item -> items.put(item.name(), item));
        Path root = step.target().toRealPath();
        List<Path> found;
        try (Stream<Path> files = Files.find(root, MAX_DEPTH, (path, about) -> about.isRegularFile())) {
            found = files.toList();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
        for (Path file : found) {
            Path name = Path.of(root.relativize(file).toString().replaceFirst(KEPT_DIRECTORY, ""));
            Backup.Item directory = items.get(String.valueOf(name.getParent()));
            for (MergedFiles kind : merged) {
                if (directory != null && name.toString().matches("(.*/)?" + kind.names())) {
                    try (InputStream in = Channels.newInputStream(opener.open(root, file))) {
                        String present = new String(in.readNBytes(Backup.MAX_BYTES), StandardCharsets.UTF_8);
                        Backup.Item restored = items.getOrDefault(name.toString(), directory.newFile(name));
                        String text = kind.merger().merge(restored.text(), present);
                        if (!text.isEmpty()) {
                            items.put(restored.name(), restored.withText(text));
                        }
                    }
                }
            }
        }
        return new Step(
                new Backup.Place(
                        step.place().path(), step.place().usual(), step.place().only(), List.copyOf(items.values())),
                step.target());
    }

    /**
     * Makes {@code directory} writable only by root until the returned object is closed. Otherwise the directory's
     * owner could plant a symbolic link and trick the restore into overwriting any file. Does nothing unless this
     * process runs as root.
     */
    private static Closeable takeOver(Path directory) throws IOException {
        if (!System.getProperty("user.name").equals("root")) {
            return () -> {};
        }
        Object owner = Files.getAttribute(directory, UID);
        int mode = (Integer) Files.getAttribute(directory, MODE);
        Files.setAttribute(directory, UID, 0);
        Files.setAttribute(directory, MODE, mode & ~WRITABLE_BY_OTHERS);
        return () -> {
            Files.setAttribute(directory, MODE, mode);
            Files.setAttribute(directory, UID, owner);
        };
    }

    /**
     * Writes one part of the backup to the staging directory.
     *
     * @param owner the user who should own the restored files, typically the service account. Files that had a
     *     different owner than their top directory keep that owner
     */
    private static void write(Step step, Path stage, String owner) throws IOException {
        Backup.Item top = step.place().items().get(0);
        for (Backup.Item item : step.place().items()) {
            if (!step.isFile() && !step.place().covers(item.name())) {
                continue;
            }
            ByteBuffer content = item.content();
            Path path =
                    stage.resolve(step.isFile() ? String.valueOf(step.target().getFileName()) : item.name());
            if (content != null) {
                Files.write(path, content.array(), StandardOpenOption.CREATE_NEW, StandardOpenOption.SYNC);
                Files.setLastModifiedTime(path, item.modified());
            } else if (item.name().isEmpty()) {
                continue;
            } else {
                Files.createDirectory(path);
            }
            describe(path, item, item.owner().equals(top.owner()) ? owner : item.owner());
        }
    }

    private static void describe(Path path, Backup.Item item, String owner) throws IOException {
        PosixFileAttributeView view = Files.getFileAttributeView(path, PosixFileAttributeView.class);
        UserPrincipalLookupService names = path.getFileSystem().getUserPrincipalLookupService();
        Set<PosixFilePermission> permissions = PosixFilePermissions.fromString(item.permissions());
        try {
            view.setGroup(names.lookupPrincipalByGroupName(item.group()));
        } catch (IOException noSuchGroup) {
            // The original group could not be set, so remove the group permissions. They would otherwise apply to the
            // wrong group.
            permissions.removeIf(permission -> permission.name().startsWith("GROUP"));
        }
        view.setPermissions(permissions);
        try {
            view.setOwner(names.lookupPrincipalByName(owner));
        } catch (IOException notRoot) {
            LoggerFactory.getLogger(Restoration.class)
                    .debug("cannot change the owner of {} to {}: {}", path, owner, IoErrorText.text(notRoot));
        }
    }

    private static Optional<Path> swap(Step step, Path stage) throws IOException {
        List<Path> present = list(step.directory()).stream()
                .filter(path -> !String.valueOf(path.getFileName()).startsWith(Backup.KEPT))
                // The request log would never expire if it were moved aside.
                .filter(path -> !(Files.isDirectory(path) && path.toString().endsWith(SavedStates.NOT_BACKED_UP)))
                .filter(path -> step.isFile()
                        ? path.equals(step.target())
                        : step.place().covers(String.valueOf(path.getFileName())))
                .toList();
        Optional<Path> kept = Optional.empty();
        if (!present.isEmpty()) {
            kept = Optional.of(Files.createTempDirectory(step.directory(), Backup.KEPT));
            move(present, kept.get());
        }
        move(list(stage), step.directory());
        return kept;
    }

    private static void move(List<Path> paths, Path to) throws IOException {
        for (Path path : paths) {
            Files.move(path, to.resolve(path.getFileName()));
        }
    }

    private static List<Path> list(Path directory) throws IOException {
        try (Stream<Path> paths = Files.list(directory)) {
            return paths.toList();
        }
    }
}
