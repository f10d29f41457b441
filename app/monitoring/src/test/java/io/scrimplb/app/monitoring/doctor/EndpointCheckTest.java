package io.scrimplb.app.monitoring.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.monitoring.doctor.Diagnosis.Level;
import io.scrimplb.app.routing.registry.ApplicationStatus;
import io.scrimplb.app.routing.registry.EndpointStatus;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.testing.RefusingAddress;
import java.net.InetAddress;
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

            assertThat(EndpointCheck.run(applications, Set.of()))
                    .satisfiesExactly(
                            good -> assertThat(good.message()).isEqualTo("1 of 3 accept connections"),
                            shop -> assertThat(shop.message())
                                    .startsWith(
                                            "shop refuses connections at " + dead + ": start it, or correct its port"));
            assertThat(EndpointCheck.run(applications, Set.of("shop")))
                    .extracting(Diagnosis::level)
                    .containsExactly(Level.OK);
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

            assertThat(EndpointCheck.run(List.of(vpn), Set.of()))
                    .extracting(Diagnosis::level)
                    .containsExactly(Level.UNKNOWN);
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
                new EndpointStatus.Origin("web1", "", ""));
        var shop = new ApplicationStatus("shop", "https", List.of(), List.of(ejected), null);

        assertThat(EndpointCheck.run(List.of(application("blog", address), shop), Set.of("shop")))
                .extracting(Diagnosis::message)
                .containsExactly("1 of 2 accept connections");
    }

    @Test
    void theLimitOfOpenFilesHasToBeEnoughForTheConnections() {
        assertThat(ProcessCheck.files(100, 1_024, 20_000).level()).isEqualTo(Level.WARNING);
        assertThat(ProcessCheck.files(100, 1_024, 20_000).message()).contains("LimitNOFILE=40500");
        assertThat(ProcessCheck.files(1_000, 1_024, 100).level()).isEqualTo(Level.FAULT);
        assertThat(ProcessCheck.files(100, 65_536, 20_000).level()).isEqualTo(Level.OK);
    }

    @Test
    void aDiskThatIsNearlyFullIsAWarningAndAFullOneAFault() {
        Path log = Path.of("/var/log/access.log");
        assertThat(DiskCheck.evaluate("the access log", log, 10L << 30, 100L << 30)
                        .level())
                .isEqualTo(Level.OK);
        assertThat(DiskCheck.evaluate("the access log", log, 300L << 20, 100L << 30))
                .isEqualTo(
                        Diagnosis.warning(
                                "disk",
                                "only 300 MB are free at /var/log/access.log, for the access log: make room before it is full"));
        assertThat(DiskCheck.evaluate("certificates", Path.of("/data"), 90L << 20, 100L << 20)
                        .level())
                .as("a small disk that is nearly empty")
                .isEqualTo(Level.OK);
        assertThat(DiskCheck.evaluate("the access log", log, 0, 100L << 30).level())
                .isEqualTo(Level.FAULT);
    }

    private static ApplicationStatus application(String name, String... endpoints) {
        return new ApplicationStatus(
                name,
                "http",
                List.of(),
                Arrays.stream(endpoints)
                        .map(address -> new EndpointStatus("host", address, 100, null, false))
                        .toList(),
                null);
    }
}
