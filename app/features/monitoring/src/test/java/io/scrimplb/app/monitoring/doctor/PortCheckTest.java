package io.scrimplb.app.monitoring.doctor;

import static io.scrimplb.app.model.problem.ProblemCode.arg;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.monitoring.catalogue.DoctorFinding;
import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.planner.ListenPort;
import io.scrimplb.membership.AddressText;
import java.util.List;
import org.junit.jupiter.api.Test;

class PortCheckTest {
    private static ListenerStatus listener(String host, int port, String protocol) {
        return new ListenerStatus(ListenPort.tcp(port), List.of(AddressText.parse(host + ":" + port)), protocol, true);
    }

    @Test
    void listsThePortsThatOtherMachinesMustReach() {
        List<ListenerStatus> listeners = List.of(
                listener("0.0.0.0", 443, "https"),
                listener("0.0.0.0", 443, ListenerStatus.HTTP3),
                listener("127.0.0.1", 8080, "http"));

        assertThat(PortCheck.run(listeners, 9999))
                .containsExactly(
                        DoctorFinding.PORTS_NOT_VERIFIED.of(arg("ports", "ports 443, 9999")),
                        DoctorFinding.UDP_PORTS_NOT_VERIFIED.of(arg("ports", "port 443")));
    }
}
