package io.scrimplb.app.agent.announce;

import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.proxy.transport.Prober;
import io.scrimplb.seed.address.HostLookup;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Periodically resolves the host names in application addresses. Uses no thread while there are no host names.
 * Thread-safe.
 */
final class WatchedHosts implements AutoCloseable {
    /** Interval between lookups. The JVM also caches results for several seconds. */
    static final Duration PAUSE = Duration.ofSeconds(2);

    private final HostLookup resolver;
    private final Worker worker;
    private final Map<HostPort, InetAddress> addresses = new ConcurrentHashMap<>();
    private final Set<HostPort> unknown = ConcurrentHashMap.newKeySet();
    private Set<HostPort> hosts = Set.of();
    private Worker.Scheduled lookups = Worker.Scheduled.NONE;
    private volatile Runnable changed = () -> {};

    WatchedHosts(HostLookup resolver, Worker worker) {
        this.resolver = resolver;
        this.worker = worker;
    }

    /**
     * Sets a listener for changed lookup results.
     *
     * @param listener called with no lock held
     */
    void onChange(Runnable listener) {
        changed = listener;
    }

    /** Sets the hosts to resolve periodically. Does not block. */
    synchronized void follow(Set<HostPort> next) {
        Set<HostPort> names = next.stream()
                .filter(host -> IpLiteral.parse(host.host()).isEmpty())
                .collect(Collectors.toSet());
        if (!names.equals(hosts)) {
            hosts = names;
            lookups.cancel();
            addresses.keySet().retainAll(names);
            unknown.retainAll(names);
            lookups = names.isEmpty()
                    ? Worker.Scheduled.NONE
                    : worker.every(Duration.ZERO, PAUSE, () -> names.forEach(this::lookUp));
        }
    }

    /**
     * Resolves a host name again. Chooses an address at which the application listens, preferably the stored
     * address or else an IPv4 address. The stored address is also kept if the lookup fails.
     */
    private void lookUp(HostPort host) {
        boolean addressChanged;
        try {
            InetAddress stored = addresses.get(host);
            List<InetAddress> found = Stream.of(resolver.resolve(host.host()))
                    .sorted(Comparator.comparing((InetAddress address) -> !address.equals(stored))
                            .thenComparing(address -> !(address instanceof Inet4Address)))
                    .toList();
            InetAddress chosen = Prober.choose(found, host.port());
            addresses.put(host, chosen);
            addressChanged = unknown.remove(host) || !chosen.equals(stored);
        } catch (UnknownHostException e) {
            addressChanged = unknown.add(host);
        }
        if (addressChanged) {
            changed.run();
        }
    }

    /** Returns a host's IP address, or empty if the host has never been resolved. */
    Optional<InetAddress> address(HostPort host) {
        return IpLiteral.parse(host.host()).or(() -> Optional.ofNullable(addresses.get(host)));
    }

    /** Returns whether the latest DNS lookup of {@code host} failed. */
    boolean isUnknown(HostPort host) {
        return unknown.contains(host);
    }

    @Override
    public void close() {
        worker.close();
    }
}
