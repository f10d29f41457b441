package io.scrimplb.app.routing.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.application.Consent;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.platform.certificates.CertificateRegistry;
import io.scrimplb.app.platform.certificates.TlsMaterial;
import io.scrimplb.app.platform.config.SharedConfigReader;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.ClaimPolicy;
import io.scrimplb.app.routing.planner.Guard;
import io.scrimplb.app.routing.planner.GuardCommand;
import io.scrimplb.app.routing.planner.ListenerTlsPolicy;
import io.scrimplb.app.routing.planner.RegistryPolicy;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.TimeoutSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.testing.TestClock;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A registry with a simulated cluster. Members are called by name; their addresses are 10.0.0.n. */
public final class TestCluster {

    public static final int DEFAULT_PORT = 8080;
    /** The default of allowed-listen-ports. */
    public static final List<PortRange> LISTEN_PORTS =
            List.of(PortRange.of(80), PortRange.of(443), new PortRange(8000, 8999));
    /** Only a self-signed certificate. */
    public static final TlsMaterial NO_CERTIFICATES = new CertificateRegistry(Clock.systemUTC()).material();
    /** Address of the load balancer's host, beside loopback. */
    public static final String OWN_HOST = "10.9.9.9";

    /** Addresses of the load balancer's network interfaces. */
    Set<InetAddress> hostAddresses = Set.of(address(OWN_HOST));

    public final TestClock clock = new TestClock();
    public final Registry registry;

    /** Every change to the guards, as it would be saved and replicated. */
    public final List<Guard> guards = new ArrayList<>();

    public RegistryPolicy policyInForce;

    private int documentChanges;
    private Duration wallClockSteps = Duration.ZERO;
    private final Map<String, Member> everSeen = new HashMap<>();
    private final Map<String, Member> present = new LinkedHashMap<>();
    private final Map<String, Long> revisions = new HashMap<>();
    /** Source addresses of members that claim another one. */
    private final Map<String, InetAddress> seenAt = new HashMap<>();

    private final Member self;

    public TestCluster() {
        this(List.of());
    }

    public TestCluster(List<String> allowedDomains) {
        policyInForce = policy(allowedDomains);
        registry = new Registry("lb", policyInForce, clock, this::nanoTime, NO_CERTIFICATES, () -> hostAddresses);
        registry.onGuardsChanged(guards::addAll);
        self = member("lb", Role.LOAD_BALANCER);
        present.put("lb", self);
        see();
    }

    /** A registry with the default policy, for which no time passes except on the wall clock. */
    public static Registry timelessRegistry(Clock wallClock) {
        return new Registry("lb", policy(List.of()), wallClock, () -> 0, NO_CERTIFICATES, Set::of);
    }

    public static RegistryPolicy policy(List<String> allowedDomains) {
        return policy(new ClaimPolicy(
                LISTEN_PORTS,
                allowedDomains,
                DEFAULT_PORT,
                ApplicationDefaults.BUILT_IN,
                ListenerTlsPolicy.OFF,
                Optional.empty()));
    }

    /** A policy with defaults for everything else. */
    public static RegistryPolicy policy(ClaimPolicy claims) {
        return policy(claims, InetAddress.getLoopbackAddress());
    }

    public static RegistryPolicy listeningOn(InetAddress address) {
        return policy(policy(List.of()).claims(), address);
    }

    private static RegistryPolicy policy(ClaimPolicy claims, InetAddress listenAddress) {
        return new RegistryPolicy(
                claims,
                RegistryPolicy.Retention.defaults(),
                new RegistryPolicy.Forwarding(
                        List.of(listenAddress),
                        LimitSpec.defaults(),
                        TimeoutSpec.defaults(),
                        List.of(),
                        List.of(),
                        List.of(),
                        Optional.empty()),
                Set.of(),
                SharedConfig.EMPTY);
    }

    /** The default policy, with an endpoint that nobody may announce. */
    public static RegistryPolicy forbidding(InetSocketAddress endpoint) {
        RegistryPolicy plain = policy(List.of());
        return new RegistryPolicy(
                plain.claims(), plain.retention(), plain.forwarding(), Set.of(endpoint), SharedConfig.EMPTY);
    }

    public static InetAddress address(String literal) {
        try {
            return InetAddress.getByName(literal);
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException(e);
        }
    }

