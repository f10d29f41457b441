package io.scrimplb.app.agent.announce;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.scrimplb.app.agent.catalogue.AgentProblem;
import io.scrimplb.app.core.config.ApplicationDirectories;
import io.scrimplb.app.core.config.ApplicationFile;
import io.scrimplb.app.core.config.ApplicationFlag;
import io.scrimplb.app.core.config.BackendConfig;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.core.process.state.SavedStates;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.DocumentEditor.UneditableException;
import io.scrimplb.seed.io.IoErrorText;
import io.scrimplb.seed.io.JsonTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds and saves the files that define this process's applications. Thread-safe.
 *
 * <p>There are two locations: {@code application-config-dir} and the state directory; see {@link
 * ApplicationDirectories}. When used as an {@code ApplicationSource}, this class supplies only the applications in the
 * state directory.
 */
final class ApplicationFiles implements ApplicationSource {
    private static final Logger log = LoggerFactory.getLogger(ApplicationFiles.class);

    /** Legacy file in which earlier versions of {@code scrimp add} stored their arguments. */
    private static final String FORMER_LIST = "applications.json";

    private static final Duration RETRY = Duration.ofSeconds(1);

    private final Optional<DirectoryApplications> common;
    private final Optional<DirectoryApplications> own;
    private final ApplicationSource configured;
    private final Optional<SavedStates> state;
    private final Worker worker = Worker.named("added-applications");

    private volatile Consumer<Contents> consumer = ignored -> {};
    private volatile Contents contents = Contents.EMPTY;

    /** Errors from the last attempt to start this source; empty once it has started. */
    private volatile List<Problem> startProblems = List.of();

    /**
     * @param common supplies the applications in {@code application-config-dir}; must be started first
     * @param configured supplies the applications in the configuration file
     * @param backend lists the directories and systemd services that application files may refer to
     */
    ApplicationFiles(
            Optional<DirectoryApplications> common,
            ApplicationSource configured,
            Optional<SavedStates> state,
            BackendConfig backend) {
        this.common = common;
        this.configured = configured;
        this.state = state;
        this.own = state.map(files ->
                new DirectoryApplications(ApplicationDirectories.privateDirectory(files, backend), state, worker));
    }

    @Override
    public String name() {
        return "scrimp add";
    }

    @Override
    public Optional<ValueOrigin> origin(String application) {
        return own.flatMap(source -> source.origin(application));
    }

    @Override
    public synchronized void start(Consumer<Contents> to) {
        consumer = to;
        try {
            if (own.isPresent() && Files.exists(own.get().directory().path())) {
                openPrivateDirectory();
            }
            if (state.isPresent() && Files.exists(state.get().path(FORMER_LIST))) {
                convertFormerList(state.get());
            }
            startProblems = List.of();
        } catch (IOException e) {
            startProblems = List.of(AgentProblem.ADDED_APPLICATIONS_UNREADABLE.of(IoErrorText.text(e)));
            // Retry, because the state directory may still be locked by a previous process that is about to exit.
            worker.after(RETRY, () -> start(to));
        }
        report(null);
    }

    /**
     * Publishes the current applications and problems, including any startup errors.
     *
     * @param fresh the directory's new contents, or null to reuse the previous contents
     */
    private void report(@Nullable Contents fresh) {
        // Lock on 'worker', not on 'this', to avoid a deadlock. The directory watcher's thread calls this method, and
        // other methods hold 'this' while they wait for that thread.
        synchronized (worker) {
            contents = fresh == null ? contents : fresh;
            List<Problem> problems = Stream.concat(startProblems.stream(), contents.problems().stream())
                    .toList();
            consumer.accept(new Contents(contents.applications(), problems));
        }
    }

    private void openPrivateDirectory() throws IOException {
        DirectoryApplications source = own.orElseThrow();
        if (!source.isStarted()) {
            state.orElseThrow().hold();
            Files.createDirectories(source.directory().path());
            source.start(this::report);
        }
    }

    /**
     * Converts the legacy {@code applications.json} into one file per application, and then deletes it. Applications
     * that have already been loaded from another file are skipped.
     */
    private void convertFormerList(SavedStates files) throws IOException {
        files.hold();
        Path list = files.path(FORMER_LIST);
        try {
            for (JsonNode entry :
                    new JsonTrees().readTree(Files.readString(list)).required("applications")) {
                ApplicationFlag flag = ApplicationFlag.parse(entry.asText());
                String name = ApplicationVersion.nameIn(flag.name());
                if (common.flatMap(source -> source.origin(name)).isEmpty()
                        && origin(name).isEmpty()
                        && configured
                                .origin(name)
                                .filter(ValueOrigin.InFile.class::isInstance)
                                .isEmpty()) {
                    ApplicationFile file = directories().create(flag, JsonNodeFactory.instance.objectNode());
                    save(file, name);
                    log.info("the application {} is now defined in {}", name, file.path());
                }
            }
        } catch (IllegalArgumentException | UneditableException | JsonProcessingException e) {
            throw new IOException(list + " is damaged; restore or delete it", e);
        }
        Files.delete(list);
    }

    ApplicationDirectories directories() {
        return new ApplicationDirectories(
                common.map(DirectoryApplications::directory), own.map(DirectoryApplications::directory));
    }

    /**
     * Returns whether {@code origin} is an application file that defines the given application. The main configuration
     * file does not count. Performs no file I/O.
     */
    boolean defines(String name, ValueOrigin origin) {
        return common.flatMap(source -> source.origin(name))
                .or(() -> origin(name))
                .equals(Optional.of(origin));
    }

    /**
     * Saves a file and rereads its directory. When this method returns, the process is using the application's new
     * definition.
     */
    synchronized void save(ApplicationFile file, String application) throws IOException {
        Optional<DirectoryApplications> home =
                common.filter(source -> source.directory().equals(file.directory()));
        if (home.isEmpty()) {
            openPrivateDirectory();
        }
        file.save();
        home.or(() -> own).orElseThrow().changed(application);
    }

    @Override
    public void close() {
        own.ifPresent(DirectoryApplications::close);
        worker.close();
    }
}
