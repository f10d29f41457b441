package io.scrimplb.app.platform.config.load;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.platform.config.file.FileStamp;
import io.scrimplb.app.platform.config.file.FileTimes;
import io.scrimplb.app.platform.process.PlatformProblem;
import io.scrimplb.app.platform.process.PolledFile;
import io.scrimplb.app.platform.process.Problems;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.membership.Role;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;

/** Reloads the configuration file. If the file's settings cannot take effect, reports why. Thread-safe. */
public final class ConfigurationWatch {

    private static final int MAX_ERRORS = 3;

    private final LoadedConfig started;
    private final FileTimes times;
    private final EmptyFileCheck emptyFile;
    private final Role role;
    private final Optional<Path> file;
    private final Problems problems = new Problems();
    private final ReentrantLock loading = new ReentrantLock();

    // Guarded by the lock.
    private List<String> errors = List.of();
    private List<String> needRestart = List.of();
    private LoadedConfig current;
    private boolean refused;
    private Optional<Problem> objection = Optional.empty();
    private final PolledFile<FileStamp> polled = new PolledFile<>();

    /**
     * Creates the watch.
     *
     * @param started the configuration with which the process started
     * @param files where the process keeps the {@linkplain FileTimes time of the file}
     */
    public ConfigurationWatch(LoadedConfig started, Role role, Optional<SavedStates> files) {
        this.times = new FileTimes(files, "configuration-times");
        this.started = started.map(config -> config.datedBy(times));
        this.emptyFile = new EmptyFileCheck(files);
        this.role = role;
        // Watch only a regular file. The configuration may also come from a pipe, which cannot be read again.
        this.file = started.file().filter(Files::isRegularFile);
        markRead();
        this.current = this.started;
        publish();
    }

    /** Returns the configuration with which the process started. Unlike the original, it has the right time of its file. */
    public LoadedConfig started() {
        return started;
    }

    /**
     * Accepts the configuration with which the process started.
     *
     * @throws StartException if the file has been emptied of security settings since the last run
     */
    public void open() throws StartException {
        Optional<Problem> loss = emptyFile.objectionTo(started);
        if (loss.isPresent()) {
            throw new StartException(
                    StartException.Kind.CONFIGURATION, loss.get().toString());
        }
        emptyFile.remember(started);
        check();
    }

    private void markRead() {
        if (file.isPresent()) {
            polled.observe(FileStamp.of(file.get()));
            polled.markHandled();
        }
    }

    /** Reloads the configuration with {@link Reload#run} and updates the reported problems. */
    public Reload reload(Consumer<LoadedConfig> apply) {
        return reload(fresh -> Optional.empty(), apply);
    }

    /** Like {@link #reload(Consumer)}, but refuses a valid configuration for which {@code check} returns a problem. */
    public Reload reload(Function<LoadedConfig, Optional<Problem>> check, Consumer<LoadedConfig> apply) {
        loading.lock();
        try {
            markRead();
            objection = Optional.empty();
            Reload result = Reload.run(
                    started,
                    current,
                    role,
                    fresh -> objection = emptyFile.objectionTo(fresh).or(() -> check.apply(fresh)),
                    apply.andThen(fresh -> current = fresh));
            times.save();
            if (result.applied()) {
                emptyFile.remember(current);
            }
            refused = !result.applied();
            errors = refused && objection.isEmpty() ? result.errors() : List.of();
            needRestart = refused ? needRestart : result.needRestart();
            publish();
            return result;
        } finally {
            loading.unlock();
        }
    }

    /**
     * Validates the configuration file if it has changed, without applying it. Call this periodically, so that errors
     * are reported before the next reload.
     *
     * <p>To avoid reading a half-written file, validation is delayed until the file is unchanged between two calls.
     */
    public void check() {
        times.save();
        emptyFile.save();
        if (file.isEmpty() || !loading.tryLock()) {
            return;
        }
        try {
            polled.observe(FileStamp.of(file.get()));
            if (polled.hasChanged() && polled.isSettled()) {
                polled.markHandled();
                errors = errorsOfFile();
                publish();
            }
        } finally {
            loading.unlock();
        }
    }

    private List<String> errorsOfFile() {
        try {
            var unused = started.source().load();
            return List.of();
        } catch (ConfigException e) {
            return e.problems().stream().map(Problem::toString).toList();
        }
    }

    private void publish() {
        List<Problem> all = new ArrayList<>();
        if (!errors.isEmpty()) {
            all.add(PlatformProblem.CONFIGURATION_INVALID.of(arg(
                    "errors", String.join("; ", errors.subList(0, Math.min(MAX_ERRORS, errors.size()))))));
        } else if (objection.isPresent()) {
            all.add(PlatformProblem.CONFIGURATION_REFUSED.of(
                    arg("reason", objection.get().message())));
        } else if (refused) {
            all.add(PlatformProblem.CONFIGURATION_NOT_RELOADED.of());
        }
        current.skipped().stream()
                .limit(MAX_ERRORS)
                .forEach(error -> all.add(PlatformProblem.CONFIGURATION_PARTLY_IGNORED.of(arg("error", error))));
        if (!needRestart.isEmpty()) {
            all.add(PlatformProblem.RESTART_REQUIRED.of(
                    arg("keys", String.join(", ", needRestart)),
                    arg("role", role == Role.BACKEND ? "backend" : "load balancer"),
                    arg("advice", role == Role.BACKEND ? "" : "; " + Installation.CURRENT.restartAdvice())));
        }
        problems.set(all);
    }

    public List<Problem> problems() {
        return problems.get();
    }
}
