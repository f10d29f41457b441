package io.scrimplb.app.routing.condition;

import io.scrimplb.app.core.feature.Feature;
import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.routing.registry.ApplicationStatus;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.DrainRequest;
import io.scrimplb.membership.HostLoad;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.proxy.MemberReport;
import io.scrimplb.proxy.MemberReports;
import io.scrimplb.proxy.endpoint.EndpointLoad;
import io.scrimplb.proxy.health.Hold;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What the backends tell this load balancer about themselves. Passes it on to their endpoints, and answers those that
 * drain or hold. Thread-safe.
 */
public final class MemberConditions implements MembershipEvents, Feature {
    /** Time between two looks at what is in flight to a backend that drains. */
    private static final Duration PAUSE = Duration.ofMillis(100);

    /** Looks for one request to drain. The backend repeats the request before they are used up. */
    private static final int LOOKS = 20;

    /** Time for which the holds of a backend outlast it. The registry has noticed by then which of its endpoints are gone. */
    private static final Duration HOLD_AFTER_LEAVE = Duration.ofSeconds(3);

    private final Worker worker = Worker.named("drains");
    private final MemberReports endpoints;
    private volatile UsageAnswers usage;
    private final BiConsumer<String, DrainProgress> answers;
    /** The last condition of each backend, by id. */
    private final Map<String, BackendCondition> conditions = new HashMap<>();

    /** The names that members have in the proxy's spec, by id. */
    private Map<String, String> handles = Map.of();

    /** Grows with each request to drain, so that only the last one is followed. By id of the backend. */
    private final Map<String, Integer> turns = new HashMap<>();

    /** Ids of the backends that the orchestrator removes. */
    private final Set<String> retired = new HashSet<>();

    /** Applications for which the check of an operator counts, and not what their members find. */
    private Set<String> overruled = Set.of();

    /**
     * @param endpoints of the proxy
     * @param answers gets an answer for a backend's id; must not block
     */
    public MemberConditions(MemberReports endpoints, BiConsumer<String, DrainProgress> answers) {
        this.endpoints = endpoints;
        this.answers = answers;
        this.usage = new UsageAnswers(endpoints, upstream -> Map.of());
        endpoints.onSleeperWanted(handle -> worker.execute(() -> answerNow(handle)));
    }

    /** Sets where to learn what is decided about the versions of an application. */
    public void useRollouts(Supplier<List<ApplicationStatus>> applications) {
        usage = new UsageAnswers(
                endpoints,
                upstream -> applications.get().stream()
                        .filter(application -> application.name().equals(upstream))
                        .findFirst()
                        .map(application -> application.rollout().remembered())
                        .orElse(Map.of()));
    }

    @Override
    public void open(FeatureContext context) {
        context.addListener(this);
    }

    @Override
    public void close() {
        worker.close();
    }

    /** A backend told how it is doing. */
    @Override
    public synchronized void conditionChanged(Member backend, BackendCondition condition) {
        conditions.put(backend.id(), condition);
        // Unknown until just before the first routing table with this member. Then the condition follows.
        String handle = handles.get(backend.id());
        if (handle != null) {
            passOn(backend.id(), handle, condition);
        }
    }

    /** Drains a backend as if it had asked for it, until it leaves the cluster. Idempotent. */
    public synchronized void retire(Member backend) {
        if (retired.add(backend.id())) {
            BackendCondition silent = new BackendCondition(Optional.empty(), Set.of(), Optional.empty());
            conditionChanged(backend, conditions.getOrDefault(backend.id(), silent));
        }
    }

    /** Names of the applications that are being deployed, or that sleep while requests wait for them. Sorted. */
    public synchronized Set<String> held() {
        Set<String> names = new TreeSet<>();
        conditions.forEach((id, condition) -> {
            String handle = handles.get(id);
            if (handle != null) {
                condition.drain().ifPresent(request -> names.addAll(usage.held(handle, request)));
            }
        });
        return names;
    }

    /** The load that a backend has told last. */
    public synchronized Optional<HostLoad> hostLoad(String id) {
        return Optional.ofNullable(conditions.get(id)).flatMap(BackendCondition::load);
    }

