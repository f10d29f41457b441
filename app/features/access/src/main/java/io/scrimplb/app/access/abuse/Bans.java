package io.scrimplb.app.access.abuse;

import io.scrimplb.app.access.config.AutoBanConfig;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.LoadBalancerConfig;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.metrics.Metrics.Descriptor;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.proxy.balance.SplitMix;
import io.scrimplb.proxy.filter.TokenBuckets;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the client bans that all load balancers share. A ban blocks only client-facing ports, never the cluster port
 * or the admin address. Thread-safe.
 */
public final class Bans implements Feature {
    public static final Descriptor BANS = new Descriptor("scrimp_bans", "Addresses and networks that are banned.");

    /** Maximum number of active manual bans. As many automatic bans and as many unbans are kept besides. */
    public static final int MAX_BANS = 10_000;

    /**
     * How long an unban is remembered. Without this record, a load balancer that was offline during the unban would
     * bring the ban back when it returns. The value matches how long the cluster remembers an offline load balancer.
     */
    private static final Duration UNBAN_MEMORY = Duration.ofDays(7);

    private static final int MAX_WARNINGS = 5;
    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(1);
    private static final Logger log = LoggerFactory.getLogger(Bans.class);

    /** Applies the bans to traffic; see {@link io.scrimplb.proxy.ProxyEngine#ban}. */
    @FunctionalInterface
    public interface Enforcer {
        void ban(@Nullable Predicate<InetAddress> banned, long heapBytes);
    }

    /**
     * @param networks the networks whose ban was added, extended or lifted
     * @param warnings describes cases in which the change may not have the effect that the operator expects
     */
    public record Changed(Replication replication, List<Network> networks, List<String> warnings) {}

