package io.scrimplb.app.routing.condition;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.handover.Successor;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.membership.ApplicationUsage;
import io.scrimplb.membership.ApplicationUsage.EndpointRole;
import io.scrimplb.membership.ApplicationUsage.VersionState;
import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.DrainRequest;
import io.scrimplb.membership.HoldMode;
import io.scrimplb.membership.HostLoad;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.proxy.MemberReport;
import io.scrimplb.proxy.MemberReports;
import io.scrimplb.proxy.UpstreamUsage;
import io.scrimplb.proxy.WakeProgress;
import io.scrimplb.proxy.endpoint.EndpointLoad;
import io.scrimplb.proxy.health.Hold;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Forwards the backends' status reports to the proxy. The reports cover load, health checks and draining. While a
 * backend is draining or pausing an application, this class replies with the number of requests still in flight.
 * Thread-safe.
 */
public final class MemberConditions implements MembershipEvents, Feature {
    /** Interval at which the in-flight requests of a draining backend are polled. */
    private static final Duration PAUSE = Duration.ofMillis(100);

    /**
     * The maximum number of times that we check whether a draining backend's requests have finished. This covers about
     * two seconds, after which the backend must repeat its drain request.
     */
    private static final int LOOKS = 20;

    /**
     * When a backend leaves the cluster, its queued requests are held for three more seconds. This gives us time to
     * find out whether its endpoints are still alive.
     */
    private static final Duration HOLD_AFTER_LEAVE = Duration.ofSeconds(3);

    /** How long one call of {@link #wake} counts as a waiting request. */
    private static final Duration KEEP_AWAKE = Duration.ofSeconds(1);

    private final Worker worker = Worker.named("drains");
    private final MemberReports endpoints;
    private volatile UsageAnswers usage;
    private final BiConsumer<String, DrainProgress> answers;
    /** The latest report of each backend, by member ID. */
    private final Map<String, BackendCondition> conditions = new HashMap<>();

    /** Maps each member ID to its handle, which is the member's name in the proxy's configuration. */
    private Map<String, String> handles = Map.of();

    /**
     * A generation counter per backend ID. Each drain request increments it, which stops the polling for earlier
     * requests.
     */
    private final Map<String, Integer> turns = new HashMap<>();

    /** The drained applications in the members' announcements, by member ID. */
    private Map<String, Set<String>> announcedDrains = Map.of();

    /** The entries of {@link #announcedDrains} that no report has superseded yet. */
    private final Map<String, Set<String>> unreportedDrains = new HashMap<>();

    private String ownId = "";

    /** IDs of the backends that the orchestrator is removing. */
    private final Set<String> retired = new HashSet<>();

    /** Applications for which an operator's health check overrides the health reported by members. */
    private Set<String> overruled = Set.of();

    /**
     * @param endpoints the proxy's receiver for member reports
     * @param answers sends a response to the backend with the given ID; must not block
     */
    public MemberConditions(MemberReports endpoints, BiConsumer<String, DrainProgress> answers) {
        this.endpoints = endpoints;
        this.answers = answers;
        this.usage = new UsageAnswers(endpoints, upstream -> Map.of());
        endpoints.onSleeperWanted(handle -> worker.execute(() -> answerNow(handle)));
    }

    /** Sets the source of the applications' rollout state. */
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

    /** Called when a backend reports its condition. */
    @Override
    public synchronized void conditionChanged(Member backend, BackendCondition condition) {
        conditions.put(backend.id(), condition);
        unreportedDrains.remove(backend.id());
        // Forward the report to the proxy. This requires the backend's handle (its unique name). If the backend is too
        // new to have a handle, known() will forward the report later.
        String handle = handles.get(backend.id());
        if (handle != null) {
            applyCondition(backend.id(), handle, condition);
        }
    }

    /**
     * Drains a backend as if the backend had requested the drain itself. The drain lasts until the backend leaves the
     * cluster. Idempotent.
     */
    public synchronized void retire(Member backend) {
        if (retired.add(backend.id())) {
            conditionChanged(backend, conditions.getOrDefault(backend.id(), silent()));
        }
    }

