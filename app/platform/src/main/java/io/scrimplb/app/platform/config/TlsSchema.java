package io.scrimplb.app.platform.config;

import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.certificates.CertificateFile;
import io.scrimplb.app.platform.config.application.ApplicationSchema;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Defines and validates the configuration keys for TLS on client connections. In this class, a parameter named {@code
 * balancer} is the whole parsed configuration.
 */
public final class TlsSchema {
    private static final int HTTP_PORT = 80;
    private static final int HTTPS_PORT = 443;

    static final Key<Path> TLS_CHAIN = Key.of(
            "tls-chain-location", ScalarTypes.FILE, "PEM file with the certificate and its intermediate certificates.");
    static final Key<Path> TLS_KEY =
            Key.of("tls-key-location", ScalarTypes.FILE, "PEM file with the private key of that certificate.");
    static final Key<List<Values>> CERTIFICATES = Key.of(
            "certificates",
            new ListType<>(
                    "certificates",
                    ObjectType.optional(
                            Key.of(
                                            "chain",
                                            ScalarTypes.FILE,
                                            "PEM file with the certificate and its intermediate certificates.")
                                    .mandatory(),
                            Key.of("key", ScalarTypes.FILE, "PEM file with the private key.")
                                    .mandatory())),
            "Additional certificates, selected by the server name that the client requests (SNI). The"
                    + " first certificate in the configuration file is the default.");
    static final Key<Path> STATE_DIR = Key.of(
            "state-dir",
            ScalarTypes.FILE,
            "Directory for the state of a load balancer or backend, such as its credential and certificates. Each load"
                    + " balancer needs its own. Default: systemd's $STATE_DIRECTORY, otherwise /var/lib/scrimplb,"
                    + " otherwise ~/.local/state/scrimplb. Changing it requires a restart.");
    private static final ScalarType<TlsConfig.Redirect> REDIRECT_PORT = new ScalarType<>(
            "port or off",
            text -> text.equalsIgnoreCase("off")
                    ? TlsConfig.Redirect.OFF
                    : new TlsConfig.Redirect(TlsConfig.Redirect.Way.PORT, NetworkTypes.PORT.parse(text)));
    static final Key<TlsConfig.Redirect> HTTPS_REDIRECT_PORT = Key.of(
            "https-redirect-port",
            REDIRECT_PORT,
            "Port that redirects clients to https if there are certificates. Default: 80, or 8080 without"
                    + " permission for port 80 or after a 'port-fallback'. Applications with this port as their"
                    + " 'listen-port' are served at the https port instead.");
    static final Key<List<Integer>> PLAIN_PORTS = Key.of(
            "plain-ports",
            new ListType<>("ports", NetworkTypes.PORT),
            "Listen ports that stay plain HTTP even if there are certificates. If port 80 is listed, it serves the"
                    + " applications whose 'listen-port' is 80 and still redirects all other requests.");
    static final Key<Boolean> PORT_FALLBACK = Key.of(
                    "port-fallback",
                    ScalarTypes.BOOLEAN,
                    "Uses port 8080 or 8443 if another program has port 80 or 443, instead of refusing to start.")
            .defaultsTo("false");
    static final Key<Boolean> HTTP2 = Key.of(
                    "http2",
                    ScalarTypes.BOOLEAN,
                    "Whether clients may use HTTP/2. If false, they use HTTP/1.1, and gRPC does not work.")
            .defaultsTo("true");
    static final Key<Boolean> HTTP3 = Key.of(
                    "http3",
                    ScalarTypes.BOOLEAN,
                    "Whether clients may use HTTP/3. Each port with TLS then also listens on UDP, so open"
                            + " that UDP port in the firewall. Only on Linux.")
            .defaultsTo("false");

    public static final Key<String> ACCOUNT_EMAIL = Key.of(
            "email",
            ScalarTypes.TEXT,
            "E-mail address at which the certificate authority can reach you. Let's Encrypt needs none.");
    public static final Key<Boolean> ACCOUNT_TERMS = Key.of(
                    "agree-to-terms",
                    ScalarTypes.BOOLEAN,
                    "Set it to true to agree to the CA's terms, which turns on automatic certificates. You can also set it and 'email' in the shared configuration, under defaults/acme.")
            .defaultsTo("false");

    /**
     * The schema of the {@code defaults/acme} document, which enables automatic certificates. The same keys are
     * available in the configuration file.
     */
    static final ObjectType ACCOUNT = ObjectType.optional(ACCOUNT_EMAIL, ACCOUNT_TERMS);

    private TlsSchema() {}

    /**
     * Returns the configuration keys for TLS.
     *
     * @param sections additional keys from modules that provide certificates
     */
    static List<Key<?>> keysWith(List<Key<?>> sections) {
        List<Key<?>> keys = new ArrayList<>(List.of(TLS_CHAIN, TLS_KEY, CERTIFICATES));
        keys.addAll(sections);
        keys.addAll(List.of(STATE_DIR, HTTPS_REDIRECT_PORT, PLAIN_PORTS, PORT_FALLBACK, HTTP2, HTTP3));
        return keys;
    }

