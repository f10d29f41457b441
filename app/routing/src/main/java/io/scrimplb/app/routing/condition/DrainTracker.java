package io.scrimplb.app.routing.condition;

import io.scrimplb.membership.ApplicationUsage;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.DrainRequest;
import io.scrimplb.membership.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Collects the load balancers' responses when this backend asks them to drain its applications or to hold back client
 * requests. Thread-safe.
 */
public final class DrainTracker {
    /**
     * Shutdown waits only five seconds for a drain that may never finish. For example, a load balancer may not answer,
     * or may have no other backend for the traffic.
     */
    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private List<Member> loadBalancers = List.of();
    private final Map<String, DrainProgress> answers = new HashMap<>();

    /**
     * A load balancer that drops out of the cluster may keep sending us requests, which makes earlier drain reports
     * unreliable. The keys are the IDs of those reports' senders. The values name the load balancers that dropped out.
     */
    private final Map<String, List<String>> departed = new HashMap<>();

    private Optional<DrainRequest> request = Optional.empty();

    /** Records this backend's current drain request, and discards any responses to an earlier request. */
    public synchronized void setRequest(Optional<DrainRequest> next) {
        if (!next.equals(request)) {
            request = next;
            answers.clear();
            departed.clear();
        }
    }

    public synchronized void viewChanged(ClusterView view) {
        List<String> gone = loadBalancers.stream()
                .filter(member -> view.member(member.id()).isEmpty())
                .map(Member::name)
                .toList();
        if (!gone.isEmpty()) {
            answers.keySet().forEach(id -> departed.put(id, gone));
        }
        departed.keySet().removeIf(id -> view.member(id).isEmpty());
        loadBalancers = view.loadBalancers();
        answers.keySet().removeIf(id -> view.member(id).isEmpty());
        notifyAll();
    }

    public synchronized void progressed(Member loadBalancer, DrainProgress progress) {
        if (request.filter(asked -> asked.number() == progress.number()).isPresent()) {
            answers.put(loadBalancer.id(), progress);
            departed.remove(loadBalancer.id());
            notifyAll();
        }
    }

    public synchronized DrainStatus status() {
        Map<String, Integer> inFlight = new HashMap<>();
        Set<String> needed = new HashSet<>();
        Map<String, Integer> streams = new HashMap<>();
        List<String> unanswered = new ArrayList<>();
        Set<String> unreachable = new TreeSet<>();
        departed.values().forEach(unreachable::addAll);
        for (Member loadBalancer : loadBalancers) {
            DrainProgress answer = answers.get(loadBalancer.id());
            if (answer == null) {
                unanswered.add(loadBalancer.name());
            } else {
                answer.inFlight().forEach((name, count) -> inFlight.merge(name, count, Integer::sum));
                needed.addAll(answer.needed());
                answer.usage().forEach((name, usage) -> {
                    int count = usage.endpoints().stream()
                            .filter(endpoint -> endpoint.role() != ApplicationUsage.EndpointRole.WITHDRAWN)
                            .mapToInt(ApplicationUsage.OfEndpoint::streams)
                            .sum();
                    if (count > 0 && answer.inFlight().containsKey(name)) {
                        streams.merge(name, count, Integer::sum);
                    }
                });
                unreachable.addAll(answer.unreachable());
            }
        }
        return new DrainStatus(
                request.map(DrainRequest::applications).orElse(Set.of()),
                inFlight,
                needed,
                loadBalancers.stream().map(Member::name).toList(),
                unanswered,
                List.copyOf(unreachable),
                streams);
    }

    /**
     * Returns an application's in-flight and queued requests, as reported by the load balancers. Reports are available
     * only for applications that this backend has named in its current drain request.
     */
    public synchronized FleetUsage usage(String application) {
        List<FleetUsage.Answer> usage = new ArrayList<>();
        List<String> unanswered = new ArrayList<>();
        Set<String> unreachable = new TreeSet<>();
        for (Member loadBalancer : loadBalancers) {
            DrainProgress answer = answers.get(loadBalancer.id());
            if (answer == null) {
                unanswered.add(loadBalancer.name());
            } else {
                usage.add(new FleetUsage.Answer(
                        loadBalancer.id(),
                        loadBalancer.name(),
                        answer.usage().getOrDefault(application, FleetUsage.UNUSED)));
                unreachable.addAll(answer.unreachable());
            }
        }
        return new FleetUsage(usage, unanswered, List.copyOf(unreachable));
    }

    /**
     * Waits up to {@code limit} until the status meets a condition. An interrupt ends the wait, and stays set.
     *
     * @return whether the condition is met
     */
    public synchronized boolean await(Predicate<DrainStatus> condition, Duration limit) {
        long end = System.nanoTime() + limit.toNanos();
        try {
            for (long left = limit.toNanos(); left > 0 && !condition.test(status()); left = end - System.nanoTime()) {
                TimeUnit.NANOSECONDS.timedWait(this, left);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return condition.test(status());
    }

    /**
     * Waits up to {@code limit} for requests to finish before this backend leaves the cluster.
     *
     * <p>An application with no other backend keeps getting new requests, so we stop waiting for it after five seconds.
     *
     * @param tunnelled whether requests arrive through this process's tunnels. Leaving aborts such requests, so the
     *     five-second cutoff does not apply
     * @return the final status, including any unfinished requests
     */
    public synchronized DrainStatus awaitLeave(Duration limit, BooleanSupplier tunnelled) throws InterruptedException {
        long start = System.nanoTime();
        while (true) {
            DrainStatus status = status();
            long waited = System.nanoTime() - start;
            boolean inGracePeriod = waited < GRACE_NANOS;
            boolean mayStopWaiting = !inGracePeriod && !tunnelled.getAsBoolean();
            boolean finished = (status.unanswered().isEmpty() || !inGracePeriod)
                    && status.inFlight().keySet().stream()
                            .allMatch(name -> status.needed().contains(name) && mayStopWaiting);
            long left = Math.min(limit.toNanos() - waited, inGracePeriod ? GRACE_NANOS - waited : Long.MAX_VALUE);
            if (finished || waited >= limit.toNanos()) {
                return status;
            }
            // Rounded up, because wait(0) waits forever.
            wait(left / 1_000_000 + 1);
        }
    }
}
