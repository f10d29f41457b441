package io.scrimplb.app.routing.tunnel;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.routing.tunnel.PathChoice.Answer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class PathChoiceTest {
    private static final int SHOP = 8081;
    private static final int BLOG = 8082;

    private final PathChoice<Integer> path = new PathChoice<>();
    private long seconds;

    @BeforeEach
    void announce() {
        path.setEndpoints(Set.of(SHOP, BLOG));
    }

    /** Lets time pass, and returns the ports that were probed. */
    private List<Integer> probedIn(int time, Set<Integer> failing, IntFunction<Answer> answers) {
        List<Integer> probed = new ArrayList<>();
        for (long end = seconds + time; seconds < end; seconds++) {
            for (int port : path.takeDue(failing::contains, TimeUnit.SECONDS.toNanos(seconds))) {
                probed.add(port);
                path.answered(port, answers.apply(port));
            }
        }
        return probed;
    }

    private List<Integer> direct() {
        return IntStream.range(8000, 9100).boxed().filter(path::isDirect).toList();
    }

    private void goDirect() {
        probedIn(10, Set.of(), port -> Answer.DIRECTLY);
        assertThat(direct()).containsExactly(SHOP, BLOG);
    }

    @Test
    void beginsWithTheTunnelAndGoesDirectAfterOneConnectionToEachPort() {
        assertThat(path.isAnyDirect()).isFalse();

        assertThat(probedIn(3_600, Set.of(), port -> Answer.DIRECTLY)).containsExactlyInAnyOrder(SHOP, BLOG);
        assertThat(direct()).containsExactly(SHOP, BLOG);
    }

    @Test
    void aPortOnLoopbackStaysInTheTunnelAndTheOthersAreLeftAlone() {
        assertThat(probedIn(3_600, Set.of(), port -> port == SHOP ? Answer.DIRECTLY : Answer.NONE))
                .containsOnlyOnce(SHOP)
                .hasSizeBetween(120, 130);
        assertThat(direct()).containsExactly(SHOP);

        assertThat(probedIn(31, Set.of(), port -> Answer.DIRECTLY)).containsExactly(BLOG);
        assertThat(direct()).containsExactly(SHOP, BLOG);
    }

    @Test
    void anApplicationThatStopsMovesNothing() {
        goDirect();

        assertThat(probedIn(10, Set.of(BLOG), port -> Answer.NONE))
                .containsOnly(BLOG)
                .hasSize(5);
        assertThat(direct()).containsExactly(SHOP, BLOG);
    }

    @Test
    void aPortThatAnswersOnlyThroughTheTunnelReturnsThereAtOnce() {
        goDirect();

        probedIn(1, Set.of(BLOG), port -> Answer.ONLY_THROUGH_TUNNEL);

        assertThat(direct()).containsExactly(SHOP);
    }

    @Test
    void onlyANewPortIsProbedUnlessTheAddressIsNew() {
        goDirect();

        path.setEndpoints(Set.of(SHOP, 9000));
        assertThat(direct()).containsExactly(SHOP);
        assertThat(probedIn(1, Set.of(), port -> Answer.DIRECTLY)).containsExactly(9000);

        path.reset();
        assertThat(direct()).isEmpty();
        assertThat(probedIn(1, Set.of(), port -> Answer.DIRECTLY)).containsExactly(SHOP, 9000);
    }

    @Test
    void endpointsBeyondTheLimitStayInTheTunnelAndMoveNoOther() {
        goDirect();

        path.setEndpoints(IntStream.range(8000, 8200).boxed().collect(Collectors.toSet()));
        probedIn(100, Set.of(), port -> Answer.DIRECTLY);

        assertThat(direct()).hasSize(PathChoice.MAX_PROBED).contains(SHOP, BLOG);
    }
}
