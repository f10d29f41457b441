package io.scrimplb.app.hosting.announce;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.SettingProblem;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.platform.config.application.ApplicationDirectory;
import io.scrimplb.app.platform.config.application.ApplicationFlag;
import io.scrimplb.app.platform.config.application.TestFlags;
import io.scrimplb.app.platform.process.ManualWorker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DirectoryApplicationsTest {
    private static final Duration GRACE = Duration.ofMillis(800);
    private static final Application ADMIN = TestFlags.toConfig(ApplicationFlag.parse("admin=3000,a.test/admin"));
    private static final Problem BROKEN =
            SettingProblem.VALUE_INVALID.at(new ValueOrigin.InFile("new.scrimp.yaml", 1, 1), "", "is broken");

    private final ManualWorker worker = new ManualWorker();
    private final DirectoryApplications source = new DirectoryApplications(
            new ApplicationDirectory(Path.of("unused"), List.of(), List.of()), Optional.empty(), worker);
    private final List<List<Application>> handed = new ArrayList<>();

    private void read(List<Problem> errors, Application... applications) {
        source.read(
                new ApplicationDirectory.Reading(List.of(applications), errors, List.of()),
                contents -> handed.add(contents.applications()));
    }

    @Test
    void aFileThatIsRewrittenRemovesNothing() {
        read(List.of(), ADMIN);
        read(List.of());
        worker.advance(GRACE.minusMillis(1));
        read(List.of(), ADMIN);
        worker.advance(Duration.ofMinutes(1));

        assertThat(handed).containsOnly(List.of(ADMIN));
    }

    @Test
    void aDeletedFileRemovesItsApplicationAlsoBesideAnOldError() {
        read(List.of(BROKEN), ADMIN);
        read(List.of(BROKEN));
        worker.advance(GRACE);

        assertThat(handed.get(handed.size() - 1)).isEmpty();
    }

    @Test
    void aMissingPageKeepsNoRemovedApplication(@TempDir Path directory) throws IOException {
        Files.writeString(directory.resolve("a.scrimp.yaml"), "{name: a, port: 1, error-pages: {502: down.html}}");
        List<Problem> missing =
                new ApplicationDirectory(directory, List.of(), List.of()).read().problems();
        assertThat(missing).hasSize(1);

        read(List.of(), ADMIN);
        read(missing);
        worker.advance(GRACE);

        assertThat(handed.get(handed.size() - 1)).isEmpty();
    }

    @Test
    void anApplicationWhoseLastUserIsCommentedOutIsNotKept(@TempDir Path directory) throws IOException {
        var files = new ApplicationDirectory(directory, List.of(), List.of());
        Files.writeString(directory.resolve("a.yaml"), "port: 1\ndomains: a.test\nallow:\n  - 10.0.0.1\n");
        source.read(files.read(), contents -> handed.add(contents.applications()));

        Files.writeString(directory.resolve("a.yaml"), "port: 1\ndomains: a.test\nallow:\n#  - 10.0.0.1\n");
        source.read(files.read(), contents -> handed.add(contents.applications()));

        assertThat(handed.get(handed.size() - 1)).singleElement().matches(Application::isClosed);
    }

    @Test
    void anApplicationThatMayHaveMovedIntoABrokenFileStaysUntilThatIsMended() {
        read(List.of(), ADMIN);
        read(List.of());
        read(List.of(BROKEN));
        worker.advance(Duration.ofMinutes(1));
        assertThat(handed).containsOnly(List.of(ADMIN));

        read(List.of());
        assertThat(handed.get(handed.size() - 1)).isEmpty();
    }
}
