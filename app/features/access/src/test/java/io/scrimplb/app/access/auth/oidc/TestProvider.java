package io.scrimplb.app.access.auth.oidc;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpExchange;
import io.scrimplb.io.Json;
import io.scrimplb.io.Sha256;
import io.scrimplb.testing.LocalHttp;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.security.Key;
import java.time.Clock;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jose4j.jwa.AlgorithmConstraints;
import org.jose4j.jwk.EcJwkGenerator;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwk.PublicJsonWebKey;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.keys.EllipticCurves;
import org.jose4j.lang.JoseException;
import org.jspecify.annotations.Nullable;

/** A provider of OpenID Connect that checks its client strictly, and that a test can make misbehave. It has no pages. */
public final class TestProvider implements AutoCloseable {

    public static final String CLIENT = "scrimp";

    /** With characters that a header has to encode. */
    public static final String SECRET = "a secret: with+signs/100%";

    /** Makes the ID token from its claims. */
    public interface Signer {
        String sign(String claims) throws JoseException;
    }

    private record Grant(Map<String, String> request, ObjectNode claims) {}

    private final LocalHttp server = new LocalHttp(this::answer);
    private final Map<String, Grant> grants = new ConcurrentHashMap<>();
    private final Clock clock;

    /** Every code and token that it has given out. */
    public final List<String> secrets = new CopyOnWriteArrayList<>();

    public volatile String issuer = server.url();
    public volatile PublicJsonWebKey key = newKey();
    public volatile Signer signer = this::sign;
    public volatile Consumer<ObjectNode> discovery = document -> {};
    public volatile Consumer<ObjectNode> userinfo = claims -> {};
    public volatile String clientAuthentication = "client_secret_basic";
    public volatile boolean away;

    /** The body of its 400 for a client that it does not accept. Providers differ here. */
    public volatile String wrongClient = "{\"error\": \"invalid_client\"}";

    /** The body of its 400 for a code that it does not accept. */
    public volatile String wrongCode = "{\"error\": \"invalid_grant\"}";

    public TestProvider(Clock clock) throws IOException {
        this.clock = clock;
    }

    public static PublicJsonWebKey newKey() {
        try {
            PublicJsonWebKey key = EcJwkGenerator.generateJwk(EllipticCurves.P256);
            key.setKeyId(UUID.randomUUID().toString());
            return key;
        } catch (JoseException e) {
            throw new IllegalStateException(e);
        }
    }

    private String sign(String claims) throws JoseException {
        return sign(claims, key.getKeyType().equals("RSA") ? "RS256" : "ES256", key.getPrivateKey());
    }

    /** The header names its key, whichever one signs. */
    public String sign(String claims, String algorithm, @Nullable Key with) throws JoseException {
        JsonWebSignature token = new JsonWebSignature();
        token.setAlgorithmConstraints(AlgorithmConstraints.NO_CONSTRAINTS);
        token.setAlgorithmHeaderValue(algorithm);
        token.setKeyIdHeaderValue(key.getKeyId());
        token.setDoKeyValidation(false);
        token.setKey(with);
        token.setPayload(claims);
        return token.getCompactSerialization();
    }

    public String url() {
        return server.url();
    }

    public long requestsFor(String path) {
        return server.requests.stream().filter(line -> line.endsWith(path)).count();
    }

    /** The parameters of a query or form. */
    public static Map<String, String> parameters(String text) {
        Map<String, String> all = new HashMap<>();
        for (String pair : text.substring(text.indexOf('?') + 1).split("&", -1)) {
            String[] parts = pair.split("=", 2);
            all.put(parts[0], URLDecoder.decode(parts[1], StandardCharsets.UTF_8));
        }
        return all;
    }

