package io.scrimplb.app.monitoring.report;

import io.scrimplb.app.platform.config.RoutingHints;
import io.scrimplb.app.routing.traffic.TrafficSample;
import io.scrimplb.app.routing.traffic.TrafficStats;
import io.scrimplb.proxy.telemetry.RequestCounters;
import io.scrimplb.proxy.telemetry.TrafficCounters;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps 30 days of this load balancer's traffic history, overall and per application. The counters are sampled every 4
 * seconds. Thread-safe.
 *
 * <p>The history has two forms. The {@link UsageLedger} holds totals for every application. Charts show traffic over
 * time and need more memory, so they are limited to a few hundred applications. An application gets its charts when it
 * first has traffic, if there is room.
 */
public final class TrafficHistory {

    /** Memory limit for all application charts, which is enough for about 300 applications. */
    private static final long MAX_BYTES = 8 << 20;

    /** Charts use at most {@code 1/HEAP_SHARE} of the heap, because a small machine needs its heap for connections. */
    private static final int HEAP_SHARE = 50;

    private static final int APPLICATION_BYTES = HistorySpan.values().length * TrafficSeries.BYTES;
    private static final int STEP_SECONDS = HistorySpan.QUARTER.stepSeconds();

    /**
     * The number of samples in 15 minutes. If an application has been idle that long, its charts may be evicted to make
     * room.
     */
    private static final int IDLE_SAMPLES = HistorySpan.POINTS;

    /**
     * The number of samples in 30 days. If an application has been idle that long, its charts are empty and can be
     * discarded.
     */
    private static final int EXPIRED_SAMPLES = HistorySpan.POINTS * HistorySpan.MONTH.stepSeconds() / STEP_SECONDS;

    /**
     * If sampling runs late, the charts can miss some points. We fill in up to two of them by spreading the measured
     * traffic evenly.
     */
    private static final int MAX_MISSED = 2;

    private static final TrafficStats IDLE = new TrafficStats();

    private static final class History {
        private final List<TrafficSeries> series =
                Stream.of(HistorySpan.values()).map(TrafficSeries::new).toList();
        private final LatencyBaseline latency = new LatencyBaseline();
        private int idleSamples;

        /**
         * Adds a traffic sample to the charts.
         *
         * @param steps the number of sampling intervals that the sample covers, normally 1. A late sample covers
         *     several, and its traffic is spread evenly over them
         */
        void add(long epochSecond, int steps, Usage served, TrafficStats figures) {
            double seconds = steps * STEP_SECONDS;
            double[] numbers = {
                served.requests() / seconds,
                served.errors() / seconds,
                (served.bytesIn() + served.bytesOut()) / seconds,
                (double) figures.inFlight()
            };
            for (long back = steps - 1; back >= 0; back--) {
                for (TrafficSeries target : series) {
                    target.add(epochSecond - back * STEP_SECONDS, numbers, figures.latencies());
                }
            }
        }
    }

    private final TrafficCounters traffic;
    private final Clock clock;
    private final FailureEvents failures;
    private final int maxApplications;
    private final UsageMeter meter;
    private final UsageLedger ledger =
            new UsageLedger(UsageLedger.maxAccounts(Runtime.getRuntime().maxMemory()));
    private final History total = new History();
    private final Map<String, History> applications = new HashMap<>();

    /**
     * Each application's traffic that has been recorded in the {@code UsageLedger} but not yet in the charts. The next
     * sample adds it to the charts.
     */
    private final Map<String, Usage> uncharted = new HashMap<>();

    private TrafficStats recent = IDLE;
    private long lastSample;

    /** @param failures examines each traffic sample for applications with a high error rate */
    public TrafficHistory(TrafficCounters traffic, Clock clock, FailureEvents failures) {
        this(traffic, clock, failures, maxApplications(Runtime.getRuntime().maxMemory()));
    }

    TrafficHistory(TrafficCounters traffic, Clock clock, FailureEvents failures, int maxApplications) {
        this.traffic = traffic;
        this.clock = clock;
        this.failures = failures;
        this.maxApplications = maxApplications;
        this.meter = new UsageMeter(traffic);
    }

    /** Returns how many applications can have charts with the given heap size. */
    static int maxApplications(long heapBytes) {
        return (int) (Math.min(MAX_BYTES, heapBytes / HEAP_SHARE) / APPLICATION_BYTES);
    }

    UsageLedger ledger() {
        return ledger;
    }

    Clock clock() {
        return clock;
    }

    /**
     * Returns the delay until the next sample. Samples are scheduled for the middle of each time step, so that a
     * slightly late sample still falls into the right step.
     */
    Duration untilNextSample() {
        long stepMillis = TimeUnit.SECONDS.toMillis(STEP_SECONDS);
        return Duration.ofMillis(stepMillis - Math.floorMod(clock.millis() - stepMillis / 2, stepMillis));
    }

    /** Returns each application's usage since the last call, with the sum under the key {@link UsageLedger#TOTAL}. */
    synchronized Map<String, Usage> takeServed() {
        Map<String, Usage> served = meter.take();
        // For the web console, count bytes but not requests. The bytes may be billed, but the console's polling would
        // distort the request statistics.
        served.computeIfPresent(
                RoutingHints.CONSOLE_UPSTREAM,
                (name, usage) -> new Usage(0, 0, usage.bytesIn(), usage.bytesOut(), 0, 0));
        served.values().stream().reduce(Usage::plus).ifPresent(sum -> served.put(UsageLedger.TOTAL, sum));
        served.remove(RequestCounters.NO_APPLICATION);
        served.remove(RoutingHints.CONSOLE_UPSTREAM);
        return served;
    }

