package io.scrimplb.app.routing;

import io.scrimplb.app.core.config.ApplicationDefinition;
import io.scrimplb.app.core.process.Difference;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.registry.StaticBackend;
import io.scrimplb.seed.address.HostLookup;
import io.scrimplb.seed.io.IpLiteral;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The applications that no member announces. Their host names are looked up regularly, on a
 * separate thread.
 *
 * <p>The JDK asks the system, so {@code /etc/hosts} and search domains work as for every other program. The system does
 * not tell how long an answer is valid; the JDK caches it for 30 s. Thread-safe.
 */
public final class StaticBackends implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(StaticBackends.class);
    /** Time between two lookups of all names. Together with the JDK's cache, a change is noticed within 40 s. */
    private static final long INTERVAL_SECONDS = 10;
    /** How long a start or a reload waits for name servers. Later answers are used when they come. */
    private static final long WAIT_SECONDS = 5;

    /** RFC 5737. */
    private static final HostPort EXAMPLE = new HostPort("192.0.2.1", 80);

    private final HostLookup lookup;
    private final Consumer<List<StaticBackend>> changed;
    private final Worker worker = Worker.named("static-names");
    private boolean repeating;
    /** Changed only by the worker. */
    private final Set<String> failing = ConcurrentHashMap.newKeySet();

    private List<ApplicationDefinition> configured = List.of();
    private Map<String, List<InetAddress>> known = Map.of();

    /** One for each of {@link #configured}. */
    private List<StaticBackend> made = List.of();

    private Set<String> names = Set.of();

    /** @param changed gets all applications when an address changed; must return at once */
    public StaticBackends(HostLookup lookup, Consumer<List<StaticBackend>> changed) {
        this.lookup = lookup;
        this.changed = changed;
    }

    /**
     * Replaces the applications and passes them on. Waits for name servers, up to {@value #WAIT_SECONDS} s.
     *
     * @param latest gives the applications to use
     * @return the applications; a name that was not found stays unresolved, and the registry reports it
     */
    public List<StaticBackend> use(Supplier<List<ApplicationDefinition>> latest) {
        configure(latest);
        if (!names().isEmpty()) {
            awaitLookup();
        }
        return passOn();
    }

    /** As {@link #use}, but never blocks. Passes the applications on when name servers have answered. */
    public void useSoon(Supplier<List<ApplicationDefinition>> latest) {
        configure(latest);
        if (names().isEmpty()) {
            passOn();
            return;
        }
        worker.execute(this::lookUp);
        worker.execute(this::passOn);
    }

    /** Asks under the lock, so that of two changes at the same time none is lost. */
    private synchronized void configure(Supplier<List<ApplicationDefinition>> latest) {

        List<ApplicationDefinition> next = List.copyOf(latest.get());
        Difference<ApplicationDefinition> changed = Difference.by(ApplicationDefinition::name, configured, next);
        if (!hostNames(changed.removed()).isEmpty()
                || !hostNames(changed.added()).isEmpty()) {
            names = hostNames(next);
        }
        made = applications(next, this::application);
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
                log.warn("static-backends: the name servers are slow; their answers are used when they arrive");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Looks up every name once. May block for long. */
    void lookUp() {
        Map<String, List<InetAddress>> found = new HashMap<>();
        for (String name : names()) {
            List<InetAddress> addresses = addresses(name);
            if (!addresses.isEmpty()) {
                found.put(name, addresses);
            }
        }
        take(found);
    }

    private synchronized void take(Map<String, List<InetAddress>> found) {
        Map<String, List<InetAddress>> next = new HashMap<>(known);
        next.putAll(found);
        next.keySet().retainAll(names());
        if (!next.equals(known)) {
            known = next;
            made = configured.stream().map(this::application).toList();
            changed.accept(made);
        }
    }

    /** The addresses of a name, sorted; empty if it is not found. */
    private List<InetAddress> addresses(String name) {
        try {
            InetAddress[] all = lookup.resolve(name);
            failing.remove(name);
            // Only one family: a host without IPv6 gets IPv6 addresses too, and an application may listen on one family
            // only.
            boolean version6 = all[0] instanceof Inet6Address;
            return Arrays.stream(all)
                    .filter(address -> address instanceof Inet6Address == version6)
                    .sorted(Comparator.comparing(InetAddress::getAddress, Arrays::compareUnsigned))
                    .toList();
        } catch (UnknownHostException e) {
            // The registry reports names that were never found.
            if (isKnown(name) && failing.add(name)) {
                log.warn(
                        "static-backends: the host name {} no longer resolves; its last known addresses stay in use",
                        name);
            }
            return List.of();
        }
    }

    /** The host names that were found before, and are not now. */
    public List<Problem> problems() {
        return failing.stream()
                .filter(this::isKnown)
                .map(name -> RoutingProblem.HOST_NAME_UNRESOLVED.about(name))
                .toList();
    }

    private synchronized boolean isKnown(String name) {
        return known.containsKey(name);
    }

    private synchronized Set<String> names() {
        return names;
    }

    private static Set<String> hostNames(List<ApplicationDefinition> backends) {
        return backends.stream()
                .flatMap(backend -> backend.addresses().stream())
                .map(HostPort::host)
                .filter(host -> IpLiteral.parse(host).isEmpty())
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    /** The applications that other configurations would give. Changes nothing, and asks no name server: a new name gets an address for examples. */
    public synchronized List<StaticBackend> preview(List<ApplicationDefinition> backends) {
        return applications(backends, one -> {
            StaticBackend real = application(one);
            return one.local().isPresent() || isUnresolved(real)
                    ? application(one.withAddresses(List.of(EXAMPLE)))
                    : real;
        });
    }

    private static boolean isUnresolved(StaticBackend application) {
        return application.addresses().stream().anyMatch(InetSocketAddress::isUnresolved);
    }

    /** Makes only those applications that are not there yet. That is quick if the backends are sorted by name. */
    private List<StaticBackend> applications(
            List<ApplicationDefinition> backends, Function<ApplicationDefinition, StaticBackend> maker) {
        List<StaticBackend> applications = new ArrayList<>(backends.size());
        int at = 0;
        for (ApplicationDefinition backend : backends) {
            while (at < made.size()
                    && !Objects.equals(configured.get(at), backend)
                    && configured.get(at).name().compareTo(backend.name()) <= 0) {
                at++;
            }
            StaticBackend same =
                    at < made.size() && Objects.equals(configured.get(at), backend) ? made.get(at++) : null;
            applications.add(same != null && (names.isEmpty() || !isUnresolved(same)) ? same : maker.apply(backend));
        }
        return List.copyOf(applications);
    }

    private StaticBackend application(ApplicationDefinition backend) {
        // A set, because two names may have the same address.
        Set<InetSocketAddress> addresses = new LinkedHashSet<>();
        for (HostPort address : backend.addresses()) {
            addresses.addAll(resolved(address));
        }
        return new StaticBackend(backend.application(), List.copyOf(addresses));
    }

    private List<InetSocketAddress> resolved(HostPort address) {
        if (IpLiteral.parse(address.host()).isPresent()) {
            return List.of(new InetSocketAddress(address.host(), address.port()));
        }
        List<InetAddress> found = known.get(address.host());
        return found == null
                ? List.of(InetSocketAddress.createUnresolved(address.host(), address.port()))
                : found.stream()
                        .map(each -> new InetSocketAddress(each, address.port()))
                        .toList();
    }

    @Override
    public void close() {
        worker.close();
    }
}
