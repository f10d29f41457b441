package io.scrimplb.app.routing.planner;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Which load balancers must have the access rules that another one has in its file. */
class FileDefaultsTest {
    private static final FileDefaults FIRST = entry("id1", "lb1", 1, "hash");

    private static FileDefaults entry(String id, String machine, long stamp, String... hashes) {
        return new FileDefaults(id, machine, List.of(hashes), stamp, List.of(), Optional.empty(), 0, 0);
    }

    @Test
    void aRemovalFromOneFileOpensOnlyThatLoadBalancerWhileAnotherFileHasTheRules() {
        List<FileDefaults> all = List.of(FIRST, entry("id2", "lb2", 2));

        assertThat(FileDefaults.binding(all, "id2")).isEmpty();
        assertThat(FileDefaults.binding(all, "id3")).contains(FIRST);
    }

    @Test
    void anEarlierRemovalDoesNotOverruleNewRules() {
        assertThat(FileDefaults.binding(List.of(FIRST, entry("id2", "lb2", 0)), "id2"))
                .containsExactly(FIRST);
    }

    @Test
    void aReinstalledMachineInheritsItsRulesUntilItsOwnFileChanges() {
        assertThat(FileDefaults.binding(List.of(FIRST), "new disk")).containsExactly(FIRST);
        assertThat(FileDefaults.binding(List.of(FIRST, entry("new disk", "lb1", 2)), "id2"))
                .doesNotContain(FIRST);
    }

    @Test
    void ofTwoSimultaneousEntriesTheOneWithMoreRulesWins() {
        assertThat(FileDefaults.OLDEST_FIRST.compare(entry("id1", "lb1", 1, "hash", "other"), FIRST))
                .isPositive();
    }
}
