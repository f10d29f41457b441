package io.scrimplb.app.fleet.tree;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.fleet.catalogue.FleetProblem;
import io.scrimplb.app.fleet.config.ParentsConfig;
import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.platform.cluster.AddressWatcher;
import io.scrimplb.app.platform.cluster.ClusterAddress;
import io.scrimplb.app.platform.cluster.ClusterIdentity;
import io.scrimplb.app.platform.cluster.ClusterProblems;
import io.scrimplb.app.platform.cluster.ClusterSetup;
import io.scrimplb.app.platform.cluster.CredentialRenewal;
import io.scrimplb.app.platform.cluster.KnownSeeds;
import io.scrimplb.app.platform.cluster.RefusalReports;
import io.scrimplb.app.platform.config.application.AnnouncementCodec;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.process.LateAddresses;
import io.scrimplb.app.platform.process.Problems;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.routing.condition.ConditionReports;
import io.scrimplb.app.routing.condition.DrainStatus;
import io.scrimplb.app.routing.condition.DrainTracker;
import io.scrimplb.app.routing.planner.ExportedUpstream;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.app.routing.tunnel.OutboundTunnels;
import io.scrimplb.membership.ClusterProblem;
import io.scrimplb.membership.ClusterSockets;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Placement;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.spec.CertificateSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.SpecProblem;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects this load balancer to its <em>parents</em>, the load balancers one level up in a tree. It joins their
 * cluster as if it were a backend, announces its applications, and opens ports to which they forward requests.
 * Thread-safe.
 */
public final class Parents implements Feature {

    /**
     * Minimum interval between checks of whether the announcement needs updating. The actual interval is random, up to
     * twice this value.
     *
     * <p>The randomness matters if two load balancers are configured as each other's parents. With equal intervals,
     * they could react to each other's announcements in lockstep and never settle.
     */
    private static final int POLL_MILLIS = 100;

    /** How long to wait for the parent load balancers to react to a takeover or a shutdown. */
    private static final Duration ANSWERS = Duration.ofSeconds(2);

    /**
     * Maximum number of attempts to open the ports for the parent load balancers. If a chosen port is already in use,
     * the next attempt picks another.
     */
    private static final int BIND_TRIES = 10;

    private final ParentsConfig config;
    private final Path state;
    private final ProxyEngine proxy;
    private final Registry registry;
    private final Supplier<CertificateSpec> fallback;
    private final SavedState file;
    private final Optional<SavedState> seedsFile;
    private final Supplier<Membership> own;
    private final InetAddress listenAddress;
    private final ParentProblems problems = new ParentProblems();
    private final DrainTracker drains = new DrainTracker();
    private final Worker worker = Worker.named("parents");
    private @Nullable LateAddresses lateAddresses;

    /**
     * The local ports on which this load balancer accepts traffic from its parent load balancers. Used only on the
     * control thread. Null before {@link #start}.
     */
    private volatile @Nullable ParentPorts ports;

    private volatile ProxySpec inForce = ProxySpec.empty();

    /**
     * The applications and ports to announce to the parents, or null until the proxy first opens its ports.
     */
    private volatile @Nullable Served served;

    private volatile @Nullable Membership membership;
    private volatile @Nullable AddressWatcher addressWatcher;
    private volatile Optional<OutboundTunnels> tunnels = Optional.empty();

    /** Counts the parents that have yet to answer {@link #takeOver}. */
    private volatile CountDownLatch applied = new CountDownLatch(0);

    /**
     * Guards the addresses of the parent load balancers. A separate lock keeps cluster threads from blocking while an
     * announcement is being built.
     */
    private final Object admission = new Object();

    private ParentAddresses addresses = new ParentAddresses(Set.of());
    private volatile Set<InetAddress> admitted = Set.of();

    // Guarded by this.
    private SavedBranch saved = SavedBranch.NOTHING;
    private @Nullable Inputs announced;
    private Announcement current = Announcement.NONE;
    private boolean ended;
    private volatile @Nullable CredentialRenewal renewal;

    /**
     * The address that parent load balancers should connect to. If null, they use the address with which this load
     * balancer joined their cluster.
     */
    private @Nullable String address;

    /**
     * A snapshot of what this load balancer serves, from which the announcement to its parents is built.
     */
    private record Served(
            List<ExportedUpstream> applications, Map<ParentPorts.Key, Integer> ports, List<Application> closed) {}

    /** The inputs from which an announcement is computed. */
    private record Inputs(
            Member self, Served served, Map<BranchAnnouncement.EndpointName, BranchAnnouncement.Fitness> unfit) {}

