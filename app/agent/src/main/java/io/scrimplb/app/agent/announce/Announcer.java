package io.scrimplb.app.agent.announce;

import io.scrimplb.app.core.config.ApplicationDefinition;
import io.scrimplb.app.core.feature.Feature;
import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.model.schema.ValueOrigin;
import io.scrimplb.app.routing.condition.ConditionReports;
import io.scrimplb.app.routing.condition.DrainControl;
import io.scrimplb.app.routing.condition.DrainStatus;
import io.scrimplb.app.routing.condition.DrainTracker;
import io.scrimplb.app.routing.condition.HostLoadMeter;
import io.scrimplb.app.routing.health.ApplicationChecks;
import io.scrimplb.app.routing.local.LocalApplications;
import io.scrimplb.app.routing.tunnel.ApplicationAddresses;
import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.MembershipEvents;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Announces the applications of this process and how they are doing, and drains them when a backend stops. Thread-safe. */
public final class Announcer implements Feature, MembershipEvents {
    private static final Logger log = LoggerFactory.getLogger(Announcer.class);
    private static final long PROBE_SECONDS = 2;

    /** The load balancers that get the announcement. No method may block. */
    public interface Audience {
        /** Empty before the start. */
        Optional<Membership> membership();

        /** @param located the same for a load balancer on this machine: an application that listens at another address than the usual one names it */
        void announce(Announcement announcement, Announcement located);

        /** Whether a connection is that of a proxy in this process. */
        default boolean hasDialled(InetSocketAddress from, InetSocketAddress to) {
            return false;
        }
    }

    private final List<ApplicationSource> sources;
    private final OfferedApplications offered;
    private final Audience audience;
    private final ApplicationAddresses addresses;
    private final LocalApplications local;
    private final BooleanSupplier tunnelled;
    private final DrainTracker drains = new DrainTracker();
    private final ConditionReports conditions = new ConditionReports(this::send);
    private final ApplicationChecks checks = new ApplicationChecks(conditions::ready);
    private final Worker hostLoad = Worker.named("host-load");
    private final ApplicationProbe probe;

    /** The applications that listen at another address than the usual one, by identity. */
    private Map<String, InetAddress> unusual = Map.of();

    /** The file or container that defines each application, by name. */
    private Map<String, String> definedIn = Map.of();

    private Runnable announced = () -> {};
    private boolean started;
    private boolean measuring;
    private List<String> logged = List.of();
    private volatile boolean leaving;

    Announcer(
            List<ApplicationSource> sources,
            OfferedApplications offered,
            Audience audience,
            ApplicationAddresses addresses,
            LocalApplications local,
            BooleanSupplier tunnelled) {
        this.tunnelled = tunnelled;
        this.sources = List.copyOf(sources);
        this.offered = offered;
        this.audience = audience;
        this.addresses = addresses;
        this.local = local;
        this.probe = new ApplicationProbe(addresses::of, this::located, Worker.named("probe"));
    }

    @Override
    public void open(FeatureContext context) {
        context.addListener(this);
        context.addReadinessCheck(() -> leaving ? List.of("leaving") : List.of());
        context.addProblems(() -> conditions.problem().stream().toList());
        context.addProblems(offered::problems);
        offered.followHosts(this::announce);
        for (ApplicationSource source : sources) {
            source.start(contents -> sourceChanged(offered.update(source.name(), contents)));
        }
    }

    /** A definition that has only moved to another file is announced too. */
    private synchronized void sourceChanged(boolean applicationsChanged) {
        Map<String, String> before = definedIn;
        definedIn = new HashMap<>();
        for (String name : offered.defined().keySet()) {
            Optional<ValueOrigin> origin = origin(name);
            definedIn.put(name, origin.isPresent() ? origin.get().toString() : before.getOrDefault(name, ""));
        }
        if (applicationsChanged || !definedIn.equals(before)) {
            announce();
        }
    }

    /** What is announced now. */
    public Announcement announcement() {
        return offered.current();
    }

    /** Where an application of this process is defined; empty if there is none. */
    public Optional<ValueOrigin> origin(String application) {
        return source(application).flatMap(source -> source.origin(application));
    }

    /** Where each source defines an application, including the sources whose definition is not in force. */
    List<ValueOrigin> origins(String application) {
        return sources.stream()
                .flatMap(source -> source.origin(application).stream())
                .toList();
    }

    /** The endpoints of each application as its source defines them, by name. */
    public Map<String, List<ApplicationDefinition>> defined() {
        return offered.defined();
    }

    Optional<ApplicationSource> source(String application) {
        return offered.source(application)
                .flatMap(name -> sources.stream()
                        .filter(source -> source.name().equals(name))
                        .findFirst());
    }

    boolean hasEngineOutage() {
        for (ApplicationSource source : sources) {
            if (source.hasEngineOutage()) {
                return true;
            }
        }
        return false;
    }

    /** What the sources say about an application. */
    List<String> problems(String application) {
        return offered.problems().stream()
                .filter(problem -> problem.argument(Problem.APPLICATION).equals(application))
                .map(Problem::details)
                .toList();
    }

    /** One line for each port of an application at which nothing answers. Blocks for a moment. */
    List<String> silent(String application) {
        return awaitProbe().stream()
                .filter(one -> one.name().equals(application))
                .map(one -> "nothing listens on port " + one.applicationPort() + " yet")
                .toList();
    }

    /** Waits until it is known where the applications listen, but not for an address that is silent. Returns those that did not answer. */
    public Set<Application> awaitProbe() {
        return announcement().applications().isEmpty()
                ? Set.of()
                : probe.silent()
                        .exceptionally(closed -> Set.of())
                        .completeOnTimeout(Set.of(), PROBE_SECONDS, TimeUnit.SECONDS)
                        .join();
    }

