package io.scrimplb.app.monitoring.doctor;

import static io.scrimplb.app.model.problem.ProblemCode.arg;
import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.monitoring.catalogue.DoctorFinding;
import io.scrimplb.app.monitoring.doctor.Doctor.Check;
import io.scrimplb.app.platform.process.TestProblems;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class DoctorTest {
    @Test
    @Tag(Part.TIMING)
    void aCheckThatFailsOrHangsIsUnknownAndTheOthersCount() {
        Doctor doctor = new Doctor(
                List::of,
                () -> List.of(
                        new Check("broken", () -> {
                            throw new IOException("no disk");
                        }),
                        new Check("slow", () -> {
                            new CountDownLatch(1).await();
                            return List.of();
                        }),
                        new Check("good", () -> List.of(DoctorFinding.DISK_SUFFICIENT.of()))),
                Duration.ofSeconds(2));

        assertThat(doctor.run())
                .map(finding -> Doctor.checkOf(finding) + " " + finding.severity() + " "
                        + finding.code().id() + " " + finding.arguments())
                .containsExactly(
                        "broken UNKNOWN check-failed {error=no disk}",
                        "slow UNKNOWN check-timed-out {}",
                        "disk OK disk-sufficient {}");
    }

    private static Doctor doctorWith(Check check) {
        return new Doctor(List::of, () -> List.of(check), NEVER);
    }

    @Test
    void manyFindingsOfOneCheckAreCounted() {
        Doctor doctor = doctorWith(new Check(
                "many",
                () -> Collections.nCopies(50, DoctorFinding.ALL_SEEDS_UNREACHABLE.of(arg("addresses", "seed")))));

        assertThat(doctor.run())
                .hasSize(21)
                .last()
                .isEqualTo(DoctorFinding.FINDINGS_OMITTED
                        .of(arg("count", 30))
                        .withSubject(new Subject("seeds", ""))
                        .withSeverity(Problem.Severity.ERROR));
    }

    @Test
    void nobodyTakesAnExamThatFailedForAGoodOne() throws Exception {
        CountDownLatch started = new CountDownLatch(1);
        CountDownLatch end = new CountDownLatch(1);
        Doctor doctor = doctorWith(new Check("broken", () -> {
            started.countDown();
            end.await();
            return null;
        }));
        CompletableFuture<List<Problem>> first = CompletableFuture.supplyAsync(doctor::run);
        started.await();
        CompletableFuture<List<Problem>> second = new CompletableFuture<>();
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

        assertThat(first).failsWithin(PATIENCE).withThrowableOfType(ExecutionException.class);
        assertThat(second).failsWithin(PATIENCE).withThrowableOfType(ExecutionException.class);
    }

    @Test
    void callersAtTheSameTimeShareOneRun() throws Exception {
        AtomicInteger runs = new AtomicInteger();
        CountDownLatch started = new CountDownLatch(1);
        CountDownLatch end = new CountDownLatch(1);
        Doctor doctor = doctorWith(new Check("one", () -> {
            started.countDown();
            end.await();
            return List.of(TestProblems.of("one", "run " + runs.incrementAndGet()));
        }));
        CompletableFuture<List<Problem>> first = CompletableFuture.supplyAsync(doctor::run);
        started.await();
        FutureTask<List<Problem>> shared = new FutureTask<>(doctor::run);
        Thread second = new Thread(shared);
        second.start();
        await().until(() -> second.getState() == Thread.State.WAITING);
        end.countDown();
        assertThat(shared.get()).isEqualTo(first.get());

        assertThat(first.get()).extracting(Problem::message).containsExactly("run 1");
        assertThat(doctor.run()).extracting(Problem::message).containsExactly("run 2");
    }

    @Test
    void aLoadBalancerAndTheBackendOnItsMachineAreNotCalledACluster() {
        Member balancer = new Member("a", "vps", Role.LOAD_BALANCER, new InetSocketAddress("10.0.0.1", 9999));
        Member beside = new Member("b", "vps", Role.BACKEND, new InetSocketAddress("127.0.0.1", 10_000));
        Member namesake = new Member("c", "vps", Role.BACKEND, new InetSocketAddress("10.0.0.2", 10_000));

        assertThat(LoadBalancerChecks.machines(List.of(balancer, beside)).code())
                .isEqualTo(DoctorFinding.SINGLE_MACHINE);
        assertThat(LoadBalancerChecks.machines(List.of(balancer, namesake)).code())
                .isEqualTo(DoctorFinding.CLUSTER_MEMBERS);
    }
}
