package io.scrimplb.app.acme.order;

import io.scrimplb.app.acme.order.DatedHttpServer.Exchange;
import io.scrimplb.app.platform.certificates.Pem;
import io.scrimplb.io.Json;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bouncycastle.asn1.pkcs.CertificationRequest;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;

/** A CA on a test's clock. It validates at once, verifies no signature, and gives the verdict that the test sets. */
final class SimulatedAuthority implements AutoCloseable {
    static final Duration LIFETIME = Duration.ofDays(90);

    /** The token in this link has the length that Let's Encrypt's has for a host name of 253 characters. */
    static final String UNPAUSE_LINK = "https://portal.letsencrypt.org/sfe/v1/unpause?jwt=" + "eyJhbGciOi".repeat(57);

    private record Signed(String payload) {}

    private record Identifier(String value) {}

    private record Request(
            List<Identifier> identifiers, Optional<String> csr, List<String> contact, Optional<String> status) {}

    private static final class Order {
        private final String host;
        private final Instant placed;
        private volatile String status = "pending";
        private volatile String chain = "";
        private volatile boolean isStuck;
        private volatile int pollsUntilSigned;

        private Order(String host, Instant placed) {
            this.host = host;
            this.placed = placed;
        }
    }

    /** Whether a host passes a challenge of a type, such as {@code http-01}. */
    volatile BiPredicate<String, String> validates = (host, type) -> false;

    /** Whether the order of a host exceeds a rate limit. */
    volatile boolean rateLimited;

    /** Whether a proxy in front of the CA answers every request with 503. */
    volatile boolean down;

    /** Whether the CA offers renewal information (RFC 9773). Must be set before the first request. */
    volatile boolean suggestsRenewals;

    /** The time after which the CA wants to be asked for renewal information again. */
    volatile Optional<Duration> askAgainAfter = Optional.empty();

    /** How long a rate limit lasts, if the CA says so. */
    volatile Optional<Duration> rateLimitedFor = Optional.empty();

    /** Whether the account is paused for a host, as at Let's Encrypt after many failures. */
    volatile Predicate<String> isPaused = host -> false;

    /** Whether an account needs a contact. Let's Encrypt needs none, but some CAs do. */
    volatile boolean requiresContact;

    /** Whether a failed authorization stays pending for a day, as at ZeroSSL. New orders get it too (RFC 8555, 7.4). */
    volatile boolean leavesFailuresPending;

    /** How often a finalized order is reported as processing. */
    volatile int processingPolls;

    /** The time after which the CA wants to be asked about a processing order again. */
    volatile Duration processingPause = Duration.ofSeconds(1);

    /** The contacts of each account. */
    final List<List<String>> accounts = new CopyOnWriteArrayList<>();

    final List<Instant> renewalQuestions = new CopyOnWriteArrayList<>();

    /** The times at which the CA was asked to validate a challenge. */
    final List<Instant> validations = new CopyOnWriteArrayList<>();

    private final DatedHttpServer server = new DatedHttpServer();
    private final String base = "http://127.0.0.1:" + server.port();
    private final SampleAuthority signer = new SampleAuthority();
    private final List<Order> orders = new CopyOnWriteArrayList<>();
    private final InstantSource clock;

    SimulatedAuthority(InstantSource clock) throws IOException {
        this.clock = clock;
        server.start(clock, this::answer);
    }

    URI directory() {
        return URI.create(base + "/directory");
    }

    /** Returns the times of a host's orders. */
    List<Instant> orders(String host) {
        return orders.stream()
                .filter(order -> order.host.equals(host))
                .map(order -> order.placed)
                .toList();
    }

    int orderCount() {
        return orders.size();
    }

    private void answer(Exchange exchange) throws IOException {
        String request = exchange.body();
        String[] path = exchange.path().split("/", -1);
        exchange.responseHeaders().put("Replay-Nonce", "nonce");
        if (down) {
            exchange.send(503, "text/plain", "down");
            return;
        }
        switch (path[1]) {
            case "directory" ->
                json(
                        exchange,
                        "{'newNonce':'%1$s/nonce','newAccount':'%1$s/account','newOrder':'%1$s/new'%2$s}",
                        base,
                        suggestsRenewals ? ",'renewalInfo':'" + base + "/renewal'" : "");
            case "renewal" -> suggestRenewal(exchange);
            case "nonce" -> exchange.send(200, "text/plain", "");
            case "account" -> register(exchange, payload(request).contact());
            case "new" -> place(exchange, payload(request).identifiers().get(0).value());
            default -> answerAboutOrder(exchange, path[1], Integer.parseInt(path[2]), request);
        }
    }

    private void register(Exchange exchange, List<String> contacts) throws IOException {
        if (contacts.stream().anyMatch(contact -> contact.matches(".*@example\\.(com|net|org)"))) {
            refuse(exchange, 400, "invalidContact", "contact email has forbidden domain");
        } else if (contacts.isEmpty() && requiresContact) {
            refuse(exchange, 400, "invalidContact", "a contact is required");
        } else {
            accounts.add(contacts);
            exchange.responseHeaders().put("Location", base + "/account");
            json(exchange, "{'status':'valid'}");
        }
    }

    private static void refuse(Exchange exchange, int status, String type, String detail) throws IOException {
        exchange.send(
                status,
                "application/problem+json",
                Json.text(Map.of("type", "urn:ietf:params:acme:error:" + type, "detail", detail)));
    }

