package io.scrimplb.app.routing.traffic;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.traffic.HighErrorRate.Rates;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.telemetry.ErrorCause;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class HighErrorRateTest {
    private final Map<EndpointStatus, Rates> endpoints = new LinkedHashMap<>();

    private void endpoint(String address, double requests, double errors, Map<EndpointFact, Instant> facts) {
        endpoints.put(
                new EndpointStatus("static", address, 100, null, false, 0, facts, "", EndpointStatus.Origin.NONE, null),
                new Rates(requests, errors));
    }

    private Optional<Problem> judge(double errors, Map<ErrorCause, Double> causes) {
        return HighErrorRate.judge(
                new ApplicationStatus("shop", "http", List.of(), List.copyOf(endpoints.keySet()), null),
                new Rates(10, errors),
                causes,
                endpoints::get);
    }

    @Test
    void theEndpointWithNearlyAllErrorsIsBlamed() {
        endpoint("a:80", 6, 0, Map.of());
        endpoint("b:80", 4, 4, Map.of());

        assertThat(judge(4, Map.of()))
                .get()
                .matches(problem ->
                        problem.endpoint().equals("b:80") && problem.is(RoutingProblem.ERRORS_FROM_ENDPOINT));
    }

    @Test
    void theBlameStaysWhileTheOthersAreIdleAndEndsWhenTheyFailToo() {
        endpoint("a:80", 6, 0, Map.of());
        endpoint("b:80", 4, 4, Map.of());
        Problem blaming = judge(4, Map.of()).orElseThrow();
        var shop = new ApplicationStatus("shop", "http", List.of(), List.copyOf(endpoints.keySet()), null);

        endpoint("a:80", 0, 0, Map.of());
        assertThat(HighErrorRate.keepsBlame(blaming, judge(4, Map.of()).orElseThrow(), shop, endpoints::get))
                .isTrue();

        endpoint("a:80", 6, 6, Map.of());
        assertThat(HighErrorRate.keepsBlame(blaming, judge(10, Map.of()).orElseThrow(), shop, endpoints::get))
                .isFalse();
    }

    @Test
    void noEndpointIsBlamedIfAllFailAlike() {
        endpoint("a:80", 2, 1, Map.of());
        endpoint("b:80", 8, 4, Map.of());

        assertThat(judge(5, Map.of(ErrorCause.UNAUTHORIZED, 5.0)))
                .get()
                .matches(problem -> problem.endpoint().isEmpty() && problem.is(RoutingProblem.ERRORS_FROM_APPLICATION));
        assertThat(judge(5, Map.of(ErrorCause.CONNECT_FAILED, 5.0))
                        .orElseThrow()
                        .message())
                .contains("connect-failed");
    }

    @Test
    void singleErrorsAndThoseOfAMaintenanceOrOfADrainedEndpointAreNoProblem() {
        endpoint("a:80", 6, 0, Map.of());
        assertThat(judge(0.1, Map.of())).isEmpty();
        assertThat(judge(10, Map.of(ErrorCause.MAINTENANCE, 10.0))).isEmpty();

        endpoint("b:80", 4, 4, Map.of(EndpointFact.DRAINING, Instant.EPOCH));
        assertThat(judge(4, Map.of())).isEmpty();
    }
}
