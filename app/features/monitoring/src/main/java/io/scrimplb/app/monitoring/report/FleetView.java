package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.accesslog.LogQuery;
import io.scrimplb.app.monitoring.catalogue.MonitoringProblem;
import io.scrimplb.app.monitoring.report.LocalReport.ProcessEntry;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.status.ProblemEntry;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.app.routing.traffic.TrafficStats;
import io.scrimplb.io.Json;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Member;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Provides the state of the whole cluster by merging the responses of all load balancers. A query takes less than a
 * second, and its result lists any load balancers that did not respond. Results are cached for half a second.
 * Thread-safe.
 */
public final class FleetView implements Feature {
    /** How long to wait for responses from other load balancers. The goal is to load a console page within a second. */
    static final Duration LIMIT = Duration.ofMillis(800);

    /** Replaces a shorter limit when no person is waiting. */
    private static final Duration BACKGROUND_LIMIT = Duration.ofSeconds(3);

    private static final long CACHE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    /** Maximum number of cached queries. */
    private static final int MAX_CACHED = 64;

    /** Tells when the load balancers were asked, and which of them responded. */
    private record Coverage(Instant at, Set<String> answered, List<String> unanswered) {}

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

    /**
     * The cached result of one query. Concurrent identical queries wait on this entry's lock and share the result. The
     * result is weakly referenced because it may take megabytes.
     */
    private static final class CacheEntry {
        private long takenNanos;
        private WeakReference<ObjectNode> answer = new WeakReference<>(null);
    }

    private final LocalReport local;
    private final TrafficHistory history;
    private final Peers peers;
    private final Duration limit;
    private final BooleanSupplier sendsAlerts;
    private final Worker worker = Worker.named("fleet");
    private final UsageReports usage;
    private final EventLog events;
    /** Ordered by the time of the last use. */
    private final Map<String, CacheEntry> cache = new LinkedHashMap<>(MAX_CACHED, 1, true);

    /** @param sendsAlerts see {@link ProblemReport#sendsAlerts} */
    public FleetView(
            LocalReport local, EventLog events, TrafficHistory history, Peers peers, BooleanSupplier sendsAlerts) {
        this(local, events, history, peers, LIMIT, sendsAlerts);
    }

    /**
     * @param limit how long to wait for the peers to respond
     */
    FleetView(
            LocalReport local,
            EventLog events,
            TrafficHistory history,
            Peers peers,
            Duration limit,
            BooleanSupplier sendsAlerts) {
        this.local = local;
        this.events = events;
        this.usage = new UsageReports(local, history, events);
        this.history = history;
        this.peers = peers;
        this.limit = limit;
        this.sendsAlerts = sendsAlerts;
    }

    private ArrayNode readLocal(FleetPart part, String argument) {
        return switch (part) {
            case APPLICATIONS -> Entries.write(local.applications(argument));
            case LOAD_BALANCERS, MEMBERS, LISTENERS, SEEDS, PROBLEMS, MACHINES ->
                Entries.write(Stream.of(local.balancerStatus(sendsAlerts.getAsBoolean())));
            case ROUTES -> Entries.write(local.routes(argument));
            case CERTIFICATES -> Entries.write(local.certificates());
            case EVENTS -> events.since(Json.read(argument, EventQuery.class));
            case REQUESTS -> Entries.write(local.requests(argument));
            case LOG -> Entries.write(local.log(Json.read(argument, LogQuery.class)));
            case HISTORY -> Entries.write(history.read(Json.read(argument, HistoryQuery.class)).stream());
            case OVERVIEW -> usage.overview(Json.read(argument, OverviewQuery.class));
            case USAGE -> usage.days(argument);
        };
    }

    @Override
    public void open(FeatureContext context) {
        peers.answer(FleetRequest.QUESTION, worker, (from, request) -> readLocal(request.part(), request.argument()));
    }

    /**
     * Queries all load balancers that are believed to be up. Returns the responses keyed by member ID. The key of the
     * local response is the empty string.
     */
    private Map<String, ArrayNode> askAll(FleetPart part, String argument) {
        // Run the timeout on a separate thread, because the main worker may be busy computing a response for another
        // load balancer.
        try (Worker timers = Worker.named("fleet-ask")) {
            var remote =
                    peers.ask(FleetRequest.QUESTION, alivePeers(), new FleetRequest(part, argument), limit, timers);
            Map<String, ArrayNode> answers = new HashMap<>();
            try {
                answers.put("", readLocal(part, argument));
                answers.putAll(remote.join());
            } finally {
                remote.cancel(false);
            }
            return answers;
        }
    }

    private List<String> alivePeers() {
        return peers.view().stream()
                .flatMap(view -> view.otherIds().stream().filter(view::isAlive))
                .toList();
    }

