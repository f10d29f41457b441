package io.scrimplb.app.core.config;

import io.scrimplb.app.core.config.DnsProviderSchema.Provider;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.Values;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The keys of {@code acme}. */
final class AcmeSchema {
    static final Key<String> EMAIL = Key.of(
            "email",
            ScalarTypes.TEXT,
            "E-mail address at which the certificate authority can reach you. Without it and agree-to-terms, no certificates are ordered until the document defaults/acme has both.");
    static final Key<Boolean> TERMS = Key.of(
                    "agree-to-terms",
                    ScalarTypes.BOOLEAN,
                    "Set it to true to agree to the authority's terms. Required to order certificates.")
            .defaultsTo("false");
    static final Key<URI> DIRECTORY =
            Key.of("directory", ScalarTypes.URL, "URL of the authority's ACME directory. Default: Let's Encrypt.");
    static final Key<Path> CA = Key.of(
            "ca",
            ScalarTypes.FILE,
            "PEM file with the root certificates of your own authority. Names such as shop.internal are"
                    + " ordered only if this is set.");
    static final Key<Provider> DNS_PROVIDER = DnsProviderSchema.providerKey(
            Provider.COMMAND, "Who has the zone. built-in stands for the load balancers that have dns.address.");
    private static final Key<String> DNS_ZONE = Key.of(
            "zone",
            NetworkTypes.EXACT_DOMAIN,
            "The zone at that provider, for the names in it. Default: the zone of each name is looked up in DNS.");
    private static final Key<List<HostPort>> RESOLVERS = Key.of(
            "resolvers",
            new ListType<>("host:port", NetworkTypes.HOST_PORT),
            "Resolvers that see your zones as the authority does, such as 1.1.1.1:53. Default: those of /etc/resolv.conf.");
    static final Key<Values> DNS = Key.of(
            "dns",
            DnsProviderSchema.object(DNS_PROVIDER, DNS_ZONE, RESOLVERS),
            "Where the load balancer creates the TXT records of dns-01. Wildcards need this or dns-hook.");
    static final Key<Path> DNS_HOOK = Key.of(
            "dns-hook",
            ScalarTypes.FILE,
            "Program that adds and removes a TXT record at a provider that dns does not know. It is called with"
                    + " present NAME VALUE and later cleanup NAME VALUE.");
    static final Key<AcmeConfig.Challenge> CHALLENGE = Key.of(
                    "challenge",
                    ScalarTypes.choice("challenge", AcmeConfig.Challenge.class),
                    "How to prove to the authority that you control a name. auto uses http-01; after failures"
                            + " tls-alpn-01, then dns-01 if dns is set. Wildcards always use dns-01.")
            .defaultsTo("auto");
    static final Key<Boolean> CHECK = Key.of(
                    "check",
                    ScalarTypes.BOOLEAN,
                    "Checks before an order that the name leads to this load balancer, directly or through a CDN.")
            .defaultsTo("true");
    static final Key<Integer> HTTP_PORT = Key.of(
                    "http-port",
                    NetworkTypes.PORT,
                    "Port to which the authority connects for http-01. Public authorities use 80 only.")
            .defaultsTo("80");

    static final ObjectType ACME =
            ObjectType.optional(EMAIL, TERMS, DIRECTORY, CA, DNS, DNS_HOOK, CHALLENGE, CHECK, HTTP_PORT);

    /** The document {@code defaults/acme}. */
    static final ObjectType ACCOUNT = ObjectType.optional(EMAIL, TERMS);

    /** Of a file without {@code acme}. */
    static final AcmeConfig OFF = new AcmeConfig(
            "",
            Optional.empty(),
            false,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            AcmeConfig.Challenge.AUTO,
            true,
            80);

    private AcmeSchema() {}

    /** Whether the keys ask for certificates. Otherwise they only say how these would be ordered. */
    static boolean isOn(Values acme) {
        return acme.has(EMAIL) || acme.has(TERMS);
    }

    static AcmeConfig toConfig(Values values) {
        return new AcmeConfig(
                values.find(EMAIL).orElse(""),
                values.find(DIRECTORY),
                values.need(TERMS),
                values.find(CA),
                values.find(DNS)
                        .map(dns -> new AcmeConfig.Dns(
                                DnsProviderSchema.target(dns, DNS_PROVIDER), dns.find(DNS_ZONE), dns.need(RESOLVERS))),
                values.find(DNS_HOOK),
                values.need(CHALLENGE),
                values.need(CHECK),
                values.need(HTTP_PORT));
    }
}