    /** A backend that claims one address and connects from another. */
    TestCluster backendAt(String name, String host, String seen, Application... applications) {
        seenAt.put(name, address(seen));
        return backendAt(name, host, applications);
    }

    /** A backend with a given address in the cluster. */
    public TestCluster backendAt(String name, String host, Application... applications) {
        Member member = new Member(name + "-0000", name, Role.BACKEND, new InetSocketAddress(host, 9999));
        everSeen.put(name, member);
        return backend(name, applications);
    }

    private Member member(String name, Role role) {
        return everSeen.computeIfAbsent(name, n -> {
            int number = everSeen.size() + 1;
            return new Member(
                    String.format("%08x-0000", number),
                    n,
                    role,
                    new InetSocketAddress("10.0." + number / 250 + "." + (1 + number % 250), 9999));
        });
    }

    public Member member(String name) {
        return everSeen.get(name);
    }

    public ClusterView currentView(String... suspected) {
        List<String> ids = new ArrayList<>();
        for (String name : suspected) {
            ids.add(everSeen.get(name).id());
        }
        return new ClusterView(self, List.copyOf(present.values()), Set.copyOf(ids));
    }

    /**
     * Sends the registry a view of the present members.
     *
     * @param suspected names of suspected members
     */
    public Registry.ViewOutcome see(String... suspected) {
        return registry.applyView(currentView(suspected));
    }

    public Registry.ViewOutcome joinBackends(String... names) {
        for (String name : names) {
            present.put(name, member(name, Role.BACKEND));
        }
        return see();
    }

    public Registry.ViewOutcome joinLoadBalancer(String name) {
        present.put(name, member(name, Role.LOAD_BALANCER));
        return see();
    }

    public Registry.ViewOutcome leave(String... names) {
        for (String name : names) {
            present.remove(name);
        }
        return see();
    }

    public Registry.ViewOutcome leaveAll() {
        present.keySet().retainAll(Set.of("lb"));
        return see();
    }

    public boolean announce(String name, Application... applications) {
        return announceAt(name, null, applications);
    }

    public boolean announceAt(String name, @Nullable String advertised, Application... applications) {
        return announceAt(name, Claims.UNLIMITED, advertised, applications);
    }

    boolean announceAt(String name, Claims claims, @Nullable String advertised, Application... applications) {
        long revision = revisions.merge(name, 1L, Long::sum);
        return announce(name, claims, new Announcement(revision, advertised, List.of(applications)));
    }

    /** A registry without members. */
    public static Registry registry(Clock clock, LongSupplier nanoTime) {
        return new Registry("lb", policy(List.of()), clock, nanoTime, NO_CERTIFICATES, Set::of);
    }

    /** The registry of a load balancer that has just started. */
    public Registry restarted() {
        return new Registry("lb", policy(List.of()), clock, this::nanoTime, NO_CERTIFICATES, () -> hostAddresses);
    }

    public void announceTo(Registry other, String name, Claims claims, Application... applications) {
        Member member = everSeen.get(name);
        other.applyAnnouncement(
                member,
                new Announcement(revisions.getOrDefault(name, 1L), null, List.of(applications)),
                new MemberFacts(claims, Optional.ofNullable(member.address().getAddress())));
    }

    /** A backend's whole host fails, so nothing there accepts connections. */
    public void die(String name) {
        leave(name);
        registry.takeEndpointsToCheck();
        registry.checked(endpoint(name), false);
    }

    /** A backend announces that it is about to leave. */
    void goodbye(String name, Application... applications) {
        long revision = revisions.merge(name, 1L, Long::sum);
        announce(name, Claims.UNLIMITED, new Announcement(revision, null, List.of(applications), true, TunnelMode.OFF));
    }

    /** A backend after a restart: another id at the same address. */
    void nextRun(String name, Application... applications) {
        nextRunJoins(name);
        announce(name, applications);
    }

    /** As {@link #nextRun}, without an announcement. */
    void nextRunJoins(String name) {
        Member before = everSeen.get(name);
        String id = String.format("%08x-0000", 0x1000 + everSeen.size());
        Member older = everSeen.put(name + "-before", before);
        if (older != null) {
            // The map must grow with every run, because its size makes the ids unique.
            everSeen.put(older.id(), older);
        }
        everSeen.put(name, new Member(id, name, Role.BACKEND, before.address()));
        revisions.remove(name);
        joinBackends(name);
    }

