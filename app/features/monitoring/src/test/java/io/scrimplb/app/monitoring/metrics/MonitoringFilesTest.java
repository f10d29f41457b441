package io.scrimplb.app.monitoring.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * The alert rules and the dashboard that come with the program use only metrics, labels and values that exist. These are taken from the page of the
 * metrics, which another test compares with a scrape.
 */
class MonitoringFilesTest {
    private static final Path DIRECTORY = Path.of("dist", "monitoring");

    private static final Pattern ROW =
            Pattern.compile("\\| `(scrimp_\\w+)` \\| (\\w+) \\| (.*?) \\| .* \\|", Pattern.MULTILINE);
    private static final Pattern LABEL = Pattern.compile("`(\\w+)`(?: \\(([^)]*)\\))?");
    private static final Pattern USE = Pattern.compile("(scrimp_\\w+)(?:\\{([^}]*)})?");
    private static final Pattern MATCHER = Pattern.compile("(\\w+)(=~|!~|!=|=)\"([^\"]*)\"");
    private static final Pattern GROUPING = Pattern.compile("by \\(([^)]*)\\) \\(");
    /** Prometheus adds it to every series. */
    private static final String INSTANCE = "instance";

    /** For each metric, its labels, each with its values; empty if it can have any. */
    private static Map<String, Map<String, Set<String>>> metrics() throws IOException {
        Map<String, Map<String, Set<String>>> metrics = new HashMap<>();
        Matcher row = ROW.matcher(Files.readString(Path.of("docs/reference/metrics.md")));
        while (row.find()) {
            Map<String, Set<String>> labels = new HashMap<>();
            Matcher label = LABEL.matcher(row.group(3));
            while (label.find()) {
                labels.put(
                        label.group(1),
                        label.group(2) == null
                                ? Set.of()
                                : Set.of(label.group(2).split(", ")));
            }
            if (row.group(2).equals("summary")) {
                metrics.put(row.group(1) + "_sum", labels);
                metrics.put(row.group(1) + "_count", labels);
            } else {
                metrics.put(row.group(1), labels);
            }
        }
        return metrics;
    }

    private static void check(List<String> expressions) throws IOException {
        Map<String, Map<String, Set<String>>> metrics = metrics();
        assertThat(expressions).isNotEmpty();
        for (String expression : expressions) {
            Matcher use = USE.matcher(expression);
            while (use.find()) {
                assertThat(metrics).as(expression).containsKey(use.group(1));
                Map<String, Set<String>> labels = new HashMap<>(metrics.get(use.group(1)));
                labels.put(INSTANCE, Set.of());
                checkMatchers(expression, use.group(2) == null ? "" : use.group(2), labels);
            }
            Matcher by = GROUPING.matcher(expression);
            while (by.find()) {
                // What is grouped begins with a metric.
                assertThat(use.find(by.end())).as(expression).isTrue();
                Set<String> labels = new HashSet<>(metrics.get(use.group(1)).keySet());
                labels.add(INSTANCE);
                assertThat(labels).as(expression).contains(by.group(1).split(", "));
            }
        }
    }

    private static void checkMatchers(String expression, String matchers, Map<String, Set<String>> labels) {
        Matcher matcher = MATCHER.matcher(matchers);
        while (matcher.find()) {
            assertThat(labels).as(expression).containsKey(matcher.group(1));
            Set<String> values = labels.get(matcher.group(1));
            if (!values.isEmpty()) {
                assertThat(values).as(expression).contains(matcher.group(3).split("\\|"));
            }
        }
    }

    @Test
    void theSixAlertRulesUseMetricsThatExist() throws IOException {
        JsonNode rules = new YAMLMapper()
                .readTree(DIRECTORY.resolve("prometheus-rules.yml").toFile())
                .at("/groups/0/rules");
        assertThat(rules).hasSize(6);
        check(rules.findValuesAsText("expr"));
    }

    @Test
    void theDashboardUsesMetricsThatExist() throws IOException {
        JsonNode dashboard = new JsonMapper()
                .readTree(DIRECTORY.resolve("grafana-dashboard.json").toFile());
        check(dashboard.findValuesAsText("expr"));
        assertThat(dashboard.at("/templating/list/1/query/query").asText())
                .isEqualTo("label_values(scrimp_requests_total, app)");
        assertThat(metrics().get("scrimp_requests_total")).containsKey("app");
        assertThat(dashboard.path("panels"))
                .as("Grafana shows numbers above 80 in red if there are no thresholds")
                .allSatisfy(panel -> assertThat(panel.at("/fieldConfig/defaults/thresholds/steps"))
                        .isNotEmpty());
    }
}
