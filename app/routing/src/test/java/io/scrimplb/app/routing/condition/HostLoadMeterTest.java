package io.scrimplb.app.routing.condition;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.HostLoad;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HostLoadMeterTest {
    @TempDir
    Path proc;

    @Test
    void loadIsThatOfTheHostBetweenTwoMeasurements() throws IOException {
        write("100 0 50 800 50 0 0 0 30 0", 4_000, 1_000);
        HostLoadMeter meter = new HostLoadMeter(proc);
        assertThat(meter.measure()).as("nothing to compare with").isEmpty();

        // 100 ticks later: 20 busy, of which 10 are also in the time of virtual machines, and 10 spent waiting for
        // disks.
        write("110 0 55 870 60 0 5 0 40 0", 4_000, 1_000);

        assertThat(meter.measure()).contains(new HostLoad(0.2, 2, 3_000 * 1024, 4_000 * 1024, Optional.empty()));
    }

    @Test
    void counterThatGoesBackwardsIsNoLoad() throws IOException {
        write("100 0 50 800 50 0 0 0 0 0", 4_000, 1_000);
        HostLoadMeter meter = new HostLoadMeter(proc);
        assertThat(meter.measure()).isEmpty();

        // The kernel may correct the time spent waiting for disks.
        write("100 0 50 900 10 0 0 0 0 0", 4_000, 5_000);

        assertThat(meter.measure()).contains(new HostLoad(0, 2, 0, 4_000 * 1024, Optional.empty()));
    }

    @Test
    void systemWithoutProcHasALoadToo() {
        HostLoadMeter meter = new HostLoadMeter(proc.resolve("missing"));

        assertThat(meter.measure().or(meter::measure))
                .hasValueSatisfying(load -> assertThat(load.memoryBytes()).isGreaterThan(1 << 20));
    }

    private void write(String ticks, long totalKilobytes, long availableKilobytes) throws IOException {
        Files.writeString(
                proc.resolve("stat"),
                "cpu  " + ticks + "\ncpu0 1 2 3 4 5 6 7 8 9 0\ncpu1 1 2 3 4 5 6 7 8 9 0\nintr 0 0\nctxt 1\n");
        Files.writeString(
                proc.resolve("meminfo"),
                "MemTotal:        " + totalKilobytes + " kB\nMemFree:            1 kB\nMemAvailable:   "
                        + availableKilobytes + " kB\n");
    }
}
