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
 * Gives backends their {@link TunnelAddress}. It follows from a backend's rights, name and own address. So all load balancers choose the
 * same one, and a backend gets it again after a restart: cookies, hashes and what operators decided stay valid. A backend that left keeps
 * its address until another needs it, because its tunnel may work while the cluster does not. Not thread-safe.
 */
final class TunnelAddresses {
    /** Backends with tunnels. One that has left makes room. */
    static final int MAX_BACKENDS = 1_000;

    /** The same for those whose join tokens allow the same. Each costs some hundred kilobytes. */
    static final int MAX_OF_ONE_TOKEN = 50;

    private record Holder(Member member, InetAddress address, Claims rights) {}

    private final Consumer<String> removed;

    /** By member id, the oldest first. */
    private final Map<String, Holder> holders = new LinkedHashMap<>();

    /** @param removed gets the {@link TunnelPort#holder} of each backend that loses its address, except to its own next run */
    TunnelAddresses(Consumer<String> removed) {
        this.removed = removed;
    }

    /**
     * The address of a backend. Empty if there are too many.
     *
     * @param rights what its connection proves
     * @param present ids of the members of the cluster
     */
    Optional<InetAddress> of(Member backend, Claims rights, Set<String> present) {
        Holder known = holders.get(backend.id());
        if (known != null) {
            return Optional.of(known.address());
        }
        InetAddress usual = hash(describe(rights) + '\n' + backend.name() + '\n' + AddressText.of(backend.address()));
        Predicate<Holder> alike = holder -> describe(holder.rights()).equals(describe(rights));
        // Its last run. Never a backend with other rights, whose requests it would get.
        holders.entrySet()
                .removeIf(last -> last.getValue().address().equals(usual)
                        && alike.test(last.getValue())
                        && !present.contains(last.getKey()));
        boolean room = (rights.isOperator() || makeRoom(alike, MAX_OF_ONE_TOKEN, present))
                && makeRoom(holder -> true, MAX_BACKENDS, present);
        if (!room) {
            return Optional.empty();
        }
        // Such as two Raspberry Pis in two homes, both with the default name at the first address.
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

    /** Removes the oldest of them that is not in the cluster. Returns false if there is none. */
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

    /** The same for tokens that allow the same, whatever the order of their domains. */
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