    /**
     * Adds each application's request and byte counts to the history.
     *
     * @param served a result of {@link #takeServed}, which may come from the previous process after a handover
     */
    synchronized void add(Map<String, Usage> served) {
        ledger.add(served, clock.millis());
        served.forEach((name, usage) -> uncharted.merge(name, usage, Usage::plus));
    }

    /** @param nowNanos the current {@link System#nanoTime()} */
    synchronized void sample(long nowNanos) {
        long now = clock.instant().getEpochSecond();
        add(takeServed());
        // Sample only applications that have had traffic. In a large cluster, most have never had a request.
        Set<String> used = meter.used();
        used.addAll(applications.keySet());
        TrafficSample sample = new TrafficSample(traffic, nowNanos, used::contains);
        Map<String, TrafficStats> figures = sample.all();
        figures.remove(RoutingHints.CONSOLE_UPSTREAM);
        recent = figures.values().stream().reduce(new TrafficStats(), TrafficStats::add);
        figures.remove(RequestCounters.NO_APPLICATION);
        int steps =
                lastSample == 0 ? 1 : (int) Math.max(1, Math.min(1 + MAX_MISSED, (now - lastSample) / STEP_SECONDS));
        lastSample = now;
        total.add(now, steps, Objects.requireNonNullElse(uncharted.remove(UsageLedger.TOTAL), Usage.NONE), recent);
        admit();
        applications.forEach((name, history) -> {
            TrafficStats stats = figures.get(name);
            Usage served = uncharted.get(name);
            history.idleSamples =
                    served != null || (stats != null && stats.inFlight() > 0) ? 0 : history.idleSamples + 1;
            if (stats != null || served != null) {
                history.add(now, steps, served == null ? Usage.NONE : served, stats == null ? IDLE : stats);
            }
            if (stats == null) {
                history.latency.clearSample();
            } else {
                history.latency.add(stats.latencies());
                sample.setSlowThreshold(name, history.latency.slowNanos());
            }
        });
        uncharted.clear();
        failures.evaluate(sample, figures, clock.instant());
    }

    /** Returns the total traffic in the latest sample. The result must not be modified. */
    synchronized TrafficStats recent() {
        return recent;
    }

    /**
     * Returns a message, without a final period, for each application that is much slower than usual. Only this load
     * balancer's traffic is considered.
     */
    public synchronized List<String> slow() {
        return applications.entrySet().stream()
                .flatMap(application -> application.getValue().latency.slowness().stream()
                        .map(slowness -> application.getKey() + " is slow: " + slowness))
                .sorted()
                .toList();
    }

    /**
     * Creates charts for newly active applications, evicting idle applications' charts if necessary.
     */
    private void admit() {
        applications.values().removeIf(history -> history.idleSamples > EXPIRED_SAMPLES);
        Deque<String> expendable = null;
        for (String name : uncharted.keySet()) {
            if (!applications.containsKey(name) && applications.size() >= maxApplications) {
                expendable = expendable == null ? expendable() : expendable;
                String other = expendable.peek();
                if (other == null || !isIdle(other)) {
                    continue;
                }
                applications.remove(expendable.remove());
            }
            applications.computeIfAbsent(name, first -> new History());
        }
    }

    /**
     * Returns the applications that have charts, starting with the one that has been idle longest.
     */
    private Deque<String> expendable() {
        return applications.entrySet().stream()
                .sorted(Comparator.comparingInt(entry -> -entry.getValue().idleSamples))
                .map(Map.Entry::getKey)
                .collect(Collectors.toCollection(ArrayDeque::new));
    }

    private boolean isIdle(String present) {
        return Objects.requireNonNull(applications.get(present)).idleSamples > IDLE_SAMPLES
                && !uncharted.containsKey(present);
    }

    /** Returns the requested series in the format that {@link HistoryMerge} expects. */
    synchronized Optional<TrafficSeries.Points> read(HistoryQuery query) {
        int last = query.span().stepAt(lastSample == 0 ? clock.instant().getEpochSecond() : lastSample);
        History found = query.scope() == HistoryQuery.Scope.APPLICATION ? applications.get(query.name()) : total;
        return Optional.ofNullable(found)
                .map(history -> history.series.get(query.span().ordinal()).points(last));
    }

    /** Writes the charts in order of importance until the file is full. */
    synchronized void write(HistoryFile.Output out) throws IOException {
        Deque<String> names = expendable();
        names.add(UsageLedger.TOTAL);
        while (!names.isEmpty() && out.beginEntry()) {
            String name = names.removeLast();
            History history = applications.getOrDefault(name, total);
            out.writeUTF(name);
            out.writeInt(history.idleSamples);
            for (TrafficSeries series : history.series) {
                series.write(out);
            }
        }
    }

    /** Reads the charts saved by {@link #write}, up to the application limit. */
    synchronized void read(HistoryFile.Input in) throws IOException {
        while (applications.size() < maxApplications && in.hasEntry()) {
            String name = in.readUTF();
            History history =
                    name.equals(UsageLedger.TOTAL) ? total : applications.computeIfAbsent(name, first -> new History());
            history.idleSamples = in.readInt();
            for (TrafficSeries series : history.series) {
                series.read(in);
            }
        }
    }
}
