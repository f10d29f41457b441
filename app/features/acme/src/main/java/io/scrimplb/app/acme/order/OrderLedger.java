package io.scrimplb.app.acme.order;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.scrimplb.io.Backoff;
import io.scrimplb.io.Json;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Records orders and failures, and computes when the next order for a host is allowed. The ledger is saved to disk and
 * shared by all load balancers, so that restarts and leader changes cannot exhaust the CA's rate limits. The caller
 * supplies time and randomness. Not thread-safe.
 */
final class OrderLedger {
    /**
     * Maximum number of new orders in three hours. Let's Encrypt allows 300 per account. The other {@value
     * Dispute#MAX_NEGATIVE} are for orders that fail as our own check predicted, so that these delay no other order.
     */
    static final int MAX_ORDERS = 250;

    /** How many of the {@link #MAX_ORDERS} are left for renewals. */
    static final int RESERVED_FOR_RENEWALS = 25;

    static final Duration ORDERS_COUNTED = Duration.ofHours(3);

    /**
     * Initial retry delay after a failure that counts toward the CA's rate limits. It doubles with each further
     * failure, up to a maximum.
     */
    private static final Duration AUTHORITY_PAUSE = Duration.ofMinutes(1);

    private static final Duration LONGEST_AUTHORITY_PAUSE = Duration.ofHours(3);

    /**
     * The longest plausible pause in certificate ordering, including an hour for jitter and clock skew. Longer pauses
     * come from a wrong clock and are ignored.
     */
    private static final Duration LONGEST_PAUSE_FOR_ALL = LONGEST_AUTHORITY_PAUSE.plusHours(1);

    /**
     * Initial retry delay after a failure that does not count toward the CA's rate limits, such as a DNS record that
     * points elsewhere. It is short, so that the certificate is ordered soon after the operator fixes the cause.
     */
    private static final Duration LOCAL_PAUSE = Duration.ofSeconds(15);

    private static final Duration LONGEST_LOCAL_PAUSE = Duration.ofMinutes(10);

    /**
     * Minimum pause between attempts when an operator requests a certificate. It keeps repeated requests for one host
     * from using up the order limit.
     */
    private static final Duration REQUESTED_PAUSE = Duration.ofMinutes(1);

    /**
     * The longest cooldown for a host after a successful order. The cooldown prevents endless orders if new
     * certificates are immediately due for renewal.
     */
    private static final Duration LONGEST_REST = Duration.ofDays(1);

    /** Each backoff is randomly extended by up to this fraction. */
    private static final double JITTER = 0.25;

    /** Timestamps further in the future than this are assumed to come from a wrong clock. */
    static final Duration FUTURE = Duration.ofDays(8);

    /** How long the order history of a host is kept once the host no longer needs a certificate. */
    private static final Duration REMEMBERED = Duration.ofDays(30);

    /**
     * Upper limit for failure counts, to prevent overflow. At one attempt every ten minutes, reaching it takes 19
     * years.
     */
    private static final int MAX_COUNT = 1_000_000;

    /**
     * The order history that is common to all hosts. Immutable.
     *
     * @param notBefore the end of the global pause in ordering, for example after a CA outage
     * @param streak the number of consecutive failures that affected all hosts
     * @param refusals the number of CA rejections in that streak
     * @param lostAccounts the {@link AcmeAccount#shortName IDs} of accounts that the CA no longer recognizes, oldest
     *     first. This list keeps peers from reintroducing them
     */
    @Json.EpochMillis
    @Json.EmptyIfMissing
    record AllHosts(
            @JsonProperty("all-not-before") Instant notBefore,
            @JsonProperty("all-streak") int streak,
            @JsonProperty("all-refusals") int refusals,
            List<String> lostAccounts) {
        /**
         * Maximum size of {@code lostAccounts}, the list of accounts that the CA no longer knows. A short list is
         * enough, because a CA forgets accounts only when it is reinstalled.
         */
        static final int MAX_LOST_ACCOUNTS = 16;

        private static final Pattern SHORT_NAME = Pattern.compile("[A-Za-z0-9_-]{1,32}");

        static final AllHosts NONE = new AllHosts(Instant.EPOCH, 0, 0, List.of());

        AllHosts {
            streak = clampCount(streak);
            refusals = clampCount(refusals);
            List<String> names = lostAccounts.stream()
                    .filter(name -> SHORT_NAME.matcher(name).matches())
                    .distinct()
                    .toList();
            lostAccounts = List.copyOf(names.subList(Math.max(0, names.size() - MAX_LOST_ACCOUNTS), names.size()));
        }

        AllHosts paused(OrderFailure.Kind kind, Instant until) {
            int refused = kind == OrderFailure.Kind.AUTHORITY ? refusals + 1 : refusals;
            return new AllHosts(until, streak + 1, refused, lostAccounts);
        }

        /**
         * Returns a copy with the failure counts reset, so that the next CA outage starts with the shortest retry
         * delay.
         */
        AllHosts recovered() {
            return streak == 0 ? this : new AllHosts(notBefore, 0, 0, lostAccounts);
        }

        AllHosts lost(String account) {
            List<String> more = new ArrayList<>(lostAccounts);
            more.remove(account);
            more.add(account);
            return new AllHosts(notBefore, streak, refusals, more);
        }

        /**
         * Merges this state with another load balancer's. If either has paused certificate orders, the result uses the
         * later end time.
         *
         * @param latest the latest plausible end of a pause. Any later time from the other load balancer is ignored
         */
        AllHosts merged(AllHosts other, Instant latest) {
            List<String> more = new ArrayList<>(lostAccounts);
            other.lostAccounts.stream()
                    .filter(name -> !lostAccounts.contains(name))
                    .forEach(more::add);
            boolean later = other.notBefore.isAfter(notBefore) && !other.notBefore.isAfter(latest);
            AllHosts paused = later ? other : this;
            // If our list is full, ignore the peer's entries. Otherwise, two load balancers could swap entries forever.
            return new AllHosts(
                    paused.notBefore,
                    paused.streak,
                    paused.refusals,
                    lostAccounts.size() >= MAX_LOST_ACCOUNTS ? lostAccounts : more);
        }
    }

