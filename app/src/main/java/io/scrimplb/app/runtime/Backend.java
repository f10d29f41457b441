package io.scrimplb.app.runtime;

import io.scrimplb.app.admin.AdminServer;
import io.scrimplb.app.admin.AdminSources;
import io.scrimplb.app.admin.Resource;
import io.scrimplb.app.api.DoctorResource;
import io.scrimplb.app.api.DrainResources;
import io.scrimplb.app.api.StatusJson;
import io.scrimplb.app.condition.ConditionReports;
import io.scrimplb.app.condition.DrainControl;
import io.scrimplb.app.condition.DrainStatus;
import io.scrimplb.app.condition.DrainTracker;
import io.scrimplb.app.condition.HostLoadReporter;
import io.scrimplb.app.config.ApplicationDirectoryWatcher;
import io.scrimplb.app.config.BackendConfig;
import io.scrimplb.app.config.LoadedConfig;
import io.scrimplb.app.doctor.BackendExam;
import io.scrimplb.app.doctor.SeedCheck;
import io.scrimplb.app.fleet.AdminStatus;
import io.scrimplb.app.health.ApplicationChecks;
import io.scrimplb.app.metrics.Metrics;
import io.scrimplb.app.registry.MemberEvent;
import io.scrimplb.app.registry.Problem;
import io.scrimplb.app.tunnel.OwnTunnels;
import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.seed.SeedProvider;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A running backend. It announces its applications, and watches the directory that describes them. Thread-safe. */
public final class Backend implements RunningRole {
    private static final Logger log = LoggerFactory.getLogger(Backend.class);

    private final LoadedConfig loaded;
    private final ApplicationProbe probe = new ApplicationProbe();
    private final Metrics metrics = new Metrics();
    private final BackendAnnouncement announcement;
    private final BackendStatus status;
    private final DrainTracker drains = new DrainTracker();
    private final ConditionReports conditions = new ConditionReports(this::tell);
    private final ApplicationChecks checks = new ApplicationChecks(conditions::ready);
    private @Nullable HostLoadReporter hostLoad;
    private @Nullable SeedProvider seeds;
    private volatile @Nullable AdminServer admin;
    private @Nullable ApplicationDirectoryWatcher directoryWatcher;
    private volatile @Nullable AddressWatcher addressWatcher;
    private volatile @Nullable Membership membership;
    private volatile Optional<OwnTunnels> tunnels = Optional.empty();
    private volatile boolean started;
    private volatile boolean leaving;

    private Backend(LoadedConfig loaded) {
        this.loaded = loaded;
        this.announcement = new BackendAnnouncement(
                loaded.config().backend().applications(),
                loaded.config()
                        .cluster()
                        .advertiseAddress()
                        .map(InetAddress::getHostAddress)
                        .orElse(null),
                loaded.config().backend().tunnel());
        this.status = new BackendStatus(
                announcement,
                loaded.config().cluster().secured(),
                ClusterSetup.claims(loaded.config().cluster()));
    }

    /**
     * Starts a backend. It joins the cluster in the background, however long that takes. On failure nothing is left
     * running.
     */
    public static Backend start(LoadedConfig loaded) throws StartException {
        Backend made = new Backend(loaded);
        try {
            made.start();
            return made;
        } catch (StartException | RuntimeException | Error e) {
            // An Error too: a process that is half started would neither serve nor end.
            made.close();
            throw e;
        }
    }

