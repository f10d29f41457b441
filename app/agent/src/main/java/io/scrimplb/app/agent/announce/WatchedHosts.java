package io.scrimplb.app.agent.announce;

import io.scrimplb.app.core.process.Worker;
import io.scrimplb.seed.address.HostLookup;
import io.scrimplb.seed.io.IpLiteral;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Periodically resolves the host names in application addresses. Uses no thread while there are no host names.
 * Thread-safe.
 */
final class WatchedHosts implements AutoCloseable {
    /** Interval between lookups. The JVM also caches results for several seconds. */
    static final Duration PAUSE = Duration.ofSeconds(2);

    private final HostLookup resolver;
    private final Worker worker;
    private final Map<String, InetAddress> addresses = new ConcurrentHashMap<>();
    private final Set<String> unknown = ConcurrentHashMap.newKeySet();
    private Set<String> hosts = Set.of();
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
    synchronized void follow(Set<String> next) {
        Set<String> names =
                next.stream().filter(host -> IpLiteral.parse(host).isEmpty()).collect(Collectors.toSet());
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
     * Resolves a host name again. The stored address is kept if it is still among the results, or if the lookup fails.
     * Otherwise it is replaced with one of the results, preferably an IPv4 address.
     */
    private void lookUp(String host) {
        boolean news;
        try {
            List<InetAddress> found = List.of(resolver.resolve(host));
            news = unknown.remove(host);
            if (address(host).filter(found::contains).isEmpty()) {
                addresses.put(
                        host,
                        found.stream()
                                .filter(Inet4Address.class::isInstance)
                                .findFirst()
                                .orElse(found.get(0)));
                news = true;
            }
        } catch (UnknownHostException e) {
            news = unknown.add(host);
        }
        if (news) {
            changed.run();
        }
    }

    /** Returns a host's IP address, or empty if the host has never been resolved. */
    Optional<InetAddress> address(String host) {
        return IpLiteral.parse(host).or(() -> Optional.ofNullable(addresses.get(host)));
    }

    /** Returns whether the latest DNS lookup of {@code host} failed. */
    boolean isUnknown(String host) {
        return unknown.contains(host);
    }

    @Override
    public void close() {
        worker.close();
    }
}
