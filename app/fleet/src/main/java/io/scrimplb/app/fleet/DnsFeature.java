package io.scrimplb.app.fleet;

import io.scrimplb.app.core.config.LoadBalancerConfig;
import io.scrimplb.app.core.dnsprovider.TxtStore;
import io.scrimplb.app.core.feature.Feature;
import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.metrics.Metrics;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.process.StartException;
import io.scrimplb.app.fleet.catalogue.FleetProblem;
import io.scrimplb.app.fleet.config.DnsConfig;
import io.scrimplb.app.fleet.config.VirtualIpConfig;
import io.scrimplb.app.fleet.dns.DnsService;
import io.scrimplb.app.routing.balancer.OwnNameServers;
import io.scrimplb.membership.Membership;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the {@link DnsService} if DNS is configured, or from the first heartbeat of a name server on. Until then no class of it is loaded.
 * Thread-safe.
 */
public final class DnsFeature implements Feature, OwnNameServers {
    private static final Logger log = LoggerFactory.getLogger(DnsFeature.class);

    private final LoadBalancerConfig config;
    private final DnsConfig dns;
    private final Supplier<Membership> cluster;
    private final Peers peers;
    private final BooleanSupplier ready;
    private final Metrics metrics;
    private boolean running;
    private volatile @Nullable DnsService service;
    private volatile long cachedUntilNanos = System.nanoTime();

    /**
     * @param cluster not called before {@link #start}
     * @param ready whether this load balancer can serve clients
     */
    public DnsFeature(
            LoadBalancerConfig config,
            Supplier<Membership> cluster,
            Peers peers,
            BooleanSupplier ready,
            Metrics metrics) {
        this.config = config;
        this.dns = DnsConfig.of(config);
        this.cluster = cluster;
        this.peers = peers;
        this.ready = ready;
        this.metrics = metrics;
    }

    @Override
    public void open(FeatureContext context) {
        context.addProblems(() -> service == null ? List.of() : service.problems());
        peers.onDemand(DnsService.TOPIC, this::activate);
    }

    @Override
    public synchronized void start() throws StartException {
        running = true;
        try {
            if (dns.publishesRecords()) {
                activate();
                Objects.requireNonNull(service).checkPort();
            }
        } catch (IOException e) {
            throw new StartException(
                    StartException.Kind.PORT,
                    FleetProblem.DNS_PORT_NOT_BOUND
                            .of(String.valueOf(e.getMessage()))
                            .details());
        }
    }

    private synchronized void activate() {
        if (running && service == null) {
            List<InetAddress> virtual = config.section(VirtualIpConfig.class).stream()
                    .flatMap(shared -> shared.addresses().stream())
                    .map(VirtualIpConfig.Address::ip)
                    .toList();
            service = new DnsService(dns, virtual, cluster.get(), peers, ready, metrics);
            service.start();
        }
    }

    /** See {@link DnsService#leaveOut}. Works on every load balancer, whether it has the key {@code dns} or not. */
    public void leaveOut(String id, Duration time) {
        activate();
        if (service != null) {
            service.leaveOut(id, time);
        }
    }

    /** See {@link DnsService#challenges}. Works on every load balancer, but not before {@link #start}. */
    @Override
    public TxtStore challenges() {
        activate();
        return Objects.requireNonNull(service).challenges();
    }

    /** Whether this member can serve all that comes to its address. One that only answers queries need not reach any application. */
    public boolean canServe() {
        boolean onlyDns = dns.server().isPresent() && !dns.handOut();
        return (onlyDns || ready.getAsBoolean()) && (service == null || service.canAnswer());
    }

    /** Whether the name server has opened its port, or there is none. */
    public boolean isOpen() {
        return service == null || service.isOpen();
    }

    /** Answers at addresses that the host has just got. Blocks briefly. */
    public void addressesChanged() {
        if (service != null) {
            service.addressesChanged();
        }
    }

    /** Leaves the DNS answers. Has to come while the load balancer is still ready, or it would not wait for resolvers. */
    @Override
    public void leave() {
        Duration wait = service == null ? Duration.ZERO : service.leave();
        cachedUntilNanos = System.nanoTime() + wait.toNanos();
        if (!wait.isZero()) {
            log.info(
                    "removed this load balancer from DNS responses; serving for another {} s until resolver caches"
                            + " expire",
                    wait.toSeconds());
        }
    }

    /** After {@link #leave}, blocks while resolvers may still send clients here. */
    public void awaitResolvers() {
        try {
            TimeUnit.NANOSECONDS.sleep(cachedUntilNanos - System.nanoTime());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        // Outside the cluster it would take the others for dead.
        detach(false);
    }

    /** Keeps the place in the answers for the process that replaces this one. Answers queries until {@link #close}. */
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
