package io.scrimplb.app.monitoring.report;

import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.io.IoErrorText;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Persists usage, charts and events across restarts. Thread-safe.
 *
 * <p>During a process handover, the old process keeps serving clients after it has saved the history. It writes this
 * additional usage to a separate file on exit. The new process imports and deletes that file.
 */
public final class SavedHistory {
    /** Interval between saves. Large files are saved less often. A crash loses the history since the last save. */
    static final Duration PAUSE = Duration.ofMinutes(3);

    /** Minimum interval between saves of the event log. */
    private static final Duration EVENT_PAUSE = Duration.ofMinutes(1);

    /** Minimum interval between heartbeats. After a crash, the downtime is counted from the last heartbeat. */
    private static final Duration HEARTBEAT_PAUSE = Duration.ofSeconds(15);

    private static final String REMAINDERS = "history-remainders";
    private static final String REMAINDER = ".usage";
    private static final Logger log = LoggerFactory.getLogger(SavedHistory.class);

    private enum State {
        CLOSED,
        OPEN,
        /** The files belong to the process that replaces this one. */
        RELEASED
    }

    private final TrafficHistory history;
    private final EventLog events;
    private final boolean replacing;
    private final Worker writer;
    private final HistoryFile usageFile;
    private final HistoryFile chartFile;
    private final HistoryFile eventFile;
    private final HistoryFile heartbeatFile;
    private final StateDirectory remainders;
    private long savedEvents;
    private State state = State.CLOSED;
    private boolean sampled;
    private Optional<Instant> lastRunning = Optional.empty();

    /**
     * @param replacing whether this process is taking over from a running process, in which case the restart does not
     *     count as downtime
     * @param writer tells the time, and writes the additional usage after a handover
     */
    public SavedHistory(SavedStates files, TrafficHistory history, EventLog events, boolean replacing, Worker writer) {
        this.writer = writer;
        this.history = history;
        this.events = events;
        this.replacing = replacing;
        List<SavedState> parts = files.files(
                List.of("history-usage", "history-charts", "history-events", "history-heartbeat"),
                "after a restart, the history and the events will be lost");
        long now = writer.nanoTime();
        this.usageFile = new HistoryFile(parts.get(0), history.ledger()::write, PAUSE, now + PAUSE.toNanos());
        this.chartFile = new HistoryFile(parts.get(1), history::write, PAUSE, now + PAUSE.toNanos());
        this.eventFile = new HistoryFile(parts.get(2), events::write, EVENT_PAUSE, now);
        this.heartbeatFile = new HistoryFile(parts.get(3), history.ledger()::writeHeartbeat, HEARTBEAT_PAUSE, now);
        this.remainders = new StateDirectory(files.path(REMAINDERS));
    }

    synchronized void load() {
        usageFile.load(history.ledger()::read);
        heartbeatFile.load(history.ledger()::readHeartbeat);
        chartFile.load(history::read);
        eventFile.load(events::read);
        if (replacing) {
            history.ledger().markHandover();
        } else {
            lastRunning = history.ledger().lastObserved();
        }
        state = State.OPEN;
    }

    /** Returns about how long ago the previous process stopped or crashed, unless this one has replaced it. */
    synchronized Optional<Duration> timeSincePreviousRun() {
        return lastRunning
                .map(time -> Duration.between(time, history.clock().instant()))
                .filter(time -> !time.isNegative());
    }

    /** Saves the files that are due. Call this after each sample. */
    synchronized void saveIfDue(long nowNanos) {
        if (state != State.OPEN) {
            return;
        }
        sampled = true;
        // Save an outage before the heartbeat moves past it, or a second crash would erase it.
        if (takeRemainders() || usageFile.isDue(nowNanos) || history.ledger().hasUnsavedOutage()) {
            usageFile.save(nowNanos);
        }
        if (heartbeatFile.isDue(nowNanos)) {
            heartbeatFile.save(nowNanos);
        }
        if (chartFile.isDue(nowNanos)) {
            chartFile.save(nowNanos);
        }
        if (eventFile.isDue(nowNanos)) {
            saveEvents(nowNanos);
        }
    }

    /** Saves the events at once if one of them is the way to undo a change. Call this every second. */
    synchronized void saveChanges(long nowNanos) {
        if (state == State.OPEN && events.hasRevisionAfter(savedEvents)) {
            saveEvents(nowNanos);
        }
    }

    private void saveEvents(long nowNanos) {
        long added = events.added();
        if (added != savedEvents) {
            savedEvents = added;
            eventFile.save(nowNanos);
        }
    }

    /**
     * Saves the history so that the process that replaces this one can load it. Traffic sampling must already have
     * stopped.
     */
    synchronized void release() {
        if (state == State.OPEN) {
            saveAll();
            state = State.RELEASED;
        }
    }

    private void saveAll() {
        state = State.CLOSED;
        long now = writer.nanoTime();
        Map<String, Usage> served = history.takeServed();
        // If this process recorded nothing, for example because it failed during startup, leave the usage and chart
        // files as they are.
        if (sampled || !served.isEmpty() || events.added() > 0) {
            history.add(served);
            usageFile.save(now);
            chartFile.save(now);
        }
        saveEvents(now);
    }

    /** Saves the remaining history. Call this after the last client has disconnected. */
    synchronized void close() {
        if (state == State.OPEN) {
            saveAll();
        } else if (state == State.RELEASED) {
            state = State.CLOSED;
            leaveRemainder(history.takeServed());
        }
    }

    private void leaveRemainder(Map<String, Usage> served) {
        if (served.isEmpty()) {
            return;
        }
        String text = HistoryFile.encode(out -> {
            for (Map.Entry<String, Usage> entry : served.entrySet()) {
                if (out.beginEntry()) {
                    out.writeUTF(entry.getKey());
                    for (long number : entry.getValue().toArray()) {
                        out.writeLong(number);
                    }
                }
            }
        });
        // Write on another thread, so that a hung disk cannot prevent the process from exiting.
        writer.execute(() -> {
            try {
                remainders.write(Long.toHexString(ThreadLocalRandom.current().nextLong()) + REMAINDER, text);
            } catch (IOException e) {
                log.warn(
                        "the most recent requests will be missing from the history, because {}"
                                + " cannot be written: {}",
                        remainders.path(),
                        IoErrorText.text(e));
            }
        });
        writer.close(Duration.ofSeconds(10));
    }

    /**
     * Imports the final traffic counts of earlier processes. After a handover, the old process writes these counts to a
     * file when it exits. Each file is deleted before its counts are added, to avoid double counting.
     *
     * @return whether any file was imported
     */
    private boolean takeRemainders() {
        String[] names = remainders.path().toFile().list((directory, name) -> name.endsWith(REMAINDER));
        boolean taken = false;
        for (String name : names == null ? new String[0] : names) {
            try {
                String text = remainders.read(name).orElse("");
                remainders.delete(name);
                HistoryFile.decode(text, this::addRemainder);
                taken = true;
            } catch (IOException | IllegalArgumentException e) {
                log.debug("{} in {} is ignored: {}", name, remainders.path(), e.toString());
            }
        }
        return taken;
    }

    private void addRemainder(HistoryFile.Input in) throws IOException {
        Map<String, Usage> served = new HashMap<>();
        long[] numbers = new long[Usage.FIELDS];
        while (in.hasEntry()) {
            String name = in.readUTF();
            for (int i = 0; i < numbers.length; i++) {
                numbers[i] = in.readLong();
            }
            served.put(name, Usage.of(numbers, 0));
        }
        history.add(served);
    }
}
