package io.scrimplb.app.platform.peers;

import io.scrimplb.testing.Part;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag(Part.SLOW)
final class RosterHistoryTest {
    @Test
    void allLoadBalancersLearnWhoIsAwayDespiteFaults() {
        TableSimulation.of((process, context) -> new TableSimulation.Replica(
                        number -> {
                            var entry = new RosterMessage.Entry(
                                    "192.0.2.1:" + number, "x" + number, 0, RosterMessage.State.ACTIVE);
                            var message = new RosterMessage("", process.clock.millis(), 0, List.of(entry), List.of());
                            process.peers.received(
                                    process.member(),
                                    "roster",
                                    RosterMessage.CODEC.encoder().apply(message));
                            return new CompletableFuture<>();
                        },
                        number -> process.roster.away().contains("x" + number),
                        () -> List.of(process.roster.present(), process.roster.away())))
                .withoutReadiness()
                .run();
    }
}
