package io.scrimplb.app.core.config;

import io.scrimplb.app.core.process.state.StateDirectory;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * TLS towards clients.
 *
 * @param certificates certificates in files; the first one is the default
 * @param ordering whether and where certificates are ordered automatically
 * @param stateDirectory where ordered certificates are stored; empty for the default
 * @param redirect port that redirects to https
 * @param plainPorts listen ports with plain HTTP even if there are certificates
 * @param http2 whether clients may use HTTP/2, with TLS or without
 * @param http3 whether clients may use HTTP/3 at the ports with TLS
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

    /** Whether there are certificates or they are ordered. Listeners then use TLS. */
    public boolean on() {
        return !certificates.isEmpty() || ordersCertificates();
    }

    public boolean ordersCertificates() {
        return ordering.email().isPresent();
    }

    /** A copy that orders certificates if the document {@code defaults/acme} says so. */
    public TlsConfig with(SharedConfig shared) {
        if (shared.acmeEmail().isEmpty()) {
            return this;
        }
        Ordering on = new Ordering(shared.acmeEmail(), ordering.authorityHost());
        return new TlsConfig(certificates, on, stateDirectory, redirect, plainPorts, http2, http3);
    }

    /** A copy with the ordering and the state directory of another configuration. */
    public TlsConfig withOrderingOf(TlsConfig other) {
        return new TlsConfig(certificates, other.ordering, other.stateDirectory, redirect, plainPorts, http2, http3);
    }

    /** Directory for everything that has to survive a restart. */
    public Path statePath() {
        return stateDirectory.orElseGet(StateDirectory::usual);
    }

    /**
     * What all modules may know about automatic certificates.
     *
     * @param email the contact address for the certificate authority; empty while no certificates are ordered
     * @param authorityHost empty for Let's Encrypt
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
        /** No such port. */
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
