package io.scrimplb.app.agent.announce;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.config.ApplicationFlag;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.core.process.state.SavedState;
import io.scrimplb.app.core.process.state.SavedStates;
import io.scrimplb.seed.io.IoErrorText;
import io.scrimplb.seed.io.JsonTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The applications of {@code scrimp add}, in a file of the state directory. Of several processes with the same directory, only the one that
 * has locked it offers them. Thread-safe.
 */
final class AddedApplications implements ApplicationSource {
    static final String NAME = "scrimp add";
    static final String FILE = "applications.json";

    private static final String APPLICATIONS = "applications";
    private static final Duration RETRY = Duration.ofSeconds(1);
    private static final long SAVE_SECONDS = 15;

    private final SavedStates files;
    private final SavedState file;
    private final Worker worker;
    private final JsonTrees json = new JsonTrees();

    // Guarded by this.
    private Consumer<Contents> consumer = contents -> {};

    /** By name. Null until the file is read. */
    private @Nullable Map<String, ApplicationFlag> added;

    AddedApplications(SavedStates files, Worker worker) {
        this.files = files;
        this.file = files.file(FILE, "scrimp add and scrimp remove fail");
        this.worker = worker;
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public synchronized void start(Consumer<Contents> to) {
        consumer = to;
        try {
            if (Files.exists(files.path(FILE))) {
                var unused = all();
            } else {
                to.accept(Contents.EMPTY);
            }
        } catch (IOException e) {
            to.accept(new Contents(
                    List.of(), List.of("the applications of scrimp add are not offered: " + e.getMessage())));
            // The process before this one may be about to end.
            worker.after(RETRY, () -> start(to));
        }
    }

    /**
     * By name. The first call locks the directory and reads the file.
     *
     * @throws IOException with a message for people
     */
    synchronized Map<String, ApplicationFlag> all() throws IOException {
        if (added != null) {
            return added;
        }
        try {
            files.hold();
        } catch (IOException e) {
            throw new IOException(files.path(FILE) + " cannot be used: " + IoErrorText.text(e), e);
        }
        Map<String, ApplicationFlag> read = Map.of();
        if (Files.exists(files.path(FILE))) {
            read = file.read(this::parse)
                    .orElseThrow(() ->
                            new IOException(files.path(FILE) + " is damaged or cannot be read; restore or delete it"));
        }
        use(read);
        return read;
    }

    /** Those that are offered, by name. Reads no file. */
    synchronized Map<String, ApplicationFlag> offered() {
        return added == null ? Map.of() : added;
    }

    private Map<String, ApplicationFlag> parse(String text) throws IOException {
        Map<String, ApplicationFlag> all = new TreeMap<>();
        for (JsonNode entry : json.readTree(text).required(APPLICATIONS)) {
            ApplicationFlag flag = ApplicationFlag.parse(entry.asText());
            all.put(flag.toConfig().name(), flag);
        }
        return all;
    }

    /**
     * Adds or removes an application. The change is on disk before it has any effect.
     *
     * @param definition empty to remove it
     * @throws IOException with a message for people; then nothing has changed
     */
    synchronized void set(String name, Optional<ApplicationFlag> definition) throws IOException {
        Map<String, ApplicationFlag> before = all();
        Map<String, ApplicationFlag> next = new TreeMap<>(before);
        definition.ifPresentOrElse(flag -> next.put(name, flag), () -> next.remove(name));
        Optional<String> failure = file.save(() -> text(next))
                .copy()
                .completeOnTimeout(Optional.of("the disk does not respond"), SAVE_SECONDS, TimeUnit.SECONDS)
                .join();
        if (failure.isPresent()) {
            // A failed write is repeated.
            var unused = file.save(() -> text(before));
            throw new IOException(failure.get());
        }
        use(next);
    }

    private String text(Map<String, ApplicationFlag> all) {
        ObjectNode root = json.createObjectNode();
        all.values().stream().map(ApplicationFlag::text).forEach(root.putArray(APPLICATIONS)::add);
        return json.text(root);
    }

    private void use(Map<String, ApplicationFlag> next) {
        added = next;
        consumer.accept(new Contents(
                next.values().stream().map(ApplicationFlag::toConfig).toList(), List.of()));
    }

    @Override
    public void close() {
        worker.close();
    }
}
