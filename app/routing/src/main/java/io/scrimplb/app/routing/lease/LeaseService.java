package io.scrimplb.app.routing.lease;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.peers.Topic;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.control.ControlStatus;
import io.scrimplb.app.routing.registry.LeasedEndpoint;
import io.scrimplb.app.routing.registry.Registry;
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
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Lets servers register applications through the admin API, without running a backend. Each registration is a lease,
 * which expires unless renewed. Leases are replicated to the other load balancers.
 *
 * <p>Thread-safe. All work runs on one thread, and only {@link #start} and {@link #close} block.
 */
public final class LeaseService implements Feature {
    /**
     * The minimum lease duration. It is long enough that a server that renews every second keeps its lease even if a
     * renewal is lost.
     */
    public static final Duration MIN_LENGTH = Duration.ofSeconds(5);

    public static final Duration MAX_LENGTH = Duration.ofHours(1);

    private static final long SHARE_SECONDS = 10;

    /**
     * How long to wait for a new endpoint's health check before answering the API client. This exceeds the default
     * check timeout of 2 seconds.
     */
    private static final Duration CHECK = Duration.ofSeconds(3);
    /**
     * How long an API call that renews a lease waits for the endpoint's health check. A longer wait could hold up other
     * calls made with the same API token.
     */
    private static final Duration CHECK_AGAIN = Duration.ofMillis(500);

    /**
     * How long to wait for the load balancers to confirm that they have saved a change to a lease. Renewing an
     * unchanged lease waits only for {@link #CHECK_AGAIN}.
     */
    private static final Duration STORE_WAIT = Duration.ofSeconds(3);

    private final ControlLoop control;
    private final HealthChecks checks;
    private final LeaseViews views;
    private final LeaseTable table;
    private final Peers peers;
    private final Topic<List<LeaseViews.PassedCheck>> passedChecks;
    private final Worker worker;
    private volatile List<LeasedEndpoint> restored = List.of();
    /**
     * Changes that have not yet taken effect locally, by lease ID. This field and the following fields are accessed
     * only on the worker thread.
     */
    private final Map<String, CompletableFuture<ControlStatus>> applied = new HashMap<>();

    private boolean opened;
    private Worker.@Nullable Scheduled sharingChecks;

    /**
     * The result of a change, together with its replication status.
     *
     * @param changed false if a lease was only renewed, or if there was none to end
     */
    public record Stored<T>(T result, Replication replication, boolean changed) {}

    public LeaseService(ControlLoop control, HealthChecks checks, LeaseTable table, Peers peers) {
        this.control = control;
        this.checks = checks;
        this.table = table;
        this.views = new LeaseViews(checks, table);
        this.peers = peers;
        this.passedChecks = peers.topic(
                "lease-checks", Codec.of(LeaseViews.PassedCheck.class).lines());
        this.worker = table.worker();
    }

    /**
     * Restores the leases of the previous run. Downtime does not count against a lease, because it could not be renewed
     * during that time.
     */
    @Override
    public void start() {
        restored = worker.submit(this::restore).join();
        passedChecks.subscribe(worker, (from, passed) -> views.received(passed, worker.nanoTime()));
    }

    private List<LeasedEndpoint> restore() {
        table.open(new Applied());
        opened = true;
        return table.leases().stream().map(Lease::endpoint).toList();
    }

    /** Returns the endpoints that were loaded from disk at startup. Call this only once, after {@link #start}. */
    public List<LeasedEndpoint> takeRestored() {
        List<LeasedEndpoint> taken = restored;
        restored = List.of();
        return taken;
    }

    /** Ends the leases whose token fails {@code check}, and rejects such leases from now on. Does not block. */
    public void admitOnly(Predicate<MemberFacts> check) {
        worker.execute(() -> table.admitOnly(check));
    }

    /**
     * Announces an application or renews its lease.
     *
     * @return a future that completes once the lease is applied locally and saved, and its endpoint has been probed. It
     *     fails with a {@link LeaseException} if the announcement is rejected
     */
    public CompletableFuture<Stored<LeaseView>> announce(LeaseRequest request) {
        return onWorker(() -> {
            if (!opened) {
                // It is too early to accept leases, for two reasons. Lease IDs need this member's address. Also, the
                // leases of the previous run have not been restored yet.
                throw new LeaseException("this load balancer is still starting; try again", true);
            }
            LeasedEndpoint wanted = leased(request);
            Lease before = table.find(wanted.id());
            Lease lease = table.grant(wanted, request.length(), request.by());
            boolean known = before != null && before.isRenewedBy(wanted);
            Duration timeout = known && !table.isSaving() ? CHECK_AGAIN : STORE_WAIT;
            CompletableFuture<Replication> stored = table.put(lease, timeout);
            return tried(lease, known)
                    .thenCombine(stored, (view, replication) -> new Stored<>(view, replication, !known));
        });
    }

    private LeasedEndpoint leased(LeaseRequest request) {
        Application application = request.application();
        String id = LeasedEndpoint.id(
                application.name(), table.reached(request.address()), application.applicationPort(), request.claims());
        return new LeasedEndpoint(
                id,
                request.address(),
                application,
                new MemberFacts(request.claims(), Optional.of(request.client()), request.credential()));
    }

    /**
     * Returns a future for a lease's status. The future completes after the routes are installed and a health check has
     * run. Renewals of a healthy endpoint skip this wait.
     *
     * @param known whether this is a renewal with no changes
     */
    private CompletableFuture<LeaseView> tried(Lease lease, boolean known) {
        LeaseView present = view(lease, control.status());
        CompletableFuture<ControlStatus> inForce = applied.get(lease.id());
        if (known
                && inForce == null
                && present.answered().isPresent()
                && present.failure().isEmpty()) {
            return CompletableFuture.completedFuture(present);
        }
        return (inForce == null ? CompletableFuture.completedFuture(control.status()) : inForce)
                .thenCompose(status ->
                        onWorker(() -> checked(view(lease, control.status()), known ? CHECK_AGAIN : CHECK)))
                .thenCompose(
                        answered -> onWorker(() -> CompletableFuture.completedFuture(view(lease, control.status()))));
    }

    /** Runs a health check, so that the response can tell the caller whether the endpoint is reachable. */
    private CompletableFuture<Boolean> checked(LeaseView lease, Duration limit) {
        CompletableFuture<Boolean> answer = new CompletableFuture<>();
        if (lease.routes().isEmpty() || !lease.application().protocol().usesTcp()) {
            // No health check runs for a lease that has no routes or that uses UDP.
            answer.complete(false);
        } else {
            checks.checkNow(endpoint -> endpoint.member().equals(lease.id()), last -> answer.complete(true));
        }
        Worker.Scheduled timeout = worker.afterTimeout(limit, () -> answer.complete(false));
        return answer.whenComplete((answered, failure) -> timeout.cancel());
    }

    /**
     * Cancels an application's leases.
     *
     * @param application the application name. Add a version suffix to select a single version
     * @param address the IP address of the leased endpoints
     * @param claims the caller's permissions. If restricted, they must match the permissions of the lease's creator
     * @return the IDs of the cancelled leases. The future completes after the change is applied locally and saved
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
                        && table.reached(known.address()).equals(table.reached(address))
                        && known.belongsTo(claims)) {
                    ids.add(lease.id());
                }
            }
            CompletableFuture<Replication> stored = table.end(ids, STORE_WAIT);
            // Reply only once the routes are really gone. Wait even if we found no lease, because an earlier request
            // may still be removing its routes.
            CompletableFuture<?> removed = control.change(registry -> false);
            for (String id : ids) {
                removed = CompletableFuture.allOf(removed, applied.get(id));
            }
            return removed.thenCombine(stored, (status, replication) -> new Stored<>(ids, replication, !ids.isEmpty()));
        });
    }

    /**
     * Returns the leases visible to the caller, sorted by ID.
     *
     * @param claims the caller's rights. A limited token only sees leases that were created with the same rights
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

    private void shareChecks() {
        // This method runs every SHARE_SECONDS. Skip health check results that are more than two periods old, since an
        // earlier run has sent them.
        long maxAgeNanos = TimeUnit.SECONDS.toNanos(2 * SHARE_SECONDS);
        passedChecks.sendSplit(
                peers.otherIds(), views.answered(table.leases(), worker.nanoTime(), maxAgeNanos), part -> part);
    }

    /** Applies changes of the lease table to the registry. */
    private final class Applied implements LeaseTable.Changes {
        @Override
        public void leased(Lease lease) {
            apply(lease.id(), registry -> registry.leased(lease.endpoint()));
            if (sharingChecks == null) {
                sharingChecks = worker.repeat(Duration.ofSeconds(SHARE_SECONDS), LeaseService.this::shareChecks);
            }
        }

        @Override
        public void ended(String id) {
            apply(id, registry -> registry.leaseEnded(id));
        }

        private void apply(String id, Predicate<Registry> change) {
            CompletableFuture<ControlStatus> inForce = control.change(change);
            applied.put(id, inForce);
            // Remove the future from the map as soon as it completes. Its result is a status snapshot of all
            // applications, which is too large to keep for every lease.
            inForce.whenComplete((status, failure) -> worker.execute(() -> applied.remove(id, inForce)));
        }
    }

    /**
     * Runs a task on the worker. After {@link #close}, the returned future fails, so that the caller does not wait
     * forever for a task that will never run.
     */
    private <T> CompletableFuture<T> onWorker(Callable<CompletableFuture<T>> task) {
        return worker.submit(task)
                .exceptionally(failure -> CompletableFuture.failedFuture(
                        failure instanceof RejectedExecutionException
                                ? new LeaseException("this load balancer is stopping; try another load balancer", true)
                                : failure))
                .thenCompose(answer -> answer);
    }

    /** Stops accepting leases, because they could no longer be replicated. */
    @Override
    public void leave() {
        close();
    }

    /** Rejects further announcements. Waits up to 2 s. */
    @Override
    public void close() {
        worker.close(Duration.ofSeconds(2));
        table.close();
    }
}
