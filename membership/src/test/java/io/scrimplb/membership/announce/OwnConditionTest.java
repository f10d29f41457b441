package io.scrimplb.membership.announce;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.HostLoad;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class OwnConditionTest {
    @Test
    void networkTrafficCausesNoAdditionalMessage() {
        OwnCondition own = new OwnCondition();
        own.set(afterTraffic(0), 0);
        assertThat(own.takeDue(0)).isPresent();

        own.set(afterTraffic(1L << 40), 1_000);

        assertThat(own.nextDue()).hasValue(10_000);
    }

    @Test
    void anUnchangedConditionIsRepeatedEveryTenSecondsAndAfterTwentyEveryTwentyFive() {
        OwnCondition own = new OwnCondition();
        own.set(afterTraffic(0), 0);

        assertThat(LongStream.range(0, 80_000).filter(now -> own.takeDue(now).isPresent()))
                .containsExactly(0L, 10_000L, 20_000L, 45_000L, 70_000L);
    }

    private static BackendCondition afterTraffic(long bytes) {
        HostLoad load = new HostLoad(0, 1, 1, 1, Optional.of(new HostLoad.Traffic(bytes, bytes)));
        return new BackendCondition(Optional.empty(), Set.of(), Optional.of(load));
    }
}