    /**
     * @param registry accessed only on the control thread
     * @param state the directory that stores the credential for joining the parent cluster
     * @param own supplies this load balancer's membership in its local cluster
     * @param listenAddress the address of the ports for the parents, unless {@code parents.bind-address} is set
     */
    public Parents(
            ParentsConfig config,
            ProxyEngine proxy,
            Registry registry,
            Supplier<CertificateSpec> fallback,
            SavedStates files,
            Path state,
            Supplier<Membership> own,
            InetAddress listenAddress) {
        this.config = config;
        this.proxy = proxy;
        this.registry = registry;
        this.fallback = fallback;
        this.seedsFile = Optional.of(files.file("parent-seeds.txt", KnownSeeds.IF_UNSAVED));
        this.file = files.file("parents.txt", "after a restart, the ports that the parents connect to may change");
        this.state = state;
        this.own = own;
        this.listenAddress = listenAddress;
    }

    @Override
    public void open(FeatureContext context) {
        context.addProblems(this::problems);
        lateAddresses = context.lateAddresses();
    }

    /**
     * Joins the cluster of the parent load balancers in the background. Must be called before the first call to {@code
     * apply}.
     */
    @Override
    public void start() throws StartException {
        SavedBranch before = file.read(text -> SavedBranch.parse(text, mark())).orElse(SavedBranch.NOTHING);
        boolean onlyTunnels = config.tunnel() == TunnelMode.ON;
        InetAddress at = onlyTunnels
                ? InetAddress.getLoopbackAddress()
                : config.cluster().bindAddress().orElse(listenAddress);
        ports = new ParentPorts(config.ports(), at, before.ports());
        synchronized (this) {
            saved = before;
            address = config.cluster()
                    .advertiseAddress()
                    .map(InetAddress::getHostAddress)
                    .orElse(null);
        }
        synchronized (admission) {
            addresses = new ParentAddresses(before.parents());
            admit(before.parents());
        }
        KnownSeeds provider = new KnownSeeds(ClusterSetup.seedProvider(config.seedSource()), List::of, seedsFile);
        String resolver = config.seedSource().resolver();
        ClusterIdentity identity = ClusterIdentity.of(config.cluster(), Role.BACKEND, Optional.of(state));
        ClusterSetup.Started started = ClusterSetup.join(
                identity,
                Role.BACKEND,
                resolver,
                UnaryOperator.identity(),
                provider,
                new Events(),
                Objects.requireNonNull(lateAddresses),
                ClusterSockets.nio());
        Membership joined = started.membership();
        membership = joined;
        renewal = CredentialRenewal.ofBackend(identity);
        renewal.start(joined);
        if (config.tunnel() != TunnelMode.OFF) {
            tunnels = joined.tunnels()
                    .map(port ->
                            new OutboundTunnels(port, proxy.tunnels().socketApi(), proxy::fromParent, Optional::empty));
            connectTunnels();
        }
        var unused = started.bound()
                .thenRun(() -> ClusterAddress.search(config.cluster(), resolver, Role.BACKEND)
                        .filter(search -> !onlyTunnels)
                        .ifPresent(search ->
                                addressWatcher = AddressWatcher.start(joined, provider, search, this::moved)));
        worker.repeat(
                pause(), Parents::pause, () -> announceChanges(own.get().view().self(), joined));
    }

    /** Passes the parent cluster's current member list to the tunnels. The lock keeps concurrent updates in order. */
    private void connectTunnels() {
        synchronized (admission) {
            tunnels.ifPresent(
                    own -> own.viewChanged(Objects.requireNonNull(membership).view()));
        }
    }

    private synchronized void moved(InetAddress next) {
        address = ClusterAddress.announced(config.cluster(), next);
        announced = null;
    }

    /**
     * Configures the proxy with {@code spec}, plus the listeners to which parent load balancers connect. Must be called
     * on the control thread.
     */
    public List<SpecProblem> apply(ProxySpec spec) {
        ParentPorts table = Objects.requireNonNull(ports, "not joined");
        List<ExportedUpstream> applications = registry.plan().served();
        // Ask first, because the refusal may end on another thread. The spec is then applied again.
        boolean opensPorts = !proxy.isRefusingClients();
        List<SpecProblem> found;
        int tries = 0;
        do {
            found = proxy.apply(table.extend(spec, applications, fallback, Instant.now()));
        } while (table.giveUpBusy(found, Instant.now()) && ++tries < BIND_TRIES);
        inForce = spec;
        if (opensPorts) {
            served = new Served(applications, table.ports(), registry.plan().closed());
        }
        return found;
    }

