package io.scrimplb.app.monitoring.doctor;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.monitoring.doctor.Diagnosis.Level;
import io.scrimplb.app.monitoring.doctor.Doctor.Check;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class DoctorTest {
    @Test
    @Tag(Part.TIMING)
    void aCheckThatFailsOrHangsIsUnknownAndTheOthersCount() {
        Doctor doctor = new Doctor(
                List.of(
                        new Check("broken", () -> {
                            throw new IOException("no disk");
                        }),
                        new Check("slow", () -> {
                            new CountDownLatch(1).await();
                            return List.of();
                        }),
                        new Check("good", () -> List.of(Diagnosis.ok("good", "fine")))),
                Duration.ofSeconds(2));

        assertThat(doctor.run())
                .containsExactly(
                        new Diagnosis("broken", Level.UNKNOWN, "the check failed: no disk"),
                        new Diagnosis("slow", Level.UNKNOWN, "the check took too long"),
                        new Diagnosis("good", Level.OK, "fine"));
    }

    @Test
    void manyFindingsOfOneCheckAreCounted() {
        Doctor doctor =
                new Doctor(List.of(new Check("many", () -> Collections.nCopies(50, Diagnosis.fault("many", "dead")))));

        assertThat(doctor.run()).hasSize(21).last().isEqualTo(new Diagnosis("many", Level.FAULT, "and 30 more"));
    }

    @Test
    void nobodyTakesAnExamThatFailedForAGoodOne() throws Exception {
        CountDownLatch started = new CountDownLatch(1);
        CountDownLatch end = new CountDownLatch(1);
        Doctor doctor = new Doctor(List.of(new Check("broken", () -> {
            started.countDown();
            end.await();
            return null;
        })));
        CompletableFuture<List<Diagnosis>> first = CompletableFuture.supplyAsync(doctor::run);
        started.await();
        CompletableFuture<List<Diagnosis>> second = new CompletableFuture<>();
        Thread waiting = new Thread(() -> {
            try {
                second.complete(doctor.run());
            } catch (RuntimeException e) {
                second.completeExceptionally(e);
            }
        });
        waiting.start();
        await().until(() -> waiting.getState() == Thread.State.WAITING);
        end.countDown();

        assertThat(first).failsWithin(PATIENCE);
        assertThat(second).failsWithin(PATIENCE);
    }

    @Test
    void callersAtTheSameTimeShareOneRun() throws Exception {
        AtomicInteger runs = new AtomicInteger();
        CountDownLatch started = new CountDownLatch(1);
        CountDownLatch end = new CountDownLatch(1);
        Doctor doctor = new Doctor(List.of(new Check("one", () -> {
            started.countDown();
            end.await();
            return List.of(Diagnosis.ok("one", "run " + runs.incrementAndGet()));
        })));
        CompletableFuture<List<Diagnosis>> first = CompletableFuture.supplyAsync(doctor::run);
        started.await();
        Thread second = new Thread(() -> assertThat(doctor.run()).isEqualTo(first.join()));
        second.start();
        await().until(() -> second.getState() == Thread.State.WAITING);
        end.countDown();
        second.join();

        assertThat(first.get()).extracting(Diagnosis::message).containsExactly("run 1");
        assertThat(doctor.run()).extracting(Diagnosis::message).containsExactly("run 2");
    }
}
