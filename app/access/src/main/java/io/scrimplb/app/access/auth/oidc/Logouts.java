package io.scrimplb.app.access.auth.oidc;

import io.scrimplb.app.core.peers.MapStorage;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.ReplicatedTable;
import io.scrimplb.app.core.peers.Replication;
import io.scrimplb.app.core.peers.Roster;
import io.scrimplb.app.core.peers.TableDefinition;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.core.process.state.SavedStates;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Remembers the sessions that were ended by a logout, so that every load balancer rejects copies of their cookies.
 * Thread-safe; lookups take no lock.
 *
 * <p>Users are hashed into a fixed number of buckets, each of which lists its newest ended sessions. A full bucket also
 * rejects all sessions that are older than the listed sessions. A flood of logouts therefore cannot grow the table or
 * revive a cookie. At worst, it makes the users of one bucket log in again.
 */
public final class Logouts implements AutoCloseable {
    /** With 50 bytes per session, the file stays below 2 MB. */
    private static final int BUCKETS = 2_048;

    static final int SESSIONS_PER_BUCKET = 16;

    /** How long a logout waits for the other load balancers. A load balancer that misses it fetches it later. */
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** @param created the session's creation time in seconds since the epoch */
    record Ended(long created, String id) {}

    /** @param sessions newest first */
    record Bucket(String key, List<Ended> sessions) {
        Bucket merge(Bucket other) {
            return new Bucket(
                    key,
                    Stream.concat(sessions.stream(), other.sessions.stream())
                            .distinct()
                            .sorted(Comparator.comparingLong(Ended::created)
                                    .reversed()
                                    .thenComparing(Ended::id))
                            .limit(SESSIONS_PER_BUCKET)
                            .toList());
        }

        boolean rejects(Ended session) {
            return sessions.contains(session)
                    || (sessions.size() >= SESSIONS_PER_BUCKET
                            && session.created()
                                    <= sessions.get(sessions.size() - 1).created());
        }
    }

    private final MapStorage<Bucket> storage;
    private final ReplicatedTable<Bucket> table;
    private final Worker worker;

    private Logouts(Peers peers, Roster roster, SavedStates files, Worker worker) {
        var definition = TableDefinition.of("logouts", Bucket.class, Bucket::key);
        var file = files.file("logouts.jsonl", "after a restart, the cookies of users who logged out are valid again");
        this.storage = new MapStorage<>(definition, Bucket::merge, file, BUCKETS);
        this.table = new ReplicatedTable<>(definition, storage, peers, roster, worker);
        this.worker = worker;
    }

    /** Reads the saved logouts and starts replicating them. Blocks. */
    public static Logouts open(Peers peers, Roster roster, SavedStates files, Worker worker) {
        Logouts logouts = new Logouts(peers, roster, files, worker);
        logouts.storage.load();
        logouts.table.open();
        return logouts;
    }

    /** Ends a session, and reports which load balancers have saved the logout. */
    public CompletableFuture<Replication> add(Sessions.Known known) {
        List<Bucket> change = List.of(new Bucket(keyOf(known), List.of(ended(known))));
        return worker.submit(() -> table.put(change, TIMEOUT)).thenCompose(result -> result);
    }

    public boolean contains(Sessions.Known known) {
        Bucket bucket = storage.get(keyOf(known)).orElse(null);
        return bucket != null && bucket.rejects(ended(known));
    }

    private static String keyOf(Sessions.Known known) {
        return Integer.toString(Math.floorMod(known.session().user().subject().hashCode(), BUCKETS));
    }

    private static Ended ended(Sessions.Known known) {
        return new Ended(known.session().created(), known.id());
    }

    @Override
    public void close() {
        worker.close();
        table.close();
    }
}
