package io.scrimplb.app.fleet;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.fleet.catalogue.FleetProblem;
import io.scrimplb.app.fleet.config.DnsConfig;
import io.scrimplb.app.fleet.config.VirtualIpConfig;
import io.scrimplb.app.fleet.dns.DnsService;
import io.scrimplb.app.platform.config.LoadBalancerConfig;
import io.scrimplb.app.platform.dnsprovider.TxtStore;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.process.LateAddresses;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.roles.balancer.OwnNameServers;
import io.scrimplb.membership.Membership;
import io.scrimplb.proxy.spec.ListenerSpec;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the {@link DnsService} on demand, to avoid loading its classes unnecessarily. The service starts if this load
 * balancer publishes DNS records or answers challenges, or when a DNS heartbeat arrives from a peer. Thread-safe.
 */
public final class DnsFeature implements Feature, OwnNameServers {
    private static final Logger log = LoggerFactory.getLogger(DnsFeature.class);

    private final LoadBalancerConfig config;
    private final DnsConfig dns;
    private final Function<InetAddress, List<InetAddress>> reachableAt;
    private final Supplier<Membership> cluster;
    private final Peers peers;
    private final BooleanSupplier ready;
    private final Metrics metrics;
    private final boolean replacing;
    private @Nullable LateAddresses lateAddresses;
    private boolean running;
    private volatile @Nullable DnsService service;
    private List<InetAddress> challengeAddresses = List.of();
    private volatile boolean applicationHasChallengePort;
    private volatile long cachedUntilNanos = System.nanoTime();

    /**
     * @param reachableAt maps this member's address in the cluster to the addresses at which it serves clients now
     * @param cluster supplies the cluster membership; not needed until this feature starts
     * @param ready reports whether this load balancer can serve clients
     * @param replacing whether this load balancer is taking over from another one
     */
    public DnsFeature(
            LoadBalancerConfig config,
            Function<InetAddress, List<InetAddress>> reachableAt,
            Supplier<Membership> cluster,
            Peers peers,
            BooleanSupplier ready,
            Metrics metrics,
            boolean replacing) {
        this.config = config;
        this.dns = DnsConfig.of(config);
        this.reachableAt = reachableAt;
        this.cluster = cluster;
        this.peers = peers;
        this.ready = ready;
        this.metrics = metrics;
        this.replacing = replacing;
    }

    @Override
    public void open(FeatureContext context) {
        context.addProblems(() -> service == null ? List.of() : service.problems());
        lateAddresses = context.lateAddresses();
        peers.onDemand(DnsService.TOPIC, this::activate);
    }

    @Override
    public synchronized void start() throws StartException {
        running = true;
        answerChallengesAt(challengeAddresses);
        if (!dns.publishesRecords()) {
            return;
        }
        activate();
        Optional<InetAddress> address = dns.server()
                .map(server -> server.address().getAddress())
                .filter(own -> !virtualAddresses().contains(own));
        if (address.isPresent()) {
            reportWhileMissing(address.get());
        }
        checkPort();
    }

    /** The name server opens its port by itself when the address appears. */
    private void reportWhileMissing(InetAddress address) throws StartException {
        var unused = Objects.requireNonNull(lateAddresses)
                .use(address.getHostAddress(), "its name server does not answer", () -> {
                    LateAddresses.requirePresent("dns.address", address);
                    return address;
                });
    }

    private void checkPort() throws StartException {
        try {
            Objects.requireNonNull(service).checkPort();
        } catch (IOException e) {
            throw new StartException(
                    StartException.Kind.PORT,
                    FleetProblem.DNS_PORT_NOT_BOUND
                            .of(arg("error", String.valueOf(e.getMessage())))
                            .details());
        }
    }

    private synchronized void activate() {
        if (running && service == null) {
            service = new DnsService(dns, virtualAddresses(), reachableAt, cluster.get(), peers, ready, metrics);
            service.setChallengePortNeeded(applicationHasChallengePort);
            service.start(replacing);
        }
    }

