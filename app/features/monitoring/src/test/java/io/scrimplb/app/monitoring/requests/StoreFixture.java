package io.scrimplb.app.monitoring.requests;

import io.scrimplb.app.monitoring.config.RequestLogConfig;
import io.scrimplb.app.monitoring.requests.LogQuery.Period;
import io.scrimplb.app.monitoring.requests.LogQuery.Scope;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.testing.TestClock;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** A request log on a real directory, whose time, free space and settings a test controls. */
final class StoreFixture {
    final Path directory;
    final TestClock clock = new TestClock();
    volatile Duration keep = RequestLogConfig.WEEK;
    volatile long freeBytes = Long.MAX_VALUE;
    RequestStore store;
    RequestLogs logs;

    private final long maxBytes;
    private ManualWorker worker;

    StoreFixture(Path directory, long maxBytes) {
        this.directory = directory;
        this.maxBytes = maxBytes;
        start();
    }

    /** Starts another process, without telling the one before. */
    void start() {
        worker = new ManualWorker();
        store = new RequestStore(
                new RequestFiles(directory, path -> freeBytes), maxBytes, () -> keep, address -> "web1", worker, clock);
        logs = new RequestLogs(Optional.empty(), store);
        logs.open(new FeatureContext());
    }

    void send(int count, Consumer<Visit> change) {
        for (int i = 0; i < count; i++) {
            Visit visit = new Visit();
            change.accept(visit);
            visit.endAt(clock.millis(), logs);
            worker.runDue();
        }
    }

    /** Lets time pass. Most of a long time passes for the wall clock alone, which is quicker. */
    void pass(Duration time) {
        Duration worked = Collections.min(List.of(time, Duration.ofMinutes(2)));
        worker.advance(worked.dividedBy(2));
        clock.advance(time);
        worker.advance(worked.minus(worked.dividedBy(2)));
    }

    LogQuery query(Scope scope, Map<Field, String> values, int limit) {
        var week = new Period(clock.millis() - RequestLogConfig.WEEK.toMillis(), clock.millis() + 1);
        return new LogQuery(scope, week, 0, values, "", limit, true);
    }

    List<SampledRequest> list(LogQuery query) {
        return store.list(query).stream().map(Listing.Listed::request).toList();
    }

    List<SampledRequest> list(Scope scope, Map<Field, String> values) {
        return list(query(scope, values, LogQuery.MAX_LIMIT));
    }

    List<String> paths() {
        return list(Scope.ALL, Map.of()).stream()
                .map(request -> request.text(Field.PATH))
                .toList();
    }

    Tally tally(Map<Field, String> values) {
        return store.tally(query(Scope.ALL, values, 10));
    }

    long count(Map<Field, String> values) {
        return tally(values).requests().stream().mapToLong(Long::longValue).sum();
    }

    List<Path> files() throws IOException {
        if (!Files.exists(directory)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(directory)) {
            return files.sorted().toList();
        }
    }

    /** Returns the content of all files. */
    String stored() throws IOException {
        StringBuilder all = new StringBuilder();
        for (Path file : files()) {
            all.append(Files.readString(file, StandardCharsets.ISO_8859_1));
        }
        return all.toString();
    }
}
