package io.scrimplb.app.fleet.tree;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.testing.Part;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What 1,000 hosts under 20 load balancers under 2 public ones cost each level. */
@Tag(Part.SLOW)
class TreeSimulationTest {

    private static final int RACKS = 20;
    private static final int HOSTS_PER_RACK = 50;
    private static final int APPLICATIONS = 60;
    private static final int APPLICATIONS_PER_RACK = 30;
    private static final int APPLICATIONS_PER_HOST = 3;
    private static final Claims TOKEN =
            new Claims(List.of("*.example.com"), List.of(PortRange.of(TestCluster.DEFAULT_PORT)));

    private final List<SimulatedLevel> tops = List.of(new SimulatedLevel("public1"), new SimulatedLevel("public2"));
    private final List<SimulatedLevel> racks = IntStream.range(0, RACKS)
            .mapToObj(i -> new SimulatedLevel("rack" + i))
            .toList();

    @Test
    void eachLevelPaysOnlyForTheOneBelowIt() {
        for (int rack = 0; rack < RACKS; rack++) {
            for (int host = 0; host < HOSTS_PER_RACK; host++) {
                racks.get(rack).cluster.backend("host" + host, applications(rack, host));
            }
        }
        tellAll();
        SimulatedLevel top = tops.get(0);
        SimulatedLevel rack = racks.get(0);

        assertThat(top.cluster.problems()).isEmpty();
        assertThat(endpoints(rack)).hasSize(HOSTS_PER_RACK * APPLICATIONS_PER_HOST);
        assertThat(endpoints(top)).hasSize(RACKS * APPLICATIONS_PER_RACK);
        assertThat(behind(top)).isEqualTo(RACKS * HOSTS_PER_RACK * APPLICATIONS_PER_HOST);
        assertThat(endpoints(tops.get(1))).isEqualTo(endpoints(top));
        long bytes = top.receivedBytes / RACKS;
        assertThat(bytes).isLessThan(15_000);
        figure(
                "a rack",
                HOSTS_PER_RACK + " backends, " + endpoints(rack).size() + " endpoints, an announcement of " + bytes
                        + " bytes");
        figure(
                "a public load balancer",
                RACKS + " children, " + endpoints(top).size() + " endpoints for " + behind(top) + ", "
                        + top.receivedBytes + " bytes");

        long start = System.nanoTime();
        rack.cluster.leave("host7");
        rack.announceTo(top, TOKEN);
        top.cluster.registry.spec();
        figure("a host leaves, to the new spec at the top", (System.nanoTime() - start) / 1_000_000 + " ms of work");
        tellAll();
        assertThat(top.received).as("one message for a host that leaves").isEqualTo(RACKS + 1);
        assertThat(behind(top)).isEqualTo((RACKS * HOSTS_PER_RACK - 1) * APPLICATIONS_PER_HOST);

        rack.cluster.leave("host8");
        rack.cluster.backend("replacement", applications(0, 8));
        tellAll();
        assertThat(top.received)
                .as("none for a host that is replaced between two looks")
                .isEqualTo(RACKS + 1);
    }

    private void tellAll() {
        racks.forEach(rack -> tops.forEach(top -> rack.announceTo(top, TOKEN)));
    }

    private static Application[] applications(int rack, int host) {
        return IntStream.range(0, APPLICATIONS_PER_HOST)
                .map(i -> (rack * 3 + (host * APPLICATIONS_PER_HOST + i) % APPLICATIONS_PER_RACK) % APPLICATIONS)
                .mapToObj(number -> SimulatedLevel.application("app" + number, "1.0.0", null))
                .toArray(Application[]::new);
    }

    private static List<EndpointSpec> endpoints(SimulatedLevel level) {
        return level.cluster.registry.spec().upstreams().stream()
                .flatMap(upstream -> upstream.endpoints().stream())
                .toList();
    }

    private static int behind(SimulatedLevel level) {
        return endpoints(level).stream()
                .mapToInt(endpoint -> endpoint.child().orElseThrow().endpoints())
                .sum();
    }

    private static void figure(String name, String value) {
        System.out.println("FIGURE tree of 1,000 hosts, " + name + ": " + value);
    }
}
