package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.scrimplb.app.core.cluster.ClusterIdentity;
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

/** The last events that this load balancer has seen. Thread-safe; never blocks for long. */
public final class EventLog {
    /**
     * Of the group with the most events, the oldest one makes room for a new one. So an application that changes its version
     * all the time does not remove what operators did. With messages of the usual length, all take about 300 kB.
     */
    static final int CAPACITY = 1_000;

    /** If the last event is further in the future, the clock was set back. */
    private static final Duration JUMP = Duration.ofMinutes(1);

    /** A clock that shows an earlier time has not been set yet. */
    private static final Instant PLAUSIBLE = Instant.parse("2025-01-01T00:00:00Z");

    private record Entry(Instant time, ClusterEvent event) {
        /** Each kind is a group, and all that tenants cause is one. Only the names of their applications have an {@code @}. */
        String group() {
            return event.byTenant()
                            || (event.revision().isEmpty() && event.object().contains("@"))
                    ? "@"
                    : event.kind();
        }
    }

    private final Clock clock;
    private final Deque<Entry> entries = new ArrayDeque<>();

    /** Number of events by their group. */
    private final Map<String, Integer> groups = new HashMap<>();

    private long added;

    public EventLog(Clock clock) {
        this.clock = clock;
    }

    /** Adds an event that happened now. No two events have the same time, so that a client can continue after one. */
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

    /** The time. Events that are in the future, because the clock was ahead, get this time, or they would stay the newest ones. */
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

    /** A number that grows with each change. */
    synchronized long added() {
        return added;
    }

    /** The time of the newest event. */
    synchronized Optional<Instant> changed() {
        return Optional.ofNullable(entries.peekLast()).map(Entry::time);
    }

    /** When members left the cluster last, by the names of their machines. */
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
     * Some events, the newest last.
     *
     * @param query as {@link EventQuery#parse} takes it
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

    /** Puts what {@link #write} wrote before the events that it has. */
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

    /** Reads a saved target. Earlier versions saved only its object, from which the other fields are then recovered. */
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
