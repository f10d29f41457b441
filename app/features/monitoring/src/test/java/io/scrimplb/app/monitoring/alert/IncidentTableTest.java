package io.scrimplb.app.monitoring.alert;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.platform.process.TestProblems;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class IncidentTableTest {
    private static final Duration QUOTA_PERIOD = Duration.ofHours(1);
    private static final Member SELF =
            new Member("a", "lb1", Role.LOAD_BALANCER, new InetSocketAddress("127.0.0.1", 9999));
    private static final Duration AFTER = Duration.ofMinutes(1);

    private static final String OTHERS = "application (others) has too many problems to send a separate alert for each";
    private final IncidentTable table = new IncidentTable();
    private final List<String> sent = new ArrayList<>();
    private Instant now = Instant.parse("2026-05-01T12:00:00Z");

    private void last(int seconds, List<Problem> problems) {
        for (int i = 0; i < seconds; i += 5) {
            now = now.plusSeconds(5);
            table.update(TrackedProblem.group(SELF, problems), true, reporter -> true, AFTER, now)
                    .forEach(message -> sent.add(message.title()));
        }
    }

    private List<Problem> applications(String prefix, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> TestProblems.of(Subject.application(prefix + i), "is refused", now)
                        .withMachine("lb1"))
                .toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 100})
    @Tag(Part.SLOW)
    void aKindOfProblemNeitherFloodsTheWebhooksNorHidesOtherKinds(int count) {
        for (int round = 0; round < IncidentTable.QUOTA + 2; round++) {
            last(70, applications(round + "-", count));
            last(40, List.of());
        }
        assertThat(sent).hasSize(2 * IncidentTable.QUOTA + 1).contains(OTHERS);

        sent.clear();
        last(70, List.of(TestProblems.of("dns", "fails").withMachine("lb1")));
        last((int) QUOTA_PERIOD.toSeconds(), List.of());
        last(70, applications("blog", 1));

        assertThat(sent)
                .containsExactly(
                        "lb1 has a problem", "Solved: lb1 has a problem", "Solved: " + OTHERS, "blog0 needs attention");
    }

    @Test
    void aProblemThatComesAndGoesStaysOpen() {
        for (int round = 0; round < 25; round++) {
            last(70, applications("blog", 1));
            last(40, List.of());
        }

        assertThat(sent)
                .containsExactly("blog0 needs attention", "Solved: blog0 needs attention", "blog0 needs attention");
        last(600, List.of());
        assertThat(sent).hasSize(4);
    }

    @Test
    void aFileWithAnotherMistakeIsNotSolved() {
        for (String mistake : List.of("line 1", "line 2")) {
            last(
                    70,
                    List.of(TestProblems.inCondition(new Subject("file", ""), "", "A file is broken", mistake)
                            .withOwnAlert()));
        }
        last(40, List.of());

        assertThat(sent)
                .containsExactly(
                        "A file is broken",
                        "Changed: A file is broken",
                        "A file is broken",
                        "Solved: A file is broken");
    }

    @Test
    void shortProblemsAndRefusedStrangersAreSilentAndUseNoQuota() {
        last(50, applications("restarting", 100));
        last(600, List.of(TestProblems.of("cluster", "refused a connection")));
        last(70, applications("blog", 1));

        assertThat(sent).containsExactly("blog0 needs attention");
    }

    @Test
    void aShortRecoveryIsNoEnd() {
        last(100, applications("blog", 1));
        last(20, List.of());
        last(100, applications("blog", 1));

        assertThat(sent).containsExactly("blog0 needs attention");
    }
}
