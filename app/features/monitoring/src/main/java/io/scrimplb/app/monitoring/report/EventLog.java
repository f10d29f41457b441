package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.node.ArrayNode;
import io.scrimplb.app.routing.status.ClusterEvent;
import io.scrimplb.io.Json;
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

/** The most recent events that this load balancer has seen. Thread-safe; never blocks for long. */
public final class EventLog {
    /**
     * Maximum number of events. A full log typically takes about 300 kB.
     *
     * <p>When the log is full, the oldest event of the most common kind is evicted. This keeps a noisy application from
     * pushing out the record of operator actions.
     */
    static final int CAPACITY = 1_000;

    /** If the last event is more than a minute in the future, we assume that the clock was set back. */
    private static final Duration JUMP = Duration.ofMinutes(1);

    /** The earliest believable date. Anything earlier means that the system clock is not set yet. */
    private static final Instant PLAUSIBLE = Instant.parse("2025-01-01T00:00:00Z");

    private record Entry(Instant time, ClusterEvent event) {
        /** Returns a copy that is labelled with the title of its application, if it has only the name so far. */
        Entry withTitle(Map<String, String> titles) {
            ClusterEvent.Target target = event.target();
            String title = titles.get(target.application());
            return title != null && isUntitled() ? new Entry(time, event.withTarget(target.withLabel(title))) : this;
        }

        boolean isUntitled() {
            return event.target().label().equals(event.target().application());
        }

        Listed toListed() {
            ClusterEvent.Target target = event.target();
            return new Listed(
                    time,
                    event.severity(),
                    event.kind(),
                    target.object(),
                    target.label(),
                    target.application(),
                    target.machine(),
                    event.message(),
                    event.revision());
        }
    }

    /** An event as the API lists it. */
    record Listed(
            Instant time,
            ClusterEvent.Severity severity,
            String kind,
            String object,
            String label,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) String application,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) String machine,
            String message,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) String revision) {}

    private final Clock clock;
    private final Deque<Entry> entries = new ArrayDeque<>();

    /** The number of events of each kind. */
    private final Map<String, Integer> kinds = new HashMap<>();

    private long added;
    private long addedAtLastRevision;
    private Map<String, String> titles = Map.of();

    public EventLog(Clock clock) {
        this.clock = clock;
    }

    /** Adds an event with the current time. Every event gets a unique timestamp, which clients can use as a cursor. */
    public synchronized void add(ClusterEvent event) {
        append(now(), event);
        added++;
        if (!event.revision().isEmpty()) {
            addedAtLastRevision = added;
        }
    }

    /**
     * Sets the titles of the present applications, keyed by name. An event keeps the first title that it gets, so it can
     * still be found when its application is gone.
     */
    synchronized void setTitles(Map<String, String> present) {
        if (!present.equals(titles)) {
            titles = present;
            List<Entry> titled =
                    entries.stream().map(entry -> entry.withTitle(present)).toList();
            entries.clear();
            entries.addAll(titled);
            added++;
        }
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
        entries.addLast(entry.withTitle(titles));
        kinds.merge(entry.event().kind(), 1, Integer::sum);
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
        kinds.clear();
        return all;
    }

    private void evict() {
        String frequent =
                Collections.max(kinds.entrySet(), Map.Entry.comparingByValue()).getKey();
        Iterator<Entry> oldest = entries.iterator();
        while (!oldest.next().event().kind().equals(frequent)) {
            continue;
        }
        oldest.remove();
        kinds.merge(frequent, -1, Integer::sum);
    }

    /** Returns a counter that increases with each change to the log. */
    synchronized long added() {
        return added;
    }

    /** Returns whether a change that can be undone was logged after {@link #added} returned the given count. */
    synchronized boolean hasRevisionAfter(long count) {
        return addedAtLastRevision > count;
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

    /** Returns the events that match a query, oldest first. */
    synchronized ArrayNode since(EventQuery wanted) {
        var unused = now();
        List<Entry> found = withFormerTitles().stream()
                .filter(entry -> wanted.includes(entry.time) && wanted.isAbout(entry.event.target()))
                .toList();
        return Entries.write(
                found.stream().skip(Math.max(0, found.size() - wanted.limit())).map(Entry::toListed));
    }

    /** Returns the entries. One that was added after its application had gone gets the last title of that application. */
    private List<Entry> withFormerTitles() {
        Map<String, String> former = new HashMap<>();
        List<Entry> all = new ArrayList<>();
        for (Entry entry : entries) {
            ClusterEvent.Target target = entry.event.target();
            if (entry.event.kind().equals("application-gone")) {
                former.put(target.application(), target.label());
            } else if (entry.event.kind().equals("application-appeared")) {
                former.remove(target.application());
            }
            all.add(entry.withTitle(former));
        }
        return all;
    }

    synchronized void write(HistoryFile.Output out) throws IOException {
        for (Entry entry : entries) {
            if (out.beginEntry()) {
                ClusterEvent event = entry.event;
                for (String text : List.of(
                        entry.time.toString(),
                        event.severity().name(),
                        event.kind(),
                        Json.text(event.target()),
                        event.message(),
                        event.revision())) {
                    out.writeUTF(text);
                }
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
                            Json.read(in.readUTF(), ClusterEvent.Target.class),
                            in.readUTF(),
                            in.readUTF())));
        }
        all.addAll(takeAll());
        all.forEach(entry -> append(entry.time, entry.event));
    }
}
