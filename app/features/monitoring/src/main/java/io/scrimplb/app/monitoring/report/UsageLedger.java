package io.scrimplb.app.monitoring.report;

import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.proxy.telemetry.EndpointFact;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Records the requests, bytes, uptime and downtime of every application over the last 30 days, as seen by this load
 * balancer. Thread-safe.
 *
 * <p>The figures are kept per time step, such as an hour or a day. The wall clock selects the step. Uptime is measured
 * with the monotonic clock, so that changing the system time does not distort it.
 */
final class UsageLedger {
    /** The name of the account that covers all applications. It holds their total traffic and mean availability. */
    static final String TOTAL = "";

    /**
     * Maximum number of applications whose usage is recorded, including removed applications. Each takes 0.7 kB when
     * idle and 2 kB when always busy.
     */
    static final int MAX_ACCOUNTS = 20_000;

    /**
     * Scales the number of tracked applications to the heap size; for example, 100 MB allows 5,000. A heap of that size
     * cannot serve more applications anyway.
     */
    private static final int HEAP_BYTES_PER_ACCOUNT = 20_000;

    /**
     * The longest gap between two updates that still counts as uptime. A longer gap means that the process was frozen.
     */
    private static final long STALL_SECONDS = 60;

    private static final long MILLIS = 1_000;
    private static final long NANOS = 1_000_000_000;
    private static final long KEPT_SECONDS =
            Duration.ofDays(HistorySpan.MONTH.usageSteps()).toSeconds();
    private static final List<HistorySpan> SPANS = List.of(HistorySpan.values());

    /**
     * States that make an endpoint a last resort: it receives requests only if no better endpoint is available. Since
     * it can still serve them, its application counts as up.
     */
    private static final Set<EndpointFact> INCONCLUSIVE_FACTS =
            Set.of(EndpointFact.UNCHECKED, EndpointFact.SUSPECTED, EndpointFact.LEAVING);

    /** An application's availability state. Do not reorder the constants, because files store their ordinals. */
    private enum State {
        UP,
        DOWN,
        UNCOUNTED
    }

    private static final class Account {
        private final byte[][] series = new byte[SPANS.size()][];

        /**
         * Recent usage that has not been added to {@code series} yet. Collecting it here avoids unpacking and repacking
         * the series for every sample.
         */
        private Usage open = Usage.NONE;

        private State state = State.UNCOUNTED;
        private long absentSeconds;
        private long requestMillis;

        Account() {
            Arrays.fill(series, UsageSeries.EMPTY);
        }
    }

    private final int maxAccounts;
    private final UsageSeries unpacked = new UsageSeries();
    private Map<String, Account> accounts = new HashMap<>();

    /**
     * The time under which the pending usage in {@code Account.open} will be recorded in the history, in epoch
     * milliseconds.
     */
    private long openMillis;

    /** When uptime and downtime were last updated, in milliseconds since the epoch; 0 for never. */
    private long observedMillis;

    private @Nullable Long observedNanos;

    /**
     * Whether this load balancer had no peers at the last uptime update. Without peers, an outage of this load balancer
     * counts as downtime for the applications.
     */
    private boolean alone;

    /**
     * When the downtime caused by our last restart began, in epoch milliseconds. We keep this to correct the downtime
     * if the system clock turns out to have been ahead.
     */
    private long outageFrom;

    private long outageTo;
    private long outageEndNanos;

    private boolean hasUnsavedOutage;

    UsageLedger(int maxAccounts) {
        this.maxAccounts = maxAccounts;
    }

    static int maxAccounts(long heapBytes) {
        return (int) Math.min(MAX_ACCOUNTS, heapBytes / HEAP_BYTES_PER_ACCOUNT);
    }

    /**
     * Records traffic.
     *
     * @param served the usage by application name. The overall usage has the key {@link #TOTAL}
     */
    synchronized void add(Map<String, Usage> served, long nowMillis) {
        moveTo(nowMillis);
        served.forEach((name, usage) -> {
            Account account = account(name);
            account.open = account.open.plus(usage);
            account.requestMillis = usage.requests() > 0 ? nowMillis : account.requestMillis;
        });
        evict();
    }

    private Account account(String name) {
        return accounts.computeIfAbsent(name, first -> new Account());
    }

    private void moveTo(long nowMillis) {
        if (HistorySpan.QUARTER.usageStepAt(nowMillis) != HistorySpan.QUARTER.usageStepAt(openMillis)) {
            accounts.values().forEach(this::settle);
            openMillis = nowMillis;
        }
    }

    private void settle(Account account) {
        if (!account.open.equals(Usage.NONE)) {
            for (HistorySpan span : SPANS) {
                account.series[span.ordinal()] = unpacked.unpack(account.series[span.ordinal()])
                        .advance(span.usageStepAt(openMillis), account.open, span.usageSteps())
                        .pack();
            }
            account.open = Usage.NONE;
        }
    }

