package io.scrimplb.app.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.FailingEndpoint;
import io.scrimplb.proxy.UnhealthyEndpoint;
import io.scrimplb.proxy.health.EjectionReason;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class EndpointProblemsTest {
    private static final Instant SINCE = Instant.parse("2026-12-01T10:00:00Z");

    private static String cause(String address, UnhealthyEndpoint... unhealthy) {
        FailingEndpoint ejected = new FailingEndpoint("blog", address, EjectionReason.UNREACHABLE, SINCE);
        return EndpointProblems.causes(Map.of(), List.of(ejected), List.of(unhealthy))
                .get("blog " + address);
    }

    @Test
    void aHealthCheckSaysMoreThanAnEjection() {
        assertThat(cause(
                        "10.0.0.5:80", new UnhealthyEndpoint("blog", "10.0.0.5:80", "GET / answered 500", SINCE, true)))
                .startsWith("fails its health check: GET / answered 500")
                .contains("so they are used anyway");
    }

    @Test
    void onlyAnApplicationOnAnotherMachineIsToldWhereToListen() {
        assertThat(cause("127.0.0.1:80")).endsWith("start the application, or correct its port");
        assertThat(cause("[100:0:0:0:1:2:3:4]:80")).endsWith("start the application, or correct its port");
        assertThat(cause("192.0.2.5:80")).contains("let it listen on 192.0.2.5");
    }
}
