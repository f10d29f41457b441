package io.scrimplb.app.access.auth.oidc;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.app.platform.certificates.CertificateChains;
import io.scrimplb.app.platform.certificates.PemException;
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
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Sends blocking HTTP requests to a provider. {@link IOException} messages are meant for the operator and never contain
 * a code, token or secret. Not thread-safe.
 */
final class ProviderClient {
    @Json.EmptyIfMissing
    @JsonNaming(SnakeCaseStrategy.class)
    private record Tokens(@Nullable String idToken, String accessToken) {}

    private final LoginConfig.Oidc config;
    private final IdTokenValidator validator;
    private final BoundedHttpClient http;

    /** @param timeout the time limit for one request, half of which may be spent on connecting */
    ProviderClient(LoginConfig.Oidc config, Clock clock, Duration timeout) throws IOException {
        this.config = config;
        this.validator = new IdTokenValidator(config.clientId(), clock);
        try {
            this.http = BoundedHttpClient.remote(
                    timeout.dividedBy(2),
                    timeout,
                    config.ca().isEmpty()
                            ? BoundedHttpClient.defaultTrust()
                            : CertificateChains.trusting(
                                    CertificateChains.authorities(config.ca().get())));
        } catch (GeneralSecurityException | PemException e) {
            throw new IOException("ca cannot be used: " + e.getMessage(), e);
        }
    }

    Discovery discover() throws IOException {
        return Discovery.of(
                get(HttpRequest.newBuilder(Discovery.location(config.issuer())), Discovery.Document.class),
                config.issuer());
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
        TokenRefusal refusal = TokenRefusal.of(reply);
        if (refusal.isAboutClient()) {
            throw new IOException(
                    "the provider rejected the client credentials; check client-id and client-secret, and enable"
                            + " client_secret_basic at the provider");
        }
        if (refusal.isAboutCode()) {
            return Optional.empty();
        }
        if (reply.status() == 400 || !refusal.error().isEmpty()) {
            String words = refusal.textWithout(List.of(config.clientSecret().orElse(""), attempt.verifier(), code));
            throw new IOException("the provider refused our request for a token with " + reply.status()
                    + (words.isEmpty() ? "" : " (" + words + ")"));
        }
        Tokens tokens = read(request, reply, Tokens.class);
        if (tokens.idToken() == null) {
            throw new IOException("the provider sent no ID token; enable the 'openid' scope at the provider");
        }
        JsonNode claims = validator.claims(
                tokens.idToken(),
                provider.issuer(),
                () -> get(HttpRequest.newBuilder(provider.keys()), ObjectNode.class));
        if (!claims.path("nonce").asText().equals(attempt.nonce())) {
            return Optional.empty();
        }
        JsonNode info = MissingNode.getInstance();
        String access = tokens.accessToken();
        if (!User.isComplete(claims) && provider.userinfo().isPresent() && access.matches("[!-~]+")) {
            info = get(
                    HttpRequest.newBuilder(provider.userinfo().get()).header("Authorization", "Bearer " + access),
                    ObjectNode.class);
        }
        return Optional.of(User.of(claims, info, config.trustsEmails()));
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

    private <T> T get(HttpRequest.Builder builder, Class<T> type) throws IOException {
        HttpRequest request = builder.header("Accept", "application/json").build();
        return read(request, send(request), type);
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

    private static <T> T read(HttpRequest request, BoundedHttpClient.Reply reply, Class<T> type) throws IOException {
        if (reply.status() != 200) {
            throw new IOException(request.uri() + " returned " + reply.status()
                    + "; check that the provider is running and that the issuer setting is correct");
        }
        try {
            return Json.read(reply.body(), type);
        } catch (IllegalArgumentException e) {
            throw new IOException(
                    request.uri() + " did not return a JSON object of the expected form (" + e.getMessage() + ")");
        }
    }
}