    /**
     * Logs anna@example.com in, and returns the URL to which it sends the browser back.
     *
     * @param change changes the claims of the ID token
     */
    public String authorize(String loginUrl, Consumer<ObjectNode> change) {
        Map<String, String> request = parameters(loginUrl);
        long now = clock.instant().getEpochSecond();
        ObjectNode claims = Json.object()
                .put("iss", issuer)
                .put("aud", request.get("client_id"))
                .put("sub", "u-1")
                .put("iat", now)
                .put("exp", now + 3600)
                .put("nonce", request.get("nonce"))
                .put("email", "anna@example.com")
                .put("email_verified", true);
        change.accept(claims);
        String code = secret();
        grants.put(code, new Grant(request, claims));
        return request.get("redirect_uri") + "?"
                + Discovery.form(
                        Map.of("code", code, "state", Objects.requireNonNull(request.get("state")), "iss", issuer));
    }

    private String secret() {
        String text = LoginAttempt.randomText();
        secrets.add(text);
        return text;
    }

    private void answer(HttpExchange exchange) throws IOException {
        ObjectNode body = Json.object();
        int status = 200;
        switch (away ? "" : exchange.getRequestURI().getPath()) {
            case "/.well-known/openid-configuration" -> describe(body);
            case "/keys" -> body = (ObjectNode) Json.parse(new JsonWebKeySet(key).toJson());
            case "/token" -> status = token(exchange, body);
            case "/userinfo" -> {
                String access = String.valueOf(exchange.getRequestHeaders().getFirst("Authorization"));
                status = secrets.contains(access.replace("Bearer ", "")) ? 200 : 401;
                userinfo.accept(body.put("sub", "u-1"));
            }
            default -> status = 502;
        }
        LocalHttp.text(exchange, status, Json.text(body));
    }

    private void describe(ObjectNode document) {
        document.put("issuer", issuer)
                .put("authorization_endpoint", issuer + "/authorize?tenant=home")
                .put("token_endpoint", issuer + "/token")
                .put("jwks_uri", issuer + "/keys")
                .put("userinfo_endpoint", issuer + "/userinfo")
                .put("end_session_endpoint", issuer + "/end")
                .put("authorization_response_iss_parameter_supported", true);
        document.putArray("scopes_supported").add("openid").add("email").add("groups");
        document.putArray("token_endpoint_auth_methods_supported").add(clientAuthentication);
        discovery.accept(document);
    }

    private int token(HttpExchange exchange, ObjectNode body) throws IOException {
        Map<String, String> form =
                parameters(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
        if (!isClient(exchange.getRequestHeaders().getFirst("Authorization"), form)) {
            body.setAll((ObjectNode) Json.parse(wrongClient));
            return 400;
        }
        Grant grant = grants.remove(form.get("code"));
        String challenge = LoginAttempt.BASE64.encodeToString(
                Sha256.hash(form.getOrDefault("code_verifier", "").getBytes(StandardCharsets.US_ASCII)));
        if (grant == null
                || !challenge.equals(grant.request().get("code_challenge"))
                || !Objects.equals(form.get("redirect_uri"), grant.request().get("redirect_uri"))) {
            body.setAll((ObjectNode) Json.parse(wrongCode));
            return 400;
        }
        try {
            String token = signer.sign(Json.text(grant.claims()));
            secrets.add(token);
            body.put("id_token", token).put("access_token", secret());
            return 200;
        } catch (JoseException e) {
            throw new IOException(e);
        }
    }

    private boolean isClient(@Nullable String header, Map<String, String> form) {
        if (clientAuthentication.equals("client_secret_basic")) {
            String pair = CLIENT + ":a%20secret%3A%20with%2Bsigns%2F100%25";
            return ("Basic " + Base64.getEncoder().encodeToString(pair.getBytes(StandardCharsets.US_ASCII)))
                            .equals(header)
                    && !form.containsKey("client_secret");
        }
        return header == null
                && CLIENT.equals(form.get("client_id"))
                && Objects.equals(form.get("client_secret"), clientAuthentication.equals("none") ? null : SECRET);
    }

    @Override
    public void close() {
        server.close();
    }
}
