package io.scrimplb.app.monitoring.doctor;

import static io.scrimplb.app.model.problem.ProblemCode.arg;
import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.catalogue.DoctorFinding;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.membership.AddressText;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.testing.RefusingAddress;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class EndpointCheckTest {
    @Test
    void namesApplicationsThatAreDeadUnlessThatIsKnown() throws Exception {
        try (RefusingAddress refusing = RefusingAddress.open();
                ServerSocket server = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
            String alive = "127.0.0.1:" + server.getLocalPort();
            String dead = "127.0.0.1:" + refusing.port();
            List<ApplicationStatus> applications =
                    List.of(application("blog", alive), application("shop", dead), application("wiki"));

            assertThat(EndpointCheck.run(applications, Set.of(), NEVER))
                    .containsExactly(
                            DoctorFinding.APPLICATIONS_LISTENING.of(arg("count", 1), arg("total", 3)),
                            RoutingProblem.PORT_CLOSED.about("shop", arg("endpoint", dead)));
            assertThat(EndpointCheck.run(applications, Set.of("shop"), NEVER))
                    .extracting(Problem::severity)
                    .containsExactly(Problem.Severity.OK);
        }
    }

    @Test
    void aUdpPortIsNeitherTriedNorCalledFine() throws Exception {
        try (RefusingAddress refusing = RefusingAddress.open()) {
            var vpn = new ApplicationStatus(
                    "vpn",
                    "udp",
                    List.of(),
                    application("vpn", "127.0.0.1:" + refusing.port()).endpoints(),
                    null);

            assertThat(EndpointCheck.run(List.of(vpn), Set.of(), NEVER))
                    .extracting(Problem::severity)
                    .containsExactly(Problem.Severity.UNKNOWN);
        }
    }

    @Test
    void anEjectionBehindATunnelSaysNothingAboutAnotherApplicationAtThatPort() {
        String address = "[100:0:0:0:1:2:3:4]:3000";
        var ejected = new EndpointStatus(
                "host",
                address,
                100,
                null,
                false,
                0,
                Map.of(EndpointFact.EJECTED, Instant.EPOCH),
                "",
                new EndpointStatus.Origin("web1", "", ""),
                new InetSocketAddress("100::1:2:3:4", 3000));
        var shop = new ApplicationStatus("shop", "https", List.of(), List.of(ejected), null);

        assertThat(EndpointCheck.run(List.of(application("blog", address), shop), Set.of("shop"), NEVER))
                .containsExactly(DoctorFinding.APPLICATIONS_LISTENING.of(arg("count", 1), arg("total", 2)));
    }

    @Test
    void theLimitOfOpenFilesHasToBeEnoughForTheConnections() {
        assertThat(ProcessCheck.files(100, 1_024, 20_000).severity()).isEqualTo(Problem.Severity.WARNING);
        assertThat(ProcessCheck.files(100, 1_024, 20_000).hint()).contains("ulimit -n 40500");
        assertThat(ProcessCheck.files(1_000, 1_024, 100).severity()).isEqualTo(Problem.Severity.ERROR);
        assertThat(ProcessCheck.files(100, 65_536, 20_000).severity()).isEqualTo(Problem.Severity.OK);
    }

    @Test
    void aDiskThatIsNearlyFullIsAWarningAndAFullOneAFault() {
        Path log = Path.of("/var/log/access.log");
        assertThat(DiskCheck.evaluate("the access log", log, 10L << 30, 100L << 30)
                        .severity())
                .isEqualTo(Problem.Severity.OK);
        assertThat(DiskCheck.evaluate("the access log", log, 300L << 20, 100L << 30))
                .isEqualTo(DoctorFinding.DISK_NEARLY_FULL.of(
                        arg("free", 300), arg("path", log), arg("purpose", "the access log")));
        assertThat(DiskCheck.evaluate("certificates", Path.of("/data"), 90L << 20, 100L << 20)
                        .severity())
                .as("a small disk that is nearly empty")
                .isEqualTo(Problem.Severity.OK);
        assertThat(DiskCheck.evaluate("the access log", log, 0, 100L << 30).severity())
                .isEqualTo(Problem.Severity.ERROR);
    }

    private static ApplicationStatus application(String name, String... endpoints) {
        return new ApplicationStatus(
                name,
                "http",
                List.of(),
                Arrays.stream(endpoints)
                        .map(address -> new EndpointStatus(
                                "host",
                                address,
                                100,
                                null,
                                false,
                                0,
                                Map.of(),
                                "",
                                EndpointStatus.Origin.NONE,
                                address.equals(EndpointStatus.RESPONDS) ? null : AddressText.parse(address)))
                        .toList(),
                null);
    }
}
