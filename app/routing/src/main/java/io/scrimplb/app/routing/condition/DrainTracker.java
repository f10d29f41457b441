package io.scrimplb.app.routing.condition;

import io.scrimplb.membership.ApplicationUsage;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.DrainRequest;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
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

/**
 * Collects the load balancers' responses when this backend asks them to drain its applications or to hold back client
 * requests. Thread-safe.
 */
public final class DrainTracker {
    /**
     * How long a stopping backend waits for things that may never happen: a response from a silent load balancer, or
     * the end of the traffic to an application that has no other endpoint.
     */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private List<Member> loadBalancers = List.of();
    private final Map<String, DrainProgress> answers = new HashMap<>();

    /**
     * The names of load balancers that have just left the cluster and may still be sending requests.
     *
     * <p>Only the remaining load balancers can tell whether those shut down or merely became unreachable. The names are
     * therefore stored under the ID of each remaining load balancer, until its next response arrives.
     */
    private final Map<String, List<String>> departed = new HashMap<>();

    private Optional<DrainRequest> request = Optional.empty();

    /**
     * Records the drain request that this backend is now sending to the load balancers. If it has changed, the
     * responses collected so far are discarded.
     */
    public synchronized void asked(Optional<DrainRequest> next) {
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
        loadBalancers = view.members().stream()
                .filter(member -> member.role() == Role.LOAD_BALANCER)
                .toList();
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
                            .filter(one -> one.role() != ApplicationUsage.EndpointRole.WITHDRAWN)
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
     * Returns what the load balancers report about an application's in-flight and queued requests. They report only on
     * applications named in this backend's current drain request.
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
     * Waits until this backend can leave without interrupting in-flight requests. Returns immediately if there is no
     * load balancer.
     *
     * <p>An application that runs nowhere else keeps receiving requests and may never become idle, so this method gives
     * up on it after a few seconds. If requests arrive through a tunnel, however, leaving would abort them, and the
     * wait continues up to {@code limit}.
     *
     * @param tunnelled whether requests arrive through a tunnel
     * @return the final status, including any requests still in flight at the timeout
     */
    public synchronized DrainStatus awaitLeave(Duration limit, BooleanSupplier tunnelled) throws InterruptedException {
        long start = System.nanoTime();
        while (true) {
            DrainStatus status = status();
            long waited = System.nanoTime() - start;
            boolean patient = waited < PATIENCE_NANOS;
            boolean goesOn = !patient && !tunnelled.getAsBoolean();
            boolean finished = (status.unanswered().isEmpty() || !patient)
                    && status.inFlight().keySet().stream()
                            .allMatch(name -> status.needed().contains(name) && goesOn);
            long left = Math.min(limit.toNanos() - waited, patient ? PATIENCE_NANOS - waited : Long.MAX_VALUE);
            if (finished || waited >= limit.toNanos()) {
                return status;
            }
            // Rounded up, because wait(0) waits forever.
            wait(left / 1_000_000 + 1);
        }
    }
}
