package io.scrimplb.membership;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Additional settings of an application.
 *
 * @param backendTls how to verify the application's certificate, or null for the default. Used only with the https
 *     protocol
 * @param proxyProtocol the PROXY protocol version used to pass the client's address to the application, or null to
 *     disable it
 * @param hsts the HTTP Strict Transport Security policy, or null to disable it
 * @param settings all other settings as a JSON object with configuration keys, or null. At most 8 KiB of ASCII,
 *     excluding error pages. The cluster passes them on unparsed, so the load balancer must validate them
 * @param compatibleWith the versions or version ranges alongside which this version may serve: at most 8, each of 1 to
 *     64 printable characters
 * @param content the directory or Unix socket that the member serves on the application's port, or null if the
 *     application listens itself
 * @param definedIn the file or container that defines the application; empty if unknown. It is unverified and used only
 *     for display
 */
public record ApplicationOptions(
        @Nullable BackendTls backendTls,
        @Nullable ProxyProtocol proxyProtocol,
        @Nullable Hsts hsts,
        @Nullable String settings,
        List<String> compatibleWith,
        @Nullable Content content,
        String definedIn) {
    /** Options with all values at their defaults. */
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
     * Identifies what an application serves: a directory, a Unix socket, or a program behind a child load balancer. To
     * protect that content, load balancers need to know which other applications and paths lead to it.
     *
     * @param id identifies the content without revealing its path. Applications with the same content have the same id
     * @param substitutes the index file names and the fallback path, which may be served in place of the requested
     *     path; at most {@link #MAX_SUBSTITUTES}
     * @param rewrites the path rewrites done by a child load balancer or its descendants, or null if there are none
     */
    public record Content(
            String id, List<String> substitutes, @Nullable Rewrites rewrites) {
        public static final int MAX_SUBSTITUTES = 32;

        public Content {
            substitutes = List.copyOf(substitutes);
        }
    }

    /**
     * The path prefix rewrites done by a child load balancer and its descendants.
     *
     * @param replacements at most {@link Content#MAX_SUBSTITUTES} entries
     * @param complete false if the list was truncated
     */
    public record Rewrites(List<Replacement> replacements, boolean complete) {
        public Rewrites {
            replacements = List.copyOf(replacements);
        }
    }

    /**
     * A rewrite of one path prefix.
     *
     * @param ofAllPaths whether the rewrite applies to the whole application rather than only to paths that match a
     *     condition
     */
    public record Replacement(String from, String to, boolean ofAllPaths) {
        /** Returns the combined length of both paths. */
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

        /** Returns the name used in configuration files and announcements. */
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