    /**
     * All or part of the order history, in the form that is saved to disk and sent to peers. In JSON, times are
     * milliseconds since 1970.
     *
     * @param orders the times of recent orders, which count toward the CA's rate limit
     * @param wasted the times at which the CA refused recent orders that were placed against a negative check
     * @param hosts the history of each host, by host name
     */
    @Json.EpochMillis
    record Part(
            @JsonUnwrapped AllHosts all,
            List<Instant> orders,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Instant> wasted,

            @JsonProperty(value = "names", required = true) @Json.SkipInvalid
            Map<String, HostRecord> hosts) {
        /**
         * Parses order history from a file or a peer, skipping invalid host names and records. Its size is not checked
         * here; {@link OrderLedger#merge} limits it.
         */
        static Part fromJson(String json) {
            Part part = Json.read(json, Part.class);
            Map<String, HostRecord> hosts = new TreeMap<>(part.hosts());
            hosts.keySet().removeIf(host -> !WantedCertificates.isIssuable(host));
            return new Part(part.all(), part.orders(), part.wasted(), hosts);
        }
    }

    private final SortedMap<String, HostRecord> hosts = new TreeMap<>();
    private final TreeSet<Instant> orders = new TreeSet<>();
    private final TreeSet<Instant> wasted = new TreeSet<>();
    private AllHosts all = AllHosts.NONE;

    /** The end of a pause for all hosts that no longer holds. It stays in {@link #all}, or peers would send it again. */
    private Instant liftedPause = Instant.EPOCH;

    /** Clamps a failure count to the valid range, since it may come from a file or a peer. */
    static int clampCount(int count) {
        return Math.max(0, Math.min(MAX_COUNT, count));
    }

    /** Returns the entire ledger. */
    Part contents() {
        return part(hosts);
    }

    /** Returns the given host records together with the ledger's global data, for saving or sending. */
    Part part(Map<String, HostRecord> records) {
        return new Part(all, List.copyOf(orders), List.copyOf(wasted), new TreeMap<>(records));
    }

    HostRecord host(String host) {
        return hosts.getOrDefault(host, HostRecord.NEW);
    }

    /** Records that the CA no longer knows this account. */
    void lost(AcmeAccount account) {
        all = all.lost(account.shortName());
    }

    boolean isLost(AcmeAccount account) {
        return all.lostAccounts().contains(account.shortName());
    }

    /** Returns the earliest time for the next attempt to renew a host's certificate. The time may be in the past. */
    Instant nextAttempt(String host, Instant now) {
        return nextAttempt(host, true, now);
    }

    /**
     * Returns the earliest time for a host's next attempt. The time may be in the past.
     *
     * @param renewal whether the host has a certificate that has not expired
     */
    Instant nextAttempt(String host, boolean renewal, Instant now) {
        Instant byRecord = renewal ? host(host).nextAttempt() : host(host).nextAttemptWithoutCertificate(now);
        int maxOrders = renewal ? MAX_ORDERS : MAX_ORDERS - RESERVED_FOR_RENEWALS;
        Instant byHost = byRecord.isAfter(now.plus(FUTURE)) ? now : byRecord;
        // Apply the limit on new orders, unless the host has an unfinished order that will be resumed.
        Instant byOrders = host(host).order().isPresent() ? now : nextOrder(maxOrders, now);
        Instant at = byOrders.isAfter(byHost) ? byOrders : byHost;
        Instant forAll = pauseForAll(now);
        return forAll.isAfter(at) ? forAll : at;
    }

