package io.scrimplb.app.acme.order;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.seed.io.Backoff;
import io.scrimplb.seed.io.JsonBinding;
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
 * Remembers orders and failures, and derives from them when a host may be ordered for again. It is kept on disk and is
 * the same on all load balancers, so that neither a restart nor a new leader uses up the authority's limits. Not
 * thread-safe; the time and randomness come from the caller.
 */
final class OrderLedger {
    /**
     * Let's Encrypt allows an account 300 new orders in three hours. The rest is left for other uses of the account.
     */
    static final int MAX_ORDERS = 250;

    static final Duration ORDERS_COUNTED = Duration.ofHours(3);

    /** Pause after the first failure that the authority counts. It doubles with each further one, up to the longest. */
    private static final Duration AUTHORITY_PAUSE = Duration.ofMinutes(1);

    private static final Duration LONGEST_AUTHORITY_PAUSE = Duration.ofHours(3);

    /** The longest pause for all hosts, with its random part and some difference between clocks. */
    private static final Duration LONGEST_PAUSE_FOR_ALL = LONGEST_AUTHORITY_PAUSE.plusHours(1);

    /** Pause after a failure that costs the authority nothing. Short, since somebody may be fixing DNS right now. */
    private static final Duration LOCAL_PAUSE = Duration.ofSeconds(15);

    private static final Duration LONGEST_LOCAL_PAUSE = Duration.ofMinutes(10);

    /**
     * Pause after a failure if an operator wants the next attempt. So one host cannot use up {@link #MAX_ORDERS}, however
     * often somebody asks.
     */
    private static final Duration REQUESTED_PAUSE = Duration.ofMinutes(1);

    /**
     * Longest rest after a success. It ends loops with an authority whose new certificates are no better than the old
     * ones.
     */
    private static final Duration LONGEST_REST = Duration.ofDays(1);

    /** A pause is up to this part longer, at random. */
    private static final double JITTER = 0.25;

    /** A time further in the future comes from a wrong clock. */
    static final Duration FUTURE = Duration.ofDays(8);

    /** A host that is no longer wanted is forgotten after this time. */
    private static final Duration REMEMBERED = Duration.ofDays(30);

    /** Keeps the counts of failures from overflowing. With one attempt in ten minutes, it is reached after 19 years. */
    private static final int MAX_COUNT = 1_000_000;

    /**
     * Ledger entries that apply to all hosts. Immutable.
     *
     * @param notBefore earliest time of the next order, because the authority cannot be reached or refuses all orders
     * @param streak failures of this kind in succession
     * @param refusals how many of these came from the authority
     * @param lostAccounts {@link AcmeAccount#shortName short names} of accounts that the authority no longer knows, the
     *     latest last. They keep other load balancers from bringing such an account back
     */
    record AllHosts(
            @JsonProperty("all-not-before") Instant notBefore,
            @JsonProperty("all-streak") int streak,
            @JsonProperty("all-refusals") int refusals,
            List<String> lostAccounts) {
        /** An authority only forgets its accounts when it is set up anew. */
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

        /** The authority dealt with a single host again, so the next pause for all starts short. */
        AllHosts recovered() {
            return streak == 0 ? this : new AllHosts(notBefore, 0, 0, lostAccounts);
        }

        AllHosts lost(String account) {
            List<String> more = new ArrayList<>(lostAccounts);
            more.remove(account);
            more.add(account);
            return new AllHosts(notBefore, streak, refusals, more);
        }

        /** Joins the entries of two load balancers: the longer pause, and the lost accounts of both. */
        AllHosts merged(AllHosts other, Instant latest) {
            List<String> more = new ArrayList<>(lostAccounts);
            other.lostAccounts.stream()
                    .filter(name -> !lostAccounts.contains(name))
                    .forEach(more::add);
            boolean later = other.notBefore.isAfter(notBefore) && !other.notBefore.isAfter(latest);
            AllHosts paused = later ? other : this;
            // A full list stays as it is. Otherwise two load balancers would send each other changes for ever.
            return new AllHosts(
                    paused.notBefore,
                    paused.streak,
                    paused.refusals,
                    lostAccounts.size() >= MAX_LOST_ACCOUNTS ? lostAccounts : more);
        }
    }

    /**
     * A ledger, or a part of one, as it is stored and sent. In JSON, times are milliseconds since 1970.
     *
     * @param orders when orders were made
     * @param hosts records by host name
     */
    record Part(
            @JsonUnwrapped AllHosts all,
            List<Instant> orders,
            @JsonProperty("names") @JsonBinding.SkipInvalid Map<String, HostRecord> hosts) {
        private static final JsonBinding BINDING = JsonBinding.STANDARD
                .withZeroForAbsent()
                .with(Instant.class, Long.class, Instant::toEpochMilli, Instant::ofEpochMilli);

        JsonNode toJson() {
            return BINDING.toTree(this);
        }

        /** Leaves out invalid host names and records. {@link OrderLedger#merge} limits the number of hosts and orders. */
        static Part fromJson(JsonNode json) {
            Part part = BINDING.fromTree(json, Part.class);
            Map<String, HostRecord> hosts = new TreeMap<>(part.hosts());
            hosts.keySet().removeIf(host -> !WantedCertificates.isIssuable(host));
            return new Part(part.all(), part.orders(), hosts);
        }
    }

