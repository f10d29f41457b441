package io.scrimplb.app.fleet.tree;

import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.application.Branch;
import io.scrimplb.app.routing.planner.ExportedUpstream;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import io.scrimplb.proxy.spec.CertificateSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.ListenerSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.SpecProblem;
import io.scrimplb.proxy.spec.TcpListenerSpec;
import io.scrimplb.proxy.spec.TlsSpec;
import io.scrimplb.proxy.spec.UdpListenerSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Allocates one port per application version, for parent load balancers to connect to. A freed port stays reserved for
 * a while, because a parent may still be sending requests to it. Not thread-safe.
 */
public final class ParentPorts {

    /**
     * Maximum number of ports open to parent load balancers. A parent sees each port as one application, so this equals
     * the protocol's limit on applications.
     */
    static final int MAX_PORTS = 500;

    /**
     * Maximum number of ports that stay reserved for application versions that are no longer served. The oldest
     * reservation is released first.
     */
    static final int MAX_KEPT = 200;

    /**
     * Minimum time that a port stays open after its application version has gone. Parent load balancers keep sending
     * requests to the port until they learn of the change.
     */
    static final Duration LINGER = Duration.ofSeconds(10);

    /**
     * How long an unused port stays reserved. If the port were reassigned sooner, a parent load balancer with outdated
     * routes could reach the wrong application.
     */
    static final Duration KEEP = Duration.ofMinutes(10);

    private static final String LISTENER = "parents-";

    /**
     * Identifies the application version to which a port leads.
     *
     * @param version empty for unversioned endpoints
     */
    public record Key(String application, String version) {}

    private static final class Slot {

        private final int port;

        /**
         * The application most recently served on this port. After a restart, this is null until the application
         * reappears.
         */
        private @Nullable ExportedUpstream served;

        /** When this port's application version stopped being served, or null if it is still being served. */
        private @Nullable Instant goneSince;

        Slot(int port) {
            this.port = port;
        }

        boolean isOpen(Instant now) {
            return served != null && (goneSince == null || now.isBefore(goneSince.plus(LINGER)));
        }
    }

    private final PortRange range;
    private final InetAddress address;

    /**
     * The port allocated to each application version. When a version stops being served, its entry moves to the end, so
     * that unused ports can be released oldest first.
     */
    private final Map<Key, Slot> slots = new LinkedHashMap<>();

    /** Ports that could not be bound, each with the time of the failure. */
    private final Map<Integer, Instant> busy = new HashMap<>();

    /**
     * @param address the local address to which the ports are bound
     * @param before the ports that were allocated before the last restart, which parent load balancers may still be
     *     using
     */
    public ParentPorts(PortRange range, InetAddress address, Map<Key, Integer> before) {
        this.range = range;
        this.address = address;
        before.forEach((key, port) -> {
            if (range.contains(port)) {
                slots.put(key, new Slot(port));
            }
        });
    }

    /**
     * Returns {@code spec} with an extra listener for each application version, to which parent load balancers send
     * their requests. A version gets no listener if no port is available.
     *
     * @param fallback the certificate for HTTPS listeners if {@code spec} has none
     */
    public ProxySpec extend(
            ProxySpec spec, List<ExportedUpstream> served, Supplier<CertificateSpec> fallback, Instant now) {
        assign(
                served,
                spec.listeners().stream().map(listener -> listener.port()).collect(Collectors.toSet()),
                now);
        Set<String> upstreams =
                spec.upstreams().stream().map(UpstreamSpec::name).collect(Collectors.toSet());
        List<ListenerSpec> listeners = new ArrayList<>();
        List<RouteSpec> routes = new ArrayList<>(spec.routes());
        slots.forEach((key, slot) -> {
            ExportedUpstream application = slot.served;
            if (application != null && slot.isOpen(now) && upstreams.contains(key.application())) {
                listen(application, key.version(), slot.port, listeners, routes);
            }
        });
        // Add the regular listeners after the ones for parent load balancers. If two listeners have the same address,
        // the earlier one gets it.
        listeners.addAll(spec.listeners());
        TlsSpec tls = spec.tls();
        if (tls.certificates().isEmpty()
                && listeners.stream().anyMatch(listener -> listener instanceof HttpListenerSpec http && http.tls())) {
            tls = new TlsSpec(List.of(fallback.get()), tls.passthroughs(), tls.challenges(), tls.http2(), tls.http3());
        }
        return new ProxySpec(
                spec.revision(),
                listeners,
                routes,
                spec.upstreams(),
                tls,
                spec.limits(),
                spec.timeouts(),
                spec.trustedProxies(),
                spec.identity());
    }

