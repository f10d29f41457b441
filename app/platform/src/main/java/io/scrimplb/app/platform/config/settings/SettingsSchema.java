package io.scrimplb.app.platform.config.settings;

import io.scrimplb.app.model.application.PlainHttp;
import io.scrimplb.app.model.application.RolloutSettings;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.SchemaReader;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.settings.Setting.Trait;
import io.scrimplb.proxy.filter.BodyLimitFilter;
import io.scrimplb.proxy.filter.ErrorPagesFilter;
import io.scrimplb.proxy.filter.TemporaryRedirect;
import io.scrimplb.proxy.filter.TraceFilter;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.CacheSpec;
import io.scrimplb.proxy.spec.CompressSpec;
import io.scrimplb.proxy.spec.CookieSpec;
import io.scrimplb.proxy.spec.EndpointPolicy;
import io.scrimplb.proxy.spec.EndpointTimeouts;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HealthCheckSpec;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.spec.RateLimitSpec;
import io.scrimplb.proxy.spec.SiteSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The keys that can be set both on an application and in the configuration file. The values in the configuration file are the defaults for all applications.
 *
 * <p>To add a setting, add an entry to {@link #SETTINGS}, and use its value in {@link #toSettings}.
 */
public final class SettingsSchema {
    /**
     * Minimum health check interval. Backends choose the interval for their own applications, so without a minimum, an
     * untrusted backend could overload the load balancer with checks.
     */
    private static final Duration SHORTEST_INTERVAL = Duration.ofSeconds(1);

    private static final Duration HOUR = Duration.ofHours(1);
    private static final Pattern REQUEST_PATH = Pattern.compile("/[\\x21-\\x22\\x24-\\x7e]{0,1023}");

    /**
     * The path of a health check. It is copied into a request, so only characters that are valid in a request line are
     * allowed.
     */
    private static final ScalarType<String> PATH_AND_QUERY = new ScalarType<>("path", text -> {
        if (REQUEST_PATH.matcher(text).matches()) {
            return text;
        }
        throw new BadValueException(
                "must be a path such as /healthz, without spaces or '#', not " + QuotedText.quote(text));
    });

    static final Key<Values> HEALTH = Key.of(
            "health",
            ObjectType.optional(
                    Key.of(
                            "path",
                            PATH_AND_QUERY,
                            "Path to request. If it is not set, the check only opens a connection. Not"
                                    + " available for the protocols 'tcp' and 'tls'."),
                    Key.of(
                            "host",
                            NetworkTypes.HOST_HEADER,
                            "Host header of the request, optionally with a port. Default: the"
                                    + " application's first domain."),
                    Key.of("expected-status", FilterSchema.STATUSES, "Status codes that count as healthy.")
                            .defaultsTo("200-399"),
                    Key.of("interval", ScalarTypes.duration(SHORTEST_INTERVAL, HOUR), "Time between two checks.")
                            .defaultsTo("5s"),
                    Key.of(
                                    "timeout",
                                    ScalarTypes.duration(Duration.ofMillis(100), Duration.ofMinutes(1)),
                                    "Timeout for each check.")
                            .defaultsTo("2s"),
                    Key.of(
                                    "up",
                                    ScalarTypes.integer(1, 100),
                                    "Number of successful checks in a row that make an endpoint healthy.")
                            .defaultsTo("2"),
                    Key.of(
                                    "down",
                                    ScalarTypes.integer(1, 100),
                                    "Number of failed checks in a row that make an endpoint unhealthy. A"
                                            + " refused connection makes the endpoint unhealthy at once.")
                            .defaultsTo("3")),
            "Periodic health checks of every endpoint. An empty object {} tests the connection every 5"
                    + " seconds. Not available for protocol udp.");
    static final Key<Integer> MAX_EJECTED = Key.of(
                    "max-ejected",
                    ScalarTypes.PERCENT,
                    "Maximum share of an application's endpoints that can be ejected (temporarily taken"
                            + " out of service) after failed requests. 0% disables ejection.")
            .defaultsTo("50%");
    static final Key<Optional<Duration>> RETRY_TIMEOUT = Key.of(
            "retry-timeout",
            new ScalarType<Optional<Duration>>(
                    "duration, 100ms to 1h, or off",
                    text -> text.equalsIgnoreCase("off")
                            ? Optional.empty()
                            : Optional.of(ScalarTypes.duration(Duration.ofMillis(100), HOUR)
                                    .parse(text))),
            "How long to wait for a response before retrying on another endpoint. Applies only to"
                    + " repeatable requests such as GET, PUT and DELETE. A retried request might be processed by"
                    + " both endpoints. Off by default.");
    static final Key<Boolean> ALWAYS_REUSE = Key.of(
                    "always-reuse",
                    ScalarTypes.BOOLEAN,
                    "If false, every request that cannot be retried (such as a POST) gets a new"
                            + " connection to the application. On a reused connection, such a request would fail"
                            + " if the application closed the connection at that moment, for example while"
                            + " stopping. Applies only to the protocol 'http'. The setting is false for containers.")
            .defaultsTo("true");
    static final Key<Boolean> REUSE_CONNECTIONS = Key.of(
                    "reuse-connections",
                    ScalarTypes.BOOLEAN,
                    "If false, each HTTP/1.1 connection to the application serves one request. Use it if the"
                            + " application handles only one connection at a time. NTLM logins fail if this key is false.")
            .defaultsTo("true");
    static final Key<Duration> SLOW_START = Key.of(
                    "slow-start",
                    ScalarTypes.duration(Duration.ZERO, HOUR),
                    "Time over which a new endpoint ramps up to its full share of the requests. Applies only if there"
                            + " are at least two other endpoints. With 0s, a new endpoint gets its full share at"
                            + " once.")
            .defaultsTo("30s");
    static final Key<Integer> MAX_IN_FLIGHT = Key.of(
            "max-in-flight",
            ScalarTypes.integer(1, 1_000_000),
            "Maximum number of requests that an endpoint gets from this load balancer at the same time.");
    static final Key<Integer> QUEUE_SIZE = Key.of(
                    "queue-size",
                    ScalarTypes.integer(0, 10_000),
                    "Maximum number of requests queued for an application. Additional requests get 503. Requests are"
                            + " queued while there is no endpoint, or while every endpoint has reached 'max-in-flight'.")
            .defaultsTo("100");
    static final Key<Duration> QUEUE_TIMEOUT = Key.of(
                    "queue-timeout",
                    ScalarTypes.duration(Duration.ofMillis(100), Duration.ofMinutes(1)),
                    "Time after which a waiting request gets 503. Requests do not wait for an application that has had no"
                            + " endpoint for two minutes, unless it is starting, asleep or being deployed.")
            .defaultsTo("5s");

    static final Key<Boolean> COMPRESS = Key.of(
            FilterSchema.COMPRESS.name(),
            ScalarTypes.BOOLEAN,
            "Compresses text, JSON and similar responses with zstd or gzip. Off by default, except for"
                    + " applications that serve files.");

    public static final Key<CacheSpec> CACHE = Key.of(
            FilterSchema.CACHE.name(),
            FilterSchema.CACHING,
            "Answers requests from a cache in memory, as the application's headers allow, and serves the last copy"
                    + " for up to a day while the application is down. A duration such as 5s is also the lifetime of"
                    + " successful responses that state none. Off by default.");

    static final Key<Boolean> PLAIN_HTTP = Key.of(
            "plain-http",
            ScalarTypes.BOOLEAN,
            "Also serves the application over plain HTTP, on the port that otherwise redirects to HTTPS."
                    + " Off by default.");

    public static final Key<Boolean> PUBLIC = Key.of(
            "public",
            ScalarTypes.BOOLEAN,
            "Says that the application is meant to be open: it inherits no protection from the site above it, and is"
                    + " served after you have deleted its own. The filters that it still has apply. Off by default.");

    static final Key<Boolean> TEMPORARY_REDIRECT = Key.of(
            "temporary-redirect",
            ScalarTypes.BOOLEAN,
            "Redirects to HTTPS with status 302 or 307, which browsers do not remember, instead of 301 or 308."
                    + " Off by default.");

    static final Key<List<String>> WILDCARDS = Key.of(
            "wildcards",
            NetworkTypes.WILDCARDS,
            "Wildcard certificates to order in place of the application's domains that they cover. To set this"
                    + " for all applications, use acme.wildcards.");

    /** The filters for all applications. They cannot be overridden, and run before each application's own filters. */
    public static final Key<List<Values>> FILTERS = Key.of(
            SettingsLayer.FILTERS,
            FilterSchema.FILTERS,
            "Filters applied, in order, to the requests of all applications.");

    public static final Key<List<Values>> OWN_FILTERS = Key.of(
            FILTERS.name(),
            FilterSchema.FILTERS,
            "Filters applied, in order, to this application's requests after the load balancer's filters.");

    /** The settings other than the everyday keys, in the order of the reference page. */
    private static final List<Setting<?>> SETTINGS = List.of(
            Setting.of(PUBLIC, Trait.NO_DEFAULT, Trait.NOT_FOR_PARENTS).withOwnKey(PUBLIC),
            Setting.of(BalanceSchema.BALANCE, BalanceSchema::policy),
            Setting.of(BalanceSchema.STICKY, Trait.NEEDS_CONNECTIONS),
            Setting.of(CookieSchema.STICKY_COOKIE, cookie -> cookie.to(CookieSpec.class), Trait.NEEDS_CONNECTIONS),
            Setting.of(RolloutSchema.ROLLOUT, rollout -> rollout.to(RolloutSettings.class))
                    .withOwnKey(RolloutSchema.OWN_ROLLOUT),
            // Only the load balancer that connects to the endpoints can check them.
            Setting.of(
                    HEALTH, health -> health.to(HealthCheckSpec.class), Trait.NOT_FOR_PARENTS, Trait.NEEDS_CONNECTIONS),
            Setting.of(MAX_EJECTED),
            Setting.of(RETRY_TIMEOUT, Trait.NEEDS_CONNECTIONS),
            Setting.of(TimeoutSchema.OWN_TIMEOUTS, timeouts -> timeouts.to(EndpointTimeouts.class), Trait.NO_DEFAULT)
                    .withOwnKey(TimeoutSchema.OWN_TIMEOUTS),
            Setting.of(ALWAYS_REUSE, Trait.NOT_FOR_PARENTS, Trait.NEEDS_CONNECTIONS),
            Setting.of(REUSE_CONNECTIONS, Trait.NOT_FOR_PARENTS, Trait.NEEDS_CONNECTIONS),
            Setting.of(SLOW_START),
            Setting.of(MAX_IN_FLIGHT),
            Setting.of(QUEUE_SIZE, Trait.NEEDS_CONNECTIONS),
            Setting.of(QUEUE_TIMEOUT, Trait.NEEDS_CONNECTIONS),
            Setting.of(FilterSchema.RATE_LIMIT, FilterSchema::rateLimit, Trait.NEEDS_HTTP, Trait.PROTECTIVE),
            Setting.of(FilterSchema.BODY_BYTES, Trait.NEEDS_HTTP, Trait.PROTECTIVE),
            Setting.of(FilterSchema.LOG_REQUESTS, Trait.NEEDS_HTTP),
            Setting.of(FilterSchema.TRACE, Trait.NEEDS_HTTP),
            Setting.of(COMPRESS, Trait.NEEDS_HTTP, Trait.NOT_FOR_PARENTS),
            // A parent does not run the filters that decide who may see a page, so it must not cache.
            Setting.of(CACHE, Trait.NEEDS_HTTP, Trait.NOT_FOR_PARENTS),
            Setting.of(ErrorPageSchema.ERROR_PAGES, ErrorPageSchema::filter, Trait.NEEDS_HTTP)
                    .withOwnKey(ErrorPageSchema.OWN_ERROR_PAGES),
            Setting.of(ErrorPageSchema.REPLACE_ERRORS, Trait.NEEDS_HTTP, Trait.NOT_FOR_PARENTS),
            Setting.of(PLAIN_HTTP, Trait.NEEDS_HTTP),
            Setting.of(TEMPORARY_REDIRECT, Trait.NEEDS_HTTP),
            Setting.of(WILDCARDS, Trait.NO_DEFAULT).withOwnKey(WILDCARDS),
            // Hide these filters from parent load balancers, so that they are not applied twice.
            Setting.of(FILTERS, Trait.NEEDS_HTTP, Trait.PROTECTIVE, Trait.NOT_FOR_PARENTS)
                    .withOwnKey(OWN_FILTERS));

    private static final Setting<?> PROTECTED_PATHS =
            Setting.additive(ProtectedPaths.KEY, Set.of(Trait.PROTECTIVE, Trait.NEEDS_HTTP, Trait.NO_DEFAULT));

    private static final List<Setting<?>> ALL = Stream.concat(
                    Stream.concat(
                                    FilterSchema.KINDS.stream().flatMap(kind -> kind.settings().stream()),
                                    Stream.of(PROTECTED_PATHS))
                            .sorted(Comparator.comparing(Setting::key, EverydaySchema.LISTED)),
                    SETTINGS.stream())
            .toList();

    /** The keys of the settings as they appear in the configuration file. */
    public static final List<Key<?>> DEFAULTS = ALL.stream()
            .filter(setting -> !setting.traits().contains(Trait.NO_DEFAULT))
            .<Key<?>>map(Setting::key)
            .toList();

    /** The keys for parsing an application's effective settings, which combine its own values with the defaults. */
    public static final List<Key<?>> MERGED =
            ALL.stream().<Key<?>>map(Setting::key).toList();

    /** The keys of the settings as they appear in an application. */
    public static final List<Key<?>> OWN =
            ALL.stream().<Key<?>>map(Setting::ownKey).toList();

    private static final Values BUILT_IN = read(Mapping.empty(ValueOrigin.DEFAULT), new ProblemList());

    private SettingsSchema() {}

    /** Returns the names of the keys that have the given trait. */
    public static List<String> names(Trait trait) {
        return ALL.stream()
                .filter(setting -> setting.traits().contains(trait))
                .map(setting -> setting.key().name())
                .toList();
    }

    /** Returns the settings that are written in valid {@code values}. */
    public static SettingsLayer toLayer(Values values) {
        Map<String, SettingsLayer.Value> parsed = new HashMap<>();
        for (Setting<?> setting : ALL) {
            values.written(List.of(setting.key(), setting.ownKey()))
                    .entries()
                    .forEach((name, entry) -> parsed.put(
                            name,
                            new SettingsLayer.Value(
                                    entry.value(), setting.valueIn(values).orElseThrow())));
        }
        parsed.remove(FILTERS.name());
        parsed.remove(ProtectedPaths.NAME);
        FilterSchema.EVERYDAY.forEach(key -> parsed.remove(key.name()));
        return new SettingsLayer(
                parsed,
                EverydaySchema.filterEntries(values).stream()
                        .map(FilterSchema::byKind)
                        .filter(entry -> !entry.isEmpty())
                        .toList());
    }

    /** Parses settings that are known to be valid. */
    public static SettingsLayer toLayer(Mapping valid) {
        return toLayer(read(valid, new ProblemList()));
    }

    public static Values read(Mapping settings, ProblemList problems) {
        return new SchemaReader(problems, (key, siblings) -> key.type())
                .read(new ObjectType(true, MERGED), settings, "")
                .orElseThrow();
    }

    /** Returns whether settings say {@code public: true}. */
    public static boolean saysPublic(SettingsLayer settings) {
        return isOn(settings, PUBLIC);
    }

    /** Returns whether settings say {@code cache: false}. */
    static boolean refusesCache(SettingsLayer settings) {
        return find(settings, CACHE).filter(cache -> !cache.on()).isPresent();
    }

    /** Returns a layer that only sets {@code compress}. */
    public static SettingsLayer compression(boolean on, ValueOrigin origin) {
        var value = new SettingsLayer.Value(
                new ConfigNode.Scalar(origin, ConfigNode.Kind.BOOLEAN, Boolean.toString(on)), on);
        return new SettingsLayer(Map.of(COMPRESS.name(), value), List.of());
    }

    /** Completes the merged layers of an application with the built-in defaults. */
    static ApplicationSettings toSettings(SettingsLayer all) {
        return new ApplicationSettings(
                balance(all),
                new EndpointPolicy(
                        all.find(HEALTH.name(), HealthCheckSpec.class),
                        need(all, MAX_EJECTED),
                        need(all, SLOW_START),
                        find(all, RETRY_TIMEOUT).flatMap(timeout -> timeout),
                        SiteSpec.UNKNOWN,
                        all.find(TimeoutSchema.OWN_TIMEOUTS.name(), EndpointTimeouts.class)
                                .orElse(EndpointTimeouts.NONE),
                        reuse(all)),
                new QueueSpec(
                        find(all, MAX_IN_FLIGHT).orElse(QueueSpec.DEFAULT.maxInFlight()),
                        need(all, QUEUE_SIZE),
                        need(all, QUEUE_TIMEOUT)),
                filters(all),
                all.find(RolloutSchema.ROLLOUT.name(), RolloutSettings.class).orElse(RolloutSettings.DEFAULT),
                need(all, WILDCARDS));
    }

    /** Returns the listed filters together with the filters that implement other settings. */
    static List<FilterSpec> filters(SettingsLayer all) {
        List<FilterSpec> filters = new ArrayList<>();
        // These see every request, even one that a later filter rejects.
        find(all, FilterSchema.LOG_REQUESTS).ifPresent(filters::add);
        if (isOn(all, FilterSchema.TRACE)) {
            filters.add(new TraceFilter());
        }
        if (isOn(all, COMPRESS)) {
            filters.add(CompressSpec.ON);
        }
        // 'cache: false' adds no filter, so that an entry of 'filters' can still turn the cache on for some requests.
        find(all, CACHE).filter(CacheSpec::on).ifPresent(filters::add);
        all.find(ErrorPageSchema.ERROR_PAGES.name(), ErrorPagesFilter.class)
                .filter(filter -> !filter.pages().isEmpty())
                .map(filter -> new ErrorPagesFilter(filter.pages(), isOn(all, ErrorPageSchema.REPLACE_ERRORS)))
                .ifPresent(filters::add);
        if (isOn(all, PLAIN_HTTP)) {
            filters.add(PlainHttp.WANTED);
        }
        if (isOn(all, TEMPORARY_REDIRECT)) {
            filters.add(new TemporaryRedirect());
        }
        filters.addAll(all.filters());
        // The limits come last, so that a rejected request does not count against them.
        all.find(FilterSchema.RATE_LIMIT.name(), RateLimitSpec.class).ifPresent(filters::add);
        find(all, FilterSchema.BODY_BYTES).map(BodyLimitFilter::new).ifPresent(filters::add);
        return filters;
    }

    private static BalancePolicy balance(SettingsLayer all) {
        BalancePolicy chosen =
                all.find(BalanceSchema.BALANCE.name(), BalancePolicy.class).orElse(BalancePolicy.P2C);
        CookieSpec cookie =
                all.find(CookieSchema.STICKY_COOKIE.name(), CookieSpec.class).orElse(CookieSpec.DEFAULT);
        if (chosen instanceof BalancePolicy.Sticky sticky) {
            return new BalancePolicy.Sticky(sticky.first(), cookie);
        }
        return isOn(all, BalanceSchema.STICKY) ? new BalancePolicy.Sticky(chosen, cookie) : chosen;
    }

    private static EndpointPolicy.Reuse reuse(SettingsLayer all) {
        if (!isOn(all, REUSE_CONNECTIONS)) {
            return EndpointPolicy.Reuse.NEVER;
        }
        return isOn(all, ALWAYS_REUSE) ? EndpointPolicy.Reuse.ALWAYS : EndpointPolicy.Reuse.IF_REPEATABLE;
    }

    /** Returns the value or the default of a setting that has no converter. */
    @SuppressWarnings("unchecked") // toLayer stores the value that the key's own type has parsed.
    private static <T> Optional<T> find(SettingsLayer all, Key<T> key) {
        return all.find(key.name(), Object.class).map(value -> (T) value).or(() -> BUILT_IN.find(key));
    }

    private static <T> T need(SettingsLayer all, Key<T> key) {
        return find(all, key).orElseThrow();
    }

    private static boolean isOn(SettingsLayer all, Key<Boolean> key) {
        return find(all, key).orElse(false);
    }

    /** Parses a valid entry of {@code filters} that has one filter. */
    static SettingsLayer.Filter toFilter(Mapping entry) {
        var list = new ConfigNode.Sequence(entry.origin(), List.of(entry));
        return toLayer(Mapping.of(entry.origin(), Map.of(SettingsLayer.FILTERS, list)))
                .entries()
                .get(0)
                .get(0);
    }
}