    static void check(Values balancer, ProblemList problems) {
        checkPair(balancer, TLS_CHAIN, TLS_KEY, problems);
        checkPair(balancer, TLS_KEY, TLS_CHAIN, problems);
        if (balancer.is(HTTPS_REDIRECT_PORT, redirect -> redirect.port() == HTTPS_PORT)) {
            problems.add(
                    balancer,
                    HTTPS_REDIRECT_PORT,
                    HTTPS_PORT + " is the HTTPS port; use another port, such as " + HTTP_PORT);
        }
        if (hasCertificateFiles(balancer)) {
            checkRedirectTarget(balancer, problems);
        }
    }

    private static void checkPair(Values balancer, Key<?> key, Key<?> partner, ProblemList problems) {
        if (balancer.has(key) && !balancer.has(partner)) {
            problems.add(balancer, key, "is set without " + partner.name() + "; a certificate needs both");
        }
    }

    /**
     * Reports an error if clients are redirected to HTTPS but {@code plain-ports} disables TLS on port 443. Call this
     * when automatic certificates are enabled.
     */
    public static void checkPortsForOrdering(Values balancer, ProblemList problems) {
        // If certificate files are configured, check() calls checkRedirectTarget. Calling it here too would report the
        // same problem twice.
        if (!hasCertificateFiles(balancer)) {
            checkRedirectTarget(balancer, problems);
        }
    }

    private static void checkRedirectTarget(Values balancer, ProblemList problems) {
        if (isPlain(balancer, HTTPS_PORT) && redirects(balancer)) {
            problems.add(
                    balancer,
                    PLAIN_PORTS,
                    HTTPS_PORT
                            + " cannot be a plain port, because clients are redirected to that port for HTTPS;"
                            + " remove the port from the list, or set https-redirect-port to 'off'");
        }
    }

    /** Checks an object that has the keys {@link #ACCOUNT_EMAIL} and {@link #ACCOUNT_TERMS}. */
    public static void checkAccount(Values account, ProblemList problems) {
        if (account.is(ACCOUNT_TERMS, agreed -> !agreed)) {
            problems.add(
                    account,
                    ACCOUNT_TERMS,
                    "must be true to order certificates; read and accept the CA's terms of service, or remove 'acme'");
        }
        account.find(ACCOUNT_EMAIL)
                .filter(email -> !email.matches("[^\\s@,?]+@[^\\s@,?]+"))
                .ifPresent(email -> problems.add(
                        account, ACCOUNT_EMAIL, QuotedText.quote(email) + " is not a valid e-mail address"));
    }

    static boolean hasCertificateFiles(Values balancer) {
        return balancer.has(TLS_CHAIN) || balancer.is(CERTIFICATES, list -> !list.isEmpty());
    }

    /**
     * Returns whether the configuration keeps a plain HTTP port open permanently. Ports opened for cluster members do
     * not count, because members can leave.
     */
    public static boolean answersPlainHttp(Values balancer) {
        return redirects(balancer)
                || balancer.find(LoadBalancerSchema.STATIC_BACKENDS).orElse(List.of()).stream()
                        .filter(backend -> ApplicationSchema.protocol(backend).isHttp())
                        .anyMatch(
                                backend -> backend.is(ApplicationSchema.LISTEN_PORT, port -> isPlain(balancer, port)));
    }

    private static boolean redirects(Values balancer) {
        return !balancer.is(HTTPS_REDIRECT_PORT, TlsConfig.Redirect.OFF::equals);
    }

    private static boolean isPlain(Values balancer, int port) {
        return balancer.find(PLAIN_PORTS).orElse(List.of()).contains(port);
    }

    /**
     * Converts the values to a TLS configuration.
     *
     * @param sections the configuration records of the feature modules
     */
    static TlsConfig toConfig(Values balancer, List<Record> sections) {
        List<CertificateFile> certificates = new ArrayList<>();
        if (balancer.has(TLS_CHAIN)) {
            certificates.add(new CertificateFile(balancer.need(TLS_CHAIN), balancer.need(TLS_KEY)));
        }
        for (Values certificate : balancer.need(CERTIFICATES)) {
            certificates.add(certificate.to(CertificateFile.class));
        }
        return new TlsConfig(
                certificates,
                false,
                ordering(sections),
                balancer.find(STATE_DIR),
                balancer.find(HTTPS_REDIRECT_PORT).orElse(TlsConfig.Redirect.DEFAULT),
                balancer.need(PLAIN_PORTS),
                balancer.need(PORT_FALLBACK),
                balancer.need(HTTP2),
                balancer.need(HTTP3));
    }

    static TlsConfig.Ordering ordering(List<Record> sections) {
        TlsConfig.Ordering ordering = TlsConfig.Ordering.OFF;
        for (Record section : sections) {
            if (section instanceof RoutingHints hints) {
                ordering = hints.certificateOrdering().orElse(ordering);
            }
        }
        return ordering;
    }
}
