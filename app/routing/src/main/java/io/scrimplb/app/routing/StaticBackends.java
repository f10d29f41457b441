package io.scrimplb.app.routing;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.platform.config.application.ApplicationFlag;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.registry.StaticBackend;
import io.scrimplb.io.TimeLimit;
import io.scrimplb.proxy.transport.Prober;
import io.scrimplb.seed.address.HostLookup;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the applications that are configured statically instead of being announced by a member, and follows their
 * {@linkplain WatchedHosts host names}. Thread-safe.
 */
public final class StaticBackends implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(StaticBackends.class);

    /** How long startup or a reload waits for DNS lookups. Late results are applied when they arrive. */
    private static final Duration WAIT = Duration.ofSeconds(5);

    private final WatchedHosts hosts;
    private final BiPredicate<Application, HostPort> isOwn;
    private final Consumer<List<StaticBackend>> changed;
    private List<Application> configured = List.of();

    /** The applications whose addresses the listener has, or null before it has been called. */
    private volatile @Nullable List<StaticBackend> published;

    /**
     * @param isOwn tells whether a local address of an application means this machine
     * @param changed called with all applications when one of them or an address changes; must not block
     */
    public StaticBackends(
            HostLookup lookup, BiPredicate<Application, HostPort> isOwn, Consumer<List<StaticBackend>> changed) {
        this(new WatchedHosts(lookup, StaticBackends::chooseFamily), isOwn, changed);
    }

    StaticBackends(
            WatchedHosts hosts, BiPredicate<Application, HostPort> isOwn, Consumer<List<StaticBackend>> changed) {
        this.hosts = hosts;
        this.isOwn = isOwn;
        this.changed = changed;
        hosts.onChange(() -> {
            // At startup, one result for all names suffices.
            if (published != null) {
                publish();
            }
        });
    }

    /**
     * Replaces the applications and notifies the listener. Waits up to {@link #WAIT} for new host names.
     *
     * @param latest supplies the new application definitions
     * @return the applications. Some host names may still be unresolved, and the registry reports them as problems
     */
    public List<StaticBackend> use(Supplier<List<Application>> latest) {
        configure(latest);
        boolean resolved = TimeLimit.awaitOrElse(hosts.firstLookups().thenApply(done -> true), WAIT, false);
        if (!resolved) {
            log.warn("static-backends: the name servers are slow; host names will be resolved in the background");
        }
        return publish();
    }

    /** Like {@link #use}, but does not block. The listener is notified once the new host names have been looked up. */
    public void useSoon(Supplier<List<Application>> latest) {
        configure(latest);
        var unused = hosts.firstLookups().thenRun(this::publish);
    }

    /**
     * Fetches the latest definitions and stores them. Both steps happen under the lock, so that a slow caller cannot
     * overwrite newer definitions with those that it fetched earlier.
     */
    private synchronized void configure(Supplier<List<Application>> latest) {
        configured = List.copyOf(latest.get());
        hosts.follow(configured.stream().map(StaticBackends::addressOf).collect(Collectors.toSet()));
    }

    private synchronized List<StaticBackend> publish() {
        List<StaticBackend> next = applications(configured);
        if (!next.equals(published)) {
            published = next;
            changed.accept(next);
        }
        return next;
    }

    /**
     * Chooses all addresses of the family at which the application listens. Using both would count each machine twice.
     * The present family is preferred, and then the one that the resolver lists first.
     */
    static List<InetAddress> chooseFamily(List<InetAddress> answer, List<InetAddress> present, int port) {
        Class<?> preferred = (present.isEmpty() ? answer : present).get(0).getClass();
        List<InetAddress> ordered = answer.stream()
                .sorted(Comparator.comparing(address -> !preferred.isInstance(address)))
                .toList();
        boolean mixed = answer.stream().map(Object::getClass).distinct().count() > 1;
        Class<?> family = (mixed ? Prober.choose(ordered, port) : answer.get(0)).getClass();
        return answer.stream()
                .filter(family::isInstance)
                .sorted(Comparator.comparing(InetAddress::getAddress, Arrays::compareUnsigned))
                .toList();
    }

    /** Returns a problem for each host name that keeps its addresses although it no longer resolves. */
    public synchronized List<Problem> problems() {
        return configured.stream()
                .map(StaticBackends::addressOf)
                .filter(host -> hosts.resolution(host).failing()
                        && !hosts.resolution(host).addresses().isEmpty())
                .map(HostPort::host)
                .distinct()
                .map(name -> RoutingProblem.HOST_NAME_UNRESOLVED.about(name))
                .toList();
    }

    /** Returns an endpoint of each application that this load balancer cannot reach at a local address. */
    public synchronized Collection<Application> foreignEndpoints() {
        Map<String, Application> byName = new LinkedHashMap<>();
        foreign(configured).forEach(backend -> byName.putIfAbsent(backend.name(), backend));
        return byName.values();
    }

    /** Describes one of the {@link #foreignEndpoints} that a shared document defines. */
    public static Problem foreignAddress(Application backend) {
        ApplicationFlag flag = ApplicationFlag.of(backend);
        String target = new ApplicationFlag(
                        flag.name(), flag.target(), flag.protocol(), flag.listenPort(), List.of(), List.of())
                .text();
        return RoutingProblem.SHARED_ADDRESS_LOCAL.about(
                backend.name(), arg("address", addressOf(backend)), arg("target", target));
    }

    /** Returns the shared endpoints whose {@linkplain LocalHosts local host} means another machine. */
    private List<Application> foreign(List<Application> backends) {
        List<Application> others = backends.stream()
                .filter(backend -> backend.hasPort() && !isOwn.test(backend, addressOf(backend)))
                .toList();
        if (others.isEmpty()) {
            return others;
        }
        LocalHosts local = LocalHosts.read();
        return others.stream()
                .filter(backend -> local.contains(
                        addressOf(backend).host(),
                        hosts.resolution(addressOf(backend)).addresses()))
                .toList();
    }

    /** Resolves the endpoints, and groups those that differ only in their address. */
    private List<StaticBackend> applications(List<Application> backends) {
        // The sets remove duplicates, because two host names may resolve to the same address.
        Map<Application, Set<InetSocketAddress>> grouped = new LinkedHashMap<>();
        Set<Application> foreign = new HashSet<>(foreign(backends));
        for (Application backend : backends) {
            boolean isReachable = backend.hasPort() && !foreign.contains(backend);
            grouped.computeIfAbsent(backend.at(Application.NO_PORT, null), first -> new LinkedHashSet<>())
                    .addAll(isReachable ? resolved(addressOf(backend)) : List.of());
        }
        return grouped.entrySet().stream()
                .map(group -> new StaticBackend(group.getKey(), List.copyOf(group.getValue())))
                .toList();
    }

    static HostPort addressOf(Application backend) {
        return new HostPort(Objects.requireNonNullElse(backend.host(), "127.0.0.1"), backend.applicationPort());
    }

    private List<InetSocketAddress> resolved(HostPort address) {
        List<InetAddress> found = hosts.resolution(address).addresses();
        return found.isEmpty()
                ? List.of(InetSocketAddress.createUnresolved(address.host(), address.port()))
                : found.stream()
                        .map(resolved -> new InetSocketAddress(resolved, address.port()))
                        .toList();
    }

    @Override
    public void close() {
        hosts.close();
    }
}
