package io.scrimplb.app.access.auth.oidc;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.access.catalogue.AccessProblem;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.Problems;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.io.Backoff;
import io.scrimplb.proxy.transport.MessageExcerpt;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An asynchronous client for an OpenID Connect provider. Requests to the provider wait in a bounded queue and run on
 * one background thread, so no method blocks and event loops may call this class. The provider is also polled
 * regularly, so that outages appear in the load balancer's status. Thread-safe.
 */
public final class Provider implements AutoCloseable {

    /**
     * Maximum number of logins waiting for their call to the provider. Three quarters of the queue are reserved for
     * clients with no other login waiting, so a few attackers cannot fill it.
     */
    static final int MAX_WAITING = 128;

    static final int MAX_WAITING_OF_CLIENT = 16;

    /** Maximum number of client requests that may wait while the provider's discovery document is being fetched. */
    private static final int MAX_WAITING_FOR_DISCOVERY = 256;

    /**
     * How long a login may wait in the queue for its authorization code to be exchanged for tokens. It is then dropped,
     * so that old logins do not pile up while the identity provider is unresponsive.
     */
    private static final Duration MAX_WAIT = Duration.ofSeconds(20);

    /**
     * How long the provider's discovery document is cached. The time is short because fetching the document doubles as
     * a health check: browsers should not be redirected to a provider that is down.
     */
    static final Duration FRESH = Duration.ofSeconds(2);

    private static final Duration CHECK_PAUSE = Duration.ofMinutes(1);
    private static final Backoff RETRY = Backoff.ofMillis(1_000, 15_000);
    private static final Logger log = LoggerFactory.getLogger(Provider.class);

    private final String login;
    private final LoginConfig.Oidc config;
    private final Worker worker;
    private final Clock clock;
    private final Duration timeout;
    private final AtomicReference<CompletableFuture<Discovery>> discovery =
            new AtomicReference<>(CompletableFuture.failedFuture(new IOException()));
    private final Queue<Long> waiting = new ConcurrentLinkedQueue<>();
    private volatile Instant discovered = Instant.EPOCH;
    private volatile boolean closed;

    /**
     * The error from the last fetch of the provider's discovery document, or empty if the fetch succeeded. Login errors
     * are stored separately, in {@code fault}.
     */
    private volatile String outage = "";

    private volatile String fault = "";
    private volatile Instant faultTime = Instant.EPOCH;

    // Accessed only on the worker thread.
    private @Nullable ProviderClient client;
    private int failures;

    /** Starts polling the provider. This object takes ownership of the worker and closes it. */
    public Provider(String login, LoginConfig.Oidc config, Worker worker, Clock clock, Duration timeout) {
        this.login = login;
        this.config = config;
        this.worker = worker;
        this.clock = clock;
        this.timeout = timeout;
        worker.execute(this::check);
    }

    private void check() {
        var unused = discovery()
                .whenComplete((found, failure) -> worker.execute(() -> {
                    failures = failure == null ? 0 : failures + 1;
                    worker.after(failure == null ? CHECK_PAUSE : RETRY.after(failures), this::check);
                }));
    }

    /** Returns recently fetched provider metadata. The future fails if the provider is unavailable. */
    public CompletableFuture<Discovery> discovery() {
        CompletableFuture<Discovery> last = Objects.requireNonNull(discovery.get());
        if (closed || last.getNumberOfDependents() >= MAX_WAITING_FOR_DISCOVERY) {
            return overloaded();
        }
        if (last.isDone() && isOver(discovered, FRESH)) {
            CompletableFuture<Discovery> next = new CompletableFuture<>();
            if (discovery.compareAndSet(last, next)) {
                var unused = worker.submit(this::discover).whenComplete((found, failure) -> {
                    if (failure == null) {
                        next.complete(found);
                    } else {
                        next.completeExceptionally(failure);
                    }
                });
            }
        }
        return Objects.requireNonNull(discovery.get());
    }

    private Discovery discover() throws IOException {
        try {
            Discovery found = client().discover();
            if (!outage.isEmpty()) {
                log.info("login {}: the provider {} is responding again", login, config.issuer());
            }
            outage = "";
            return found;
        } catch (IOException | RuntimeException e) {
            outage = report(e, outage);
            throw e;
        } finally {
            discovered = clock.instant();
        }
    }

    /**
     * Completes a login attempt by redeeming its authorization code. The result is empty if the provider rejects the
     * code. The future fails if the provider is unavailable or misbehaves, or if the queue is full.
     *
     * @param response the query parameters of the provider's callback
     */
    public CompletableFuture<Optional<User>> redeem(
            LoginAttempt attempt, String redirectUri, Map<String, String> response, InetAddress address) {
        Long from = ClientAddresses.clientKey(address);
        int own = Collections.frequency(waiting, from);
        if (own >= MAX_WAITING_OF_CLIENT || waiting.size() >= (own == 0 ? MAX_WAITING : MAX_WAITING / 4)) {
            return overloaded();
        }
        waiting.add(from);
        Instant start = clock.instant();
        return discovery()
                .thenCompose(found -> worker.submit(() -> {
                    if (isOver(start, MAX_WAIT)) {
                        throw new TimeoutException();
                    }
                    return found.hasSent(response.get("iss"))
                            ? redeem(found, attempt, redirectUri, response.getOrDefault("code", ""))
                            : Optional.<User>empty();
                }))
                .whenComplete((user, failure) -> waiting.remove(from));
    }

    private Optional<User> redeem(Discovery found, LoginAttempt attempt, String redirectUri, String code)
            throws IOException {
        try {
            Optional<User> user = client().redeem(found, attempt, redirectUri, code);
            if (user.isPresent()) {
                fault = "";
            }
            return user;
        } catch (IOException | RuntimeException e) {
            faultTime = clock.instant();
            fault = report(e, fault);
            throw e;
        }
    }

    private ProviderClient client() throws IOException {
        if (client == null) {
            client = new ProviderClient(config, clock, timeout);
        }
        return client;
    }

    private String report(Exception failure, String before) {
        // Do not report the messages of library exceptions, because they may contain a token.
        String reason = failure instanceof IOException
                ? String.valueOf(failure.getMessage())
                : "its response is invalid (" + failure.getClass().getSimpleName() + ")";
        String text = MessageExcerpt.ofText(reason);
        if (!text.equals(before) && !closed) {
            log.warn("login {}: nobody can log in through the identity provider {}: {}", login, config.issuer(), text);
        }
        return text;
    }

    private static <T> CompletableFuture<T> overloaded() {
        return CompletableFuture.failedFuture(new RejectedExecutionException());
    }

    /**
     * Returns whether {@code time} has passed since {@code start}. A large backward jump of the clock also ends the
     * period, instead of prolonging it.
     */
    private boolean isOver(Instant start, Duration time) {
        return Duration.between(start, clock.instant()).abs().compareTo(time) >= 0;
    }

    /**
     * Returns the current provider error, if any. A failed login is reported for a few minutes, or until a later login
     * succeeds.
     */
    public List<Problem> problems() {
        return Stream.of(outage, isOver(faultTime, Problems.RECENT) ? "" : fault)
                .filter(text -> !text.isEmpty())
                .limit(1)
                .map(error ->
                        AccessProblem.LOGIN_PROVIDER_FAILED.of(arg("issuer", config.issuer()), arg("error", error)))
                .toList();
    }

    @Override
    public void close() {
        closed = true;
        worker.close();
    }
}
