package io.scrimplb.app.hosting.announce;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.condition.ConditionReports;
import io.scrimplb.app.routing.condition.DrainControl;
import io.scrimplb.app.routing.condition.DrainStatus;
import io.scrimplb.app.routing.condition.DrainTracker;
import io.scrimplb.app.routing.condition.HostLoadMeter;
import io.scrimplb.app.routing.health.ApplicationChecks;
import io.scrimplb.app.routing.local.LocalApplications;
import io.scrimplb.app.routing.tunnel.ApplicationAddresses;
import io.scrimplb.io.TimeLimit;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.proxy.transport.Prober;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Announces this process's applications and their health to the load balancers. On a backend, it also drains the
 * applications at shutdown. Thread-safe.
 */
public final class Announcer implements Feature, MembershipEvents {
    private static final Logger log = LoggerFactory.getLogger(Announcer.class);
    private static final Duration PROBE_LIMIT = Duration.ofSeconds(2);

    /** How long a stopping load balancer waits for the others to say what they still need from it. */
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(2);

    /** How long the start waits for the name servers. After that, an endpoint is announced as soon as it has an address. */
    private static final Duration LOOKUP_LIMIT = Duration.ofSeconds(2);

    /** Delivers announcements to the load balancers. Implementations must not block. */
    public interface Audience {
        /** Returns the cluster membership, or empty before startup. */
        Optional<Membership> membership();

        /**
         * Sends an announcement to the load balancers, in one of two forms.
         *
         * @param announcement the form for load balancers on other machines
         * @param located the form for load balancers on this machine, which contains the addresses on which the
         *     applications were found to be listening
         */
        void announce(Announcement announcement, Announcement located);
    }

    private final List<ApplicationSource> sources;
    private final OfferedApplications offered;
    private final Audience audience;
    private final ApplicationAddresses addresses;
    private final LocalApplications local;
    private final BooleanSupplier tunnelled;
    private final DrainTracker drains = new DrainTracker();
    private final ConditionReports conditions = new ConditionReports(this::send);
    private final ApplicationChecks checks;
    private final Worker hostLoad = Worker.named("host-load");
    private final ApplicationProbe probe;

    /**
     * The addresses of applications that are not listening on their default address. Keyed by name and port, such as
     * {@code blog/8081}.
     */
    private Map<String, InetAddress> unusual = Map.of();

    private Runnable announced = () -> {};
    private boolean started;
    private boolean measuring;
    private List<String> logged = List.of();
    private volatile boolean leaving;

