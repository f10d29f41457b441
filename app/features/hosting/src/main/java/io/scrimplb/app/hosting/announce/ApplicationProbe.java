package io.scrimplb.app.hosting.announce;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.platform.process.SocketTable;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.membership.AddressText;
import io.scrimplb.proxy.transport.Prober;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs a warning if an announced application is not listening at its expected address. TCP ports are tested by
 * connecting. UDP ports are looked up in the kernel's socket table. Thread-safe.
 */
final class ApplicationProbe implements AutoCloseable {
    /** Makes the connection attempts; see {@link Prober#probeAll}. */
    interface Connector {
        Map<InetSocketAddress, Prober.Result> probe(List<InetSocketAddress> addresses, Duration timeout);
    }

    private static final Logger log = LoggerFactory.getLogger(ApplicationProbe.class);
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(1);

    /** Interval between attempts to find out which of several possible addresses an application listens on. */
    private static final Duration REPEAT = Duration.ofSeconds(1);

    private final Function<Application, List<InetSocketAddress>> addresses;
    private final Consumer<Map<Application, InetSocketAddress>> located;
    private final Connector connector;
    private final Worker worker;

    // Accessed only on the worker thread.
    private final Set<String> reported = new HashSet<>();
    private final Map<Application, InetSocketAddress> places = new LinkedHashMap<>();

    /** The addresses that were tried for each application that has responded. */
    private final Map<Application, List<InetSocketAddress>> responded = new HashMap<>();

    private Worker.Scheduled repetition = Worker.Scheduled.NONE;

    /**
     * Creates the probe.
     *
     * @param addresses returns the addresses on which an application might listen, in the order in which to try them
     * @param located receives the address at which each application last responded. For one that has never responded,
     *     it receives the first address tried
     */
    ApplicationProbe(
            Function<Application, List<InetSocketAddress>> addresses,
            Consumer<Map<Application, InetSocketAddress>> located,
            Connector connector,
            Worker worker) {
        this.connector = connector;
        this.addresses = addresses;
        this.located = located;
        this.worker = worker;
    }

    /**
     * Probes the applications asynchronously. If the list has changed, an application that has already responded is
     * skipped, so that a change of one application does not connect to all others.
     *
     * @param follow whether to keep checking afterwards, in case an application starts listening on a different address
     */
    void check(List<Application> applications, boolean follow) {
        worker.execute(() -> {
            repetition.cancel();
            // Forget only the applications that were removed. The others keep their last known address, in case they
            // are restarting and miss this probe.
            Set<Application> all = new HashSet<>(applications);
            if (all.equals(places.keySet())) {
                responded.clear();
            }
            places.keySet().retainAll(all);
            responded.keySet().retainAll(all);
            Set<Application> wanted = applications.stream()
                    .filter(application -> !addresses.apply(application).equals(responded.get(application)))
                    .collect(Collectors.toSet());
            search(applications, wanted, follow, true);
        });
    }

    /** Returns a future that completes after all pending probes. */
    CompletableFuture<Boolean> pending() {
        return worker.submit(() -> true);
    }

    /** Returns whether a running application has a port that does not answer now. Blocks while it connects. */
    boolean isSilent(Application application) {
        return application.hasPort()
                && !application.isStopped()
                && application.options().content() == null
                && addresses.apply(application).stream()
                        .noneMatch(address -> probe(application, address) == Prober.Result.LISTENING);
    }

    private void search(List<Application> all, Set<Application> wanted, boolean follow, boolean first) {
        Map<Application, InetSocketAddress> before = new HashMap<>(places);
        Set<Application> open = all.stream()
                .filter(application ->
                        (wanted.contains(application) || (follow && hasLeft(application))) && !locate(application))
                .collect(Collectors.toSet());
        if (first || !before.equals(places)) {
            located.accept(Map.copyOf(places));
        }
        if (!open.isEmpty() || (follow && all.stream().anyMatch(this::mayMove))) {
            repetition = worker.after(REPEAT, () -> search(all, open, follow, false));
        }
    }

    /**
     * Returns whether we must keep checking which address the application listens on. For example, a restart may move
     * it from 10.0.0.5 to 127.0.0.1. We stop checking once it is reachable at 127.0.0.1.
     */
    private boolean mayMove(Application application) {
        InetSocketAddress place = places.get(application);
        return place != null
                && addresses.apply(application).size() > 1
                && !place.getAddress().getHostAddress().equals("127.0.0.1")
                && SocketTable.isAvailable();
    }

    /**
     * Returns whether the application has stopped listening on its known address. Uses the kernel's socket table, so
     * that the application sees no connection.
     */
    private boolean hasLeft(Application application) {
        return mayMove(application)
                && !SocketTable.hasListener(Objects.requireNonNull(places.get(application)), application.protocol());
    }

    private String place(Application application) {
        return application.name() + "@" + addresses.apply(application);
    }

    /**
     * Searches for the address on which the application listens. Returns false if the search must be repeated later,
     * because there are several possible addresses and none responded.
     */
    private boolean locate(Application application) {
        List<InetSocketAddress> tried = addresses.apply(application);
        if (application.options().content() != null) {
            // A directory or Unix socket has no port to probe. Its path is checked instead.
            places.put(application, tried.get(0));
            return true;
        }
        if (application.endpoint() != null && tried.size() == 1) {
            // With only one possible address, there is nothing to find out. This avoids probing every container
            // whenever one starts or stops.
            places.put(application, tried.get(0));
            return true;
        }
        responded.remove(application);
        String reason = null;
        for (InetSocketAddress address : tried) {
            Prober.Result result = probe(application, address);
            if (result == Prober.Result.LISTENING) {
                reported.remove(place(application));
                responded.put(application, tried);
                places.put(application, address);
                return true;
            }
            reason = reason == null ? result.text() : reason;
        }
        if (reported.add(place(application))) {
            log.warn(
                    "application {} does not respond at {} ({}): {}",
                    application.name(),
                    tried.stream().map(AddressText::of).collect(Collectors.joining(" or ")),
                    application.protocol().usesTcp() ? "the port " + reason : "nothing listens on this UDP port",
                    tried.size() == 1 && !tried.get(0).getAddress().isLoopbackAddress()
                            ? "check that the application is running and listens on that address, or set advertise-address"
                            : "start it, or correct its port");
        }
        places.merge(application, tried.get(0), (last, usual) -> tried.contains(last) ? last : usual);
        return tried.size() == 1;
    }

    private Prober.Result probe(Application application, InetSocketAddress address) {
        if (application.protocol().usesTcp()) {
            return Objects.requireNonNull(
                    connector.probe(List.of(address), CONNECT_TIMEOUT).get(address));
        }
        return SocketTable.isUdpPortClosed(address) ? Prober.Result.REFUSED : Prober.Result.LISTENING;
    }

    @Override
    public void close() {
        worker.close();
    }
}