    private void start() throws StartException {
        LocalhostSeeds provider =
                new LocalhostSeeds(ClusterSetup.seedProvider(loaded.config().seedSource()));
        seeds = provider;
        BackendConfig config = loaded.config().backend();
        if (config.applicationConfigDir().isPresent()) {
            directoryWatcher = ApplicationDirectoryWatcher.start(
                    config.applicationConfigDir().get(),
                    reading -> announcement.read(reading).ifPresent(this::announce));
        }
        // Joins in the background while the start goes on.
        Membership joining = ClusterSetup.join(
                loaded.config().cluster(),
                Role.BACKEND,
                ClusterAddress.of(loaded, Role.BACKEND),
                provider,
                new Events());
        if (config.tunnel() != TunnelMode.OFF) {
            tunnels = joining.tunnels()
                    .map(port ->
                            new OwnTunnels(port, loaded.config().cluster().advertiseAddress(), this::adminAddress));
            metrics.tunnels(() -> tunnels.map(OwnTunnels::count).orElse(0));
        }
        membership = joining;
        announce(announcement.current());
        // Behind a tunnel, nobody needs this host's address.
        ClusterAddress.search(loaded.config())
                .filter(search -> config.tunnel() != TunnelMode.ON)
                .ifPresent(search -> {
                    InetAddress first = joining.view().self().address().getAddress();
                    boolean elsewhere = !first.isLoopbackAddress() || provider.hasOtherHosts();
                    addressWatcher = AddressWatcher.start(
                            AdvertisedAddress.ofThisHost(first, search),
                            () -> elsewhere || ClusterAddress.seesOtherHosts(joining.view()),
                            this::moved);
                });
        metrics.membership(joining::stats);
        metrics.members(role -> BackendStatus.count(membership, role));
        admin = AdminAddress.start(
                loaded.config(),
                Role.BACKEND,
                new AdminSources(
                        this::notReady, metrics::scrape, StatusJson.of(this::adminStatus), resources(provider)));
        // After the admin address, which a tunnel has to know in order to refuse it.
        started = true;
        followLoadBalancers();
        hostLoad = HostLoadReporter.start(conditions);
        if (announcement.current().applications().isEmpty()) {
            log.warn("nothing to announce yet: name an application with --app NAME=PORT, in \"applications\", or in a"
                    + " file of application-config-dir");
        }
    }

    /** One at a time, so that an older view cannot follow a newer one. */
    private synchronized void followLoadBalancers() {
        Membership joined = membership;
        if (started && joined != null) {
            tunnels.ifPresent(own -> own.viewChanged(joined.view()));
        }
    }

    /** An announcement with the address at which this process finds the applications. */
    private Announcement fromHere(Announcement offered) {
        return tunnels.map(own -> own.fromHere(offered)).orElse(offered);
    }

    private List<Resource> resources(SeedProvider provider) {
        List<Resource> all = new ArrayList<>(DrainResources.of(Optional.of(new DrainControl(conditions, drains))));
        all.add(DoctorResource.of("backend", BackendExam.of(this::examFacts, seedCheck(provider))));
        return all;
    }

    private AdminStatus adminStatus() {
        List<Problem> problems = new ArrayList<>(conditions.problem().stream().toList());
        tunnels.ifPresent(own -> problems.addAll(own.problems()));
        return status.adminStatus(membership, addressWatcher, problems);
    }

    private BackendExam.Facts examFacts() {
        Membership joined = membership;
        if (joined == null) {
            throw new IllegalStateException("the backend is starting");
        }
        return new BackendExam.Facts(
                joined.view(), fromHere(announcement.current()), adminStatus().problems());
    }

    private SeedCheck seedCheck(SeedProvider provider) {
        return new SeedCheck(
                provider, Optional::empty, loaded.config().loadBalancer().pushPeriod(), Clock.systemUTC());
    }

    private void announce(Announcement next) {
        Membership joined = membership;
        if (joined != null) {
            InetAddress own = joined.view().self().address().getAddress();
            tunnels.ifPresent(through -> through.announced(next, own));
            joined.announce(next);
            conditions.announced(
                    next.applications().stream().map(Application::name).toList());
            probe.check(fromHere(next), own);
            checks.follow(fromHere(next), own);
            log.info(
                    "offers {}",
                    next.applications().stream().map(Application::name).collect(Collectors.joining(", ", "[", "]")));
        }
    }

    private void tell(BackendCondition condition) {
        drains.asked(condition.drain());
        Membership joined = membership;
        if (joined != null) {
            joined.condition(condition);
        }
    }

    /**
     * This host has another address. The member keeps its place in the cluster, because it connects to the load
     * balancers by itself. Only its applications get a new address.
     */
    private void moved(InetAddress address) {
        if (leaving) {
            return;
        }
        announce(announcement.move(ClusterAddress.announced(loaded.config().cluster(), address)));
    }

    /** Applications in the configuration file need a restart; those in the directory are reloaded automatically. */
    @Override
    public void reload() {
        log.info("changes in application-config-dir take effect by themselves; other changes need a restart");
    }