    /**
     * Adds the time since the last call to each application's uptime or downtime.
     *
     * @param closed tests whether an application is in maintenance
     * @param nowNanos the current {@link System#nanoTime()}
     */
    synchronized void observe(Status status, Predicate<String> closed, long nowMillis, long nowNanos) {
        moveTo(nowMillis);
        long seconds = elapse(nowMillis, nowNanos);
        Set<String> slow = status.slowApplications();
        Set<Account> present = Collections.newSetFromMap(
                new IdentityHashMap<>(status.applications().size()));
        for (ApplicationStatus application : status.applications()) {
            // The address of a new application may still be looked up, and it did not exist for most of the interval.
            boolean isArriving = seconds > 0
                    && !accounts.containsKey(application.name())
                    && application.endpoints().isEmpty();
            Account account = account(application.name());
            account.state = isArriving || closed.test(application.name())
                    ? State.UNCOUNTED
                    : isAvailable(application) && !slow.contains(application.name()) ? State.UP : State.DOWN;
            account.absentSeconds = 0;
            present.add(account);
        }
        Account total = account(TOTAL);
        Usage up = Usage.time(seconds, 0);
        Usage down = Usage.time(0, seconds);
        for (Account account : accounts.values()) {
            if (account != total && !present.contains(account)) {
                account.absentSeconds += seconds;
                // The application is missing from the current status. If it was down when last seen, assume that the
                // outage continues. If it was up, assume that it was removed on purpose, and count neither uptime nor
                // downtime.
                account.state = account.state == State.DOWN ? State.DOWN : State.UNCOUNTED;
            }
            if (account.state != State.UNCOUNTED) {
                Usage time = account.state == State.UP ? up : down;
                account.open = account.open.plus(time);
                total.open = account.absentSeconds == 0 ? total.open.plus(time) : total.open;
            }
        }
        accounts.values().removeIf(account -> account.absentSeconds > KEPT_SECONDS);
        evict();
        alone = status.members().stream().noneMatch(member -> member.isJoinedLoadBalancer() && !member.self());
    }

    private static boolean isAvailable(ApplicationStatus application) {
        for (EndpointStatus endpoint : application.endpoints()) {
            if (endpoint.serves()
                    || INCONCLUSIVE_FACTS.containsAll(endpoint.facts().keySet())) {
                return !application.routes().isEmpty();
            }
        }
        return false;
    }

    /**
     * Returns the seconds since the previous call, or 0 if the process was restarted or frozen in between. Such an
     * interruption is recorded as downtime, unless another load balancer was there to serve clients.
     */
    private long elapse(long nowMillis, long nowNanos) {
        Long before = observedNanos;
        long seconds = before == null ? 0 : Math.round((double) (nowNanos - before) / NANOS);
        observedNanos = before == null ? nowNanos : before + seconds * NANOS;
        if (before == null && alone && nowMillis - observedMillis < KEPT_SECONDS * MILLIS) {
            outageFrom = observedMillis;
            outageTo = nowMillis;
            outageEndNanos = nowNanos;
            addOutage(outageFrom, outageTo, 1);
        } else if (outageTo > Math.max(outageFrom, nowMillis + STALL_SECONDS * MILLIS)) {
            // The clock was fast at startup and has since been corrected. Subtract the excess downtime that was
            // recorded for the restart.
            long end = Math.max(outageFrom, nowMillis - TimeUnit.NANOSECONDS.toMillis(nowNanos - outageEndNanos));
            addOutage(end, outageTo, -1);
            outageTo = end;
        } else if (seconds > STALL_SECONDS && alone) {
            addOutage(nowMillis - seconds * MILLIS, nowMillis, 1);
        }
        observedMillis = nowMillis;
        return seconds > STALL_SECONDS ? 0 : seconds;
    }

    /**
     * Adds an outage of this load balancer to the downtime of its applications.
     *
     * @param sign 1 to add the downtime, or -1 to undo an earlier addition
     */
    private void addOutage(long fromMillis, long toMillis, int sign) {
        hasUnsavedOutage = true;
        int affected = 0;
        for (Account account : accounts.values()) {
            if (account.state != State.UNCOUNTED) {
                addDowntime(account, fromMillis, toMillis, sign);
                affected += account.absentSeconds == 0 ? 1 : 0;
            }
        }
        addDowntime(account(TOTAL), fromMillis, toMillis, sign * affected);
    }

    private void addDowntime(Account account, long fromMillis, long toMillis, int factor) {
        for (HistorySpan span : SPANS) {
            unpacked.unpack(account.series[span.ordinal()]);
            long last = span.usageStepAt(toMillis);
            for (long step = Math.max(span.usageStepAt(fromMillis), last - span.usageSteps() + 1);
                    step <= last;
                    step++) {
                long seconds = Math.min(toMillis, (step + 1) * span.usageStepMillis()) / MILLIS
                        - Math.max(fromMillis, step * span.usageStepMillis()) / MILLIS;
                if (seconds > 0) {
                    unpacked.add(step, Usage.time(0, factor * seconds));
                }
            }
            account.series[span.ordinal()] = unpacked.pack();
        }
    }