    /** The drained applications in the latest condition. Guarded by the lock of {@link #conditions}. */
    private Set<String> reportedDrained = Set.of();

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
        this.checks = new ApplicationChecks(conditions::setReady, local);
        this.probe = new ApplicationProbe(addresses::of, this::located, Prober::probeAll, Worker.named("probe"));
    }

    @Override
    public void open(FeatureContext context) {
        context.addListener(this);
        context.addReadinessCheck(() -> leaving ? List.of("leaving") : List.of());
        context.addProblems(() -> conditions.problem().stream().toList());
        context.addProblems(offered::problems);
        offered.followHosts(this::announce);
        for (ApplicationSource source : sources) {
            source.start(contents -> {
                if (offered.update(source.name(), contents)) {
                    announce();
                }
            });
        }
        // The first announcement replaces that of the previous process, which had the addresses of these names.
        offered.awaitHosts(LOOKUP_LIMIT);
    }

    /** Returns the container, file or flag that defines an endpoint, for messages. */
    private String placeOf(Application application) {
        return switch (application.origin().kind()) {
            case CONTAINER ->
                new ValueOrigin.Container(
                                application.isStopped() ? application.origin().id() : application.endpointName())
                        .toString();
            case FILE -> application.origin().id();
            default ->
                sources.stream()
                        .filter(ConfiguredApplications.class::isInstance)
                        .flatMap(source -> source.origin(application.name()).stream())
                        .map(ValueOrigin::toString)
                        .findFirst()
                        .orElse("");
        };
    }

    /** Returns the current announcement. */
    public Announcement announcement() {
        return offered.current();
    }

    /** Returns where an application is defined, or empty if this process has no such application. */
    public Optional<ValueOrigin> origin(String application) {
        return source(application).flatMap(source -> source.origin(application));
    }

    /** Returns the locations of all definitions of an application, including overridden definitions. */
    List<ValueOrigin> origins(String application) {
        return sources.stream()
                .flatMap(source -> source.origin(application).stream())
                .toList();
    }

    /** Returns the user's original definitions, keyed by application name. Changes made by deploys are not included. */
    public Map<String, List<Application>> defined() {
        return offered.defined();
    }

    Optional<ApplicationSource> source(String application) {
        return offered.source(application)
                .flatMap(name -> sources.stream()
                        .filter(source -> source.name().equals(name))
                        .findFirst());
    }

    boolean hasEngineOutage() {
        return sources.stream().anyMatch(ApplicationSource::hasEngineOutage);
    }

    /**
     * Returns the errors and warnings about an application's definition, such as a host name that cannot be resolved.
     */
    public List<String> problems(String application) {
        return offered.problems().stream()
                .filter(problem -> problem.argument(Problem.APPLICATION).equals(application))
                .map(Problem::details)
                .toList();
    }

    /** Returns the application's local ports, sockets and directories that cannot be used. Blocks for up to a few seconds. */
    public List<Problem> unusableTargets(String name) {
        List<Problem> problems = new ArrayList<>(local.checkNow(name));
        for (Application endpoint : announcement().applications()) {
            if (endpoint.name().equals(name) && probe.isSilent(endpoint)) {
                problems.add(RoutingProblem.PORT_CLOSED.about(
                        name,
                        arg("endpoint", AddressText.of(addresses.of(endpoint).get(0)))));
            }
        }
        return problems;
    }

    /** Waits until the applications' ports have been probed, for at most {@code PROBE_LIMIT}. */
    public void awaitProbe() {
        if (!announcement().applications().isEmpty()) {
            var unused = TimeLimit.awaitOrElse(probe.pending().exceptionally(closed -> false), PROBE_LIMIT, false);
        }
    }

    /**
     * Sets a listener that runs after the applications have been announced.
     *
     * @param listener must not block
     */
    synchronized void onAnnounced(Runnable listener) {
        announced = listener;
    }

    /** Returns a handle for draining applications and returning them to service. */
    public DrainControl drains() {
        return new DrainControl(conditions, drains);
    }

    /**
     * Runs a short task once a second until this process leaves the cluster. The task runs on the thread that measures
     * the machine's load.
     */
    public void runEverySecond(Runnable task) {
        hostLoad.repeat(Duration.ofSeconds(1), task);
    }

    boolean mayBeStopped(Application endpoint) {
        return conditions.mayBeStopped(endpoint.identity());
    }

    ApplicationChecks checks() {
        return checks;
    }

    @Override
    public synchronized void start() {
        started = true;
        announce();
    }

    /**
     * Publishes the current announcement. It is read under the lock, so that announcements cannot be sent out of order.
     */
    synchronized void announce() {
        if (!started || leaving) {
            return;
        }
        Announcement next = offered.current();
        List<String> names =
                next.applications().stream().map(Application::name).distinct().toList();
        addresses.announced(
                next.via(next.advertiseAddress(), List.copyOf(offered.reachable()), next.tunnel())
                        .plus(next.applications()),
                audience.membership().orElseThrow().view().self().address().getAddress());
        publish(next);
        announced.run();
        if (!measuring && names.isEmpty()) {
            // This process has never had an application, so avoid starting the threads for probing and load
            // measurement.
            return;
        }
        conditions.setAnnounced(
                next.applications().stream().map(Application::identity).toList());
        probe.check(
                next.applications().stream()
                        .filter(application -> application.hasPort() && !application.isStopped())
                        .toList(),
                addresses.areReachedDirectly(next.tunnel()));
        if (!names.equals(logged)) {
            logged = names;
            log.info("offers {}", names);
        }
        if (!measuring) {
            measuring = true;
            HostLoadMeter meter = new HostLoadMeter();
            hostLoad.repeat(
                    HostLoadMeter.INTERVAL,
                    () -> meter.untilNextMeasurement(isAlone()),
                    () -> meter.measure().ifPresent(conditions::load));
        }
    }

    private boolean isAlone() {
        Optional<Membership> joined = audience.membership();
        return joined.isPresent() && joined.get().view().alone();
    }

    /** Tells the load balancers which directories and Unix sockets are unusable, if that has changed. */
    void reportFailingTargets() {
        conditions.setFailing(local.failing());
    }

    private synchronized void located(Map<Application, InetSocketAddress> places) {
        checks.follow(places);
        listenAt(places);
    }

    /**
     * Records the address on which each application is listening. If an address has changed and the load balancers
     * connect to it directly, we announce the change.
     */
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
        Set<String> drained = new HashSet<>();
        for (Application plain : next.applications()) {
            if (conditions.isDrained(plain.name())) {
                drained.add(plain.name());
            }
            Application application = plain.withOptions(plain.options().withDefinedIn(placeOf(plain)));
            InetAddress place =
                    addresses.areReachedDirectly(next.tunnel()) ? unusual.get(application.identity()) : null;
            described.add(application);
            located.add(place == null ? application : application.withHost(place.getHostAddress()));
        }
        List<Application> closed = offered.closed();
        audience.announce(
                next.via(next.advertiseAddress(), described, next.tunnel())
                        .plus(closed)
                        .withDrained(drained),
                next.via(next.advertiseAddress(), located, next.tunnel())
                        .plus(closed)
                        .withDrained(drained));
    }

    private void send(BackendCondition condition) {
        drains.setRequest(condition.drain());
        audience.membership().ifPresent(joined -> joined.reportCondition(condition));
        Set<String> drained =
                condition.drain().isPresent() ? condition.drain().get().applications() : Set.of();
        if (!drained.equals(reportedDrained)) {
            reportedDrained = drained;
            // Use another thread, because announce() takes the two locks in the opposite order.
            hostLoad.execute(this::announce);
        }
    }

    /**
     * Announces the applications again after the address of this host has changed.
     *
     * @param address the new address, or null to let the load balancers use the connection's source address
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
     * Tells the load balancers that this process is leaving, and waits up to {@code limit} for the requests in flight
     * to finish.
     *
     * <p>The load balancers send new requests to other machines where possible. If an application runs only on this
     * machine, they keep using it for a while, in case this process is just restarting.
     */
    public void drain(Duration limit) {
        log.info("shutting down; waiting up to {} s for requests in flight to finish", limit.toSeconds());
        announceDeparture();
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
    public void announceDeparture() {
        stopWatching();
        publish(offered.goodbye());
    }

    /**
     * Announces the departure, and waits briefly for the load balancers' answers.
     *
     * @return false if an application has no other endpoint, so that its requests keep coming here
     */
    public boolean moveClients() {
        announceDeparture();
        conditions.leave();
        drains.await(status -> status.unanswered().isEmpty(), ANSWER_LIMIT);
        return drains.status().needed().isEmpty();
    }

    /**
     * Waits until no request is in flight. It also waits for WebSockets and other streams, unless their application has
     * no other endpoint. Waiting for those would only delay the restart.
     *
     * <p>Such an application keeps getting new requests, so the wait for it takes only half of the time. The other half
     * is left for the last requests.
     *
     * @return the number of those streams if nothing else is in flight, and otherwise 0
     */
    public int awaitMovedClients(Duration limit) {
        long start = System.nanoTime();
        if (!drains.await(DrainStatus::hasOnlyStreamsThatCannotMove, limit.dividedBy(2))) {
            drains.await(DrainStatus::hasOnlyNeededInFlight, limit.minusNanos(System.nanoTime() - start));
        }
        DrainStatus left = drains.status();
        return left.hasOnlyStreamsThatCannotMove()
                ? left.streams().values().stream().mapToInt(Integer::intValue).sum()
                : 0;
    }

    /** Returns whether the load balancers have reported that no requests are in flight. */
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
