package io.scrimplb.app.main.runtime;

import static io.scrimplb.app.main.BuiltModules.FLEET;
import static io.scrimplb.app.main.BuiltModules.assumeModules;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.main.BuiltModules;
import io.scrimplb.app.platform.metrics.AppMetrics;
import io.scrimplb.app.platform.metrics.MetricSamples;
import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.platform.process.GeneratedPage;
import io.scrimplb.app.platform.process.MainSources;
import io.scrimplb.app.routing.registry.MemberEvent;
import io.scrimplb.app.routing.status.ClusterMetrics;
import io.scrimplb.membership.MembershipStats;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.telemetry.MetricNames;
import io.scrimplb.seed.SeedPublisher.PushResult;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Prerequisite;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MetricsPageTest {
    private static final Pattern DECLARED = Pattern.compile("new Descriptor\\(\\s*\"(scrimp_\\w+)\"");

    private final Metrics metrics = new Metrics();

    @TempDir
    Path directory;

    /** Adds the metrics of the shared modules, and the {@link MetricSamples} of each feature module. */
    @BeforeEach
    void showEverything() throws Exception {
        ClusterMetrics.registerMembers(metrics, role -> 1);
        metrics.addGauge(AppMetrics.TUNNELS, () -> 1);
        for (Role role : Role.values()) {
            for (MemberEvent event : MemberEvent.values()) {
                ClusterMetrics.memberChanged(metrics, role, event);
            }
        }
        for (PushResult result : PushResult.values()) {
            metrics.addCounter(AppMetrics.SEED_PUSHES, "provider", "s3", "result", result.label())
                    .increment();
        }
        ClusterMetrics.registerMessages(metrics, () -> new MembershipStats(1, 2, 3, 5, 6));
        for (String module : BuiltModules.names()) {
            addSamples(Path.of("features", module, "src/test/java"));
        }
    }

    private void addSamples(Path tests) throws Exception {
        if (!Files.isDirectory(tests)) {
            return;
        }
        try (Stream<Path> files = Files.walk(tests)) {
            for (Path file : files.filter(path -> path.toString().endsWith("MetricSamples.java"))
                    .toList()) {
                String name =
                        tests.relativize(file).toString().replace(".java", "").replace(File.separatorChar, '.');
                Class.forName(name)
                        .asSubclass(MetricSamples.class)
                        .getConstructor()
                        .newInstance()
                        .addTo(metrics);
            }
        }
    }

    @AfterEach
    void close() {
        metrics.close();
    }

    private String page() throws Exception {
        return MetricsPage.of(scrape());
    }

    private String scrape() throws Exception {
        ByteArrayOutputStream scrape = new ByteArrayOutputStream();
        metrics.scrape(scrape);
        return scrape.toString(StandardCharsets.UTF_8);
    }

    @Test
    void theDocumentedMetricsMatchAScrape() throws Exception {
        assumeModules(FLEET);
        GeneratedPage.assertCurrent("metrics.md", page());
    }

    @Test
    void everyMetricIsDocumented() throws Exception {
        assumeModules(FLEET);
        String page = page();
        List<Object> names = new ArrayList<>();
        for (Field name : MetricNames.class.getFields()) {
            names.add(name.get(null) instanceof Metrics.Descriptor metric ? metric.name() : name.get(null));
        }
        for (Path source : MainSources.withEnding(".java")) {
            DECLARED.matcher(Files.readString(source)).results().forEach(found -> names.add(found.group(1)));
        }

        assertThat(names)
                .contains("scrimp_members")
                .allSatisfy(name -> assertThat(page)
                        .as("the MetricSamples of its module must add %s", name)
                        .contains("| `" + name + "` |"));
    }

    @Test
    @Tag(Part.PROGRAMS)
    void prometheusFindsNoFaultInAScrape() throws Exception {
        assertThat(promtool(scrape(), "check", "metrics")).isEmpty();
    }

    @Test
    @Tag(Part.PROGRAMS)
    void theAlertRulesFireWhenSomethingIsBroken() throws Exception {
        assertThat(promtool("", "test", "rules", "main/src/test/resources/prometheus-rules-test.yml"))
                .contains("SUCCESS");
    }

    /** Runs promtool and returns its output. If it is not installed, the test is skipped, or fails in CI. */
    private String promtool(String input, String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of("promtool"));
        command.addAll(List.of(arguments));
        Process process;
        try {
            process = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectInput(
                            Files.writeString(directory.resolve("input"), input).toFile())
                    .start();
        } catch (IOException e) {
            String reason = "promtool is not installed (Debian package prometheus)";
            return Prerequisite.missing(reason);
        }
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }
}
