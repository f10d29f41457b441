package io.scrimplb.app.acme.order;

import io.scrimplb.app.acme.config.AcmeConfig;
import io.scrimplb.app.platform.certificates.CertificateChains;
import io.scrimplb.app.platform.config.file.PemTypes;
import io.scrimplb.io.BoundedHttpClient;
import io.scrimplb.io.IpLiteral;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.MalformedURLException;
import java.net.ProxySelector;
import java.net.URI;
import java.net.URL;
import java.net.http.HttpClient;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.shredzone.acme4j.AccountBuilder;
import org.shredzone.acme4j.Identifier;
import org.shredzone.acme4j.Login;
import org.shredzone.acme4j.OrderBuilder;
import org.shredzone.acme4j.RenewalInfo;
import org.shredzone.acme4j.Session;
import org.shredzone.acme4j.connector.Connection;
import org.shredzone.acme4j.connector.NetworkSettings;
import org.shredzone.acme4j.connector.Resource;
import org.shredzone.acme4j.exception.AcmeException;
import org.shredzone.acme4j.exception.AcmeProtocolException;
import org.shredzone.acme4j.exception.AcmeServerException;
import org.shredzone.acme4j.exception.AcmeUnauthorizedException;
import org.shredzone.acme4j.provider.GenericAcmeProvider;
import org.shredzone.acme4j.toolbox.AcmeUtils;
import org.shredzone.acme4j.util.CSRBuilder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An ACME client built on acme4j. Each call may block for a few minutes. Thread-safe.
 */
final class AcmeClient {
    private static final Logger log = LoggerFactory.getLogger(AcmeClient.class);

    /** Timeout for connecting and, separately, for receiving the response headers. */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** The only profile with which Let's Encrypt issues certificates for IP addresses. */
    private static final String ADDRESS_PROFILE = "shortlived";

    private final AcmeSettings settings;
    private final Duration timeout;
    private final AuthorityClock clock = new AuthorityClock();
    private volatile Optional<String> email;
    private @Nullable Session session;

    AcmeClient(AcmeSettings settings) {
        this(settings, TIMEOUT);
    }

    /** @param timeout see {@link #TIMEOUT}; an entire request and response may take twice as long */
    AcmeClient(AcmeSettings settings, Duration timeout) {
        this.settings = settings;
        this.timeout = timeout;
        this.email = settings.email();
    }

    /**
     * Returns the account for a key pair, creating the account if necessary. The request agrees to the CA's terms of
     * service, so call this only with the operator's consent.
     */
    AcmeAccount createAccount(KeyPair pair, Instant now) throws AcmeException, IOException, OrderFailure {
        Optional<String> contact = email;
        try {
            return register(pair, contact, now);
        } catch (AcmeServerException refusal) {
            if (contact.isEmpty() || !OrderFailure.contactRefused(refusal)) {
                throw refusal;
            }
            // Let's Encrypt refuses some addresses, such as those at example.com, but needs none.
            log.warn(
                    "creating the account without acme.email, because {}",
                    OrderFailure.excerpt(OrderFailure.text(refusal.getProblem())));
            try {
                return register(pair, Optional.empty(), now);
            } catch (AcmeServerException second) {
                throw OrderFailure.contactRefused(second) ? refusal : second;
            }
        }
    }

    private AcmeAccount register(KeyPair pair, Optional<String> contact, Instant now)
            throws AcmeException, IOException, OrderFailure {
        AccountBuilder builder = new AccountBuilder().agreeToTermsOfService().useKeyPair(pair);
        contact.ifPresent(builder::addEmail);
        if (settings.externalAccount().isPresent()) {
            AcmeConfig.ExternalAccount external = settings.externalAccount().get();
            // By default, acme4j derives the algorithm from the length of the key, but some CAs accept only HS256.
            builder.withKeyIdentifier(external.keyId(), external.hmacKey()).withMacAlgorithm("HS256");
        } else if (session().getMetadata().isExternalAccountRequired()) {
            throw OrderFailure.local("the CA requires external account binding; set acme.eab.key-id and"
                            + " acme.eab.hmac-key to the credentials from your account at the CA")
                    .forAllHosts();
        }
        Login login;
        try {
            login = builder.createLogin(session());
        } catch (AcmeUnauthorizedException e) {
            if (settings.externalAccount().isEmpty()) {
                throw e;
            }
            throw OrderFailure.local("the account was refused, so check the credentials in acme.eab; "
                            + OrderFailure.text(e.getProblem()))
                    .forAllHosts();
        }
        return new AcmeAccount(login.getAccountLocation(), pair, now);
    }

    /** Prepares an order for a host name or an IP address, with the appropriate profile. */
    OrderBuilder newOrder(Login login, String host) throws AcmeException, IOException, OrderFailure {
        OrderBuilder builder = login.newOrder().identifier(identifier(host));
        chooseProfile(host, settings.profile(), session().getMetadata().getProfiles())
                .ifPresent(builder::profile);
        return builder;
    }

    static Identifier identifier(String host) {
        // Identifier.ip would write all zeros of an IPv6 address, but RFC 8738, 3 requires the compressed form.
        return IpLiteral.parseHost(host).isPresent()
                ? new Identifier(Identifier.TYPE_IP, IpLiteral.withoutBrackets(host))
                : Identifier.dns(host);
    }

