package io.scrimplb.app.runtime;

import io.scrimplb.app.condition.ConditionReports;
import io.scrimplb.app.condition.DrainTracker;
import io.scrimplb.app.config.ParentsConfig;
import io.scrimplb.app.federation.BranchAnnouncement;
import io.scrimplb.app.federation.ParentAddresses;
import io.scrimplb.app.federation.ParentPorts;
import io.scrimplb.app.federation.SavedBranch;
import io.scrimplb.app.registry.Problem;
import io.scrimplb.app.registry.Registry;
import io.scrimplb.app.registry.ServedApplication;
import io.scrimplb.app.state.StateDirectory;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.ProxyServer;
import io.scrimplb.proxy.spec.CertificateSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.SpecProblem;
import io.scrimplb.proxy.transport.TrustedNetworks;
import io.scrimplb.seed.IoErrorText;
import io.scrimplb.seed.SeedProvider;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A load balancer's part in the cluster of its parents, where it is a backend. Opens the ports for them, and announces what is
 * served there. Thread-safe.
 */
final class Parents implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(Parents.class);

    private static final String FILE = "parents.txt";

    /**
     * Least time between two looks at the endpoints, ms; up to twice as long by chance. Else two load balancers that are each other's
     * parents could accept and refuse each other in step for ever.
     */
    private static final int LOOK_MILLIS = 100;

    /** Time for the parents to choose other children before this one drains. */
    private static final Duration GOODBYE = Duration.ofSeconds(2);

    /** Tries to find free ports for one spec. */
    private static final int BIND_TRIES = 10;

    private final ParentsConfig config;
    private final ProxyServer proxy;
    private final Registry registry;
    private final Supplier<CertificateSpec> fallback;
    private final StateDirectory state;
    private final ParentProblems problems = new ParentProblems();
    private final DrainTracker drains = new DrainTracker();
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread made = new Thread(task, "scrimp-parents");
        made.setDaemon(true);
        return made;
    });

    /** Only for the control thread. Null before {@link #join}. */
    private volatile @Nullable ParentPorts ports;

    private volatile ProxySpec inForce = ProxySpec.empty();

    /** Null before the first spec. To announce nothing then would take back what an earlier run has announced. */
    private volatile @Nullable Served served;

    private volatile @Nullable SeedProvider seeds;
    private volatile @Nullable Membership membership;
    private volatile @Nullable AddressWatcher addressWatcher;

    /** Guards the addresses. Not this, because a thread of the membership must not wait for the disk. */
    private final Object admission = new Object();

    private ParentAddresses addresses = new ParentAddresses(Set.of());
    private volatile Set<InetAddress> admitted = Set.of();

    // Guarded by this.
    private SavedBranch saved = SavedBranch.NOTHING;
    private @Nullable Inputs announced;
    private Announcement current = Announcement.NONE;
    private boolean ended;

    /** Where the parents reach this load balancer; null for its address in their cluster. */
    private @Nullable String address;

    private record Served(List<ServedApplication> applications, Map<ParentPorts.Key, Integer> ports) {}

    /** All that an announcement depends on. */
    private record Inputs(
            Member self, Served served, Map<BranchAnnouncement.EndpointName, BranchAnnouncement.Fitness> unfit) {}

    /** @param registry is used only in calls from the control thread */
    Parents(
            ParentsConfig config,
            ProxyServer proxy,
            Registry registry,
            Supplier<CertificateSpec> fallback,
            StateDirectory state) {
        this.config = config;
        this.proxy = proxy;
        this.registry = registry;
        this.fallback = fallback;
        this.state = state;
    }

    /**
     * Joins the parents' cluster in the background. Call it before the first spec.
     *
     * @param own the membership in this load balancer's own cluster
     * @param listenAddress of the listeners for clients
     */
    void join(Membership own, InetAddress listenAddress) throws StartException {
        SavedBranch before = read();
        ports = new ParentPorts(config.ports(), config.cluster().bindAddress().orElse(listenAddress), before.ports());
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
        LocalhostSeeds provider = new LocalhostSeeds(ClusterSetup.seedProvider(config.seedSource()));
        seeds = provider;
        ClusterAddress place =
                ClusterAddress.of(config.cluster(), config.seedSource().resolver(), Role.BACKEND);
        Membership joined = ClusterSetup.join(config.cluster(), Role.BACKEND, place, provider, new Events());
        membership = joined;
        followAddress(joined, provider);
        lookLater(own, joined);
    }

    private void followAddress(Membership parents, LocalhostSeeds provider) {
        ClusterAddress.search(config.cluster(), config.seedSource().resolver()).ifPresent(search -> {
            InetAddress first = parents.view().self().address().getAddress();
            boolean elsewhere = !first.isLoopbackAddress() || provider.hasOtherHosts();
            addressWatcher = AddressWatcher.start(
                    AdvertisedAddress.ofThisHost(first, search),
                    () -> elsewhere || ClusterAddress.seesOtherHosts(parents.view()),
                    this::moved);
        });
    }

    private synchronized void moved(InetAddress next) {
        address = ClusterAddress.announced(config.cluster(), next);
        announced = null;
    }

    /** Applies a spec with the ports for the parents. On the control thread. */
    List<SpecProblem> apply(ProxySpec spec) {
        ParentPorts table = Objects.requireNonNull(ports, "not joined");
        List<ServedApplication> applications = registry.served();
        List<SpecProblem> found;
        int tries = 0;
        do {
            found = proxy.apply(table.extend(spec, applications, fallback, Instant.now()));
        } while (table.giveUpBusy(found, Instant.now()) && ++tries < BIND_TRIES);
        inForce = spec;
        served = new Served(applications, table.ports());
        return found;
    }

    /** Takes changes that leave the spec as it is, such as another path. On the control thread. */
    void follow() {
        Served before = served;
        if (before != null && !registry.served().equals(before.applications())) {
            apply(inForce);
        }
    }

    private void lookLater(Membership own, Membership parents) {
        Runnable look = () -> {
            try {
                look(own.view().self(), parents);
            } catch (RuntimeException | OutOfMemoryError e) {
                // The next look may succeed. Without one, the parents would never hear of a change again.
                log.warn("cannot tell the parents what is served here: {}", e.toString());
            }
            lookLater(own, parents);
        };
        try {
            Future<?> unused = thread.schedule(
                    look, LOOK_MILLIS + ThreadLocalRandom.current().nextInt(LOOK_MILLIS), TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException closed) {
            log.trace("the load balancer stops");
        }
    }

    private synchronized void look(Member self, Membership parents) {
        Served now = served;
        if (ended || now == null) {
            return;
        }
        // Before the announcement, so that its first request is let in.
        see(parents.view());
        Inputs inputs =
                new Inputs(self, now, BranchAnnouncement.unfit(proxy.traffic().conditions()));
        save(new SavedBranch(admitted, inputs.served().ports()));
        if (inputs.equals(announced)) {
            return;
        }
        BranchAnnouncement next = BranchAnnouncement.of(
                self, inputs.served().applications(), inputs.served().ports(), inputs.unfit());
        problems.leftOut(next.problems());
        if (announced == null || !next.applications().equals(current.applications())) {
            current = new Announcement(current.revision() + 1, address, next.applications());
            parents.announce(current);
        }
        announced = inputs;
    }

    private void see(ClusterView view) {
        synchronized (admission) {
            addresses.see(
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
        proxy.admitParents(TrustedNetworks.parse(Stream.concat(
                        parents.stream().map(InetAddress::getHostAddress),
                        config.sourceAddresses().stream().map(AddressRange::toString))
                .toList()));
    }

    /** Identifies the parents, without a secret. */
    private String mark() {
        return ClusterSetup.mark(config.cluster()) + " " + config.seedSource().provider() + " "
                + config.seedSource().providerConfig().toString().hashCode() % 1_000;
    }

    private SavedBranch read() {
        try {
            return state.read(FILE).map(text -> SavedBranch.parse(text, mark())).orElse(SavedBranch.NOTHING);
        } catch (IOException e) {
            log.debug("{} is not used: {}", FILE, IoErrorText.text(e));
            return SavedBranch.NOTHING;
        }
    }

    private void save(SavedBranch next) {
        if (!next.equals(saved)) {
            saved = next;
            try {
                state.write(FILE, next.text(mark()));
            } catch (IOException e) {
                // The start has logged that the directory cannot be used.
                log.debug("{} is not written: {}", FILE, IoErrorText.text(e));
            }
        }
    }

    /** What a person has to fix. */
    List<Problem> problems() {
        List<Problem> all = problems.list();
        Optional.ofNullable(addressWatcher).flatMap(AddressWatcher::problem).ifPresent(all::add);
        return all;
    }

    /** Tells the parents that this load balancer stops, waits until they send their requests elsewhere, and leaves. */
    void leave() {
        Membership joined = membership;
        if (joined == null) {
            return;
        }
        synchronized (this) {
            ended = true;
            joined.announce(
                    new Announcement(current.revision() + 1, current.advertiseAddress(), current.applications(), true));
        }
        new ConditionReports(condition -> {
                    drains.asked(condition.drain());
                    joined.condition(condition);
                })
                .leave();
        try {
            drains.awaitLeave(GOODBYE);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        close();
    }

    /** Leaves the parents' cluster. Their ports stay open. Idempotent. */
    @Override
    public void close() {
        synchronized (this) {
            ended = true;
        }
        thread.shutdownNow();
        Optional.ofNullable(addressWatcher).ifPresent(AddressWatcher::close);
        Optional.ofNullable(membership).ifPresent(Membership::close);
        Optional.ofNullable(seeds).ifPresent(SeedProvider::close);
    }

    private final class Events implements MembershipEvents {

        @Override
        public void viewChanged(ClusterView view) {
            see(view);
            drains.viewChanged(view);
            problems.viewChanged(view);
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
        public void troubled(String message) {
            problems.troubled(message);
        }

        @Override
        public void notFound(String message) {
            problems.notFound(message);
        }
    }
}
