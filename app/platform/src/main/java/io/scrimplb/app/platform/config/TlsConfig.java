package io.scrimplb.app.platform.config;

import io.scrimplb.app.platform.certificates.CertificateFile;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.platform.process.state.StateDirectory;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The TLS settings for client connections.
 *
 * @param certificates the certificate files; the first is the default
 * @param hasUploads whether there are certificates that were uploaded, or are in the files of other load balancers
 * @param ordering the settings for obtaining certificates through ACME
 * @param stateDirectory where ACME certificates are stored; empty for the default
 * @param redirect the port that redirects to HTTPS
 * @param plainPorts the listen ports that never use TLS
 * @param portFallback whether to use 8080 and 8443 if another program has port 80 or 443
 * @param http2 whether clients may use HTTP/2, with or without TLS
 * @param http3 whether clients may use HTTP/3 on TLS ports
 */
public record TlsConfig(
        List<CertificateFile> certificates,
        boolean hasUploads,
        Ordering ordering,
        Optional<Path> stateDirectory,
        Redirect redirect,
        List<Integer> plainPorts,
        boolean portFallback,
        boolean http2,
        boolean http3) {
    public TlsConfig {
        certificates = List.copyOf(certificates);
        plainPorts = List.copyOf(plainPorts);
    }

    /** Returns whether listeners use TLS, which is the case if certificates are configured, uploaded or ordered. */
    public boolean on() {
        return !certificates.isEmpty() || hasUploads || ordersCertificates();
    }

    public boolean ordersCertificates() {
        return ordering.isOn();
    }

    /**
     * Returns these settings with the shared {@code defaults/acme} document applied. That document can turn on
     * automatic certificates.
     */
    public TlsConfig with(SharedConfig shared) {
        return shared.acme()
                .map(acme ->
                        withOrdering(new Ordering(true, acme.email().or(ordering::email), ordering.authorityHost())))
                .orElse(this);
    }

    public TlsConfig withOrdering(Ordering other) {
        return new TlsConfig(
                certificates, hasUploads, other, stateDirectory, redirect, plainPorts, portFallback, http2, http3);
    }

    /** Returns a copy with the ACME settings and the state directory taken from {@code other}. */
    public TlsConfig withOrderingOf(TlsConfig other) {
        return new TlsConfig(
                certificates,
                hasUploads,
                other.ordering,
                other.stateDirectory,
                redirect,
                plainPorts,
                portFallback,
                http2,
                http3);
    }

    TlsConfig withPlainPorts(List<Integer> ports) {
        return new TlsConfig(
                certificates, hasUploads, ordering, stateDirectory, redirect, ports, portFallback, http2, http3);
    }

    public TlsConfig withUploads(boolean any) {
        return new TlsConfig(
                certificates, any, ordering, stateDirectory, redirect, plainPorts, portFallback, http2, http3);
    }

    /** Returns the directory for all state that must survive a restart. */
    public Path statePath() {
        return stateDirectory.orElseGet(StateDirectory::usual);
    }

    /**
     * The ACME settings that other modules need to know.
     *
     * @param isOn whether the operator has agreed to the CA's terms, which turns on automatic certificates
     * @param email the contact address for the CA, if any
     * @param authorityHost the CA's host name; empty for Let's Encrypt
     */
    public record Ordering(boolean isOn, Optional<String> email, Optional<String> authorityHost) {
        static final Ordering OFF = new Ordering(false, Optional.empty(), Optional.empty());
    }

    /**
     * The port that redirects HTTP requests to HTTPS.
     *
     * @param port the configured port number, or 0 if the redirect is off or uses the default port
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
}
