package io.scrimplb.proxy.transport.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import io.scrimplb.proxy.transport.DetachedLoop;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import io.scrimplb.proxy.transport.loop.MemoryBudget.Area;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Who is closed when the memory budget is used up, and when. */
final class MemoryLedgerTest {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
    private static final String ONE = "192.0.2.1";
    private static final String OTHER = "192.0.2.2";

    private MemoryBudget budget = new MemoryBudget(1, 100, 100, 100);
    private Loop loop = DetachedLoop.make(budget);

    private void shareWithALoopThatHolds(long bytes) {
        budget = new MemoryBudget(2, 100, 100, 100);
        budget.add(Area.BUFFERS, bytes);
        loop = DetachedLoop.make(budget);
    }

    private List<Holder> holders(int count, String client, Area area, long bytes) {
        return IntStream.range(0, count)
                .mapToObj(i -> new Holder(client, area, bytes))
                .toList();
    }

    @ParameterizedTest
    @EnumSource
    void nothingIsClosedWithinTheLimit(Area area) {
        Holder waiting = new Holder(ONE, area, 100);

        loop.memory().audit(0);
        loop.memory().audit(1000 * SECOND);

        assertThat(waiting.closed).isFalse();
    }

    @ParameterizedTest
    @EnumSource
    void theClientThatHoldsMostLosesEvenIfAnotherHasTheLargestAndOldestConnection(Area area) {
        Holder honest = new Holder(ONE, area, 20);
        honest.busy = false;
        List<Holder> flood = holders(16, OTHER, area, 5);
        loop.memory().audit(0);
        flood.forEach(holder -> holder.progress++);
        holders(4, OTHER, area, 5);

        loop.memory().audit(10 * SECOND);

        assertThat(honest.closed).isFalse();
        assertThat(budget.used(area)).isEqualTo(90);
    }

    @Test
    void aClientThatHoldsOverAQuarterLosesARequestBeforeOthersLoseIdleConnections() {
        List<Holder> idle = IntStream.range(0, 7)
                .mapToObj(i -> new Holder("198.51.100." + i, Area.HEAP, 10))
                .toList();
        idle.forEach(holder -> holder.busy = false);
        Holder dominant = new Holder(ONE, Area.HEAP, 35);

        loop.memory().audit(0);

        assertThat(dominant.closed).isTrue();
        assertThat(idle).noneMatch(holder -> holder.closed);
    }

    @Test
    void theLargestOfManyClientsLoseUntilTheyHoldNoMoreThanTheOthers() {
        List<Holder> small = IntStream.range(0, 34)
                .mapToObj(i -> new Holder("198.51.100." + i, Area.HEAP, 2))
                .toList();
        List<Holder> one = holders(24, ONE, Area.HEAP, 1);
        List<Holder> other = holders(18, OTHER, Area.HEAP, 1);

        loop.memory().audit(0);

        assertThat(small).noneMatch(holder -> holder.closed);
        assertThat(one).filteredOn(holder -> holder.closed).hasSize(11);
        assertThat(other).filteredOn(holder -> holder.closed).hasSize(5);
    }

    @Test
    void allNetworksOfAnIpv6SiteAreOneClient() {
        Holder honest = new Holder("2001:db8:1::1", Area.HEAP, 10);
        IntStream.range(0, 50).forEach(i -> new Holder("2001:db8:2:" + i + "::1", Area.HEAP, 2));

        loop.memory().audit(0);

        assertThat(honest.closed).isFalse();
        assertThat(budget.evicted()).isPositive();
    }

    @Test
    void idleConnectionsOfManyClientsGoBeforeARequest() {
        IntStream.range(0, 45).forEach(i -> new Holder("198.51.100." + i, Area.HEAP, 2).busy = false);
        loop.memory().audit(0);
        Holder request = new Holder(ONE, Area.HEAP, 20);

        loop.memory().audit(SECOND);

        assertThat(request.closed).isFalse();
        assertThat(budget.evicted()).isPositive();
    }

