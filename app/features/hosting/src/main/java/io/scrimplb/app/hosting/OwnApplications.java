package io.scrimplb.app.hosting;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.hosting.announce.Announcer;
import io.scrimplb.app.hosting.announce.HostedApplications;
import io.scrimplb.app.hosting.api.EditResources;
import io.scrimplb.app.hosting.catalogue.HostingProblem;
import io.scrimplb.app.hosting.containers.ContainerWatcher;
import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.hosting.edit.UndoRecords;
import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.platform.admin.Caller;
import io.scrimplb.app.platform.cluster.RefusalReports;
import io.scrimplb.app.platform.config.application.AnnouncementCodec;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.process.Version;
import io.scrimplb.app.roles.balancer.BalancerCore;
import io.scrimplb.app.roles.balancer.BalancerExtension;
import io.scrimplb.app.roles.balancer.ClusterMembership;
import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.control.ControlStatus;
import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.planner.ListenPort;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Lets a load balancer host applications on its own machine, as a backend does. Thread-safe.
 *
 * <p>The applications are announced twice. This load balancer's own registry gets their loopback addresses. The other
 * load balancers cannot use those addresses, so they get an ordinary backend announcement.
 */
final class OwnApplications implements Announcer.Audience, MembershipEvents, Feature, BalancerExtension {
    private static final String LOOPBACK = "127.0.0.1";

    private final ClusterMembership cluster;
    private final ControlLoop control;

    private final HostedApplications hosted;

    /** Logs the reason when a load balancer rejects one of this machine's applications. */
    private final RefusalReports refusals = new RefusalReports();

    private volatile Optional<UndoRecords> history = Optional.empty();
    private volatile boolean hadAny;
    private volatile boolean moving;
    private volatile int streamsThatCannotMove;

    OwnApplications(BalancerCore balancer) {
        this.cluster = balancer.cluster();
        this.control = balancer.control();

        this.hosted = new HostedApplications(
                balancer.config().loaded(),
                Role.LOAD_BALANCER,
                this,
                balancer.admin()::address,
                Optional.of(balancer.state().path()),
                Optional.of(balancer.files()),
                balancer.directories(),
                balancer.metrics());
        balancer.proxy().addLocalEndpoints(hosted.local());
    }

    HostedApplications hosted() {
        return hosted;
    }

    /** The history needs the store of the shared configuration, which exists only once the features are opened. */
    void setHistory(UndoRecords opened) {
        history = Optional.of(opened);
    }

    @Override
    public Optional<String> undoPath(String revision, Caller caller) {
        return history.filter(known -> known.isUndoable(revision, caller.ownsProcess()))
                .map(known -> EditResources.undoPath(revision));
    }

    @Override
    public void reloaded(LoadedConfig fresh) {
        hosted.reload(fresh);
    }

    @Override
    public void moved() {
        hosted.announcer().moved(null);
    }

    @Override
    public String label(String address) {
        return hosted.local().label(address);
    }

    @Override
    public Optional<ValueOrigin> origin(String application) {
        return hosted.announcer().origin(application);
    }

    @Override
    public boolean usesDefaultPort() {
        return hosted.announcer().announcement().applications().stream()
                .anyMatch(application -> application.listenPort() == null);
    }

    /** Peers that reach an application through this process's tunnels lose it when this process ends. */
    @Override
    public boolean moveClients() {
        moving = hosted.tunnels().count() > 0;
        return !moving || hosted.announcer().moveClients();
    }

    @Override
    public void awaitMovedClients(Duration limit) {
        streamsThatCannotMove = moving ? hosted.announcer().awaitMovedClients(limit) : 0;
    }

    /** Waits for tunnelled requests from other load balancers to finish, but not for streams that cannot move. */
    @Override
    public boolean drain(Duration limit) {
        return hosted.tunnels().drain(limit, streamsThatCannotMove);
    }

    @Override
    public void open(FeatureContext context) {
        context.addListener(this);
        // Without Docker, none of the classes for containers is loaded.
        context.addProblems(() -> hosted.containers().isEmpty() ? List.of() : problemsOfOwnContainer());
    }

    private List<Problem> problemsOfOwnContainer() {
        return hosted.containers()
                .flatMap(ContainerWatcher::ownContainer)
                .map(own -> unpublishedPorts(own.networking(), control.status()))
                .orElse(List.of());
    }

    /**
     * Reports the applications at whose ports the host refuses clients. A container that publishes no port for clients
     * is reached in another way, such as through a tunnel or at its own address in the LAN.
     */
    private static List<Problem> unpublishedPorts(Container.Networking own, ControlStatus status) {
        Predicate<ListenPort> isPublished =
                port -> !own.bindingsOf(port.number(), port.udp()).isEmpty();
        if (status.listeners().stream().map(ListenerStatus::port).noneMatch(isPublished)) {
            return List.of();
        }
        return status.registry().applications().stream()
                .flatMap(application -> application.routes().stream()
                        .map(ListenPort::of)
                        .distinct()
                        .filter(isPublished.negate())
                        .map(port -> HostingProblem.PORT_NOT_PUBLISHED.about(
                                application.name(),
                                arg("port", port),
                                arg("advice", Installation.portAdvice(port.number(), port.udp())))))
                .toList();
    }

    /**
     * Waits until the applications' listening addresses have been found. The registry needs them before the first
     * client connects.
     */
    @Override
    public void start() {
        hosted.announcer().awaitProbe();
        hosted.tunnels().connect();
    }

    @Override
    public Optional<Membership> membership() {
        return cluster.membership();
    }

    @Override
    public void announce(Announcement announcement, Announcement located) {
        Membership joined = cluster.joined();
        boolean none = announcement.applications().stream().allMatch(Application::isClosed);
        // This machine opens no tunnels while it has no applications to serve. Announce TunnelMode.OFF in that case, so
        // that the other load balancers do not wait for one.
        Announcement sent = none ? announcement.via(null, announcement.applications(), TunnelMode.OFF) : announcement;
        joined.announce(AnnouncementCodec.encode(sent.by(Version.current(), hosted.launcher())));
        hadAny = hadAny || !announcement.applications().isEmpty();
        // Update this load balancer's own routes too. Skip this during shutdown, because the remaining clients still
        // need the old routes.
        if (hadAny && !announcement.leaving()) {
            // This load balancer reaches its own applications over loopback, so announce that address to its registry.
            // Passing TunnelMode.AUTO marks the address as valid only on this machine.
            control.announcedOwn(
                    joined.view().self(),
                    located.via(LOOPBACK, located.applications(), TunnelMode.AUTO),
                    hosted.local().ports());
        }
    }

    @Override
    public void viewChanged(ClusterView view) {
        refusals.viewChanged(view);
    }

    @Override
    public void reported(Member loadBalancer, List<String> problems) {
        refusals.reported(loadBalancer, problems);
    }
}
