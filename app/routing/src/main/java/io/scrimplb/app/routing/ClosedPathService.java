package io.scrimplb.app.routing;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.feature.Feature;
import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.peers.PeerView;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.Replication;
import io.scrimplb.app.core.peers.Replicator;
import io.scrimplb.app.core.peers.Roster;
import io.scrimplb.app.core.peers.Topic;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.core.process.state.SavedState;
import io.scrimplb.app.core.process.state.SavedStates;
import io.scrimplb.app.routing.control.RegistryAccess;
import io.scrimplb.app.routing.registry.ClosedPath;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.app.routing.registry.RegistryPolicy;
import io.scrimplb.app.routing.registry.Rivals;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.wire.ClaimsJson;
import io.scrimplb.seed.io.JsonBinding;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Saves the {@linkplain ClosedPath closed paths} to disk and replicates them between load balancers. Each load balancer
 * periodically tells every peer which version of that peer's list it has, and the peer sends its whole list if the
 * version differs. Thread-safe.
 */
public final class ClosedPathService implements Feature {
    private static final Duration ASK_INTERVAL = Duration.ofSeconds(2);

    /** How long a load balancer that has just joined waits for the lists of the others before it serves what it has. */
    private static final Duration CATCH_UP_LIMIT = Duration.ofSeconds(5);

    /** How long {@code scrimp remove} waits for the load balancers to confirm that they have saved the change. */
    private static final Duration STORE_WAIT = Duration.ofSeconds(3);

    /**
     * A list of entries, or a part of one.
     *
     * @param version grows with each change of the sender's list
     * @param total number of entries in the whole list
     */
    private record Part(long version, int total, List<ClosedPath> entries) {}

    /**
     * An entry as it is written to the file and to messages.
     *
     * @param rights empty if they are unlimited
     */
    private record Line(
            String name,
            long stamp,
            boolean removed,
            Optional<Claims> rights,
            @JsonUnwrapped Rivals rivals,
            @JsonProperty(required = true) List<ClosedPath.Place> places) {
        private static final JsonBinding BINDING = JsonBinding.STANDARD
                .with(
                        Claims.class,
                        JsonNode.class,
                        Line::toJson,
                        json -> ClaimsJson.read(json).orElseThrow())
                .with(
                        ApplicationProtocol.class,
                        Boolean.class,
                        protocol -> protocol == ApplicationProtocol.TLS,
                        tls -> tls ? ApplicationProtocol.TLS : ApplicationProtocol.HTTP)
                .with(Rivals.Rival.class, String.class, Rivals.Rival::text, Rivals.Rival::parse)
                .with(ClosedPath.class, Line.class, Line::of, Line::toEntry);

        static Line of(ClosedPath entry) {
            Optional<Claims> limited = Optional.of(entry.rights()).filter(rights -> !rights.unlimited());
            return new Line(
                    entry.name(), entry.stampMillis(), entry.removed(), limited, entry.rivals(), entry.places());
        }

        ClosedPath toEntry() {
            return new ClosedPath(name, rights.orElse(Claims.UNLIMITED), places, stamp, removed, rivals);
        }

        private static JsonNode toJson(Claims rights) {
            ObjectNode json = JsonNodeFactory.instance.objectNode();
            ClaimsJson.write(rights, json);
            return json;
        }
    }

    /** How many entries of a version of another load balancer's list have not arrived yet. */
    private record Progress(long version, int missing) {}

    private final RegistryAccess control;
    private final Registry registry;
    private final Peers peers;
    private final Worker worker;
    private final SavedState file;

    private final Topic<Long> questions;
    private final Topic<Part> answers;
    private final Replicator<List<ClosedPath>> removals;

    /** IDs of the peers whose lists must arrive before this load balancer serves clients. */
    private final Set<String> awaited = ConcurrentHashMap.newKeySet();

    private volatile Part shared = new Part(1, 0, List.of());

    // Only for the control thread, once it runs.
    private List<ClosedPath> saved = List.of();
    private CompletableFuture<Optional<String>> written = CompletableFuture.completedFuture(Optional.empty());
    private boolean publishing;

    // Only for the worker.
    private final Map<String, Progress> received = new HashMap<>();
    private Worker.@Nullable Scheduled asking;

    /** Only for the cluster's thread. */
    private boolean viewed;

    /** @param registry used directly only before the control loop starts, and on the control thread */
    public ClosedPathService(
            RegistryAccess control, Registry registry, Peers peers, Roster roster, SavedStates files, Worker worker) {
        this.control = control;
        this.registry = registry;
        this.peers = peers;
        this.worker = worker;
        this.file = files.file(
                "closed-paths.jsonl", "after a restart, a protected path whose application is gone may be open");
        this.questions = peers.topic("closed-paths-question", new Codec<>(Object::toString, Long::parseLong));
        // Unlike Codec.of, these lambdas do not load the binding until there is a message.
        this.answers = peers.topic(
                "closed-paths",
                new Codec<>(part -> Line.BINDING.toText(part), text -> Line.BINDING.fromText(text, Part.class)));
        this.removals = new Replicator<>("closed-paths", new Codec<>(this::text, this::parse), peers, roster, worker);
    }

