package io.scrimplb.app.platform.process;

import static io.scrimplb.app.model.problem.ProblemCode.arg;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ProblemsTest {
    @Test
    void reportedProblemsAreLimitedInNumberAndTime() {
        Problems problems = new Problems();
        IntStream.rangeClosed(0, Problems.MAX_REPORTED)
                .forEach(i -> problems.report(TestProblems.of("cluster", "no. " + i, Instant.EPOCH)));
        Problem renewed = TestProblems.of("cluster", "no. 5");
        problems.report(renewed);

        assertThat(problems.get())
                .hasSize(Problems.MAX_REPORTED)
                .noneMatch(problem -> problem.message().equals("no. 0"));
        assertThat(problems.recent(Instant.now())).containsExactly(renewed);
    }

    @Test
    void aReportedProblemIsShownForTenMinutes() {
        Problems problems = new Problems();
        problems.report(TestProblems.of("cluster", "a stranger", Instant.EPOCH));

        assertThat(problems.recent(Instant.EPOCH.plusSeconds(599))).hasSize(1);
        assertThat(problems.recent(Instant.EPOCH.plusSeconds(601))).isEmpty();
    }

    @Test
    void aProblemKeepsItsFirstTimeOnlyWhileItLasts() {
        Problems problems = new Problems();
        Problem first = TestProblems.of("dns", "port in use", Instant.EPOCH);
        Problem again = TestProblems.of("dns", "port in use");
        Problem other = TestProblems.of(Subject.application("blog"), "port in use", Instant.now());
        problems.set(List.of(first));

        assertThat(problems.set(List.of(other, again, again)).begun()).containsExactly(other);
        assertThat(problems.get()).containsExactly(other, first);

        assertThat(problems.set(List.of(other)).ended()).containsExactly(first);
        assertThat(problems.set(List.of(again)).begun()).containsExactly(again);
    }

    @Test
    void causesComeFirstAndArgumentsAreNotExpanded() {
        Problem problem = PlatformProblem.CERTIFICATE_EXPIRED
                .about("a.test", arg("time", "noon"))
                .withCause(PlatformProblem.CERTIFICATE_FILE_INVALID.about("a.test", arg("error", "is {name} meant?")));

        assertThat(problem.message())
                .isEqualTo("The certificate file cannot be used: is {name} meant? The certificate expired at noon.");
        assertThat(problem.hint()).isEqualTo(problem.causes().get(0).hint());
    }
}
