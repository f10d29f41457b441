package io.scrimplb.app.it.stored;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.fleet.database.Migrations;
import io.scrimplb.app.platform.config.file.ContainedFile;
import io.scrimplb.app.platform.process.state.Backup;
import io.scrimplb.app.platform.process.state.StateFormat;
import io.scrimplb.app.platform.upgrade.StateUpgrade;
import io.scrimplb.membership.Role;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A format without a sample could break in a later release, and no test would notice. */
class SampleTest {
    @Test
    void everyFormatOfTheStateDirectoryHasASample() throws IOException {
        assertSamplesUpTo(StateFormat.CURRENT, "state");
    }

    @Test
    void everyDatabaseSchemaHasASample() throws IOException {
        assertSamplesUpTo(Migrations.LATEST, "postgresql");
    }

    /** The upgrade knows the state by its names, and would leave out those that a new feature has added. */
    @Test
    void theCopyFromBeforeAnUpgradeHasAllTheStateOfTheNewestSample(@TempDir Path directory) throws Exception {
        Collections.max(Sample.all("state"), Comparator.comparingInt(Sample::version))
                .copy("lb1", directory);
        Path state = directory.resolve("lb1/state");
        var format = new StateFormat(state, Role.LOAD_BALANCER);
        format.write(StateFormat.Mark.of(StateFormat.CURRENT - 1));
        Backup whole = Backup.take(List.of(state), state, directory.resolve("unused"), ContainedFile::openFile);

        new StateUpgrade(state, Role.LOAD_BALANCER).run();

        assertThat(names(Backup.read(format.copy(StateFormat.CURRENT - 1)))).isEqualTo(names(whole));
    }

    private static List<String> names(Backup backup) {
        return backup.places().get(0).items().stream()
                .filter(item -> item.content() != null)
                .map(Backup.Item::name)
                .toList();
    }

    private static void assertSamplesUpTo(int latest, String kind) throws IOException {
        assertThat(Sample.all(kind))
                .as("add a sample with: .ci/record-sample %s app/target/scrimp-proxy.jar", kind)
                .map(Sample::version)
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.rangeClosed(1, latest).boxed().toList());
    }
}
