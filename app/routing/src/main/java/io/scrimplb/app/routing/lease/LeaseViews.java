package io.scrimplb.app.routing.lease;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.routing.control.ControlStatus;
import io.scrimplb.app.routing.planner.LeaseStatus;
import io.scrimplb.app.routing.registry.LeasedEndpoint;
import io.scrimplb.app.routing.rollout.RolloutPlan;
import io.scrimplb.membership.AddressText;
import io.scrimplb.proxy.check.HealthChecks;
import io.scrimplb.proxy.check.LastCheck;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Builds the lease descriptions for the admin API. They include health check results from all load balancers, because
 * each load balancer checks only some endpoints. Not thread-safe.
 */
final class LeaseViews {
    /** Tells other load balancers how long ago the endpoint of a lease last passed a health check. */
    record PassedCheck(String id, long ageNanos) {}

    private final HealthChecks checks;
    private final LeaseTable table;
    /**
     * The time of the last successful health check by another load balancer, keyed by lease ID. Times use this
     * process's monotonic clock.
     */
    private final Map<String, Long> elsewhere = new HashMap<>();

    LeaseViews(HealthChecks checks, LeaseTable table) {
        this.checks = checks;
        this.table = table;
    }

    /** Returns a view of each lease, preserving their order. */
    List<LeaseView> of(Collection<Lease> leases, ControlStatus status, long now) {
        Map<String, Lease> byId = leases.stream().collect(Collectors.toMap(Lease::id, lease -> lease));
        Map<String, LastCheck> last = last(byId);
        Map<String, LeaseStatus> registered = status.registry().leases().stream()
                .filter(lease -> byId.containsKey(lease.id()))
                .collect(Collectors.toMap(LeaseStatus::id, lease -> lease));
        Map<String, RolloutPlan> plans = new HashMap<>();
        status.registry()
                .applications()
                .forEach(application ->
                        plans.put(application.name(), application.rollout().plan()));
        return leases.stream()
                .map(lease -> of(
                        lease,
                        last.getOrDefault(lease.id(), LastCheck.NONE),
                        Optional.ofNullable(registered.get(lease.id())),
                        plans,
                        now))
                .toList();
    }

    private Map<String, LastCheck> last(Map<String, Lease> leases) {
        Map<String, LastCheck> last = new HashMap<>();
        checks.last(endpoint -> leases.containsKey(endpoint.member()))
                .forEach((endpoint, check) -> last.put(endpoint.member(), check));
        return last;
    }

    private LeaseView of(
            Lease lease, LastCheck check, Optional<LeaseStatus> registered, Map<String, RolloutPlan> plans, long now) {
        RolloutPlan plan = registered
                .map(registration -> plans.get(registration.application()))
                .orElse(RolloutPlan.NONE);
        LeasedEndpoint known = lease.endpoint();
        Long reported = elsewhere.get(lease.id());
        long seen = check.passedNanos().orElse(reported == null ? 0 : reported);
        boolean never = reported == null && check.passedNanos().isEmpty();
        long answered = reported == null ? seen : later(seen, reported);
        Optional<String> waits = plan.entry(ApplicationVersion.of(
                        Objects.requireNonNullElse(known.application().version(), "")))
                .filter(entry -> entry.role().waits())
                .map(entry -> "version " + entry.sentence());
        return new LeaseView(
                lease.id(),
                known.application(),
                AddressText.of(new InetSocketAddress(
                        known.address(), known.application().applicationPort())),
                lease.terms().by(),
                lease.terms().length(),
                table.timeLeft(lease),
                never ? Optional.empty() : Optional.of(Duration.ofNanos(Math.max(0, now - answered))),
                check.failure(),
                registered
                        .filter(any -> waits.isEmpty())
                        .map(LeaseStatus::routes)
                        .orElse(List.of()),
                Stream.concat(
                                waits.stream(),
                                registered.stream().flatMap(registration -> registration.problems().stream()))
                        .toList());
    }

    /** Records the results of another load balancer's checks. */
    void received(List<PassedCheck> passed, long now) {
        for (PassedCheck check : passed) {
            if (table.find(check.id()) != null) {
                elsewhere.merge(check.id(), now - check.ageNanos(), LeaseViews::later);
            }
        }
    }

    /**
     * Returns the recent successful health checks, for sharing with the peers. Also forgets the results of expired
     * leases.
     */
    List<PassedCheck> answered(Collection<Lease> leases, long now, long maxAgeNanos) {
        Map<String, Lease> byId = leases.stream().collect(Collectors.toMap(Lease::id, lease -> lease));
        elsewhere.keySet().retainAll(byId.keySet());
        List<PassedCheck> answered = new ArrayList<>();
        last(byId)
                .forEach((id, check) -> check.passedNanos().ifPresent(at -> {
                    if (now - at <= maxAgeNanos) {
                        answered.add(new PassedCheck(id, now - at));
                    }
                }));
        return answered;
    }

    private static long later(long first, long other) {
        return first - other > 0 ? first : other;
    }
}
