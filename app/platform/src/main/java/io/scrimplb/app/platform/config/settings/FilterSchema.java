package io.scrimplb.app.platform.config.settings;

import io.scrimplb.app.model.application.PathText;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.MapType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.settings.EverydayKey.Flag;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.proxy.filter.BodyLimitFilter;
import io.scrimplb.proxy.filter.LogFilter;
import io.scrimplb.proxy.filter.ValueTemplate;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.CacheSpec;
import io.scrimplb.proxy.spec.ClientListSpec;
import io.scrimplb.proxy.spec.CompressSpec;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.DenySpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HeaderEditSpec;
import io.scrimplb.proxy.spec.HeadersSpec;
import io.scrimplb.proxy.spec.RateLimitSpec;
import io.scrimplb.proxy.spec.StatusRange;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Defines the configuration keys of filters, which process a request before it reaches an application. */
public final class FilterSchema {
    private static final int MILLION = 1_000_000;
    private static final String CLIENT = "client";
    private static final String HEADER = "header:";

    /** Matches printable ASCII without leading or trailing spaces. */
    private static final Pattern HEADER_VALUE = Pattern.compile("[\\x21-\\x7e](?:[\\x20-\\x7e]{0,4094}[\\x21-\\x7e])?");

    public static final ScalarType<String> HEADER_NAME = new ScalarType<>("header name", text -> {
        try {
            HeaderEdit.remove(text);
            return text;
        } catch (IllegalArgumentException bad) {
            throw new BadValueException(UntrustedText.printable(String.valueOf(bad.getMessage())));
        }
    });

    /** Error messages never quote the value, because it may be a secret, and viewers can read them. */
    static final ScalarType<String> VALUE = new ScalarType<>("text", text -> {
        if (HEADER_VALUE.matcher(text).matches()) {
            try {
                ValueTemplate.parse(text);
            } catch (IllegalArgumentException bad) {
                throw new BadValueException(UntrustedText.printable(String.valueOf(bad.getMessage())));
            }
            return text;
        }
        throw new BadValueException("must be 1 to 4096 printable ASCII characters without leading or trailing spaces");
    });

    /**
     * The type of the setting that identifies clients for a rate limit. The text "header:NAME" parses to the header
     * name. The text "client" parses to an empty string.
     */
    private static final ScalarType<String> COUNTED_BY = new ScalarType<>("client or header:NAME", text -> {
        if (text.equals(CLIENT)) {
            return "";
        }
        if (text.startsWith(HEADER)) {
            return HEADER_NAME.parse(text.substring(HEADER.length()));
        }
        throw new BadValueException(
                "must be 'client' or 'header:NAME', such as header:X-Api-Key, not " + QuotedText.quote(text));
    });

    private static final Pattern STATUS = Pattern.compile("([1-5][0-9]{2})(?:-([1-5][0-9]{2}))?");

    private static final ScalarType<StatusRange> STATUS_RANGE = new ScalarType<>("status code or range", text -> {
        Matcher matcher = STATUS.matcher(text.replaceFirst("^(?<class>[1-5])(?:xx|XX)$", "${class}00-${class}99"));
        if (matcher.matches()) {
            int first = Integer.parseInt(matcher.group(1));
            int last = matcher.group(2) == null ? first : Integer.parseInt(matcher.group(2));
            if (first <= last) {
                return new StatusRange(first, last);
            }
        }
        throw new BadValueException(
                "must be a status code such as 200, a class such as 2xx, or a range such as 200-399, not "
                        + QuotedText.quote(text));
    });

    static final ListType<StatusRange> STATUSES = new ListType<>("status codes and ranges", STATUS_RANGE);

    static final Key<Integer> REQUESTS = Key.of(
                    "requests", ScalarTypes.integer(1, MILLION), "Number of requests in each period.")
            .mandatory();
    static final Key<Duration> PER = Key.of(
                    "per", ScalarTypes.duration(Duration.ofSeconds(1), Duration.ofHours(1)), "Length of a period.")
            .defaultsTo("1s");
    static final Key<Integer> BURST = Key.of(
            "burst",
            ScalarTypes.integer(1, MILLION),
            "Number of requests that a client may send at once after a pause. Default: the value of 'requests'.");
    static final Key<String> COUNTED = Key.of(
                    "key",
                    COUNTED_BY,
                    "How clients are identified: by address, or by a header such as header:X-Api-Key."
                            + " Requests without the header are counted by address.")
            .defaultsTo(CLIENT);
    static final Key<Values> RATE_LIMIT = Key.of(
            "rate-limit",
            ObjectType.optional(REQUESTS, PER, BURST, COUNTED),
            "Limits the request rate of each client. Requests over the limit get 429. The limit is shared"
                    + " by all load balancers.");
    static final Key<Long> BODY_BYTES = Key.of(
            "body-bytes", ScalarTypes.size(1, 1L << 40), "Maximum size of a request body. Larger requests get 413.");

