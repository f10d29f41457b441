package io.scrimplb.app.platform.config;

import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.ConfigSection.Place;
import io.scrimplb.app.platform.config.application.ApplicationSchema;
import io.scrimplb.app.platform.config.application.LocalTargetSchema;
import io.scrimplb.app.platform.config.settings.ProxyNetworks;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import io.scrimplb.app.platform.config.settings.TimeoutSchema;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.PortRange;
import io.scrimplb.proxy.ProxyOptions.Transport;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The keys that configure a load balancer. */
public final class LoadBalancerSchema {
    private static final Duration DAY = Duration.ofDays(1);
    private static final long MIN_MEMORY_BYTES = 16L << 20;

    private static final long MAX_MEMORY_BYTES = 1L << 40;

    static final Key<Duration> PUSH_PERIOD = Key.of(
                    "push-period",
                    ScalarTypes.duration(Duration.ofSeconds(1), DAY),
                    "How often the load balancer publishes its address to the provider.")
            .defaultsTo("60s");
    static final Key<Duration> PUSH_JITTER = Key.of(
                    "push-jitter",
                    ScalarTypes.duration(Duration.ZERO, DAY),
                    "Maximum random time added to or subtracted from each period.")
            .alias("jitter")
            .defaultsTo("5s");
    static final Key<String> GENERATOR = ignored("generator");
    static final Key<String> GENERATOR_TARGET = ignored("generator-target");
    static final Key<String> GENERATOR_STDOUT = ignored("generator-stdout");

    /** Obsolete keys that are still accepted in old files but have no effect. */
    static final List<Key<String>> IGNORED = List.of(GENERATOR, GENERATOR_TARGET, GENERATOR_STDOUT);

    static final Key<List<InetAddress>> LISTEN_ADDRESS = Key.of(
            "listen-address",
            ListType.narrowing("addresses", NetworkTypes.ADDRESS),
            "Addresses on which all ports for clients listen, including those of HTTP/3 and of TCP and UDP"
                    + " applications. The virtual-ip is always included. An address that the machine does not have at the"
                    + " start is reported, and served when it appears. A reload or 'lb --replace' fails if a new address"
                    + " cannot be bound, and leaves open TCP connections alone."
                    + " Default: all IPv4 and IPv6 addresses, which is also what 0.0.0.0 and :: mean."
                    + " The cluster port uses bind-address, and the name server uses dns.address.");
    static final Key<List<PortRange>> ALLOWED_LISTEN_PORTS = Key.of(
            "allowed-listen-ports",
            ListType.narrowing("ports and ranges", NetworkTypes.PORT_RANGE),
            "Listen ports that applications other than static-backends may use. Default: any port, but an invitation"
                    + " or a token without --ports grants only 80, 443 and 8000-8999.");
    static final Key<List<String>> ALLOWED_DOMAINS = Key.of(
            "allowed-domains",
            ListType.narrowing("domains", NetworkTypes.DOMAIN_OR_ADDRESS),
            "Domains that backends may claim. Default: any.");

    static final Key<Transport> TRANSPORT = Key.of(
                    "transport",
                    ScalarTypes.choice("transport", Transport.class),
                    "How the load balancer does network I/O. 'auto' uses 'epoll' if available, otherwise 'nio'."
                            + " Changing this key requires a restart.")
            .defaultsTo("auto");
    static final Key<List<List<AddressRange>>> TRUSTED_PROXIES = Key.of(
            "trusted-proxies",
            new ListType<>("networks and presets", ProxyNetworks.TYPE),
            "Networks of the proxies in front of this load balancer, or the presets 'cloudflare' and"
                    + " 'private'. The load balancer trusts the X-Forwarded-* and PROXY protocol headers that"
                    + " these proxies send.");
    static final Key<List<List<AddressRange>>> IDENTITY_PROXIES = Key.of(
            "identity-proxies",
            new ListType<>("networks and presets", ProxyNetworks.TYPE),
            "Networks of authenticating proxies in front of this load balancer. Headers such as"
                    + " Remote-User and X-Original-URL are accepted only from these proxies. List a proxy only if"
                    + " it removes such headers from client requests; otherwise clients could forge them. Do not"
                    + " list a CDN. These proxies also count as trusted-proxies.");

