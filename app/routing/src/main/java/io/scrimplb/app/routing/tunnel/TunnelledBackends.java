package io.scrimplb.app.routing.tunnel;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.feature.AnnouncementEvents;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.tunnel.PathChoice.Answer;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.membership.ClusterProblem;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.membership.TunnelPort;
import io.scrimplb.proxy.FailingEndpoint;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.UnhealthyEndpoint;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.health.EjectionReason;
import io.scrimplb.proxy.transport.Prober;
import io.scrimplb.proxy.tunnel.TunnelHub;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages a load balancer's tunnelled backends. It sits between the cluster and the registry, and rewrites
 * announcements so that each tunnelled backend looks like an ordinary backend at a {@link
 * io.scrimplb.proxy.spec.TunnelAddress}. No thread is started until the first tunnelled backend appears. Thread-safe.
 */
public final class TunnelledBackends implements AnnouncementEvents, Feature {
    /**
     * How long a tunnel must be down before it is reported as a problem. The delay avoids reporting a tunnel that is
     * still being opened.
     */
    static final Duration MISSING_AFTER = Duration.ofSeconds(5);

    /** Probe timeout. It allows for one lost packet, which is retransmitted after 1 s. */
    private static final Duration CONNECT = Duration.ofMillis(1_500);

    private static final Duration TICK = Duration.ofMillis(500);

    /** Number of ticks between backend checks when all tunnels and endpoints are working. */
    private static final int STABLE_TICKS = 4;

    private static final Logger log = LoggerFactory.getLogger(TunnelledBackends.class);

    private final ProxyEngine proxy;
    private final TunnelHub hub;
    private final AnnouncementEvents next;
    private final TunnelAddresses addresses;

    /** The tunnelled backends in the cluster, by member ID. */
    private final Map<String, TunnelledBackend> backends = new HashMap<>();

    private List<Member> members = List.of();
    private String ownMachine = "";
    private Set<InetAddress> otherLoadBalancers = Set.of();
    private final Worker worker = Worker.named("tunnels");
    private boolean ticking;
    private long stableTicks;
    private boolean closed;

    /** @param next receives the cluster views, announcements and problems */
    public TunnelledBackends(ProxyEngine proxy, AnnouncementEvents next) {
        this.proxy = proxy;
        this.hub = proxy.tunnels();
        this.next = next;
        this.addresses = new TunnelAddresses(hub::unbind);
    }

    @Override
    public void open(FeatureContext context) {
        context.addListener(this);
        context.addProblems(() -> problems(Instant.now()));
    }

    @Override
    public synchronized void viewChanged(ClusterView view) {
        members = view.members();
        ownMachine = view.self().name();
        otherLoadBalancers = members.stream()
                .filter(member -> member.role() == Role.LOAD_BALANCER && !member.equals(view.self()))
                .map(member -> member.address().getAddress())
                .collect(Collectors.toSet());
        if (!backends.isEmpty()) {
            backends.keySet().retainAll(present());
        }
        for (TunnelledBackend backend : backends.values()) {
            if (backend.path.isAnyDirect() && isAtOtherLoadBalancer(backend)) {
                backend.path.reset();
                backend.announceTo(next);
            }
        }
        next.viewChanged(view);
    }

    private Set<String> present() {
        return members.stream().map(Member::id).collect(Collectors.toSet());
    }

    @Override
    public void problemFound(ClusterProblem problem) {
        next.problemFound(problem);
    }

    @Override
    public void notFound(ClusterProblem problem) {
        next.notFound(problem);
    }

    @Override
    public synchronized void announced(Member member, Announcement announcement, MemberFacts facts) {
        if (announcement.tunnel() == TunnelMode.OFF) {
            backends.remove(member.id());
            next.announced(member, announcement, facts);
            return;
        }
        TunnelledBackend backend =
                backends.computeIfAbsent(member.id(), id -> new TunnelledBackend(member, announcement, facts));
        backend.announced(announcement, facts, ownMachine);
        Set<String> present = present();
        backend.address = addresses.assign(member, facts.claims(), present);
        backend.address.ifPresent(address -> hub.bind(TunnelPort.holder(member), address));
        backend.announceTo(next);
        if (!present.contains(member.id())) {
            // This announcement arrived after the backend left the cluster. Remove the backend again to avoid a leak.
            backends.remove(member.id());
        }
        if (!ticking) {
            ticking = true;
            worker.repeat(Duration.ZERO, TICK, this::tickIfNeeded);
        }
        stableTicks = 0;
    }

    /** Returns whether requests for an endpoint of a present backend would have to wait for its tunnel. */
    public synchronized boolean lacksTunnel() {
        return backends.values().stream()
                .filter(TunnelledBackend::needsTunnel)
                .flatMap(backend -> backend.address.stream())
                .anyMatch(address -> !hub.isOpen(address));
    }

    private synchronized void tickIfNeeded() {
        boolean stable = true;
        boolean direct = false;
        for (TunnelledBackend backend : backends.values()) {
            stable &= backend.downSince == null && !backend.probing;
            direct |= backend.path.isAnyDirect();
        }
        stable &= !direct || (proxy.failing().isEmpty() && proxy.unhealthy().isEmpty());
        stableTicks = stable ? stableTicks + 1 : 0;
        if (stableTicks < 2 * STABLE_TICKS || stableTicks % STABLE_TICKS == 0) {
            tick();
        }
    }