    /** @param listener runs after each announcement; must not block */
    synchronized void onAnnounced(Runnable listener) {
        announced = listener;
    }

    /** Takes applications out of service, and puts them back. */
    public DrainControl drains() {
        return new DrainControl(conditions, drains);
    }

    /** Runs a short task once a second, on the thread that measures the load, until this process leaves. */
    public void everySecond(Runnable task) {
        hostLoad.every(Duration.ofSeconds(1), task);
    }

    boolean mayBeStopped(Application endpoint) {
        return conditions.mayBeStopped(endpoint.identity());
    }

    ApplicationChecks checks() {
        return checks;
    }

    /** Whether a connection is that of a health check of this process. */
    boolean isCheck(InetSocketAddress from, InetSocketAddress to) {
        return checks.hasDialled(from, to);
    }

    @Override
    public synchronized void start() {
        started = true;
        announce();
    }

    /** Reads the announcement under the lock, so that an older one cannot follow a newer one. */
    synchronized void announce() {
        if (!started || leaving) {
            return;
        }
        Announcement next = offered.current();
        List<String> names =
                next.applications().stream().map(Application::name).distinct().toList();
        addresses.announced(
                next.via(next.advertiseAddress(), List.copyOf(offered.reachable()), next.tunnel()),
                audience.membership().orElseThrow().view().self().address().getAddress());
        publish(next);
        announced.run();
        if (!measuring && names.isEmpty()) {
            // A process that has never had an application needs no thread for them.
            return;
        }
        conditions.announced(
                next.applications().stream().map(Application::identity).toList());
        probe.check(
                next.applications().stream()
                        .filter(one -> one.hasPort() && !one.isStopped())
                        .toList(),
                addresses.areReachedDirectly(next.tunnel()));
        if (!names.equals(logged)) {
            logged = names;
            log.info("offers {}", names);
        }
        if (!measuring) {
            measuring = true;
            HostLoadMeter meter = new HostLoadMeter();
            hostLoad.every(Duration.ofSeconds(1), () -> {
                meter.measureIfDue().ifPresent(conditions::load);
                conditions.failing(local.failing());
            });
        }
    }

    private synchronized void located(Map<Application, InetSocketAddress> places) {
        checks.follow(places);
        listenAt(places);
    }

    /** Takes where some endpoints listen. What is known of the others stays. */
    synchronized void listenAt(Map<Application, InetSocketAddress> places) {
        Map<String, InetAddress> next = new HashMap<>(unusual);
        next.keySet()
                .retainAll(
                        offered.reachable().stream().map(Application::identity).collect(Collectors.toSet()));
        places.forEach((application, place) -> {
            if (place.equals(addresses.of(application).get(0))) {
                next.remove(application.identity());
            } else {
                next.put(application.identity(), place.getAddress());
            }
        });
        boolean changed = !next.equals(unusual);
        unusual = next;
        Announcement current = offered.current();
        if (changed && !leaving && addresses.areReachedDirectly(current.tunnel())) {
            publish(current);
        }
    }

    private synchronized void publish(Announcement next) {
        List<Application> described = new ArrayList<>();
        List<Application> located = new ArrayList<>();
        for (Application plain : next.applications()) {
            Application application =
                    plain.withOptions(plain.options().withDefinedIn(definedIn.getOrDefault(plain.name(), "")));
            InetAddress place =
                    addresses.areReachedDirectly(next.tunnel()) ? unusual.get(application.identity()) : null;
            described.add(application);
            located.add(place == null ? application : application.withHost(place.getHostAddress()));
        }
        List<Application> closed = offered.closed();
        audience.announce(
                next.via(next.advertiseAddress(), described, next.tunnel()).plus(closed),
                next.via(next.advertiseAddress(), located, next.tunnel()).plus(closed));
    }

    private void send(BackendCondition condition) {
        drains.asked(condition.drain());
        audience.membership().ifPresent(joined -> joined.condition(condition));
    }

    /**
     * This host has another address. The member keeps its place in the cluster, because it connects to the load
     * balancers by itself. Only its applications get a new address.
     *
     * @param address null for the one that the load balancers see
     */
    public void moved(@Nullable String address) {
        offered.move(address);
        announce();
    }

    @Override
    public void viewChanged(ClusterView view) {
        drains.viewChanged(view);
    }

    @Override
    public void progressed(Member loadBalancer, DrainProgress progress) {
        drains.progressed(loadBalancer, progress);
    }

    /**
     * Makes the load balancers use other endpoints, and waits until nothing is in flight to the applications, which may be stopped
     * next. If there are no other endpoints, the load balancers still send requests to them for the time of a restart.
     */
    public void drain(Duration limit) {
        log.info("shutting down; waiting up to {} s for requests in flight to finish", limit.toSeconds());
        goodbye();
        conditions.leave();
        try {
            DrainStatus left = drains.awaitLeave(limit, tunnelled);
            if (!left.inFlight().isEmpty()) {
                log.warn("shutting down with requests or sessions still in flight: {}", new TreeMap<>(left.inFlight()));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Tells the load balancers that this process is about to leave, so that they prefer other endpoints. Returns at once. */
    public void goodbye() {
        stopWatching();
        publish(offered.goodbye());
    }

    /** Whether the load balancers have reported nothing in flight. */
    public boolean isDrained() {
        return drains.status().inFlight().isEmpty();
    }

    private void stopWatching() {
        leaving = true;
        hostLoad.close();
        offered.close();
        sources.forEach(ApplicationSource::close);
    }

    @Override
    public void close() {
        stopWatching();
        probe.close();
        checks.close();
    }
}
