package io.scrimplb.app.it.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.JarOnly;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Prerequisite;
import io.scrimplb.testing.TestSize;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * A short run of the benchmark against nginx. A machine that builds is no place to measure, so this finds only what
 * is absurd: twice nginx's work.
 */
@Tag(Part.TIMING)
@JarOnly
class BenchmarkSmokeIT {
    private static final Path DIRECTORY =
            Path.of("..", "proxy-core", "bench").toAbsolutePath().normalize();
    /** What the command exits with when it lacks a tool. */
    private static final int MISSING = 3;
    /** Longer than a slow start and the further windows of {@code --until-ratio} in each scenario. */
    private static final int LIMIT_SECONDS = 660;

    /** TCP only in the full size. */
    private static final List<String> SCENARIOS = List.of("small", "tcp-small").subList(0, TestSize.of(1, 2));

    private static final double MOST_CPU = 2.0;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    @Test
    @Timeout(LIMIT_SECONDS + 60)
    void costsAreNotAbsurdBesideNginx() throws Exception {
        Path results = directory.resolve("results.json");
        Scrimp benchmark = measure(results);
        JsonNode summary = new ObjectMapper().readTree(results.toFile()).at("/parts/cpu/figures/summary");
        for (String scenario : SCENARIOS) {
            JsonNode ours = summary.path(scenario).path("scrimp");
            double cpu = ours.path("ratio").asDouble();
            Figures.tell(
                    "benchmark smoke, " + scenario, String.format(Locale.ROOT, "CPU a request %.2f of nginx's", cpu));
            assertThat(ours.path("errors").asInt(-1))
                    .as("errors, %s%n%s", scenario, benchmark.report())
                    .isZero();
            assertThat(cpu)
                    .as("CPU a request as a multiple of nginx's, %s%n%s", scenario, benchmark.report())
                    .isBetween(0.1, MOST_CPU);
        }
    }

    @Test
    void figuresAreMadeAsTheTestsOfTheBenchmarkSay() throws Exception {
        Scrimp tests = start("-B", "-m", "unittest", "discover", "--start-directory", DIRECTORY.toString());
        assertThat(tests.awaitExit()).as(tests.report()).isZero();
    }

    private Scrimp measure(Path results) throws Exception {
        Scrimp benchmark = start(
                DIRECTORY.resolve("run").toString(),
                "--warmup=0",
                "--windows=3",
                "--seconds=1",
                "--scenarios=" + String.join(",", SCENARIOS),
                "--peers=nginx",
                "--until-ratio=" + MOST_CPU,
                "--jar=" + Rig.jar(),
                "--java=" + Rig.thisJava(),
                "--out=" + results);
        int exit = benchmark.awaitExit(Duration.ofSeconds(LIMIT_SECONDS));
        if (exit == MISSING) {
            return Prerequisite.missing(String.join(" ", benchmark.stderr()));
        }
        assertThat(exit).as(benchmark.report()).isZero();
        return benchmark;
    }

    private Scrimp start(String... arguments) {
        List<String> command = new ArrayList<>(List.of("python3"));
        command.addAll(List.of(arguments));
        try {
            return rig.closing(new Scrimp("the benchmark", new ProcessBuilder(command).start()));
        } catch (IOException e) {
            return Prerequisite.missing("python3 is missing: apt-get install python3");
        }
    }
}
