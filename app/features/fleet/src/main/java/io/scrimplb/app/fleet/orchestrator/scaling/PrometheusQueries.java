package io.scrimplb.app.fleet.orchestrator.scaling;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.fleet.catalogue.FleetProblem;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.dnsprovider.JsonApi;
import io.scrimplb.io.BoundedHttpClient;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/** Evaluates the rules' queries with the Prometheus instant query API. Thread-safe. */
final class PrometheusQueries {
    /** Results older than this are ignored. */
    private static final long STALE_MILLIS = 15_000;

    private record Answer(double value, long at) {}

    private final JsonApi api;
    private final List<String> queries;
    private final Map<String, Answer> answers = new ConcurrentHashMap<>();
    private volatile Optional<Problem> problem = Optional.empty();

    PrometheusQueries(URI server, List<String> queries, BoundedHttpClient http) {
        this.api = new JsonApi(server, "", http);
        this.queries = queries;
    }

    /** Runs all queries, blocking for up to 10 s on each. */
    void ask(LongSupplier clock) {
        Optional<Problem> failure = Optional.empty();
        for (String query : queries) {
            long asked = clock.getAsLong();
            try {
                String path = "/api/v1/query?query=" + URLEncoder.encode(query, StandardCharsets.UTF_8);
                answers.put(query, new Answer(value(api.send("GET", path, null).path("data")), asked));
            } catch (IOException e) {
                answers.remove(query);
                failure = Optional.of(FleetProblem.PROMETHEUS_QUERY_FAILED.of(
                        arg("query", query), arg("error", String.valueOf(e.getMessage()))));
            }
        }
        problem = failure;
    }

    private static double value(JsonNode data) throws IOException {
        JsonNode sample = data.path("result");
        if (!data.path("resultType").asText().equals("scalar")) {
            if (sample.size() != 1) {
                throw new IOException("the response has " + sample.size() + " series instead of one");
            }
            sample = sample.path(0).path("value");
        }
        double value = sample.path(1).asDouble(Double.NaN);
        if (!Double.isFinite(value)) {
            throw new IOException("the response is not a finite number");
        }
        return value;
    }

    /** Returns the results that are not stale, keyed by query. */
    Map<String, Double> values(long now) {
        return answers.entrySet().stream()
                .filter(entry -> now - entry.getValue().at() <= STALE_MILLIS)
                .collect(Collectors.toMap(
                        Map.Entry::getKey, entry -> entry.getValue().value()));
    }

    Optional<Problem> problem() {
        return problem;
    }
}
