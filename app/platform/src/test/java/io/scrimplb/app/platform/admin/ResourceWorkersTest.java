package io.scrimplb.app.platform.admin;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.Claims;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ResourceWorkersTest {
    private final ResourceWorkers workers = new ResourceWorkers();
    private final CountDownLatch end = new CountDownLatch(1);

    @AfterEach
    void close() {
        end.countDown();
        workers.close();
    }

    private void block() {
        try {
            end.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private int fill(Caller caller) {
        int accepted = 0;
        while (accepted < 1000 && workers.execute(caller, 0, this::block)) {
            accepted++;
        }
        return accepted;
    }

    private boolean served(Caller caller) throws InterruptedException {
        CountDownLatch ran = new CountDownLatch(1);
        return workers.execute(caller, 0, ran::countDown) && ran.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
    }

    private static Caller announcer(String name) {
        return new Caller(name, Access.ANNOUNCE, Claims.UNLIMITED);
    }

    @Test
    void oneAnnouncerCannotKeepOthersFromTheirWork() throws Exception {
        assertThat(fill(announcer("mallory"))).isEqualTo(ResourceWorkers.MAX_PER_NAME);
        assertThat(served(announcer("bob"))).isTrue();
    }

    @Test
    void allOthersTogetherCannotKeepAnOperatorFromHisWork() throws Exception {
        fill(announcer("mallory"));
        fill(announcer("mallet"));
        assertThat(workers.execute(announcer("bob"), 0, () -> {})).as("two").isTrue();
        for (int i = 0; i < 100; i++) {
            fill(announcer("mallory" + i));
        }
        assertThat(workers.execute(announcer("carol"), 0, () -> {})).isFalse();
        assertThat(served(Caller.ADMIN)).isTrue();
    }

    /** As servers do that announce an application by cron. */
    @Test
    void manyRequestsWithOneTokenInTheSameMomentAreAllServed() throws Exception {
        CountDownLatch served = new CountDownLatch(100);
        for (int i = 0; i < 100; i++) {
            assertThat(workers.execute(announcer("fleet"), 1_000, () -> {
                        block();
                        served.countDown();
                    }))
                    .isTrue();
        }
        end.countDown();

        assertThat(served.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
    }

    @Test
    void largeBodiesThatWaitCannotFillTheHeap() {
        int accepted = 0;
        while (workers.execute(announcer("mallory"), AdminConnection.MAX_BODY_BYTES, this::block)) {
            accepted++;
        }

        assertThat(accepted).isBetween(4, 8);
    }

    @Test
    void aClientCanGoOnWhenItsRequestsAreAnswered() throws Exception {
        for (int i = 0; i < 3 * ResourceWorkers.MAX_PER_NAME; i++) {
            assertThat(served(announcer("bob"))).isTrue();
        }
    }
}