    /** Forgets what members said that left the cluster. */
    @Override
    public synchronized void viewChanged(ClusterView view) {
        conditions.forEach((id, last) -> {
            if (view.member(id).isEmpty()
                    && last.drain()
                            .filter(request -> !request.holds().isEmpty())
                            .isPresent()) {
                worker.after(HOLD_AFTER_LEAVE, () -> release(id, last));
            }
        });
        conditions.keySet().removeIf(id -> view.member(id).isEmpty());
        retired.removeIf(id -> view.member(id).isEmpty());
        turns.keySet().removeIf(id -> view.member(id).isEmpty());
    }

    /** Ends the holds of a backend that is gone. Nobody else would. */
    private synchronized void release(String id, BackendCondition last) {
        String handle = handles.get(id);
        if (handle != null && !conditions.containsKey(id)) {
            report(id, handle, last, Map.of());
        }
    }

    /** A request waits for an endpoint that sleeps. */
    private synchronized void answerNow(String handle) {
        conditions.forEach((id, condition) -> {
            if (handle.equals(handles.get(id))) {
                answer(id, handle, condition);
            }
        });
    }

    /** Sets the names that members have in the proxy's spec, by id. */
    public synchronized void known(Map<String, String> next) {
        if (next.equals(handles)) {
            return;
        }
        Set<String> before = handles.keySet();
        handles = Map.copyOf(next);
        conditions.forEach((id, condition) -> {
            String handle = next.get(id);
            if (handle != null && !before.contains(id)) {
                passOn(id, handle, condition);
            }
        });
        endpoints.retain(new HashSet<>(next.values()));
    }

    /** Sets the applications whose members check them by settings that an operator has replaced. */
    public synchronized void overrule(Set<String> applications) {
        if (!applications.equals(overruled)) {
            overruled = Set.copyOf(applications);
            conditions.forEach((id, condition) ->
                    Optional.ofNullable(handles.get(id)).ifPresent(handle -> passOn(id, handle, condition)));
        }
    }

    private void passOn(String id, String handle, BackendCondition condition) {
        report(id, handle, condition, condition.drain().map(UsageAnswers::holds).orElse(Map.of()));
        answer(id, handle, condition);
    }

    private void report(String id, String handle, BackendCondition condition, Map<String, Hold> holds) {
        endpoints.put(
                handle,
                new MemberReport(
                        retired.contains(id)
                                || condition.drain().map(DrainRequest::leaving).orElse(false),
                        condition.drain().map(DrainRequest::applications).orElse(Set.of()),
                        condition.notReady().stream()
                                .filter(identity -> !overruled.contains(Application.nameIn(identity)))
                                .collect(Collectors.toUnmodifiableSet()),
                        condition.load().map(MemberConditions::load).orElse(null),
                        holds));
    }

    private void answer(String id, String handle, BackendCondition condition) {
        int turn = turns.merge(id, 1, Integer::sum);
        condition.drain().ifPresent(request -> poll(id, handle, request, turn, LOOKS, null));
    }

    /**
     * Finds out what is in flight, and answers. Repeats that while the backend waits for a change, until it is heard again.
     *
     * @param last the last answer to this request; null for none
     */
    private void poll(
            String id, String handle, DrainRequest request, int turn, int left, @Nullable DrainProgress last) {
        // Event loops must not wait for the locks of others.
        endpoints.remainingWork(
                handle,
                work -> worker.execute(() -> {
                    if (!isCurrent(id, turn)) {
                        return;
                    }
                    DrainProgress answer = new DrainProgress(
                            request.number(), work.inFlight(), work.needed(), List.of(), usage.to(handle, request));
                    if (!answer.equals(last)) {
                        answers.accept(id, answer);
                    }
                    if (left > 1 && (!answer.inFlight().isEmpty() || UsageAnswers.isUrgent(request))) {
                        worker.after(PAUSE, () -> poll(id, handle, request, turn, left - 1, answer));
                    }
                }));
    }

    private synchronized boolean isCurrent(String id, int turn) {
        return turns.getOrDefault(id, 0) == turn;
    }

    private static EndpointLoad load(HostLoad load) {
        return new EndpointLoad(load.cpu(), load.cores(), load.memory(), load.memoryBytes(), System.nanoTime());
    }
}
