package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.ClientChain;
import io.scrimplb.proxy.transport.address.NetworkSet;
import java.net.InetAddress;
import java.util.List;

/** The networks of a rule that is tested against a {@link ClientChain}. Immutable. */
final class ClientNetworks {
    private final NetworkSet all;

    /** The entries that are single addresses. They are kept apart, because a set drops what a larger entry covers. */
    private final NetworkSet singles;

    /** @throws IllegalArgumentException if an entry is invalid */
    ClientNetworks(List<String> entries) {
        all = NetworkSet.parse(entries);
        singles = NetworkSet.parse(
                entries.stream().filter(NetworkSet::isSingleAddress).toList());
    }

    boolean contains(InetAddress address) {
        return all.contains(address);
    }

    boolean namesExactly(InetAddress address) {
        return singles.contains(address);
    }

    /** The test for a rule that gives a client something. */
    boolean containsAll(ClientChain chain) {
        return contains(chain.client())
                && (!chain.hasVisitors() || chain.visitorsPass(this::containsVisitor, namesExactly(chain.client())));
    }

    private boolean containsVisitor(InetAddress visitor) {
        return !ClientChain.isUnknown(visitor) && contains(visitor);
    }

    /** The test for a rule that restricts a client. An address that cannot be read may be any address. */
    boolean containsAny(ClientChain chain) {
        return contains(chain.client())
                || (chain.hasVisitors()
                        && chain.visitors().stream()
                                .anyMatch(visitor -> ClientChain.isUnknown(visitor) || contains(visitor)));
    }
}
