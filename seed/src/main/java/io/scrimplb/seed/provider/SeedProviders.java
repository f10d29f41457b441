package io.scrimplb.seed.provider;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.seed.ProviderConfig;
import io.scrimplb.seed.SeedConfigException;
import io.scrimplb.seed.SeedProvider;
import io.scrimplb.seed.s3.S3SeedProvider;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;

/** Creates seed providers from their configuration. Only the classes of the chosen type are loaded. */
public final class SeedProviders {
    /** The allowed {@code provider-config} keys for each provider type. Each list is sorted alphabetically. */
    public static final Map<String, List<String>> KEYS = Map.of(
            "dns", List.of("name", "port"),
            "dummy", List.of(),
            "file", List.of("path"),
            "http", List.of("token", "url", "writable"),
            "manual", List.of("addresses", "ip", "port"),
            "s3", List.of("bucket", "endpoint", "key", "path-style", "region"));

    private SeedProviders() {}

    /**
     * Creates a provider. Does not connect to the source, which may be down at this moment.
     *
     * @param typeName the type, in upper or lower case
     * @throws SeedConfigException if the type or a key is unknown, or a value is missing or invalid
     */
    public static SeedProvider create(String typeName, ObjectNode json) throws SeedConfigException {
        String type = typeName.strip().toLowerCase(Locale.ROOT);
        List<String> keys = KEYS.get(type);
        if (keys == null) {
            throw new SeedConfigException("unknown provider '" + typeName + "': use one of "
                    + String.join(", ", new TreeSet<>(KEYS.keySet())));
        }
        for (Iterator<String> names = json.fieldNames(); names.hasNext(); ) {
            String name = names.next();
            if (!keys.contains(name)) {
                String known = keys.isEmpty() ? "has no keys" : "has the keys " + String.join(", ", keys);
                throw new SeedConfigException("unknown key '" + name + "': provider " + type + " " + known);
            }
        }
        ProviderConfig config = new ProviderConfig(type, json);
        return switch (type) {
            case "dns" -> DnsSeedProvider.create(config);
            case "dummy" -> new DummySeedProvider();
            case "file" -> FileSeedProvider.create(config);
            case "http" -> HttpSeedProvider.create(config);
            case "manual" -> ManualSeedProvider.create(config);
            case "s3" -> S3SeedProvider.create(config);
            default -> throw new IllegalStateException("the provider " + type + " has no implementation");
        };
    }
}
