package io.scrimplb.app.fleet.orchestrator.scaling;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.io.BoundedHttpClient;
import io.scrimplb.testing.LocalHttp;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class PrometheusQueriesTest {
    private static final String SAMPLE = "{\"metric\":{},\"value\":[1,\"%s\"]}";

    private static PrometheusQueries queriesAt(LocalHttp server, String query) {
        return new PrometheusQueries(URI.create(server.url()), List.of(query), BoundedHttpClient.direct(NEVER));
    }

    @Test
    void aWrongQueryIsExplainedInTheWordsOfPrometheus() throws Exception {
        String answer = "{\"status\":\"error\",\"errorType\":\"bad_data\",\"error\":\"parse error:\\nunclosed\"}";
        try (LocalHttp server = new LocalHttp(exchange -> LocalHttp.text(exchange, 400, answer))) {
            PrometheusQueries queries = queriesAt(server, "sum(");
            queries.ask(() -> 0);
            assertThat(queries.problem().orElseThrow().argument("error")).endsWith("status 400: parse error: unclosed");
        }
    }

    @Test
    void onlyOneFreshFiniteNumberIsAValue() throws Exception {
        AtomicReference<String> result = new AtomicReference<>(SAMPLE.formatted("12.5"));
        try (LocalHttp server = new LocalHttp(exchange -> LocalHttp.text(
                exchange, 200, "{\"data\":{\"resultType\":\"vector\",\"result\":[" + result.get() + "]}}"))) {
            PrometheusQueries queries = queriesAt(server, "a + b");
            queries.ask(() -> 0);
            assertThat(queries.values(15_000)).isEqualTo(Map.of("a + b", 12.5));
            assertThat(queries.values(15_001)).isEmpty();

            for (String useless :
                    List.of("", SAMPLE.formatted("NaN"), SAMPLE.formatted("+Inf"), result + "," + result)) {
                result.set(useless);
                queries.ask(() -> 0);
                assertThat(queries.values(0)).isEmpty();
                assertThat(queries.problem().orElseThrow().message()).startsWith("Prometheus has no value for a + b");
            }
        }
    }
}