    private void listen(
            ExportedUpstream application,
            String version,
            int port,
            List<ListenerSpec> listeners,
            List<RouteSpec> routes) {
        String name = LISTENER + port;
        InetSocketAddress at = new InetSocketAddress(address, port);
        ApplicationProtocol protocol = application.protocol();
        if (!protocol.isHttp()) {
            listeners.add(
                    protocol.usesTcp()
                            ? new TcpListenerSpec(name, at, application.name(), Optional.of(version))
                            : new UdpListenerSpec(name, at, application.name(), Optional.of(version)));
            return;
        }
        listeners.add(new HttpListenerSpec(
                name, at, protocol == ApplicationProtocol.HTTPS, OptionalInt.empty(), Optional.of(version)));
        // The parent merges applications by name, so it may send requests for hosts that a limited backend must not
        // get.
        Set<String> hosts = application.limited() ? application.routes().keySet() : Set.of(Claims.ANY_DOMAIN);
        hosts.forEach(host -> routes.add(new RouteSpec(name, host, "/", application.name())));
    }

    private void assign(List<ExportedUpstream> served, Set<Integer> ofClients, Instant now) {
        Map<Key, ExportedUpstream> wanted = new LinkedHashMap<>();
        served.forEach(application -> application.versions().stream()
                .limit(Branch.MAX_VERSIONS)
                .forEach(version -> wanted.put(new Key(application.name(), version.text()), application)));
        // Release a reserved port if an application wants to listen on it. Keep ports that are still open to parent
        // load balancers, so that the application cannot intercept their requests.
        slots.values().removeIf(slot -> !slot.isOpen(now) && ofClients.contains(slot.port));
        retire(wanted.keySet(), now);
        Set<Integer> taken = new HashSet<>(ofClients);
        taken.addAll(busy.keySet());
        slots.values().forEach(slot -> taken.add(slot.port));
        long room =
                MAX_PORTS - wanted.keySet().stream().filter(slots::containsKey).count();
        for (Map.Entry<Key, ExportedUpstream> entry : wanted.entrySet()) {
            Key key = entry.getKey();
            if (!slots.containsKey(key) && room > 0) {
                free(key, taken).ifPresent(port -> slots.put(key, new Slot(port)));
                room--;
            }
            Slot slot = slots.get(key);
            if (slot != null) {
                slot.served = entry.getValue();
                slot.goneSince = null;
            }
        }
    }

    private void retire(Set<Key> wanted, Instant now) {
        List<Key> gone = new ArrayList<>();
        for (Map.Entry<Key, Slot> entry : new LinkedHashMap<>(slots).entrySet()) {
            if (entry.getValue().goneSince == null && !wanted.contains(entry.getKey())) {
                entry.getValue().goneSince = now;
                slots.remove(entry.getKey());
                slots.put(entry.getKey(), entry.getValue());
            }
        }
        Instant limit = now.minus(KEEP);
        busy.values().removeIf(since -> since.isBefore(limit));
        slots.entrySet()
                .removeIf(entry -> !wanted.contains(entry.getKey())
                        && entry.getValue().goneSince != null
                        && entry.getValue().goneSince.isBefore(limit));
        slots.keySet().stream().filter(key -> !wanted.contains(key)).forEach(gone::add);
        gone.subList(0, Math.max(0, gone.size() - MAX_KEPT)).forEach(slots::remove);
    }

    /**
     * Finds a free port. The search starts at a hash of the key, so that a load balancer that has lost its state will
     * probably choose the same port again.
     */
    private OptionalInt free(Key key, Set<Integer> taken) {
        int size = range.last() - range.first() + 1;
        int start = Math.floorMod((key.application() + ' ' + key.version()).hashCode(), size);
        for (int i = 0; i < size; i++) {
            int port = range.first() + (start + i) % size;
            if (taken.add(port)) {
                return OptionalInt.of(port);
            }
        }
        return OptionalInt.empty();
    }

    /**
     * Releases the ports that the proxy could not bind. The next call to {@link #extend} chooses replacements.
     *
     * @return whether any port was released
     */
    public boolean giveUpBusy(List<SpecProblem> problems, Instant now) {
        Set<String> unbound = problems.stream()
                .filter(SpecProblem::bindFailure)
                .map(SpecProblem::name)
                .collect(Collectors.toSet());
        List<Slot> failed = slots.values().stream()
                .filter(slot -> unbound.contains(LISTENER + slot.port))
                .toList();
        failed.forEach(slot -> busy.put(slot.port, now));
        return slots.values().removeAll(failed);
    }

    /** Returns the ports that are in use or reserved. */
    public Map<Key, Integer> ports() {
        Map<Key, Integer> ports = new LinkedHashMap<>();
        slots.forEach((key, slot) -> ports.put(key, slot.port));
        return ports;
    }
}