    /**
     * Tells the load balancers that it leaves, so that they use other endpoints, and waits until nothing is in flight to
     * its applications, which may be stopped next. If there are no other endpoints, the load balancers still send
     * requests to its applications for the time of a restart.
     */
    @Override
    public boolean drain() {
        leaving = true;
        stopWatching();
        Membership joined = membership;
        if (joined == null) {
            return true;
        }
        Duration limit = loaded.config().backend().drain();
        log.info("leaving; waits for requests in flight to its applications, at most {} s", limit.toSeconds());
        joined.announce(announcement.goodbye());
        conditions.leave();
        DrainStatus left = awaitDrained(limit);
        tunnels.ifPresent(OwnTunnels::drain);
        joined.close();
        return left.inFlight().isEmpty();
    }

    private DrainStatus awaitDrained(Duration limit) {
        try {
            DrainStatus left = drains.awaitLeave(limit);
            if (!left.inFlight().isEmpty()) {
                log.warn("leaving while requests or sessions are in flight: {}", new TreeMap<>(left.inFlight()));
            }
            return left;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return drains.status();
        }
    }

    private void stopWatching() {
        ApplicationDirectoryWatcher directory = directoryWatcher;
        if (directory != null) {
            directory.close();
        }
        AddressWatcher address = addressWatcher;
        if (address != null) {
            address.close();
        }
        HostLoadReporter load = hostLoad;
        if (load != null) {
            load.close();
        }
    }

    @Override
    public void close() {
        leaving = true;
        stopWatching();
        probe.close();
        checks.close();
        tunnels.ifPresent(OwnTunnels::close);
        Membership joined = membership;
        if (joined != null) {
            joined.close();
        }
        SeedProvider provider = seeds;
        if (provider != null) {
            provider.close();
        }
        AdminServer server = admin;
        if (server != null) {
            server.close();
        }
        metrics.close();
    }

    @Override
    public Map<String, Executor> threads() {
        Map<String, Executor> threads = ClusterSetup.threads(membership);
        if (admin != null) {
            threads.put("the admin address", admin.thread());
        }
        tunnels.ifPresent(own -> threads.put("the tunnels", own.thread()));
        return threads;
    }

    /** The bound admin address; empty if it is off. */
    public Optional<InetSocketAddress> adminAddress() {
        return Optional.ofNullable(admin).map(AdminServer::address);
    }

    private List<String> notReady() {
        Membership joined = membership;
        if (leaving) {
            return List.of("leaving");
        }
        boolean balanced = joined != null
                && joined.view().members().stream().anyMatch(member -> member.role() == Role.LOAD_BALANCER);
        if (!balanced) {
            return List.of("no load balancer found");
        }
        boolean needsTunnel = loaded.config().backend().tunnel() == TunnelMode.ON;
        return needsTunnel && tunnels.map(OwnTunnels::count).orElse(0) == 0 ? List.of("no tunnel is open") : List.of();
    }

    private final class Events implements MembershipEvents {
        private @Nullable ClusterView before;

        @Override
        public void viewChanged(ClusterView view) {
            ClusterView last = before;
            before = view;
            status.viewChanged(view);
            drains.viewChanged(view);
            followLoadBalancers();
            AddressWatcher address = addressWatcher;
            if (address != null) {
                address.checkSoon();
            }
            for (Member member : view.members()) {
                if (last == null || last.member(member.id()).isEmpty()) {
                    metrics.memberChanged(member.role(), MemberEvent.JOIN);
                }
            }
            for (Member member : last == null ? List.<Member>of() : last.members()) {
                if (view.member(member.id()).isEmpty()) {
                    metrics.memberChanged(member.role(), MemberEvent.LEAVE);
                }
            }
        }

        @Override
        public void announced(Member member, Announcement announcement, MemberFacts facts) {
            // Only load balancers need the applications of others.
        }

        @Override
        public void reported(Member loadBalancer, List<String> problems) {
            status.refusals().reported(loadBalancer, problems);
        }

        @Override
        public void progressed(Member loadBalancer, DrainProgress progress) {
            drains.progressed(loadBalancer, progress);
        }

        @Override
        public void troubled(String message) {
            status.troubled(message);
        }

        @Override
        public void notFound(String message) {
            status.notFound(message);
        }
    }
}
