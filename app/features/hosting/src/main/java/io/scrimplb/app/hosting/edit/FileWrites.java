package io.scrimplb.app.hosting.edit;

import io.scrimplb.app.hosting.announce.Announcer;
import io.scrimplb.app.hosting.announce.ApplicationFiles;
import io.scrimplb.app.hosting.announce.HostedApplications;
import io.scrimplb.app.hosting.deploy.Deploys;
import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.LocalTarget;
import io.scrimplb.app.model.application.PathText;
import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.platform.config.application.ApplicationFile;
import io.scrimplb.app.routing.EndpointProblems;
import io.scrimplb.app.routing.local.server.HiddenHomes;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.UntrustedText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

/** Checks what only this machine can know about an edit of an application file, and writes it. Thread-safe; methods block. */
public final class FileWrites {

    private final FileDrafts drafts;
    private final ApplicationFiles files;
    private final Optional<Path> state;
    private final BooleanSupplier mayCopyLists;
    private final Announcer announcer;
    private final Deploys deploys;
    private final BiConsumer<List<Application>, List<Application>> listener;

    /**
     * @param state the state directory
     * @param mayCopyLists tells whether another load balancer could supply an address list
     * @param listener receives the definitions of a file and those that are about to replace them; must not block
     */
    public FileWrites(
            FileDrafts drafts,
            HostedApplications hosted,
            Optional<Path> state,
            BooleanSupplier mayCopyLists,
            BiConsumer<List<Application>, List<Application>> listener) {
        this.drafts = drafts;
        this.files = hosted.applicationFiles();
        this.state = state;
        this.mayCopyLists = mayCopyLists;
        this.announcer = hosted.announcer();
        this.deploys = hosted.deploys();
        this.listener = listener;
    }

    /** Checks that this machine can serve the result of an edit. */
    void check(FileEdit change) throws RefusedException {
        if (change.setsTarget() && deploys.deploying().contains(change.name())) {
            throw new RefusedException("a deploy of " + change.name() + " is running; wait until it has finished");
        }
        for (LocalTarget target : change.newLocalTargets()) {
            RefusedException.throwIf(fault(target));
        }
        for (Application application : change.changed()) {
            Optional<ApplicationFile> home = drafts.file(application.name());
            if (home.isPresent() && !home.get().path().equals(change.before().path())) {
                throw new RefusedException(application.name() + " is already defined in "
                        + home.get().path());
            }
        }
        checkTargets(change);
    }

    /** Refuses the new targets and list files that cannot work on this machine. */
    private void checkTargets(FileEdit change) throws RefusedException {
        RefusedException.throwIf(change.newTargets()
                .flatMap(target -> EndpointProblems.refusalInContainer(target).stream())
                .findFirst());
        for (String named : change.newListFiles()) {
            Path file = PathText.parse(named);
            boolean isCopied = Files.notExists(file) && mayCopyLists.getAsBoolean();
            if (!isCopied && !(Files.isRegularFile(file) && Files.isReadable(file))) {
                throw new RefusedException(UntrustedText.printable(named)
                        + " is not a file that the running process can read; create the list, or correct its path");
            }
        }
    }

    /** Refuses a new target that would expose the state directory, even if the target does not exist yet. */
    void checkExposure(FileEdit change) throws RefusedException {
        for (LocalTarget target : change.newLocalTargets()) {
            RefusedException.throwIf(exposure(pathOf(target)));
        }
    }

    private static Path pathOf(LocalTarget target) {
        return target instanceof LocalTarget.Directory directory
                ? directory.dir()
                : ((LocalTarget.UnixSocket) target).path();
    }

    private static Optional<String> fault(LocalTarget target) {
        Path path = pathOf(target);
        boolean usable = Files.isDirectory(path)
                ? Files.isExecutable(path)
                : Files.isRegularFile(path) && Files.isReadable(path);
        if (target instanceof LocalTarget.Directory && !usable) {
            return Optional.of(target.label() + " is not a directory or file that the running process can open; "
                    + (HiddenHomes.contain(path)
                            ? "this service cannot see home directories, so move the directory elsewhere,"
                                    + " such as to /srv"
                            : Installation.CURRENT.directoryAdvice(path)));
        }
        return Optional.empty();
    }

    /**
     * Returns an error message if serving {@code path} would expose the state directory, which contains the secret, the
     * keys and the command socket.
     */
    public Optional<String> exposure(Path path) {
        return state.filter(own -> AllowedDirs.of(List.of(own)).contains(path)
                        || AllowedDirs.of(List.of(path)).contains(own))
                .map(own ->
                        "serving " + path + " would expose the state directory " + own + "; choose another directory");
    }

    /** Returns the entries that {@code allowed-dirs} needs for the paths that an edit names. */
    static List<Path> missingDirs(FileEdit change) {
        return change.namesPathOrUnit() ? change.after().missingAllowedDirs() : List.of();
    }

    /** Extends {@code allowed-dirs}, and returns a note about each path. */
    List<String> allow(List<Path> paths) throws RefusedException {
        try {
            return files.allow(paths);
        } catch (IOException e) {
            throw new RefusedException("allowed-dirs cannot be extended: " + IoErrorText.text(e));
        }
    }

    void disallow(List<Path> paths) {
        files.disallow(paths);
    }

    /** When this returns, the process announces the new definitions. They all take effect at the same moment. */
    void write(List<FileEdit> edits) throws RefusedException {
        for (FileEdit change : edits) {
            // An ending leaves a filter alone for as long as the file has it.
            change.names().stream()
                    .filter(name -> !change.endingOf(name).isEmpty())
                    .forEach(name -> files.addEnding(name, change.endingOf(name)));
        }
        List<FileEdit> changes = edits.stream().filter(FileEdit::changesText).toList();
        if (changes.isEmpty()) {
            return;
        }
        List<Application> before = changes.stream()
                .flatMap(change -> change.before().applications().stream())
                .toList();
        List<Application> after = changes.stream()
                .flatMap(change -> change.after().applications().stream())
                .toList();
        listener.accept(before, after);
        try {
            files.save(
                    changes.stream().map(FileEdit::after).toList(),
                    changes.stream().flatMap(change -> change.names().stream()).toList());
        } catch (IOException e) {
            listener.accept(after, before);
            FileEdit failed = changes.stream()
                    .filter(change -> !change.after()
                            .reread()
                            .text()
                            .equals(change.after().text()))
                    .findFirst()
                    .orElse(changes.get(0));
            throw new RefusedException("the running process cannot change "
                    + failed.after().path() + " (" + IoErrorText.text(e) + "); change the file yourself");
        }
    }

    /** Discards a target that {@code scrimp deploy} has set, if the edit names another. Returns notes for the user. */
    List<String> endDeploy(FileEdit change) {
        return change.setsTarget() ? deploys.returnToDefinition(change.name()).join() : List.of();
    }

    Optional<String> drainReminder(String name) {
        announcer.awaitProbe();
        return announcer.drains().reports().drainReminder(name);
    }

    /** Returns a note if this process still has a definition of a removed application. */
    Optional<String> otherDefinition(String name) {
        return announcer.origin(name).map(origin -> name + " is still defined in " + origin);
    }
}