    /**
     * The list of static backends. Keys that are common to all applications are defined in {@link ApplicationSchema}.
     */
    public static final Key<List<Values>> STATIC_BACKENDS = Key.of(
            "static-backends",
            new ListType<>(
                    "static backends",
                    ApplicationSchema.withCommon(
                            ApplicationSchema.NAME,
                            ApplicationSchema.APPLICATION_PORT,
                            LocalTargetSchema.ADDRESS,
                            LocalTargetSchema.FILES)),
            "Applications on machines that do not run 'scrimp backend'.");

    static final Key<List<String>> LOCAL_SETTINGS = Key.of(
            "local-settings",
            new ListType<>("keys", ScalarTypes.TEXT),
            "Keys that this load balancer neither passes to the other load balancers nor takes from them, such as"
                    + " 'allow' on an internal load balancer. Default: the keys in which the load balancers differed"
                    + " when they were upgraded to a release that shares settings, and otherwise none.");

    static final Key<Values> LIMITS = Key.of(
            "limits",
            ObjectType.implied(
                    Key.of(
                                    "header-bytes",
                                    ScalarTypes.size(1024, 256 * 1024),
                                    "Maximum size of the header of a request or response. A request with a"
                                            + " larger header gets 431.")
                            .defaultsTo("32k"),
                    Key.of(
                                    "header-count",
                                    ScalarTypes.integer(1, 1000),
                                    "Maximum number of header lines in a request. If there are more, the client gets 431.")
                            .defaultsTo("100"),
                    Key.of(
                                    "connections",
                                    ScalarTypes.integer(1, 10_000_000),
                                    "Maximum number of client connections across all ports. Additional"
                                            + " connections are closed immediately.")
                            .defaultsTo("20000"),
                    Key.of(
                                    "connections-per-client",
                                    ScalarTypes.integer(1, 1_000_000),
                                    "Maximum number of connections from one IPv4 address or IPv6 /64"
                                            + " network. Additional connections are closed immediately. Does not"
                                            + " apply to trusted-proxies.")
                            .defaultsTo("5000"),
                    Key.of(
                                    "min-data-rate",
                                    ScalarTypes.size(0, 1_000_000),
                                    "Minimum rate, in bytes per second, at which a client must send an"
                                            + " upload or read a response. Slower clients are disconnected. Time"
                                            + " spent waiting for the application does not count. 0 disables the"
                                            + " limit.")
                            .defaultsTo("100"),
                    Key.of(
                                    "memory",
                                    ScalarTypes.sizeOrAuto(MIN_MEMORY_BYTES, MAX_MEMORY_BYTES),
                                    "Memory limit for the whole process. The limit is enforced only if"
                                            + " the JVM is started with the options that 'scrimp jvm-options lb'"
                                            + " prints. 'auto' uses a quarter of the machine's memory (at least"
                                            + " 192m, at most 1g), or half of it (at most 128m) if the machine has less"
                                            + " than 384m. In a container with a memory limit, 'auto' uses three"
                                            + " quarters of that limit, and a higher value is reduced to that.")
                            .defaultsTo("auto")),
            "Limits on the resources that clients can use.");

