package io.scrimplb.app.model.application;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Additional settings of an application.
 *
 * @param backendTls how to verify an HTTPS application's certificate, or null for the default
 * @param proxyProtocol the PROXY protocol version that the application expects, or null for none
 * @param hsts the HTTP Strict Transport Security policy, or null for none
 * @param settings the settings that are combined with the load balancer's defaults and the operator's override
 * @param compatibleWith up to 8 versions or version ranges that may serve alongside this version. Each has 1 to 64
 *     printable characters
 * @param content the directory or Unix socket being served, or null for an application with its own port
 * @param definedIn the file or container that defines the application, or empty if unknown. This unverified text is
 *     only for display
 * @param instance changes when the program is replaced although its definition and address stay the same, as in a deploy
 *     that restarts it. Empty, or an opaque text of at most {@link #MAX_INSTANCE_CHARS} characters
 */
public record ApplicationOptions(
        @Nullable BackendTls backendTls,
        @Nullable ProxyProtocol proxyProtocol,
        @Nullable Hsts hsts,
        SettingsLayer settings,
        List<String> compatibleWith,
        @Nullable Content content,
        String definedIn,
        String instance) {
    public static final int MAX_INSTANCE_CHARS = 64;

    /** Options with all values at their defaults. */
    public static final ApplicationOptions NONE =
            new ApplicationOptions(null, null, null, SettingsLayer.NONE, List.of(), null, "");

    public ApplicationOptions {
        compatibleWith = List.copyOf(compatibleWith);
    }

    /** Creates options without an {@link #instance}. */
    public ApplicationOptions(
            @Nullable BackendTls backendTls,
            @Nullable ProxyProtocol proxyProtocol,
            @Nullable Hsts hsts,
            SettingsLayer settings,
            List<String> compatibleWith,
            @Nullable Content content,
            String definedIn) {
        this(backendTls, proxyProtocol, hsts, settings, compatibleWith, content, definedIn, "");
    }

    public ApplicationOptions withInstance(String instance) {
        return new ApplicationOptions(
                backendTls, proxyProtocol, hsts, settings, compatibleWith, content, definedIn, instance);
    }

    public ApplicationOptions withHsts(@Nullable Hsts hsts) {
        return new ApplicationOptions(
                backendTls, proxyProtocol, hsts, settings, compatibleWith, content, definedIn, instance);
    }

    public ApplicationOptions withSettings(SettingsLayer settings) {
        return new ApplicationOptions(
                backendTls, proxyProtocol, hsts, settings, compatibleWith, content, definedIn, instance);
    }

    public ApplicationOptions withContent(@Nullable Content content) {
        return new ApplicationOptions(
                backendTls, proxyProtocol, hsts, settings, compatibleWith, content, definedIn, instance);
    }

    public ApplicationOptions withDefinedIn(String definedIn) {
        return new ApplicationOptions(
                backendTls, proxyProtocol, hsts, settings, compatibleWith, content, definedIn, instance);
    }

    /**
     * Identifies the directory or Unix socket that an application serves.
     *
     * <p>Two applications may serve the same files under different URLs. The load balancer must know this, or clients
     * could bypass one application's access rules by using the other.
     *
     * @param id an opaque ID, equal for applications with the same content
     * @param substitutes the index and fallback files; at most {@link #MAX_SUBSTITUTES}
     * @param rewrites the path rewrites made by child load balancers, or null for none
     * @param scripts whether the content is a directory with executable scripts
     */
    public record Content(
            String id, List<String> substitutes, @Nullable Rewrites rewrites, boolean scripts) {
        public static final int MAX_SUBSTITUTES = 32;

        /** Maximum length of a substitute, or of both paths of a rewrite. */
        public static final int MAX_PATH_CHARS = 1024;

        public Content {
            substitutes = List.copyOf(substitutes);
        }

        /** Returns whether the lists are short enough to be checked for every request. */
        public boolean isWithinLimits() {
            List<Replacement> replacements = rewrites == null ? List.of() : rewrites.replacements();
            return substitutes.size() <= MAX_SUBSTITUTES
                    && replacements.size() <= MAX_SUBSTITUTES
                    && substitutes.stream().allMatch(file -> file.length() <= MAX_PATH_CHARS)
                    && replacements.stream().allMatch(replacement -> replacement.chars() <= MAX_PATH_CHARS);
        }
    }

    /**
     * Lists how a child load balancer and its descendants rewrite path prefixes.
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
     * The settings for verifying an application's TLS certificate.
     *
     * @param ca the trusted CA certificates in PEM, at most 16 KiB of ASCII; null to trust the public CAs
     * @param serverName the lower-case host name to send as SNI and to expect in the certificate. If null, the
     *     application's first non-wildcard domain is used. Without such a domain, the endpoint's address is used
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
     * An HSTS policy, which tells browsers to use only HTTPS (RFC 6797).
     *
     * @param maxAgeSeconds how long browsers remember the policy, at most ten years. A value of 0 revokes the policy
     * @param includeSubdomains whether the policy also covers subdomains
     */
    public record Hsts(long maxAgeSeconds, boolean includeSubdomains) {}
}
