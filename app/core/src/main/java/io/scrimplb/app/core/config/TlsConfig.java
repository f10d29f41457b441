package io.scrimplb.app.core.config;

import io.scrimplb.app.core.process.state.StateDirectory;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The TLS settings for client connections.
 *
 * @param certificates the certificate files; the first is the default
 * @param ordering whether and where certificates are ordered automatically
 * @param stateDirectory where ordered certificates are stored; empty for the default
 * @param redirect the port that redirects to https
 * @param plainPorts the listen ports that use plain HTTP even if there are certificates
 * @param http2 whether clients may use HTTP/2, with or without TLS
 * @param http3 whether clients may use HTTP/3 on TLS ports
 */
public record TlsConfig(
        List<Certificate> certificates,
        Ordering ordering,
        Optional<Path> stateDirectory,
        Redirect redirect,
        List<Integer> plainPorts,
        boolean http2,
        boolean http3) {
    public TlsConfig {
        certificates = List.copyOf(certificates);
        plainPorts = List.copyOf(plainPorts);
    }

    /** Returns whether listeners use TLS, which is the case if certificates are configured or ordered automatically. */
    public boolean on() {
        return !certificates.isEmpty() || ordersCertificates();
    }

    public boolean ordersCertificates() {
        return ordering.email().isPresent();
    }

    /**
     * Returns this configuration with automatic certificates turned on, if {@code defaults/acme} in the shared
     * configuration enables them.
     */
    public TlsConfig with(SharedConfig shared) {
        if (shared.acmeEmail().isEmpty()) {
            return this;
        }
        Ordering on = new Ordering(shared.acmeEmail(), ordering.authorityHost());
        return new TlsConfig(certificates, on, stateDirectory, redirect, plainPorts, http2, http3);
    }

    /** Returns a copy that takes its settings for automatic certificates and its state directory from {@code other}. */
    public TlsConfig withOrderingOf(TlsConfig other) {
        return new TlsConfig(certificates, other.ordering, other.stateDirectory, redirect, plainPorts, http2, http3);
    }

    /** Returns the directory for all state that must survive a restart. */
    public Path statePath() {
        return stateDirectory.orElseGet(StateDirectory::usual);
    }

    /**
     * The settings for automatic certificates that are visible to all modules.
     *
     * @param email the contact address given to the CA; empty if no certificates are ordered
     * @param authorityHost the CA's host name; empty for Let's Encrypt
     */
    public record Ordering(Optional<String> email, Optional<String> authorityHost) {
        static final Ordering OFF = new Ordering(Optional.empty(), Optional.empty());
    }

    /**
     * The port that redirects to https.
     *
     * @param port 1 to 65535 with {@link Way#PORT}, otherwise 0
     */
    public record Redirect(Way way, int port) {
        /** Port 80, or 8080 if this user may not bind port 80. */
        public static final Redirect DEFAULT = new Redirect(Way.DEFAULT, 0);
        /** Disables the redirect port. */
        public static final Redirect OFF = new Redirect(Way.OFF, 0);

        /** How the port was chosen. */
        public enum Way {
            DEFAULT,
            PORT,
            OFF
        }
    }

    /**
     * A certificate in files.
     *
     * @param chain PEM file with the certificate and its intermediates
     * @param key PEM file with the private key
     */
    public record Certificate(Path chain, Path key) {}
}
