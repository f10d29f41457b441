package io.scrimplb.app.routing;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.feature.Feature;
import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.ReplicatedTable;
import io.scrimplb.app.core.peers.Replication;
import io.scrimplb.app.core.peers.Roster;
import io.scrimplb.app.core.peers.TableDefinition;
import io.scrimplb.app.core.peers.TableSnapshot;
import io.scrimplb.app.core.peers.TableStorage;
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
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Saves and replicates the list of protected routes; see {@link ClosedPath}. Thread-safe.
 *
 * <p>Suppose that a password-protected application at {@code /admin} disappears. Thanks to this list, its requests get
 * a 503 instead of reaching a public application at {@code /}.
 */
public final class ClosedPathService implements Feature, TableStorage<ClosedPath> {
    /**
     * Configures how load balancers share the list of protected routes. We fetch a peer's list only if it has changed
     * since our last fetch. This avoids downloading entries again and again that we have already rejected.
     */
    private static final TableDefinition<ClosedPath> DEFINITION = TableDefinition.of(
                    "closed-paths",
                    new Codec<ClosedPath>(
                                    entry -> Line.BINDING.toText(entry),
                                    text -> Line.BINDING.fromText(text, ClosedPath.class))
                            .lines(),
                    entry -> entry.name()
                            + ' '
                            + TableDefinition.hash(Line.toJson(entry.rights()).toString()))
            .withFetch(TableDefinition.Fetch.NEW_DIFFERENCES)
            .withInterval(Duration.ofSeconds(2));

    /** How long {@code scrimp remove} waits for the load balancers to confirm that they have saved the change. */
    private static final Duration STORE_WAIT = Duration.ofSeconds(3);

    /**
     * The JSON form of a {@code ClosedPath}, used in the file and in cluster messages.
     *
     * @param rights the permissions of the application's owner, or empty if the owner is unrestricted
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

    private final RegistryAccess control;
    private final Registry registry;
    private final Worker worker;
    private final SavedState file;

    private final ReplicatedTable<ClosedPath> table;
    private volatile TableSnapshot<ClosedPath> snapshot = DEFINITION.snapshot(List.of());

    // Once the control loop has started, these fields are accessed only on the control thread.
    private List<ClosedPath> saved = List.of();
    private List<ClosedPath> shared = List.of();
    private boolean publishing;

    /** @param registry confined to the control thread once the control loop has started */
    public ClosedPathService(
            RegistryAccess control, Registry registry, Peers peers, Roster roster, SavedStates files, Worker worker) {
        this.control = control;
        this.registry = registry;
        this.worker = worker;
        this.file = files.file(
                "closed-paths.jsonl",
                "after a restart, another application might serve the paths of a missing protected"
                        + " application, without its access restrictions");
        this.table = new ReplicatedTable<>(DEFINITION, this, peers, roster, worker);
    }

    @Override
    public void open(FeatureContext context) {
        registry.mergeClosedPaths(
                file.read(DEFINITION.codec().decoder()::decode).orElse(List.of()));
        saved = registry.closedPaths();
        publish();
        registry.onClosedPathsChanged(this::publishSoon);
        table.open(context, "waiting for the other load balancers to send their lists of protected paths");
    }

    /**
     * Rebuilds the list of protected paths from saved backend announcements, because older Scrimp versions did not
     * store this list. An existing list is left alone.
     *
     * <p>Call this after {@link #open} and before the control loop starts.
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
        if (!all.equals(saved)) {
            saved = all;
            var unused = file.save(() -> DEFINITION.codec().encoder().apply(all));
        }
        List<ClosedPath> toShare = registry.closedPathsToShare();
        if (!toShare.equals(shared)) {
            shared = toShare;
            snapshot = DEFINITION.snapshot(toShare);
        }
    }

    @Override
    public CompletableFuture<TableSnapshot<ClosedPath>> read() {
        return CompletableFuture.completedFuture(snapshot);
    }

    @Override
    public CompletableFuture<?> merge(Optional<Member> sender, List<ClosedPath> entries) {
        return control.change(same -> {
            boolean changed = registry.mergeClosedPaths(entries);
            publish();
            return changed;
        });
    }

    @Override
    public CompletableFuture<Optional<String>> saved() {
        return file.saved();
    }

    /**
     * Unblocks the paths of a removed application on all load balancers.
     *
     * @param entries the result of {@link Registry#removals}
     * @return a future that completes, on any thread, when the load balancers have reported whether they saved the
     *     change. It fails if applying the change throws an exception
     */
    CompletableFuture<Replication> remove(List<ClosedPath> entries) {
        return worker.submit(() -> table.put(entries, STORE_WAIT)).thenCompose(stored -> stored);
    }

    @Override
    public void leave() {
        close();
    }

    @Override
    public void close() {
        worker.close();
        table.close();
    }
}
