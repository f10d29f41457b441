package io.scrimplb.app.acme.config;

import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ConfigNode.Scalar;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.ConfigSection;
import io.scrimplb.app.platform.config.ConfigWarnings;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.TlsSchema;
import io.scrimplb.app.platform.config.file.PemTypes;
import io.scrimplb.app.platform.dnsprovider.ChallengeDns;
import io.scrimplb.app.platform.dnsprovider.DnsProviderSchema;
import io.scrimplb.app.platform.dnsprovider.DnsProviderSchema.Provider;
import java.net.URI;
import java.nio.file.Path;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Declares and validates the {@code acme} section of the configuration. */
public final class AcmeSchema implements ConfigSection {
    private static final Key<String> EMAIL = TlsSchema.ACCOUNT_EMAIL;
    private static final Key<Boolean> TERMS = TlsSchema.ACCOUNT_TERMS;
    private static final Key<URI> DIRECTORY =
            Key.of("directory", ScalarTypes.URL, "URL of the CA's ACME directory. Default: Let's Encrypt.");
    private static final Key<PemTypes.Authorities> CA = Key.of(
            "ca",
            PemTypes.UNREAD_AUTHORITIES,
            "PEM file with the root certificates that verify the HTTPS connection to the CA.");
    private static final Key<Boolean> PRIVATE = Key.of(
            "private",
            ScalarTypes.BOOLEAN,
            "Whether the CA is your own, and may receive private addresses and local names such as shop.internal."
                    + " Default: true only if the host in 'directory' is a local name, a name without dots or a"
                    + " private address.");
    private static final Key<Provider> DNS_PROVIDER = DnsProviderSchema.providerKey(
            Provider.COMMAND,
            "DNS provider that hosts the zone. Choose 'built-in' if the load balancers are themselves"
                    + " the zone's name servers (see dns.address).");
    private static final Key<String> DNS_ZONE = Key.of(
            "zone",
            NetworkTypes.EXACT_DOMAIN,
            "DNS zone in which challenge records are created, such as example.com. If this key is not"
                    + " set, or a record is outside this zone, the provider is asked for the zone, and then DNS.");
    private static final Key<List<HostPort>> RESOLVERS = Key.of(
            "resolvers",
            new ListType<>("host or host:port", NetworkTypes.hostWithDefaultPort(53)),
            "DNS resolvers to query, such as 1.1.1.1. They must return the same records that the CA sees. Default:"
                    + " the resolvers in /etc/resolv.conf.");
    private static final Key<Values> DNS = Key.of(
            "dns",
            DnsProviderSchema.object(DNS_PROVIDER, DNS_ZONE, RESOLVERS),
            "DNS provider at which the TXT records for dns-01 challenges are created. 'wildcards' requires this key or dns-hook.");
    private static final Key<Path> DNS_HOOK = Key.of(
            "dns-hook",
            ScalarTypes.FILE,
            "Program that adds and removes TXT records, for providers that the 'dns' key does not"
                    + " support. It is called with the arguments 'present NAME VALUE', and later with 'cleanup NAME"
                    + " VALUE'.");
    private static final Key<AcmeConfig.Challenge> CHALLENGE = Key.of(
                    "challenge",
                    ScalarTypes.choice("challenge", AcmeConfig.Challenge.class),
                    "How to prove to the CA that you control a name. 'auto' tries http-01 first, then"
                            + " tls-alpn-01, then dns-01 (if 'dns' is set). Wildcards always use"
                            + " dns-01.")
            .defaultsTo("auto");
    private static final Key<Boolean> CHECK = Key.of(
                    "check",
                    ScalarTypes.BOOLEAN,
                    "Before ordering a certificate, checks that the domain points to this load balancer,"
                            + " directly or through a CDN. If it does not, the CA is asked anyway: once within ten"
                            + " minutes, and then once a day.")
            .defaultsTo("true");
    private static final Key<Integer> HTTP_PORT = Key.of(
                    "http-port",
                    NetworkTypes.PORT,
                    "Port to which the CA connects for http-01. Public CAs always use port 80.")
            .defaultsTo("80");