    synchronized void tick() {
        Set<String> failing =
                backends.values().stream().anyMatch(backend -> backend.path.isAnyDirect()) ? failing() : Set.of();
        for (TunnelledBackend backend : backends.values()) {
            if (backend.address.filter(hub::isOpen).isPresent()) {
                backend.downSince = null;
            } else if (backend.downSince == null) {
                backend.downSince = Instant.now();
            }
            backend.address.ifPresent(address -> probeIfDue(backend, address, failing));
        }
    }

    /** Returns the addresses of endpoints that are unreachable or have failed their health checks. */
    private Set<String> failing() {
        return Stream.concat(
                        proxy.failing().stream()
                                .filter(endpoint -> endpoint.reason() == EjectionReason.UNREACHABLE)
                                .map(FailingEndpoint::address),
                        proxy.unhealthy().stream().map(UnhealthyEndpoint::address))
                .collect(Collectors.toSet());
    }

    private void probeIfDue(TunnelledBackend backend, InetAddress tunnel, Set<String> failing) {
        InetAddress direct = backend.directAddress().orElse(null);
        if (direct == null || backend.probing || backend.isLeaving() || isAtOtherLoadBalancer(backend)) {
            return;
        }
        if (!backend.path.isAnyDirect()
                && hub.ends(tunnel).filter(backend::isConfirmedBy).isEmpty()) {
            return;
        }
        Map<TunnelledBackend.EndpointPaths, CompletableFuture<Answer>> answers = new HashMap<>();
        for (var paths : backend.path.takeDue(
                endpoint -> failing.contains(Endpoint.label(endpoint.direct())), System.nanoTime())) {
            boolean inUse = backend.path.isDirect(paths);
            answers.put(
                    paths,
                    probe(paths.direct(), Answer.DIRECTLY)
                            .thenCompose(answer -> answer == Answer.NONE && inUse
                                    ? probe(paths.through(tunnel), Answer.ONLY_THROUGH_TUNNEL)
                                    : CompletableFuture.completedFuture(answer)));
        }
        if (!answers.isEmpty()) {
            backend.probing = true;
            // Continue on the worker thread, because the event loop that completes the last probe must not block on the
            // lock.
            var unused = CompletableFuture.allOf(answers.values().toArray(CompletableFuture<?>[]::new))
                    .thenRunAsync(() -> probed(backend, direct, answers), worker);
        }
    }

    /**
     * Returns whether a backend with a token connects from the IP address of another load balancer, as can happen with port
     * forwarding. Such a backend must use the tunnel. Direct connections to that address could give the backend access
     * to the load balancer's own ports.
     */
    private boolean isAtOtherLoadBalancer(TunnelledBackend backend) {
        return backend.hasToken()
                && backend.directAddress().filter(otherLoadBalancers::contains).isPresent();
    }

    private CompletableFuture<Answer> probe(InetSocketAddress endpoint, Answer ifReached) {
        CompletableFuture<Answer> answer = new CompletableFuture<>();
        proxy.prober()
                .probe(
                        endpoint,
                        CONNECT,
                        result -> answer.complete(result == Prober.Result.LISTENING ? ifReached : Answer.NONE));
        return answer;
    }

    private synchronized void probed(
            TunnelledBackend backend,
            InetAddress direct,
            Map<TunnelledBackend.EndpointPaths, CompletableFuture<Answer>> answers) {
        backend.probing = false;
        boolean same = backends.get(backend.member.id()) == backend
                && backend.directAddress().equals(Optional.of(direct));
        if (!same || closed || isAtOtherLoadBalancer(backend)) {
            return;
        }
        boolean changed = false;
        for (var answer : answers.entrySet()) {
            if (backend.path.answered(answer.getKey(), answer.getValue().join())) {
                changed = true;
                log.info(
                        "the endpoint at {} is now reached {}",
                        Endpoint.label(answer.getKey().direct()),
                        backend.path.isDirect(answer.getKey()) ? "directly" : "through its tunnel");
            }
        }
        if (changed) {
            backend.announceTo(next);
        }
    }

    /**
     * Reports two kinds of problem: a backend is unreachable for lack of a working tunnel, or a tunnel loops back to
     * this load balancer.
     */
    synchronized List<Problem> problems(Instant now) {
        List<Problem> problems = new ArrayList<>();
        for (TunnelledBackend backend : backends.values()) {
            backend.atOwnListener().stream()
                    .limit(1)
                    .forEach(application -> problems.add(RoutingProblem.UDP_PORT_CONFLICT.about(
                            application.name(), arg("port", application.applicationPort()))));
            Instant since = backend.downSince;
            if (since == null || backend.isDirect() || backend.isLeaving()) {
                continue;
            }
            String name = UntrustedText.identifier(backend.member.name());
            if (backend.address.isEmpty()) {
                problems.add(RoutingProblem.TUNNEL_LIMIT_REACHED
                        .about(name, arg("limit", TunnelAddresses.MAX_BACKENDS))
                        .withSince(since));
            } else if (since.plus(MISSING_AFTER).isBefore(now)) {
                problems.add(RoutingProblem.TUNNEL_FROM_BACKEND_DOWN.about(name).withSince(since));
            }
        }
        return problems;
    }

    @Override
    public void leave() {
        close();
    }

    /**
     * Asks the backends to open new tunnels, while their existing tunnels keep working. Close the cluster port first,
     * so that the new tunnels reach the process that replaces this one.
     */
    @Override
    public synchronized void close() {
        closed = true;
        worker.close();
        hub.goAway();
    }
}