    /**
     * Returns the profile to order for a host, or empty to let the CA choose.
     *
     * @throws OrderFailure if the CA does not offer the configured profile
     */
    static Optional<String> chooseProfile(String host, Optional<String> configured, Set<String> offered)
            throws OrderFailure {
        if (IpLiteral.parseHost(host).isPresent() && offered.contains(ADDRESS_PROFILE)) {
            return Optional.of(ADDRESS_PROFILE);
        }
        if (configured.isPresent() && !offered.contains(configured.get())) {
            throw OrderFailure.local("the CA does not offer the profile '" + configured.get() + "'; remove acme.profile"
                    + (offered.isEmpty() ? "" : ", or set it to one of: " + String.join(", ", new TreeSet<>(offered))));
        }
        return configured;
    }

    AuthorityClock clock() {
        return clock;
    }

    /** Sends a request that has no effect, and returns the CA's time; see {@link AuthorityClock#now}. */
    Instant fetchTime(Instant ownTime) throws AcmeException, IOException {
        try (Connection connection = session().connect()) {
            connection.sendRequest(settings.directory().toURL(), session(), null);
        }
        return clock.now(ownTime);
    }

    Login login(AcmeAccount account) throws IOException {
        return session().login(account.location(), account.pair());
    }

    /**
     * Returns whether the CA supports ACME Renewal Information (RFC 9773). Such a CA suggests when to renew, and lets a
     * renewal order name the certificate that it replaces.
     */
    boolean suggestsRenewals() throws AcmeException, IOException {
        return session().resourceUrlOptional(Resource.RENEWAL_INFO).isPresent();
    }

    /**
     * Renewal information from the CA.
     *
     * @param again when to poll again; empty if the CA does not specify a time
     */
    record Suggestion(RenewalSchedule.Window window, Optional<Instant> again) {}

    /** Fetches the CA's suggested renewal window for a certificate, or returns empty if there is none. */
    Optional<Suggestion> suggestion(AcmeAccount account, IssuedCertificate certificate, Instant now)
            throws AcmeException, IOException {
        Optional<URL> base = session().resourceUrlOptional(Resource.RENEWAL_INFO);
        Optional<String> name = renewalName(certificate.leaf());
        if (base.isEmpty() || name.isEmpty()) {
            return Optional.empty();
        }
        String address = base.get().toExternalForm();
        RenewalInfo info;
        try {
            info = login(account)
                    .bindRenewalInfo(URI.create(address + (address.endsWith("/") ? "" : "/") + name.get())
                            .toURL());
        } catch (MalformedURLException e) {
            throw new AcmeException("the CA's URL for renewal information is not valid", e);
        }
        Optional<Instant> again = info.fetch().map(time -> clock.toOwnTime(time, now));
        Instant start = info.getSuggestedWindowStart();
        Instant end = info.getSuggestedWindowEnd();
        return end.isBefore(start)
                ? Optional.empty()
                : Optional.of(new Suggestion(new RenewalSchedule.Window(start, end), again));
    }

    /**
     * Returns a certificate's ID for renewal information (RFC 9773, 4.1), which consists of the authority key
     * identifier and the serial number in base64url. Returns empty if the certificate has no key identifier.
     */
    static Optional<String> renewalName(X509Certificate leaf) {
        try {
            return Optional.of(AcmeUtils.getRenewalUniqueIdentifier(leaf));
        } catch (AcmeProtocolException noKeyIdentifier) {
            return Optional.empty();
        }
    }

    /**
     * Creates a DER-encoded signing request (PKCS #10; RFC 2986, 4). The subject is empty, because the CA reads the
     * host from the extension (RFC 8555, 7.4).
     */
    static byte[] signingRequest(String host, KeyPair pair) {
        var request = new CSRBuilder();
        request.addIdentifier(identifier(host));
        try {
            request.sign(pair);
            return request.getEncoded();
        } catch (IOException e) {
            throw new IllegalStateException("cannot create a signing request", e);
        }
    }

    private synchronized Session session() throws IOException {
        Session known = session;
        if (known == null) {
            known = new Session(settings.directory(), new Provider(trust(settings.authorityRoots()), clock));
            known.networkSettings().setTimeout(timeout);
            known.networkSettings().setProxySelector(ProxySelector.getDefault());
            session = known;
        }
        return known;
    }

    /** Returns a TLS context that trusts the given roots, or null to use the JDK's default trust store. */
    private static @Nullable SSLContext trust(Optional<PemTypes.Authorities> roots) throws IOException {
        if (roots.isEmpty()) {
            return null;
        }
        Path file = roots.get().file();
        byte[] pem = roots.get().pem().isEmpty()
                ? Files.readAllBytes(file)
                : roots.get().pem().getBytes(StandardCharsets.US_ASCII);
        try {
            return CertificateChains.trusting(
                    CertificateFactory.getInstance("X.509").generateCertificates(new ByteArrayInputStream(pem)));
        } catch (GeneralSecurityException e) {
            throw new IOException("acme.ca " + file + " cannot be read as PEM certificates: " + e.getMessage(), e);
        }
    }

    /** acme4j's generic provider, extended to support custom trust roots. */
    private static final class Provider extends GenericAcmeProvider {
        private final @Nullable SSLContext trust;
        private final AuthorityClock clock;

        Provider(@Nullable SSLContext trust, AuthorityClock clock) {
            this.clock = clock;
            this.trust = trust;
        }

        @Override
        public HttpClient createHttpClient(NetworkSettings network) {
            HttpClient.Builder builder = HttpClient.newBuilder()
                    .followRedirects(HttpClient.Redirect.NORMAL)
                    .connectTimeout(network.getTimeout())
                    .proxy(network.getProxySelector())
                    .sslContext(trust == null ? BoundedHttpClient.defaultTrust() : trust);
            return new Acme4jHttpClient(builder.build(), network.getTimeout().multipliedBy(2), clock);
        }
    }

    /** Sets the contact email address for accounts created from now on. */
    void setContact(Optional<String> address) {
        email = address;
    }
}