    private static final Key<String> KEY_ID = Key.of(
                    "key-id", DnsProviderSchema.BEARER, "Key identifier that the CA gave you.")
            .mandatory();
    private static final Key<String> HMAC_KEY = Key.of(
                    "hmac-key", new ScalarType<>("Base64", AcmeSchema::parseHmacKey), "HMAC key that the CA gave you.")
            .mandatory()
            .masked();
    private static final Key<Values> EAB = Key.of(
                    "eab",
                    ObjectType.optional(KEY_ID, HMAC_KEY),
                    "Credentials for external account binding, which CAs such as ZeroSSL require. They are used only to"
                            + " create the account.")
            .masked();
    private static final Key<String> PROFILE = Key.of(
            "profile",
            DnsProviderSchema.BEARER,
            "Certificate profile to order, such as 'tlsserver' or 'shortlived'. IP addresses always use"
                    + " 'shortlived' if the CA offers it. Default: the CA chooses.");

    private static final Key<List<String>> WILDCARDS = Key.of(
            "wildcards",
            NetworkTypes.WILDCARDS,
            "Wildcard certificates to order, such as *.example.com. The hosts that they cover get no certificate of"
                    + " their own, so their names stay out of the public certificate logs.");
    private static final Key<List<String>> DELEGATED_WILDCARDS = Key.of(
            "delegated-wildcards",
            NetworkTypes.WILDCARDS,
            "Like 'wildcards', but at any DNS provider and without a token. An NS record delegates _acme-challenge.DOMAIN"
                    + " to this load balancer, which answers on port 53.");
    private static final Key<Values> ACME = Key.of(
            "acme",
            ObjectType.optional(
                    EMAIL,
                    TERMS,
                    DIRECTORY,
                    CA,
                    PRIVATE,
                    EAB,
                    PROFILE,
                    WILDCARDS,
                    DELEGATED_WILDCARDS,
                    DNS,
                    DNS_HOOK,
                    CHALLENGE,
                    CHECK,
                    HTTP_PORT),
            "Orders certificates automatically, from Let's Encrypt by default. Changing these settings requires a"
                    + " restart.");

    @Override
    public Key<Values> key() {
        return ACME;
    }

    @Override
    public boolean describesCluster() {
        return true;
    }

    @Override
    public Place place() {
        return Place.CERTIFICATES;
    }

    /** Converts {@code --acme} and {@code --wildcard} to settings. With the first, the user agrees to the CA's terms of service. */
    @Override
    public Optional<Mapping> fromFlags(Overrides flags) {
        return flags.acme().map(AcmeSchema::toKeys);
    }

    private static Mapping toKeys(Overrides.Acme flags) {
        ValueOrigin acme = new ValueOrigin.Flag("--acme");
        ValueOrigin wildcard = new ValueOrigin.Flag("--wildcard");
        Map<String, ConfigNode> keys = new LinkedHashMap<>();
        flags.contact()
                .filter(email -> !email.isEmpty())
                .ifPresent(email -> keys.put(EMAIL.name(), Scalar.of(acme, email)));
        if (flags.contact().isPresent()) {
            keys.put(TERMS.name(), Scalar.of(acme, "true"));
        }
        if (!flags.wildcards().isEmpty()) {
            keys.put(
                    DELEGATED_WILDCARDS.name(),
                    ConfigNode.Sequence.ofCommaSeparated(String.join(",", flags.wildcards()), wildcard));
        }
        return Mapping.of(flags.contact().isPresent() ? acme : wildcard, keys);
    }

