package io.scrimplb.app.fleet.tree;

import io.scrimplb.app.routing.registry.ExportedUpstream;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.membership.Branch;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.wire.WireLimits;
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
 * The ports at which parents reach the applications: one for each version of each. A port must not soon lead to another
 * application, because a parent may not have heard of the change. Not thread-safe.
 */
public final class ParentPorts {

    /** Ports in use. As many as one announcement has room for. */
    static final int MAX_PORTS = WireLimits.APPLICATIONS;

    /** Ports that are kept for versions that have gone. The oldest is freed first. */
    static final int MAX_KEPT = 200;

    /** Least time for which such a port stays open, so that parents get an answer until they have heard of the change. */
    static final Duration LINGER = Duration.ofSeconds(10);

    /** Time for which nobody else gets it. */
    static final Duration KEEP = Duration.ofMinutes(10);

    private static final String LISTENER = "parents-";

    /** @param version empty for endpoints without one */
    public record Key(String application, String version) {}

    private static final class Slot {

        private final int port;

        /** As it was last served; null if only an earlier run of this process served it. */
        private @Nullable ExportedUpstream served;

        /** Null while it is served. */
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

    /** Of those that have gone, the oldest comes first. */
    private final Map<Key, Slot> slots = new LinkedHashMap<>();

    /** Ports that could not be bound, and when. */
    private final Map<Integer, Instant> busy = new HashMap<>();

    /**
     * @param address where the ports listen
     * @param before the ports of an earlier run of this process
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
     * Adds the listeners for parents to a spec. A version for which no port is left gets none.
     *
     * @param fallback certificate for the case that the spec has none
     */
    public ProxySpec extend(
            ProxySpec spec, List<ExportedUpstream> served, Supplier<CertificateSpec> fallback, Instant now) {
        assign(
                served,
                spec.listeners().stream().map(one -> one.address().getPort()).collect(Collectors.toSet()),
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
        // Of two listeners with the same address, the proxy opens the first.
        listeners.addAll(spec.listeners());
        TlsSpec tls = spec.tls();
        if (tls.certificates().isEmpty()
                && listeners.stream().anyMatch(one -> one instanceof HttpListenerSpec http && http.tls())) {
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
        // The parent sends requests for all hosts that any child has under this name.
        // A tenant must not get those of others by choosing their name.
        Set<String> hosts = application.tenant() == null
                ? Set.of(Claims.ANY_DOMAIN)
                : application.routes().keySet();
        hosts.forEach(host -> routes.add(new RouteSpec(name, host, "/", application.name())));
    }

    private void assign(List<ExportedUpstream> served, Set<Integer> ofClients, Instant now) {
        Map<Key, ExportedUpstream> wanted = new LinkedHashMap<>();
        served.forEach(application -> application.versions().stream()
                .limit(Branch.MAX_VERSIONS)
                .forEach(version -> wanted.put(new Key(application.name(), version.text()), application)));
        // An open port stays. Else a member could ask for it as its listen port, and get the requests of another
        // application.
        slots.values().removeIf(slot -> !slot.isOpen(now) && ofClients.contains(slot.port));
        retire(wanted.keySet(), now);
        Set<Integer> taken = new HashSet<>(ofClients);
        taken.addAll(busy.keySet());
        slots.values().forEach(slot -> taken.add(slot.port));
        long room =
                MAX_PORTS - wanted.keySet().stream().filter(slots::containsKey).count();
        for (Map.Entry<Key, ExportedUpstream> each : wanted.entrySet()) {
            Key key = each.getKey();
            if (!slots.containsKey(key) && room > 0) {
                free(key, taken).ifPresent(port -> slots.put(key, new Slot(port)));
                room--;
            }
            Slot slot = slots.get(key);
            if (slot != null) {
                slot.served = each.getValue();
                slot.goneSince = null;
            }
        }
    }

    private void retire(Set<Key> wanted, Instant now) {
        List<Key> gone = new ArrayList<>();
        for (Map.Entry<Key, Slot> each : new LinkedHashMap<>(slots).entrySet()) {
            if (each.getValue().goneSince == null && !wanted.contains(each.getKey())) {
                each.getValue().goneSince = now;
                slots.remove(each.getKey());
                slots.put(each.getKey(), each.getValue());
            }
        }
        Instant limit = now.minus(KEEP);
        busy.values().removeIf(since -> since.isBefore(limit));
        slots.entrySet()
                .removeIf(each -> !wanted.contains(each.getKey())
                        && each.getValue().goneSince != null
                        && each.getValue().goneSince.isBefore(limit));
        slots.keySet().stream().filter(key -> !wanted.contains(key)).forEach(gone::add);
        gone.subList(0, Math.max(0, gone.size() - MAX_KEPT)).forEach(slots::remove);
    }

    /** Begins at a hash of the key, so that a load balancer that has lost its files most likely chooses as before. */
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
     * Gives up the ports that the proxy could not bind.
     *
     * @return whether there were any, so that {@link #extend} will choose others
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

    /** The ports that are in use or kept. */
    public Map<Key, Integer> ports() {
        Map<Key, Integer> ports = new LinkedHashMap<>();
        slots.forEach((key, slot) -> ports.put(key, slot.port));
        return ports;
    }
}
