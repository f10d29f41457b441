package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.node.ArrayNode;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.catalogue.MonitoringProblem;
import io.scrimplb.app.monitoring.report.LocalReport.ProcessEntry;
import io.scrimplb.app.monitoring.requests.LogQuery;
import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.traffic.TrafficStats;
import io.scrimplb.io.Json;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Member;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Defines what a load balancer answers for each {@link FleetPart}, and how the answers are merged. Thread-safe. */
final class FleetQueries {
    /**
     * The two halves of a query.
     *
     * @param answer runs on every load balancer
     * @param merge runs on the load balancer that asked
     */
    private record Query(Supplier<ArrayNode> answer, Function<FleetAnswers, ArrayNode> merge) {}

    /** @param share the load balancer's part of all requests, from 0 to 1 */
    private record BalancerEntry(
            String name,
            String id,
            String address,
            String state,
            boolean self,
            boolean answered,
            @JsonUnwrapped Optional<ProcessEntry> process,
            Optional<Double> share) {}

    private final LocalReport local;
    private final EventLog events;
    private final TrafficHistory history;
    private final UsageReports usage;
    private final RequestReports requests;
    private final Peers peers;
    private final BooleanSupplier sendsAlerts;

    FleetQueries(
            LocalReport local,
            EventLog events,
            TrafficHistory history,
            RequestReports requests,
            Peers peers,
            BooleanSupplier sendsAlerts) {
        this.requests = requests;
        this.local = local;
        this.events = events;
        this.history = history;
        this.usage = new UsageReports(local, history, events);
        this.peers = peers;
        this.sendsAlerts = sendsAlerts;
    }

    /** Returns what to ask the load balancers. To recognize duplicates, a merge needs more events than it returns. */
    static FleetRequest widened(FleetRequest request) {
        if (request.part() != FleetPart.EVENTS) {
            return request;
        }
        EventQuery wanted = Json.read(request.argument(), EventQuery.class);
        return new FleetRequest(FleetPart.EVENTS, Json.text(EventMerge.widened(wanted)));
    }

    /** Returns the entries of this load balancer. */
    ArrayNode answer(FleetRequest request) {
        return queryFor(request).answer().get();
    }

    /** Returns the entries of the whole cluster. */
    ArrayNode merge(FleetRequest request, FleetAnswers answers) {
        return queryFor(request).merge().apply(answers);
    }

    private Query queryFor(FleetRequest request) {
        String argument = request.argument();
        return switch (request.part()) {
            case APPLICATIONS -> applications(argument);
            case LOAD_BALANCERS -> new Query(this::ownStatus, answers -> Entries.write(loadBalancers(answers)));
            case PROBLEMS -> new Query(this::ownStatus, this::mergeProblems);
            case MEMBERS -> listInStatus(status -> status.members().stream());
            case LISTENERS -> listInStatus(status -> status.listeners().stream());
            case SEEDS -> listInStatus(status -> status.seeds().stream());
            case MACHINES -> listInStatus(status -> Stream.of(status.host()));
            case ROUTES -> distinct(() -> local.routes(argument));
            case CERTIFICATES -> distinct(local::certificates);
            case REQUESTS, LOG -> log(Json.read(argument, LogQuery.class));
            case SUMMARY -> summary(Json.read(argument, LogQuery.class));
            case EVENTS -> events(Json.read(argument, EventQuery.class));
            case HISTORY -> history(Json.read(argument, HistoryQuery.class));
            case OVERVIEW -> overview(Json.read(argument, OverviewQuery.class));
            case CACHE ->
                new Query(
                        () -> Entries.write(local.cache(argument)),
                        answers ->
                                Entries.write(CacheReport.merge(answers.byName().values())));
            case USAGE -> new Query(() -> usage.days(argument), answers -> usage.mergeDays(answers.byName()));
        };
    }

    private Query applications(String name) {
        return new Query(
                () -> Entries.write(local.applications(name)),
                answers -> Entries.write(ApplicationMerge.merge(answers.byName())));
    }

    private Query listInStatus(Function<BalancerStatus, Stream<? extends Record>> list) {
        return new Query(this::ownStatus, answers -> answers.select(list).mergeDistinct());
    }

    private static Query distinct(Supplier<Stream<? extends Record>> entries) {
        return new Query(() -> Entries.write(entries.get()), FleetAnswers::mergeDistinct);
    }

    private Query log(LogQuery wanted) {
        return new Query(() -> requests.list(wanted), answers -> answers.mergeNewest(wanted.limit()));
    }

    private Query summary(LogQuery wanted) {
        return new Query(
                () -> requests.summarize(wanted),
                answers -> Entries.write(
                        Stream.of(RequestReports.merge(wanted, answers.byName().values()))));
    }

    private Query events(EventQuery wanted) {
        return new Query(
                () -> events.since(wanted),
                answers -> Entries.write(EventMerge.merge(answers.byName(), wanted).stream()));
    }

    private Query history(HistoryQuery wanted) {
        return new Query(
                () -> Entries.write(history.read(wanted).stream()),
                answers -> Entries.write(Stream.of(HistoryMerge.merge(wanted, answers.byName()))));
    }

    private Query overview(OverviewQuery wanted) {
        return new Query(() -> usage.overview(wanted), answers -> UsageReports.mergeOverview(wanted, answers.byName()));
    }

    private ArrayNode ownStatus() {
        return Entries.write(Stream.of(local.balancerStatus(sendsAlerts.getAsBoolean())));
    }

    private ArrayNode mergeProblems(FleetAnswers answers) {
        Map<String, BalancerStatus> statuses = answers.statuses();
        return Entries.write(ProblemMerge.merge(statuses, clusterProblems(statuses, answers.silent())));
    }

    /** Returns the problems that no load balancer can detect about itself. */
    private List<Problem> clusterProblems(Map<String, BalancerStatus> statuses, List<Member> silent) {
        Map<String, String> names = peers.view().map(PeerView::displayNames).orElse(Map.of());
        Map<String, List<ListenerStatus.Entry>> listeners = new TreeMap<>();
        statuses.forEach(
                (name, status) -> listeners.put(names.getOrDefault(status.host().id(), name), status.listeners()));
        List<Problem> problems = new ArrayList<>(ProblemMerge.missingHttps(listeners));
        for (Member member : silent) {
            problems.add(MonitoringProblem.BALANCER_STATUS_MISSING
                    .about(member.name())
                    .withArgument(Problem.NAME, names.getOrDefault(member.id(), member.name())));
        }
        return problems;
    }

    /** Returns an entry for each load balancer in the cluster, including any that did not respond. */
    private Stream<BalancerEntry> loadBalancers(FleetAnswers answers) {
        Map<String, ProcessEntry> processes = new HashMap<>();
        answers.statuses().forEach((name, status) -> processes.put(name, status.process()));
        double all = processes.values().stream()
                .mapToDouble(process -> process.figures().requestsPerSecond())
                .sum();
        return local.status().members().stream()
                .filter(MemberStatus::isJoinedLoadBalancer)
                .map(member -> {
                    Optional<ProcessEntry> process = Optional.ofNullable(processes.get(member.handle()));
                    return new BalancerEntry(
                            member.handle(),
                            member.id(),
                            AddressText.of(member.address()),
                            member.condition().label(),
                            member.self(),
                            answers.byName().containsKey(member.handle()),
                            process.map(ProcessEntry::forClient),
                            process.map(entry -> share(entry, all)));
                });
    }

    private static double share(ProcessEntry process, double allPerSecond) {
        return allPerSecond == 0 ? 0 : TrafficStats.rounded(process.figures().requestsPerSecond() / allPerSecond);
    }
}