    /** Thrown when a request is rejected without changing anything. The message gives the reason. */
    public static final class RefusedException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        RefusedException(String message) {
            super(message, null, false, false);
        }
    }

    private final Enforcer proxy;
    private final Supplier<LoadBalancerConfig> config;
    private final Peers peers;
    private final Worker worker;
    private final BanStore store;

    /**
     * The load balancers' IP addresses. They are exempt from bans, so that load balancers can always reach each other. The set never contains a loopback address, because that would exempt every client on this
     * machine.
     */
    private volatile Set<InetAddress> loadBalancers = Set.of();

    /** Created lazily when the first failed login is counted. */
    private final AtomicReference<@Nullable AutomaticBans> automatic = new AtomicReference<>();

    /**
     * @param config the present configuration; must not block
     */
    public Bans(
            Enforcer proxy,
            Supplier<LoadBalancerConfig> config,
            Peers peers,
            Roster roster,
            SavedStates files,
            Worker worker) {
        this.proxy = proxy;
        this.config = config;
        this.peers = peers;
        this.worker = worker;

        this.store = new BanStore(peers, roster, files, worker, this::enforce);
    }

    @Override
    public void open(FeatureContext context) {
        peers.watch(
                Runnable::run,
                view -> loadBalancers = view.all().stream()
                        .map(member -> member.address().getAddress())
                        .filter(address -> !address.isLoopbackAddress())
                        .collect(Collectors.toUnmodifiableSet()));
        store.open(context);
        context.metrics().addGauge(BANS, () -> count(false), "source", "operator");
        context.metrics().addGauge(BANS, () -> count(true), "source", "automatic");
    }

    private void enforce() {
        long bytes = store.heapBytes();
        proxy.ban(bytes == 0 ? null : this::isBanned, bytes);
    }

    private boolean isBanned(InetAddress client) {
        long until = store.table().bannedUntil(client);
        return until > 0
                && until > store.nowSeconds()
                && !loadBalancers.contains(client)
                && !client.isAnyLocalAddress();
    }

    /**
     * Counts a failed login towards an automatic ban. Thread-safe and non-blocking.
     * @param client the client address as seen by the request's filters
     */
    public void countFailedLogin(InetAddress client) {
        LoadBalancerConfig settings = config.get();
        AutoBanConfig rule = settings.section(AutoBanConfig.class).orElse(null);
        // Ignore clients that must not be banned automatically. One of them is 0.0.0.0, the placeholder used when a
        // proxy in front of us reports no valid client address. Banning it would block all such clients at once.
        if (rule == null
                || client.isAnyLocalAddress()
                || loadBalancers.contains(client)
                || Stream.concat(rule.except().stream(), settings.trustedProxies().stream())
                        .anyMatch(range -> range.contains(client))) {
            return;
        }
        Objects.requireNonNull(automatic.updateAndGet(
                        known -> known == null ? new AutomaticBans(store, worker, worker::nanoTime) : known))
                .failed(client, rule);
    }

    /**
     * Bans networks. An earlier ban of the same network stays in force if it lasts longer.
     *
     * @param length the duration, or empty for a permanent ban
     * @param who the requester, for logging
     * @return a future that completes when the load balancers have reported whether they stored the bans, or fails with
     *     {@link RefusedException}
     */
    public CompletableFuture<Changed> ban(List<Network> networks, Optional<Duration> length, String who) {
        return change(() -> {
            long now = store.nowSeconds();
            long added = networks.stream()
                    .distinct()
                    .filter(network -> !isBanned(network, false, now))
                    .count();
            if (added > 0 && count(false) + added > MAX_BANS) {
                throw new RefusedException(
                        "nothing was banned, because the limit of " + MAX_BANS
                                + " bans would be exceeded; lift some bans, or put a large list into the file of a 'deny' filter");
            }
            List<String> warnings = warnings(networks.stream()
                    .flatMap(network -> warning(network).or(() -> longerBan(network, length)).stream()));
            if (networks.size() == 1 && isExempt(networks.get(0).range())) {
                throw new RefusedException(warnings.get(0));
            }
            log.info(
                    "{} banned {}{}",
                    who,
                    text(networks),
                    length.map(time -> " for " + time.toSeconds() + " s").orElse(""));
            long end = length.map(time -> now + time.toSeconds() + 1).orElse(Ban.FOR_EVER);
            List<Network> changed = networks.stream()
                    .filter(network -> !isBanned(network, false, end - 1))
                    .toList();
            return store.write(networks.stream()
                            .map(network -> store.decide(network, false, length, Duration.ZERO))
                            .toList())
                    .thenApply(stored -> new Changed(stored, changed, warnings));
        });
    }

    private boolean isBanned(Network network, boolean automatically, long atSeconds) {
        return store.find(network, automatically)
                .filter(ban -> ban.holdsAt(atSeconds))
                .isPresent();
    }

    private Optional<String> longerBan(Network network, Optional<Duration> length) {
        return length.flatMap(time -> store.find(network, false)
                        .filter(ban -> ban.holdsAt(store.nowSeconds() + time.toSeconds() + 1)))
                .map(ban -> network + " already has a longer ban, which stays in effect; to shorten the ban, first run"
                        + " 'scrimp ban --undo'");
    }

    /** Returns whether the entire range is exempt from bans, so that banning it would have no effect. */
    private boolean isExempt(AddressRange range) {
        return Stream.concat(
                        config.get().trustedProxies().stream(),
                        loadBalancers.stream()
                                .map(balancer ->
                                        Network.of(balancer, Network.BITS).range()))
                .anyMatch(exempt -> exempt.prefixLength() <= range.prefixLength() && exempt.contains(range.network()));
    }

    private Optional<String> warning(Network network) {
        AddressRange range = network.range();
        InetAddress first = range.network();
        if (config.get().trustedProxies().stream()
                .anyMatch(proxies -> proxies.contains(first) || range.contains(proxies.network()))) {
            return Optional.of(network
                    + " includes addresses in trusted-proxies, which cannot be banned; ban the clients behind the"
                    + " proxy instead");
        }
        if (loadBalancers.stream().anyMatch(range::contains)) {
            return Optional.of(network + " includes the address of a load balancer, which cannot be banned");
        }
        return first.isLoopbackAddress() || first.isSiteLocalAddress() || first.getAddress()[0] == (byte) 0xfd
                ? Optional.of(network
                        + " is private; if it belongs to a proxy or NAT gateway, this ban locks out every client"
                        + " that connects through it")
                : Optional.empty();
    }

    /**
     * Lifts the bans on the given networks. A manual ban is lifted only if its network matches exactly. To lift an
     * automatic ban for failed logins, pass the client's address. See {@link #ban} for the parameters and result.
     */
    public CompletableFuture<Changed> unban(List<Network> networks, String who) {
        return change(() -> {
            long now = store.nowSeconds();
            BanTable before = store.table();
            List<Network> changed = networks.stream()
                    .filter(network -> isBanned(network, false, now) || isBanned(network.ofClient(), true, now))
                    .toList();
            List<Ban> lifted = new ArrayList<>();
            for (Network network : networks) {
                lifted.add(store.decide(network, false, Optional.of(Duration.ZERO), UNBAN_MEMORY));
                if (store.find(network.ofClient(), true).isPresent()) {
                    lifted.add(store.decide(network.ofClient(), true, Optional.of(Duration.ZERO), Duration.ZERO));
                }
            }
            log.info("{} lifted the ban of {}", who, text(networks));
            CompletableFuture<Replication> written = store.write(lifted);
            List<String> warnings = warnings(networks.stream()
                    .flatMap(network -> before.covering(network, now).isEmpty()
                            ? Stream.of(network + " is not in the list of bans")
                            : covering(network).stream()
                                    .limit(1)
                                    .map(ban -> network + " is still banned as part of " + ban.network())));
            return written.thenApply(stored -> new Changed(stored, changed, warnings));
        });
    }

    /**
     * Sets when the operator's bans of some networks end, even if that shortens them.
     *
     * @param ends the {@link Ban#untilSeconds} of each network
     */
    CompletableFuture<Replication> setEnds(Map<Network, Long> ends, String who) {
        return worker.submit(() -> {
                    log.info("{} changed the ban of {}", who, text(List.copyOf(ends.keySet())));
                    List<Ban> decisions = new ArrayList<>();
                    ends.forEach((network, until) -> {
                        Ban lifted = store.decide(network, false, Optional.of(Duration.ZERO), UNBAN_MEMORY);
                        long keep = Math.max(until, lifted.keepSeconds());
                        decisions.add(new Ban(network, false, lifted.stampMillis(), until, keep));
                    });
                    return store.write(decisions);
                })
                .thenCompose(written -> written);
    }

    private CompletableFuture<Changed> change(Callable<CompletableFuture<Changed>> task) {
        return worker.submit(task).thenCompose(result -> result);
    }

    private static List<String> warnings(Stream<String> all) {
        return all.limit(MAX_WARNINGS).toList();
    }

    private static String text(List<Network> networks) {
        return Problem.listed(networks, 1);
    }

    /** Returns the number of active automatic bans, or of active operator bans if {@code automatically} is false. */
    public int count(boolean automatically) {
        return store.table().count(automatically, store.nowSeconds());
    }

    /**
     * Returns one sorted page of active bans.
     *
     * @param after the last network of the previous page, or empty for the first page
     * @param networks the maximum number of networks on the page. Each can have two bans, one automatic and one manual
     */
    public List<Ban> page(Optional<Network> after, int networks) {
        return store.table().page(after, networks, store.nowSeconds());
    }

    /** Returns the active bans that cover the entire network, widest first. */
    public List<Ban> covering(Network network) {
        return store.table().covering(network, store.nowSeconds());
    }

    @Override
    public void close() {
        worker.close(CLOSE_LIMIT);
        store.close();
    }

    /**
     * Counts failed logins in a leaky bucket per client, and bans clients whose bucket overflows. Each load balancer counts
     * only the failures that it sees. Memory use is fixed. Thread-safe and lock-free.
     */
    private static final class AutomaticBans {
        /**
         * The number of clients that fit in the failure table (256 KiB). When the table is full, clients with the fewest
         * failures are evicted.
         */
        private static final int CLIENTS = 16_384;

        /** How long to collect new bans before applying them, so that they share one cluster message and one disk write. */
        private static final Duration BATCH_DELAY = Duration.ofMillis(500);

        /** Maximum number of bans that wait for the end of that delay. */
        private static final int MAX_BATCH = 1_000;

        private static final Logger log = LoggerFactory.getLogger(AutomaticBans.class);

        private final BanStore store;
        private final Worker worker;
        private final LongSupplier nanoTime;
        private final TokenBuckets failures;

        /**
         * A random value mixed into the hash of each client address. Without it, an attacker could pick an address that
         * shares another client's failure counter.
         */
        private final long salt = new SplittableRandom().nextLong();

        private final Queue<Network> due = new ConcurrentLinkedQueue<>();
        private final AtomicInteger dueCount = new AtomicInteger();

        AutomaticBans(BanStore store, Worker worker, LongSupplier nanoTime) {
            this.store = store;
            this.worker = worker;
            this.nanoTime = nanoTime;
            this.failures = new TokenBuckets(CLIENTS, nanoTime.getAsLong());
        }

        void failed(InetAddress client, AutoBanConfig rule) {
            Network network = Network.of(client, Network.BITS).ofClient();
            // Include the time of the client's last ban or unban in the counter's key. Each ban or unban then starts a
            // new
            // counter at zero failures.
            long round = store.find(network, true).map(Ban::stampMillis).orElse(0L);
            long key = SplitMix.mix(SplitMix.mix(SplitMix.mix(salt + network.high()) + network.low()) + round);
            long interval = rule.period().toNanos() / rule.failures();
            if (failures.take(key, interval, rule.failures() - 1, nanoTime.getAsLong()) == 0
                    || dueCount.get() >= MAX_BATCH) {
                return;
            }
            due.add(network);
            if (dueCount.getAndIncrement() == 0) {
                worker.after(BATCH_DELAY, () -> ban(rule));
            }
        }

        private void ban(AutoBanConfig rule) {
            List<Ban> bans = Stream.generate(due::poll)
                    .limit(dueCount.getAndSet(0))
                    .distinct()
                    .map(network -> store.decide(network, true, Optional.of(rule.duration()), rule.period()))
                    .toList();
            log.info(
                    "banned {}{} for {} s after failed logins",
                    bans.get(0).network(),
                    bans.size() == 1 ? "" : " and " + (bans.size() - 1) + " more",
                    rule.duration().toSeconds());
            var unused = store.write(bans);
        }
    }
}
