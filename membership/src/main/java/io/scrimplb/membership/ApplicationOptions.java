package io.scrimplb.membership;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Further settings for an application.
 *
 * @param backendTls how to verify the application's certificate; null for the default. Only used if the protocol is
 *     https
 * @param proxyProtocol version of the PROXY protocol that tells the application the client's address; null for none
 * @param hsts HTTP Strict Transport Security for browsers; null for none
 * @param settings all other settings as a JSON object with the keys of the configuration, at most 8 KiB of ASCII besides
 *     the error pages; null for none. Nobody in the cluster reads them before the load balancer does, which has to check them
 * @param compatibleWith versions, or ranges of them, beside which the application's version may serve: at most 8, each of 1 to 64
 *     printable characters
 * @param content the directory or Unix socket that the member serves at the application's port; null if the application listens itself
 * @param definedIn the file or container that defines the application on its machine; empty if unknown. Only for display, since a member
 *     can claim anything
 */
public record ApplicationOptions(
        @Nullable BackendTls backendTls,
        @Nullable ProxyProtocol proxyProtocol,
        @Nullable Hsts hsts,
        @Nullable String settings,
        List<String> compatibleWith,
        @Nullable Content content,
        String definedIn) {
    /** All defaults. */
    public static final ApplicationOptions NONE = new ApplicationOptions(null, null, null, null, List.of(), null, "");

    public ApplicationOptions {
        compatibleWith = List.copyOf(compatibleWith);
    }

    public ApplicationOptions withBackendTls(@Nullable BackendTls backendTls) {
        return new ApplicationOptions(backendTls, proxyProtocol, hsts, settings, compatibleWith, content, definedIn);
    }

    public ApplicationOptions withProxyProtocol(@Nullable ProxyProtocol proxyProtocol) {
        return new ApplicationOptions(backendTls, proxyProtocol, hsts, settings, compatibleWith, content, definedIn);
    }

    public ApplicationOptions withHsts(@Nullable Hsts hsts) {
        return new ApplicationOptions(backendTls, proxyProtocol, hsts, settings, compatibleWith, content, definedIn);
    }

    public ApplicationOptions withSettings(@Nullable String settings) {
        return new ApplicationOptions(backendTls, proxyProtocol, hsts, settings, compatibleWith, content, definedIn);
    }

    public ApplicationOptions withCompatibleWith(List<String> compatibleWith) {
        return new ApplicationOptions(backendTls, proxyProtocol, hsts, settings, compatibleWith, content, definedIn);
    }

    public ApplicationOptions withContent(@Nullable Content content) {
        return new ApplicationOptions(backendTls, proxyProtocol, hsts, settings, compatibleWith, content, definedIn);
    }

    public ApplicationOptions withDefinedIn(String definedIn) {
        return new ApplicationOptions(backendTls, proxyProtocol, hsts, settings, compatibleWith, content, definedIn);
    }

    /**
     * What load balancers have to know about a directory, a Unix socket or the program behind a child in order to protect it.
     *
     * @param id equal for applications that serve the same directory, socket or program; does not reveal its path
     * @param substitutes the names of the index files, and the path of the fallback; at most {@link #MAX_SUBSTITUTES}
     * @param rewrites null unless the member is a child at which, or below which, some requests end up at another path
     */
    public record Content(
            String id, List<String> substitutes, @Nullable Rewrites rewrites) {
        public static final int MAX_SUBSTITUTES = 32;

        public Content {
            substitutes = List.copyOf(substitutes);
        }
    }

    /**
     * The path prefixes that a child and the levels below it replace.
     *
     * @param replacements at most {@link Content#MAX_SUBSTITUTES}
     * @param complete false if there are further replacements that are not listed
     */
    public record Rewrites(List<Replacement> replacements, boolean complete) {
        public Rewrites {
            replacements = List.copyOf(replacements);
        }
    }

    /** @param ofAllPaths whether it moves the whole application, and not only the paths that a condition selects */
    public record Replacement(String from, String to, boolean ofAllPaths) {
        /** The number of characters in both paths. */
        public int chars() {
            return from.length() + to.length();
        }
    }

    /**
     * How the load balancer verifies the application's certificate when it connects by TLS.
     *
     * @param ca certificates of the trusted authorities in PEM, at most 16 KiB of ASCII; null for the public
     *     authorities
     * @param serverName host name in lower case, sent as SNI and expected in the certificate; null for the
     *     application's first domain that is not a wildcard, or else its address
     * @param insecure whether to accept any certificate
     */
    public record BackendTls(@Nullable String ca, @Nullable String serverName, boolean insecure) {}

    /** Versions of the PROXY protocol. */
    public enum ProxyProtocol {
        V1("v1"),
        V2("v2");

        private final String label;

        ProxyProtocol(String label) {
            this.label = label;
        }

        /** Name in configuration and announcements. */
        public String label() {
            return label;
        }
    }

    /**
     * Tells browsers to use only https for the application (RFC 6797).
     *
     * @param maxAgeSeconds how long, 0 to ten years; 0 revokes an earlier header
     * @param includeSubdomains whether it applies to subdomains too
     */
    public record Hsts(@JsonProperty("max-age") long maxAgeSeconds, boolean includeSubdomains) {}
}
