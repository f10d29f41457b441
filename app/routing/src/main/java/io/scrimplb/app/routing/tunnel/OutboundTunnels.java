package io.scrimplb.app.routing.tunnel;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.admin.AdminServer;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelPort;
import io.scrimplb.proxy.filter.Responder;
import io.scrimplb.proxy.h1.ResponderListener;
import io.scrimplb.proxy.transport.socket.SocketApi;
import io.scrimplb.proxy.tunnel.Destination;
import io.scrimplb.proxy.tunnel.TunnelSpoke;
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
import org.jspecify.annotations.Nullable;

/** Maintains a tunnel from a backend or child load balancer to each load balancer in its cluster view. Thread-safe. */
public final class OutboundTunnels implements AutoCloseable {
    /**
     * How long to keep retrying a tunnel after its load balancer leaves the cluster. After a network outage, the tunnel
     * can then carry traffic even before the load balancer rejoins.
     */
    private static final Duration ABSENT_FOR = Duration.ofMinutes(10);

    /**
     * A request may arrive through a tunnel just as we shut down. It gets at least three seconds to finish, which is
     * short enough to keep restarts fast.
     */
    private static final Duration LAST_REQUESTS = Duration.ofSeconds(3);

    private final TunnelPort port;
    private final Worker worker = Worker.named("own-tunnels");
    private final TunnelSpoke spoke;

    /**
     * Handles HTTP requests for applications that serve static files from a directory. Created on the tunnel thread
     * when first needed.
     */
    private @Nullable ResponderListener directories;

    /** The addresses of the load balancers in the cluster, by member ID. Guarded by {@code this}. */
    private Map<String, InetSocketAddress> present = Map.of();

    /** Maps the address of each absent load balancer to its departure time. Guarded by {@code this}. */
    private final Map<InetSocketAddress, Instant> absent = new HashMap<>();

    /**
     * @param destinations resolves the targets requested by load balancers; must not block
     * @param admin supplies this process's admin API address, which tunnels must not reach
     */
    public OutboundTunnels(
            TunnelPort port,
            SocketApi api,
            Function<TunnelTarget, Destination> destinations,
            Supplier<Optional<InetSocketAddress>> admin) {
        this.port = port;
        this.spoke = new TunnelSpoke(api, port::secure, destinations);
        spoke.refuseEndpoints(AdminServer.endpointsAt(admin));
    }

    /** Creates the tunnels of a backend, which lead to its applications. */
    public OutboundTunnels(TunnelPort port, ApplicationAddresses applications) {
        this.port = port;
        this.spoke = new TunnelSpoke(SocketApi.best(), port::secure, asked -> destination(asked, applications));
        spoke.refuseEndpoints(AdminServer.endpointsAt(applications::admin));
        spoke.loops().dialer().addLocalEndpoints(applications);
    }

    private Destination destination(TunnelTarget asked, ApplicationAddresses applications) {
        List<InetSocketAddress> addresses = applications.offered(asked);
        if (asked.udp()
                || asked.host() != 0
                || addresses.isEmpty()
                || !(applications.find(addresses.get(0)).orElse(null) instanceof Responder responder)) {
            return new Destination.Sockets(addresses);
        }
        if (directories == null) {
            directories = new ResponderListener(spoke.loops());
        }
        return new Destination.Listener(spoke.loops().loops().get(0), directories.handlerFor(responder));
    }

    public synchronized void viewChanged(ClusterView view) {
        Map<String, InetSocketAddress> next = new HashMap<>();
        for (Member member : view.members()) {
            if (member.role() == Role.LOAD_BALANCER
                    && !member.id().equals(view.self().id())) {
                InetSocketAddress known = present.get(member.id());
                InetSocketAddress now = port.addressOf(member);
                // While the cluster connection is down, addressOf() falls back to the member's advertised address,
                // which may be unreachable from here. Keep the previously known address in that case.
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
        spoke.follow(wanted);
    }

    /** Returns whether requests arrive through the tunnels and would be aborted if this process exited. */
    public boolean isInUse() {
        return spoke.isInUse();
    }

    /** Returns the number of load balancers with an open tunnel. */
    public int count() {
        return spoke.count();
    }

    /** Returns the thread that forwards tunnel traffic, for monitoring by the watchdog. */
    public Executor thread() {
        return spoke.thread();
    }

    /**
     * Returns a problem for each tunnel that has been down for several seconds although its load balancer is still a
     * member of the cluster.
     */
    public List<Problem> problems() {
        return problems(Instant.now());
    }

    synchronized List<Problem> problems(Instant now) {
        List<Problem> problems = new ArrayList<>();
        spoke.loops()
                .dialer()
                .endpointWithoutSource()
                .ifPresent(endpoint -> problems.add(RoutingProblem.NO_SOURCE_ADDRESS.about(AddressText.of(endpoint))));
        Instant late = now.minus(TunnelledBackends.MISSING_AFTER);
        for (InetSocketAddress address : present.values()) {
            spoke.outage(address)
                    .filter(outage -> outage.since().isBefore(late))
                    .ifPresent(outage -> problems.add(RoutingProblem.TUNNEL_TO_BALANCER_DOWN
                            .about(AddressText.of(address), arg("error", outage.reason()))
                            .withSince(outage.since())));
        }
        return problems;
    }

    /** Waits up to a few seconds for the remaining requests to finish. */
    public void drain() {
        drain(Duration.ZERO, 0);
    }

    /**
     * Waits for the remaining requests to finish, for up to {@code limit} or three seconds, whichever is longer.
     *
     * @param sessions the number of WebSockets and other streams that are not worth waiting for. A tunnel cannot tell
     *     them from requests, so it waits until no more than this number is left
     */
    public boolean drain(Duration limit, int sessions) {
        if (sessions > 0) {
            return spoke.drain(LAST_REQUESTS) || spoke.awaitStreams(sessions, limit.minus(LAST_REQUESTS));
        }
        return spoke.drain(limit.compareTo(LAST_REQUESTS) > 0 ? limit : LAST_REQUESTS);
    }

    @Override
    public void close() {
        worker.close();
        spoke.close();
    }
}
