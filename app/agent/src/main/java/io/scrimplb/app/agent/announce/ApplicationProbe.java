package io.scrimplb.app.agent.announce;

import io.scrimplb.app.core.process.SocketTable;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Application;
import io.scrimplb.proxy.transport.Prober;
import java.net.InetSocketAddress;
import java.time.Duration;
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
 * Connects to each offered application where its requests will arrive, and logs a warning if it does not answer. For a UDP port it
 * asks the kernel instead. Thread-safe.
 */
final class ApplicationProbe implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(ApplicationProbe.class);
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(1);

    /** Between two searches for an application that may start at one of several addresses. */
    private static final Duration REPEAT = Duration.ofSeconds(1);

    private final Function<Application, List<InetSocketAddress>> addresses;
    private final Consumer<Map<Application, InetSocketAddress>> located;
    private final Worker worker;

    // For the worker.
    private final Set<String> reported = new HashSet<>();
    private final Map<Application, InetSocketAddress> places = new LinkedHashMap<>();
    private Worker.Scheduled repetition = Worker.Scheduled.NONE;

    /**
     * @param addresses at which an application may listen, in the order of trying
     * @param located gets the address of each application: the one that has answered last, else the first one
     */
    ApplicationProbe(
            Function<Application, List<InetSocketAddress>> addresses,
            Consumer<Map<Application, InetSocketAddress>> located,
            Worker worker) {
        this.addresses = addresses;
        this.located = located;
        this.worker = worker;
    }

    /**
     * Returns at once.
     *
     * @param follow whether to notice that an application moves to another one of its addresses
     */
    void check(List<Application> applications, boolean follow) {
        worker.execute(() -> {
            repetition.cancel();
            // One that restarts just now keeps its address.
            places.keySet().retainAll(applications);
            search(applications, applications, follow, true);
        });
    }

    /** Completed with the applications that did not answer, when the checks so far are done. */
    CompletableFuture<Set<Application>> silent() {
        return worker.submit(() -> places.keySet().stream()
                .filter(one -> reported.contains(place(one)))
                .collect(Collectors.toSet()));
    }

    private void search(List<Application> all, List<Application> wanted, boolean follow, boolean first) {
        Map<Application, InetSocketAddress> before = Map.copyOf(places);
        List<Application> open = all.stream()
                .filter(one -> (wanted.contains(one) || (follow && hasLeft(one))) && !locate(one))
                .toList();
        if (first || !before.equals(places)) {
            located.accept(Map.copyOf(places));
        }
        if (!open.isEmpty() || (follow && all.stream().anyMatch(this::mayMove))) {
            repetition = worker.after(REPEAT, () -> search(all, open, follow, false));
        }
    }

    /** At 127.0.0.1 it is found whether it listens there or on all addresses. From another address it may retreat there. */
    private boolean mayMove(Application application) {
        InetSocketAddress place = places.get(application);
        return place != null
                && addresses.apply(application).size() > 1
                && !place.getAddress().getHostAddress().equals("127.0.0.1")
                && SocketTable.isAvailable();
    }

    /** Asks the kernel, so that the application sees no connection. */
    private boolean hasLeft(Application application) {
        return mayMove(application)
                && SocketTable.listeners(
                                Objects.requireNonNull(places.get(application)),
                                !application.protocol().usesTcp())
                        .isEmpty();
    }

    private String place(Application application) {
        return application.name() + "@" + addresses.apply(application);
    }

    /** Returns whether the address of the application is known now. */
    private boolean locate(Application application) {
        List<InetSocketAddress> tried = addresses.apply(application);
        if (application.endpoint() != null && tried.size() == 1) {
            // There is nothing to search, and containers cause many announcements.
            places.put(application, tried.get(0));
            return true;
        }
        String reason = null;
        for (InetSocketAddress address : tried) {
            Prober.Result result = probe(application, address);
            if (result == Prober.Result.LISTENING) {
                reported.remove(place(application));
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
                            ? "start it, make it listen on that address, or set advertise-address"
                            : "start it, or correct its port");
        }
        places.merge(application, tried.get(0), (last, usual) -> tried.contains(last) ? last : usual);
        return tried.size() == 1;
    }

    private static Prober.Result probe(Application application, InetSocketAddress address) {
        if (application.protocol().usesTcp()) {
            return Objects.requireNonNull(
                    Prober.probeAll(List.of(address), CONNECT_TIMEOUT).get(address));
        }
        return SocketTable.isUdpPortClosed(address) ? Prober.Result.REFUSED : Prober.Result.LISTENING;
    }

    @Override
    public void close() {
        worker.close();
    }
}
