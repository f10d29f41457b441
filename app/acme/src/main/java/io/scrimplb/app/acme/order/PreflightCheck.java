package io.scrimplb.app.acme.order;

import io.scrimplb.seed.address.PrivateAddresses;
import io.scrimplb.seed.io.BoundedHttpClient;
import io.scrimplb.seed.io.IoErrorText;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeoutException;

/**
 * Checks whether the authority will find this cluster under a host name, before it is asked to look. A failed
 * validation counts towards the authority's limits, a check of our own costs nothing. Blocks for some seconds.
 * Thread-safe.
 *
 * <p>All addresses of the host are checked, because an authority may use any of them, and prefers IPv6. An address that
 * no load balancer has is a reason not to order only if some load balancer has a public address of the same family.
 * Otherwise the load balancers are behind address translation (NAT), as in most clouds, and the address may be
 * translated to theirs. Then only the answer of the host decides. It also decides if the host {@linkplain #mayBeProxied may be behind a
 * CDN}.
 */
final class PreflightCheck {
    enum Outcome {
        /** A load balancer of this cluster answered. */
        OURS,
        /** Somebody else answered. */
        OTHER,
        /** Nobody answered. */
        NOBODY,
        /** It was not tried, or the answer says nothing. */
        UNKNOWN
    }

    /**
     * What happened when a challenge was fetched through its public address.
     *
     * @param detail one line for the operator
     */
    record Result(Outcome outcome, String detail) {}

    /** For the head of a response. Much longer than a network needs, and shorter than an authority waits. */
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** The longest content of a challenge has about 640 bytes. */
    private static final int MAX_BODY_BYTES = 2_000;

    private static final int OK = 200;
    private static final int REDIRECT = 3;

    private final Duration timeout;
    private final BoundedHttpClient client;

    PreflightCheck() {
        this(TIMEOUT);
    }

    /** @param timeout for the response head; the whole response may take twice as long */
    PreflightCheck(Duration timeout) {
        this.timeout = timeout;
        this.client = BoundedHttpClient.remote(timeout, timeout.multipliedBy(2));
    }

    /** All addresses of a host; empty if it has none. */
    static Collection<InetAddress> resolve(String host) {
        try {
            return List.of(InetAddress.getAllByName(host));
        } catch (UnknownHostException e) {
            return List.of();
        }
    }

    /** Fetches a challenge as the authority would (RFC 8555, 8.3). */
    Result fetch(SharedChallenge.Http challenge, int port) throws InterruptedException {
        URI address = URI.create("http://" + challenge.host() + (port == 80 ? "" : ":" + port)
                + "/.well-known/acme-challenge/" + challenge.token());
        HttpRequest request =
                HttpRequest.newBuilder(address).timeout(timeout).GET().build();
        try {
            BoundedHttpClient.Reply response = client.send(request, status -> status == OK ? MAX_BODY_BYTES : 0);
            return judge(challenge, response.status(), response.body());
        } catch (IOException e) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            if (e.getCause() instanceof TimeoutException) {
                return new Result(Outcome.NOBODY, "no answer in time");
            }
            return new Result(
                    Outcome.NOBODY,
                    e.getCause() instanceof ConnectException
                            ? "connecting to port " + port + " failed"
                            : OrderFailure.printable(IoErrorText.text(e)));
        }
    }

    private static Result judge(SharedChallenge.Http challenge, int status, byte[] body) {
        if (status == OK && new String(body, StandardCharsets.UTF_8).strip().equals(challenge.content())) {
            return new Result(Outcome.OURS, "");
        }
        if (status / 100 == REDIRECT) {
            // The authority follows redirects, and may reach this cluster that way.
            return new Result(Outcome.UNKNOWN, "status " + status);
        }
        return new Result(Outcome.OTHER, "status " + status);
    }

    /**
     * Why an order would fail, judged by the addresses of the host.
     *
     * @param resolved all addresses of the host
     * @param own addresses of all load balancers
     * @return empty if it may succeed
     */
    static Optional<String> objection(String host, Collection<InetAddress> resolved, Set<InetAddress> own) {
        if (resolved.isEmpty()) {
            return Optional.of(host + " has no address in DNS");
        }
        return resolved.stream()
                .filter(address -> isForeign(address, own))
                .findFirst()
                .map(foreign -> host + " resolves to " + foreign.getHostAddress()
                        + ", which is not one of the load balancers; correct the DNS record, or set acme.check to"
                        + " false if that is the address of your proxy");
    }

    /**
     * Why an order would fail, judged by the answer of the host.
     *
     * @param resolved all addresses of the host
     * @param own addresses of all load balancers
     * @return empty if it may succeed
     */
    static Optional<String> objection(
            String host, Result result, Collection<InetAddress> resolved, Set<InetAddress> own) {
        return switch (result.outcome()) {
            case OURS, UNKNOWN -> Optional.empty();
            case OTHER ->
                Optional.of("another server answers at http://" + host + ": " + result.detail()
                        + "; set acme.check to false if the CA can still reach this cluster");
            // With address translation, the own public address often cannot be reached from within.
            case NOBODY ->
                own.containsAll(resolved)
                        ? Optional.of("http://" + host + " cannot be reached: " + result.detail()
                                + "; open the port, or set acme.check to false")
                        : Optional.empty();
        };
    }

    /**
     * Whether all addresses of a host are those of others, as behind a CDN. If only some are, one answer says nothing about the others.
     */
    static boolean mayBeProxied(Collection<InetAddress> resolved, Set<InetAddress> own) {
        // A fetch goes to the first address.
        return resolved.stream().noneMatch(own::contains)
                && resolved.stream().limit(1).anyMatch(first -> isForeign(first, own));
    }

    private static boolean isForeign(InetAddress address, Set<InetAddress> own) {
        return !own.contains(address) && own.stream().anyMatch(ours -> isPublic(ours) && isSameFamily(ours, address));
    }

    private static boolean isPublic(InetAddress address) {
        return !PrivateAddresses.isPrivate(address) && !address.isLinkLocalAddress();
    }

    private static boolean isSameFamily(InetAddress one, InetAddress other) {
        return one.getAddress().length == other.getAddress().length;
    }
}
