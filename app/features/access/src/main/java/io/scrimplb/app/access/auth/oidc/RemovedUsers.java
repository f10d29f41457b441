package io.scrimplb.app.access.auth.oidc;

import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.MapStorage;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.ReplicatedTable;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.peers.TableDefinition;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedStates;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.BinaryOperator;

/**
 * Remembers when the operator has removed a user, so that every load balancer rejects the sessions that the user had
 * until then. Thread-safe; lookups take no lock.
 */
public final class RemovedUsers implements Feature {
    public static final String FILE = "removed-users.jsonl";

    /** The oldest removals are forgotten first. With 80 bytes for each, the file stays below 1 MB. */
    private static final int MAX_USERS = 10_000;

    /** How long a removal waits for the other load balancers. A load balancer that misses it fetches it later. */
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    /**
     * @param user an e-mail address or a provider's subject, in lower case
     * @param time seconds since the epoch
     */
    record Removal(String user, long time) {}

    private final MapStorage<Removal> storage;
    private final ReplicatedTable<Removal> table;
    private final Roster roster;
    private final Worker worker;

    public RemovedUsers(Peers peers, Roster roster, SavedStates files, Worker worker) {
        var definition = TableDefinition.of("removed-users", Removal.class, Removal::user);
        var file = files.file(FILE, "after a restart, the sessions of removed users are valid again");
        this.storage = new MapStorage<>(
                definition, BinaryOperator.maxBy(Comparator.comparingLong(Removal::time)), file, Integer.MAX_VALUE);
        storage.keepNewest(removal -> true, Removal::time, removal -> 1, MAX_USERS);
        this.table = new ReplicatedTable<>(definition, storage, peers, roster, worker);
        this.roster = roster;
        this.worker = worker;
    }

    @Override
    public void open(FeatureContext context) {
        storage.load();
        table.open();
    }

    /** Ends a user's present sessions, and reports which load balancers have saved that. */
    public CompletableFuture<Replication> add(String user) {
        var removal = new Removal(
                user.toLowerCase(Locale.ROOT), roster.clock().instant().getEpochSecond());
        return worker.submit(() -> table.put(List.of(removal), TIMEOUT)).thenCompose(result -> result);
    }

    void onChange(Runnable listener) {
        storage.onChange(changed -> listener.run());
    }

    boolean haveEnded(Session session) {
        return !storage.values().isEmpty()
                && (isRemovedSince(session.user().email(), session)
                        || isRemovedSince(session.user().subject(), session));
    }

    private boolean isRemovedSince(String user, Session session) {
        Removal removal = storage.get(user.toLowerCase(Locale.ROOT)).orElse(null);
        return removal != null && session.created() <= removal.time();
    }

    @Override
    public void close() {
        worker.close();
        table.close();
    }
}
