package io.scrimplb.app.platform.process.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.app.platform.process.PatientWorker;
import io.scrimplb.app.platform.process.PlatformProblem;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SavedStateTest {
    @TempDir
    Path state;

    private final ManualWorker worker = new ManualWorker();

    @Test
    void manyChangesCauseOneWriteOfTheLatestText() {
        try (SavedStates files = new SavedStates(new StateDirectory(state), name -> worker)) {
            SavedState file = files.file("a", "");
            var first = file.save(Duration.ofHours(1), () -> {
                throw new AssertionError("not needed");
            });
            var second = file.save(() -> "second");
            assertThat(first).isNotDone();

            worker.runDue();

            assertThat(first).isCompletedWithValue(Optional.empty());
            assertThat(second).isCompletedWithValue(Optional.empty());
            assertThat(state.resolve("cluster/a")).hasContent("second");
        }
    }

    @Test
    void aFailedWriteSaysWhyAndIsRepeated() throws Exception {
        Path obstacle = Files.createFile(state.resolve("cluster"));
        try (SavedStates files = new SavedStates(new StateDirectory(state), name -> worker)) {
            var result = files.file("a", "").save(() -> "text");
            worker.runDue();
            assertThat(result.get().orElseThrow()).contains("cluster/a cannot be written");
            assertThat(files.problems()).map(Problem::code).containsExactly(PlatformProblem.STATE_NOT_SAVED);

            Files.delete(obstacle);
            worker.advance(Duration.ofMillis(1_999));
            assertThat(state.resolve("cluster/a")).doesNotExist();
            worker.advance(Duration.ofMillis(1));

            assertThat(state.resolve("cluster/a")).hasContent("text");
            assertThat(files.problems()).isEmpty();
        }
    }

    @Test
    @Tag(Part.SLOW)
    void aFileThatHangsHoldsUpNeitherOthersNorTheEnd() {
        CompletableFuture<String> hanging = new CompletableFuture<>();
        Function<String, Worker> workers = name -> name.equals("save-a") ? Worker.named(name) : new PatientWorker(name);
        try (SavedStates files = new SavedStates(new StateDirectory(state), workers)) {
            var unused = files.file("a", "").save(hanging::join);
            unused = files.file("b", "").save(Duration.ofHours(1), () -> "text");
        }

        assertThat(state.resolve("cluster/b")).hasContent("text");
        hanging.cancel(true);
    }

    @Test
    void afterAFailedReplacementEveryFileIsWrittenAgain() throws IOException {
        SavedStates files = new SavedStates(new StateDirectory(state), PatientWorker::new);
        files.open();
        Path onlyRead = Files.writeString(state.resolve("cluster/a"), "read");
        assertThat(files.file("a", "").read(text -> text)).contains("read");
        var unused = files.file("b", "").save(() -> "saved");
        files.close();
        Files.writeString(onlyRead, "of the other process");
        Path saved = Files.writeString(state.resolve("cluster/b"), "of the other process");

        files.restore();

        assertThat(onlyRead).hasContent("read");
        assertThat(saved).hasContent("saved");
    }

    @Test
    void aWriteThatHangsIsAProblemUntilItEnds() {
        try (SavedStates files = new SavedStates(new StateDirectory(state), name -> worker)) {
            List<Problem> duringWrite = new ArrayList<>();
            var unused = files.file("a", "").save(() -> {
                worker.advance(Duration.ofSeconds(9));
                duringWrite.addAll(files.problems());
                worker.advance(Duration.ofSeconds(1));
                duringWrite.addAll(files.problems());
                return "text";
            });
            worker.runDue();

            assertThat(duringWrite).map(Problem::code).containsExactly(PlatformProblem.STATE_NOT_SAVED);
            assertThat(files.problems()).isEmpty();
        }
    }
}
