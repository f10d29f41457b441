package io.scrimplb.app.monitoring.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.planner.MemberStatus.Condition;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.HostLoad;
import io.scrimplb.membership.Role;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class MachineCollectorTest {
    private final List<MemberStatus> members = new ArrayList<>();
    private final Map<String, HostLoad> loads = new HashMap<>();

    @Test
    void eachRespondingMachineHasOneSeries() throws IOException {
        add("web", "10.0.0.1", Condition.CONFIRMED, 5);
        add("web", "10.0.0.1", Condition.CONFIRMED, 6);
        add("web", "10.0.0.2", Condition.CONFIRMED, 7);
        add("silent", "10.0.0.3", Condition.SUSPECTED, 8);
        add("gone", "10.0.0.4", Condition.AWAY, 9);

        assertThat(sentBytes())
                .containsExactly(
                        "{address=\"10.0.0.1\",machine=\"web\"} 6.0", "{address=\"10.0.0.2\",machine=\"web\"} 7.0");
    }

    @Test
    void theNumberOfMachinesIsLimited() throws IOException {
        for (int i = 0; i < 2_000; i++) {
            add("t" + i, "10.0.0.1", Condition.CONFIRMED, 1);
        }
        add("web", "10.0.0.2", Condition.CONFIRMED, 1);

        assertThat(sentBytes()).hasSize(MachineCollector.MAX_MACHINES);
    }

    private void add(String name, String address, Condition condition, long sentBytes) {
        String id = "id" + members.size();
        members.add(new MemberStatus(
                id, id, name, Role.BACKEND, new InetSocketAddress(address, 1), condition, false, Claims.UNLIMITED));
        loads.put(id, new HostLoad(0.5, 2, 1, 2, Optional.of(new HostLoad.Traffic(0, sentBytes))));
    }

    private List<String> sentBytes() throws IOException {
        String name = "scrimp_machine_network_sent_bytes_total";
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (Metrics metrics = new Metrics()) {
            metrics.bind(meters ->
                    MachineCollector.register(meters, () -> members, id -> Optional.ofNullable(loads.get(id))));
            metrics.scrape(out);
        }
        return out.toString(StandardCharsets.UTF_8)
                .lines()
                .filter(line -> line.startsWith(name))
                .map(line -> line.substring(name.length()))
                .toList();
    }
}
