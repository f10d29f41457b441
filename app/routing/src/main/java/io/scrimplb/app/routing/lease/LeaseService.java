package io.scrimplb.app.routing.lease;

import io.scrimplb.app.core.feature.Feature;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.ReplicatedTable;
import io.scrimplb.app.core.peers.Replication;
import io.scrimplb.app.core.peers.Roster;
import io.scrimplb.app.core.peers.Topic;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.Effects;
import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.control.ControlStatus;
import io.scrimplb.app.routing.registry.LeasedEndpoint;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.proxy.check.HealthChecks;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Takes applications that servers announce without a backend process, shares them with the other load balancers, and removes
 * them when their lease ends. All of it happens on one thread. Thread-safe; only {@link #start} and {@link #close} block.
 */
public final class LeaseService implements Feature {
    /** Long enough to miss a renewal that was sent every second. */
    public static final Duration MIN_LENGTH = Duration.ofSeconds(5);

    public static final Duration MAX_LENGTH = Duration.ofHours(1);

    private static final long SHARE_SECONDS = 10;

    /** An announcement is answered after this time, even if the endpoint does not answer. The default time limit of a check is 2 s. */
    private static final Duration CHECK = Duration.ofSeconds(3);
    /** The same for a renewal. Servers that are silent must not keep others with the same token waiting for their renewal. */
    private static final Duration CHECK_AGAIN = Duration.ofMillis(500);

    /** How long a caller waits to learn who has a change on disk. A renewal waits for {@link #CHECK_AGAIN}. */
    private static final Duration STORE_WAIT = Duration.ofSeconds(3);

    /** Maximum length of an encoded lease. The rest of a message is left for its header. */
    private static final int MAX_LEASE_CHARS = Topic.MAX_CHARS - 100;

    private final ControlLoop control;
    private final HealthChecks checks;
    private final LeaseViews views;
    private final LeaseTable table;
    private final LeaseStorage storage;
    private final ReplicatedTable<LeaseEntry> replicated;
    private final Peers peers;
    private final Topic<List<LeaseViews.PassedCheck>> passedChecks;
    private final Worker worker;
    private final Supplier<InetAddress> ownAddress;
    private volatile List<LeasedEndpoint> restored = List.of();
    /** This field and the next ones are used only by the worker. Changes that are not in force here yet, by id of the lease. */
    private final Map<String, CompletableFuture<ControlStatus>> applied = new HashMap<>();

    private boolean opened;
    private Worker.@Nullable Scheduled sharingChecks;

    /** The result of a change, and who has it on disk. */
    public record Stored<T>(T result, Replication replication) {}

    /**
     * @param ownAddress at which other load balancers reach this host; asked from {@link #start} on
     * @param applicationHeapBytes heap that announced applications may take
     */
    public LeaseService(
            ControlLoop control,
            HealthChecks checks,
            SavedLeases saved,
            Peers peers,
            Roster roster,
            Supplier<InetAddress> ownAddress,
            Worker worker,
            long applicationHeapBytes) {
        this.control = control;
        this.checks = checks;
        this.views = new LeaseViews(checks);
        LeaseCodec codec = new LeaseCodec();
        this.table = new LeaseTable(new Applied(), roster.clock(), codec::length, applicationHeapBytes);
        this.storage = new LeaseStorage(table, codec, saved, this::reached, worker);
        this.replicated = new ReplicatedTable<>(storage.definition(), storage, peers, roster, worker);
        this.peers = peers;
        this.passedChecks = peers.topic(
                "lease-checks", Codec.of(LeaseViews.PassedCheck.class).lines());
        this.ownAddress = ownAddress;
        this.worker = worker;
    }

    /**
     * Starts with the leases of an earlier run. The time while this load balancer did not run does not count, since nobody
     * could renew them.
     */
    @Override
    public void start() {
        restored = worker.submit(this::restore).join();
        passedChecks.subscribe(worker, (from, passed) -> views.received(passed, table, worker.nanoTime()));
        replicated.open();
    }

    private List<LeasedEndpoint> restore() {
        storage.load();
        opened = true;
        return table.leases().stream().map(Lease::endpoint).toList();
    }

    /** The applications of the earlier run, to be served from the start. Call it once, after {@link #start}. */
    public List<LeasedEndpoint> takeRestored() {
        List<LeasedEndpoint> taken = restored;
        restored = List.of();
        return taken;
    }

    /** Ends the leases of tokens that no longer count, and takes none of them from now on. Returns at once. */
    public void admitOnly(Predicate<MemberFacts> check) {
        worker.execute(() -> {
            table.admitOnly(check, worker.nanoTime());
            storage.changed();
        });
    }

    /**
     * Announces an application, or renews its lease.
     *
     * @return the lease, once it is in force here, was stored, and its endpoint was tried. Fails with a {@link LeaseException} if it is
     *     refused
     */
    public CompletableFuture<Stored<LeaseView>> announce(LeaseRequest request) {
        return onWorker(() -> {
            if (!opened) {
                // The id of a lease depends on this member's address, and those of the earlier run are not known yet.
                throw refused("this load balancer is still starting; try again", true);
            }
            LeasedEndpoint wanted = leased(request);
            Lease before = table.find(wanted.id());
            List<LeaseEntry> sample = List.of(new Lease(wanted, request.length(), 0, request.by(), 0));
            if (storage.definition().codec().encoder().apply(sample).length() > MAX_LEASE_CHARS) {
                throw refused("the application has too many settings; shorten its lists", false);
            }
            Lease lease = table.renew(wanted, request.length(), request.by(), worker.nanoTime())
                    .orElseThrow(() -> refused(
                            "the announcements are too numerous or too large; remove those that are not"
                                    + " needed, shorten their lists, or raise limits.memory of the load balancer",
                            true));
            boolean known = before != null && before.endpoint().equals(wanted);
            Duration timeout = known && storage.saved().isDone() ? CHECK_AGAIN : STORE_WAIT;
            return tried(lease, known).thenCombine(replicated.put(List.of(lease), timeout), Stored::new);
        });
    }

    /** What an announcement would take away. Renewals and the announcements of tenants are not tried. */
    public CompletableFuture<Effects> effectsOf(LeaseRequest request) {
        return onWorker(() -> {
            CompletableFuture<Effects> effects = CompletableFuture.completedFuture(Effects.NONE);
            if (!opened || !request.claims().isOperator()) {
                return effects;
            }
            LeasedEndpoint wanted = leased(request);
            Lease before = table.find(wanted.id());
            return before != null && before.endpoint().application().equals(wanted.application())
                    ? effects
                    : control.ask(registry -> registry.effectsOf(wanted));
        });
    }

    private LeasedEndpoint leased(LeaseRequest request) {
        Application application = request.application();
        String id = LeasedEndpoint.id(
                application.name(), reached(request.address()), application.applicationPort(), request.claims());
        return new LeasedEndpoint(
                id,
                request.address(),
                application,
                new MemberFacts(request.claims(), Optional.of(request.client()), request.credential()));
    }

    /** @param known whether only its time was renewed */
    private CompletableFuture<LeaseView> tried(Lease lease, boolean known) {
        LeaseView present = view(lease, control.status());
        if (known && present.answered().isPresent() && present.failure().isEmpty()) {
            return CompletableFuture.completedFuture(present);
        }
        CompletableFuture<ControlStatus> inForce = applied.get(lease.id());
        return (inForce == null ? CompletableFuture.completedFuture(control.status()) : inForce)
                .thenCompose(status ->
                        onWorker(() -> checked(view(lease, control.status()), known ? CHECK_AGAIN : CHECK)))
                .thenCompose(
                        answered -> onWorker(() -> CompletableFuture.completedFuture(view(lease, control.status()))));
    }

    private static CompletionException refused(String why, boolean temporary) {
        return new CompletionException(new LeaseException(why, temporary));
    }

    /** Waits for a check of the endpoint, so that the caller learns whether it answers. */
    private CompletableFuture<Boolean> checked(LeaseView lease, Duration limit) {
        CompletableFuture<Boolean> answer = new CompletableFuture<>();
        if (lease.routes().isEmpty() || !lease.application().protocol().usesTcp()) {
            // It is not checked either.
            answer.complete(false);
        } else {
            checks.checkNow(endpoint -> endpoint.member().equals(lease.id()), last -> answer.complete(true));
        }
        return answer.completeOnTimeout(false, limit.toMillis(), TimeUnit.MILLISECONDS);
    }

    /**
     * Ends announcements of an application at once.
     *
     * @param application its name; with a version at its end, only endpoints of that version are meant
     * @param address address of the endpoints
     * @param claims what the caller's token allows; only announcements with the same rights are ended, or all without limits
     * @return ids of the leases, once they are no longer in force here and that was stored
     */
    public CompletableFuture<Stored<List<String>>> end(String application, InetAddress address, Claims claims) {
        return onWorker(() -> {
            List<String> ids = new ArrayList<>();
            for (Lease lease : table.leases()) {
                LeasedEndpoint known = lease.endpoint();
                if (ApplicationVersion.isNamedBy(
                                application,
                                known.application().name(),
                                known.application().version())
                        && reached(known.address()).equals(reached(address))
                        && known.belongsTo(claims)) {
                    ids.add(lease.id());
                }
            }
            List<LeaseEntry> tombstones = new ArrayList<>();
            ids.forEach(id -> tombstones.add(table.end(id, worker.nanoTime())));
            // Wait for the control loop even if there is no lease to end, because an earlier removal may still be
            // pending.
            CompletableFuture<?> removed = control.change(registry -> false);
            for (String id : ids) {
                removed = CompletableFuture.allOf(removed, applied.get(id));
            }
            return removed.thenCombine(
                    replicated.put(tombstones, STORE_WAIT), (status, replication) -> new Stored<>(ids, replication));
        });
    }

    /**
     * All leases, by id.
     *
     * @param claims what the caller's token allows; without limits it sees all, otherwise those with the same rights
     */
    public CompletableFuture<List<LeaseView>> list(Claims claims) {
        return onWorker(() -> {
            List<Lease> own = table.leases().stream()
                    .filter(lease -> lease.endpoint().belongsTo(claims))
                    .toList();
            return CompletableFuture.completedFuture(views.of(own, control.status(), worker.nanoTime()));
        });
    }

    private LeaseView view(Lease lease, ControlStatus status) {
        return views.of(List.of(lease), status, worker.nanoTime()).get(0);
    }

    /** The address at which other load balancers reach the same host. */
    private InetAddress reached(InetAddress address) {
        return address.isLoopbackAddress() ? ownAddress.get() : address;
    }

    private void shareChecks() {
        // Older results have been sent before.
        long maxAgeNanos = TimeUnit.SECONDS.toNanos(2 * SHARE_SECONDS);
        passedChecks.sendSplit(
                peers.otherIds(), views.answered(table.leases(), worker.nanoTime(), maxAgeNanos), part -> part);
    }

    /** Brings the registry in line with the table. */
    private final class Applied implements LeaseTable.Changes {
        @Override
        public void leased(LeasedEndpoint application) {
            apply(application.id(), registry -> registry.leased(application));
            if (sharingChecks == null) {
                sharingChecks = worker.every(Duration.ofSeconds(SHARE_SECONDS), LeaseService.this::shareChecks);
            }
        }

        @Override
        public void ended(String id, boolean deleted) {
            apply(id, registry -> registry.leaseEnded(id, deleted));
        }

        private void apply(String id, Predicate<Registry> change) {
            CompletableFuture<ControlStatus> inForce = control.change(change);
            applied.put(id, inForce);
            // Otherwise each lease would keep a status of all applications.
            inForce.whenComplete((status, failure) -> worker.execute(() -> applied.remove(id, inForce)));
        }
    }

    /** Fails after {@link #close}. The worker as an executor would drop the task, and leave the caller waiting. */
    private <T> CompletableFuture<T> onWorker(Callable<CompletableFuture<T>> task) {
        return worker.submit(task)
                .exceptionally(failure -> CompletableFuture.failedFuture(
                        failure instanceof RejectedExecutionException
                                ? new LeaseException("this load balancer is stopping; try another load balancer", true)
                                : failure))
                .thenCompose(answer -> answer);
    }

    /** No other load balancer would learn of leases that are accepted from now on. */
    @Override
    public void leave() {
        close();
    }

    /** Saves the leases, and refuses announcements from then on. Waits 2 s at most. */
    @Override
    public void close() {
        worker.execute(() -> {
            // Otherwise the file still has the leases of the earlier run.
            if (opened) {
                storage.write(true);
            }
        });
        worker.close(Duration.ofSeconds(2));
        replicated.close();
    }
}
