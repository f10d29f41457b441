package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.status.ProblemEntry;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Member;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Provides the state of the whole cluster by merging the responses of all load balancers. A query takes less than a
 * second unless a disk is slow, and its result lists any load balancers that did not respond. Results are cached for half a second.
 * {@link FleetQueries} defines the content of each part. Thread-safe.
 */
public final class FleetView implements Feature {
    /** How long to wait for responses from other load balancers. The goal is to load a console page within a second. */
    static final Duration LIMIT = Duration.ofMillis(800);

    /** Replaces a shorter limit when no person is waiting. */
    private static final Duration BACKGROUND_LIMIT = Duration.ofSeconds(3);

    /** Replaces a shorter limit when the request log is read, which may take 100 MB from a slow disk. */
    private static final Duration DISK_LIMIT = Duration.ofSeconds(8);

    private static final long CACHE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    /** Maximum number of cached queries. */
    private static final int MAX_CACHED = 64;

    /** Stands for the member ID of this load balancer, which has none until it has joined. */
    private static final String SELF = "";

    private static final Logger log = LoggerFactory.getLogger(FleetView.class);

    /** Tells when the load balancers were asked, and which of them responded. */
    private record Coverage(Instant at, Set<String> answered, List<String> unanswered) {}

    /**
     * The cached result of one query. Concurrent identical queries wait on this entry's lock and share the result. The
     * result is weakly referenced because it may take megabytes.
     */
    private static final class CacheEntry {
        private long takenNanos;
        private long eventCount;
        private WeakReference<ObjectNode> answer = new WeakReference<>(null);
    }

    private final LocalReport local;
    private final Peers peers;
    private final Duration limit;
    private final Worker worker = Worker.named("fleet");

    /** Reads the request log for one query at a time, which limits the memory that queries take. */
    private final Worker reader = Worker.named("request-log-read");

    private final RequestReports requests;
    private final FleetQueries queries;
    private final EventLog events;
    /** Ordered by the time of the last use. */
    private final Map<String, CacheEntry> cache = new LinkedHashMap<>(MAX_CACHED, 1, true);

    /** @param sendsAlerts see {@link ProblemReport#sendsAlerts} */
    public FleetView(
            LocalReport local,
            EventLog events,
            TrafficHistory history,
            RequestReports requests,
            Peers peers,
            BooleanSupplier sendsAlerts) {
        this(local, events, history, requests, peers, LIMIT, sendsAlerts);
    }

    /**
     * @param limit how long to wait for the peers to respond
     */
    FleetView(
            LocalReport local,
            EventLog events,
            TrafficHistory history,
            RequestReports requests,
            Peers peers,
            Duration limit,
            BooleanSupplier sendsAlerts) {
        this.local = local;
        this.events = events;
        this.requests = requests;
        this.queries = new FleetQueries(local, events, history, requests, peers, sendsAlerts);
        this.peers = peers;
        this.limit = limit;
    }

    @Override
    public void open(FeatureContext context) {
        peers.answer(FleetRequest.QUESTION, worker, (from, request) -> queries.answer(request));
        peers.answer(FleetRequest.DISK_QUESTION, reader, (from, request) -> queries.answer(request));
    }

    /**
     * Queries all load balancers that are believed to be up. Returns the responses keyed by member ID. The key of the
     * local response is {@link #SELF}.
     */
    private Map<String, ArrayNode> askAll(FleetRequest request) {
        // Run the timeout on a separate thread, because the main worker may be busy computing a response for another
        // load balancer.
        try (Worker timers = Worker.named("fleet-ask")) {
            boolean readsDisk = request.part().readsDisk();
            Duration wait = readsDisk ? Collections.max(List.of(limit, DISK_LIMIT)) : limit;
            var remote = peers.ask(
                    readsDisk ? FleetRequest.DISK_QUESTION : FleetRequest.QUESTION,
                    alivePeers(),
                    request,
                    wait,
                    timers);
            Map<String, ArrayNode> answers = new HashMap<>();
            try {
                if (readsDisk) {
                    readOwnDisk(request, wait, timers).ifPresent(entries -> answers.put(SELF, entries));
                } else {
                    answers.put(SELF, queries.answer(request));
                }
                answers.putAll(remote.join());
            } finally {
                remote.cancel(false);
            }
            return answers;
        }
    }

    /** Returns empty if the disk fails or does not answer in time, so that this load balancer is reported as missing. */
    private Optional<ArrayNode> readOwnDisk(FleetRequest request, Duration wait, Worker timers) {
        CompletableFuture<ArrayNode> answer = reader.submit(() -> queries.answer(request));
        var unused = timers.afterTimeout(wait, () -> answer.cancel(false));
        try {
            return Optional.of(answer.join());
        } catch (CancellationException | CompletionException e) {
            log.warn(
                    "the request log cannot be read: {}",
                    e.getCause() == null ? "the disk is too slow" : e.getCause().toString());
            return Optional.empty();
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
            FleetAnswers.statuses(answers.join()).forEach((id, status) -> reports.put(id, status.problems()));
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
            // Somebody who has made a change expects to see its event, and an empty cache after a purge.
            long eventCount = part == FleetPart.EVENTS || part == FleetPart.CACHE ? events.added() : 0;
            if (answer == null
                    || local.nanoTime() - cached.takenNanos > CACHE_NANOS
                    || eventCount != cached.eventCount) {
                cached.eventCount = eventCount;
                answer = query(new FleetRequest(part, argument));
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

    private ObjectNode query(FleetRequest request) {
        Instant now = Instant.now().truncatedTo(ChronoUnit.MILLIS);
        List<Member> members = peers.view().map(PeerView::others).orElse(List.of());
        Map<String, ArrayNode> answers = askAll(FleetQueries.widened(request));

        List<Member> silent = members.stream()
                .filter(member -> !answers.containsKey(member.id()))
                .toList();
        Map<String, String> names = names(members);
        // Put the local response first, so that its text values take precedence when the responses are merged.
        Map<String, ArrayNode> byName = new LinkedHashMap<>();
        List<String> unanswered = new ArrayList<>();
        if (answers.containsKey(SELF)) {
            byName.put(names.getOrDefault(SELF, "this"), answers.get(SELF));
        } else {
            unanswered.add(names.getOrDefault(SELF, "this"));
        }
        Map<String, ArrayNode> others = new TreeMap<>();
        answers.forEach((id, entries) -> {
            if (!id.equals(SELF)) {
                others.put(names.getOrDefault(id, id), entries);
            }
        });
        byName.putAll(others);
        silent.forEach(member -> unanswered.add(names.getOrDefault(member.id(), member.name())));
        if (request.part().readsDisk() || request.part() == FleetPart.EVENTS) {
            // A load balancer that has left serves nobody now, but its past is missing.
            unanswered.addAll(requests.away());
        }
        Collections.sort(unanswered);
        ObjectNode merged = Json.tree(new Coverage(now, byName.keySet(), unanswered));
        merged.set(request.part().label(), queries.merge(request, new FleetAnswers(byName, silent)));
        return merged;
    }

    /** Returns the load balancer names, keyed by member ID. The local load balancer has the key {@link #SELF}. */
    private Map<String, String> names(List<Member> others) {
        Map<String, String> names = new HashMap<>();
        for (Member other : others) {
            names.put(other.id(), other.name());
        }
        for (MemberStatus member : local.recentStatus().members()) {
            names.put(member.self() ? SELF : member.id(), member.handle());
        }
        return names;
    }

    @Override
    public void close() {
        worker.close();
        reader.close();
    }
}
