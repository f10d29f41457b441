package io.scrimplb.membership.announce;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.HostLoad;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class OwnConditionTest {
    @Test
    void networkTrafficCausesNoAdditionalMessage() {
        OwnCondition own = new OwnCondition();
        own.set(afterTraffic(0), 0);
        assertThat(own.takeDue(0)).isPresent();

        own.set(afterTraffic(1L << 40), 1_000);

        assertThat(own.nextDue()).hasValue(OwnCondition.REPEAT_MILLIS);
    }

    private static BackendCondition afterTraffic(long bytes) {
        HostLoad load = new HostLoad(0, 1, 1, 1, Optional.of(new HostLoad.Traffic(bytes, bytes)));
        return new BackendCondition(Optional.empty(), Set.of(), Optional.of(load));
    }
}
