package io.scrimplb.proxy.udp;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.loop.Footprint;
import io.scrimplb.proxy.transport.loop.MemoryBudget;
import io.scrimplb.proxy.transport.socket.SocketApi;
import org.junit.jupiter.api.Test;

class FlowBudgetTest {
    @Test
    void allPortsTogetherStayWithinAQuarterOfTheBudgetAndLeaveRoomForAnother() {
        try (EventLoops loops = EventLoops.single(SocketApi.NIO)) {
            long heap = 400L * Footprint.FLOW;
            loops.memory().reserveHeap(loops.memory().limit(MemoryBudget.Area.HEAP) - heap);
            FlowBudget budget = new FlowBudget(loops);

            assertThat(budget.room(0)).isEqualTo(80);
            budget.count(80);

            assertThat(budget.room(80)).isEqualTo(80);
            assertThat(budget.room(0)).isEqualTo(16);
        }
    }
}