    /** The endpoint of a backend's applications. */
    public InetSocketAddress endpoint(String name) {
        return new InetSocketAddress(everSeen.get(name).address().getAddress(), 3000);
    }

    public boolean announce(String name, Claims claims, Announcement announcement) {
        Member member = everSeen.get(name);
        InetAddress seen = seenAt.getOrDefault(name, member.address().getAddress());
        return registry.applyAnnouncement(member, announcement, new MemberFacts(claims, Optional.ofNullable(seen)));
    }

    /** Joins a backend with a join token, and announces its applications. */
    public TestCluster limited(String name, Claims claims, Application... applications) {
        joinBackends(name);
        long revision = revisions.merge(name, 1L, Long::sum);
        announce(name, claims, new Announcement(revision, null, List.of(applications)));
        return this;
    }

    /** Joins a backend and announces its applications. */
    public TestCluster backend(String name, Application... applications) {
        joinBackends(name);
        announce(name, applications);
        return this;
    }

    /** Replaces the shared configuration by one document. Single quotes stand for double ones. */
    public void decide(String kind, String name, String text) {
        decide(kind, Map.of(name, text));
    }

    /** The same for several documents, by name. */
    public void decide(String kind, Map<String, String> texts) {
        Map<String, String> documents = new HashMap<>(texts);
        documents.replaceAll((name, text) -> text.replace('\'', '"'));
        SharedConfigReader.Result read = SharedConfigReader.read(Map.of(kind, documents));
        assertThat(read.problems()).isEmpty();
        SharedConfig config = read.config();
        long stamp = clock.millis() + ++documentChanges;
        Map<String, Long> stamps = new HashMap<>(policyInForce.shared().stamps());
        stamps.replaceAll((document, before) -> stamp);
        texts.keySet().forEach(name -> stamps.put(kind + "/" + name, stamp));
        stamps.put("defaults/applications", stamp);
        policyInForce = policy(new SharedConfig(
                config.defaults(),
                config.applications(),
                config.members(),
                config.staticBackends(),
                config.acme(),
                stamps,
                config.store()));
        registry.setPolicy(policyInForce);
    }

    /** Edits an application's override in the console, which ends the filters that the edit removes. */
    public void editOverride(String name, String text) {
        SettingsLayer before = policyInForce.claims().defaults().overrideSettings(name);
        decide("applications", name, text);
        SettingsLayer after = policyInForce.claims().defaults().overrideSettings(name);
        List<Guard> ended = registry.guardsAfter(name, true, Consent.REMOVED.toEnding(before, after, Long.MAX_VALUE));
        guards.addAll(ended);
        registry.mergeGuards(ended);
    }

    public void setLogins(LoginConfig... logins) {
        RegistryPolicy.Forwarding plain = policyInForce.forwarding();
        var forwarding = new RegistryPolicy.Forwarding(
                plain.listenAddresses(),
                plain.limits(),
                plain.timeouts(),
                List.of(),
                List.of(),
                List.of(logins),
                Optional.empty());
        policyInForce = new RegistryPolicy(
                policyInForce.claims(), policyInForce.retention(), forwarding, Set.of(), policyInForce.shared());
        registry.setPolicy(policyInForce);
    }

    /** Runs {@code scrimp remove} on a machine. */
    public void remove(String machine, String name) {
        change(machine, Inquiry.Question.REMOVING, name);
    }

    /** Runs {@code scrimp reopen} on a machine. */
    public GuardCommand.GuardChange reopen(String machine, String hostOrUrl) {
        return change(machine, Inquiry.Question.REOPENING, hostOrUrl);
    }

    private GuardCommand.GuardChange change(String machine, Inquiry.Question question, String subject) {
        var change = registry.guardChange(member(machine), new Inquiry(1, question, subject, ""))
                .orElseThrow();
        guards.addAll(change.guards());
        registry.mergeGuards(change.guards());
        return change;
    }

    public static RegistryPolicy policy(SharedConfig config) {
        RegistryPolicy plain = policy(List.of());
        ClaimPolicy claims = new ClaimPolicy(
                LISTEN_PORTS,
                List.of(),
                DEFAULT_PORT,
                ApplicationDefaults.BUILT_IN.with(config),
                ListenerTlsPolicy.OFF,
                Optional.empty());
        return new RegistryPolicy(claims, plain.retention(), plain.forwarding(), Set.of(), config);
    }

    /** A token for some domains, with the default of all ports. */
    public static Claims token(String... domains) {
        return new Claims(List.of(domains), List.of(new PortRange(1, 65_535)));
    }

