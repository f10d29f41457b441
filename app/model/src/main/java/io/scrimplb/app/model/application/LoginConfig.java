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
 * An authentication service configured under {@code logins}. Only the operator can define logins.
 *
 * @param headers the identity headers, which the login sets and clients cannot set
 * @param cookies the name prefixes of the login's cookies, which are never forwarded to tenants
 * @param domains the domains on which the login may be used, in lower case; wildcards such as {@code *.example.com} are
 *     allowed
 */
public record LoginConfig(String name, Kind kind, List<String> headers, List<String> cookies, List<String> domains) {

    /**
     * The name prefix of the load balancer's own session cookies. These cookies are never forwarded to applications.
     */
    public static final String OWN_COOKIE = "scrimp_login";

    /** The variants of {@link #OWN_COOKIE} for HTTP and HTTPS. */
    public static final List<String> OWN_COOKIES = List.of(OWN_COOKIE, "__Host-" + OWN_COOKIE);

    /** Extracts the host, without a trailing dot, from a URL that may contain placeholders. */
    private static final Pattern HOST = Pattern.compile("^https?://(\\[[^]]+]|[\\w.-]*\\w)");

    /**
     * The name prefix of upstreams that connect to an authentication service. No application name starts with this
     * prefix, so these upstreams cannot collide with those of applications.
     */
    public static final String UPSTREAM = "login:";

    public LoginConfig {
        headers = List.copyOf(headers);
        cookies = List.copyOf(cookies);
        domains = List.copyOf(domains);
    }

    /**
     * Returns the {@link #headers} that tell an application who the user is, such as {@code Remote-User}. Clients may
     * not send these to any application, because they could impersonate other users.
     */
    public List<String> identityHeaders() {
        return headers.stream().filter(name -> !isCredential(name)).toList();
    }

    /**
     * Returns the entries of {@link #headers} that carry credentials: {@code Authorization} and {@code Cookie}.
     *
     * <p>These headers are removed from client requests only on the domains of this authentication service. On other
     * domains, clients need them to authenticate with other applications.
     */
    public List<String> credentialHeaders() {
        return headers.stream().filter(LoginConfig::isCredential).toList();
    }

    private static boolean isCredential(String header) {
        return header.equalsIgnoreCase("Authorization") || header.equalsIgnoreCase("Cookie");
    }

    /** The protocol that the load balancer uses with the service. */
    public sealed interface Kind {}

    /**
     * Forward authentication, in which the service authorizes each request.
     *
     * @param application the operator's application that serves {@code url}, or empty to connect to the host in the URL
     * @param signIn the URL to which browsers are redirected if the service responds with 401, or empty to forward that
     *     response
     */
    public record Forward(URI url, Optional<String> application, Optional<String> signIn) implements Kind {}

    /**
     * OpenID Connect, in which the load balancer manages the session.
     *
     * @param ca the CA certificates for verifying the provider, in PEM format, or empty to use Java's trust store
     * @param scopes the scopes to request, or empty to choose from the scopes that the provider offers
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

        /** Returns whether the URL's host is {@code localhost} or a loopback address. */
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

    /**
     * Returns whether users sign in through a third-party OpenID Connect provider, where outsiders may have accounts
     * too. A provider counts as third-party if its host is neither a loopback address nor covered by {@code domains}.
     */
    public boolean hasForeignProvider() {
        return kind instanceof Oidc oidc
                && !Oidc.isLoopback(oidc.issuer())
                && domains.stream()
                        .noneMatch(domain -> !domain.equals(Claims.ANY_DOMAIN)
                                && Claims.covers(domain, oidc.issuer().getHost().toLowerCase(Locale.ROOT)));
    }

    /**
     * Returns whether forward authentication requests for this login are sent to the operator's application named
     * {@code application}.
     */
    public boolean isServedBy(String application) {
        return kind instanceof Forward forward && forward.application().equals(Optional.of(application));
    }

    /** Returns the hosts at which the load balancer or browsers reach the service, in lower case. */
    public List<String> hosts() {
        Stream<String> urls = kind instanceof Forward forward
                ? Stream.concat(Stream.of(forward.url().toString()), forward.signIn().stream())
                : Stream.of(((Oidc) kind).issuer().toString());
        return urls.flatMap(url -> HOST.matcher(url.toLowerCase(Locale.ROOT)).results())
                .map(found -> found.group(1))
                .toList();
    }

    /**
     * Returns whether this login may be used for the given lower-case host. For a wildcard, the login must cover all
     * matching hosts.
     */
    public boolean covers(String host) {
        for (String domain : domains) {
            if (Claims.covers(domain, host)) {
                return true;
            }
        }
        return false;
    }
}
