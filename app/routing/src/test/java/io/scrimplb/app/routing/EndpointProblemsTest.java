package io.scrimplb.app.routing;

import static io.scrimplb.app.model.problem.ProblemCode.arg;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.membership.AddressText;
import io.scrimplb.proxy.FailingEndpoint;
import io.scrimplb.proxy.UnhealthyEndpoint;
import io.scrimplb.proxy.health.EjectionReason;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class EndpointProblemsTest {
    private static Problem cause(String address, UnhealthyEndpoint... unhealthy) {
        FailingEndpoint ejected = new FailingEndpoint("blog", AddressText.parse(address), EjectionReason.UNREACHABLE);
        return EndpointProblems.causes(Map.of(), List.of(ejected), List.of(unhealthy))
                .get("blog " + address);
    }

    @Test
    void aHealthCheckSaysMoreThanAnEjection() {
        assertThat(cause("10.0.0.5:80", new UnhealthyEndpoint("blog", "10.0.0.5:80", "GET / answered 500", true)))
                .isEqualTo(RoutingProblem.ALL_ENDPOINTS_UNHEALTHY.about(
                        "blog", arg("endpoint", "10.0.0.5:80"), arg("error", "GET / answered 500")));
    }

    @Test
    void onlyAnApplicationOnAnotherMachineIsToldWhereToListen() {
        assertThat(cause("127.0.0.1:80").code()).isEqualTo(RoutingProblem.PORT_CLOSED);
        assertThat(cause("[100:0:0:0:1:2:3:4]:80").code()).isEqualTo(RoutingProblem.PORT_CLOSED);
        assertThat(cause("192.0.2.5:80").hint()).contains("listens on 192.0.2.5");
    }
}
