package io.scrimplb.app.acme.order;

import io.scrimplb.app.acme.config.AcmeConfig;
import io.scrimplb.io.BoundedHttpClient;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.seed.address.PrivateAddresses;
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
 * Checks that a host name points to this cluster before we order a certificate. This avoids failed validations, which
 * count toward the CA's rate limits. The CA sees another network than we do, so the result is only an {@link
 * Objection}. May block for several seconds. Thread-safe.
 *
 * <p>The HTTP check fetches a challenge, just as the CA will. The DNS check covers every address, because the CA may
 * pick any. Each address must plausibly lead to a load balancer, either directly or through a CDN or NAT gateway.
 */
final class PreflightCheck implements HostProbe {
    enum Outcome {
        /** A load balancer of this cluster answered. */
        OURS,
        /** A server outside this cluster responded. */
        OTHER,
        /** There was no response. */
        NOBODY,
        /** The check was not performed or was inconclusive. */
        UNKNOWN
    }

    /**
     * The result of fetching a challenge URL as the CA would.
     *
     * @param detail a one-line explanation for the operator
     */
    record Result(Outcome outcome, String detail) {}

    /** The type of challenge for an order, and what speaks against the order. */
    record Advice(AcmeConfig.Challenge type, Optional<Objection> objection) {}

    /** How long our own request for the challenge URL waits for the response headers. */
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** Maximum response size. The longest challenge response is about 640 bytes. */
    private static final int MAX_BODY_BYTES = 2_000;

    private static final int OK = 200;
    private static final int REDIRECT = 3;

    private final Duration timeout;
    private final BoundedHttpClient client;

    PreflightCheck() {
        this(TIMEOUT);
    }

    /** @param timeout how long to wait for the response headers. The whole response may take twice as long */
    PreflightCheck(Duration timeout) {
        this.timeout = timeout;
        this.client = BoundedHttpClient.remote(timeout, timeout.multipliedBy(2));
    }

    @Override
    public Collection<InetAddress> resolve(String host) {
        try {
            return List.of(InetAddress.getAllByName(host));
        } catch (UnknownHostException e) {
            return List.of();
        }
    }

