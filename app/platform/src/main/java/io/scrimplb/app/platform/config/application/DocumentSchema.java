package io.scrimplb.app.platform.config.application;

import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.MapType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.file.PemTypes;
import io.scrimplb.app.platform.config.settings.FilterSchema;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.AddressText;
import io.scrimplb.proxy.spec.AdminState;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Defines the keys of the shared configuration documents. Most keys are the same as in the configuration file. */
public final class DocumentSchema {
    public static final String APPLICATIONS = "applications";
    public static final String MEMBERS = "members";
    public static final String STATIC_BACKENDS = "static-backends";
    public static final String DEFAULTS = "defaults";

    private static final ScalarType<Instant> TIME = new ScalarType<>("time", text -> {
        try {
            OffsetDateTime time = OffsetDateTime.parse(text);
            // RFC 3339 allows only four-digit years. More distant dates would overflow some calculations.
            if (time.getYear() >= 0 && time.getYear() <= 9999) {
                return time.toInstant();
            }
        } catch (DateTimeParseException bad) {
            // Reported below.
        }
        throw new BadValueException("must be a timestamp with a time zone, such as 2030-01-31T18:00:00Z or"
                + " 2030-01-31T19:00:00+01:00, not " + QuotedText.quote(text));
    });

    /** An endpoint address, normalized to the format shown in the status. */
    private static final ScalarType<String> ENDPOINT_ADDRESS = new ScalarType<>("address:port", text -> {
        var written = NetworkTypes.HOST_PORT.parse(text);
        InetAddress address = IpLiteral.parse(written.host())
                .orElseThrow(() -> new BadValueException(
                        "must be an IP address and a port as shown in the status, such as 10.0.0.7:8081, not "
                                + QuotedText.quote(text)));
        return AddressText.of(new InetSocketAddress(address, written.port()));
    });

    public static final Key<AdminState> STATE = Key.of(
                    "state",
                    ScalarTypes.choice("state", AdminState.class),
                    "'draining' stops new requests and lets requests in flight finish. 'disabled' also"
                            + " stops health checks.")
            .defaultsTo("enabled");
    public static final Key<Integer> WEIGHT = Key.of(
            "weight",
            ApplicationSchema.WEIGHT.type(),
            "Share of the requests, relative to the weights of the other endpoints. Default: what the backend"
                    + " announces.");
    public static final Key<Map<String, Values>> ENDPOINTS = Key.of(
            "endpoints",
            new MapType<>("addresses and their settings", ENDPOINT_ADDRESS, ObjectType.optional(STATE, WEIGHT)),
            "Endpoints by address, such as 10.0.0.7:8081.");
    public static final Key<String> MESSAGE =
            Key.of("message", ScalarTypes.TEXT, "Short message shown to the application's users.");
    public static final Key<Instant> UNTIL = Key.of(
            "until",
            TIME,
            "Time at which maintenance ends automatically. Default: maintenance lasts until you turn it off.");
    public static final Key<List<AddressRange>> ALLOW = Key.of(
            "allow",
            new ListType<>("networks", NetworkTypes.NETWORK),
            "Networks and addresses of the clients that may use the application during maintenance.");
    public static final Key<Values> MAINTENANCE = Key.of(
            "maintenance",
            ObjectType.optional(MESSAGE, UNTIL, ALLOW),
            "Puts the application into maintenance mode. Clients get 503 with the message.");

    /** The value of {@link #LOCAL_TO} for an address at which each load balancer has its own instance. */
    public static final String EACH_MACHINE = "each";

    public static final Key<Map<String, String>> LOCAL_TO = Key.of(
            "local-to",
            new MapType<>("addresses and marks", ScalarTypes.TEXT, ScalarTypes.TEXT),
            "Written by the load balancer, so that a loopback or container address means the machine where it was saved."
                    + " Set an address to 'each' if every load balancer has an instance there.");

    private static final ObjectType APPLICATION = application();
    public static final ObjectType STATIC_BACKEND = ApplicationSchema.withCommon(
            ApplicationSchema.NAME, ApplicationSchema.APPLICATION_PORT, LocalTargetSchema.ADDRESS, LOCAL_TO);

    /** The schema for each kind of document. */
    public static final Map<String, ObjectType> KINDS = kinds();

    private DocumentSchema() {}

    private static ObjectType application() {
        List<Key<?>> keys = new ArrayList<>(List.of(
                MAINTENANCE,
                ENDPOINTS,
                FilterSchema.REMOVE_FILTERS,
                FilterSchema.REPLACE,
                FilterSchema.REPLACED_HASHES));
        keys.addAll(SettingsSchema.OWN);
        return new ObjectType(false, keys);
    }

    private static Map<String, ObjectType> kinds() {
        Map<String, ObjectType> kinds = new LinkedHashMap<>();
        kinds.put(APPLICATIONS, APPLICATION);
        kinds.put(MEMBERS, ObjectType.optional(STATE));
        kinds.put(STATIC_BACKENDS, STATIC_BACKEND);
        List<Key<?>> defaults = new ArrayList<>(SettingsSchema.DEFAULTS);
        defaults.add(FilterSchema.REMOVE_FILTERS);
        kinds.put(DEFAULTS, new ObjectType(false, defaults));
        return kinds;
    }

    /**
     * Returns the type of a key in a shared document, a label, a lease or an announcement. Its author may have no right
     * to use our files and sockets, so it cannot name any, and CA certificates must be given inline.
     */
    public static ValueType<?> typeOf(Key<?> key, Values siblings) {
        if (key.type() == LocalTargetSchema.ADDRESS.type()) {
            return LocalTargetSchema.NETWORK_ADDRESSES;
        }
        return key.type() == ApplicationSchema.CA.type()
                ? PemTypes.INLINE_AUTHORITIES
                : FilterSchema.typeWithoutFiles(key);
    }
}
