package io.scrimplb.app.hosting.announce;

import io.scrimplb.app.hosting.containers.ContainerWatcher;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.routing.LocalHosts;
import io.scrimplb.io.IpLiteral;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Optional;

/** Finds out what the host of a new target stands for on this machine. Thread-safe; blocks while it looks up a name. */
public final class TargetHosts {
    private final Optional<ContainerWatcher> containers;

    public TargetHosts(Optional<ContainerWatcher> containers) {
        this.containers = containers;
    }

    /** Returns whether a name or an address would lead to another server, or to none, on another machine. */
    public boolean isLocal(String host) {
        List<InetAddress> addresses = resolve(host);
        return LocalHosts.read().contains(host, addresses)
                || containers
                        .flatMap(watcher -> watcher.containerAt(host, addresses))
                        .isPresent();
    }

    /**
     * Returns the container that the host name of an HTTP endpoint stands for. Other protocols keep their host name,
     * because a certificate may be checked against it.
     */
    public Optional<String> containerOf(Application endpoint) {
        return Optional.ofNullable(endpoint.host())
                .filter(host -> endpoint.protocol() == ApplicationProtocol.HTTP)
                .filter(host -> IpLiteral.parse(host).isEmpty() && !NetworkTypes.isLoopback(host))
                .flatMap(host -> containers.flatMap(watcher -> watcher.containerAt(host, resolve(host))));
    }

    private static List<InetAddress> resolve(String host) {
        try {
            return List.of(InetAddress.getAllByName(host));
        } catch (UnknownHostException e) {
            return List.of();
        }
    }
}