    @Override
    public Result fetch(SharedChallenge.Http challenge, int port) throws InterruptedException {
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
                            : OrderFailure.excerpt(IoErrorText.text(e)));
        }
    }

    private static Result judge(SharedChallenge.Http challenge, int status, byte[] body) {
        if (status == OK && new String(body, StandardCharsets.UTF_8).strip().equals(challenge.content())) {
            return new Result(Outcome.OURS, "");
        }
        if (status / 100 == REDIRECT) {
            // Treat a redirect as inconclusive. The CA would follow it and might still reach this cluster.
            return new Result(Outcome.UNKNOWN, "status " + status);
        }
        return new Result(Outcome.OTHER, "status " + status);
    }

    /**
     * Judges a host by its addresses and by our own request for a challenge.
     *
     * @param inTurn the type of challenge that is next, either HTTP-01 or TLS-ALPN-01
     * @param resolved all addresses of the host
     * @param own the addresses of all load balancers
     * @param tried whether an order has already been placed after an inconclusive check
     */
    static Advice advise(
            String host,
            AcmeConfig.Challenge inTurn,
            Result result,
            Collection<InetAddress> resolved,
            Set<InetAddress> own,
            boolean tried) {
        Optional<Objection> byAddresses = judgeAddresses(host, resolved, own);
        if (byAddresses.isEmpty()) {
            Optional<String> byRequest = objection(host, result, resolved, own);
            if (inTurn == AcmeConfig.Challenge.HTTP_01) {
                return new Advice(inTurn, byRequest.map(Objection::negative));
            }
            // Port 80 says little about port 443, so we find out once.
            return new Advice(inTurn, byRequest.map(why -> new Objection(why, tried)));
        }
        String foreign = byAddresses.get().explanation();
        if (result.outcome() == Outcome.OTHER) {
            return new Advice(inTurn, Optional.of(Objection.negative(foreign)));
        }
        if (result.outcome() == Outcome.NOBODY || resolved.stream().anyMatch(own::contains)) {
            return new Advice(inTurn, byAddresses);
        }
        // There may be a proxy in front of us. A TLS-ALPN-01 challenge cannot pass through one that terminates TLS.
        if (result.outcome() == Outcome.UNKNOWN) {
            String why = foreign + ", unless that address is your proxy (" + result.detail() + ")";
            return new Advice(AcmeConfig.Challenge.HTTP_01, Optional.of(Objection.inconclusive(why)));
        }
        return new Advice(
                AcmeConfig.Challenge.HTTP_01,
                mayBeProxied(resolved, own) ? Optional.empty() : Optional.of(Objection.inconclusive(foreign)));
    }

    /**
     * Judges a host by its addresses alone. A foreign address beside one of ours is inconclusive: it may belong to a
     * load balancer that is switched off, and the CA may pick ours. It picks the address family first, though.
     */
    static Optional<Objection> judgeAddresses(String host, Collection<InetAddress> resolved, Set<InetAddress> own) {
        List<InetAddress> ours = resolved.stream().filter(own::contains).toList();
        boolean besideOurs = !ours.isEmpty()
                && resolved.stream()
                        .filter(address -> isForeign(address, own))
                        .allMatch(foreign -> ours.stream().anyMatch(address -> isSameFamily(address, foreign)));
        return objection(host, resolved, own).map(why -> new Objection(why, !besideOurs));
    }

    /**
     * Checks whether the host's DNS addresses would make an order fail.
     *
     * @param resolved all addresses of the host
     * @param own the addresses of all load balancers
     * @return the reason, or empty if the order may succeed
     */
    static Optional<String> objection(String host, Collection<InetAddress> resolved, Set<InetAddress> own) {
        if (resolved.isEmpty()) {
            return Optional.of(host
                    + " has no address in DNS; check the spelling, or add a record that points to the load balancer");
        }
        return resolved.stream()
                .filter(address -> isForeign(address, own))
                .findFirst()
                .map(foreign -> IpLiteral.parseHost(host).isPresent()
                        ? host + " is not an address of a load balancer"
                        : host + " resolves to " + foreign.getHostAddress()
                                + ", which is not one of the load balancers; check the DNS record");
    }

    /**
     * Predicts the outcome of the CA's validation from our own attempt to fetch the challenge.
     *
     * @param resolved all addresses of the host
     * @param own the addresses of all load balancers
     * @return why the validation would fail, or empty if it may succeed
     */
    static Optional<String> objection(
            String host, Result result, Collection<InetAddress> resolved, Set<InetAddress> own) {
        return switch (result.outcome()) {
            case OURS, UNKNOWN -> Optional.empty();
            case OTHER ->
                Optional.of("another server answers at http://" + host + " (" + result.detail()
                        + "); point the domain to this load balancer");
            // Our test request got no answer. Report this only if the domain points directly at our load balancers.
            // Behind a NAT, the public address may be unreachable for us but still work for the CA.
            case NOBODY ->
                own.containsAll(resolved)
                        ? Optional.of("http://" + host + " cannot be reached: " + result.detail() + "; open the port")
                        : Optional.empty();
        };
    }

    /**
     * Returns whether a host name might point to a CDN or proxy in front of the cluster, rather than directly to a load
     * balancer.
     *
     * @param resolved the addresses to which the name resolves
     * @param own the addresses of the load balancers
     */
    static boolean mayBeProxied(Collection<InetAddress> resolved, Set<InetAddress> own) {
        // Suspect a CDN only if we have a public address and the name points elsewhere. If all our addresses are
        // private, the name may simply point to our NAT gateway.
        return resolved.stream().noneMatch(own::contains)
                && resolved.stream().limit(1).anyMatch(first -> isForeign(first, own));
    }

    private static boolean isForeign(InetAddress address, Set<InetAddress> own) {
        return !own.contains(address) && own.stream().anyMatch(ours -> isPublic(ours) && isSameFamily(ours, address));
    }

    private static boolean isPublic(InetAddress address) {
        return !PrivateAddresses.isPrivate(address) && !address.isLinkLocalAddress();
    }

    private static boolean isSameFamily(InetAddress first, InetAddress other) {
        return first.getAddress().length == other.getAddress().length;
    }
}
