package io.scrimplb.app.acme.order;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.platform.process.PatientWorker;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

class AcmeWorkersTest {
    @Test
    void theResultOfAStoppedOrderIsHandledBeforeTheEnd() throws Exception {
        AcmeWorkers workers = new AcmeWorkers(PatientWorker::new, PATIENCE);
        List<String> done = new CopyOnWriteArrayList<>();
        CountDownLatch begun = new CountDownLatch(1);
        AcmeWorkers.BlockingTask order = workers.start(Instant.EPOCH, task -> {
            begun.countDown();
            try {
                new CountDownLatch(1).await();
            } catch (InterruptedException e) {
                // The order was stopped just after it got its certificate.
                workers.events().execute(() -> done.add("taken"));
            }
        });
        begun.await();

        workers.close(order::stop, () -> done.add("saved"));

        assertThat(done).containsExactly("taken", "saved");
    }

    @Test
    void aCallAfterTheEndFailsInsteadOfWaiting() {
        AcmeWorkers workers = new AcmeWorkers(PatientWorker::new, PATIENCE);
        workers.close(() -> {}, () -> {});

        assertThatThrownBy(() -> workers.call(() -> "done")).isInstanceOf(InterruptedException.class);
    }
}