    private static void retryAfter(Exchange exchange, Duration time) {
        exchange.responseHeaders().put("Retry-After", Long.toString(time.toSeconds()));
    }

    private void suggestRenewal(Exchange exchange) throws IOException {
        Instant now = clock.instant();
        renewalQuestions.add(now);
        askAgainAfter.ifPresent(
                time -> exchange.responseHeaders().put("Retry-After", DatedHttpServer.format(now.plus(time))));
        Instant start = now.plus(Duration.ofDays(30));
        json(exchange, "{'suggestedWindow':{'start':'%s','end':'%s'}}", start, start.plus(Duration.ofDays(1)));
    }

    private void place(Exchange exchange, String host) throws IOException {
        if (isPaused.test(host)) {
            refuse(
                    exchange,
                    429,
                    "rateLimited",
                    "Your account is temporarily prevented from requesting certificates for " + host
                            + " and possibly others. Please visit: " + UNPAUSE_LINK);
            return;
        }
        if (rateLimited) {
            rateLimitedFor.ifPresent(time -> retryAfter(exchange, time));
            refuse(exchange, 429, "rateLimited", "too many new orders");
            return;
        }
        var order = new Order(host, clock.instant());
        order.isStuck = orders.stream().anyMatch(other -> other.host.equals(host) && other.isStuck);
        orders.add(order);
        exchange.responseHeaders().put("Location", base + "/order/" + (orders.size() - 1));
        sendOrder(exchange, orders.size() - 1);
    }

    private void answerAboutOrder(Exchange exchange, String resource, int number, String request) throws IOException {
        Order order = orders.get(number);
        switch (resource) {
            case "order" -> sendOrder(exchange, number);
            case "authorization" -> sendAuthorization(exchange, number, request);
            case "finalize" -> {
                sign(order, payload(request).csr().orElseThrow());
                sendOrder(exchange, number);
            }
            case "certificate" -> exchange.send(200, "application/pem-certificate-chain", order.chain);
            default -> {
                if (order.status.equals("pending")) {
                    validations.add(clock.instant());
                    boolean passes = validates.test(order.host, resource);
                    order.isStuck = !passes && leavesFailuresPending;
                    order.status = passes ? "ready" : order.isStuck ? "pending" : "invalid";
                }
                json(exchange, "%s", challenge(resource, number));
            }
        }
    }

    private void sendAuthorization(Exchange exchange, int number, String request) throws IOException {
        Order order = orders.get(number);
        if (!Json.read(request, Signed.class).payload().isEmpty()) {
            order.status = payload(request).status().orElseThrow();
            order.isStuck = false;
        }
        if (order.isStuck) {
            retryAfter(exchange, Duration.ofDays(1));
        }
        String challenges = Stream.of("http-01", "tls-alpn-01", "dns-01")
                .map(type -> challenge(type, number))
                .collect(Collectors.joining(","));
        json(exchange, "{'status':'%s','challenges':[%s]}", validationStatus(order), challenges);
    }

    private void sign(Order order, String encodedRequest) throws IOException {
        var request = CertificationRequest.getInstance(Base64.getUrlDecoder().decode(encodedRequest));
        var key = new JcaPEMKeyConverter()
                .setAlgorithmMapping(X9ObjectIdentifiers.id_ecPublicKey, "EC")
                .getPublicKey(request.getCertificationRequestInfo().getSubjectPublicKeyInfo());
        Instant now = clock.instant();
        order.chain = Pem.of(List.of(signer.certificate(order.host, new KeyPair(key, null), now, now.plus(LIFETIME))));
        order.status = "valid";
        order.pollsUntilSigned = processingPolls;
    }

    private static String validationStatus(Order order) {
        return order.status.equals("ready") ? "valid" : order.status;
    }

    private String challenge(String type, int number) {
        return """
                {'type':'%1$s','url':'%2$s/%1$s/%3$d','token':'token','status':'%4$s',
                 'error':{'type':'urn:ietf:params:acme:error:unauthorized','detail':'wrong answer'}}
                """.formatted(
                type, base, number, orders.get(number).isStuck ? "processing" : validationStatus(orders.get(number)));
    }

    private void sendOrder(Exchange exchange, int number) throws IOException {
        Order order = orders.get(number);
        boolean isProcessing = order.pollsUntilSigned > 0;
        if (isProcessing) {
            order.pollsUntilSigned = order.pollsUntilSigned - 1;
            retryAfter(exchange, processingPause);
        }
        json(exchange, """
                {'status':'%1$s','identifiers':[{'type':'dns','value':'%2$s'}],'finalize':'%3$s/finalize/%4$d',
                 'authorizations':['%3$s/authorization/%4$d'],'certificate':'%3$s/certificate/%4$d'}
                """, isProcessing ? "processing" : order.status, order.host, base, number);
    }

    private static Request payload(String request) {
        byte[] payload =
                Base64.getUrlDecoder().decode(Json.read(request, Signed.class).payload());
        return Json.read(new String(payload, StandardCharsets.UTF_8), Request.class);
    }

    private static void json(Exchange exchange, String format, Object... values) throws IOException {
        exchange.send(200, "application/json", format.formatted(values).replace('\'', '"'));
    }

    @Override
    public void close() {
        try {
            server.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
