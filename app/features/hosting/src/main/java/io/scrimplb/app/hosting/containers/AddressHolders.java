package io.scrimplb.app.hosting.containers;

import io.scrimplb.app.hosting.containers.engine.Container;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Tells which container holds an address, from the engine's description of its containers and nothing else.
 *
 * @param all all containers of the engine
 */
record AddressHolders(Collection<Container> all) {
    /**
     * Returns the container whose addresses lead to the given one. That is the container itself, unless it shares the
     * network of another one, as in a pod. Returns empty if that network is gone: it ends when its owner stops, and a
     * restart creates a new network, which the containers that are already running do not enter.
     */
    Optional<Container> holderFor(Container container) {
        Container holder = container;
        boolean restarted = false;
        for (int links = 0; holder.networking().owner().isPresent(); links++) {
            Container owner = ownerOf(holder).orElse(null);
            if (owner == null || links == all.size()) {
                return Optional.empty();
            }
            restarted |= owner.started().isAfter(holder.started());
            holder = owner;
        }
        boolean exists = holder.networking().isHost() || (hasOwnNetwork(holder) && !restarted);
        return exists ? Optional.of(holder) : Optional.empty();
    }

    /** Returns the container that the given one names as its network. */
    Optional<Container> ownerOf(Container container) {
        return container
                .networking()
                .owner()
                .flatMap(owner -> all.stream()
                        .filter(other ->
                                other.id().equals(owner) || other.name().equals(owner))
                        .max(Comparator.comparing(Container::created)));
    }

    /** Returns the containers that hold every one of the addresses. */
    List<Container> holdersOf(List<InetAddress> addresses) {
        return all.stream()
                .filter(container -> hasOwnNetwork(container)
                        && container.networking().addresses().containsAll(addresses))
                .toList();
    }

    /**
     * Returns the other containers that are described with an address or a published port of the given one. The engine
     * gives each to only one container, so one of the descriptions is out of date.
     */
    List<Container> rivalsOf(Container container) {
        return all.stream()
                .filter(other -> !other.id().equals(container.id()) && hasOwnNetwork(other) && hasOwnNetwork(container))
                .filter(other -> overlap(container.networking(), other.networking()))
                .toList();
    }

    private static boolean hasOwnNetwork(Container container) {
        return (container.state().runs() || container.state() == Container.State.PAUSED)
                && container.networking().owner().isEmpty();
    }

    private static boolean overlap(Container.Networking first, Container.Networking second) {
        return !Collections.disjoint(first.addresses(), second.addresses())
                || !Collections.disjoint(hostPorts(first.published()), hostPorts(second.published()))
                || !Collections.disjoint(hostPorts(first.publishedUdp()), hostPorts(second.publishedUdp()));
    }

    private static List<Integer> hostPorts(Map<Integer, List<InetSocketAddress>> published) {
        return published.values().stream()
                .flatMap(List::stream)
                .map(InetSocketAddress::getPort)
                .toList();
    }
}
