package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.routing.registry.Definitions.ALLOW;
import static io.scrimplb.app.routing.registry.Definitions.OPEN;
import static io.scrimplb.app.routing.registry.Definitions.file;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.SharedConfigReader;
import io.scrimplb.app.platform.config.application.AnnouncementCodec;
import io.scrimplb.app.routing.registry.Definitions;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.Placement;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The limit holds four applications with one domain and one endpoint each. */
class HeapLimitTest {
    private final TestCluster cluster = new TestCluster();

    @BeforeEach
    void limit() {
        cluster.registry.setHeapLimit(4 * 18_400);
    }

    private static Application[] many(int count, String settings, Application... more) {
        return Stream.concat(
                        IntStream.range(0, count).mapToObj(i -> file("n" + i, "n" + i + ".test/", settings, 1)),
                        Stream.of(more))
                .toArray(Application[]::new);
    }

    private String answer(String url) {
        return Definitions.answer(cluster.registry.spec(), url);
    }

    private Placement ask(Inquiry.Question question, Application application) {
        String text = AnnouncementCodec.encode(new Announcement(0, null, List.of(application)))
                .text();
        return cluster.registry
                .placement(cluster.member("big"), new Inquiry(1, question, application.name(), text), port -> true)
                .orElseThrow();
    }

    @Test
    void theMachineWithTheMostApplicationsLosesSomeUntilThereIsRoomAgain() {
        cluster.backend("big", many(9, OPEN)).backend("small", file("zoo", "zoo.test/", OPEN, 1));

        assertThat(Stream.of("zoo.test/", "n2.test/", "n3.test/").map(this::answer))
                .containsExactly("zoo open", "n2 open", "404");
        assertThat(cluster.registry.status().problems())
                .singleElement()
                .matches(Problem::isError)
                .extracting(Problem::details)
                .asString()
                .contains("n3, n4, n5 and 3 more", "about 4 ", "limits.memory");
        assertThat(cluster.registry.refusals().get(cluster.member("big").id())).hasSize(1);

        cluster.announce("big", file("n3", "n3.test/", OPEN, 1));

        assertThat(answer("n3.test/")).isEqualTo("n3 open");
        assertThat(cluster.registry.status().problems()).isEmpty();
    }

    @Test
    void aSiteThatGetsAPasswordBeyondTheLimitIsServedWithIt() {
        cluster.backend("big", many(9, OPEN, file("zoo", "zoo.test/", OPEN, 1)));
        Application closed = file("zoo", "zoo.test/", ALLOW, 2);

        assertThat(ask(Inquiry.Question.ADDING, closed).state()).isEqualTo(Placement.State.FREE);
        cluster.announce("big", many(9, OPEN, closed));

        assertThat(answer("zoo.test/")).isEqualTo("zoo protected");
    }

    @Test
    void theRequestsOfARefusedApplicationDoNotReachAnother() {
        cluster.backend("big", many(9, OPEN)).backend("small", file("rest", "*.test/", OPEN, 1));

        assertThat(answer("other.test/")).isEqualTo("rest open");
        assertThat(answer("n8.test/")).isEqualTo("503");
    }

    @Test
    void whatWouldInheritFromARefusedApplicationIsNotServed() {
        cluster.backend("big", many(9, ALLOW, file("wiki", "wiki.test/admin", ALLOW, 1)))
                .backend("below", file("api", "n8.test/api", OPEN, 1))
                .backend("above", file("site", "wiki.test/", OPEN, 1))
                .backend("apart", file("zoo", "zoo.test/", OPEN, 1));

        assertThat(Stream.of("n8.test/api", "wiki.test/admin", "wiki.test/").map(this::answer))
                .isSubsetOf("404", "503");
        assertThat(answer("zoo.test/")).isEqualTo("zoo open");
    }

    /** Announces as the reader of announcements does for a machine that has too many definitions. */
    private void leaveOutBig(long revision, Application... applications) {
        cluster.registry.applyAnnouncement(
                cluster.member("big"),
                AnnouncementCodec.withoutDefinitions(
                        AnnouncementCodec.encode(new Announcement(revision, null, List.of(applications))),
                        "it has too many definitions"),
                new MemberFacts(Claims.UNLIMITED, Optional.empty()));
    }

    @Test
    void whatWouldInheritFromAMachineThatIsNotReadIsNotServed() {
        cluster.backend("big")
                .backend("small", file("api", "wiki.test/api", OPEN, 1), file("zoo", "zoo.test/", OPEN, 1));
        leaveOutBig(100, file("wiki", "wiki.test/", OPEN, 1));
        assertThat(answer("wiki.test/api")).isEqualTo("api open");

        leaveOutBig(101, file("wiki", "wiki.test/", ALLOW, 2));

        assertThat(answer("wiki.test/api")).isIn("404", "503");
        assertThat(answer("zoo.test/")).isEqualTo("zoo open");
        assertThat(cluster.registry.status().problems())
                .extracting(Problem::code)
                .containsExactly(RegistryProblem.PROTECTION_NOT_READ);

        leaveOutBig(102, file("wiki", "wiki.test/", OPEN, 3));
        assertThat(answer("wiki.test/api")).isEqualTo("api open");

        cluster.registry.setPolicy(
                TestCluster.policy(SharedConfigReader.read(Map.of("applications", Map.of("wiki", ALLOW)))
                        .config()));
        assertThat(answer("wiki.test/api")).isIn("404", "503");
    }

    @Test
    void aMachineThatIsNotReadIsNotToldToCorrectADefinition() {
        cluster.backend("big");
        leaveOutBig(100, file("wiki", "wiki.test/", OPEN, 1));

        assertThat(cluster.registry.status().problems()).isEmpty();
    }

    @Test
    void theCommandsOfAMachineThatIsNotReadFailWithTheReason() {
        cluster.backend("big");
        Application wiki = file("wiki", "wiki.test/", ALLOW, 1);
        leaveOutBig(100, wiki);

        for (Inquiry.Question question : List.of(Inquiry.Question.ADDING, Inquiry.Question.SERVING)) {
            Placement answer = ask(question, wiki);
            assertThat(answer.state()).isEqualTo(Placement.State.REFUSED);
            assertThat(answer.notes()).isEqualTo(cluster.registry.excessOf(cluster.member("big")));
            assertThat(answer.notes()).singleElement().asString().contains("too many definitions", "limits.memory");
        }
        assertThat(ask(Inquiry.Question.REWRITING, wiki).state()).isNotEqualTo(Placement.State.REFUSED);
    }

    @Test
    void aCommandCannotAddAnApplicationInPlaceOfAnother() {
        cluster.backend("big", many(4, OPEN));

        Placement answer = ask(Inquiry.Question.ADDING, file("first", "first.test/", OPEN, 2));

        assertThat(answer.state()).isEqualTo(Placement.State.REFUSED);
        assertThat(answer.notes()).singleElement().asString().contains("about 4 ", "limits.memory");
    }

    @Test
    void aCommandHearsThatItsApplicationIsBeyondTheLimit() {
        cluster.backend("big", many(9, OPEN));

        Placement answer = ask(Inquiry.Question.SERVING, file("n8", "n8.test/", OPEN, 1));

        assertThat(answer.state()).isEqualTo(Placement.State.REFUSED);
        assertThat(answer.notes()).singleElement().asString().contains("limits.memory");
    }
}
