package io.scrimplb.app.hosting.deploy;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.platform.config.application.ApplicationTarget;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.io.Json;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Holds the {@link DeployRecord} of each application and persists the records in a file. Not thread-safe. */
final class DeployRecords {
    private static final Logger log = LoggerFactory.getLogger(DeployRecords.class);

    private final Optional<SavedState> file;
    private final Map<String, DeployRecord> records = new TreeMap<>();

    /**
     * The names of the applications passed to the last call of {@code follow}. The next call compares against this set
     * to find out which applications have been added or removed.
     */
    private Set<String> present = Set.of();

    /** @param file the state file, or empty if this process persists no state */
    DeployRecords(Optional<SavedState> file) {
        this.file = file;
    }

    /** Loads the records saved by an earlier run. Blocks on file I/O. */
    void read() {
        file.flatMap(saved -> saved.read(DeployRecords::parse)).ifPresent(records::putAll);
    }

    Map<String, DeployRecord> all() {
        return Map.copyOf(records);
    }

    DeployRecord of(List<Application> defined) {
        return Optional.ofNullable(records.get(defined.get(0).name()))
                .flatMap(record -> record.following(defined))
                .orElseGet(() -> DeployRecord.of(defined));
    }

    /**
     * Finds the applications that are currently served from the same port, socket, directory or container as one of the
     * given endpoints.
     *
     * @return a matching endpoint of each application, sorted by application name
     */
    Map<String, Application> usersOf(List<Application> endpoints, Map<String, List<Application>> definitions) {
        List<String> targets =
                endpoints.stream().map(DeployRecords::normalizedTarget).toList();
        Map<String, Application> users = new TreeMap<>();
        definitions.values().stream()
                .flatMap(defined -> of(defined).endpoints(defined).stream())
                .filter(endpoint -> endpoint.protocol().usesTcp() && targets.contains(normalizedTarget(endpoint)))
                .forEach(endpoint -> users.putIfAbsent(endpoint.name(), endpoint));
        return users;
    }

    private static String normalizedTarget(Application endpoint) {
        return ApplicationTarget.of(endpoint).replaceFirst("^(localhost|127\\.0\\.0\\.1|\\[::1]):", "");
    }

    /**
     * Sets an application's record in memory, and starts saving the records to disk.
     *
     * @return a future with the error message if saving fails, or empty on success
     */
    CompletableFuture<Optional<String>> put(String application, DeployRecord record) {
        records.put(application, record);
        return save();
    }

    /**
     * Removes a record.
     *
     * @return a future with the error message if saving fails, or empty on success
     */
    CompletableFuture<Optional<String>> remove(String application) {
        records.remove(application);
        return save();
    }

    /**
     * Updates the saved state of {@code scrimp deploy} after applications are edited or deleted. An application that we
     * have not seen since startup does not count as deleted. Its file may merely have failed to load.
     */
    void follow(Map<String, List<Application>> definitions) {
        Map<String, DeployRecord> before = all();
        before.forEach((name, record) -> {
            List<Application> defined = definitions.get(name);
            Optional<DeployRecord> next = defined == null
                    ? Optional.of(record).filter(unused -> !present.contains(name))
                    : record.following(defined);
            next.ifPresentOrElse(kept -> records.put(name, kept), () -> records.remove(name));
            if (defined != null && next.isEmpty()) {
                log.info(
                        "the definition of {} has changed, so the target set by 'scrimp deploy' no longer"
                                + " applies; the application is now served from {}",
                        name,
                        Release.label(defined));
            } else if (defined != null
                    && !present.contains(name)
                    && !record.current().target().equals(Release.AS_DEFINED)) {
                log.info(
                        "{} was deployed to {}, which overrides {}",
                        name,
                        record.current().target(),
                        Release.label(defined));
            }
        });
        present = definitions.keySet();
        if (!records.equals(before)) {
            var unused = save();
        }
    }

    private CompletableFuture<Optional<String>> save() {
        Map<String, DeployRecord> now = new TreeMap<>(records);
        return file.map(saved -> saved.save(() -> Json.text(now)))
                .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()));
    }

    private static Map<String, DeployRecord> parse(String text) throws IOException {
        Map<String, DeployRecord> records = new HashMap<>();
        Json.parse(text).forEachEntry((name, json) -> records.put(name, Json.read(json, DeployRecord.class)));
        return records;
    }
}
