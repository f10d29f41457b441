package io.scrimplb.app.access.auth.oidc;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.scrimplb.app.core.certificates.CertificateChains;
import io.scrimplb.app.core.certificates.JdkCrypto;
import io.scrimplb.app.core.certificates.PemException;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.io.BoundedHttpClient;
import io.scrimplb.io.Json;
import io.scrimplb.proxy.telemetry.ErrorCause;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Clock;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;

/**
 * Sends blocking HTTP requests to a provider. {@link IOException} messages are meant for the operator and never contain
 * a code, token or secret. Not thread-safe.
 */
final class ProviderClient {

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

    private final LoginConfig.Oidc config;
    private final IdTokenValidator validator;
    private final BoundedHttpClient http;

    ProviderClient(LoginConfig.Oidc config, Clock clock) throws IOException {
        this.config = config;
        this.validator = new IdTokenValidator(config.clientId(), clock);
        try {
            this.http = BoundedHttpClient.remote(
                    CONNECT_TIMEOUT,
                    BoundedHttpClient.REQUEST_TIMEOUT,
                    config.ca().isEmpty()
                            ? SSLContext.getDefault()
                            : JdkCrypto.trusting(
                                    CertificateChains.authorities(config.ca().get())));
        } catch (GeneralSecurityException | PemException e) {
            throw new IOException("ca cannot be used: " + e.getMessage(), e);
        }
    }

    Discovery discover() throws IOException {
        return Discovery.of(get(HttpRequest.newBuilder(Discovery.location(config.issuer()))), config.issuer());
    }

    /**
     * Exchanges an authorization code for the user's identity. Returns empty if the code is invalid, already used or
     * from another login attempt. These cases do not throw, because any client can cause them and they do not indicate
     * a provider fault.
     */
    Optional<User> redeem(Discovery provider, LoginAttempt attempt, String redirectUri, String code)
            throws IOException {
        HttpRequest request = tokenRequest(provider, attempt, redirectUri, code);
        BoundedHttpClient.Reply reply = send(request);
        if (reply.status() == 401
                || new String(reply.body(), StandardCharsets.UTF_8)
                        .matches("(?s).*\"(invalid|unauthorized)_client\".*")) {
            throw new IOException(
                    "the provider rejected the client credentials; check client-id and client-secret, and enable"
                            + " client_secret_basic at the provider");
        }
        if (reply.status() == 400 || new String(reply.body(), StandardCharsets.UTF_8).contains("\"invalid_grant\"")) {
            return Optional.empty();
        }
        JsonNode tokens = object(request, reply);
        if (!tokens.path("id_token").isTextual()) {
            throw new IOException("the provider sent no ID token; enable the 'openid' scope at the provider");
        }
        JsonNode claims = validator.claims(
                tokens.path("id_token").asText(),
                provider.issuer(),
                () -> get(HttpRequest.newBuilder(provider.keys())));
        if (!claims.path("nonce").asText().equals(attempt.nonce())) {
            return Optional.empty();
        }
        JsonNode info = MissingNode.getInstance();
        String access = tokens.path("access_token").asText();
        if (!User.isComplete(claims) && provider.userinfo().isPresent() && access.matches("[!-~]+")) {
            info = get(HttpRequest.newBuilder(provider.userinfo().get()).header("Authorization", "Bearer " + access));
        }
        return Optional.of(User.of(claims, info));
    }

    private HttpRequest tokenRequest(Discovery provider, LoginAttempt attempt, String redirectUri, String code) {
        HttpRequest.Builder request = HttpRequest.newBuilder(provider.token());
        Map<String, String> form = new HashMap<>(Map.of(
                "grant_type",
                "authorization_code",
                "code",
                code,
                "redirect_uri",
                redirectUri,
                "code_verifier",
                attempt.verifier()));
        if (config.clientSecret().isEmpty() || provider.postsSecret()) {
            form.put("client_id", config.clientId());
            config.clientSecret().ifPresent(secret -> form.put("client_secret", secret));
        } else {
            // RFC 6749, 2.3.1.
            String pair = Discovery.encoded(config.clientId()) + ":"
                    + Discovery.encoded(config.clientSecret().get());
            request.header(
                    "Authorization",
                    "Basic " + Base64.getEncoder().encodeToString(pair.getBytes(StandardCharsets.US_ASCII)));
        }
        return request.header("Content-Type", "application/x-www-form-urlencoded")
                .header("Accept", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(Discovery.form(form)))
                .build();
    }

    private JsonNode get(HttpRequest.Builder builder) throws IOException {
        HttpRequest request = builder.header("Accept", "application/json").build();
        return object(request, send(request));
    }

    private BoundedHttpClient.Reply send(HttpRequest request) throws IOException {
        try {
            BoundedHttpClient.Reply reply = http.send(request);
            if (reply.header("X-Scrimp-Error").orElse("").equals(ErrorCause.UNAUTHORIZED.label())) {
                throw new IOException(
                        "the provider is itself protected by the auth filter, so the load balancer cannot query"
                                + " it; exempt the provider's domain from the filter with an 'unless' condition");
            }
            return reply;
        } catch (IOException e) {
            throw new IOException(
                    request.uri() + ": " + e.getMessage()
                            + (e.getCause() instanceof SSLException ? "; for a private CA, set oidc.ca" : ""),
                    e);
        }
    }

    private JsonNode object(HttpRequest request, BoundedHttpClient.Reply reply) throws IOException {
        if (reply.status() != 200) {
            throw new IOException(request.uri() + " returned " + reply.status()
                    + "; check that the provider is running and that the issuer setting is correct");
        }
        try {
            JsonNode document = Json.parse(reply.body());
            if (document.isObject()) {
                return document;
            }
        } catch (IOException notJson) {
            // Discard the exception, because its message may contain a token.
        }
        throw new IOException(request.uri() + " did not return a JSON object");
    }
}
