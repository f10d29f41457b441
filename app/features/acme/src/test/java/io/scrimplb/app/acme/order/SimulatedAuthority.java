package io.scrimplb.app.acme.order;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.scrimplb.app.platform.certificates.Pem;
import io.scrimplb.io.Json;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bouncycastle.asn1.pkcs.CertificationRequest;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;

/** A CA on a test's clock. It validates at once, verifies no signature, and gives the verdict that the test sets. */
final class SimulatedAuthority implements AutoCloseable {
    static final Duration LIFETIME = Duration.ofDays(90);

    private record Signed(String payload) {}

    private record Identifier(String value) {}

    private record Request(List<Identifier> identifiers, Optional<String> csr) {}

    private static final class Order {
        private final String host;
        private final Instant placed;
        private volatile String status = "pending";
        private volatile String chain = "";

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

    final List<Instant> renewalQuestions = new CopyOnWriteArrayList<>();

    /** The times at which the CA was asked to validate a challenge. */
    final List<Instant> validations = new CopyOnWriteArrayList<>();

    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 16);
    private final String base = "http://127.0.0.1:" + server.getAddress().getPort();
    private final SampleAuthority signer = new SampleAuthority();
    private final List<Order> orders = new CopyOnWriteArrayList<>();
    private final InstantSource clock;

    SimulatedAuthority(InstantSource clock) throws IOException {
        this.clock = clock;
        server.createContext("/", this::answer);
        server.start();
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

    private void answer(HttpExchange exchange) throws IOException {
        String request = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
        String[] path = exchange.getRequestURI().getPath().split("/", -1);
        exchange.getResponseHeaders().set("Replay-Nonce", "nonce");
        if (down) {
            send(exchange, 503, "text/plain", "down");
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
            case "nonce" -> exchange.sendResponseHeaders(200, -1);
            case "account" -> {
                exchange.getResponseHeaders().set("Location", base + "/account");
                json(exchange, "{'status':'valid'}");
            }
            case "new" -> place(exchange, payload(request).identifiers().get(0).value());
            default -> answerAboutOrder(exchange, path[1], Integer.parseInt(path[2]), request);
        }
        exchange.close();
    }

    private void suggestRenewal(HttpExchange exchange) throws IOException {
        Instant now = clock.instant();
        renewalQuestions.add(now);
        askAgainAfter.ifPresent(time -> exchange.getResponseHeaders()
                .set(
                        "Retry-After",
                        DateTimeFormatter.RFC_1123_DATE_TIME.format(
                                now.plus(time).atZone(ZoneOffset.UTC))));
        Instant start = now.plus(Duration.ofDays(30));
        json(exchange, "{'suggestedWindow':{'start':'%s','end':'%s'}}", start, start.plus(Duration.ofDays(1)));
    }

    private void place(HttpExchange exchange, String host) throws IOException {
        if (rateLimited) {
            send(exchange, 429, "application/problem+json", "{\"type\":\"urn:ietf:params:acme:error:rateLimited\"}");
            return;
        }
        orders.add(new Order(host, clock.instant()));
        exchange.getResponseHeaders().set("Location", base + "/order/" + (orders.size() - 1));
        sendOrder(exchange, orders.size() - 1);
    }

    private void answerAboutOrder(HttpExchange exchange, String resource, int number, String request)
            throws IOException {
        Order order = orders.get(number);
        switch (resource) {
            case "order" -> sendOrder(exchange, number);
            case "authorization" ->
                json(
                        exchange,
                        "{'status':'%s','challenges':[%s]}",
                        validationStatus(order),
                        Stream.of("http-01", "tls-alpn-01", "dns-01")
                                .map(type -> challenge(type, number))
                                .collect(Collectors.joining(",")));
            case "finalize" -> {
                sign(order, payload(request).csr().orElseThrow());
                sendOrder(exchange, number);
            }
            case "certificate" -> send(exchange, 200, "application/pem-certificate-chain", order.chain);
            default -> {
                if (order.status.equals("pending")) {
                    validations.add(clock.instant());
                    order.status = validates.test(order.host, resource) ? "ready" : "invalid";
                }
                json(exchange, "%s", challenge(resource, number));
            }
        }
    }

    private void sign(Order order, String encodedRequest) throws IOException {
        var request = CertificationRequest.getInstance(Base64.getUrlDecoder().decode(encodedRequest));
        var key = new JcaPEMKeyConverter()
                .setAlgorithmMapping(X9ObjectIdentifiers.id_ecPublicKey, "EC")
                .getPublicKey(request.getCertificationRequestInfo().getSubjectPublicKeyInfo());
        Instant now = clock.instant();
        order.chain = Pem.of(List.of(signer.certificate(order.host, new KeyPair(key, null), now, now.plus(LIFETIME))));
        order.status = "valid";
    }

    private static String validationStatus(Order order) {
        return order.status.equals("ready") ? "valid" : order.status;
    }

    private String challenge(String type, int number) {
        return """
                {'type':'%1$s','url':'%2$s/%1$s/%3$d','token':'token','status':'%4$s',
                 'error':{'type':'urn:ietf:params:acme:error:unauthorized','detail':'wrong answer'}}
                """.formatted(type, base, number, validationStatus(orders.get(number)));
    }

    private void sendOrder(HttpExchange exchange, int number) throws IOException {
        Order order = orders.get(number);
        json(exchange, """
                {'status':'%1$s','identifiers':[{'type':'dns','value':'%2$s'}],'finalize':'%3$s/finalize/%4$d',
                 'authorizations':['%3$s/authorization/%4$d'],'certificate':'%3$s/certificate/%4$d'}
                """, order.status, order.host, base, number);
    }

    private static Request payload(String request) {
        byte[] payload =
                Base64.getUrlDecoder().decode(Json.read(request, Signed.class).payload());
        return Json.read(new String(payload, StandardCharsets.UTF_8), Request.class);
    }

    private static void json(HttpExchange exchange, String format, Object... values) throws IOException {
        send(exchange, 200, "application/json", format.formatted(values).replace('\'', '"'));
    }

    private static void send(HttpExchange exchange, int status, String type, String text) throws IOException {
        byte[] body = text.getBytes(StandardCharsets.UTF_8);
        exchange.getResponseHeaders().set("Content-Type", type);
        // On a reused connection, each response would wait for a delayed acknowledgement.
        exchange.getResponseHeaders().set("Connection", "close");
        exchange.sendResponseHeaders(status, body.length);
        exchange.getResponseBody().write(body);
        exchange.close();
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
