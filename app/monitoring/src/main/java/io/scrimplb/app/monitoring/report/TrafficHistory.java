package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.scrimplb.app.core.config.RoutingHints;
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
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The traffic of this load balancer in the last 30 days, in total and by application. Reads the counters every 4 seconds. Its {@link UsageLedger} has
 * the counts of all applications. Charts take more memory, so only some hundred applications have them, from their first request on. Thread-safe.
 */
public final class TrafficHistory {
    static final String REQUESTS = "requests-per-second";
    static final String LATENCIES = "latencies";

    /** The last step of the series. */
    static final String LAST = "last";

    /** Memory for the charts of all applications: enough for about 300. */
    private static final long MAX_BYTES = 8 << 20;

    /** A small machine has a small heap, and needs it for connections. */
    private static final int HEAP_SHARE = 50;

    private static final int APPLICATION_BYTES = HistorySpan.values().length * TrafficSeries.BYTES;
    private static final int STEP_SECONDS = HistorySpan.QUARTER.stepSeconds();

    /** After this many samples without requests, an application makes room for another one if there are too many. */
    private static final int IDLE_SAMPLES = HistorySpan.POINTS;

    /** After this many, its charts are empty. */
    private static final int EXPIRED_SAMPLES = HistorySpan.POINTS * HistorySpan.MONTH.stepSeconds() / STEP_SECONDS;

    /** A late sample also counts for this number of steps that were missed. */
    private static final int MAX_MISSED = 2;

    private static final TrafficStats IDLE = new TrafficStats();

    private static final class History {
        private final List<TrafficSeries> series =
                Stream.of(HistorySpan.values()).map(TrafficSeries::new).toList();
        private final LatencyBaseline latency = new LatencyBaseline();
        private int idleSamples;

        /** @param steps how many the sample covers */
        void add(long epochSecond, int steps, Usage served, TrafficStats figures) {
            double seconds = steps * STEP_SECONDS;
            double[] numbers = {
                served.requests() / seconds,
                served.errors() / seconds,
                (served.bytesIn() + served.bytesOut()) / seconds,
                (double) figures.inFlight()
            };
            for (long back = steps - 1; back >= 0; back--) {
                for (TrafficSeries each : series) {
                    each.add(epochSecond - back * STEP_SECONDS, numbers, figures.latencies());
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

    /** What the ledger has and the charts lack. */
    private final Map<String, Usage> uncharted = new HashMap<>();

    private TrafficStats recent = IDLE;
    private long lastSample;

    /** @param failures gets each sample */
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

    /** How many applications can have charts. */
    static int maxApplications(long heapBytes) {
        return (int) (Math.min(MAX_BYTES, heapBytes / HEAP_SHARE) / APPLICATION_BYTES);
    }

    UsageLedger ledger() {
        return ledger;
    }

    Clock clock() {
        return clock;
    }

    /** Samples are taken in the middle of a step, so that a small delay does not matter. */
    Duration untilNextSample() {
        long stepMillis = TimeUnit.SECONDS.toMillis(STEP_SECONDS);
        return Duration.ofMillis(stepMillis - Math.floorMod(clock.millis() - stepMillis / 2, stepMillis));
    }

    /** What the applications have served since the last call, and its sum as {@link UsageLedger#TOTAL}. */
    synchronized Map<String, Usage> takeServed() {
        Map<String, Usage> served = meter.take();
        // The bytes of an open console are paid for, but its requests would drown those of a quiet site.
        served.computeIfPresent(
                RoutingHints.CONSOLE_UPSTREAM,
                (name, usage) -> new Usage(0, 0, usage.bytesIn(), usage.bytesOut(), 0, 0));
        served.values().stream().reduce(Usage::plus).ifPresent(sum -> served.put(UsageLedger.TOTAL, sum));
        served.remove(RequestCounters.NO_APPLICATION);
        served.remove(RoutingHints.CONSOLE_UPSTREAM);
        return served;
    }

    /** Adds what {@link #takeServed} has returned, in this process or in the one before. */
    synchronized void add(Map<String, Usage> served) {
        ledger.add(served, clock.millis());
        served.forEach((name, usage) -> uncharted.merge(name, usage, Usage::plus));
    }

    /** @param nowNanos as {@link System#nanoTime()} */
    synchronized void sample(long nowNanos) {
        long now = clock.instant().getEpochSecond();
        add(takeServed());
        // In a large cluster, most applications have never had a request.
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
            TrafficStats of = figures.get(name);
            Usage served = uncharted.get(name);
            history.idleSamples = served != null || (of != null && of.inFlight() > 0) ? 0 : history.idleSamples + 1;
            if (of != null || served != null) {
                history.add(now, steps, served == null ? Usage.NONE : served, of == null ? IDLE : of);
            }
            if (of == null) {
                history.latency.gone();
            } else {
                history.latency.add(of.latencies());
                sample.slowFrom(name, history.latency.slowNanos());
            }
        });
        uncharted.clear();
        failures.evaluate(sample, figures, clock.instant());
    }

    /** All traffic at the last sample. Must not be changed. */
    synchronized TrafficStats recent() {
        return recent;
    }

    /** Applications that are much slower than usual, each with a sentence without a full stop. Knows the traffic of this load balancer only. */
    public synchronized List<String> slow() {
        return applications.entrySet().stream()
                .flatMap(application -> application.getValue().latency.slowness().stream()
                        .map(slowness -> application.getKey() + " is slow: " + slowness))
                .sorted()
                .toList();
    }

    /** Begins charts for applications that get their first requests. Those of tenants make room for the operator's, never the other way round. */
    private void admit() {
        applications.values().removeIf(history -> history.idleSamples > EXPIRED_SAMPLES);
        Deque<String> expendable = null;
        for (String name : uncharted.keySet()) {
            if (!applications.containsKey(name) && applications.size() >= maxApplications) {
                expendable = expendable == null ? expendable() : expendable;
                String other = expendable.peek();
                if (other == null || !makesRoom(other, name)) {
                    continue;
                }
                applications.remove(expendable.remove());
            }
            applications.computeIfAbsent(name, first -> new History());
        }
    }

    /** The applications with charts: those of tenants first, and those that are idle for longer. */
    private Deque<String> expendable() {
        return applications.entrySet().stream()
                .sorted(Comparator.comparing((Map.Entry<String, History> one) -> ledger.isOfOperator(one.getKey()))
                        .thenComparingInt(one -> -one.getValue().idleSamples))
                .map(Map.Entry::getKey)
                .collect(Collectors.toCollection(ArrayDeque::new));
    }

    private boolean makesRoom(String present, String fresh) {
        boolean idle = Objects.requireNonNull(applications.get(present)).idleSamples > IDLE_SAMPLES
                && !uncharted.containsKey(present);
        return ledger.isOfOperator(present) == ledger.isOfOperator(fresh) ? idle : ledger.isOfOperator(fresh);
    }

    /** The series that a query asks for, as {@link HistoryMerge} needs them. */
    synchronized ArrayNode read(HistoryQuery query) {
        ArrayNode list = JsonNodeFactory.instance.arrayNode();
        int last = query.span().stepAt(lastSample == 0 ? clock.instant().getEpochSecond() : lastSample);
        History found = query.scope() == HistoryQuery.Scope.APPLICATION ? applications.get(query.name()) : total;
        if (found != null) {
            found.series.get(query.span().ordinal()).writeTo(list.addObject().put(LAST, last), last);
        }
        return list;
    }

    /** Writes the charts, the important ones first. */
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

    /** Reads what {@link #write} wrote, as far as there is room. */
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