    /** Wakes an application for the load balancer that this one has replaced; see {@link Successor#wake}. */
    public synchronized Optional<WakeProgress> wake(String member, String application) {
        String id = member.equals(Successor.SELF) ? ownId : member;
        String handle = handles.get(id);
        BackendCondition condition = conditions.get(id);
        // Until a member has reported, its sleeping endpoints appear to be running.
        if (handle == null || condition == null) {
            return Optional.empty();
        }
        Optional<WakeProgress> progress = endpoints.keepAwake(handle, application, KEEP_AWAKE);
        answer(id, handle, condition);
        return progress;
    }

    /** Returns the paused or sleeping applications for which requests are waiting. */
    synchronized List<WakeRelay.Awaited> awaited() {
        List<WakeRelay.Awaited> all = new ArrayList<>();
        handles.forEach((id, handle) -> {
            for (String application : endpoints.awaited(handle)) {
                all.add(new WakeRelay.Awaited(id.equals(ownId) ? Successor.SELF : id, handle, application));
            }
        });
        return all;
    }

    /** Returns the names of the applications that are being deployed or woken up, in sorted order. */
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

    /** Returns the load most recently reported by a backend. */
    public synchronized Optional<HostLoad> hostLoad(String id) {
        return Optional.ofNullable(conditions.get(id)).flatMap(BackendCondition::load);
    }

