package io.scrimplb.app.it.stored;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.fleet.database.Migrations;
import io.scrimplb.app.platform.process.state.StateFormat;
import java.io.IOException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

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

    private static void assertSamplesUpTo(int latest, String kind) throws IOException {
        assertThat(Sample.all(kind))
                .as("add a sample with: .ci/record-sample %s app/target/scrimp-proxy.jar", kind)
                .map(Sample::version)
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.rangeClosed(1, latest).boxed().toList());
    }
}
