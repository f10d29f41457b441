package io.scrimplb.app.monitoring.requests;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.monitoring.requests.LogQuery.Scope;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What stays when the request log has too little space. */
final class RetentionTest {
    private static final long MAX_BYTES = 1_000_000;

    private final AtomicInteger next = new AtomicInteger();
    private StoreFixture log;

    @BeforeEach
    void start(@TempDir Path state) {
        log = new StoreFixture(state.resolve(RequestStore.DIRECTORY), MAX_BYTES);
    }

    private void send(int count, String application, int status) {
        log.send(count, visit -> {
            visit.application = application;
            visit.status = status;
            visit.path = "/" + next.incrementAndGet();
            visit.userAgent = next.get() % 4 == 0 ? "browser" : "crawler";
        });
    }

    private List<SampledRequest> kept(String application, Scope scope) {
        return log.list(scope, Map.of(Field.APPLICATION, application));
    }

    @Test
    void aFloodedSiteErasesNeitherItsOwnFailuresNorThePastOfOthers() throws IOException {
        for (int hour = 0; hour < 12; hour++) {
            send(20, "shop", 200);
            send(20, "blog", 500);
            send(5_000, "blog", 200);
            log.pass(Duration.ofHours(1));
        }

        assertThat(log.stored()).hasSizeLessThan((int) MAX_BYTES);
        assertThat(kept("shop", Scope.ALL)).hasSize(240);
        assertThat(kept("blog", Scope.FAILED)).hasSize(240);
    }

    @Test
    void aFloodOfFailuresErasesNothingOfAQuietSite() {
        send(50, "shop", 200);
        send(10_000, "blog", 502);
        log.pass(Duration.ofHours(1));

        assertThat(kept("shop", Scope.ALL)).hasSize(50);
        assertThat(kept("blog", Scope.FAILED)).anyMatch(request -> request.weight() > 1);
    }

    @Test
    void thinningKeepsTheCountOfEveryStepAndStatusAndAboutThatOfTheTopValues() {
        for (int step = 1; step <= 6; step++) {
            send(1_000 * step, "blog", 200);
            send(step, "blog", 404);
            log.pass(Duration.ofMinutes(5));
        }
        log.start();

        Tally tally = log.tally(Map.of());
        assertThat(tally.isEstimated()).isTrue();
        assertThat(tally.requests()).containsSequence(1_001L, 2_002L, 3_003L, 4_004L, 5_005L, 6_006L);
        assertThat(log.count(Map.of(Field.STATUS, "404"))).isEqualTo(21);
        assertThat(log.count(Map.of(Field.USER_AGENT, "crawler"))).isBetween(14_000L, 17_500L);
    }

    @Test
    void theOldestHoursGoIfThinningCannotMakeRoom() throws IOException {
        for (int hour = 0; hour < 20; hour++) {
            for (int site = 0; site < 1_000; site++) {
                send(1, "site-" + site, 200);
            }
            log.pass(Duration.ofHours(1));
        }

        assertThat(log.stored()).hasSizeBetween((int) MAX_BYTES / 2, (int) MAX_BYTES);
        assertThat(log.paths().get(0)).isEqualTo("/20000");
    }
}
