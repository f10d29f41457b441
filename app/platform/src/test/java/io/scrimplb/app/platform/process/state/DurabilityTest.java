package io.scrimplb.app.platform.process.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.config.file.FileReplacement;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * An acknowledged change is on disk. A test cannot cut the power, and a killed process loses nothing that it has
 * written, so these tests ask the JDK's flight recorder what was synced.
 */
final class DurabilityTest {
    private static final String WRITE = "jdk.FileWrite";
    private static final String SYNC = "jdk.FileForce";

    @TempDir
    Path directory;

    @TempDir
    Path recordings;

    private interface Change {
        void make(Path file) throws IOException;
    }

    @Test
    void aStateFileIsSyncedAsADraftAndThenItsDirectory() throws IOException {
        assertThat(stepsOf(file -> new StateDirectory(directory).write("file", "new")))
                .containsExactly("write draft", "sync draft", "sync directory");
    }

    @Test
    void aConfigurationFileIsSyncedAsADraftAndThenItsDirectory() throws IOException {
        Change replace = file -> {
            try (var replacement = new FileReplacement(file, "")) {
                replacement.write("new");
                replacement.commit();
            }
        };

        assertThat(stepsOf(replace)).containsExactly("write draft", "sync draft", "sync directory");
    }

    @Test
    void theDeletionOfAConfigurationFileIsSynced() throws IOException {
        assertThat(stepsOf(FileReplacement::delete)).containsExactly("sync directory");
    }

    @Test
    void aBackupIsSyncedAsADraftAndThenItsDirectory() throws IOException {
        assertThat(stepsOf(new Backup(1, Instant.EPOCH, List.of(), List.of())::write))
                .containsExactly("write draft", "sync draft", "sync directory");
    }

    /** Changes an existing file, and returns what happened in its directory, with consecutive writes as one step. */
    private List<String> stepsOf(Change change) throws IOException {
        Path file = Files.writeString(directory.resolve("file"), "old");
        Path dump = recordings.resolve("steps.jfr");
        try (Recording recording = new Recording()) {
            recording.enable(WRITE).withoutThreshold().withoutStackTrace();
            recording.enable(SYNC).withoutThreshold().withoutStackTrace();
            recording.start();
            change.make(file);
            recording.stop();
            recording.dump(dump);
        }
        List<RecordedEvent> events = new ArrayList<>(RecordingFile.readAllEvents(dump));
        events.sort(Comparator.comparing(RecordedEvent::getStartTime));
        List<String> steps = new ArrayList<>();
        for (RecordedEvent event : events) {
            String name = event.getString("path");
            if (name == null || !Path.of(name).startsWith(directory)) {
                continue;
            }
            Path path = Path.of(name).normalize();
            String step = (event.getEventType().getName().equals(SYNC) ? "sync " : "write ")
                    + (path.equals(directory) ? "directory" : path.equals(file) ? "file" : "draft");
            if (steps.isEmpty() || !steps.get(steps.size() - 1).equals(step)) {
                steps.add(step);
            }
        }
        return steps;
    }
}
