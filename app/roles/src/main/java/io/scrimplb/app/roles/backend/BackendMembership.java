package io.scrimplb.app.roles.backend;

import io.scrimplb.app.platform.cluster.AddressWatcher;
import io.scrimplb.app.platform.cluster.ClusterAddress;
import io.scrimplb.app.platform.cluster.ClusterIdentity;
import io.scrimplb.app.platform.cluster.ClusterSetup;
import io.scrimplb.app.platform.cluster.CredentialRenewal;
import io.scrimplb.app.platform.cluster.KnownSeeds;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.platform.process.LateAddresses;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.routing.registry.MemberEvent;
import io.scrimplb.app.routing.status.ClusterMetrics;
import io.scrimplb.membership.ClusterSockets;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.seed.SeedProvider;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Manages a backend's cluster membership. The backend joins in the background, with no timeout. Thread-safe. */
public final class BackendMembership implements Feature, MembershipEvents {
    private final LoadedConfig loaded;
    private final ClusterIdentity identity;
    private final CredentialRenewal renewal;
    private final Metrics metrics;
    private final Optional<SavedStates> files;
    private MembershipEvents events = this;
    private @Nullable LateAddresses addresses;
    private CompletableFuture<?> bound = new CompletableFuture<>();
    /** This member's address at the start. It is provisional if the resolver had found none by then. */
    private Optional<InetAddress> firstAddress = Optional.empty();

    private volatile Optional<KnownSeeds> seeds = Optional.empty();
    private volatile Optional<Membership> membership = Optional.empty();
    private volatile Optional<AddressWatcher> addressWatcher = Optional.empty();

    /** The members of the latest cluster view. Accessed only on the cluster thread. */
    private List<Member> members = List.of();

    BackendMembership(LoadedConfig loaded, ClusterIdentity identity, Metrics metrics, Optional<SavedStates> files) {
        this.files = files;
        this.identity = identity;
        this.renewal = CredentialRenewal.ofBackend(identity);
        this.loaded = loaded;
        this.metrics = metrics;
    }

    @Override
    public void open(FeatureContext context) throws StartException {
        SeedProvider source = ClusterSetup.seedProvider(loaded.config().seedSource());
        seeds = Optional.of(new KnownSeeds(source, identity::addresses, files.flatMap(BackendMembership::seedsFile)));
        context.addProblems(identity::problems);
        context.addProblems(
                () -> addressWatcher.flatMap(AddressWatcher::problem).stream().toList());
        context.addListener(this);
        context.addReadinessCheck(() -> count(Role.LOAD_BALANCER) == 0 ? List.of("no load balancer found") : List.of());
        events = context.listeners();
        addresses = context.lateAddresses();
        ClusterMetrics.registerMembers(metrics, this::count);
    }

    /** A backend needs no state directory, and several backends may share one. */
    private static Optional<SavedState> seedsFile(SavedStates files) {
        try {
            files.hold();
            return Optional.of(files.file("seeds.txt", KnownSeeds.IF_UNSAVED));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    @Override
    public void start() throws StartException {
        String resolver = loaded.config().seedSource().resolver();
        ClusterSetup.Started started = ClusterSetup.join(
                identity,
                Role.BACKEND,
                resolver,
                UnaryOperator.identity(),
                seeds(),
                events,
                Objects.requireNonNull(addresses),
                ClusterSockets.nio());
        Membership joined = started.membership();
        bound = started.bound();
        firstAddress = Optional.of(joined.view().self().address().getAddress());
        membership = Optional.of(joined);
        renewal.start(joined);
        ClusterMetrics.registerMessages(metrics, joined::stats);
    }

    /** Returns the known seeds. Must not be called before {@link #open}. */
    public KnownSeeds seeds() {
        return seeds.orElseThrow();
    }

    /** Returns the membership, or empty before {@link #start}. */
    public Optional<Membership> membership() {
        return membership;
    }

    /** Returns the membership. Must not be called before {@link #start}. */
    public Membership joined() {
        return membership.orElseThrow();
    }

    /** Registers a callback for changes of this host's address. Must not be called before {@link #start}. */
    public void watchAddress(Consumer<InetAddress> moved) {
        var unused = bound.thenRun(() -> followAddress(moved));
    }

    private void followAddress(Consumer<InetAddress> moved) {
        InetAddress address = joined().view().self().address().getAddress();
        if (!firstAddress.orElseThrow().equals(address)) {
            moved.accept(address);
        }
        // Skip the watcher if this backend always uses a tunnel. Load balancers then never connect to its address, so a
        // change does not matter.
        addressWatcher = ClusterAddress.search(loaded.config(), Role.BACKEND)
                .filter(search -> loaded.config().tunnel() != TunnelMode.ON)
                .map(search -> AddressWatcher.start(joined(), seeds(), search, moved));
    }

    private int count(Role role) {
        return membership.map(joined -> joined.view().count(role)).orElse(0);
    }

    @Override
    public void viewChanged(ClusterView view) {
        Set<String> known = members.stream().map(Member::id).collect(Collectors.toSet());
        view.members().stream()
                .filter(member -> !known.contains(member.id()))
                .forEach(member -> ClusterMetrics.memberChanged(metrics, member.role(), MemberEvent.JOIN));
        members.stream()
                .filter(member -> view.member(member.id()).isEmpty())
                .forEach(member -> ClusterMetrics.memberChanged(metrics, member.role(), MemberEvent.LEAVE));
        members = view.members();
        renewal.viewChanged();
        addressWatcher.ifPresent(AddressWatcher::checkSoon);
    }

    @Override
    public void leave() {
        addressWatcher.ifPresent(AddressWatcher::close);
        renewal.close();
        membership.ifPresent(Membership::close);
    }

    @Override
    public void close() {
        leave();
    }
}
