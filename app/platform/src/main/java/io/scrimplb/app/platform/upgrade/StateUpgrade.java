package io.scrimplb.app.platform.upgrade;

import io.scrimplb.app.platform.config.file.ContainedFile;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.state.Backup;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.process.state.StateFormat;
import io.scrimplb.app.platform.process.state.StateFormat.Mark;
import io.scrimplb.app.platform.upgrade.StateFiles.Change;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.membership.Role;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Upgrades one role's files in a state directory. All methods block. Not thread-safe.
 *
 * <p>An upgrade saves a copy, marks the directory as unfinished, and runs the migrations, recording each that has ended.
 * After a crash, the next start continues from there, and an older release refuses the directory. A process that
 * replaces another removes the mark only once it has taken over, so that either of the two can still put the copy back.
 */
public final class StateUpgrade {
    /** The first migration converts format 1 to format 2, and so on. A released migration keeps its result forever. */
    static final List<Migration> MIGRATIONS = List.of(
            files -> {
                RecordsToFormat2.convert(files);
                DocumentsToFormat2.convert(files);
                ApplicationFilesToFormat2.convert(files);
            },
            files -> {
                LocalAddressesToFormat3.convert(files);
                OpenClusterToFormat3.convert(files);
            },
            GuardsToFormat4::convert,
            files -> {
                SettingsToFormat5.convert(files);
                UndoRecordsToFormat5.convert(files);
            },
            // Format 6 only allows more values, which the earlier releases would misread.
            files -> {},
            // Format 7 only allows the key 'cache', for which the earlier releases would close the application.
            files -> {});

    /** The names at the top of a state directory that hold each role's state. The rest are caches or the operator's files. */
    private static final String OF_BALANCER =
            "format|acme|admin-lb.*|cluster|credentials|database-copy|orchestrator\\.json|shared-configuration";

    private static final String OF_BACKEND = "backend-format|admin-backend.*|backend|backend-credentials";

    private static final Logger log = LoggerFactory.getLogger(StateUpgrade.class);

    private final Path state;
    private final Role role;
    private final StateFormat format;
    private final List<Migration> migrations;
    private final int latest;
    private final Runnable beforeEachWrite;

    /** Whether this object has marked the directory as unfinished. */
    private boolean begun;

    /** Whether the directory had no state of this role, and has no number yet. */
    private boolean isNew;

    public StateUpgrade(Path state, Role role) {
        this(state, role, MIGRATIONS, () -> {});
    }

    /** @param beforeEachWrite lets a test end the upgrade at any point */
    StateUpgrade(Path state, Role role, List<Migration> migrations, Runnable beforeEachWrite) {
        this.state = state.toAbsolutePath();
        this.role = role;
        this.format = new StateFormat(state, role);
        this.migrations = migrations;
        this.latest = migrations.size() + 1;
        this.beforeEachWrite = beforeEachWrite;
    }

    /** @throws StartException if a newer release has written the directory. Nothing is changed */
    public void check() throws StartException {
        format.requireAtMost(latest);
    }

    /**
     * Upgrades the directory if it has an earlier format. If it is new, {@link #markIfNew} must follow.
     *
     * @throws StartException if it has a later format, or if files need converting and that fails
     */
    public void run() throws StartException {
        Mark mark = format.requireAtMost(latest);
        // A process of format 1 cannot undo an upgrade, so it may have written its own format again since.
        begin(mark.from() == 1 ? new Mark(mark.number(), 1, 1) : mark);
        finish();
    }

    /**
     * Like {@link #run}, for the files that a running process has just released. Call {@link #finish} or {@link #undo}
     * afterwards.
     */
    public void beginReplacing() throws StartException {
        // That process has run with the files as they are, so the copy of an earlier attempt is outdated.
        begin(Mark.of(format.requireAtMost(latest).from()));
    }

    private void begin(Mark mark) throws StartException {
        if (mark.equals(Mark.of(latest))) {
            return;
        }
        isNew = !Files.isDirectory(state) || !Files.isReadable(state);
        if (isNew) {
            return;
        }
        Backup copy;
        List<Path> denied = new ArrayList<>();
        try {
            copy = Backup.ofState(
                    state, mark.from(), ownNames(), name -> belongsInCopy(name, denied), ContainedFile::openFile);
        } catch (IOException e) {
            throw failure(e);
        }
        isNew = denied.isEmpty() && ownItems(copy).stream().allMatch(item -> item.content() == null);
        if (isNew) {
            return;
        }
        List<List<Change>> steps = convert(copy, mark.reached());
        StateDirectory lock = lockedDirectory();
        try {
            if (!denied.isEmpty()) {
                throw new AccessDeniedException(denied.get(0).toString());
            }
            lock.hold();
            apply(mark, copy, steps);
        } catch (IOException e) {
            if (steps.stream().anyMatch(changes -> !changes.isEmpty())) {
                throw failure(e);
            }
            // A full disk, a file of root or another backend must not stop a start that needs no conversion.
            log.info("the state in {} is upgraded at a later start, because of {}", state, reason(e));
        } finally {
            lock.close();
        }
    }

    /** Gives a new directory its number. Call this before writing to it, or its files will be taken for format 1. */
    public void markIfNew() {
        try {
            if (isNew) {
                write(Mark.of(latest));
            }
        } catch (IOException e) {
            // A process can run without a state directory, and reports that by itself.
            log.debug("cannot record the format of {}: {}", state, reason(e));
        }
    }

