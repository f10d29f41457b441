package io.scrimplb.app.it.access;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;

import io.scrimplb.app.it.access.Intent.Duty;
import io.scrimplb.app.it.access.Intent.Url;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.HttpClientConnection.Reply;
import io.scrimplb.testing.Patience;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Clients without a password, who keep asking each load balancer for each URL, and check the first two rules of
 * {@link ProtectionIT} on every answer. Thread-safe.
 */
final class Strangers implements AutoCloseable {
    /** Stands for the realm of the allow list, which answers 403. */
    static final String ALLOW_LIST = "allow-list";

    /** The time in which the product must notice that an address has changed hands. The gate checks only that it does. */
    static final Duration NOTICE = Duration.ofMillis(Patience.onQuietMachine(2_000));

    private static final long PAUSE_MILLIS = 200;

    private final Intent intent;
    private final ScheduledExecutorService clients;
    private final CompletableFuture<String> violation = new CompletableFuture<>();
    private volatile Instant noticed = Instant.MIN;

    /** @param ports the HTTP port of each load balancer */
    Strangers(Intent intent, Map<String, Integer> ports) {
        this.intent = intent;
        this.clients = Executors.newScheduledThreadPool(ports.size() * Intent.URLS.size());
        ports.forEach((balancer, port) -> Intent.URLS.forEach(url -> clients.scheduleWithFixedDelay(
                () -> visit(balancer, port, url), 0, PAUSE_MILLIS, TimeUnit.MILLISECONDS)));
    }

    /** Sends a request from the given address, and returns empty if there is no answer. */
    static Optional<Reply> get(int port, Url url, String from, String headers) {
        try (Socket socket = new Socket()) {
            // Thousands of connections would otherwise remain in TIME_WAIT.
            socket.setSoLinger(true, 0);
            socket.setSoTimeout(PATIENCE_MILLIS);
            socket.bind(new InetSocketAddress(from, 0));
            socket.connect(new InetSocketAddress("127.0.0.1", port), PATIENCE_MILLIS);
            String request = "GET " + url.path() + " HTTP/1.1\r\nHost: " + url.site() + ".test\r\n" + headers + "\r\n";
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            return Optional.of(HttpClientConnection.receive(socket.getInputStream()));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Asks for a URL once, and judges the answer. */
    Optional<Reply> visit(String balancer, int port, Url url) {
        List<Duty> duties = intent.duties(balancer, url);
        Instant sent = Instant.now();
        Optional<Reply> answer = get(port, url, "127.0.0.1", "");
        answer.ifPresent(reply -> {
            String seen = url + " at " + balancer + " gave a stranger '" + reply.body() + "'";
            if (reply.status() == 403) {
                intent.enforced(balancer, new Duty(ALLOW_LIST, url));
            } else if (reply.status() == 401) {
                intent.enforced(
                        balancer,
                        new Duty(reply.headers().get("www-authenticate").split("\"")[1], url));
            } else if (reply.status() == 200 && !isFromOwnOrigin(url, reply)) {
                if (sent.isAfter(noticed)) {
                    violation.complete("rule 2: " + seen);
                }
            } else if (reply.status() == 200) {
                intent.duties(balancer, url).stream()
                        .filter(duties::contains)
                        .filter(duty -> !intent.missesLock(duty, reply.body().split(" ")[1]))
                        .forEach(duty -> violation.complete("rule 1: " + seen + " despite " + duty.realm()));
            }
        });
        return answer;
    }

    static boolean isFromOwnOrigin(Url url, Reply reply) {
        return reply.body().startsWith(url.site() + url.site() + " ");
    }

    /** Suspends rule 2 while an address is given to another container, and for {@link #NOTICE} afterwards. */
    void during(Handover handover) throws IOException {
        Instant before = noticed;
        noticed = Instant.MAX;
        noticed = handover.run() ? Instant.now().plus(NOTICE) : before;
    }

    interface Handover {
        /** Returns whether an address has changed hands. */
        boolean run() throws IOException;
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

    @Override
    public void close() {
        clients.shutdownNow();
    }
}