    @Override
    public void check(Values acme, Values root, ProblemList problems) {
        if (isOn(acme)) {
            TlsSchema.checkPortsForOrdering(root, problems);
            TlsSchema.checkAccount(acme, problems);
        }
        acme.find(DNS).ifPresent(dns -> DnsProviderSchema.check(dns, DNS_PROVIDER, problems));
        if (acme.has(EAB) && !acme.has(DIRECTORY)) {
            problems.add(
                    acme.origin(EAB),
                    acme.path(DIRECTORY),
                    "is required with 'eab'; set it to the ACME URL of the CA that gave you the credentials");
        }
        if (acme.is(PRIVATE, Boolean.TRUE::equals) && !acme.has(DIRECTORY)) {
            problems.add(
                    acme.origin(PRIVATE),
                    acme.path(DIRECTORY),
                    "is required with 'private'; set it to the ACME URL of your own CA");
        }
        if (acme.has(DNS) && acme.has(DNS_HOOK)) {
            problems.add(acme, DNS_HOOK, "cannot be used together with 'dns'; remove one of the two");
        }
        if (acme.is(CHALLENGE, AcmeConfig.Challenge.DNS_01::equals) && !acme.has(DNS) && !acme.has(DNS_HOOK)) {
            problems.add(
                    acme.origin(CHALLENGE),
                    acme.path(DNS),
                    "is required with challenge dns-01; configure your DNS provider under this key, or set 'dns-hook'");
        }
        // The CA sends HTTP-01 requests to port 80, but a proxy in front of us may forward them to another port. So
        // accept any plain HTTP port.
        if (acme.is(CHALLENGE, AcmeConfig.Challenge.HTTP_01::equals) && !TlsSchema.answersPlainHttp(root)) {
            problems.add(
                    acme,
                    CHALLENGE,
                    "is http-01, but no plain HTTP port is available for the challenge; remove"
                            + " https-redirect-port to open the default HTTP port, or set 'challenge' to 'auto' or"
                            + " 'tls-alpn-01'");
        }
    }

    @Override
    public void warn(Values acme, ConfigWarnings warnings) {
        if (!isOn(acme)) {
            warnings.add(acme.path() + " does not set 'agree-to-terms', so certificates are ordered only if"
                    + " HTTPS is turned on in the console");
        }
    }

    /**
     * Returns whether the {@code acme} section turns on automatic certificates, by setting {@code email} or {@code
     * agree-to-terms}. The other keys only control how certificates are ordered.
     */
    private static boolean isOn(Values acme) {
        return acme.has(EMAIL) || acme.has(TERMS);
    }

    @Override
    public AcmeConfig toConfig(Values acme, Values root) {
        return new AcmeConfig(
                acme.need(TERMS),
                acme.find(EMAIL),
                acme.find(DIRECTORY),
                acme.find(CA),
                acme.find(PRIVATE),
                acme.find(DNS)
                        .map(dns -> new ChallengeDns.Settings(
                                DnsProviderSchema.target(dns, DNS_PROVIDER), dns.find(DNS_ZONE), dns.need(RESOLVERS))),
                acme.find(DNS_HOOK),
                acme.need(CHALLENGE),
                acme.need(CHECK),
                acme.need(HTTP_PORT),
                acme.find(EAB).map(eab -> new AcmeConfig.ExternalAccount(eab.need(KEY_ID), eab.need(HMAC_KEY))),
                acme.find(PROFILE),
                acme.need(WILDCARDS),
                acme.need(DELEGATED_WILDCARDS));
    }

    /** Converts a key in either Base64 alphabet to base64url. The error message never quotes the key. */
    private static String parseHmacKey(String text) throws BadValueException {
        String key = text.strip().replace('+', '-').replace('/', '_');
        try {
            if (Base64.getUrlDecoder().decode(key).length == 0) {
                throw new BadValueException("is empty");
            }
            return key;
        } catch (IllegalArgumentException e) {
            throw new BadValueException("must be Base64, exactly as the CA shows it");
        }
    }
}