    @Test
    void aClientLosesTheConnectionsThatHaveStalledLongest() {
        Holder moving = new Holder(ONE, Area.BUFFERS, 30);
        Holder growing = new Holder(ONE, Area.BUFFERS, 30);
        Holder quiet = new Holder(ONE, Area.BUFFERS, 0);
        loop.memory().audit(0);
        loop.memory().audit(5 * SECOND);
        moving.progress++;
        growing.progress--;
        quiet.bytes = 50;

        loop.memory().audit(6 * SECOND);

        assertThat(growing.closed).isTrue();
        assertThat(moving.closed || quiet.closed).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"false, 999, false", "false, 1000, true", "true, 9999, false", "true, 10000, true"})
    void aClientLosesFirstAConnectionThatIsIdleForASecondOrStalledForTen(boolean busy, long millis, boolean first) {
        Holder still = new Holder(ONE, Area.BUFFERS, 1);
        still.busy = busy;
        Holder large = new Holder(ONE, Area.BUFFERS, 1_000_000);
        EvictionOrder order = new EvictionOrder();
        order.observe(still, 0);
        long now = TimeUnit.MILLISECONDS.toNanos(millis);
        order.observe(large, now);

        assertThat(order.choose(Area.BUFFERS, 1, now)).containsExactly(first ? still : large);
    }

    @Test
    void aShortageOfConnectionsIsRememberedForTwoSeconds() {
        budget.reportConnectionShortage(SECOND);

        assertThat(budget.lacksConnections(3 * SECOND - 1)).isTrue();
        assertThat(budget.lacksConnections(3 * SECOND)).isFalse();
    }

    @Test
    void newUnfinishedHeadsOfManyClientsGoBeforeASlowDownload() {
        Holder download = new Holder(ONE, Area.BUFFERS, 20);
        Holder gone = new Holder(OTHER, Area.BUFFERS, 60);
        loop.memory().audit(0);
        gone.abort();
        IntStream.range(0, 10).forEach(i -> new Holder("198.51.100." + i, Area.BUFFERS, 10).busy = false);

        loop.memory().audit(3 * SECOND);

        assertThat(download.closed).isFalse();
        assertThat(budget.evicted()).isPositive();
    }

    @Test
    void aModestClientKeepsItsIdleConnectionWhileSeveralHoldMuch() {
        Holder idle = new Holder(ONE, Area.HEAP, 1);
        idle.busy = false;
        IntStream.range(0, 8).forEach(i -> new Holder("198.51.100." + i, Area.HEAP, 12));
        loop.memory().audit(0);
        new Holder(OTHER, Area.HEAP, 12);

        loop.memory().audit(3 * SECOND);

        assertThat(idle.closed).isFalse();
        assertThat(budget.evicted()).isPositive();
    }

    @Test
    void aBurstIsStoppedWithoutASweep() {
        for (int i = 1; i <= 1_000; i++) {
            loop.memory().charge(5);
            new Holder(ONE, Area.HEAP, 5);
            loop.memory().enforce();

            assertThat((i - budget.evicted()) * 5).isLessThanOrEqualTo(105);
        }
    }

    @Test
    void aBurstOfBuffersIsStoppedWithoutASweep() {
        Holder greedy = new Holder(ONE, Area.BUFFERS, 200);
        ByteBuf buffer = TightAllocator.INSTANCE.directBuffer(8 << 20);

        loop.memory().enforce();

        buffer.release();
        assertThat(greedy.closed).isTrue();
    }

    @Test
    void aBurstIntoANativeLibraryIsStoppedWithoutASweep() {
        Holder greedy = new Holder(ONE, Area.BUFFERS, 200);

        loop.memory().passedToLibrary(30);
        loop.memory().enforce();

        assertThat(greedy.closed).isTrue();
    }

    @Test
    void lessIsBufferedForEachClientOnlyWhileBuffersAreScarce() {
        Holder slow = new Holder(ONE, Area.BUFFERS, 41);

        loop.memory().audit(0);
        assertThat(loop.memory().isScarce()).isTrue();
        assertThat(slow.channel.config().getWriteBufferHighWaterMark()).isEqualTo(1024);

        slow.bytes = 40;
        loop.memory().audit(0);
        assertThat(loop.memory().isScarce()).isFalse();
        assertThat(slow.channel.config().getWriteBufferHighWaterMark()).isEqualTo(MemoryLedger.WATER_MARK.high());
    }

    /** Other tests may still hold buffers, so the amounts are far from the limits. */
    @Test
    void buffersBeyondTheirLimitAreNoticedBetweenTwoAudits() {
        MemoryLedger ample = DetachedLoop.withBuffers(Long.MAX_VALUE / 2).memory();
        ByteBuf buffer = TightAllocator.INSTANCE.directBuffer(4096);
        try {
            assertThat(loop.memory().areBuffersFull()).isTrue();
            assertThat(loop.memory().areBuffersOverdrawn()).isTrue();
            assertThat(ample.areBuffersFull()).isFalse();
            assertThat(ample.areBuffersOverdrawn()).isFalse();
        } finally {
            buffer.release();
        }
    }

    @Test
    void chargesThatNobodyGivesBackCloseNothing() {
        Holder small = new Holder(ONE, Area.HEAP, 5);

        loop.memory().charge(1_000);
        loop.memory().enforce();

        assertThat(small.closed).isFalse();
        assertThat(budget.used(Area.HEAP)).isEqualTo(5);
    }

    @Test
    void routesTakeTheirHeapFromTheSameBudget() {
        holders(8, ONE, Area.HEAP, 10);

        budget.reserveHeap(50);
        loop.memory().audit(0);

        assertThat(budget.used(Area.HEAP)).isEqualTo(40);
    }

    @Test
    void theNumberOfThrottledClientsIsLimited() {
        List<Holder> crowd = IntStream.range(0, 2 * PenalizedClients.MAX_CLIENTS)
                .mapToObj(i -> new Holder("10.0." + i / 256 + "." + i % 256, Area.HEAP, 100))
                .toList();

        loop.memory().audit(0);

        assertThat(crowd)
                .filteredOn(holder -> loop.memory().isThrottled(ClientAddresses.clientKey(holder.channel)))
                .hasSize(PenalizedClients.MAX_CLIENTS);
    }

    @ParameterizedTest
    @EnumSource
    void onlyTheClientThatUsedUpTheMemoryIsThrottledAndNotForEver(Area area) {
        Holder honest = new Holder(ONE, area, 10);
        Holder greedy = new Holder(OTHER, area, 100);

        loop.memory().audit(0);
        assertThat(loop.memory().isThrottled(ClientAddresses.clientKey(greedy.channel)))
                .isTrue();
        assertThat(loop.memory().isThrottled(ClientAddresses.clientKey(honest.channel)))
                .isFalse();

        loop.memory().audit(5 * SECOND);
        assertThat(loop.memory().isThrottled(ClientAddresses.clientKey(greedy.channel)))
                .isTrue();
        loop.memory().audit(5 * SECOND + 1);
        assertThat(loop.memory().isThrottled(ClientAddresses.clientKey(greedy.channel)))
                .isFalse();
    }

    @Test
    void anEventLoopWithLessThanItsShareLeavesItToTheOther() {
        shareWithALoopThatHolds(70);
        holders(8, ONE, Area.BUFFERS, 5);

        loop.memory().audit(0);

        assertThat(budget.evicted()).isZero();
    }

    @Test
    void anEventLoopDoesNotWaitForTheOtherFarBeyondTheLimit() {
        shareWithALoopThatHolds(100);
        holders(8, ONE, Area.BUFFERS, 5);

        loop.memory().audit(0);

        assertThat(budget.evicted()).isPositive();
    }

    @Test
    void anEventLoopThatHoldsMostClosesNoMoreThanNecessary() {
        shareWithALoopThatHolds(20);
        holders(17, ONE, Area.BUFFERS, 5);

        loop.memory().audit(0);

        assertThat(budget.used(Area.BUFFERS)).isEqualTo(95);
    }

    private final class Holder extends SweepableHandler {
        private final Channel channel;
        private final Area area;
        private long bytes;
        private long progress;
        private boolean busy = true;
        private boolean closed;

        Holder(String client, Area area, long bytes) {
            this.area = area;
            this.bytes = bytes;
            this.channel = new EmbeddedChannel() {
                @Override
                protected SocketAddress remoteAddress0() {
                    return new InetSocketAddress(client, 1);
                }
            };
            loop.addToSweep(this);
        }

        @Override
        public Channel clientChannel() {
            return channel;
        }

        @Override
        public long heapBytes() {
            return area == Area.HEAP ? bytes : 0;
        }

        @Override
        public long heldBytes() {
            return area == Area.BUFFERS ? bytes : 0;
        }

        @Override
        public long stalledBytes() {
            return area == Area.SOCKETS ? bytes : 0;
        }

        @Override
        public long progressMark() {
            return progress;
        }

        @Override
        public boolean isBusy() {
            return busy;
        }

        @Override
        public void abort() {
            closed = true;
            loop.removeFromSweep(this);
        }

        @Override
        public void sweep(long nowNanos) {}

        @Override
        public void drain() {}
    }
}
