package io.scrimplb.app.access.auth.oidc;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.io.Json;
import io.scrimplb.proxy.transport.MessageExcerpt;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A provider's metadata (OpenID Connect Discovery, 3).
 *
 * @param scopes the supported scopes; empty if the provider does not list them
 * @param postsSecret whether the client secret must be sent in the form body instead of a header
 * @param sendsIssuer whether the provider includes its issuer in the callback (RFC 9207)
 */
public record Discovery(
        String issuer,
        URI authorization,
        URI token,
        URI keys,
        Optional<URI> userinfo,
        Optional<URI> endSession,
        List<String> scopes,
        boolean postsSecret,
        boolean sendsIssuer) {
    /** The fields that we use, as the provider sends them. Some providers give the optional ones a wrong type. */
    @Json.EmptyIfMissing
    @JsonNaming(SnakeCaseStrategy.class)
    record Document(
            String issuer,
            String authorizationEndpoint,
            String tokenEndpoint,
            String jwksUri,
            String userinfoEndpoint,
            String endSessionEndpoint,
            Optional<JsonNode> scopesSupported,
            Optional<JsonNode> tokenEndpointAuthMethodsSupported,
            Optional<JsonNode> authorizationResponseIssParameterSupported) {}

    static URI location(URI issuer) {
        return URI.create(withoutSlash(issuer.toString()) + "/.well-known/openid-configuration");
    }

    static Discovery of(Document document, URI configured) throws IOException {
        String issuer = document.issuer();
        if (!withoutSlash(issuer).equals(withoutSlash(configured.toString()))) {
            throw new IOException("the provider reports its issuer as \"" + MessageExcerpt.ofText(issuer)
                    + "\", which differs from the configured issuer; set 'issuer' to that value");
        }
        List<String> methods = strings(document.tokenEndpointAuthMethodsSupported());
        return new Discovery(
                issuer,
                url(document.authorizationEndpoint(), "authorization_endpoint", configured),
                url(document.tokenEndpoint(), "token_endpoint", configured),
                url(document.jwksUri(), "jwks_uri", configured),
                optionalUrl(document.userinfoEndpoint(), "userinfo_endpoint", configured),
                optionalUrl(document.endSessionEndpoint(), "end_session_endpoint", configured),
                strings(document.scopesSupported()),
                methods.contains("client_secret_post") && !methods.contains("client_secret_basic"),
                document.authorizationResponseIssParameterSupported()
                        .map(JsonNode::asBoolean)
                        .orElse(false));
    }

    private static List<String> strings(Optional<JsonNode> list) {
        return list.stream()
                .flatMap(JsonNode::valueStream)
                .map(JsonNode::asText)
                .toList();
    }

    private static String withoutSlash(String url) {
        return url.replaceFirst("/$", "");
    }

    private static Optional<URI> optionalUrl(String text, String name, URI issuer) throws IOException {
        return text.isEmpty() ? Optional.empty() : Optional.of(url(text, name, issuer));
    }

    /**
     * Reads a URL from the provider's discovery document. Plain HTTP is allowed only if both the URL and the provider
     * are on loopback addresses. This keeps a remote provider from directing requests at local HTTP services.
     */
    private static URI url(String text, String name, URI issuer) throws IOException {
        try {
            URI url = new URI(new URI(text).toASCIIString());
            boolean local = "http".equals(url.getScheme())
                    && LoginConfig.Oidc.isLoopback(url)
                    && LoginConfig.Oidc.isLoopback(issuer);
            if (url.getHost() != null && url.getRawFragment() == null && (local || "https".equals(url.getScheme()))) {
                return url;
            }
        } catch (URISyntaxException bad) {
            // Reported below.
        }
        throw new IOException(
                "its " + name + " is not an https URL; check the public address in the provider's settings");
    }

    /** Returns the provider URL to which the browser is redirected to log in. */
    public String loginUrl(LoginConfig.Oidc config, LoginAttempt attempt, String redirectUri, String state) {
        Set<String> wanted = new LinkedHashSet<>(List.of("openid"));
        wanted.addAll(config.scopes());
        if (config.scopes().isEmpty()) {
            // Request only supported scopes, because providers reject unknown scopes.
            wanted.addAll(
                    scopes.isEmpty()
                            ? List.of("email", "profile")
                            : Stream.of("email", "profile", "groups")
                                    .filter(scopes::contains)
                                    .toList());
        }
        return with(
                authorization,
                Map.of(
                        "response_type",
                        "code",
                        "client_id",
                        config.clientId(),
                        "redirect_uri",
                        redirectUri,
                        "scope",
                        String.join(" ", wanted),
                        "state",
                        state,
                        "nonce",
                        attempt.nonce(),
                        "code_challenge",
                        attempt.challenge(),
                        "code_challenge_method",
                        "S256"));
    }

    /** Returns the provider's logout URL, or empty if it has none. */
    public Optional<String> logoutUrl(LoginConfig.Oidc config) {
        return endSession.map(url -> with(url, Map.of("client_id", config.clientId())));
    }

    /** Returns whether the callback's {@code iss} parameter is consistent with this provider (RFC 9207, 2.4). */
    boolean hasSent(@Nullable String namedIssuer) {
        return namedIssuer == null ? !sendsIssuer : namedIssuer.equals(issuer);
    }

    private static String with(URI url, Map<String, String> parameters) {
        return url + (url.getRawQuery() == null ? "?" : "&") + form(parameters);
    }

    static String form(Map<String, String> parameters) {
        StringJoiner all = new StringJoiner("&");
        new TreeMap<>(parameters).forEach((name, value) -> all.add(name + "=" + encoded(value)));
        return all.toString();
    }

    static String encoded(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
    }
}
