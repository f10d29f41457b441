package io.scrimplb.app.roles.balancer;

import io.scrimplb.app.platform.cluster.AdvertisedAddress;
import io.scrimplb.app.platform.cluster.ClusterAddress;
import io.scrimplb.app.platform.config.ScrimpConfig;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.metrics.AppMetrics;
import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Role;
import io.scrimplb.seed.PushSchedule;
import io.scrimplb.seed.Seed;
import io.scrimplb.seed.SeedException;
import io.scrimplb.seed.SeedProvider;
import io.scrimplb.seed.SeedPublisher;
import io.scrimplb.seed.SeedPublisher.OwnSeed;
import io.scrimplb.seed.address.AddressException;
import io.scrimplb.seed.address.AddressResolver;
import io.scrimplb.seed.address.HostAddresses;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps this load balancer's address listed in the seed source, so that other members can find the cluster. Call {@link
 * #start} to begin and {@link #withdraw} to stop. Thread-safe.
 */
public final class SeedPublication implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(SeedPublication.class);
    private static final String AUTO = "auto";
    /** Interval at which the host's addresses are polled. A poll takes less than a millisecond. */
    private static final Duration INTERVAL = Duration.ofSeconds(2);

    private final LoadedConfig loaded;
    private final SeedProvider provider;
    private final Supplier<InetSocketAddress> cluster;
    private final Metrics metrics;
    private Optional<SeedPublisher> publisher = Optional.empty();
    private boolean ended;

    /** @param cluster supplies this member's cluster address, which may change while the process is running */
    SeedPublication(LoadedConfig loaded, SeedProvider provider, Supplier<InetSocketAddress> cluster, Metrics metrics) {
        this.loaded = loaded;
        this.provider = provider;
        this.cluster = cluster;
        this.metrics = metrics;
    }

    /** Starts publishing, unless the source is read-only or {@link #withdraw} has been called. */
    synchronized void start() {
        if (ended) {
            return;
        }
        InetSocketAddress first = cluster.get();
        if (first.getAddress().isLoopbackAddress()
                && provider.isRemote()
                && provider.store().isPresent()) {
            log.warn(
                    "the address {} was published to {}, but is reachable only from this machine: set"
                            + " bind-address or advertise-address to an address that other machines can reach",
                    AddressText.of(first),
                    provider.location());
        }
        PushSchedule plan = new PushSchedule(
                loaded.config().loadBalancer().pushPeriod(),
                loaded.config().loadBalancer().pushJitter());
        publisher = SeedPublisher.start(
                provider,
                ownSeed(loaded.config(), cluster),
                plan,
                (type, result) -> metrics.addCounter(AppMetrics.SEED_PUSHES, "provider", type, "result", result.label())
                        .increment());
    }

    /** Returns the publication status, or empty if the source is read-only or {@link #start} has not been called. */
    synchronized Optional<SeedPublisher.Status> status() {
        return publisher.map(SeedPublisher::status);
    }

    /** Removes the address from the seed source on a best-effort basis. */
    synchronized void withdraw() {
        ended = true;
        publisher.ifPresent(SeedPublisher::withdraw);
    }

    @Override
    public synchronized void close() {
        ended = true;
        publisher.ifPresent(SeedPublisher::close);
    }

    /**
     * Returns a supplier of the address at which other members can find this load balancer. The {@code
     * advertise-address} setting takes priority over the configured resolver. The {@code auto} resolver uses this
     * member's cluster address.
     */
    public static OwnSeed ownSeed(ScrimpConfig config, Supplier<InetSocketAddress> cluster) {
        String resolver = config.seedSource().resolver();
        int advertised = config.cluster().advertisePort();
        InetSocketAddress first = cluster.get();
        int port = advertised == 0 ? first.getPort() : advertised;
        Optional<InetAddress> named = config.cluster().advertiseAddress();
        if (named.isPresent()) {
            return () -> seed(named.get(), port);
        }
        // On a single address, the resolver might choose an interface on which we do not listen.
        boolean listensEverywhere = config.cluster().secured()
                && config.cluster()
                        .bindAddress()
                        .map(InetAddress::isAnyLocalAddress)
                        .orElse(true);
        if (resolver.equals(AUTO) || (ClusterAddress.readsInterfaces(resolver) && !listensEverywhere)) {
            return config.cluster().secured() && HostAddresses.has(first.getAddress())
                    ? ClusterAddress.search(config, Role.LOAD_BALANCER)
                            .map(search -> following(first.getAddress(), port, search))
                            .orElse(() -> seed(first.getAddress(), port))
                    // Publish the address that we already use for cluster traffic. Without a cluster secret, we listen
                    // only on that address.
                    : following(() -> cluster.get().getAddress(), port);
        }
        return () -> {
            try {
                return seed(AddressResolver.parse(resolver).resolve(), port);
            } catch (AddressException e) {
                throw new SeedException(String.valueOf(e.getMessage()), e);
            }
        };
    }

    /** Returns a seed that tracks changes of this host's address. */
    private static OwnSeed following(InetAddress first, int port, Supplier<Optional<InetAddress>> search) {
        AdvertisedAddress own = AdvertisedAddress.ofThisHost(first, search);
        return following(
                () -> {
                    own.update(System.nanoTime());
                    return own.current();
                },
                port);
    }

    private static OwnSeed following(Supplier<InetAddress> address, int port) {
        return new OwnSeed() {
            @Override
            public Seed get() {
                return seed(address.get(), port);
            }

            @Override
            public Duration pollInterval() {
                return INTERVAL;
            }
        };
    }

    private static Seed seed(InetAddress address, int port) {
        return new Seed(address.getHostAddress(), port, null);
    }
}