    /** Accepts {@code all}, {@code errors}, {@code off}, or the percentage of successful requests to log. */
    private static final ScalarType<FilterSpec> LOGGED =
            new ScalarType<>("all | errors | off | percentage", List.of("all", "errors", "off"), text -> switch (text) {
                case "all" -> LogFilter.ALL;
                case "errors" -> new LogFilter(true, 0);
                case "off" -> LogFilter.OFF;
                default -> {
                    if (text.endsWith("%")) {
                        yield new LogFilter(true, ScalarTypes.PERCENT.parse(text));
                    }
                    throw new BadValueException("must be 'all', 'errors', 'off' or a percentage such as 10%, not "
                            + QuotedText.quote(text));
                }
            });

    static final Key<FilterSpec> LOG_REQUESTS = Key.of(
            "log-requests",
            LOGGED,
            "Which requests go to the request log and the access log. The value 'errors' logs"
                    + " only failed requests. A percentage logs failed requests plus that percentage of all"
                    + " other requests.");
    static final Key<Boolean> TRACE = Key.of(
            "traceparent",
            ScalarTypes.BOOLEAN,
            "Whether to add a 'traceparent' header (W3C Trace Context) to requests that have none.");

    private static final MapType<String> HEADER_VALUES = new MapType<>("names and values", HEADER_NAME, VALUE);
    static final Key<Map<String, String>> SET = Key.of(
            "set",
            HEADER_VALUES,
            "Headers to set. They replace existing headers with the same name. Values may contain"
                    + " {client}, {host}, {path}, {query} and {user}.");
    static final Key<Map<String, String>> ADD =
            Key.of("add", HEADER_VALUES, "Headers to add, keeping existing headers with the same name.");
    static final Key<List<String>> REMOVE =
            Key.of("remove", new ListType<>("header names", HEADER_NAME), "Headers to remove.");
    static final Key<Values> REQUEST = Key.of(
            "request",
            ObjectType.optional(SET, ADD, REMOVE),
            "Changes to the request headers sent to the application.");
    static final Key<List<StatusRange>> RESPONSE_STATUS = Key.of(
            "status",
            STATUSES,
            "Changes only responses with one of these statuses, such as 200, 2xx or 200-399. Default: all responses.");
    static final Key<Values> RESPONSE = Key.of(
            "response",
            ObjectType.optional(SET, ADD, REMOVE, RESPONSE_STATUS)
                    .checkedBy(response -> response.has(RESPONSE_STATUS) && response.is(RESPONSE_STATUS, List::isEmpty)
                            ? Optional.of("status is empty; give it a value, or remove it")
                            : Optional.empty()),
            "Changes to response headers, including those of the load balancer's own error responses.");
    static final Key<Values> HEADERS = Key.of("headers", ObjectType.optional(REQUEST, RESPONSE), "Changes headers.");

    static final Key<Boolean> COMPRESS = Key.of(
            "compress",
            ScalarTypes.BOOLEAN,
            "Compresses text, JSON and similar content with zstd or gzip. If any filter in the list sets"
                    + " this key to false, compression is off.");

    /** HTTP counts lifetimes in whole seconds, and a year is the longest that applications commonly state. */
    private static final ScalarType<Duration> CACHE_LIFETIME =
            ScalarTypes.duration(Duration.ofSeconds(1), Duration.ofDays(365));

    /** Accepts {@code true}, {@code false}, or the lifetime of responses that state none. */
    public static final ScalarType<CacheSpec> CACHING =
            new ScalarType<>("true | false | duration", List.of("true", "false"), text -> {
                if (text.equalsIgnoreCase("true")) {
                    return CacheSpec.ON;
                }
                if (text.equalsIgnoreCase("false")) {
                    return CacheSpec.OFF;
                }
                try {
                    return new CacheSpec(true, CACHE_LIFETIME.parse(text));
                } catch (BadValueException noLifetime) {
                    throw new BadValueException("must be true, false or a duration from 1s to 365d, such as 5s, not "
                            + QuotedText.quote(text));
                }
            });

