package io.scrimplb.app.model.application;

import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.Claims;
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
 * An authentication service configured under {@code logins}. Only the operator can define these services.
 *
 * @param headers the headers that carry the user's identity. Clients cannot set them
 * @param cookies prefixes that identify the service's cookies. Matching cookies are hidden from limited backends
 * @param domains the lower-case domains that may use the service; wildcards such as {@code *.example.com} are allowed
 */
public record LoginConfig(String name, Kind kind, List<String> headers, List<String> cookies, List<String> domains) {

    /**
     * The name prefix of the load balancer's own session cookies. These cookies are never forwarded to applications.
     */
    public static final String OWN_COOKIE = "scrimp_login";

    /** The variants of {@link #OWN_COOKIE} for HTTP and HTTPS. */
    public static final List<String> OWN_COOKIES = List.of(OWN_COOKIE, "__Host-" + OWN_COOKIE);

    /** Extracts the host, without a trailing dot, from a URL that may contain placeholders. */
    private static final Pattern PORT = Pattern.compile("^\\w+://[^/?]*:(\\d{1,5})(?=[/?]|$)");

    private static final Pattern HOST = Pattern.compile("^https?://(\\[[^]]+]|[\\w.-]*\\w)");

    /**
     * The prefix for the upstream names of authentication services. No application name can start with this prefix, so
     * the names never collide.
     */
    public static final String UPSTREAM = "login:";

    public LoginConfig {
        headers = List.copyOf(headers);
        cookies = List.copyOf(cookies);
        domains = List.copyOf(domains);
    }

    /**
     * Returns the headers that tell an application who the user is, such as {@code Remote-User}. To prevent
     * impersonation, clients may not send these headers to any application.
     */
    public List<String> identityHeaders() {
        return headers.stream().filter(name -> !isCredential(name)).toList();
    }

    /**
     * Returns the entries of {@link #headers} that carry credentials, namely {@code Authorization} and {@code Cookie}.
     *
     * <p>The application expects these headers to come from the login service, so the proxy strips the client's own
     * values. This happens only on the domains that use this login.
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
     * The "forward auth" method, in which an external service authorizes each request.
     *
     * @param application the name of the application that provides the service. If empty, the proxy connects directly
     *     to the host in {@code url}
     * @param signIn where to redirect browsers when the service responds with 401. If empty, the browser gets the 401
     */
    public record Forward(URI url, Optional<String> application, Optional<String> signIn) implements Kind {}

    /**
     * OpenID Connect, in which the load balancer manages the session.
     *
     * @param ca the CA certificates for verifying the provider, in PEM format, or empty to use Java's trust store
     * @param scopes the scopes to request, or empty to choose from the scopes that the provider offers
     * @param trustsEmails whether an address counts although the provider does not call it verified
     */
    public record Oidc(
            URI issuer,
            String clientId,
            Optional<String> clientSecret,
            Optional<String> ca,
            List<String> scopes,
            Duration sessionTime,
            boolean trustsEmails)
            implements Kind {

        public Oidc {
            scopes = List.copyOf(scopes);
        }

        /** Returns whether an issuer is Google, where anybody can register a private account with any address. */
        public static boolean isGoogle(URI issuer) {
            return "accounts.google.com".equalsIgnoreCase(issuer.getHost());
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
     * Returns whether this login uses an OpenID Connect provider run by a third party, where strangers may have
     * accounts too. A provider counts as third-party unless its host is a loopback address or lies within {@code
     * domains}.
     */
    public boolean hasForeignProvider() {
        return kind instanceof Oidc oidc
                && !Oidc.isLoopback(oidc.issuer())
                && domains.stream()
                        .noneMatch(domain -> !domain.equals(Claims.ANY_DOMAIN)
                                && Claims.covers(domain, oidc.issuer().getHost().toLowerCase(Locale.ROOT)));
    }

    /** Returns whether the given application is this login's forward authentication service. */
    public boolean isServedBy(String application) {
        return kind instanceof Forward forward && forward.application().equals(Optional.of(application));
    }

    /** Returns the lower-case host names of the authentication service, including its sign-in page. */
    public List<String> hosts() {
        return pages().stream().flatMap(page -> page.host().stream()).toList();
    }

    /**
     * A place that the load balancer or a browser must reach before the user has logged in.
     *
     * @param host in lower case; empty if the page is on the protected domain itself
     * @param port empty if the URL names none
     */
    public record Page(Optional<String> host, Optional<Integer> port, String path) {}

    public List<Page> pages() {
        Stream<String> urls = kind instanceof Forward forward
                ? Stream.concat(Stream.of(forward.url().toString()), forward.signIn().stream())
                : Stream.of(((Oidc) kind).issuer().toString());
        return urls.map(url -> new Page(
                        HOST.matcher(url.toLowerCase(Locale.ROOT))
                                .results()
                                .map(found -> found.group(1))
                                .findFirst(),
                        PORT.matcher(url)
                                .results()
                                .map(found -> Integer.valueOf(found.group(1)))
                                .findFirst(),
                        url.replaceFirst("^\\w+://[^/?]*", "").replaceFirst("/?([?#].*)?$", "")))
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
