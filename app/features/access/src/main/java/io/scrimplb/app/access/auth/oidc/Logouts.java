package io.scrimplb.app.access.auth.oidc;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.scrimplb.app.platform.peers.MapStorage;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.ReplicatedTable;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.peers.TableDefinition;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedStates;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * Remembers the sessions that were ended by a logout, so that every load balancer rejects copies of their cookies.
 * Thread-safe; lookups take no lock.
 *
 * <p>Users are hashed into a fixed number of buckets, each of which lists its newest ended sessions. The users of a
 * bucket share its space equally. When a user's share is full, that user's older sessions are rejected too. Only when
 * a bucket has no room for another user are the older sessions of all its users rejected. That takes about 30,000
 * accounts, unless an attacker can predict the hash. A flood of logouts cannot grow the table or revive a cookie.
 */
public final class Logouts implements AutoCloseable {
    public static final String FILE = "logouts.jsonl";

    /** With 80 bytes per session, the file stays below 3 MB. */
    private static final int BUCKETS = 256;

    static final int SESSIONS_PER_BUCKET = 128;
    static final int SESSIONS_PER_USER = 16;

    /** How long a logout waits for the other load balancers. A load balancer that misses it fetches it later. */
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** @param created the session's creation time in seconds since the epoch */
    record Ended(long account, long created, String id) {}

    /**
     * @param sessions newest first
     * @param users the number of accounts in {@code sessions}, stored so that lookups need not count them
     */
    record Bucket(
            String key,
            List<Ended> sessions,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) int users) {
        Bucket(String key, List<Ended> sessions) {
            this(key, sessions, countUsers(sessions));
        }

        private static int countUsers(Collection<Ended> sessions) {
            return (int) sessions.stream().mapToLong(Ended::account).distinct().count();
        }

        /**
         * Returns how many sessions are listed per user. A bucket's share must never grow, or rejected cookies would
         * become valid again.
         */
        private static int share(int users) {
            return users * SESSIONS_PER_USER <= SESSIONS_PER_BUCKET
                    ? SESSIONS_PER_USER
                    : Math.max(1, SESSIONS_PER_BUCKET / users);
        }

        Bucket merge(Bucket other) {
            Set<Ended> all = new TreeSet<>(
                    Comparator.comparingLong(Ended::created).reversed().thenComparing(Ended::id));
            all.addAll(sessions);
            all.addAll(other.sessions);
            int share = share(countUsers(all));
            Map<Long, Integer> counts = new HashMap<>();
            List<Ended> kept = new ArrayList<>();
            for (Ended session : all) {
                if (kept.size() < SESSIONS_PER_BUCKET && counts.merge(session.account(), 1, Integer::sum) <= share) {
                    kept.add(session);
                }
            }
            return new Bucket(key, List.copyOf(kept));
        }

        boolean rejects(Ended session) {
            int newer = 0;
            int newerOfUser = 0;
            for (Ended listed : sessions) {
                if (listed.created() < session.created()) {
                    break;
                }
                if (listed.equals(session)) {
                    return true;
                }
                newer++;
                if (listed.account() == session.account()) {
                    newerOfUser++;
                }
            }
            return newerOfUser >= share(users) || (users == SESSIONS_PER_BUCKET && newer == users);
        }
    }

    private final MapStorage<Bucket> storage;
    private final ReplicatedTable<Bucket> table;
    private final Worker worker;
    private volatile Optional<RemovedUsers> removedUsers = Optional.empty();

    private Logouts(Peers peers, Roster roster, SavedStates files, Worker worker) {
        var definition = TableDefinition.of("logouts", Bucket.class, Bucket::key);
        var file = files.file(FILE, "after a restart, the cookies of users who logged out are valid again");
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

    /** Adds a listener for every change of the table, whichever load balancer has made it. */
    public void onChange(Runnable listener) {
        storage.onChange(changed -> listener.run());
        removedUsers.ifPresent(removed -> removed.onChange(listener));
    }

    /** Makes the sessions of removed users count as ended too, and returns this object. Call it before any other method. */
    public Logouts including(RemovedUsers removed) {
        removedUsers = Optional.of(removed);
        return this;
    }

    public boolean contains(Sessions.Known known) {
        Bucket bucket = storage.get(keyOf(known)).orElse(null);
        return (bucket != null && bucket.rejects(ended(known)))
                || (removedUsers.isPresent() && removedUsers.get().haveEnded(known.session()));
    }

    private static String keyOf(Sessions.Known known) {
        return Integer.toString(Math.floorMod(known.account(), BUCKETS));
    }

    private static Ended ended(Sessions.Known known) {
        return new Ended(known.account(), known.session().created(), known.id());
    }

    @Override
    public void close() {
        worker.close();
        table.close();
    }
}