    private final SortedMap<String, HostRecord> hosts = new TreeMap<>();
    private final TreeSet<Instant> orders = new TreeSet<>();
    private AllHosts all = AllHosts.NONE;

    /** Limits a number of failures, which may come from a file or from another load balancer. */
    static int clampCount(int count) {
        return Math.max(0, Math.min(MAX_COUNT, count));
    }

    /** The whole ledger. */
    Part contents() {
        return part(hosts);
    }

    /** These records, with everything that applies to all hosts. */
    Part part(Map<String, HostRecord> records) {
        return new Part(all, List.copyOf(orders), new TreeMap<>(records));
    }

    HostRecord host(String host) {
        return hosts.getOrDefault(host, HostRecord.NEW);
    }

    /** The authority no longer knows this account. */
    void lost(AcmeAccount account) {
        all = all.lost(account.shortName());
    }

    boolean isLost(AcmeAccount account) {
        return all.lostAccounts().contains(account.shortName());
    }

    /** The earliest time of the next order for a host; {@code now} or earlier if it may be ordered for at once. */
    Instant nextAttempt(String host, Instant now) {
        Instant byHost = host(host).nextAttempt();
        if (byHost.isAfter(now.plus(FUTURE))) {
            byHost = now;
        }
        // Resuming an order does not count as a new one.
        Instant byOrders = host(host).order().isPresent() ? now : nextOrder(now);
        Instant at = byOrders.isAfter(byHost) ? byOrders : byHost;
        Instant forAll = pauseForAll(now);
        return forAll.isAfter(at) ? forAll : at;
    }

    /** When the pause for all hosts ends. One that ends later than any can was made while the clock was wrong. */
    private Instant pauseForAll(Instant now) {
        return all.notBefore().isAfter(now.plus(LONGEST_PAUSE_FOR_ALL)) ? Instant.EPOCH : all.notBefore();
    }

    private Instant nextOrder(Instant now) {
        forgetOrders(now);
        if (orders.size() < MAX_ORDERS) {
            return now;
        }
        return new ArrayList<>(orders).get(orders.size() - MAX_ORDERS).plus(ORDERS_COUNTED);
    }

    /** An order was made at the authority. */
    void ordered(String host, String orderUrl, Instant now) {
        Instant at = now;
        while (!orders.add(at)) {
            at = at.plusMillis(1);
        }
        hosts.put(host, host(host).ordered(orderUrl, now));
    }

    /** @param chance 0 to below 1 */
    void failed(String host, OrderFailure failure, Instant now, double chance) {
        HostRecord before = host(host);
        Instant next = now.plus(pause(failure.kind(), before.streak(), before.refusals(), chance));
        if (failure.notBefore().filter(next::isBefore).isPresent()) {
            Instant asked = failure.notBefore().get();
            Instant latest = now.plus(FUTURE);
            next = asked.isAfter(latest) ? latest : asked;
        }
        hosts.put(host, before.failed(failure, next, now));
        if (!failure.isForAllHosts()) {
            all = all.recovered();
        } else if (!pauseForAll(now).isAfter(now)) {
            // Orders that ran at the same time report the same failure; it counts once. The time that the authority
            // names may concern one host only, so it can shorten this pause but not lengthen it.
            Instant until = now.plus(pause(failure.kind(), all.streak(), all.refusals(), chance));
            Instant asked = failure.notBefore().orElse(until);
            all = all.paused(failure.kind(), asked.isBefore(until) && asked.isAfter(now) ? asked : until);
        }
    }

    /** @param lifetime of the new certificate; the host rests for a tenth of it, a day at most */
    void succeeded(String host, Duration lifetime, Instant now) {
        Duration tenth = lifetime.dividedBy(10);
        hosts.put(host, host(host).succeeded(now.plus(tenth.compareTo(LONGEST_REST) < 0 ? tenth : LONGEST_REST), now));
        all = all.recovered();
    }

    /** The authority suggests when to renew the certificate of a host. A request by an operator stays open until there is a new one. */
    void suggested(String host, RenewalSchedule.Window window, Instant now) {
        if (host(host).window().filter(RenewalSchedule.Window::isRequested).isEmpty()) {
            hosts.put(host, host(host).suggested(window, now));
        }
    }

    /** An operator wants a certificate now. Only our own pause for this host gets shorter; all limits of the authority stay. */
    void requested(String host, Instant now) {
        hosts.put(host, host(host).requested(REQUESTED_PAUSE, now));
    }

    /**
     * Adds what the disk or another load balancer has.
     *
     * @return whether anything was new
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
        for (Instant at : other.orders()) {
            if (!at.isAfter(now.plus(ORDERS_COUNTED)) && orders.size() < 2 * MAX_ORDERS) {
                changed |= orders.add(at);
            }
        }
        forgetOrders(now);
        return changed;
    }

    /** Forgets old orders, and hosts that have not been wanted for long. */
    void prune(Set<String> wanted, Instant now) {
        forgetOrders(now);
        hosts.entrySet()
                .removeIf(entry -> !wanted.contains(entry.getKey())
                        && entry.getValue().updated().isBefore(now.minus(REMEMBERED)));
    }

    private void forgetOrders(Instant now) {
        orders.headSet(now.minus(ORDERS_COUNTED), true).clear();
    }

    /**
     * @param streak failures of any kind so far
     * @param refusals how many of these the authority counted; only they make the pause towards the authority longer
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
