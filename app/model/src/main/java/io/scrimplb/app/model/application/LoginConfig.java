package io.scrimplb.app.model.application;

import io.scrimplb.membership.Claims;
import io.scrimplb.seed.io.IpLiteral;
import java.net.InetAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A service that logs users in, from {@code logins}. Only the operator defines one.
 *
 * @param headers identity headers: the login sets them, and clients cannot
 * @param cookies beginnings of the names of its cookies, which no tenant gets
 * @param domains where it may be used, in lower case; {@code *.example.com} allowed
 */
public record LoginConfig(String name, Kind kind, List<String> headers, List<String> cookies, List<String> domains) {

    /** How the names of the load balancer's own session cookies begin. No application gets them. */
    public static final String OWN_COOKIE = "scrimp_login";

    /** {@link #OWN_COOKIE} by HTTP and by HTTPS. */
    public static final List<String> OWN_COOKIES = List.of(OWN_COOKIE, "__Host-" + OWN_COOKIE);

    /** Finds the host of a URL that may have placeholders, without a dot at its end. */
    private static final Pattern HOST = Pattern.compile("^https?://(\\[[^]]+]|[\\w.-]*\\w)");

    /** How the name of the upstream for a login's {@code url} begins. No application has a colon at this place of its name. */
    public static final String UPSTREAM = "login:";

    public LoginConfig {
        headers = List.copyOf(headers);
        cookies = List.copyOf(cookies);
        domains = List.copyOf(domains);
    }

    /** Those of the {@link #headers} that no client may send to any application. */
    public List<String> identityHeaders() {
        return headers.stream().filter(name -> !isCredential(name)).toList();
    }

    /** The {@link #headers} that carry credentials. Clients need them to log in elsewhere, so they are removed only on the login's domains. */
    public List<String> credentialHeaders() {
        return headers.stream().filter(LoginConfig::isCredential).toList();
    }

    private static boolean isCredential(String header) {
        return header.equalsIgnoreCase("Authorization") || header.equalsIgnoreCase("Cookie");
    }

    /** How the load balancer talks to the service. */
    public sealed interface Kind {}

    /**
     * Forward auth: the service judges each request.
     *
     * @param application the operator's application that answers {@code url}; empty to connect to the host in it
     * @param signIn where a browser goes if the service answers 401; empty to pass that answer on
     */
    public record Forward(URI url, Optional<String> application, Optional<String> signIn) implements Kind {}

    /**
     * OpenID Connect: the load balancer keeps the session.
     *
     * @param ca the authorities of the provider's certificate, as PEM; empty for those that Java trusts
     * @param scopes empty to choose among those that the provider offers
     */
    public record Oidc(
            URI issuer,
            String clientId,
            Optional<String> clientSecret,
            Optional<String> ca,
            List<String> scopes,
            Duration sessionTime)
            implements Kind {

        public Oidc {
            scopes = List.copyOf(scopes);
        }

        /** Whether a URL names this machine. */
        public static boolean isLoopback(URI url) {
            String host = Objects.requireNonNullElse(url.getHost(), "");
            return host.equalsIgnoreCase("localhost")
                    || IpLiteral.parse(IpLiteral.withoutBrackets(host))
                            .filter(InetAddress::isLoopbackAddress)
                            .isPresent();
        }

        @Override
        public String toString() {
            return "OpenID Connect at " + issuer;
        }
    }

    /** Whether its provider of OpenID Connect is neither on this machine nor in its domains, so that strangers may have accounts there. */
    public boolean hasForeignProvider() {
        return kind instanceof Oidc oidc
                && !Oidc.isLoopback(oidc.issuer())
                && domains.stream()
                        .noneMatch(domain -> !domain.equals(Claims.ANY_DOMAIN)
                                && Claims.covers(domain, oidc.issuer().getHost().toLowerCase(Locale.ROOT)));
    }

    /** Whether the service is this application of the operator. */
    public boolean isServedBy(String application) {
        return kind instanceof Forward forward && forward.application().equals(Optional.of(application));
    }

    /** The hosts at which the load balancer or browsers reach the service, in lower case. */
    public List<String> hosts() {
        Stream<String> urls = kind instanceof Forward forward
                ? Stream.concat(Stream.of(forward.url().toString()), forward.signIn().stream())
                : Stream.of(((Oidc) kind).issuer().toString());
        return urls.flatMap(url -> HOST.matcher(url.toLowerCase(Locale.ROOT)).results())
                .map(found -> found.group(1))
                .toList();
    }

    /** Whether it may be used for a host in lower case, or for all hosts of a wildcard. */
    public boolean covers(String host) {
        for (String domain : domains) {
            if (Claims.covers(domain, host)) {
                return true;
            }
        }
        return false;
    }
}
