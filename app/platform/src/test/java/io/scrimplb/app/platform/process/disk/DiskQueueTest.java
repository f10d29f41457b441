package io.scrimplb.app.platform.process.disk;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class DiskQueueTest {
    private final Semaphore disk = new Semaphore(0);
    private final List<String> results = new CopyOnWriteArrayList<>();
    private DiskQueue queue;

    @AfterEach
    void releaseThreads() {
        disk.release(DiskQueue.MAX_THREADS);
    }

    @Test
    void aQueueForSeveralDisksGrowsWhileTasksHangAndThenShrinks() {
        int hung = 4 * DiskQueue.MAX_THREADS;
        List<Thread> threads = new CopyOnWriteArrayList<>();
        queue = DiskQueue.forSeveralDisks("test");
        for (int i = 0; i < hung; i++) {
            queue.execute(() -> {
                threads.add(Thread.currentThread());
                disk.acquireUninterruptibly();
            });
        }
        await().until(() -> threads.size() == hung);

        disk.release(hung);

        await().until(() -> {
            queue.execute(() -> {});
            return threads.stream().filter(Thread::isAlive).count() <= DiskQueue.MAX_THREADS;
        });
    }

    @Test
    void aClientThatFillsTheQueueNeitherBlocksNorDelaysAnother() throws IOException {
        hang(NEVER);
        for (int i = 0; i <= DiskQueue.MAX_WAITING; i++) {
            submit("2001:db8:0:" + i + "::1");
        }
        submit("192.0.2.1");
        assertThat(results).hasSize(2).containsOnly("too many requests are waiting for the disk");

        disk.release();

        await().until(() -> results.size() == DiskQueue.MAX_WAITING + 2);
        assertThat(results.indexOf("192.0.2.1")).isEqualTo(3);
    }

    @Test
    void aFullQueueAcceptsOnlyTransfersInProgressUntilATaskIsCancelled() throws IOException {
        hang(NEVER);
        DiskQueue.Ticket first = submit("192.0.2.200");
        for (int i = 1; i <= DiskQueue.MAX_WAITING; i++) {
            submit("192.0.2." + i % 100);
        }
        assertThat(results).containsExactly("too many requests are waiting for the disk");

        first.cancel();
        submit("192.0.2.201");
        queue.resume(new StubCall("192.0.2.1").call(), () -> "resumed", results::add, cause -> {});
        disk.release();

        await().until(() -> results.size() == DiskQueue.MAX_WAITING + 3);
        assertThat(results).contains("192.0.2.201", "resumed").doesNotContain("192.0.2.200");
    }

    @Test
    void refusesWorkWhileAllThreadsHang() throws IOException {
        hang(Duration.ZERO);

        submit("192.0.2.1");

        assertThat(results).containsExactly("the disk that stores this site is not responding");
        assertThat(queue.isStalled()).isTrue();
        releaseThreads();
        await().until(() -> !queue.isStalled());
    }

    @Test
    void closesFilesBeforeItOpensMoreAndSurvivesErrors() throws IOException {
        hang(NEVER);
        submit("192.0.2.1");
        queue.execute(() -> {
            throw new InternalError("expected by the test");
        });
        queue.execute(() -> results.add("closed"));

        disk.release();

        await().untilAsserted(() -> assertThat(results).containsExactly("closed", "192.0.2.1"));
    }

    @Test
    void waitsForABusyEventLoop() throws IOException {
        queue = new DiskQueue("test", NEVER, DiskQueue.MAX_THREADS);
        BlockingQueue<Runnable> loop = new LinkedBlockingQueue<>();
        StubCall busy = new StubCall("192.0.2.1", loop::add);
        for (int i = 0; i <= DiskQueue.MAX_UNDELIVERED; i++) {
            queue.submit(busy.call(), () -> "read", results::add, cause -> {});
        }
        await().during(Duration.ofMillis(200)).until(() -> loop.size() == DiskQueue.MAX_UNDELIVERED);

        loop.remove().run();

        await().until(() -> loop.size() == DiskQueue.MAX_UNDELIVERED);
    }

    @Test
    void freesAResultWhoseEventLoopHasShutDown() throws IOException {
        ByteBuf piece = Unpooled.buffer(1);
        StubCall gone = new StubCall("192.0.2.1", task -> {
            throw new RejectedExecutionException();
        });

        new DiskQueue("test").submit(gone.call(), () -> piece, read -> {}, cause -> {});

        await().until(() -> piece.refCnt() == 0);
    }

    private void hang(Duration timeout) {
        queue = new DiskQueue("test", timeout, DiskQueue.MAX_THREADS);
        for (int i = 0; i < DiskQueue.MAX_THREADS; i++) {
            queue.execute(disk::acquireUninterruptibly);
        }
        await().until(() -> disk.getQueueLength() == DiskQueue.MAX_THREADS);
    }

    private DiskQueue.Ticket submit(String client) throws IOException {
        return queue.submit(
                new StubCall(client).call(), () -> client, results::add, cause -> results.add(cause.getMessage()));
    }
}
