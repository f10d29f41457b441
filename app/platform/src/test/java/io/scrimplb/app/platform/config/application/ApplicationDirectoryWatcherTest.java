package io.scrimplb.app.platform.config.application;

import static io.scrimplb.testing.Patience.PROMPTLY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.platform.config.application.ApplicationDirectory.Reading;
import io.scrimplb.app.platform.process.PatientWorker;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses real files and the real clock. A change is reported within two seconds. */
class ApplicationDirectoryWatcherTest {

    @TempDir
    Path directory;

    private final List<Reading> told = new CopyOnWriteArrayList<>();
    private ApplicationDirectoryWatcher watcher;

    @Test
    void aBrokenFileKeepsItsLastValidContentOverRestartsUntilItIsDeleted(@TempDir Path state) throws Exception {
        Path file = Files.writeString(directory.resolve("a.scrimp.yaml"), "{name: a, port: 1}");
        Path saved = state.resolve("cluster/application-files.json");
        runUntil(state, () -> Files.exists(saved));

        Files.writeString(file, "{name: a, prot: 2}");
        for (int restart = 0; restart < 2; restart++) {
            ApplicationDirectory.Reading first = runUntil(state, () -> true);
            assertThat(first.applications())
                    .extracting(Application::applicationPort)
                    .containsExactly(1);
            assertThat(first.problems().toString()).contains("prot", "its last valid content stays in use");
        }

        Files.delete(file);
        runUntil(state, () -> !Files.readString(saved).contains("a.scrimp.yaml"));
        Files.writeString(file, "{name: a, prot: 2}");
        assertThat(runUntil(state, () -> true).applications()).isEmpty();
    }

    /** One process from its start to its end. Returns its first reading. */
    private ApplicationDirectory.Reading runUntil(Path state, Callable<Boolean> done) {
        List<ApplicationDirectory.Reading> readings = new CopyOnWriteArrayList<>();
        try (var files = new SavedStates(new StateDirectory(state), PatientWorker::new);
                var running = ApplicationDirectoryWatcher.start(
                        new ApplicationDirectory(directory, List.of(), List.of()), Optional.of(files), readings::add)) {
            await().atMost(PROMPTLY).until(done);
        }
        return readings.get(0);
    }

    @AfterEach
    void close() {
        if (watcher != null) {
            watcher.close();
        }
    }

    @Test
    void reportsTheFirstReadingBeforeItReturns() throws Exception {
        write("a.scrimp.json", "a", 1);

        watch(directory);

        assertThat(told).hasSize(1);
        assertThat(names()).containsExactly("a");
    }

    @Test
    void reportsAddedChangedAndRemovedFiles() throws Exception {
        watch(directory);

        write("a.scrimp.json", "a", 1);
        await().atMost(PROMPTLY).untilAsserted(() -> assertThat(names()).containsExactly("a"));
        write("a.scrimp.json", "b", 2);
        await().atMost(PROMPTLY).untilAsserted(() -> assertThat(names()).containsExactly("b"));
        Files.delete(directory.resolve("a.scrimp.json"));
        await().atMost(PROMPTLY).untilAsserted(() -> assertThat(names()).isEmpty());
        assertThat(told).hasSize(4);
    }

    @Test
    void reportsAnAtomicRename() throws Exception {
        write("a.scrimp.json", "a", 1);
        watch(directory);

        write("a.tmp", "b", 2);
        Files.move(directory.resolve("a.tmp"), directory.resolve("a.scrimp.json"), StandardCopyOption.ATOMIC_MOVE);

        await().atMost(PROMPTLY).untilAsserted(() -> assertThat(names()).containsExactly("b"));
    }

    @Test
    void reportsAnInvalidFileOnceAndKeepsTheOthers() throws Exception {
        write("a.scrimp.json", "a", 1);
        watch(directory);

        replace("b.scrimp.json", "{");

        await().atMost(PROMPTLY)
                .untilAsserted(() -> assertThat(last().problems()).hasSize(1));
        assertThat(names()).containsExactly("a");
        assertThat(told).hasSize(2);
    }

    @Test
    void aNewTimestampAloneIsNoChange() throws Exception {
        write("a.scrimp.json", "a", 1);
        watch(directory);

        Files.setLastModifiedTime(
                directory.resolve("a.scrimp.json"), FileTime.from(Instant.now().minusSeconds(60)));
        write("b.scrimp.json", "b", 2);

        await().atMost(PROMPTLY).untilAsserted(() -> assertThat(names()).containsExactly("a", "b"));
        assertThat(told).hasSize(2);
    }

    @Test
    @Tag(Part.SLOW)
    void followsADirectoryThatIsCreatedLaterAndReplaced() throws Exception {
        Path later = directory.resolve("apps.d");
        watch(later);
        assertThat(last().problems()).hasSize(1);

        for (int i = 0; i < 2; i++) {
            Files.createDirectory(later);
            Files.writeString(later.resolve("a.scrimp.json"), application("a", 1));
            await().atMost(PROMPTLY).untilAsserted(() -> assertThat(names()).containsExactly("a"));
            Files.delete(later.resolve("a.scrimp.json"));
            await().atMost(PROMPTLY).untilAsserted(() -> assertThat(names()).isEmpty());
            Files.delete(later);
            await().atMost(PROMPTLY)
                    .untilAsserted(() -> assertThat(last().problems()).hasSize(1));
        }
    }

    @Test
    void callsTheConsumerAgainAfterAnException() throws Exception {
        watcher = ApplicationDirectoryWatcher.start(
                new ApplicationDirectory(directory, List.of(), List.of()), Optional.empty(), reading -> {
                    told.add(reading);
                    if (reading.applications().size() == 1) {
                        throw new IllegalStateException("deliberate, in a test");
                    }
                });

        write("a.scrimp.json", "a", 1);
        await().atMost(PROMPTLY).untilAsserted(() -> assertThat(names()).containsExactly("a"));
        write("b.scrimp.json", "b", 2);
        await().atMost(PROMPTLY).untilAsserted(() -> assertThat(names()).containsExactly("a", "b"));
    }

    @Test
    void repeatsAReadingThatTheConsumerFailedToHandle() throws Exception {
        List<Reading> taken = new CopyOnWriteArrayList<>();
        watcher = ApplicationDirectoryWatcher.start(
                new ApplicationDirectory(directory, List.of(), List.of()), Optional.empty(), reading -> {
                    told.add(reading);
                    if (told.size() == 2) {
                        throw new IllegalStateException("deliberate, in a test");
                    }
                    taken.add(reading);
                });

        write("a.scrimp.json", "a", 1);
        await().atMost(PROMPTLY).untilAsserted(() -> assertThat(taken).hasSize(2));
        assertThat(told.get(2)).isEqualTo(told.get(1));
    }

    private void watch(Path where) {
        watcher = ApplicationDirectoryWatcher.start(
                new ApplicationDirectory(where, List.of(), List.of()), Optional.empty(), told::add);
    }

    private Reading last() {
        return told.get(told.size() - 1);
    }

    private List<String> names() {
        return last().applications().stream().map(Application::name).toList();
    }

    private void write(String file, String name, int port) throws IOException {
        replace(file, application(name, port));
    }

    private void replace(String file, String text) throws IOException {
        Path draft = Files.writeString(directory.resolve("." + file), text);
        // REPLACE_EXISTING would delete the old file first, and a scan could find none.
        Files.move(draft, directory.resolve(file), StandardCopyOption.ATOMIC_MOVE);
    }

    private static String application(String name, int port) {
        return "{\"name\": \"" + name + "\", \"application-port\": " + port + "}";
    }
}
