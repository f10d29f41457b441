package io.scrimplb.app.routing.tunnel;

import io.scrimplb.io.Sha256;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.TunnelPort;
import io.scrimplb.proxy.spec.TunnelAddress;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Assigns a synthetic IP address to each tunneled backend; see {@link TunnelAddress}. Not thread-safe.
 *
 * <p>Sticky cookies and operator overrides identify endpoints by address, so the synthetic address must be the same on
 * all load balancers and across restarts. It is therefore derived from a hash of the backend's permissions, name and
 * real address.
 *
 * <p>A backend that drops out of the cluster keeps its synthetic address, because its tunnel may still work. The
 * address is taken away only to make room for another backend.
 */
final class TunnelAddresses {
    /**
     * Maximum number of backends with tunnels. At the limit, a new backend replaces a backend that has left the
     * cluster.
     */
    static final int MAX_BACKENDS = 1_000;

    private record Holder(Member member, InetAddress address, Claims rights) {}

    private final Consumer<String> removed;

    /** The assigned addresses by member ID, oldest first. */
    private final Map<String, Holder> holders = new LinkedHashMap<>();

    /**
     * @param removed receives the id (see {@link TunnelPort#holder}) of each backend that loses its address. A backend
     *     that restarts and keeps its address is not reported
     */
    TunnelAddresses(Consumer<String> removed) {
        this.removed = removed;
    }

    /**
     * Returns a backend's tunnel address, assigning it if necessary. Returns empty if a limit has been reached.
     *
     * @param rights the rights verified from the backend's connection
     * @param present the IDs of the cluster's members
     */
    Optional<InetAddress> assign(Member backend, Claims rights, Set<String> present) {
        Holder known = holders.get(backend.id());
        if (known != null) {
            return Optional.of(known.address());
        }
        InetAddress usual = hash(describe(rights) + '\n' + backend.name() + '\n' + AddressText.of(backend.address()));
        Predicate<Holder> alike = holder -> describe(holder.rights()).equals(describe(rights));
        // Let a restarted backend reclaim the address of its previous process. The rights must match, so that one
        // backend cannot take another backend's address.
        holders.entrySet()
                .removeIf(last -> last.getValue().address().equals(usual)
                        && alike.test(last.getValue())
                        && !present.contains(last.getKey()));
        if (holders.size() >= MAX_BACKENDS && !removeAbsent(present)) {
            return Optional.empty();
        }
        // Two backends can hash to the same tunnel address, such as Raspberry Pis in different homes with the same
        // default name and private IP address. If the address is taken, derive another from the backend's ID.
        InetAddress address = usual;
        for (int collision = 0; isTaken(address); collision++) {
            address = hash(backend.id() + collision);
        }
        holders.put(backend.id(), new Holder(backend, address, rights));
        return Optional.of(address);
    }

    private boolean isTaken(InetAddress address) {
        return holders.values().stream().anyMatch(holder -> holder.address().equals(address));
    }

    /** Evicts the oldest backend that has left the cluster. Returns false if there is none. */
    private boolean removeAbsent(Set<String> present) {
        for (Map.Entry<String, Holder> holder : holders.entrySet()) {
            String id = holder.getKey();
            if (!present.contains(id)) {
                holders.remove(id);
                removed.accept(TunnelPort.holder(holder.getValue().member()));
                return true;
            }
        }
        return false;
    }

    /** Returns a canonical string for a set of rights, independent of the order of its domains. */
    private static String describe(Claims rights) {
        return rights.unlimited()
                ? ""
                : rights.domains().stream().sorted().distinct().toList() + " " + rights.ports() + " "
                        + rights.addresses();
    }

    private static InetAddress hash(String text) {
        return TunnelAddress.of(ByteBuffer.wrap(Sha256.hash(text)).getLong());
    }
}
