package io.scrimplb.proxy.upstream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** Which requests wait for an endpoint, and which is the next. */
final class RequestQueueTest {
    private static final EventLoops LOOPS = EventLoops.single(SocketApi.NIO);
    private static final long ANN = 1;
    private static final long BOB = 2;

    private final Loop loop = LOOPS.loops().get(0);
    private final RequestQueue queue = new RequestQueue();
    private final List<String> looked = new CopyOnWriteArrayList<>();

    @AfterAll
    static void close() {
        LOOPS.close();
    }

    private RequestQueue.@Nullable Waiter enter(long client, String request, int max) {
        return queue.enter(loop, () -> looked.add(request), client, null, max);
    }

    @Test
    void clientsTakeTurnsAndEachGetsItsOwnRequestsInOrder() {
        enter(ANN, "ann 1", 10);
        enter(ANN, "ann 2", 10);
        enter(ANN, "ann 3", 10);
        enter(BOB, "bob 1", 10);
        enter(BOB, "bob 2", 10);

        queue.wake(5);

        await().until(() -> looked.size() == 5);
        assertThat(looked).containsExactly("ann 1", "bob 1", "ann 2", "bob 2", "ann 3");
    }

    @Test
    void aClientThatComesLateIsNotBehindOnesThatWereServedOften() {
        for (int i = 0; i < 5; i++) {
            RequestQueue.Waiter place = enter(ANN, "before", 10);
            assertThat(place).isNotNull();
            place.leaveServed();
        }
        enter(ANN, "ann 1", 10);
        enter(ANN, "ann 2", 10);
        enter(BOB, "bob 1", 10);

        queue.wake(3);

        await().until(() -> looked.size() == 3);
        assertThat(looked).containsExactly("ann 1", "bob 1", "ann 2");
    }

    @Test
    void whenTheQueueIsFullTheClientWithMostPlacesGivesUpItsLast() {
        RequestQueue.Waiter first = enter(ANN, "ann 1", 3);
        enter(ANN, "ann 2", 3);
        RequestQueue.Waiter last = enter(ANN, "ann 3", 3);
        assertThat(enter(ANN, "ann 4", 3)).isNull();

        assertThat(enter(BOB, "bob 1", 3)).isNotNull();

        assertThat(last).isNotNull();
        assertThat(first).isNotNull();
        assertThat(last.isDisplaced()).isTrue();
        assertThat(first.isDisplaced()).isFalse();
        await().until(() -> looked.equals(List.of("ann 3")));
        last.leave();
        assertThat(queue.size()).isEqualTo(3);
        assertThat(enter(BOB, "bob 2", 3))
                .as("no client has more than he would")
                .isNull();
    }

    @Test
    void aRequestThatMissedItsEndpointKeepsItsTurn() {
        RequestQueue.Waiter place = enter(ANN, "ann 1", 10);
        assertThat(place).isNotNull();
        enter(BOB, "bob 1", 10);
        place.leaveServed();

        queue.enter(loop, () -> looked.add("ann again"), ANN, place, 10);
        queue.wake(2);

        await().until(() -> looked.size() == 2);
        assertThat(looked).containsExactly("ann again", "bob 1");
    }

    @Test
    void nothingIsLeftWhenAllHaveGone() {
        RequestQueue.Waiter one = enter(ANN, "ann 1", 2);
        RequestQueue.Waiter two = enter(ANN, "ann 2", 2);
        RequestQueue.Waiter three = enter(BOB, "bob 1", 2);
        for (RequestQueue.Waiter place : new RequestQueue.Waiter[] {one, two, three, one}) {
            place.leave();
        }

        assertThat(queue.size()).isZero();
        assertThat(queue.isBusy()).isFalse();
    }

    @Test
    void anEndpointWhoseTunnelRestartsIsExpectedBackForAMinute() {
        long minute = TimeUnit.MINUTES.toNanos(1);
        queue.endpointRemoved(true, minute);

        assertThat(queue.expectsRestart(2 * minute - 1)).isTrue();
        assertThat(queue.expectsRestart(2 * minute)).isFalse();
    }
}
