package io.scrimplb.app.routing.tunnel;

import io.scrimplb.app.core.certificates.JdkCrypto;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.TunnelPort;
import io.scrimplb.proxy.spec.TunnelAddress;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Assigns each tunnelled backend a {@link TunnelAddress}, a synthetic IP address that stands for its tunnel. Not
 * thread-safe.
 *
 * <p>The address is a hash of the backend's rights, name and real address, so it is the same on all load balancers and
 * across restarts. Anything that refers to an endpoint by address, such as a sticky cookie or an operator's override,
 * thus stays valid.
 *
 * <p>A backend that leaves the cluster keeps its address until another backend needs it, because its tunnel may still
 * work.
 */
final class TunnelAddresses {
    /** Maximum number of backends with tunnels. At the limit, a departed backend is evicted. */
    static final int MAX_BACKENDS = 1_000;

    /** Maximum number of tunnelled backends with identical token rights. Each backend costs a few hundred kilobytes. */
    static final int MAX_OF_ONE_TOKEN = 50;

    private record Holder(Member member, InetAddress address, Claims rights) {}

    private final Consumer<String> removed;

    /** The assigned addresses by member ID, oldest first. */
    private final Map<String, Holder> holders = new LinkedHashMap<>();

    /**
     * @param removed called when a backend loses its address, with that backend's {@link TunnelPort#holder} value. It
     *     is not called when a backend restarts and gets the same address again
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
    Optional<InetAddress> of(Member backend, Claims rights, Set<String> present) {
        Holder known = holders.get(backend.id());
        if (known != null) {
            return Optional.of(known.address());
        }
        InetAddress usual = hash(describe(rights) + '\n' + backend.name() + '\n' + AddressText.of(backend.address()));
        Predicate<Holder> alike = holder -> describe(holder.rights()).equals(describe(rights));
        // If a departed backend has this address, assume that it was this backend's previous run and reuse the address.
        // The token rights must match, or the new backend could receive another tenant's requests.
        holders.entrySet()
                .removeIf(last -> last.getValue().address().equals(usual)
                        && alike.test(last.getValue())
                        && !present.contains(last.getKey()));
        boolean room = (rights.isOperator() || makeRoom(alike, MAX_OF_ONE_TOKEN, present))
                && makeRoom(holder -> true, MAX_BACKENDS, present);
        if (!room) {
            return Optional.empty();
        }
        // Resolve collisions, such as two Raspberry Pis in different homes with the same default name and private
        // address.
        InetAddress address = usual;
        for (int twin = 0; isTaken(address); twin++) {
            address = hash(backend.id() + twin);
        }
        holders.put(backend.id(), new Holder(backend, address, rights));
        return Optional.of(address);
    }

    private boolean isTaken(InetAddress address) {
        return holders.values().stream().anyMatch(holder -> holder.address().equals(address));
    }

    private boolean makeRoom(Predicate<Holder> among, int limit, Set<String> present) {
        return holders.values().stream().filter(among).count() < limit || removeAbsent(among, present);
    }

    /** Evicts the oldest matching backend that has left the cluster. Returns false if there is none. */
    private boolean removeAbsent(Predicate<Holder> among, Set<String> present) {
        for (Map.Entry<String, Holder> holder : holders.entrySet()) {
            String id = holder.getKey();
            if (!present.contains(id) && among.test(holder.getValue())) {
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
        return TunnelAddress.of(ByteBuffer.wrap(JdkCrypto.sha256(text.getBytes(StandardCharsets.UTF_8)))
                .getLong());
    }
}