    /** Returns when uptime was last updated, by this process or by the one whose files were read. */
    synchronized Optional<Instant> lastObserved() {
        return Optional.of(observedMillis).filter(millis -> millis > 0).map(Instant::ofEpochMilli);
    }

    /** Records that this process started through a handover, so the restart caused no downtime. */
    synchronized void markHandover() {
        alone = false;
    }

    private void evict() {
        if (accounts.size() > maxAccounts) {
            byImportance().stream().skip(maxAccounts).forEach(accounts::remove);
        }
    }

    /**
     * Returns the application names, most important first. When space runs out, the least important applications lose
     * their usage records. These are the ones that were removed longest ago.
     */
    private List<String> byImportance() {
        Comparator<Account> order = Comparator.comparingLong(account -> account.absentSeconds);
        return accounts.entrySet().stream()
                .sorted(Comparator.comparing((Map.Entry<String, Account> entry) ->
                                !entry.getKey().equals(TOTAL))
                        .thenComparing(Map.Entry::getValue, order))
                .map(Map.Entry::getKey)
                .toList();
    }

    /**
     * Returns an application's recent usage, with one element per time interval (such as an hour or a day), oldest
     * first. An element is null if the interval has no data.
     */
    synchronized List<@Nullable Usage> read(String name, HistorySpan span, long nowMillis) {
        Account account = accounts.get(name);
        unpacked.unpack(account == null ? UsageSeries.EMPTY : account.series[span.ordinal()]);
        if (account != null && !account.open.equals(Usage.NONE)) {
            unpacked.add(span.usageStepAt(openMillis), account.open);
        }
        List<@Nullable Usage> steps = new ArrayList<>();
        for (int back = span.usageSteps() - 1; back >= 0; back--) {
            steps.add(unpacked.at(span.usageStepAt(nowMillis) - back));
        }
        return steps;
    }

    /** Returns the time of the application's last request in milliseconds since the epoch, or 0 if it has had none. */
    synchronized long lastRequestMillis(String application) {
        Account account = accounts.get(application);
        return account == null ? 0 : account.requestMillis;
    }

    /**
     * Writes usage records until the file is full, most valuable first. All daily figures come before finer-grained
     * figures, and important applications before the others.
     */
    synchronized void write(HistoryFile.Output out) throws IOException {
        accounts.values().forEach(this::settle);
        hasUnsavedOutage = false;
        writeHeartbeat(out);
        List<String> names = byImportance();
        for (int span = SPANS.size() - 1; span >= 0; span--) {
            for (String name : names) {
                if (!out.beginEntry()) {
                    return;
                }
                Account account = account(name);
                out.writeUTF(name);
                out.writeByte(span);
                if (span == HistorySpan.MONTH.ordinal()) {
                    out.writeByte(account.state.ordinal());
                    out.writeInt((int) account.absentSeconds);
                    out.writeLong(account.requestMillis);
                }
                out.writeShort(account.series[span].length);
                out.write(account.series[span]);
            }
        }
    }

    /** Replaces the current state with the data saved by {@link #write}. The state is unchanged if reading fails. */
    synchronized void read(HistoryFile.Input in) throws IOException {
        long savedMillis = in.readLong();
        boolean wasAlone = in.readBoolean();
        Map<String, Account> saved = new HashMap<>();
        while (in.hasEntry()) {
            Account account = saved.computeIfAbsent(in.readUTF(), first -> new Account());
            int span = in.readByte();
            if (span == HistorySpan.MONTH.ordinal()) {
                account.state = State.values()[in.readByte()];
                account.absentSeconds = in.readInt();
                account.requestMillis = in.readLong();
            }
            account.series[span] =
                    unpacked.unpack(in.readNBytes(in.readUnsignedShort())).pack();
        }
        accounts = saved;
        observedMillis = savedMillis;
        alone = wasAlone;
        evict();
    }

    /** Returns whether an outage of this load balancer has been recorded since the last {@link #write}. */
    synchronized boolean hasUnsavedOutage() {
        return hasUnsavedOutage;
    }

    /** Writes when this load balancer was last serving clients, and whether it had peers at that time. */
    synchronized void writeHeartbeat(HistoryFile.Output out) throws IOException {
        out.writeLong(observedMillis);
        out.writeBoolean(alone);
    }

    /** Applies a heartbeat that is newer than the saved usage. The time in between is neither uptime nor downtime. */
    synchronized void readHeartbeat(HistoryFile.Input in) throws IOException {
        long millis = in.readLong();
        if (millis > observedMillis) {
            observedMillis = millis;
            alone = in.readBoolean();
        }
    }
}
