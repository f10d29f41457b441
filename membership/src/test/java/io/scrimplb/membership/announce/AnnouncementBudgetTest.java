package io.scrimplb.membership.announce;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.TestHeap;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class AnnouncementBudgetTest {
    private static final Announcement SMALL = announcement(10, 10);
    private static final Announcement LARGE = announcement(100, 100);

    private final AnnouncementBudget room = new AnnouncementBudget(TestHeap.APPLICATION_BYTES);

    @Test
    void tenApplicationsWithTenDomainsEachAlwaysFit() {
        assertThat(AnnouncementBudget.weight(SMALL)).isBetween(5L * 1024, AnnouncementBudget.OWN_BYTES);
        fill(true);

        for (int i = 0; i < 1_000; i++) {
            assertThat(room.enter("small-" + i, true, SMALL)).isTrue();
        }
    }

    @Test
    void membersWithTokensDoNotUseTheBudgetOfMembersWithTheSecret() {
        int tokens = fill(true);
        long shared = AnnouncementBudget.weight(LARGE) - AnnouncementBudget.OWN_BYTES;

        assertThat(tokens).isEqualTo((int) (room.tokensBytes / shared));
        assertThat(fill(false)).isEqualTo((int) (room.secretBytes / shared));
    }

    @Test
    void budgetIsFreedWhenAnAnnouncementShrinksOrItsMemberLeaves() {
        fill(true);

        assertThat(room.enter("true-0", true, LARGE))
                .as("instead of its last one")
                .isTrue();
        assertThat(room.enter("true-0", true, SMALL)).isTrue();
        assertThat(room.enter("next", true, LARGE)).isTrue();
        assertThat(room.enter("another", true, LARGE)).isFalse();
        room.retain(Set.of("next"));
        assertThat(fill(true)).isGreaterThan(1);
    }

    private int fill(boolean token) {
        int entered = 0;
        while (room.enter(token + "-" + entered, token, LARGE)) {
            entered++;
        }
        return entered;
    }

    private static Announcement announcement(int applications, int domains) {
        List<String> names = IntStream.range(0, domains)
                .mapToObj(i -> "host-" + i + ".example.com")
                .toList();
        return new Announcement(
                1,
                null,
                IntStream.range(0, applications)
                        .mapToObj(i ->
                                Application.named("app-" + i).withDomains(names).withPort(80))
                        .toList());
    }
}