    private StateDirectory lockedDirectory() {
        return new StateDirectory(state)
                .below(role == Role.BACKEND ? SavedStates.BACKEND_DIRECTORY : SavedStates.DIRECTORY)
                .forThisProcessAlone();
    }

    private String ownNames() {
        return role == Role.BACKEND ? OF_BACKEND : OF_BALANCER;
    }

    private boolean isOwn(String name) {
        return name.split("/", 2)[0].matches(ownNames());
    }

    /**
     * Format 1 restores the whole directory, so the copy has the other role's files too, unless another user owns them.
     *
     * @param denied receives this role's files that this user cannot read
     */
    private boolean belongsInCopy(String name, List<Path> denied) {
        Path file = state.resolve(name);
        boolean isDenied = Files.exists(file) && !Files.isReadable(file);
        if (isDenied && isOwn(name)) {
            denied.add(file);
        }
        return !isDenied && name.split("/", 2)[0].matches(OF_BALANCER + "|" + OF_BACKEND);
    }

    private List<Backup.Item> ownItems(Backup copy) {
        return copy.places().get(0).items().stream()
                .filter(item -> isOwn(item.name()) && !item.name().equals(StateFormat.fileName(role)))
                .toList();
    }

    /** Returns the changes of each remaining migration, without writing them. */
    private List<List<Change>> convert(Backup copy, int reached) {
        var files = new StateFiles(state, ownItems(copy));
        List<List<Change>> steps = new ArrayList<>();
        for (Migration migration : migrations.subList(reached - 1, migrations.size())) {
            migration.convert(files);
            steps.add(files.takeChanges());
        }
        return steps;
    }

    private void apply(Mark mark, Backup copy, List<List<Change>> steps) throws IOException {
        if (mark.isFinished()) {
            beforeEachWrite.run();
            new StateDirectory(state).below(StateFormat.COPIES).hold();
            copy.write(format.copy(mark.from()));
        }
        int reached = mark.reached();
        write(new Mark(latest, mark.from(), reached));
        begun = true;
        for (List<Change> changes : steps) {
            for (Change change : changes) {
                write(change);
            }
            write(new Mark(latest, mark.from(), ++reached));
        }
        log.info(
                "upgraded the state in {} from format {} to {}; the former state is kept in {}",
                state,
                mark.from(),
                latest,
                format.copy(mark.from()));
    }

    private StartException failure(IOException cause) {
        return new StartException(
                StartException.Kind.FAILED,
                "the state in " + state + " cannot be upgraded to format " + latest + ", because of " + reason(cause)
                        + ". Nothing is lost; remove the cause and start again");
    }

    private static String reason(IOException cause) {
        return (cause instanceof FileSystemException about ? about.getFile() + ": " : "") + IoErrorText.text(cause);
    }

    private void write(Mark mark) throws IOException {
        beforeEachWrite.run();
        format.write(mark);
    }

    /** A converted file keeps its time, because a later time would count as an edit that may replace protection. */
    private void write(Change change) throws IOException {
        beforeEachWrite.run();
        Path file = state.resolve(change.name());
        if (change.text().isEmpty()) {
            Files.deleteIfExists(file);
            StateDirectory.syncDirectoryOf(file);
        } else {
            Optional<FileTime> time =
                    Files.exists(file) ? Optional.of(Files.getLastModifiedTime(file)) : Optional.empty();
            replace(file, change.text().get().getBytes(StandardCharsets.UTF_8), time);
        }
    }

    private static void replace(Path file, byte[] content, Optional<FileTime> time) throws IOException {
        Path directory = file.resolveSibling("");
        if (!Files.isDirectory(directory)) {
            new StateDirectory(directory).hold();
        }
        StateDirectory.replace(file, new ByteArrayInputStream(content), time);
    }

    /** Makes the upgrade final. If that cannot be written, the next start does it. */
    public void finish() {
        try {
            if (begun && format.read().reached() == latest) {
                write(Mark.of(latest));
            }
        } catch (IOException e) {
            log.warn("the end of the upgrade cannot be recorded in {}: {}", state, IoErrorText.text(e));
        }
        begun = false;
    }

    /**
     * Puts the files back after a replacement has failed. The new process calls this for its own upgrade. The old process
     * calls it too, in case a newer release was killed before it could. Files that the upgrade has added stay.
     */
    public void undo() throws IOException {
        Mark mark = format.read();
        if (mark.isFinished() || !(begun || mark.number() > latest)) {
            return;
        }
        StateDirectory lock = lockedDirectory();
        try {
            // The old process may already have resumed, if this one was too slow.
            lock.hold();
            putBack(mark);
        } finally {
            lock.close();
        }
        begun = false;
        log.info("returned the state in {} to format {}", state, mark.from());
    }

    private void putBack(Mark mark) throws IOException {
        // If this is interrupted, all migrations have to run again.
        write(new Mark(mark.number(), mark.from(), mark.from()));
        for (Backup.Item item : ownItems(Backup.read(format.copy(mark.from())))) {
            Path file = state.resolve(item.name());
            ByteBuffer content = item.content();
            if (content != null && !(Files.exists(file) && Arrays.equals(Files.readAllBytes(file), content.array()))) {
                beforeEachWrite.run();
                replace(file, content.array(), Optional.of(item.modified()));
            }
        }
        write(Mark.of(mark.from()));
    }
}
