package io.scrimplb.app.platform.process;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class WorkerTest {
    private final String name = "test-" + UUID.randomUUID();
    private final Worker worker = Worker.named(name);
    private final CountDownLatch running = new CountDownLatch(1);
    private final CountDownLatch interrupted = new CountDownLatch(1);

    @AfterEach
    void close() {
        worker.close();
    }

    private boolean hasThread() {
        return Thread.getAllStackTraces().keySet().stream()
                .anyMatch(thread -> thread.getName().equals("scrimp-" + name));
    }

    private Void block() {
        running.countDown();
        try {
            new CountDownLatch(1).await();
        } catch (InterruptedException e) {
            interrupted.countDown();
        }
        return null;
    }

    @Test
    void tasksRunInOrderOnAThreadThatStartsWithTheFirst() throws Exception {
        assertThat(hasThread()).isFalse();
        List<Integer> done = new ArrayList<>();

        IntStream.range(0, 1_000).forEach(number -> worker.execute(() -> done.add(number)));

        assertThat(worker.submit(() -> done).get()).hasSize(1_000).isSorted();
        assertThat(worker.submit(this::hasThread).get()).isTrue();
    }

    @Test
    void noErrorEndsARepeatedTask() throws Exception {
        CountDownLatch fixed = new CountDownLatch(3);
        CountDownLatch varying = new CountDownLatch(3);

        worker.repeat(Duration.ofMillis(1), () -> {
            fixed.countDown();
            throw new OutOfMemoryError("in a test");
        });
        worker.repeat(Duration.ZERO, () -> Duration.ofMillis(1), () -> {
            varying.countDown();
            throw new IllegalStateException("in a test");
        });

        fixed.await();
        varying.await();
    }

    @Test
    void closingFinishesWhatIsDueAndDropsTheRest() {
        List<String> done = new CopyOnWriteArrayList<>();
        worker.after(Duration.ofHours(1), () -> done.add("later"));
        worker.execute(() -> done.add("due"));

        assertThat(worker.close(PATIENCE)).isTrue();
        worker.execute(() -> done.add("too late"));

        assertThat(done).containsExactly("due");
        assertThat(worker.submit(() -> 1)).isCompletedExceptionally();
    }

    @Test
    void afterTheLimitATaskIsInterruptedAndNobodyWaitsForEver() throws Exception {
        worker.execute(this::block);
        CompletableFuture<Integer> queued = worker.submit(() -> 1);
        running.await();

        assertThat(worker.close(Duration.ofMillis(1))).isFalse();

        interrupted.await();
        assertThatThrownBy(queued::get).hasCauseInstanceOf(RejectedExecutionException.class);
    }

    @Test
    void cancellingASingleTaskEndsItsThread() throws Exception {
        CompletableFuture<Void> result = Worker.callOnce(name, this::block);
        running.await();

        result.cancel(true);

        interrupted.await();
        await().until(() -> !hasThread());
    }

    @Test
    void aTimeoutRunsOnTimeUnlessItIsCancelled() {
        Duration time = Duration.ofSeconds(2);
        ManualWorker manual = new ManualWorker();
        List<String> expired = new ArrayList<>();
        manual.afterTimeout(time, () -> expired.add("kept"));
        Worker.Scheduled cancelled = manual.afterTimeout(time, () -> expired.add("cancelled"));

        manual.advance(time.minusNanos(1));
        assertThat(expired).isEmpty();
        cancelled.cancel();

        assertThat(manual.isIdleAfter(Duration.ofNanos(1))).isTrue();
        assertThat(expired).containsExactly("kept");
    }
}
