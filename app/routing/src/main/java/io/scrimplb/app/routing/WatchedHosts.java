package io.scrimplb.app.routing;

import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.platform.process.ContainerBridges;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.disk.DiskQueue;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.seed.address.HostLookup;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/**
 * Looks up the host names of endpoints every second, through the system's resolver. The program turns off the JDK's cache.
 * Uses no thread while there are no host names. Thread-safe.
 *
 * <p>A container's address goes to the next container as soon as it is free. So a name without an answer loses its
 * addresses at once if it has no dot, or if they are on a container network. Other names keep theirs, because the name
 * server may merely be down.
 */
public final class WatchedHosts implements AutoCloseable {

    /** The time between two lookups of a name. */
    public static final Duration PAUSE = Duration.ofSeconds(1);

    /**
     * How long an address on a container network outlasts a lookup that does not return. The engine answers at once for a
     * running container, but forwards other names to a name server that may be slow.
     */
    static final Duration CONTAINER_WAIT = Duration.ofMillis(500);

    /** Maximum number of lookups in progress, for each kind of name. Each has a thread, so that a slow name delays no other. */
    private static final int MAX_LOOKUPS = 64;

    /** Selects the addresses to use from an answer. May block. */
    public interface Choice {
        /** @param present the addresses that are in use; may be empty */
        List<InetAddress> of(List<InetAddress> answer, List<InetAddress> present, int port);
    }

    /**
     * What is known about a name.
     *
     * @param addresses the addresses to use; empty if there are none
     * @param network the container network of these addresses, if any
     * @param failing whether the latest lookup gave no answer
     */
    public record Resolution(List<InetAddress> addresses, Optional<AddressRange> network, boolean failing) {
        private static final Resolution PENDING = new Resolution(List.of(), Optional.empty(), false);
        private static final Resolution UNKNOWN = new Resolution(List.of(), Optional.empty(), true);
    }

    private final HostLookup resolver;
    private final Choice choice;
    private final Function<InetAddress, Optional<AddressRange>> containerNetworks;
    private final Worker timers;
    private final Executor lookups;
    private final Executor containerLookups;
    private final Map<HostPort, Name> names = new HashMap<>();
    private final AtomicBoolean notificationDue = new AtomicBoolean();
    private boolean closed;
    private volatile Runnable listener = () -> {};

    public WatchedHosts(HostLookup resolver, Choice choice) {
        this(
                resolver,
                choice,
                ContainerBridges::networkOf,
                Worker.named("names"),
                new DiskQueue("names", DiskQueue.TIMEOUT, MAX_LOOKUPS),
                new DiskQueue("container-names", DiskQueue.TIMEOUT, MAX_LOOKUPS));
    }

    /**
     * @param lookups runs the calls that block
     * @param containerLookups runs those for the names of containers, which must not wait for a name server that is down
     */
    public WatchedHosts(
            HostLookup resolver,
            Choice choice,
            Function<InetAddress, Optional<AddressRange>> containerNetworks,
            Worker timers,
            Executor lookups,
            Executor containerLookups) {
        this.resolver = resolver;
        this.choice = choice;
        this.containerNetworks = containerNetworks;
        this.timers = timers;
        this.lookups = lookups;
        this.containerLookups = containerLookups;
    }

    /** @param changed called with no lock held after one {@link Resolution} or several have changed */
    public void onChange(Runnable changed) {
        listener = changed;
    }

    /** Sets the hosts to follow, and ignores those that are addresses. Does not block. */
    public synchronized void follow(Set<HostPort> hosts) {
        names.values().stream().filter(name -> !hosts.contains(name.host)).forEach(name -> name.timer.cancel());
        names.keySet().retainAll(hosts);
        for (HostPort host : hosts) {
            if (IpLiteral.parse(host.host()).isEmpty()) {
                names.computeIfAbsent(host, Name::new);
            }
        }
    }

    /** Returns what is known about a followed name or an address. */
    public synchronized Resolution resolution(HostPort host) {
        Name name = names.get(host);
        return name != null
                ? name.resolution
                : new Resolution(IpLiteral.parse(host.host()).stream().toList(), Optional.empty(), false);
    }

    /** Returns a future that completes when each followed name has been looked up once. */
    public synchronized CompletableFuture<?> firstLookups() {
        return CompletableFuture.allOf(names.values().stream()
                .filter(name -> !closed)
                .map(name -> name.firstLookup)
                .toArray(CompletableFuture<?>[]::new));
    }

    @Override
    public synchronized void close() {
        closed = true;
        listener = () -> {};
        names.values().forEach(name -> name.firstLookup.complete(false));
        timers.close();
    }

    private final class Name {
        private final HostPort host;
        private final Worker.Scheduled timer;
        private final CompletableFuture<Boolean> firstLookup = new CompletableFuture<>();
        private volatile Resolution resolution = Resolution.PENDING;
        private volatile boolean inProgress;

        Name(HostPort host) {
            this.host = host;
            timers.execute(this::startLookup);
            // The lookups are spread over the second, so that one thread suffices while they are quick.
            Duration offset = Duration.ofMillis(Math.floorMod(host.toString().hashCode() * 613L, PAUSE.toMillis()));
            this.timer = timers.repeat(offset, PAUSE, this::startLookup);
        }

        private void startLookup() {
            if (inProgress) {
                return;
            }
            inProgress = true;
            Worker.Scheduled timeout = resolution.network().isPresent()
                    ? timers.after(CONTAINER_WAIT, () -> update(Resolution.UNKNOWN))
                    : Worker.Scheduled.NONE;
            (mayBeContainer() ? containerLookups : lookups).execute(() -> {
                try {
                    update(lookUp(timeout));
                } finally {
                    inProgress = false;
                    firstLookup.complete(true);
                }
            });
        }

        private Resolution lookUp(Worker.Scheduled timeout) {
            try {
                List<InetAddress> answer = List.of(resolver.resolve(host.host()));
                timeout.cancel();
                Resolution last = resolution;
                List<InetAddress> chosen = choice.of(answer, last.addresses(), host.port());
                boolean same = chosen.equals(last.addresses());
                return new Resolution(chosen, same ? last.network() : containerNetworks.apply(chosen.get(0)), false);
            } catch (UnknownHostException e) {
                timeout.cancel();
                return mayBeContainer()
                        ? Resolution.UNKNOWN
                        : new Resolution(resolution.addresses(), Optional.empty(), true);
            }
        }

        private boolean mayBeContainer() {
            return !host.host().contains(".") || resolution.network().isPresent();
        }

        private void update(Resolution next) {
            if (!next.equals(resolution)) {
                resolution = next;
                if (!notificationDue.getAndSet(true)) {
                    timers.execute(() -> {
                        notificationDue.set(false);
                        listener.run();
                    });
                }
            }
        }
    }
}
