package io.scrimplb.proxy.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class StalledConnectionsTest {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    private final Loop loop = DetachedLoop.make();

    @AfterEach
    void release() {
        DetachedLoop.close(loop);
    }

    private Holder holder(long bytes) {
        Holder holder = new Holder(bytes);
        loop.enlist(holder);
        return holder;
    }

    @Test
    void thoseThatWaitTheLongestAreClosedFirst() {
        HeldMemory memory = new HeldMemory(1, 100);
        StalledConnections stalled = new StalledConnections(loop, memory);
        Holder idle = holder(0);
        Holder moving = holder(30);
        Holder first = holder(30);
        stalled.check(0);
        Holder second = holder(30);
        stalled.check(SECOND);
        Holder last = holder(30);
        moving.progress++;

        stalled.check(2 * SECOND);

        assertThat(first.closed).isTrue();
        assertThat(second.closed).isTrue();
        assertThat(moving.closed || last.closed || idle.closed).isFalse();
        assertThat(memory.bytes()).isEqualTo(60);
        assertThat(memory.closed()).isEqualTo(2);
    }

    @Test
    void moreBytesThatHaveToWaitAreNoProgress() {
        StalledConnections stalled = new StalledConnections(loop, new HeldMemory(1, 100));
        Holder slow = holder(40);
        Holder growing = holder(40);
        stalled.check(0);
        slow.progress++;
        stalled.check(SECOND);
        growing.progress--;
        holder(30);

        stalled.check(2 * SECOND);

        assertThat(growing.closed).isTrue();
        assertThat(slow.closed).isFalse();
    }

    @Test
    void nothingIsClosedWithinTheLimit() {
        StalledConnections stalled = new StalledConnections(loop, new HeldMemory(1, 100));
        Holder waiting = holder(100);

        stalled.check(0);
        stalled.check(1000 * SECOND);

        assertThat(waiting.closed).isFalse();
    }

    @Test
    void anEventLoopWithLessThanItsShareClosesNothing() {
        HeldMemory memory = new HeldMemory(2, 100);
        StalledConnections stalled = new StalledConnections(loop, memory);
        Holder few = holder(40);
        memory.add(90);

        stalled.check(0);

        assertThat(few.closed).isFalse();
    }

    @Test
    void anEventLoopThatHoldsMostClosesNoMoreThanNecessary() {
        HeldMemory memory = new HeldMemory(2, 100);
        StalledConnections stalled = new StalledConnections(loop, memory);
        for (int i = 0; i < 17; i++) {
            holder(5);
        }
        memory.add(20);

        stalled.check(0);

        assertThat(memory.closed()).isEqualTo(3);
        assertThat(memory.bytes()).isEqualTo(90);
    }

    private static final class Holder implements Swept {
        private long bytes;
        private long progress;
        private boolean closed;
        private int index = NOT_SWEPT;

        Holder(long bytes) {
            this.bytes = bytes;
        }

        @Override
        public long heldBytes() {
            return bytes;
        }

        @Override
        public long progressMark() {
            return progress;
        }

        @Override
        public void cutOff() {
            closed = true;
            bytes = 0;
        }

        @Override
        public void sweep(long nowNanos) {}

        @Override
        public void drain() {}

        @Override
        public void abort() {}

        @Override
        public int sweepIndex() {
            return index;
        }

        @Override
        public void sweepIndex(int at) {
            index = at;
        }
    }
}
