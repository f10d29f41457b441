package io.scrimplb.app.fleet.orchestrator.scaling;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.scrimplb.app.fleet.config.OrchestratorConfig.Group;
import io.scrimplb.app.fleet.orchestrator.scaling.Ledger.Machine;
import io.scrimplb.app.fleet.orchestrator.scaling.Ledger.State;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.io.Json;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Publishes an orchestrator's status, problems and metrics. Only the orchestrator's thread updates them, but any thread
 * may read them.
 */
final class OrchestratorStatus {
    /**
     * How long a problem must last before it is reported. Brief problems are normal while a new master orchestrator
     * takes over.
     */
    private static final Duration GRACE = Duration.ofSeconds(5);

    private static final Published IDLE =
            new Published("{\"role\":\"worker\",\"workers\":[],\"share\":[]}", List.of(), false, 0, Map.of());

    private final List<Group> groups;
    private final Map<String, Long> decisions = new ConcurrentHashMap<>();

    private volatile Published published;

    private record Published(
            String status,
            List<Problem> problems,
            boolean master,
            long term,
            Map<String, OrchestratorFigures.Machines> machines) {}

    /** The response body of {@code GET /api/v1/orchestrator}. It lists members by name, not by ID. */
    private record Status(
            String role,
            Optional<String> master,
            List<String> workers,
            List<String> share,
            @JsonUnwrapped Optional<MasterStatus> scaling) {}

    private record MasterStatus(
            Optional<String> obstacle, long fencingTerm, List<Machine> machines, List<GroupStatus> groups) {
        static MasterStatus of(ScalingController controller) {
            List<GroupStatus> groups = new ArrayList<>();
            controller
                    .demands()
                    .forEach((name, demand) -> groups.add(new GroupStatus(name, demand.kind(), demand.reason())));
            Ledger ledger = controller.ledger();
            return new MasterStatus(
                    controller.obstacle().map(Problem::details),
                    ledger.version().term(),
                    ledger.machines(),
                    groups);
        }
    }

    private record GroupStatus(String name, Demand.Kind wants, String reason) {}

    /** The scaling state and load data that only the master orchestrator can report. */
    record Leading(ScalingController controller, LoadSnapshot snapshot) {}

    OrchestratorStatus(List<Group> groups) {
        this.groups = groups;
        this.published = IDLE;
    }

    /** Clears the status and the problems when this orchestrator stops or leaves the cluster. */
    void withdraw() {
        published = IDLE;
    }

    /**
     * Counts a scaling decision for the metrics.
     *
     * @param kind the kind of decision, such as {@code machine-ordered}
     */
    void count(String kind) {
        decisions.merge(kind, 1L, Long::sum);
    }

    /**
     * Updates what the admin API and the metrics report about this orchestrator.
     *
     * @param share the members that this orchestrator monitors
     * @param leading empty unless this orchestrator is the master
     * @param found the current problems. If several have the same subject, only the last one is kept
     */
    void publish(
            OrchestratorRoles roles,
            ClusterView view,
            List<Member> share,
            Optional<Leading> leading,
            List<Problem> found) {
        long term = leading.map(master -> master.controller().ledger().version().term())
                .orElse(0L);
        Status status = new Status(
                leading.isPresent() ? "master" : "worker",
                roles.master().flatMap(view::member).map(Member::name),
                roles.workers().stream()
                        .flatMap(id -> view.member(id).stream())
                        .map(Member::name)
                        .toList(),
                share.stream().map(Member::name).toList(),
                leading.map(master -> MasterStatus.of(master.controller())));
        // Keep a problem's original start time even if its text has changed. Problems are hidden for their first few
        // seconds, so resetting the time on every change could hide a problem forever.
        Map<Subject, Instant> since = new HashMap<>();
        published.problems().forEach(problem -> since.put(problem.subject(), problem.since()));
        Map<String, Problem> problems = new TreeMap<>();
        for (Problem problem : found) {
            problems.put(problem.object(), problem.withSince(since.getOrDefault(problem.subject(), Instant.now())));
        }
        published = new Published(
                Json.text(status),
                List.copyOf(problems.values()),
                leading.isPresent(),
                term,
                leading.map(this::machines).orElse(Map.of()));
    }

    private Map<String, OrchestratorFigures.Machines> machines(Leading master) {
        Set<String> leaving = master.controller().ledger().machines().stream()
                .filter(machine -> machine.state().compareTo(State.RUNNING) > 0)
                .map(Machine::name)
                .collect(Collectors.toSet());
        Map<String, Demand> demands = master.controller().demands();
        Map<String, OrchestratorFigures.Machines> machines = new HashMap<>();
        for (Group group : groups) {
            int present = (int) master.snapshot().membersOf(group).stream()
                    .filter(member -> !leaving.contains(member.name()))
                    .count();
            Demand demand = demands.get(group.name());
            int wanted = wanted(group, present, demand == null ? Demand.Kind.UNKNOWN : demand.kind());
            machines.put(group.name(), new OrchestratorFigures.Machines(wanted, present));
        }
        return machines;
    }

    /**
     * Returns the desired number of machines in a group. This is {@code present}, plus or minus one if the demand calls
     * for it, clamped to the group's minimum and maximum.
     */
    static int wanted(Group group, int present, Demand.Kind demand) {
        int step = switch (demand) {
            case MORE -> 1;
            case FEWER -> -1;
            case REPLACE, SAME, UNKNOWN -> 0;
        };
        return Math.max(group.min(), Math.min(group.max(), present + step));
    }

    String status() {
        return published.status();
    }

    /** Returns the problems that have lasted longer than the grace period. */
    List<Problem> problems() {
        Instant lasting = Instant.now().minus(GRACE);
        return published.problems().stream()
                .filter(problem -> problem.since().isBefore(lasting))
                .toList();
    }

    OrchestratorFigures figures() {
        Published last = published;
        return new OrchestratorFigures(last.master(), last.term(), last.machines(), Map.copyOf(decisions));
    }
}
