package io.scrimplb.app.platform.config;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import java.net.URI;
import java.net.URL;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** The keys of {@code provider-config} for each provider. */
public final class ProviderSchema {
    static final Key<String> IP = Key.of("ip", NetworkTypes.HOST_OPTIONAL_PORT, "Address of the load balancer.");
    static final Key<Integer> PORT =
            Key.of("port", NetworkTypes.PORT, "Cluster port of the load balancer. Default: 9999.");
    static final Key<List<String>> ADDRESSES = Key.of(
            "addresses",
            new ListType<>("host:port", NetworkTypes.HOST_OPTIONAL_PORT),
            "Addresses of several load balancers. Use either this key or 'ip'.");
    static final Key<Path> PATH = Key.of(
                    "path",
                    ScalarTypes.FILE,
                    "Where the addresses are stored: a shared folder, or a file in a shared folder.")
            .mandatory();
    static final Key<String> BUCKET =
            Key.of("bucket", ScalarTypes.TEXT, "Name of the bucket.").mandatory();
    static final Key<String> REGION = Key.of(
            "region",
            ScalarTypes.TEXT,
            "Region of the bucket. Default: $AWS_REGION, otherwise $AWS_DEFAULT_REGION, otherwise"
                    + " us-east-1 if 'endpoint' is set.");
    static final Key<String> KEY =
            Key.of("key", ScalarTypes.TEXT, "Name of the object that stores the addresses. Default: scrimplb.");
    static final Key<URI> ENDPOINT =
            Key.of("endpoint", ScalarTypes.URL, "URL of an S3-compatible service. Default: Amazon S3.");
    static final Key<Boolean> PATH_STYLE = Key.of(
            "path-style",
            ScalarTypes.BOOLEAN,
            "Puts the name of the bucket into the path instead of the host name. Default: true if"
                    + " 'endpoint' is set or the bucket name has a dot.");
    static final Key<URI> URL = Key.of("url", ScalarTypes.URL, "URL at which the addresses are stored.")
            .mandatory();
    static final Key<String> TOKEN = Key.of("token", ScalarTypes.TEXT, "Bearer token that is sent to the server.")
            .masked();
    static final Key<Boolean> WRITABLE = Key.of(
            "writable",
            ScalarTypes.BOOLEAN,
            "Lets load balancers publish their address to the server with PUT. Default: false.");
    static final Key<String> NAME = Key.of(
                    "name",
                    ScalarTypes.TEXT,
                    "DNS name of the load balancers. SRV records of _scrimp._tcp.NAME are used if there"
                            + " are any, otherwise the A and AAAA records of NAME.")
            .mandatory();

    private static final Map<String, ObjectType> BY_PROVIDER = byProvider();

    /** The provider's type in lower case. */
    public static final ScalarType<String> PROVIDER_TYPE = new ScalarType<>(BY_PROVIDER.keySet(), text -> {
        String type = text.toLowerCase(Locale.ROOT);
        if (!BY_PROVIDER.containsKey(type)) {
            throw ScalarTypes.unknown("provider", text, BY_PROVIDER.keySet());
        }
        return type;
    });

    /**
     * A type that accepts the keys of all seed providers. It is used for environment variables, which must be read
     * before the provider is known.
     */
    public static final ObjectType ANY = anyProvider();

    private ProviderSchema() {}

    /** Returns all providers, in the order used by the reference page. */
    static Map<String, ObjectType> all() {
        return BY_PROVIDER;
    }

    /** Returns the keys of a provider, or empty if it is unknown. The type is case-insensitive. */
    static Optional<ObjectType> of(String type) {
        return Optional.ofNullable(BY_PROVIDER.get(type.toLowerCase(Locale.ROOT)));
    }

    /** Converts the explicitly set values to the JSON that the provider's factory expects. */
    public static ObjectNode toJson(String provider, Optional<Values> written) {
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        written.ifPresent(values -> of(provider).orElseThrow().keys().stream()
                .filter(values::has)
                .forEach(key -> values.find(key).ifPresent(value -> put(json, key.name(), value))));
        return json;
    }

    private static void put(ObjectNode json, String name, Object value) {
        if (value instanceof Boolean flag) {
            json.put(name, flag);
        } else if (value instanceof Integer number) {
            json.put(name, number);
        } else if (value instanceof List<?> list) {
            ArrayNode array = json.putArray(name);
            list.forEach(element -> array.add(element.toString()));
        } else {
            json.put(name, value.toString());
        }
    }

    private static Map<String, ObjectType> byProvider() {
        Map<String, ObjectType> types = new LinkedHashMap<>();
        types.put("manual", ObjectType.optional(IP, PORT, ADDRESSES));
        types.put("file", ObjectType.optional(PATH));
        types.put("s3", ObjectType.optional(BUCKET, REGION, KEY, ENDPOINT, PATH_STYLE));
        types.put("http", ObjectType.optional(URL, TOKEN, WRITABLE));
        types.put("dns", ObjectType.optional(NAME, PORT));
        types.put("dummy", ObjectType.optional());
        return types;
    }

    private static ObjectType anyProvider() {
        List<Key<?>> keys = new ArrayList<>();
        for (ObjectType type : BY_PROVIDER.values()) {
            for (Key<?> key : type.keys()) {
                if (keys.stream().noneMatch(known -> known.name().equals(key.name()))) {
                    // Make every key optional, because a key that one provider requires may not apply to another.
                    keys.add(key.optional());
                }
            }
        }
        return new ObjectType(false, keys);
    }
}
