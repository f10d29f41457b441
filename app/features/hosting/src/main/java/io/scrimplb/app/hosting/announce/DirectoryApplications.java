package io.scrimplb.app.hosting.announce;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.hosting.catalogue.HostingProblem;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Ending;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.platform.config.application.ApplicationDirectory;
import io.scrimplb.app.platform.config.application.ApplicationDirectoryWatcher;
import io.scrimplb.app.platform.config.application.ApplicationFile;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedStates;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Provides the applications defined in a directory such as {@code application-config-dir}. Thread-safe.
 *
 * <p>A removed application stays online briefly, so that moving its definition to another file causes no outage. If the
 * edit leaves a file invalid, the application stays until the file is fixed.
 */
final class DirectoryApplications implements ApplicationSource {
    /**
     * How long an application is still served after it disappears from the directory. The definition may just have
     * moved to another file, which the directory watcher needs time to notice.
     */
    static final Duration GRACE = Duration.ofMillis(800);

    /** At most five applications with invalid files are reported individually. */
    private static final int MAX_OUTDATED = 5;

    /** An application that has disappeared from the directory. */
    private static final class Vanished {
        final List<Application> endpoints;
        final List<Problem> errorsBefore;
        boolean waited;

        Vanished(List<Application> endpoints, List<Problem> errorsBefore) {
            this.endpoints = endpoints;
            this.errorsBefore = errorsBefore;
        }
    }

    private final ApplicationDirectory directory;
    private final Optional<SavedStates> files;
    private final Worker worker;
    private volatile Optional<ApplicationDirectoryWatcher> watcher = Optional.empty();

    private volatile Consumer<Contents> consumer = contents -> {};

    // Modified only while holding this object's lock.
    private final Map<String, Vanished> vanished = new TreeMap<>();
    private final Map<String, Ending> endings = new HashMap<>();
    private volatile ApplicationDirectory.Reading last =
            new ApplicationDirectory.Reading(List.of(), List.of(), List.of());

    DirectoryApplications(ApplicationDirectory directory, Optional<SavedStates> files, Worker worker) {
        this.files = files;
        this.directory = directory;
        this.worker = worker;
    }

    @Override
    public String name() {
        return directory.path().toString();
    }

    @Override
    public Optional<ValueOrigin> origin(String application) {
        return Optional.ofNullable(last.files().get(application))
                .map(file -> new ValueOrigin.InFile(file.toString(), 0, 0));
    }

    ApplicationDirectory directory() {
        return directory;
    }

    @Override
    public void start(Consumer<Contents> to) {
        consumer = to;
        watcher = Optional.of(ApplicationDirectoryWatcher.start(directory, files, reading -> read(reading, to)));
    }

    boolean isStarted() {
        return watcher.isPresent();
    }

    /**
     * Saves files after {@link #start}, and rescans the directory. Those of the named applications that were deleted are
     * removed without the usual grace period.
     */
    void save(List<ApplicationFile> edited, List<String> applications) throws IOException {
        watcher.orElseThrow().save(edited);
        synchronized (this) {
            if (vanished.keySet().removeAll(applications)) {
                handOver(consumer);
            }
        }
    }

    Optional<ApplicationFile> find(String name) {
        return watcher.map(running -> running.find(name)).orElseGet(() -> directory.find(name));
    }

    void rescan() {
        watcher.ifPresent(ApplicationDirectoryWatcher::scanNow);
    }

    /** Announces an ending along with an application, until this process stops. By then, the guards have recorded it. */
    synchronized void addEnding(String application, Ending ending) {
        endings.put(application, ending);
        handOver(consumer);
    }

    synchronized void read(ApplicationDirectory.Reading reading, Consumer<Contents> consumer) {
        Map<String, List<Application>> missing = last.applications().stream()
                .collect(Collectors.groupingBy(Application::name, HashMap::new, Collectors.toList()));
        for (Application present : reading.applications()) {
            missing.remove(present.name());
            vanished.remove(present.name());
        }
        missing.forEach((name, endpoints) -> vanished.put(name, new Vanished(endpoints, last.errors())));
        if (!missing.isEmpty()) {
            List<Vanished> fresh = missing.keySet().stream().map(vanished::get).toList();
            worker.after(GRACE, () -> waited(fresh, consumer));
        }
        last = reading;
        handOver(consumer);
    }

    private synchronized void waited(List<Vanished> some, Consumer<Contents> consumer) {
        some.forEach(entry -> entry.waited = true);
        handOver(consumer);
    }

    private void handOver(Consumer<Contents> consumer) {
        vanished.values().removeIf(entry -> entry.waited && entry.errorsBefore.containsAll(last.errors()));
        vanished.values().removeIf(entry -> entry.endpoints.stream().anyMatch(last::revokes));
        List<Application> applications = new ArrayList<>(last.applications());
        applications.replaceAll(application -> Optional.ofNullable(endings.get(application.name()))
                .map(application::withEnding)
                .orElse(application));
        applications.addAll(last.closed());
        List<Problem> problems = new ArrayList<>();
        byFile(last.problems()).forEach((file, errors) -> {
            List<String> outdated = last.outdated().getOrDefault(file, List.of());
            for (String application :
                    outdated.isEmpty() ? List.of("") : outdated.subList(0, Math.min(MAX_OUTDATED, outdated.size()))) {
                problems.add(HostingProblem.APPLICATION_FILE_INVALID.about(application, arg("errors", errors)));
            }
        });
        vanished.forEach((name, entry) -> {
            applications.addAll(entry.endpoints);
            if (entry.waited) {
                problems.add(HostingProblem.APPLICATION_FILE_MISSING.of(arg("application", name)));
            }
        });
        for (String warning : last.warnings()) {
            problems.add(HostingProblem.APPLICATION_FILE_WARNING.of(arg("warning", warning)));
        }
        consumer.accept(new Contents(applications, problems));
    }

    /** Joins the errors of each file into a single line, keyed by file. */
    private static Map<String, String> byFile(List<Problem> errors) {
        Map<String, String> lines = new TreeMap<>();
        for (Problem error : errors) {
            String file = error.origin() instanceof ValueOrigin.InFile in ? in.file() : "";
            boolean named = lines.containsKey(file) && error.origin().equals(new ValueOrigin.InFile(file, 0, 0));
            lines.merge(file, named ? error.message() : error.toString(), (first, next) -> first + "; " + next);
        }
        return lines;
    }

    @Override
    public void close() {
        watcher.ifPresent(ApplicationDirectoryWatcher::close);
        worker.close();
    }
}