    static final Key<CacheSpec> CACHE = Key.of(
            "cache",
            CACHING,
            "Answers requests from a cache in memory. A duration is the lifetime of successful responses that state"
                    + " none. If any filter that applies to a request sets this key to false, the cache is off.");

    private static final FilterKind<List<List<String>>> ALLOW = FilterKind.access(
                    Key.of(
                            "allow",
                            ProxyNetworks.CLIENTS,
                            "Clients that may use the application, given as addresses, networks, host names,"
                                    + " file:PATH (a list on any load balancer, with one network per line) or the preset"
                                    + " 'private'. Other clients get 403. With protocol 'tcp' or 'tls' their connections"
                                    + " are closed, and with 'udp' their datagrams are dropped."),
                    lists -> List.of(new AllowSpec(clients(lists))),
                    new Flag(
                            "NETWORK",
                            "Allows only these clients: a network such as 192.0.2.0/24, 'private', a host name or"
                                    + " file:PATH"))
            .withoutHttp();
    private static final FilterKind<List<List<String>>> DENY = FilterKind.access(
                    Key.of(
                            "deny",
                            ProxyNetworks.CLIENTS,
                            "Clients that may not use the application, even if they are listed in 'allow'. Takes the"
                                    + " same kinds of entries as 'allow'."),
                    lists -> List.of(new DenySpec(clients(lists))),
                    List.of())
            .withoutHttp();

    /** All kinds of filters, in the order in which those of one entry run. */
    static final List<FilterKind<?>> KINDS = List.of(
            ALLOW,
            DENY,
            FilterKind.ordinary(HEADERS, FilterSchema::headers, List.of(EverydaySchema.HEADER)),
            FilterKind.ordinary(RATE_LIMIT, FilterSchema::rateLimit, List.of()),
            FilterKind.access(
                    AuthSchema.AUTH, AuthSchema::filters, List.of(EverydaySchema.PASSWORD, EverydaySchema.LOGIN)),
            FilterKind.ordinary(BODY_BYTES, BodyLimitFilter::new, List.of()),
            FilterKind.ordinary(COMPRESS, on -> on ? CompressSpec.ON : CompressSpec.OFF, List.of()),
            FilterKind.ordinary(CACHE, cache -> cache, List.of()),
            FilterKind.last(
                    RespondSchema.RESPOND, (respond, when) -> RespondSchema.respond(respond), EverydaySchema.REDIRECT),
            FilterKind.last(RespondSchema.REWRITE, RespondSchema::rewrite, EverydaySchema.STRIP_PREFIX));

    private static final List<Key<?>> KEYS =
            KINDS.stream().<Key<?>>map(FilterKind::key).toList();

    /** The keys of the filters that require HTTP and are therefore invalid for tcp and tls. */
    public static final List<Key<?>> HTTP_KINDS = KINDS.stream()
            .filter(FilterKind::needsHttp)
            .<Key<?>>map(FilterKind::key)
            .toList();

    /** The everyday keys of all kinds, in the order of the reference page. */
    public static final List<EverydayKey> EVERYDAY = KINDS.stream()
            .flatMap(kind -> kind.everyday().stream())
            .sorted(Comparator.comparing(EverydayKey::key, EverydaySchema.LISTED))
            .toList();

    public static final ListType<Values> FILTERS = new ListType<>(
            "filters",
            new ObjectType(
                            false,
                            Stream.concat(Stream.of(ConditionSchema.WHEN, ConditionSchema.UNLESS), KEYS.stream())
                                    .toList())
                    .checkedBy(
                            entry -> ConditionSchema.isUnconditional(entry)
                                            || KEYS.stream().anyMatch(entry::has)
                                    ? Optional.empty()
                                    : Optional.of(
                                            "has a condition but no filter; put the condition and its filter in the same entry")));

    public static final Key<List<String>> REMOVE_FILTERS = Key.of(
            "remove-filters",
            new ListType<>(
                    "names of filters",
                    ScalarTypes.choice(
                            "filter", new TreeMap<>(KEYS.stream().collect(Collectors.toMap(Key::name, Key::name))))),
            "Inherited filters that this document turns off.");