    /** Returns the problems of the other load balancers that answer, keyed by member ID. Blocks for up to 3 seconds. */
    public Map<String, ProblemReport> problemsOfPeers() {
        try (Worker timers = Worker.named("fleet-ask")) {
            var answers = peers.ask(
                    FleetRequest.QUESTION,
                    alivePeers(),
                    new FleetRequest(FleetPart.PROBLEMS, ""),
                    Collections.max(List.of(limit, BACKGROUND_LIMIT)),
                    timers);
            Map<String, ProblemReport> reports = new HashMap<>();
            statuses(answers.join()).forEach((id, status) -> reports.put(id, status.problems()));
            return reports;
        }
    }

    /**
     * Queries the cluster for one kind of data.
     *
     * @param argument a filter whose meaning depends on {@code part}, such as an application name or a query in
     *     JSON; empty for no filter
     * @return the result as a JSON object. It is cached and must not be modified
     */
    public ObjectNode read(FleetPart part, String argument) {
        CacheEntry cached = cached(part.label() + ' ' + argument);
        synchronized (cached) {
            ObjectNode answer = cached.answer.get();
            if (answer == null || local.nanoTime() - cached.takenNanos > CACHE_NANOS) {
                answer = query(part, argument);
                cached.answer = new WeakReference<>(answer);
                cached.takenNanos = local.nanoTime();
            }
            return answer;
        }
    }

    /** Returns the problems of all load balancers, with errors first, and then from oldest to newest. */
    public List<ProblemEntry> problems() {
        return Entries.read(read(FleetPart.PROBLEMS, "").path(FleetPart.PROBLEMS.label()), ProblemEntry.class);
    }

    /** Returns what each load balancer reports about its host. */
    public List<HostReport.Entry> hosts() {
        return Entries.read(read(FleetPart.MACHINES, "").path(FleetPart.MACHINES.label()), HostReport.Entry.class);
    }

    /** See {@link LocalReport#recentStatus}. */
    public Status recentStatus() {
        return local.recentStatus();
    }

    /** Returns when each machine last left the cluster according to the local event log, keyed by machine name. */
    public Map<String, Instant> departures() {
        return events.departures();
    }

    private CacheEntry cached(String query) {
        synchronized (cache) {
            CacheEntry found = cache.computeIfAbsent(query, first -> new CacheEntry());
            if (cache.size() > MAX_CACHED) {
                cache.remove(cache.keySet().iterator().next());
            }
            return found;
        }
    }

    private ObjectNode query(FleetPart part, String argument) {
        Instant now = Instant.now().truncatedTo(ChronoUnit.MILLIS);
        List<Member> members = peers.view().map(PeerView::others).orElse(List.of());
        Map<String, ArrayNode> answers = askAll(
                part,
                part == FleetPart.EVENTS
                        ? Json.text(EventMerge.widened(Json.read(argument, EventQuery.class)))
                        : argument);

        List<Member> silent = members.stream()
                .filter(member -> !answers.containsKey(member.id()))
                .toList();
        Map<String, String> names = names(members);
        // Put the local response first, so that its text values take precedence when the responses are merged.
        Map<String, ArrayNode> byName = new LinkedHashMap<>();
        byName.put(names.getOrDefault("", "this"), answers.get(""));
        Map<String, ArrayNode> others = new TreeMap<>();
        answers.forEach((id, entries) -> {
            if (!id.isEmpty()) {
                others.put(names.getOrDefault(id, id), entries);
            }
        });
        byName.putAll(others);
        List<String> unanswered = silent.stream()
                .map(member -> names.getOrDefault(member.id(), member.name()))
                .sorted()
                .toList();
        ObjectNode merged = Json.tree(new Coverage(now, byName.keySet(), unanswered));
        ArrayNode list = merged.putArray(part.label());
        switch (part) {
            case APPLICATIONS -> list.addAll(Entries.write(ApplicationMerge.merge(byName)));
            case LOAD_BALANCERS -> loadBalancers(byName, list);
            case EVENTS ->
                list.addAll(Entries.write(EventMerge.merge(byName, Json.read(argument, EventQuery.class)).stream()));
            case REQUESTS -> mergeRequests(byName, LocalReport.MAX_REQUESTS, list);
            case LOG ->
                mergeRequests(byName, Json.read(argument, LogQuery.class).limit(), list);
            case HISTORY -> list.add(Json.tree(HistoryMerge.merge(Json.read(argument, HistoryQuery.class), byName)));
            case OVERVIEW -> UsageReports.mergeOverview(Json.read(argument, OverviewQuery.class), byName, list);
            case USAGE -> usage.mergeDays(byName, list);
            case PROBLEMS ->
                list.addAll(Entries.write(ProblemMerge.merge(statuses(byName), clusterProblems(byName, silent))));
            case MEMBERS -> mergeDistinct(select(byName, status -> status.members().stream()), list);
            case LISTENERS -> mergeDistinct(select(byName, status -> status.listeners().stream()), list);
            case SEEDS -> mergeDistinct(select(byName, status -> status.seeds().stream()), list);
            case MACHINES -> mergeDistinct(select(byName, status -> Stream.of(status.host())), list);
            case ROUTES, CERTIFICATES -> mergeDistinct(byName, list);
        }
        return merged;
    }