    /**
     * Returns the time until which orders for all hosts are paused. A time too far in the future must have come from a
     * wrong clock, and is treated as no pause.
     */
    private Instant pauseForAll(Instant now) {
        Instant end = all.notBefore();
        return end.equals(liftedPause) || end.isAfter(now.plus(LONGEST_PAUSE_FOR_ALL)) ? Instant.EPOCH : end;
    }

    /** Returns whether a host without a certificate has to wait, because too many orders were placed recently. */
    boolean isOutOfOrders(Instant now) {
        return nextOrder(MAX_ORDERS - RESERVED_FOR_RENEWALS, now).isAfter(now);
    }

    private Instant nextOrder(int maxOrders, Instant now) {
        forgetOrders(now);
        int limit = maxOrders + Math.min(wasted.size(), Dispute.MAX_NEGATIVE);
        if (orders.size() < limit) {
            return now;
        }
        return new ArrayList<>(orders).get(orders.size() - limit).plus(ORDERS_COUNTED);
    }

    /** Records that an order was placed with the CA. */
    void ordered(String host, String orderUrl, Instant now) {
        addDistinct(orders, now);
        hosts.put(host, host(host).ordered(orderUrl, now));
    }

    private static void addDistinct(Set<Instant> times, Instant now) {
        Instant at = now;
        while (!times.add(at)) {
            at = at.plusMillis(1);
        }
    }

    /**
     * Records that our own check has objected to a host's order.
     *
     * @param firstNegative the earliest time for an order against a negative check, if this is the first objection
     */
    void objected(String host, Instant firstNegative, Instant now) {
        if (host(host).dispute().isEmpty()) {
            hosts.put(host, host(host).withDispute(Dispute.opened(firstNegative), now));
        }
    }

    /**
     * Decides whether a host's order goes on despite an objection, and records it if so.
     *
     * @param renewal whether the host has a certificate that has not expired
     * @param underWay the number of running orders against a negative check
     */
    boolean tryToOverrule(String host, Objection objection, boolean renewal, int underWay, Instant now) {
        forgetOrders(now);
        Dispute dispute = dispute(host);
        if (!dispute.isDue(objection, now)
                || !host(host).hasFailureToSpare(now)
                || (objection.isNegative() && !dispute.isWithinAllowance(wasted.size() + underWay, renewal))) {
            return false;
        }
        Instant retry = now.plus(pause(OrderFailure.Kind.AUTHORITY, 0, dispute.orders(), 0));
        hosts.put(host, host(host).withDispute(dispute.ordered(retry), now));
        return true;
    }

    Dispute dispute(String host) {
        return host(host).dispute().orElse(Dispute.opened(Instant.EPOCH));
    }

    /**
     * Records that an order against an objection has failed. That does not delay the host's next check. After an
     * inconclusive check it counts as an ordinary order; against a negative check it delays no other host.
     *
     * @param chance a random number in [0, 1), used for jitter
     */
    void failedDespite(String host, Objection objection, OrderFailure failure, Instant now, double chance) {
        if (objection.isNegative() && failure.kind() == OrderFailure.Kind.AUTHORITY) {
            addDistinct(wasted, now);
        }
        Dispute dispute = dispute(host).failed(objection, failure, now);
        Instant nextCheck = now.plus(pause(OrderFailure.Kind.LOCAL, host(host).streak(), 0, chance));
        hosts.put(
                host,
                host(host)
                        .failed(
                                failure.withReason(dispute.explain(objection)),
                                true,
                                obey(failure, nextCheck, now),
                                now)
                        .withDispute(dispute, now));
    }

    /** Returns the time of the next attempt: the planned time, unless the CA has named a later one. */
    private static Instant obey(OrderFailure failure, Instant planned, Instant now) {
        Instant asked = failure.notBefore().filter(planned::isBefore).orElse(planned);
        Instant latest = now.plus(FUTURE);
        return asked.isAfter(latest) ? latest : asked;
    }

    /**
     * Records a failed order and schedules the next attempt.
     *
     * @param chance a random number in [0, 1), used for jitter
     */
    void failed(String host, OrderFailure failure, Instant now, double chance) {
        HostRecord before = host(host);
        Instant next = now.plus(pause(failure.kind(), before.streak(), before.refusals(), chance));
        if (failure.kind() == OrderFailure.Kind.LOCAL) {
            next = dispute(host).nextCheck(next, now);
        }
        hosts.put(host, before.failed(failure, false, obey(failure, next, now), now));
        if (!failure.isForAllHosts()) {
            all = all.recovered();
        } else if (!pauseForAll(now).isAfter(now)) {
            // This kind of failure affects every host, so pause all certificate orders. Follow the CA's Retry-After
            // only if it is shorter than our own backoff. A longer delay may be meant for just this host.
            Instant until = now.plus(pause(failure.kind(), all.streak(), all.refusals(), chance));
            Instant asked = failure.notBefore().orElse(until);
            all = all.paused(failure.kind(), asked.isBefore(until) && asked.isAfter(now) ? asked : until);
        }
    }

