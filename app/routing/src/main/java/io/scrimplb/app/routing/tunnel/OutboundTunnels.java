package io.scrimplb.app.routing.tunnel;

import io.scrimplb.app.core.admin.AdminPorts;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelPort;
import io.scrimplb.proxy.tunnel.Destination;
import io.scrimplb.proxy.tunnel.TunnelAgent;
import io.scrimplb.proxy.tunnel.TunnelTarget;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/** The tunnels of a backend, or of a child in a tree: one to each load balancer in its view. Thread-safe. */
public final class OutboundTunnels implements AutoCloseable {
    /** A load balancer that has left the cluster is dialled for so long. After an outage, its tunnel is back sooner than the cluster. */
    private static final Duration ABSENT_FOR = Duration.ofMinutes(10);

    /** For requests that began after the load balancers had reported none. New ones wait for the next run meanwhile. */
    private static final Duration LAST_REQUESTS = Duration.ofSeconds(3);

    private final TunnelPort port;
    private final Worker worker = Worker.named("own-tunnels");
    private final TunnelAgent agent;

    /** By member id. Guarded by this. */
    private Map<String, InetSocketAddress> present = Map.of();

    /** Since when. Guarded by this. */
    private final Map<InetSocketAddress, Instant> absent = new HashMap<>();

    /**
     * @param destinations where a target leads that a load balancer asks for. Must not block
     * @param admin the admin address of this process. No tunnel leads there, nor to that of another one
     */
    public OutboundTunnels(
            TunnelPort port,
            Function<TunnelTarget, Destination> destinations,
            Supplier<Optional<InetSocketAddress>> admin) {
        this.port = port;
        this.agent = new TunnelAgent(port::secure, destinations);
        agent.refuseEndpoints(new AdminPorts(admin)::contains);
    }

    /** The tunnels of a backend, which lead to its applications. */
    public static OutboundTunnels ofBackend(TunnelPort port, ApplicationAddresses applications) {
        return new OutboundTunnels(
                port, asked -> new Destination.Sockets(applications.offered(asked)), applications::admin);
    }

    public synchronized void viewChanged(ClusterView view) {
        Map<String, InetSocketAddress> next = new HashMap<>();
        for (Member member : view.members()) {
            if (member.role() == Role.LOAD_BALANCER
                    && !member.id().equals(view.self().id())) {
                InetSocketAddress known = present.get(member.id());
                InetSocketAddress now = port.addressOf(member);
                // While the connection of the cluster is down, only the advertised address is known, which may not
                // work.
                next.put(member.id(), known != null && now.equals(member.address()) ? known : now);
            }
        }
        Instant now = Instant.now();
        present.values().forEach(address -> absent.put(address, now));
        absent.keySet().removeAll(next.values());
        present = next;
        follow();
        if (!absent.isEmpty()) {
            worker.after(ABSENT_FOR.plusSeconds(1), this::follow);
        }
    }

    private synchronized void follow() {
        Instant oldest = Instant.now().minus(ABSENT_FOR);
        absent.values().removeIf(since -> since.isBefore(oldest));
        Set<InetSocketAddress> wanted = new HashSet<>(present.values());
        wanted.addAll(absent.keySet());
        agent.follow(wanted);
    }

    /** Whether a connection to an application comes from a tunnel. */
    public boolean hasDialled(InetSocketAddress from, InetSocketAddress to) {
        return agent.hasDialled(from, to);
    }

    /** Whether requests come through the tunnels, so that they end with this process. */
    public boolean isInUse() {
        return agent.isInUse();
    }

    /** Number of load balancers to which a tunnel is open. */
    public int count() {
        return agent.count();
    }

    /** The thread that carries the requests, so that a watchdog can check it. */
    public Executor thread() {
        return agent.thread();
    }

    /** Load balancers in the cluster to which there has been no tunnel for some seconds. */
    public List<Problem> problems() {
        return problems(Instant.now());
    }

    synchronized List<Problem> problems(Instant now) {
        List<Problem> problems = new ArrayList<>();
        Instant late = now.minus(TunnelledBackends.MISSING_AFTER);
        for (InetSocketAddress address : present.values()) {
            agent.outage(address)
                    .filter(outage -> outage.since().isBefore(late))
                    .ifPresent(outage -> problems.add(RoutingProblem.TUNNEL_TO_BALANCER_DOWN
                            .about(AddressText.of(address), outage.reason())
                            .withSince(outage.since())));
        }
        return problems;
    }

    /** Lets the last requests finish. Blocks for a few seconds at most. */
    public void drain() {
        drain(Duration.ZERO);
    }

    /** The same with more time. */
    public boolean drain(Duration limit) {
        return agent.drain(limit.compareTo(LAST_REQUESTS) > 0 ? limit : LAST_REQUESTS);
    }

    @Override
    public void close() {
        worker.close();
        agent.close();
    }
}