    @Override
    public void open(FeatureContext context) {
        registry.mergeClosedPaths(file.read(this::parse).orElse(List.of()));
        saved = registry.closedPaths();
        publish();
        registry.onClosedPathsChanged(this::publishSoon);
        questions.subscribe(worker, this::answer);
        answers.subscribe(worker, this::receive);
        removals.open(worker, (from, entries) -> store(entries));
        peers.watch(Runnable::run, view -> viewChanged(view, context));
        context.addCatchUpCheck(() -> awaited.isEmpty()
                ? List.of()
                : List.of("the other load balancers have not said yet which paths are closed"));
    }

    /**
     * Records the protected paths of the saved backends if no closed paths are known, as in a state directory written
     * by an older version. Call it after {@link #open} and before the control loop starts.
     */
    public void takeOver(RegistryPolicy policy, SavedBackends backends) {
        if (registry.closedPaths().isEmpty()) {
            registry.policy(policy);
            registry.closePathsOf(backends.readAll());
        }
    }

    private void publishSoon() {
        if (!publishing) {
            publishing = true;
            var unused = control.change(same -> {
                publishing = false;
                publish();
                return false;
            });
        }
    }

    private void publish() {
        List<ClosedPath> all = registry.closedPaths();
        if (!all.equals(saved) || written.getNow(Optional.empty()).isPresent()) {
            saved = all;
            written = file.save(() -> text(all));
        }
        List<ClosedPath> toShare = registry.closedPathsToShare();
        if (!toShare.equals(shared.entries())) {
            shared = new Part(shared.version() + 1, toShare.size(), toShare);
        }
    }

    /**
     * Merges and saves entries. The future completes when they are in force and on disk, or with the reason why they
     * could not be saved.
     */
    private CompletableFuture<Optional<String>> store(List<ClosedPath> entries) {
        CompletableFuture<CompletableFuture<Optional<String>>> result = new CompletableFuture<>();
        return control.change(same -> {
                    boolean changed = registry.mergeClosedPaths(entries);
                    publish();
                    result.complete(written);
                    return changed;
                })
                .thenCompose(inForce -> result)
                .thenCompose(onDisk -> onDisk);
    }

    /**
     * Applies the result of {@link Registry#removals} on all load balancers.
     *
     * @return a future that completes, on any thread, when the load balancers have reported whether they saved the
     *     change. It fails if applying the change throws an exception
     */
    CompletableFuture<Replication> remove(List<ClosedPath> entries) {
        CompletableFuture<Optional<String>> own = store(entries);
        return worker.submit(() -> removals.replicate(entries, own, STORE_WAIT)).thenCompose(stored -> stored);
    }

    private void viewChanged(PeerView view, FeatureContext context) {
        List<String> joined = view.joined().stream().map(Member::id).toList();
        // A load balancer that is already serving does not wait for the list of a peer that joins later.
        boolean waits = !viewed || !context.isCaughtUp();
        viewed = true;
        view.left().forEach(gone -> awaited.remove(gone.id()));
        if (joined.isEmpty()) {
            return;
        }
        if (waits) {
            awaited.addAll(joined);
            worker.after(CATCH_UP_LIMIT, () -> joined.forEach(awaited::remove));
        }
        worker.execute(() -> {
            joined.forEach(received::remove);
            if (asking != null) {
                asking.cancel();
            }
            asking = worker.every(Duration.ZERO, ASK_INTERVAL, this::ask);
        });
    }

    private void ask() {
        List<String> others = peers.otherIds();
        received.keySet().retainAll(others);
        received.values().removeIf(progress -> progress.missing() > 0);
        for (String id : others) {
            Progress known = received.get(id);
            questions.send(id, known == null ? 0 : known.version());
        }
    }

    private void answer(Member from, long knownVersion) {
        Part all = shared;
        if (knownVersion == all.version()) {
            return;
        }
        if (all.entries().isEmpty()) {
            answers.send(from.id(), all);
        }
        answers.sendSplit(List.of(from.id()), all.entries(), some -> new Part(all.version(), all.total(), some));
    }

    private void receive(Member from, Part part) {
        Progress before = received.get(from.id());
        int expected = before != null && before.version() == part.version() && before.missing() > 0
                ? before.missing()
                : part.total();
        int missing = expected - part.entries().size();
        received.put(from.id(), new Progress(part.version(), missing));
        var unused = control.change(same -> registry.mergeClosedPaths(part.entries()))
                .thenRun(() -> {
                    if (missing <= 0) {
                        awaited.remove(from.id());
                    }
                });
    }

    /** Formats entries as text, with one JSON object per line. */
    private String text(List<ClosedPath> entries) {
        return entries.stream().map(entry -> Line.BINDING.toText(entry) + '\n').collect(Collectors.joining());
    }

    private List<ClosedPath> parse(String text) {
        return text.lines()
                .map(line -> Line.BINDING.fromText(line, ClosedPath.class))
                .toList();
    }

    @Override
    public void leave() {
        close();
    }

    @Override
    public void close() {
        worker.close();
        removals.close();
    }
}