    /** The upstream that gets the requests for the root of a host at the default port. */
    public UpstreamSpec upstreamAt(String host) {
        return upstreamAt(registry, host);
    }

    static UpstreamSpec upstreamAt(Registry registry, String host) {
        return registry.spec().routes().stream()
                .filter(route -> route.host().equals(host)
                        && route.listener().equals("" + DEFAULT_PORT)
                        && route.pathPrefixes().contains("/"))
                .flatMap(route -> registry.spec().upstreams().stream()
                        .filter(upstream -> upstream.name().equals(route.upstream())))
                .findFirst()
                .orElseThrow(() -> new AssertionError("nobody serves " + host));
    }

    /** The members that get those requests. */
    public List<String> membersAt(String host) {
        return endpoints(upstreamAt(host).name());
    }

    /** Sets the wall clock, as NTP would. The monotonic clock does not move. */
    void stepWallClock(Duration step) {
        clock.advance(step);
        wallClockSteps = wallClockSteps.plus(step);
    }

    private long nanoTime() {
        return Duration.between(Instant.EPOCH, clock.instant())
                .minus(wallClockSteps)
                .toNanos();
    }

    public void pass(Duration time) {
        registry.plan();
        clock.advance(time);
        registry.expire();
    }

    public static Application http(String name, String... domains) {
        return application(name, ApplicationProtocol.HTTP, null, List.of("/"), domains);
    }

    public static Application httpAt(int port, String name, String... domains) {
        return application(name, ApplicationProtocol.HTTP, port, List.of("/"), domains);
    }

    /** An application on a given port of its host. */
    public static Application reachedAt(int applicationPort, String name) {
        return Application.named(name).withDomains(List.of(name + ".test")).withPort(applicationPort);
    }

    public static Application tcp(String name, @Nullable Integer port) {
        return application(name, ApplicationProtocol.TCP, port, List.of("/"));
    }

    public static Application udp(String name, int port) {
        return application(name, ApplicationProtocol.UDP, port, List.of("/"));
    }

    public static Application application(
            String name, ApplicationProtocol protocol, @Nullable Integer port, List<String> paths, String... domains) {
        return Application.named(name)
                .withProtocol(protocol)
                .withDomains(List.of(domains))
                .withPaths(paths)
                .withListenPort(port)
                .withPort(3000);
    }

    /** All routes as {@code listener host path upstream}, with the names that the members have announced. */
    public List<String> routes() {
        return registry.spec().routes().stream().flatMap(TestCluster::texts).toList();
    }

    private static Stream<String> texts(RouteSpec route) {
        return route.pathPrefixes().stream()
                .map(path -> route.listener() + " " + route.host() + " " + path + " " + route.upstream());
    }

    /** Sorted names of the members behind an upstream; suspected and leaving ones with a question mark. */
    public List<String> endpoints(String upstream) {
        return endpoints(registry, upstream);
    }

    static List<String> endpoints(Registry registry, String upstream) {
        return registry.spec().upstreams().stream()
                .filter(u -> u.name().equals(upstream))
                .findFirst()
                .map(UpstreamSpec::endpoints)
                .or(() -> registry.status().applications().stream()
                        .filter(refused -> refused.name().equals(upstream))
                        .findAny()
                        .map(refused -> List.of()))
                .orElseThrow(() -> new AssertionError("no application " + upstream))
                .stream()
                .map(TestCluster::text)
                .toList();
    }

    private static String text(EndpointSpec endpoint) {
        String name = endpoint.member().replaceAll("-[0-9a-f]{8}$", "");
        return endpoint.suspected() || endpoint.leaving() ? name + "?" : name;
    }

    public List<String> applications() {
        return registry.status().applications().stream()
                .map(ApplicationStatus::name)
                .toList();
    }

    /** Returns a copy that was defined after the applications of this class. */
    static Application later(Application application) {
        return application.withOrigin(new Origin(Origin.Kind.CONFIGURATION, "", 1));
    }

    public List<String> listeners() {
        return registry.spec().listeners().stream()
                .map(listener -> listener.name() + " "
                        + listener.getClass().getSimpleName().replace("ListenerSpec", ""))
                .toList();
    }

    public List<String> problems() {
        return registry.status().problems().stream()
                .map(problem -> problem.object() + ": " + problem.details())
                .toList();
    }
}
