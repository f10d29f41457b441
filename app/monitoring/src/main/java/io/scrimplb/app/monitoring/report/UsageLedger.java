package io.scrimplb.app.monitoring.report;

import io.scrimplb.app.routing.registry.ApplicationStatus;
import io.scrimplb.app.routing.registry.EndpointStatus;
import io.scrimplb.app.routing.status.AdminStatus;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.telemetry.EndpointFact;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The requests, bytes and availability of every application in the last 30 days, as this load balancer has seen them. Durations are measured
 * with the steady clock; the time of day only says to which step they belong. Thread-safe.
 */
final class UsageLedger {
    /** The name of all traffic. Its availability is the mean of the applications. */
    static final String TOTAL = "";

    /** Most applications with an account, present and gone. One takes 0.7 kB while it is idle, and 2 kB if it is always busy. */
    static final int MAX_ACCOUNTS = 20_000;

    /** A small heap has fewer, but more than the applications that fit into it. */
    private static final int HEAP_BYTES_PER_ACCOUNT = 20_000;

    /** A process that has not looked for so long has served nobody either. */
    private static final long STALL_SECONDS = 60;

    private static final long MILLIS = 1_000;
    private static final long NANOS = 1_000_000_000;
    private static final long KEPT_SECONDS =
            Duration.ofDays(HistorySpan.MONTH.usageSteps()).toSeconds();
    private static final List<HistorySpan> SPANS = List.of(HistorySpan.values());

    /** The tenant of an application that has had requests before it was in a status. */
    private static final String UNKNOWN_TENANT = "?";

    /** These leave an endpoint in use if there is no other one. */
    private static final Set<EndpointFact> DOUBTS =
            Set.of(EndpointFact.UNCHECKED, EndpointFact.SUSPECTED, EndpointFact.LEAVING);

    /** Files have the ordinal. */
    private enum State {
        UP,
        DOWN,
        UNCOUNTED
    }

    private static final class Account {
        private final byte[][] series = new byte[SPANS.size()][];

        /** What the series lack of the present step. */
        private Usage open = Usage.NONE;

        private String tenant = UNKNOWN_TENANT;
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

    /** A moment in the shortest step to which the open usage belongs. Each longer step consists of whole shorter ones. */
    private long openMillis;

    /** When the availability was last counted; 0 for never. */
    private long observedMillis;

    private @Nullable Long observedNanos;

    /** Whether no other load balancer could serve the clients then. */
    private boolean alone;

    /** The time before this run that was counted as an outage. */
    private long outageFrom;

    private long outageTo;
    private long outageEndNanos;

    UsageLedger(int maxAccounts) {
        this.maxAccounts = maxAccounts;
    }

    static int maxAccounts(long heapBytes) {
        return (int) Math.min(MAX_ACCOUNTS, heapBytes / HEAP_BYTES_PER_ACCOUNT);
    }