    /**
     * Updates what we announce to the parent load balancers. Call this on the control thread whenever the backends
     * change, even if our own routes stay the same.
     */
    public void follow() {
        Served before = served;
        if (before != null
                && !(registry.plan().served().equals(before.applications())
                        && registry.plan().closed().equals(before.closed()))) {
            apply(inForce);
        }
    }

    private static Duration pause() {
        return Duration.ofMillis(POLL_MILLIS + ThreadLocalRandom.current().nextInt(POLL_MILLIS));
    }

    /** Returns whether this load balancer has joined the cluster of its parents, and sees one of them. */
    public boolean isConnected() {
        Membership joined = membership;
        return joined != null && !joined.view().loadBalancers().isEmpty();
    }

    /**
     * Announces the applications at once, and waits until the parents use them. Call this when taking over from another
     * process, before that one closes its tunnels.
     */
    public void takeOver() {
        Membership joined = Objects.requireNonNull(membership, "not joined");
        announceChanges(own.get().view().self(), joined);
        List<Member> parents = joined.view().loadBalancers();
        var unanswered = new CountDownLatch(parents.size());
        applied = unanswered;
        parents.forEach(parent -> joined.inquire(parent.id(), new Inquiry(1, Inquiry.Question.APPLIED, "", "")));
        try {
            var unused = unanswered.await(ANSWERS.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Announces nothing until the proxy accepts clients. The first announcement replaces that of the previous process,
     * and until then the plan may be incomplete, or this process may fail to take over.
     */
    private synchronized void announceChanges(Member self, Membership parents) {
        Served now = served;
        if (ended || now == null || !proxy.isAccepting()) {
            return;
        }
        // Allow connections from the parents' addresses before announcing applications, so that their first requests
        // are not refused.
        updateAddresses(parents.view());
        Inputs inputs =
                new Inputs(self, now, BranchAnnouncement.unfit(proxy.traffic().conditions()));
        save(new SavedBranch(admitted, inputs.served().ports()));
        if (inputs.equals(announced)) {
            return;
        }
        BranchAnnouncement next = BranchAnnouncement.of(
                self, inputs.served().applications(), inputs.served().ports(), inputs.unfit());
        problems.setLeftOut(next.problems());
        List<Application> all = new ArrayList<>(next.applications());
        all.addAll(BranchAnnouncement.closed(self, now.closed()));
        if (announced == null || !all.equals(current.applications())) {
            current = new Announcement(current.revision() + 1, address, all, false, config.tunnel());
            parents.announce(AnnouncementCodec.encode(current));
        }
        announced = inputs;
    }

    private void updateAddresses(ClusterView view) {
        synchronized (admission) {
            addresses.update(
                    view,
                    parent -> Optional.ofNullable(membership).flatMap(joined -> joined.seedAddress(parent)),
                    Instant.now());
            Set<InetAddress> next = addresses.addresses();
            if (!next.equals(admitted)) {
                admit(next);
            }
        }
    }

    private void admit(Set<InetAddress> parents) {
        admitted = parents;
        proxy.admitParents(ParentAddresses.admitted(parents, config.sourceAddresses(), config.tunnel()));
    }

    /**
     * Returns an identifier for the cluster of the parent load balancers. It is written to the state file, so that
     * state saved for another cluster can be recognized. It reveals no secret.
     */
    private String mark() {
        return ClusterSetup.mark(config.cluster()).text() + " "
                + config.seedSource().provider() + " "
                + config.seedSource().providerConfig().toString().hashCode() % 1_000;
    }

    private void save(SavedBranch next) {
        if (!next.equals(saved)) {
            saved = next;
            var unused = file.save(() -> next.text(mark()));
        }
    }

    /** Returns the problems that the operator must fix. */
    private List<Problem> problems() {
        List<Problem> all = problems.list();
        Optional.ofNullable(addressWatcher).flatMap(AddressWatcher::problem).ifPresent(all::add);
        tunnels.ifPresent(own -> all.addAll(own.problems()));
        return all;
    }

    /**
     * Tells the parents that this load balancer is stopping, so that they prefer other children, and waits briefly for
     * their answers. Only the first call does so.
     *
     * @return whether a parent has no other endpoint for one of the applications, and so keeps sending requests here
     */
    public boolean announceDeparture() {
        Membership joined = membership;
        if (joined != null && sayGoodbye(joined)) {
            new ConditionReports(condition -> {
                        drains.setRequest(condition.drain());
                        joined.reportCondition(condition);
                    })
                    .leave();
            drains.await(status -> status.unanswered().isEmpty(), ANSWERS);
        }
        return !drains.status().needed().isEmpty();
    }

    /** Returns false if the announcements had already ended. */
    private synchronized boolean sayGoodbye(Membership joined) {
        if (ended) {
            return false;
        }
        ended = true;
        joined.announce(AnnouncementCodec.encode(new Announcement(
                current.revision() + 1, current.advertiseAddress(), current.applications(), true, config.tunnel())));
        return true;
    }

    /** Waits until the parents have no request or session here for the applications that they now send elsewhere. */
    public void awaitMovedClients(Duration limit) {
        drains.await(DrainStatus::hasOnlyNeededInFlight, limit);
    }

    /** Leaves the parent cluster gracefully. The tunnels stay open, so that requests in flight can finish. */
    @Override
    public void leave() {
        var unused = announceDeparture();
        awaitMovedClients(ANSWERS);
        release();
    }

    /**
     * Leaves the cluster of the parent load balancers. The ports and tunnels through which they send requests stay
     * open, so that requests in flight can finish. Idempotent.
     */
    @Override
    public void release() {
        synchronized (this) {
            ended = true;
        }
        worker.close();
        Optional.ofNullable(renewal).ifPresent(CredentialRenewal::close);
        Optional.ofNullable(addressWatcher).ifPresent(AddressWatcher::close);
        Optional.ofNullable(membership).ifPresent(Membership::close);
    }

    @Override
    public void close() {
        release();
        // Drain first, because the end of a response may still be in transit.
        tunnels.ifPresent(OutboundTunnels::drain);
        tunnels.ifPresent(OutboundTunnels::close);
    }

    private final class Events implements MembershipEvents {

        @Override
        public void viewChanged(ClusterView view) {
            updateAddresses(view);
            connectTunnels();
            drains.viewChanged(view);
            problems.viewChanged(view);
            Optional.ofNullable(addressWatcher).ifPresent(AddressWatcher::checkSoon);
        }

        @Override
        public void reported(Member parent, List<String> lines) {
            problems.reported(parent, lines);
        }

        @Override
        public void progressed(Member parent, DrainProgress progress) {
            drains.progressed(parent, progress);
        }

        @Override
        public void placed(Placement placement) {
            applied.countDown();
        }

        @Override
        public void problemFound(ClusterProblem problem) {
            problems.problemFound(problem);
        }

        @Override
        public void notFound(ClusterProblem problem) {
            problems.reportNotFound(problem);
        }
    }

    /** Collects the problems that prevent the parents from serving this load balancer's applications. Thread-safe. */
    private static final class ParentProblems {

        private static final Logger log = LoggerFactory.getLogger(ParentProblems.class);

        /**
         * Maximum number of problems of the kind "application could not be announced to the parents". The limit keeps a
         * backend from flooding the status output.
         */
        private static final int MAX_LEFT_OUT = 20;

        private final RefusalReports refusals = new RefusalReports();
        private final Problems leftOut = new Problems();
        private final Problems fromCluster = new Problems();
        private Optional<Problem> missing = Optional.of(noParent());

        private static Problem noParent() {
            return FleetProblem.PARENT_NOT_FOUND.of().withSince(Instant.now());
        }

        synchronized void viewChanged(ClusterView view) {
            refusals.viewChanged(view);
            boolean found = !view.loadBalancers().isEmpty();
            missing = found ? Optional.empty() : missing.or(() -> Optional.of(noParent()));
        }

        /**
         * Records which parts of our announcement a parent load balancer has rejected. Replaces that parent's previous
         * report.
         */
        void reported(Member parent, List<String> lines) {
            refusals.reported(parent, lines);
        }

        /**
         * Records why some applications could not be announced to the parent load balancers. Replaces the previous list,
         * and logs the problems that are new.
         */
        synchronized void setLeftOut(List<Problem> problems) {
            leftOut.set(problems.stream().distinct().limit(MAX_LEFT_OUT).toList())
                    .begun()
                    .forEach(problem -> log.warn("{}", problem.sentence()));
        }

        synchronized void problemFound(ClusterProblem problem) {
            fromCluster.report(
                    ClusterProblems.toProblem(problem).withSubject(new Subject("cluster", "of the parents")));
        }

        /** Records why no parent can be found. */
        synchronized void reportNotFound(ClusterProblem problem) {
            missing = missing.map(known -> known.withCauses(List.of(ClusterProblems.toProblem(problem))));
        }

        synchronized List<Problem> list() {
            List<Problem> all = new ArrayList<>(leftOut.get());
            missing.ifPresent(all::add);
            all.addAll(fromCluster.recent(Instant.now()));
            refusals.problems()
                    .forEach(refused -> all.add(FleetProblem.PARENT_REFUSES
                            .of(arg("parent", refused.subject().name()))
                            .withCause(refused)
                            .withSince(refused.since())));
            return all;
        }
    }
}
