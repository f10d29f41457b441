package io.scrimplb.app.main.runtime;

import io.scrimplb.app.platform.process.GeneratedPage;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Generates the metrics page in Markdown from a scrape that shows all metrics. */
final class MetricsPage {
    /** Labels whose values are listed on the page. */
    private static final Set<String> FEW_VALUES =
            Set.of("source", "cause", "code_class", "direction", "event", "reason", "result", "role", "state", "way");

    private static final Pattern COMMENT = Pattern.compile("# (HELP|TYPE) (scrimp_\\w+) (.*)");
    private static final Pattern SERIES = Pattern.compile("(scrimp_\\w+?)(?:_sum|_count)?(?:\\{(.*)})? \\S+");
    private static final Pattern LABEL = Pattern.compile("(\\w+)=\"([^\"]*)\"");

    private static final String HEAD = GeneratedPage.head("Metrics", "the program") + """
        `/metrics` of the [admin address](../how-to/operations.md#the-admin-address) shows them in the text format of Prometheus. \
        Both roles also show metrics of the process (`process_*`) and of the JVM (`jvm_*`). A backend shows only those \
        that begin with `scrimp_member`, and `scrimp_tunnels`.

        | Label | Means |
        |---|---|
        | `app` | the application; `none` for requests that no application got |
        | `backend` | the endpoint, by its address |
        | `machine`, `address` | the name and the IP address of a [backend machine](../how-to/monitoring.md#load-of-the-backend-machines) |
        | `listener` | the listen port, such as `443` or `51820/udp` |
        | `certificate` | the certificate, as the status names it; `acme` for the automatic certificate that expires first |
        | `provider` | where the addresses of load balancers are stored |
        | `group` | what [the orchestrator](../how-to/larger-fleets/orchestrator.md) scales: `load balancers`, or `application` and its name |
        | `cause` | what went wrong: see [Why do I get 502?](../how-to/troubleshooting.md) |

        The first 500 applications, 2,000 endpoints and 200 certificates have their own series. The others share the \
        label value `other`. A summary has a count and a sum, with `_count` and `_sum` after its name.

        | Name | Type | Labels | Description |
        |---|---|---|---|
        """;

    private final Map<String, Map<String, Set<String>>> labels = new TreeMap<>();
    private final Map<String, String> types = new TreeMap<>();
    private final Map<String, String> helps = new TreeMap<>();

    private MetricsPage() {}

    static String of(String scrape) {
        MetricsPage page = new MetricsPage();
        scrape.lines().forEach(page::read);
        StringBuilder text = new StringBuilder(HEAD);
        page.types.keySet().forEach(name -> page.row(name, text));
        return text.toString();
    }

    private void read(String line) {
        Matcher comment = COMMENT.matcher(line);
        if (comment.matches()) {
            (comment.group(1).equals("HELP") ? helps : types).put(comment.group(2), comment.group(3));
            return;
        }
        Matcher series = SERIES.matcher(line);
        if (series.matches()) {
            Map<String, Set<String>> found = labels.computeIfAbsent(series.group(1), name -> new TreeMap<>());
            Matcher label = LABEL.matcher(series.group(2) == null ? "" : series.group(2));
            while (label.find()) {
                found.computeIfAbsent(label.group(1), name -> new TreeSet<>()).add(label.group(2));
            }
        }
    }

    private void row(String name, StringBuilder text) {
        text.append("| `").append(name).append("` | ").append(types.get(name)).append(" | ");
        String comma = "";
        for (Map.Entry<String, Set<String>> label :
                labels.getOrDefault(name, Map.of()).entrySet()) {
            text.append(comma).append('`').append(label.getKey()).append('`');
            if (FEW_VALUES.contains(label.getKey())) {
                text.append(" (").append(String.join(", ", label.getValue())).append(')');
            }
            comma = ", ";
        }
        text.append(" | ").append(helps.get(name)).append(" |\n");
    }
}