    public static final Key<List<String>> REPLACE = Key.of(
            "replace",
            new ListType<>(
                    "password, login or allow",
                    ScalarTypes.choice(
                            "key",
                            new TreeMap<>(
                                    EverydayAccess.KEYS.stream().collect(Collectors.toMap(key -> key, key -> key))))),
            "Keys of the application's definition that this document replaces instead of adding to them.");

    public static final Key<Map<String, String>> REPLACED_HASHES = Key.of(
            "replaced-hashes",
            new MapType<>("keys and hashes", ScalarTypes.TEXT, new ScalarType<>("hashes", text -> text)),
            "Written by the load balancer, so that entries that were copied from the definition follow its changes.");

    private FilterSchema() {}

    /** Returns the filters defined by one entry of {@link #FILTERS}. */
    public static List<FilterSpec> filters(Values entry) {
        List<FilterSpec> filters = new ArrayList<>();
        Condition when = ConditionSchema.when(entry);
        KINDS.forEach(kind -> filters.addAll(kind.filters(entry, when)));
        if (!ConditionSchema.isUnconditional(entry)) {
            List<Condition> unless = ConditionSchema.unless(entry);
            filters.replaceAll(filter -> new ConditionalSpec(when, unless, filter));
        }
        return filters;
    }

    /** Splits a valid entry of {@link #FILTERS} into its filters, each with the conditions of the entry. */
    public static List<SettingsLayer.Filter> byKind(Values entry) {
        List<SettingsLayer.Filter> filters = new ArrayList<>();
        for (Key<?> kind : KEYS) {
            if (entry.has(kind)) {
                List<Key<?>> keys = List.of(ConditionSchema.WHEN, ConditionSchema.UNLESS, kind);
                filters.add(SettingsLayer.Filter.of(kind.name(), entry.written(keys), filters(entry.only(keys))));
            }
        }
        return List.copyOf(filters);
    }

    private static List<String> clients(List<List<String>> lists) {
        return lists.stream().flatMap(List::stream).distinct().toList();
    }

    /** Returns a key's type for labels and the API, in which {@code allow} and {@code deny} cannot name files. */
    public static ValueType<?> typeWithoutFiles(Key<?> key) {
        return key.type() == ProxyNetworks.CLIENTS ? ProxyNetworks.CLIENTS_WITHOUT_FILES : key.type();
    }

    /** Returns the list files in one entry of {@link #FILTERS}, each with the key that names it. The entry may be invalid. */
    public static Map<Path, Key<?>> listFiles(Values entry) {
        Map<Path, Key<?>> files = new LinkedHashMap<>();
        for (Key<List<List<String>>> key : List.of(ALLOW.key(), DENY.key())) {
            for (List<String> clients : entry.find(key).orElse(List.of())) {
                if (clients.get(0).startsWith(ClientListSpec.FILE_PREFIX)) {
                    files.put(PathText.parse(clients.get(0).substring(ClientListSpec.FILE_PREFIX.length())), key);
                }
            }
        }
        return files;
    }

    /** Returns whether a filter responds to all of the application's requests, in which case it needs no port. */
    public static boolean alwaysResponds(Values application) {
        return application.has(EverydaySchema.REDIRECT.key())
                || application.is(
                        SettingsSchema.OWN_FILTERS,
                        entries -> entries.stream()
                                .anyMatch(entry ->
                                        entry.has(RespondSchema.RESPOND) && ConditionSchema.isUnconditional(entry)));
    }

    private static HeadersSpec headers(Values headers) {
        return new HeadersSpec(
                edit(headers, REQUEST),
                edit(headers, RESPONSE),
                headers.find(RESPONSE)
                        .map(response -> response.need(RESPONSE_STATUS))
                        .orElse(List.of()));
    }

    private static HeaderEditSpec edit(Values headers, Key<Values> message) {
        return headers.find(message)
                .map(edit -> new HeaderEditSpec(edit.need(SET), edit.need(ADD), edit.need(REMOVE)))
                .orElse(HeaderEditSpec.NONE);
    }

    static RateLimitSpec rateLimit(Values limit) {
        int requests = limit.need(REQUESTS);
        return new RateLimitSpec(requests, limit.need(PER), limit.find(BURST).orElse(requests), limit.need(COUNTED));
    }
}
