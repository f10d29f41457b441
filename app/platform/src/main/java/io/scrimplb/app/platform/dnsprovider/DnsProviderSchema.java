package io.scrimplb.app.platform.dnsprovider;

import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.io.KebabCase;
import java.net.URI;
import java.nio.file.Path;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The configuration keys for accessing a DNS provider. Used in both the {@code dns.update} and {@code acme.dns}
 * sections.
 */
public final class DnsProviderSchema {
    /** A Base64-encoded secret. As with {@code BEARER}, error messages never quote the value. */
    private static final ScalarType<String> BASE64 = new ScalarType<>("Base64", text -> {
        try {
            if (Base64.getDecoder().decode(text).length > 0) {
                return text;
            }
            throw new BadValueException("is empty");
        } catch (IllegalArgumentException e) {
            throw new BadValueException("must be Base64, as in the configuration of the name server");
        }
    });

    public static final ScalarType<String> BEARER = new ScalarType<>("text", text -> {
        if (!text.matches("[!-~]+")) {
            throw new BadValueException("must be a token without spaces or line breaks");
        }
        return text;
    });

    public enum Provider {
        RFC2136,
        CLOUDFLARE,
        DIGITALOCEAN,
        HETZNER,
        /**
         * An external program that updates address records. It cannot be used for ACME challenges; a program for those
         * is configured separately, in {@code acme.dns-hook}.
         */
        COMMAND,
        /** The cluster's own name servers, for ACME challenges only. */
        BUILT_IN
    }

    private enum Algorithm {
        HMAC_SHA256,
        HMAC_SHA384,
        HMAC_SHA512
    }

    private static final Key<HostPort> SERVER =
            Key.of("server", NetworkTypes.HOST_PORT, "For rfc2136: the primary name server.");
    private static final Key<String> KEY_NAME =
            Key.of("key-name", NetworkTypes.EXACT_DOMAIN, "For rfc2136: name of the TSIG key.");
    private static final Key<Algorithm> KEY_ALGORITHM = Key.of(
                    "key-algorithm",
                    ScalarTypes.choice("algorithm", Algorithm.class),
                    "For rfc2136: algorithm of the TSIG key.")
            .defaultsTo("hmac-sha256");
    private static final Key<String> KEY_SECRET =
            Key.of("key-secret", BASE64, "For rfc2136: secret of the TSIG key.").masked();
    private static final Key<String> TOKEN = Key.of(
                    "token", BEARER, "For 'cloudflare', 'digitalocean' and 'hetzner': the API token.")
            .masked();
    private static final Key<URI> URL = Key.of(
            "url",
            ScalarTypes.URL,
            "For 'cloudflare', 'digitalocean' and 'hetzner': URL of the API. Default: the provider's public API.");
    public static final Key<Path> COMMAND = Key.of(
            "command",
            ScalarTypes.FILE,
            "For 'command': the program to run. Its arguments are the record name, the record type (A or AAAA), the TTL in"
                    + " seconds, and the addresses.");

    private static final Map<Provider, String> PUBLIC_APIS = Map.of(
            Provider.CLOUDFLARE,
            "https://api.cloudflare.com/client/v4",
            Provider.DIGITALOCEAN,
            "https://api.digitalocean.com/v2",
            Provider.HETZNER,
            "https://api.hetzner.cloud/v1");

    private DnsProviderSchema() {}

    /** Returns a {@code provider} key that accepts every provider other than {@code except}. */
    public static Key<Provider> providerKey(Provider except, String doc) {
        Map<String, Provider> known = new LinkedHashMap<>();
        Stream.of(Provider.values())
                .filter(provider -> provider != except)
                .forEach(provider -> known.put(KebabCase.of(provider), provider));
        return Key.of("provider", ScalarTypes.choice("provider", known), doc).mandatory();
    }

    /**
     * Returns the schema of a configuration section that selects a DNS provider. It has the given keys, plus the keys
     * common to all such sections, such as the server address and the API token.
     */
    public static ObjectType object(Key<Provider> provider, Key<String> zone, Key<?> last) {
        return ObjectType.optional(provider, zone, SERVER, KEY_NAME, KEY_ALGORITHM, KEY_SECRET, TOKEN, URL, last);
    }

    public static void check(Values values, Key<Provider> chosen, ProblemList problems) {
        values.find(chosen).ifPresent(provider -> {
            List<Key<?>> needed = switch (provider) {
                case RFC2136 -> List.of(SERVER, KEY_NAME, KEY_SECRET);
                case CLOUDFLARE, DIGITALOCEAN, HETZNER -> List.of(TOKEN);
                case COMMAND -> List.of(COMMAND);
                case BUILT_IN -> List.of();
            };
            needed.stream()
                    .filter(key -> !values.has(key))
                    .forEach(key -> problems.add(values, key, "is required with this provider"));
        });
    }

    /** Returns the configured provider, or empty if the cluster's own name servers are used. */
    public static Optional<DnsProvider> target(Values values, Key<Provider> chosen) {
        return switch (values.need(chosen)) {
            case RFC2136 ->
                Optional.of(new DnsProvider.Rfc2136(
                        values.need(SERVER),
                        values.need(KEY_NAME),
                        KebabCase.of(values.need(KEY_ALGORITHM)),
                        values.need(KEY_SECRET)));
            case CLOUDFLARE, DIGITALOCEAN, HETZNER ->
                withToken(values.need(chosen), values.find(URL), values.need(TOKEN));
            case COMMAND -> Optional.of(new DnsProvider.Command(values.need(COMMAND)));
            case BUILT_IN -> Optional.empty();
        };
    }

    /** Returns access to a provider's API, or empty if the provider does not use a token.
     *
     * @param url empty for the provider's public API */
    public static Optional<DnsProvider> withToken(Provider provider, Optional<URI> url, String token) {
        String usual = PUBLIC_APIS.get(provider);
        if (usual == null) {
            return Optional.empty();
        }
        return Optional.of(new DnsProvider.Api(provider, url.orElse(URI.create(usual)), token));
    }
}