    /** Adds traffic, by application and for {@link #TOTAL}. */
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
     * Counts the time since the last call for the availability.
     *
     * @param closed names of the applications in maintenance
     * @param nowNanos as {@link System#nanoTime()}
     */
    synchronized void observe(AdminStatus status, Predicate<String> closed, long nowMillis, long nowNanos) {
        moveTo(nowMillis);
        long seconds = elapse(nowMillis, nowNanos);
        Set<Account> present = Collections.newSetFromMap(
                new IdentityHashMap<>(status.applications().size()));
        for (ApplicationStatus application : status.applications()) {
            Account account = account(application.name());
            account.tenant = application.tenant();
            account.state = closed.test(application.name())
                    ? State.UNCOUNTED
                    : isAvailable(application) ? State.UP : State.DOWN;
            account.absentSeconds = 0;
            present.add(account);
        }
        Account total = account(TOTAL);
        total.tenant = "";
        Usage up = Usage.time(seconds, 0);
        Usage down = Usage.time(0, seconds);
        for (Account account : accounts.values()) {
            if (account != total && !present.contains(account)) {
                account.absentSeconds += seconds;
                // One that had lost its endpoints before it was forgotten is still down. Others were removed on
                // purpose.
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
        alone = status.members().stream().noneMatch(member -> member.role() == Role.LOAD_BALANCER && !member.self());
    }

    private static boolean isAvailable(ApplicationStatus application) {
        for (EndpointStatus endpoint : application.endpoints()) {
            if (endpoint.serves() || DOUBTS.containsAll(endpoint.facts().keySet())) {
                return !application.routes().isEmpty();
            }
        }
        return false;
    }

    /** The seconds for which this process has served since the last observation. Counts the other time as an outage. */
    private long elapse(long nowMillis, long nowNanos) {
        Long before = observedNanos;
        long seconds = before == null ? 0 : Math.round((double) (nowNanos - before) / NANOS);
        observedNanos = before == null ? nowNanos : before + seconds * NANOS;
        if (before == null && alone && nowMillis - observedMillis < KEPT_SECONDS * MILLIS) {
            outageFrom = observedMillis;
            outageTo = nowMillis;
            outageEndNanos = nowNanos;
            outage(outageFrom, outageTo, 1);
        } else if (outageTo > Math.max(outageFrom, nowMillis + STALL_SECONDS * MILLIS)) {
            // The clock was ahead at the start, so the outage was shorter.
            long end = Math.max(outageFrom, nowMillis - TimeUnit.NANOSECONDS.toMillis(nowNanos - outageEndNanos));
            outage(end, outageTo, -1);
            outageTo = end;
        } else if (seconds > STALL_SECONDS && alone) {
            outage(nowMillis - seconds * MILLIS, nowMillis, 1);
        }
        observedMillis = nowMillis;
        return seconds > STALL_SECONDS ? 0 : seconds;
    }

    /** @param sign -1 takes an outage back */
    private void outage(long fromMillis, long toMillis, int sign) {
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

    /** The process before this one has served the clients until now, so there was no outage. */
    synchronized void takesOver() {
        alone = false;
    }

    private void evict() {
        if (accounts.size() > maxAccounts) {
            byImportance().stream().skip(maxAccounts).forEach(accounts::remove);
        }
    }

    /** The operator's come first, then those that exist, then those of the tenants with the fewest accounts. */
    private List<String> byImportance() {
        Map<String, Integer> counts = new HashMap<>();
        accounts.values().forEach(account -> counts.merge(account.tenant, 1, Integer::sum));
        Comparator<Account> order = Comparator.comparing((Account account) -> !account.tenant.isEmpty())
                .thenComparing(account -> account.absentSeconds > 0)
                .thenComparingInt(account -> counts.getOrDefault(account.tenant, 0))
                .thenComparingLong(account -> account.absentSeconds);
        return accounts.entrySet().stream()
                .sorted(Comparator.comparing((Map.Entry<String, Account> entry) ->
                                !entry.getKey().equals(TOTAL))
                        .thenComparing(Map.Entry::getValue, order))
                .map(Map.Entry::getKey)
                .toList();
    }

    synchronized boolean isOfOperator(String application) {
        Account account = accounts.get(application);
        return account != null && account.tenant.isEmpty();
    }

    /** The steps of a span up to now, the oldest first. Null for those of which nothing is known. */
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

    /** When the application last had a request, in milliseconds since the epoch; 0 for never. */
    synchronized long lastRequestMillis(String application) {
        Account account = accounts.get(application);
        return account == null ? 0 : account.requestMillis;
    }

    /** Writes the days of all accounts before the shorter steps, and important accounts first, until the file is full. */
    synchronized void write(HistoryFile.Output out) throws IOException {
        accounts.values().forEach(this::settle);
        out.writeLong(observedMillis);
        out.writeBoolean(alone);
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
                    out.writeUTF(account.tenant);
                    out.writeByte(account.state.ordinal());
                    out.writeInt((int) account.absentSeconds);
                    out.writeLong(account.requestMillis);
                }
                out.writeShort(account.series[span].length);
                out.write(account.series[span]);
            }
        }
    }

    /** Reads what {@link #write} wrote, in place of what it has. Changes nothing if that fails. */
    synchronized void read(HistoryFile.Input in) throws IOException {
        long savedMillis = in.readLong();
        boolean wasAlone = in.readBoolean();
        Map<String, Account> saved = new HashMap<>();
        while (in.hasEntry()) {
            Account account = saved.computeIfAbsent(in.readUTF(), first -> new Account());
            int span = in.readByte();
            if (span == HistorySpan.MONTH.ordinal()) {
                account.tenant = in.readUTF().intern();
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
}
