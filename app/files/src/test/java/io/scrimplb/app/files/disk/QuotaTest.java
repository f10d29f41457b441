package io.scrimplb.app.files.disk;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class QuotaTest {
    private final Quota quota = new Quota();

    private long fill(String application, long client) {
        long taken = 0;
        while (quota.take(application, client, 1, 900)) {
            taken++;
        }
        return taken;
    }

    @Test
    void aClientLeavesRoomForOthersHoweverManyApplicationsItUses() {
        assertThat(fill("app0", 1)).isEqualTo(300);
        for (int i = 1; i < 100; i++) {
            fill("app" + i, 1);
        }
        assertThat(fill("app0", 2)).isGreaterThanOrEqualTo(50);
    }

    @Test
    void anApplicationLeavesRoomForOthersHoweverManyClientsItHas() {
        for (int client = 1; client < 100; client++) {
            fill("full", client);
        }
        assertThat(fill("other", 0)).isGreaterThanOrEqualTo(150);
    }

    @Test
    void aReleasedShareCanBeTakenAgain() {
        quota.release("app", 1, fill("app", 1));

        assertThat(fill("app", 1)).isEqualTo(300);
    }
}