    private static Map<String, BalancerStatus> statuses(Map<String, ArrayNode> answers) {
        Map<String, BalancerStatus> statuses = new LinkedHashMap<>();
        answers.forEach((balancer, answer) ->
                Entries.read(answer, BalancerStatus.class).forEach(status -> statuses.put(balancer, status)));
        return statuses;
    }

    private static Map<String, ArrayNode> select(
            Map<String, ArrayNode> answers, Function<BalancerStatus, Stream<? extends Record>> part) {
        Map<String, ArrayNode> selected = new LinkedHashMap<>();
        statuses(answers).forEach((name, status) -> selected.put(name, Entries.write(part.apply(status))));
        return selected;
    }

    /** Returns the problems that no load balancer can detect about itself. */
    private List<Problem> clusterProblems(Map<String, ArrayNode> byName, List<Member> silent) {
        Map<String, String> names = peers.view().map(PeerView::displayNames).orElse(Map.of());
        Map<String, List<ListenerStatus.Entry>> listeners = new TreeMap<>();
        statuses(byName)
                .forEach((name, status) ->
                        listeners.put(names.getOrDefault(status.host().id(), name), status.listeners()));
        List<Problem> problems = new ArrayList<>(ProblemMerge.missingHttps(listeners));
        for (Member member : silent) {
            problems.add(MonitoringProblem.BALANCER_STATUS_MISSING
                    .about(member.name())
                    .withArgument(Problem.NAME, names.getOrDefault(member.id(), member.name())));
        }
        return problems;
    }

    /** Returns the load balancer names, keyed by member ID. The local load balancer has the empty key. */
    private Map<String, String> names(List<Member> others) {
        Map<String, String> names = new HashMap<>();
        for (Member other : others) {
            names.put(other.id(), other.name());
        }
        for (MemberStatus member : local.recentStatus().members()) {
            names.put(member.self() ? "" : member.id(), member.handle());
        }
        return names;
    }

    /**
     * Adds the entries of all load balancers to {@code list}, without duplicates. Entries that differ only in their
     * {@code since} time count as duplicates, and the earliest time is kept. Each entry names the load balancers that
     * reported it.
     */
    private static void mergeDistinct(Map<String, ArrayNode> byName, ArrayNode list) {
        Map<JsonNode, ObjectNode> merged = new LinkedHashMap<>();
        byName.forEach((name, entries) -> {
            for (JsonNode node : entries) {
                if (node instanceof ObjectNode entry) {
                    JsonNode since = entry.path("since");
                    ObjectNode key = entry.deepCopy().without("since");
                    ObjectNode first = merged.putIfAbsent(key, entry);
                    ObjectNode shown = first == null ? entry : first;
                    if (since.asText().compareTo(shown.path("since").asText()) < 0) {
                        shown.set("since", since);
                    }
                    shown.withArray(Entries.SEEN_BY).add(name);
                }
            }
        });
        merged.values().forEach(list::add);
    }

    /** Merges the request lists, newest first, up to {@code limit} entries. */
    private static void mergeRequests(Map<String, ArrayNode> byName, int limit, ArrayNode list) {
        List<ObjectNode> all = new ArrayList<>();
        byName.forEach((name, entries) -> entries.forEach(entry -> {
            if (entry instanceof ObjectNode request) {
                all.add(request.put("load-balancer", name));
            }
        }));
        all.sort(Comparator.comparing(
                        (ObjectNode request) -> request.path("time").asText())
                .reversed());
        all.stream().limit(limit).forEach(list::add);
    }

    /** Adds an entry for each load balancer in the cluster, including any that did not respond. */
    private void loadBalancers(Map<String, ArrayNode> byName, ArrayNode list) {
        Map<String, ProcessEntry> processes = new HashMap<>();
        statuses(byName).forEach((name, status) -> processes.put(name, status.process()));
        double all = processes.values().stream()
                .mapToDouble(process -> process.figures().requestsPerSecond())
                .sum();
        List<MemberStatus> members = new ArrayList<>(local.status().members());
        members.removeIf(member -> !member.isJoinedLoadBalancer());
        for (MemberStatus member : members) {
            Optional<ProcessEntry> process = Optional.ofNullable(processes.get(member.handle()));
            list.add(Json.tree(new BalancerEntry(
                    member.handle(),
                    member.id(),
                    AddressText.of(member.address()),
                    member.condition().label(),
                    member.self(),
                    byName.containsKey(member.handle()),
                    process.map(ProcessEntry::forClient),
                    process.map(entry ->
                            all == 0 ? 0 : TrafficStats.rounded(entry.figures().requestsPerSecond() / all)))));
        }
    }

    @Override
    public void close() {
        worker.close();
    }
}