    /** Discards the conditions of members that have left the cluster. */
    @Override
    public synchronized void viewChanged(ClusterView view) {
        ownId = view.self().id();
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

    /**
     * Ends any hold that a departed backend left in place. A backend asks for requests to be held while it deploys or
     * wakes an application, and normally ends the hold itself.
     */
    private synchronized void release(String id, BackendCondition last) {
        String handle = handles.get(id);
        if (handle != null && !conditions.containsKey(id)) {
            report(id, handle, last, Map.of());
        }
    }

    /** Notifies a backend immediately that a request is waiting for one of its sleeping endpoints. */
    private synchronized void answerNow(String handle) {
        conditions.forEach((id, condition) -> {
            if (handle.equals(handles.get(id))) {
                answer(id, handle, condition);
            }
        });
    }

    /** Sets the mapping from member IDs to the names used in the proxy's spec. */
    public synchronized void setHandles(Map<String, String> next) {
        if (next.equals(handles)) {
            return;
        }
        Set<String> before = handles.keySet();
        handles = Map.copyOf(next);
        conditions.forEach((id, condition) -> {
            String handle = next.get(id);
            if (handle != null && !before.contains(id)) {
                applyCondition(id, handle, condition);
            }
        });
        endpoints.retain(new HashSet<>(next.values()));
    }

    /**
     * Applies the drains in new, relayed or saved announcements until their members report again. Otherwise, a drained
     * application would get requests between its announcement and the next report.
     */
    public synchronized void drainsAnnounced(Map<String, Set<String>> next) {
        unreportedDrains.keySet().retainAll(next.keySet());
        for (Map.Entry<String, String> member : handles.entrySet()) {
            String id = member.getKey();
            Set<String> drained = next.getOrDefault(id, Set.of());
            if (!drained.equals(announcedDrains.getOrDefault(id, Set.of()))) {
                unreportedDrains.put(id, drained);
                applyCondition(id, member.getValue(), conditions.getOrDefault(id, silent()));
            }
        }
        announcedDrains = next;
    }

    private static BackendCondition silent() {
        return new BackendCondition(Optional.empty(), Set.of(), Optional.empty());
    }

    /**
     * Sets which applications have an operator-defined health check. For these applications, the backends' own health
     * reports are ignored.
     */
    public synchronized void overrule(Set<String> applications) {
        if (!applications.equals(overruled)) {
            overruled = Set.copyOf(applications);
            conditions.forEach((id, condition) ->
                    Optional.ofNullable(handles.get(id)).ifPresent(handle -> applyCondition(id, handle, condition)));
        }
    }

    private void applyCondition(String id, String handle, BackendCondition condition) {
        report(id, handle, condition, condition.drain().map(UsageAnswers::holds).orElse(Map.of()));
        answer(id, handle, condition);
    }

    private void report(String id, String handle, BackendCondition condition, Map<String, Hold> holds) {
        Set<String> drained = new HashSet<>(unreportedDrains.getOrDefault(id, Set.of()));
        drained.addAll(condition.drain().map(DrainRequest::applications).orElse(Set.of()));
        endpoints.put(
                handle,
                new MemberReport(
                        retired.contains(id)
                                || condition.drain().map(DrainRequest::leaving).orElse(false),
                        drained,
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
     * Keeps a draining backend informed of the number of requests in flight. Repeats while requests remain or a deploy
     * is in progress.
     *
     * @param turn a generation number, used to stop outdated polling loops
     * @param left the maximum number of polls remaining, including this one
     * @param last the previous result, or null. Only changes are sent
     */
    private void poll(
            String id, String handle, DrainRequest request, int turn, int left, @Nullable DrainProgress last) {
        // Switch to the worker thread, because an event loop must not block on a lock.
        endpoints.countRemainingWork(
                handle,
                work -> worker.execute(() -> {
                    if (!isCurrent(id, turn)) {
                        return;
                    }
                    DrainProgress answer = new DrainProgress(
                            request.number(),
                            work.inFlight(),
                            work.needed(),
                            List.of(),
                            usage.to(handle, request, work));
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

    /**
     * Translates a backend's drain or pause request for the proxy, and builds the reply from the proxy's traffic counts.
     * Thread-safe.
     *
     * @param versions looks up each version's rollout state by upstream name
     */
    private record UsageAnswers(MemberReports endpoints, Function<String, Map<String, VersionState>> versions) {
        static Map<String, Hold> holds(DrainRequest request) {
            Map<String, Hold> holds = new HashMap<>();
            request.holds()
                    .forEach((name, mode) -> holds.put(
                            name,
                            switch (mode) {
                                case WATCH, CANARY, SWITCH -> Hold.NONE;
                                case PAUSE -> Hold.PAUSED;
                                case SLEEP -> Hold.SLEEPING;
                                case START_FAILED -> Hold.START_FAILED;
                            }));
            return holds;
        }

        /**
         * Returns whether the backend needs frequent traffic reports. Pausing an application or switching endpoints cannot
         * proceed without these reports.
         */
        static boolean isUrgent(DrainRequest request) {
            return request.holds().containsValue(HoldMode.PAUSE)
                    || request.holds().containsValue(HoldMode.SWITCH);
        }

        /** Returns the names of a backend's applications that are being deployed or woken up. */
        List<String> held(String handle, DrainRequest request) {
            List<String> names = new ArrayList<>();
            endpoints.usage(handle, request.holds().keySet()).forEach((name, found) -> {
                HoldMode mode = request.holds().get(name);
                if (mode == HoldMode.PAUSE
                        || mode == HoldMode.SWITCH
                        || (mode == HoldMode.SLEEP && found.waiting() > 0)) {
                    names.add(name);
                }
            });
            return names;
        }

        /**
         * Builds a traffic report for each application named in a backend's drain request. A member that leaves also gets
         * one for each application that is still in use, so that it can tell streams from requests.
         *
         * <p>As a side effect, probes the standby endpoints of applications that are being deployed. These endpoints get no
         * client traffic yet, so a probe is needed to report whether they work.
         */
        Map<String, ApplicationUsage> to(String handle, DrainRequest request, MemberReports.RemainingWork work) {
            Set<String> names = new HashSet<>(request.holds().keySet());
            request.applications().forEach(drained -> names.add(Application.nameIn(drained)));
            if (request.leaving()) {
                names.addAll(work.inFlight().keySet());
            }
            Set<String> deployed = request.holds().entrySet().stream()
                    .filter(hold -> hold.getValue() == HoldMode.CANARY || hold.getValue() == HoldMode.SWITCH)
                    .map(Map.Entry::getKey)
                    .sorted()
                    .limit(ApplicationUsage.MAX_DEPLOYS)
                    .collect(Collectors.toSet());
            endpoints.tryStandbys(handle, deployed);
            Map<String, ApplicationUsage> usage = new HashMap<>();
            endpoints
                    .usage(handle, names)
                    .forEach((name, found) -> usage.put(
                            name,
                            new ApplicationUsage(
                                    found.waiting(),
                                    found.activity(),
                                    found.endpoints().stream()
                                            .map(UsageAnswers::of)
                                            .toList(),
                                    deployed.contains(name) ? versions.apply(found.upstream()) : Map.of(),
                                    found.drained())));
            return usage;
        }

        private static ApplicationUsage.OfEndpoint of(UpstreamUsage.OfEndpoint endpoint) {
            return new ApplicationUsage.OfEndpoint(
                    endpoint.name(),
                    EndpointRole.valueOf(endpoint.role().name()),
                    endpoint.works(),
                    endpoint.requests(),
                    endpoint.streams());
        }
    }
}