    private List<InetAddress> virtualAddresses() {
        return config.section(VirtualIpConfig.class)
                .map(VirtualIpConfig::virtualAddresses)
                .orElse(List.of());
    }

    /**
     * Temporarily removes a load balancer from the DNS answers; see {@link DnsService#leaveOut}. Works even if this
     * load balancer has no {@code dns} section.
     */
    public void leaveOut(String id, Duration time) {
        activate();
        if (service != null) {
            service.leaveOut(id, time);
        }
    }

    /**
     * Returns the store for ACME challenge records; see {@link DnsService#challenges}. Works on every load balancer,
     * but not before {@link #start}.
     */
    @Override
    public TxtStore challenges() {
        activate();
        return Objects.requireNonNull(service).challenges();
    }

    @Override
    public synchronized void answerChallengesAt(List<InetAddress> listenAddresses) {
        challengeAddresses = listenAddresses;
        if (!listenAddresses.isEmpty()) {
            activate();
        }
        if (service != null) {
            service.answerChallengesAt(listenAddresses);
        }
    }

    /**
     * Leaves the port for challenges to an application that listens on it, because a wildcard can be proved in another
     * way. Call it on the control thread, before the proxy binds these listeners. Blocks briefly if it closes the port.
     */
    void makeWayFor(List<ListenerSpec> listeners) {
        boolean needed = listeners.stream().anyMatch(listener -> listener.port() == DnsService.CHALLENGE_PORT);
        if (needed != applicationHasChallengePort) {
            synchronized (this) {
                applicationHasChallengePort = needed;
                if (service != null) {
                    service.setChallengePortNeeded(needed);
                }
            }
        }
    }

    @Override
    public boolean isDisplacedByApplication() {
        return applicationHasChallengePort && dns.server().isEmpty();
    }

    /**
     * Returns whether this load balancer is ready for traffic on the virtual IP. Each service that it offers must be
     * ready: the proxy, the name server, or both.
     */
    public boolean canServe() {
        return (isOnlyNameServer() || ready.getAsBoolean()) && (service == null || service.canAnswer());
    }

    /** Returns whether this load balancer answers DNS queries, but only with the addresses of others. */
    public boolean isOnlyNameServer() {
        return dns.server().isPresent() && !dns.handOut();
    }

    /** Returns true if the name server has opened its port or no name server is configured. */
    public boolean isOpen() {
        return service == null || service.isOpen();
    }

    /**
     * Makes the name server listen on any IP addresses that this machine has just gained, such as the virtual IP.
     * Blocks briefly.
     */
    public void addressesChanged() {
        if (service != null) {
            service.addressesChanged();
        }
    }

    /** Removes this load balancer from DNS, and records how long shutdown must wait for cached answers to expire. */
    @Override
    public void leave() {
        Duration wait = service == null ? Duration.ZERO : service.leave();
        cachedUntilNanos = System.nanoTime() + wait.toNanos();
        if (!wait.isZero()) {
            log.info(
                    "removed this load balancer from DNS responses; serving for another {} s, because clients"
                            + " can still have its address cached",
                    wait.toSeconds());
        }
    }

    /** Blocks until cached DNS answers with this load balancer's address have expired. Call {@link #leave} first. */
    public void awaitResolvers() {
        try {
            TimeUnit.NANOSECONDS.sleep(cachedUntilNanos - System.nanoTime());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        // Freeze the DNS answers before leaving the cluster. Once we stop receiving heartbeats, healthy load balancers
        // will look dead to us.
        detach(false);
    }

    /**
     * Prepares for a replacement process to take over. This load balancer's addresses stay in the DNS answers, because
     * the new process will serve them. Queries are still answered until {@link #close}.
     */
    @Override
    public void release() {
        detach(true);
    }

    private synchronized void detach(boolean successor) {
        if (running && service != null) {
            service.detach(successor);
        }
        running = false;
    }

    @Override
    public synchronized void close() {
        running = false;
        if (service != null) {
            service.close();
        }
    }
}