    /**
     * Records that a certificate was issued. Its renewal is blocked for one day or a tenth of the certificate's
     * lifetime, whichever is shorter.
     *
     * @param lifetime the new certificate's lifetime
     */
    void succeeded(String host, Duration lifetime, Instant now) {
        Duration tenth = lifetime.dividedBy(10);
        Duration rest = tenth.compareTo(LONGEST_REST) < 0 ? tenth : LONGEST_REST;
        hosts.put(host, host(host).succeeded(now.plus(rest), lifetime, now));
        all = all.recovered();
    }

    /**
     * Records the period in which the CA suggests renewing a host's certificate. If an operator has asked for immediate
     * renewal, that request takes precedence and the suggestion is ignored.
     */
    void suggested(String host, RenewalSchedule.Window window, Instant now) {
        if (host(host).window().filter(RenewalSchedule.Window::isRequested).isEmpty()) {
            hosts.put(host, host(host).suggested(window, now));
        }
    }

    /**
     * Records an operator's request for a new certificate. This shortens the host's backoff, but all of the CA's limits
     * still apply.
     */
    void requested(String host, Instant now) {
        hosts.put(host, host(host).requested(REQUESTED_PAUSE, now));
    }

    /**
     * Shortens the pauses after failures, because other settings may have removed their cause. The CA's limits still apply.
     *
     * @return the hosts whose records have changed
     */
    List<String> shortenPauses(Instant now) {
        if (all.refusals() == 0) {
            liftedPause = all.notBefore();
        }
        List<String> failed =
                hosts.keySet().stream().filter(host -> host(host).streak() > 0).toList();
        failed.forEach(host -> hosts.put(host, host(host).withShorterPause(REQUESTED_PAUSE, now)));
        return failed;
    }

    /**
     * Merges entries read from disk or received from a peer.
     *
     * @return whether the ledger changed
     */
    boolean merge(Part other, Instant now) {
        AllHosts together = all.merged(other.all(), now.plus(LONGEST_PAUSE_FOR_ALL));
        boolean changed = !together.equals(all);
        all = together;
        for (Map.Entry<String, HostRecord> entry : other.hosts().entrySet()) {
            HostRecord before = hosts.get(entry.getKey());
            if (before == null && hosts.size() >= WantedCertificates.MAX_HOSTS) {
                continue;
            }
            HostRecord after = before == null ? entry.getValue() : before.merged(entry.getValue());
            if (!after.equals(before) && !after.updated().isAfter(now.plus(FUTURE))) {
                hosts.put(entry.getKey(), after);
                changed = true;
            }
        }
        changed |= mergeTimes(orders, other.orders(), now);
        changed |= mergeTimes(wasted, other.wasted(), now);
        forgetOrders(now);
        return changed;
    }

    private static boolean mergeTimes(Set<Instant> times, List<Instant> others, Instant now) {
        boolean changed = false;
        for (Instant at : others) {
            if (!at.isAfter(now.plus(ORDERS_COUNTED)) && times.size() < 2 * MAX_ORDERS) {
                changed |= times.add(at);
            }
        }
        return changed;
    }

    /** Discards old orders, and old records of hosts that no longer need a certificate. */
    void prune(Set<String> wanted, Instant now) {
        forgetOrders(now);
        hosts.entrySet()
                .removeIf(entry -> !wanted.contains(entry.getKey())
                        && entry.getValue().updated().isBefore(now.minus(REMEMBERED)));
    }

    private void forgetOrders(Instant now) {
        orders.headSet(now.minus(ORDERS_COUNTED), true).clear();
        wasted.headSet(now.minus(ORDERS_COUNTED), true).clear();
    }

    /**
     * Returns the delay before retrying a failed order. The delay grows with {@code refusals} if the CA rejected the
     * order, and with {@code streak} otherwise.
     *
     * @param streak the number of previous consecutive failures
     * @param refusals the number of previous rejections by the CA
     */
    private static Duration pause(OrderFailure.Kind kind, int streak, int refusals, double chance) {
        boolean authority = kind == OrderFailure.Kind.AUTHORITY;
        Duration first = authority ? AUTHORITY_PAUSE : LOCAL_PAUSE;
        Duration longest = authority ? LONGEST_AUTHORITY_PAUSE : LONGEST_LOCAL_PAUSE;
        int before = authority ? refusals : streak;
        long millis = new Backoff(first, longest).after(before + 1).toMillis();
        return Duration.ofMillis(Math.round(millis * (1 + JITTER * chance)));
    }
}