    static final Key<Values> TIMEOUTS = Key.of(
            "timeouts",
            ObjectType.implied(
                    Key.of(
                                    "client-header",
                                    TimeoutSchema.TIMEOUT,
                                    "Time for a client to send the header of a request. A client that"
                                            + " takes longer gets 408.")
                            .defaultsTo("10s"),
                    Key.of(
                                    "client-idle",
                                    TimeoutSchema.TIMEOUT,
                                    "How long a client connection may be idle between requests, or"
                                            + " stalled during a request. As an exception, a paused download stays"
                                            + " open for up to 'tunnel-idle' while the load balancer has spare"
                                            + " capacity.")
                            .defaultsTo("60s"),
                    Key.of(
                                    "data-rate-grace",
                                    ScalarTypes.duration(Duration.ofSeconds(1), Duration.ofHours(1)),
                                    "Time over which min-data-rate is measured. Up to three pauses in a row do not count against the rate.")
                            .defaultsTo("30s"),
                    TimeoutSchema.CONNECT,
                    TimeoutSchema.FIRST_BYTE,
                    TimeoutSchema.TUNNEL_IDLE,
                    Key.of(
                                    "drain",
                                    TimeoutSchema.TIMEOUT,
                                    "Time for running requests to finish when the process stops, and for 'scrimp drain --wait'.")
                            .defaultsTo("30s")),
            "Time limits.");

    /** Returns the keys of a load balancer, including the sections of the feature modules. */
    static List<Key<?>> with(List<ConfigSection> sections) {
        List<Key<?>> keys = new ArrayList<>(List.of(PUSH_PERIOD, PUSH_JITTER));
        keys.addAll(TlsSchema.keysWith(Place.CERTIFICATES.keysOf(sections)));
        keys.addAll(List.of(LISTEN_ADDRESS, ALLOWED_LISTEN_PORTS, ALLOWED_DOMAINS));
        keys.addAll(SettingsSchema.DEFAULTS);
        keys.addAll(List.of(TRANSPORT, TRUSTED_PROXIES, IDENTITY_PROXIES, LOCAL_SETTINGS, STATIC_BACKENDS));
        keys.addAll(Place.LOGINS.keysOf(sections));
        keys.addAll(List.of(LIMITS, TIMEOUTS));
        keys.addAll(Place.LOAD_BALANCER.keysOf(sections));
        keys.addAll(IGNORED);
        return keys;
    }

    private LoadBalancerSchema() {}

    /** Returns the networks listed under a key, with presets expanded. */
    static List<AddressRange> networks(Values values, Key<List<List<AddressRange>>> key) {
        return values.need(key).stream().flatMap(List::stream).toList();
    }

    private static Key<String> ignored(String name) {
        return Key.of(name, ScalarTypes.IGNORED, "Ignored. Accepted for compatibility with old configuration files.");
    }

    static LoadBalancerConfig toConfig(Values values, List<Record> sections) {
        List<AddressRange> identityProxies = networks(values, IDENTITY_PROXIES);
        return new LoadBalancerConfig(
                values.need(PUSH_PERIOD),
                values.need(PUSH_JITTER),
                TlsSchema.toConfig(values, sections),
                values.need(LISTEN_ADDRESS).stream()
                        .filter(address -> !address.isAnyLocalAddress())
                        .distinct()
                        .toList(),
                values.need(ALLOWED_LISTEN_PORTS),
                values.need(ALLOWED_DOMAINS),
                ConfigOrigins.defaults(values),
                values.need(TRANSPORT),
                Stream.concat(networks(values, TRUSTED_PROXIES).stream(), identityProxies.stream())
                        .toList(),
                identityProxies,
                values.need(STATIC_BACKENDS).stream()
                        .flatMap(backend -> staticBackend(
                                backend,
                                ScrimpSchema.operatorDirs(values),
                                ConfigOrigins.ofApplication(backend, values))
                                .stream())
                        .toList(),
                values.need(LIMITS).to(LoadBalancerConfig.Limits.class),
                values.need(TIMEOUTS).to(LoadBalancerConfig.Timeouts.class),
                sections);
    }

    /** Returns one application for each endpoint of a static backend. */
    static List<Application> staticBackend(Values values, AllowedDirs allowed, Origin origin) {
        return LocalTargetSchema.atEachAddress(
                ApplicationSchema.toDefinition(values, allowed).withOrigin(origin), values, allowed);
    }
}
