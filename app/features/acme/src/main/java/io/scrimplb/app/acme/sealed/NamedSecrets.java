package io.scrimplb.app.acme.sealed;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.peers.MapStorage;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.peers.SealedTable;
import io.scrimplb.app.platform.peers.TableDefinition;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.roles.balancer.BalancerCore;
import java.nio.file.Files;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BinaryOperator;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Saves secrets that an operator enters, and shares them with the other load balancers. The latest change of a name wins. Nothing is started until there is an entry. Thread-safe.
 */
public final class NamedSecrets<V extends NamedSecrets.Entry<V>> implements AutoCloseable {
    /** An entry. A removed one stays in the table with an empty secret, so that no load balancer brings it back. */
    public interface Entry<V> extends SealedTable.Entry<V> {
        String name();

        long stampMillis();

        @JsonIgnore
        default boolean isRemoved() {
            return secret().isEmpty();
        }
    }

    /** Maximum number of entries in use. The table takes more, so that the two sides of a partition can merge. */
    public static final int MAX_ENTRIES = 100;

    private record Running<V extends Entry<V>>(MapStorage<V> storage, SealedTable<V> table, Worker worker) {}

    private final BalancerCore balancer;
    private final String tableName;
    private final Class<V> type;
    private final AtomicReference<@Nullable Running<V>> running = new AtomicReference<>();
    private volatile Runnable listener = () -> {};
    private volatile boolean delivered;
    private volatile boolean closed;

    /** @param tableName a plural of at most 16 characters, which also names the file and the thread */
    public NamedSecrets(BalancerCore balancer, String tableName, Class<V> type) {
        this.balancer = balancer;
        this.tableName = tableName;
        this.type = type;
    }

    /** Sets a listener that runs on the table's thread when the entries may have changed. */
    public void onChange(Runnable changed) {
        listener = changed;
    }

    /** Reads the file of an earlier run. Blocks. */
    public void open() {
        if (Files.exists(balancer.files().path(fileName()))) {
            Running<V> restored = create();
            restored.storage().load();
            delivered = true;
            activate(restored);
        }
        balancer.peers().onDemand(helloTopic(), this::started);
    }

    /** Returns the entry with this name, unless it was removed. Does not block. */
    public Optional<V> find(String name) {
        return Optional.ofNullable(running.get())
                .flatMap(current -> current.storage().get(name))
                .filter(entry -> !entry.isRemoved());
    }

    /** Returns the entries that were not removed, ordered by name. Does not block. */
    public List<V> all() {
        return Stream.ofNullable(running.get())
                .flatMap(current -> current.storage().values().stream())
                .filter(entry -> !entry.isRemoved())
                .sorted(Comparator.comparing(Entry::name))
                .toList();
    }

    /** Returns whether this load balancer had no file, and the first attempt to fetch the entries of the others is still running. */
    public boolean isFetching() {
        return running.get() != null
                && !delivered
                && !balancer.peers().otherIds().isEmpty();
    }

    /**
     * Stores entries on all load balancers. The future completes after the listener has seen them.
     *
     * @param stamped creates the entries with the given stamp
     */
    public CompletableFuture<Replication> put(LongFunction<List<V>> stamped) {
        Running<V> current = started();
        return current.table()
                .awaitCatchUp()
                .thenComposeAsync(caughtUp -> current.table().put(stamped.apply(nextStamp(current))), current.worker())
                .thenApplyAsync(saved -> saved, current.worker());
    }

    private long nextStamp(Running<V> current) {
        long latest = current.storage().values().stream()
                .mapToLong(Entry::stampMillis)
                .max()
                .orElse(0);
        return balancer.roster().stampAfter(latest);
    }

    private String fileName() {
        return tableName + ".jsonl";
    }

    private String helloTopic() {
        return tableName + "-hello";
    }

    private Running<V> create() {
        Codec<V> codec = Codec.of(type);
        TableDefinition<V> definition = TableDefinition.of(tableName, codec.lines(), Entry::name, Entry::stampMillis);
        Comparator<V> oldestFirst =
                Comparator.<V>comparingLong(Entry::stampMillis).thenComparing(codec.encoder());
        SavedState file =
                balancer.files().file(fileName(), "after a restart, " + tableName + " may have to be set up again");
        var storage = new MapStorage<>(definition, BinaryOperator.maxBy(oldestFirst), file, 3 * MAX_ENTRIES);
        storage.keepNewest(Entry::isRemoved, Entry::stampMillis, entry -> 1, MAX_ENTRIES);
        Worker worker = Worker.named(tableName);
        var table = new SealedTable<>(
                definition,
                storage,
                helloTopic(),
                balancer.peers(),
                balancer.roster(),
                worker,
                peer -> balancer.cluster().membership().isPresent()
                        && balancer.access().directory().isCurrent(peer));
        return new Running<>(storage, table, worker);
    }

    /** Opens the table, unless another thread was faster. It takes no lock, because the cluster's thread calls it. */
    private void activate(Running<V> created) {
        if (running.compareAndSet(null, created) && !closed) {
            created.table().open(() -> {
                listener.run();
                if (created.table().isCaughtUp()) {
                    delivered = true;
                }
            });
        }
    }

    private Running<V> started() {
        if (running.get() == null) {
            activate(create());
        }
        return Objects.requireNonNull(running.get());
    }

    @Override
    public void close() {
        closed = true;
        Running<V> current = running.get();
        if (current != null) {
            current.worker().close();
        }
    }
}
