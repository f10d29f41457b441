package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.scrimplb.app.core.cluster.ClusterIdentity;
import io.scrimplb.app.routing.registry.ApplicationNames;
import io.scrimplb.app.routing.status.ClusterEvent;
import io.scrimplb.seed.io.JsonBinding;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The most recent events that this load balancer has seen. Thread-safe; never blocks for long. */
public final class EventLog {
    /**
     * Maximum number of events. A full log typically takes about 300 kB.
     *
     * <p>When the log is full, the oldest event of the most common kind is evicted. This keeps a noisy application from
     * pushing out the record of operator actions. All tenant events count as one kind.
     */
    static final int CAPACITY = 1_000;

    /** If the last event is more than a minute in the future, we assume that the clock was set back. */
    private static final Duration JUMP = Duration.ofMinutes(1);

    /** The earliest believable date. Anything earlier means that the system clock is not set yet. */
    private static final Instant PLAUSIBLE = Instant.parse("2025-01-01T00:00:00Z");

    private record Entry(Instant time, ClusterEvent event) {
        /**
         * Returns the event's category. When the log is full, it drops an event from the largest category. All tenants
         * share one category, so a flood of their events cannot push out the operator's.
         */
        String group() {
            return event.byTenant()
                            || (event.revision().isEmpty()
                                    && ApplicationNames.isQualified(
                                            event.target().application()))
                    ? "@"
                    : event.kind();
        }
    }

    private final Clock clock;
    private final Deque<Entry> entries = new ArrayDeque<>();

    /** The number of events in each group. A full log evicts from the largest group. */
    private final Map<String, Integer> groups = new HashMap<>();

    private long added;

    public EventLog(Clock clock) {
        this.clock = clock;
    }

    /** Adds an event with the current time. Every event gets a unique timestamp, which clients can use as a cursor. */
    public synchronized void add(ClusterEvent event) {
        append(now(), event);
        added++;
    }

    private void append(Instant time, ClusterEvent event) {
        if (!event.revision().isEmpty()
                && entries.stream().anyMatch(known -> known.event.revision().equals(event.revision()))) {
            return;
        }
        Entry last = entries.peekLast();
        Entry entry =
                new Entry(last == null || time.isAfter(last.time) ? time : last.time.plus(1, ChronoUnit.MICROS), event);
        if (entries.size() == CAPACITY) {
            evict();
        }
        entries.addLast(entry);
        groups.merge(entry.group(), 1, Integer::sum);
    }

    /**
     * Returns the current time, and repairs the log if the clock was set back. Events dated in the future are given the
     * current time, so that they do not sort after newly added events.
     */
    private Instant now() {
        Instant now = clock.instant().truncatedTo(ChronoUnit.MICROS);
        if (!entries.isEmpty() && entries.getLast().time.isAfter(now.plus(JUMP)) && now.isAfter(PLAUSIBLE)) {
            takeAll().forEach(entry -> append(entry.time.isAfter(now) ? now : entry.time, entry.event));
            added++;
        }
        return now;
    }

    private List<Entry> takeAll() {
        List<Entry> all = List.copyOf(entries);
        entries.clear();
        groups.clear();
        return all;
    }

    private void evict() {
        String frequent =
                Collections.max(groups.entrySet(), Map.Entry.comparingByValue()).getKey();
        Iterator<Entry> oldest = entries.iterator();
        while (!oldest.next().group().equals(frequent)) {
            continue;
        }
        oldest.remove();
        groups.merge(frequent, -1, Integer::sum);
    }

    /** Returns a counter that increases with each change to the log. */
    synchronized long added() {
        return added;
    }

    /** Returns the time of the newest event. */
    synchronized Optional<Instant> changed() {
        return Optional.ofNullable(entries.peekLast()).map(Entry::time);
    }

    /** Returns when each machine last left the cluster, keyed by machine name. */
    synchronized Map<String, Instant> departures() {
        Map<String, Instant> left = new HashMap<>();
        for (Entry entry : entries) {
            if (entry.event.kind().equals("member-left")) {
                left.put(entry.event.target().machine(), entry.time);
            }
        }
        return left;
    }

    /**
     * Returns the events that match a query, oldest first.
     *
     * @param query a query in the format of {@link EventQuery#parse}
     */
    synchronized ArrayNode since(String query) {
        EventQuery wanted = EventQuery.parse(query);
        var unused = now();
        List<Entry> found = entries.stream()
                .filter(entry -> entry.time.isAfter(wanted.since()) && wanted.isAbout(entry.event.target()))
                .toList();
        ArrayNode list = JsonNodeFactory.instance.arrayNode();
        for (Entry entry : found.subList(Math.max(0, found.size() - wanted.limit()), found.size())) {
            entry.event.writeTo(list.addObject().put("time", entry.time.toString()));
        }
        return list;
    }

    synchronized void write(HistoryFile.Output out) throws IOException {
        for (Entry entry : entries) {
            if (out.beginEntry()) {
                ClusterEvent event = entry.event;
                for (String text : List.of(
                        entry.time.toString(),
                        event.severity().name(),
                        event.kind(),
                        JsonBinding.STANDARD.toText(event.target()),
                        event.message(),
                        event.revision())) {
                    out.writeUTF(text);
                }
                out.writeBoolean(event.byTenant());
            }
        }
    }

    /** Reads the events saved by {@link #write} and inserts them before the current events. */
    synchronized void read(HistoryFile.Input in) throws IOException {
        List<Entry> all = new ArrayList<>();
        while (in.hasEntry()) {
            all.add(new Entry(
                    Instant.parse(in.readUTF()),
                    new ClusterEvent(
                            ClusterEvent.Severity.valueOf(in.readUTF()),
                            in.readUTF().intern(),
                            readTarget(in.readUTF()),
                            in.readUTF(),
                            in.readUTF(),
                            in.readBoolean())));
        }
        all.addAll(takeAll());
        all.forEach(entry -> append(entry.time, entry.event));
    }

    /**
     * Parses an event's target from the history file. Accepts both JSON and the legacy text format, such as {@code
     * application blog}.
     */
    static ClusterEvent.Target readTarget(String saved) {
        if (saved.startsWith("{")) {
            return JsonBinding.STANDARD.fromText(saved, ClusterEvent.Target.class);
        }
        Matcher object = Pattern.compile(
                        "(?:application |applications/)(.*)|(?:backend|load balancer) (.*?)(?:-[0-9a-f]{8})?")
                .matcher(saved);
        if (!object.matches()) {
            return ClusterEvent.Target.named(saved);
        }
        return object.group(1) != null
                ? new ClusterEvent.Target(saved, object.group(1), object.group(1), "")
                : new ClusterEvent.Target(saved, ClusterIdentity.displayName(object.group(2)), "", object.group(2));
    }
}
