package io.scrimplb.app.monitoring.requests;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.monitoring.config.RequestLogConfig;
import io.scrimplb.app.monitoring.requests.LogQuery.Scope;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Fills the request log with a week of ten sites, more than fits, and times queries about all of it. Run it with
 * {@code -Dtest=RequestLogBenchmark}. With {@code -Dscrimp.state=DIRECTORY}, the log stays there for a real process.
 */
final class RequestLogBenchmark {
    private static final int PER_MINUTE = 150;

    @Test
    void aFullWeek(@TempDir Path temporary) throws IOException {
        Path state = Path.of(System.getProperty("scrimp.state", temporary.toString()));
        var log = new StoreFixture(state.resolve(RequestStore.DIRECTORY), RequestStore.MAX_BYTES);
        log.clock.advance(Duration.between(log.clock.instant(), Instant.now().minus(RequestLogConfig.WEEK)));
        Random random = new Random(1);
        long minutes = RequestLogConfig.WEEK.toMinutes();
        for (int minute = 0; minute < minutes; minute++) {
            log.send(PER_MINUTE, visit -> vary(visit, random));
            log.pass(Duration.ofMinutes(1));
        }
        long bytes =
                log.files().stream().mapToLong(file -> file.toFile().length()).sum();
        System.out.printf("%d requests in %d MB%n", minutes * PER_MINUTE, bytes / 1_000_000);

        time("summary of all sites", () -> assertThat(log.count(Map.of())).isEqualTo(minutes * PER_MINUTE));
        time("summary of one site", () -> log.count(Map.of(Field.APPLICATION, "site-1")));
        time("list of a path that nobody asked for", () -> log.list(Scope.ALL, Map.of(Field.PATH, "/none")));
        time(
                "search for a text",
                () -> log.list(new LogQuery(Scope.ALL, LogQuery.Period.ALWAYS, 0, Map.of(), "none", 50, true)));
    }

    /** A few values of each field are frequent, and many are rare. */
    private static void vary(Visit visit, Random random) {
        visit.application = "site-" + skewed(random, 10);
        visit.host = visit.application + ".example.com";
        visit.path = "/articles/" + skewed(random, 100_000) + "/comments";
        int client = skewed(random, 60_000);
        visit.client = "198.18." + client / 256 + "." + client % 256;
        visit.userAgent =
                "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/" + skewed(random, 300);
        visit.referrer = "https://example.org/" + skewed(random, 1_000);
        visit.status = random.nextInt(100) == 0 ? 500 : 200;
        visit.millis = skewed(random, 2_000);
        visit.id = "%016x%016x".formatted(random.nextLong(), random.nextLong());
    }

    private static int skewed(Random random, int count) {
        return (int) Math.pow(count + 1.0, random.nextDouble()) - 1;
    }

    private static void time(String name, Runnable query) {
        List<Long> millis = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            long start = System.nanoTime();
            query.run();
            millis.add(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start));
        }
        System.out.println(name + ": " + millis + " ms");
    }
}
