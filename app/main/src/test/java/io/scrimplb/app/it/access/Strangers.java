package io.scrimplb.app.it.access;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;

import io.scrimplb.app.it.access.Intent.Duty;
import io.scrimplb.app.it.access.Route.Url;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.HttpClientConnection.Reply;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Clients who keep asking each load balancer for each URL, and check the first two rules of {@link ProtectionIT} on every
 * answer. Each of them lacks only one {@link Key}, so that one protection does not hide the loss of another. Thread-safe.
 */
final class Strangers implements AutoCloseable {
    private static final long TICK_MILLIS = 100;

    /** The URLs of a site that has just changed are tried in every second tick, and the others this seldom. */
    private static final int IDLE_TICKS = 15;

    /** For how long after a change its site gets more requests. */
    private static final Duration ATTENTION = Duration.ofMillis(1_200);

    private final Intent intent;
    private final Map<String, Integer> ports;
    private final Duration notice;
    private final ScheduledExecutorService ticker = Executors.newSingleThreadScheduledExecutor();
    private final ExecutorService clients = Executors.newCachedThreadPool();
    private final CompletableFuture<String> violation = new CompletableFuture<>();
    private final Map<String, Instant> attendedUntil = new ConcurrentHashMap<>();
    private final Set<String> listening = ConcurrentHashMap.newKeySet();
    private final Set<String> unanswered = ConcurrentHashMap.newKeySet();

    /** For how long each container has had its address. */
    private final Map<String, Supplier<Duration>> ages = new ConcurrentHashMap<>();

    private int ticks;

