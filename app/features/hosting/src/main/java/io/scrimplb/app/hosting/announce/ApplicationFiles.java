package io.scrimplb.app.hosting.announce;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.hosting.catalogue.HostingProblem;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Ending;
import io.scrimplb.app.model.application.PathText;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.platform.config.BackendConfig;
import io.scrimplb.app.platform.config.application.AddedDirs;
import io.scrimplb.app.platform.config.application.ApplicationDirectory;
import io.scrimplb.app.platform.config.application.ApplicationFile;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.io.IoErrorText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Supplies, finds and saves the files in {@code apps.d}. Thread-safe. */
public final class ApplicationFiles implements ApplicationSource {
    private static final Logger log = LoggerFactory.getLogger(ApplicationFiles.class);

    private static final Duration RETRY = Duration.ofSeconds(1);

    private final Optional<DirectoryApplications> source;
    private final Optional<SavedStates> state;
    private final BackendConfig backend;
    private final Worker worker = Worker.named("application-files");
    private Consumer<Contents> consumer = ignored -> {};

    ApplicationFiles(LoadedConfig loaded, Optional<SavedStates> state) {
        this.state = state;
        this.backend = loaded.config().backend();
        this.source = loaded.applicationDirectory(state.map(files -> files.path("")))
                .map(directory -> new DirectoryApplications(directory, state, worker));
    }

    @Override
    public String name() {
        return Subject.APPLICATION_FILE;
    }

    @Override
    public Optional<ValueOrigin> origin(String application) {
        return source.flatMap(files -> files.origin(application));
    }

    @Override
    public synchronized void start(Consumer<Contents> to) {
        consumer = to;
        try {
            open();
        } catch (IOException e) {
            if (source.isPresent() && !source.get().directory().files().isEmpty()) {
                to.accept(new Contents(
                        List.of(),
                        List.of(HostingProblem.ADDED_APPLICATIONS_UNREADABLE.of(arg("error", IoErrorText.text(e))))));
                // Retry, because the state directory may still be locked by a previous process that is about to exit.
                worker.after(RETRY, () -> start(to));
            }
        }
    }

    private DirectoryApplications open() throws IOException {
        DirectoryApplications files = source.orElseThrow(() -> new IOException("this process has no state directory"));
        if (!files.isStarted()) {
            if (backend.applicationConfigDir().isEmpty()) {
                state.orElseThrow().hold();
                Files.createDirectories(files.directory().path());
            }
            List<Problem> leftBehind = state.map(own -> adoptDefaultDirectory(own, files.directory()))
                    .orElse(List.of());
            Consumer<Contents> to = consumer;
            files.start(contents -> to.accept(new Contents(
                    contents.applications(),
                    Stream.concat(leftBehind.stream(), contents.problems().stream())
                            .toList())));
        }
        return files;
    }

    /**
     * Keeps the applications of the default directory working after {@code application-config-dir} has
     * been set.
     *
     * @return a problem for each file that is not served
     */
    private List<Problem> adoptDefaultDirectory(SavedStates files, ApplicationDirectory target) {
        var former = new ApplicationDirectory(
                files.path(ApplicationDirectory.DEFAULT_NAME), backend.allowedDirs(), backend.allowedUnits());
        List<Problem> problems = new ArrayList<>();
        for (ApplicationFile file : former.files()) {
            try {
                files.hold();
                if (!Files.isSameFile(former.path(), target.path())) {
                    move(file.withMissingDirsAllowed(), target);
                }
            } catch (IOException e) {
                problems.add(HostingProblem.APPLICATION_FILE_LEFT_BEHIND.of(
                        arg("file", file.path()), arg("directory", target.path()), arg("error", IoErrorText.text(e))));
            }
        }
        return problems;
    }

    private static void move(ApplicationFile file, ApplicationDirectory target) throws IOException {
        for (Application application : file.applications()) {
            if (target.find(application.name()).isPresent()) {
                throw new IOException(application.name() + " is already defined there");
            }
        }
        file.copyTo(target);
        file.deleted().save();
        log.info("moved {} to {}", file.path(), target.path());
    }

    /** Returns the directory, which may not exist yet, or empty if the process has none. */
    public Optional<ApplicationDirectory> directory() {
        return source.map(DirectoryApplications::directory);
    }

    /** See {@link ApplicationDirectory#find}. */
    public Optional<ApplicationFile> find(String name) {
        return source.flatMap(files -> files.find(name));
    }

    /** See {@link ApplicationDirectory#file}. */
    public synchronized ApplicationFile named(String fileName) throws IOException {
        return open().directory().file(fileName);
    }

    /** Returns an empty, unsaved file for a new application. */
    public synchronized ApplicationFile create(String name) throws IOException {
        return open().directory().create(name);
    }

    /**
     * Returns whether {@code origin} is an application file that defines the given application. The main configuration
     * file does not count. Performs no file I/O.
     */
    public boolean defines(String name, ValueOrigin origin) {
        return origin(name).equals(Optional.of(origin));
    }

    /** Extends {@code allowed-dirs}, and returns a note for the operator about each path. */
    public synchronized List<String> allow(List<Path> paths) throws IOException {

        AddedDirs added = addedDirs();
        added.write(Stream.concat(added.read().stream(), paths.stream()).toList());
        return paths.stream()
                .map(path -> PathText.of(path) + " was added to allowed-dirs, in " + added.file())
                .toList();
    }

    /** Undoes {@link #allow}. */
    public synchronized void disallow(List<Path> paths) {
        try {
            AddedDirs added = addedDirs();
            added.write(
                    added.read().stream().filter(path -> !paths.contains(path)).toList());
        } catch (IOException e) {
            log.warn("cannot remove {} from allowed-dirs: {}", paths, IoErrorText.text(e));
        }
    }

    private AddedDirs addedDirs() throws IOException {
        SavedStates files = state.orElseThrow(() -> new IOException("this process has no state directory"));
        files.hold();
        return new AddedDirs(files.path(""));
    }

    /**
     * Saves files and rereads their directory. When this method returns, the process is using the new definitions of the
     * named applications.
     */
    public synchronized void save(List<ApplicationFile> edited, List<String> applications) throws IOException {
        DirectoryApplications files = open();
        if (Files.notExists(files.directory().path())) {
            Files.createDirectories(files.directory().path());
        }
        files.save(edited, applications);
    }

    /** When this returns, the process is using the present content of the valid files. */
    void rescan() {
        source.ifPresent(DirectoryApplications::rescan);
    }

    /** See {@link DirectoryApplications#addEnding}. */
    public void addEnding(String application, Ending ending) {
        source.filter(DirectoryApplications::isStarted).ifPresent(files -> files.addEnding(application, ending));
    }

    @Override
    public void close() {
        source.ifPresent(DirectoryApplications::close);
        worker.close();
    }
}
