package io.scrimplb.app.routing;

import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.registry.StaticBackend;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.proxy.transport.Prober;
import io.scrimplb.seed.address.HostLookup;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the applications that are configured statically instead of being announced by a member. Their host names are
 * resolved periodically on a separate thread.
 *
 * <p>The JDK uses the system resolver, so {@code /etc/hosts} and search domains work as they do for any other program.
 * The resolver does not report TTLs, and the JDK caches each result for 30 s. Thread-safe.
 */
public final class StaticBackends implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(StaticBackends.class);
    /**
     * The interval at which all host names are resolved again. Together with the JDK's 30 s DNS cache, this means that
     * a change is noticed within 32 s.
     */
    private static final long INTERVAL_SECONDS = 2;
    /** How long startup or a reload waits for DNS lookups. Late results are applied when they arrive. */
    private static final long WAIT_SECONDS = 5;

    private final HostLookup lookup;
    private final Consumer<List<StaticBackend>> changed;
    private final Worker worker = Worker.named("static-names");
    private boolean repeating;
    /** Host names whose latest lookup failed. Modified only on the worker thread. */
    private final Set<HostPort> failing = ConcurrentHashMap.newKeySet();

    private List<Application> configured = List.of();
    private Map<HostPort, List<InetAddress>> known = Map.of();

    /** The resolved form of {@link #configured}. */
    private List<StaticBackend> made = List.of();

    private Set<HostPort> names = Set.of();

    /** @param changed called with all applications when an address changes; must not block */
    public StaticBackends(HostLookup lookup, Consumer<List<StaticBackend>> changed) {
        this.lookup = lookup;
        this.changed = changed;
    }

    /**
     * Replaces the applications and notifies the listener. Waits up to {@value #WAIT_SECONDS} s for DNS lookups.
     *
     * @param latest supplies the new application definitions
     * @return the applications. Some host names may still be unresolved, and the registry reports them as problems
     */
    public List<StaticBackend> use(Supplier<List<Application>> latest) {
        configure(latest);
        if (!names().isEmpty()) {
            awaitLookup();
        }
        return passOn();
    }

    /**
     * Applies the latest application definitions without blocking. The listener is notified once the DNS lookups have
     * finished.
     */
    public void useSoon(Supplier<List<Application>> latest) {
        configure(latest);
        if (names().isEmpty()) {
            passOn();
            return;
        }
        worker.execute(this::lookUp);
        worker.execute(this::passOn);
    }

    /**
     * Fetches the latest definitions and stores them. Both steps happen under the lock, so that a slow caller cannot
     * overwrite newer definitions with those that it fetched earlier.
     */
    private synchronized void configure(Supplier<List<Application>> latest) {

        List<Application> next = List.copyOf(latest.get());
        names = hostNames(next);
        made = applications(next);
        configured = next;
        if (!repeating && !names().isEmpty()) {
            repeating = true;
            worker.every(Duration.ofSeconds(INTERVAL_SECONDS), this::lookUp);
        }
    }

    private synchronized List<StaticBackend> passOn() {
        changed.accept(made);
        return made;
    }

    private void awaitLookup() {
        CountDownLatch looked = new CountDownLatch(1);
        worker.execute(this::lookUp);
        var unused = worker.submit(() -> true).whenComplete((done, closed) -> looked.countDown());
        try {
            if (!looked.await(WAIT_SECONDS, TimeUnit.SECONDS)) {
                log.warn("static-backends: the name servers are slow; host names will be resolved in the background");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Resolves every host name once. May block for a long time. */
    void lookUp() {
        Map<HostPort, List<InetAddress>> found = new HashMap<>();
        for (HostPort name : names()) {
            List<InetAddress> addresses = addresses(name);
            if (!addresses.isEmpty()) {
                found.put(name, addresses);
            }
        }
        take(found);
    }

    private synchronized void take(Map<HostPort, List<InetAddress>> found) {
        Map<HostPort, List<InetAddress>> next = new HashMap<>(known);
        next.putAll(found);
        next.keySet().retainAll(names());
        if (!next.equals(known)) {
            known = next;
            made = applications(configured);
            changed.accept(made);
        }
    }

    /** Returns the sorted addresses of a host name, or an empty list if the lookup fails. */
    private List<InetAddress> addresses(HostPort name) {
        try {
            InetAddress[] all = lookup.resolve(name.host());
            failing.remove(name);
            boolean version6 = usesIpv6(name, all);
            return Arrays.stream(all)
                    .filter(address -> address instanceof Inet6Address == version6)
                    .sorted(Comparator.comparing(InetAddress::getAddress, Arrays::compareUnsigned))
                    .toList();
        } catch (UnknownHostException e) {
            // Warn only about a host name that used to resolve. The registry already reports host names that have never
            // resolved.
            if (isKnown(name) && failing.add(name)) {
                log.warn(
                        "static-backends: the host name {} no longer resolves; its last known addresses stay in use",
                        name.host());
            }
            return List.of();
        }
    }

    /**
     * Chooses the address family at which the application listens. Using both would count each machine twice. The
     * present family is preferred, and then the one that the resolver lists first.
     */
    private boolean usesIpv6(HostPort name, InetAddress[] all) {
        if (Arrays.stream(all).map(Inet6Address.class::isInstance).distinct().count() == 1) {
            return all[0] instanceof Inet6Address;
        }
        boolean preferred;
        synchronized (this) {
            preferred = known.getOrDefault(name, List.of(all)).get(0) instanceof Inet6Address;
        }
        List<InetAddress> ordered = Arrays.stream(all)
                .sorted(Comparator.comparing(address -> address instanceof Inet6Address != preferred))
                .toList();
        return Prober.choose(ordered, name.port()) instanceof Inet6Address;
    }

    /** Returns a problem for each host name that used to resolve but no longer does. */
    public List<Problem> problems() {
        return failing.stream()
                .filter(this::isKnown)
                .map(HostPort::host)
                .distinct()
                .map(name -> RoutingProblem.HOST_NAME_UNRESOLVED.about(name))
                .toList();
    }

    private synchronized boolean isKnown(HostPort name) {
        return known.containsKey(name);
    }

    private synchronized Set<HostPort> names() {
        return names;
    }

    private static Set<HostPort> hostNames(List<Application> backends) {
        return backends.stream()
                .map(StaticBackends::addressOf)
                .filter(address -> IpLiteral.parse(address.host()).isEmpty())
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    /** Resolves the endpoints, and groups those that differ only in their address. */
    private List<StaticBackend> applications(List<Application> backends) {
        // The sets remove duplicates, because two host names may resolve to the same address.
        Map<Application, Set<InetSocketAddress>> grouped = new LinkedHashMap<>();
        for (Application backend : backends) {
            grouped.computeIfAbsent(backend.at(Application.NO_PORT, null), first -> new LinkedHashSet<>())
                    .addAll(backend.hasPort() ? resolved(addressOf(backend)) : List.of());
        }
        return grouped.entrySet().stream()
                .map(group -> new StaticBackend(group.getKey(), List.copyOf(group.getValue())))
                .toList();
    }

    private static HostPort addressOf(Application backend) {
        return new HostPort(Objects.requireNonNullElse(backend.host(), "127.0.0.1"), backend.applicationPort());
    }

    private List<InetSocketAddress> resolved(HostPort address) {
        if (IpLiteral.parse(address.host()).isPresent()) {
            return List.of(new InetSocketAddress(address.host(), address.port()));
        }
        List<InetAddress> found = known.get(address);
        return found == null
                ? List.of(InetSocketAddress.createUnresolved(address.host(), address.port()))
                : found.stream()
                        .map(resolved -> new InetSocketAddress(resolved, address.port()))
                        .toList();
    }

    @Override
    public void close() {
        worker.close();
    }
}