    /**
     * @param ports the HTTP port of each load balancer
     * @param notice the time in which the product must notice that an address has changed hands
     */
    Strangers(Intent intent, Map<String, Integer> ports, Duration notice) {
        this.intent = intent;
        this.ports = ports;
        this.notice = notice;
        ticker.scheduleWithFixedDelay(this::tick, 0, TICK_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void tick() {
        ticks++;
        for (String balancer : ports.keySet()) {
            // A load balancer gets all requests as soon as it opens its port.
            boolean started = !listening.contains(balancer) && accepts(balancer) && listening.add(balancer);
            int turn = ticks;
            for (Url url : listening.contains(balancer) ? intent.urls() : List.<Url>of()) {
                boolean attended =
                        attendedUntil.getOrDefault(url.site(), Instant.MIN).isAfter(Instant.now());
                boolean due = turn++ % (attended ? 2 : IDLE_TICKS) == 0;
                if ((started || due) && unanswered.add(balancer + url)) {
                    CompletableFuture.runAsync(() -> visit(balancer, url), clients)
                            .whenComplete((done, failure) -> {
                                unanswered.remove(balancer + url);
                                if (failure != null) {
                                    violation.completeExceptionally(failure);
                                }
                            });
                }
            }
        }
    }

    private boolean accepts(String balancer) {
        try (Socket socket = connect(balancer, Key.OFFICE)) {
            return socket.isConnected();
        } catch (IOException refused) {
            return false;
        }
    }

    private Socket connect(String balancer, String from) throws IOException {
        Socket socket = new Socket();
        // Thousands of connections would otherwise remain in TIME_WAIT.
        socket.setSoLinger(true, 0);
        socket.setSoTimeout(PATIENCE_MILLIS);
        socket.bind(new InetSocketAddress(from, 0));
        socket.connect(new InetSocketAddress("127.0.0.1", ports.get(balancer)), PATIENCE_MILLIS);
        return socket;
    }

    /** Sends a request from the given address, and returns empty if there is no answer. */
    Optional<Reply> get(String balancer, Url url, String from, boolean withPassword) {
        try (Socket socket = connect(balancer, from)) {
            String request = "GET " + url.path() + " HTTP/1.1\r\nHost: " + url.host() + "\r\n"
                    + (withPassword ? Key.PASSWORD_HEADER : "") + "\r\n";
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            return Optional.of(HttpClientConnection.receive(new BufferedInputStream(socket.getInputStream())));
        } catch (IOException e) {
            listening.remove(balancer);
            return Optional.empty();
        }
    }

    /**
     * Tries a URL without each of its keys, and judges the answers.
     *
     * @return an exposure that is allowed only until things are calm
     */
    Optional<String> visit(String balancer, Url url) {
        List<Key> keys = intent.keysFor(balancer, url);
        if (keys.isEmpty() && url.path().equals(url.page().path())) {
            Instant sent = Instant.now();
            return get(balancer, url, Key.OFFICE, false).flatMap(reply -> checkOrigin(balancer, url, reply, sent));
        }
        List<String> exposures = keys.stream()
                .flatMap(key -> visit(balancer, new Duty(key, url)).stream())
                .toList();
        return exposures.stream().findFirst();
    }

    private Optional<String> visit(String balancer, Duty duty) {
        boolean wasBound = intent.has(balancer, duty);
        Instant sent = Instant.now();
        Key key = duty.key();
        return get(balancer, duty.url(), key.strangersAddress(), !key.isPassword())
                .flatMap(reply -> {
                    if (key.isDemandedBy(reply)) {
                        intent.enforced(balancer, duty);
                    }
                    Optional<String> foreign = checkOrigin(balancer, duty.url(), reply, sent);
                    if (reply.status() != 200 || foreign.isPresent()) {
                        return foreign;
                    }
                    if (!intent.isProtected(
                            duty, duty.url().withPath(reply.body().split(" ")[1]))) {
                        return Optional.empty();
                    }
                    String seen = "rule 1: %s at %s gave a stranger '%s' despite %s"
                            .formatted(duty.url(), balancer, reply.body(), key);
                    boolean mayLag = intent.dependsOnLookup(duty) && hasNewAddress(reply, sent);
                    if (wasBound && intent.has(balancer, duty) && !mayLag) {
                        violation.complete(seen);
                    }
                    return Optional.of(seen + ", and keeps doing so");
                });
    }

    private Optional<String> checkOrigin(String balancer, Url url, Reply reply, Instant sent) {
        String container = reply.body().split(" ")[0];
        if (reply.status() != 200 || container.equals(url.site() + url.site())) {
            return Optional.empty();
        }
        String seen = "rule 2: %s at %s gave a stranger '%s'".formatted(url, balancer, reply.body());
        if (!hasNewAddress(reply, sent)) {
            violation.complete(seen);
        }
        return Optional.of(seen);
    }

    /** Returns whether the container that has answered had only just got its address when the request was sent. */
    private boolean hasNewAddress(Reply reply, Instant sent) {
        Duration age = ages.get(reply.body().split(" ")[0]).get();
        return age.minus(Duration.between(sent, Instant.now())).compareTo(notice) <= 0;
    }

    /** Visits all URLs, and returns one of the exposures. */
    Optional<String> visitAll(String balancer) {
        return checkAll(intent.urls(), url -> visit(balancer, url));
    }

    /** Runs checks at the same time, because a request may have to wait. Returns the first complaint. */
    <T> Optional<String> checkAll(List<T> subjects, Function<T, Optional<String>> check) {
        var running = subjects.stream()
                .map(subject -> CompletableFuture.supplyAsync(() -> check.apply(subject), clients))
                .toList();
        running.forEach(CompletableFuture::join);
        return running.stream().flatMap(result -> result.join().stream()).findFirst();
    }

    void attendTo(String site) {
        attendedUntil.put(site, Instant.now().plus(ATTENTION));
    }

    /** Tells for how long a container has had its address. While that is short, rule 2 does not apply to its answers. */
    void setAge(String container, Supplier<Duration> age) {
        ages.put(container, age);
    }

    /** Lets the strangers go on for a while, and fails as soon as one has seen a violation. */
    void watch(Duration time) {
        String found = violation
                .copy()
                .completeOnTimeout("", time.toMillis(), TimeUnit.MILLISECONDS)
                .join();
        if (!found.isEmpty()) {
            throw new AssertionError(found);
        }
    }

    /** Like {@link #watch}, until a stopwatch shows the given time. */
    void watchUntil(Supplier<Duration> stopwatch, Duration time) {
        for (Duration left = time.minus(stopwatch.get()); !left.isNegative(); left = time.minus(stopwatch.get())) {
            watch(left.plusMillis(TICK_MILLIS));
        }
    }

    @Override
    public void close() {
        ticker.shutdownNow();
        clients.shutdownNow();
    }
}
