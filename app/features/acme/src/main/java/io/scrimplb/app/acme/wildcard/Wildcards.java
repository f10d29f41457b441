package io.scrimplb.app.acme.wildcard;

import io.scrimplb.app.acme.sealed.SealedTable;
import io.scrimplb.app.platform.dnsprovider.DnsProvider;
import io.scrimplb.app.platform.dnsprovider.DnsProviderSchema.Provider;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.peers.MapStorage;
import io.scrimplb.app.platform.peers.Replication;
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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Saves the wildcards, and shares them with the other load balancers. Nothing is started until there is a wildcard. Thread-safe. */
public final class Wildcards implements Feature {
    /** Maximum number of wildcards in use. The table takes more, so that the two sides of a partition can merge. */
    static final int MAX_WILDCARDS = 100;

    private static final String FILE = "wildcards.jsonl";
    private static final String HELLO_TOPIC = "wildcards-hello";

    private record Running(MapStorage<Wildcard> storage, SealedTable<Wildcard> table, Worker worker) {}

    private final BalancerCore balancer;
    private final AtomicReference<@Nullable Running> running = new AtomicReference<>();
    private volatile Runnable listener = () -> {};
    private volatile boolean closed;

    public Wildcards(BalancerCore balancer) {
        this.balancer = balancer;
    }

    /** Sets a listener for changes. It must not block. */
    public void onChange(Runnable changed) {
        listener = changed;
    }

    /** Returns the names, such as {@code *.example.com}. Does not block. */
    public List<String> names() {
        return all().stream().map(Wildcard::name).toList();
    }

    /** Returns the DNS provider for exactly this wildcard. Does not block. */
    public Optional<DnsProvider> providerOf(String name) {
        return find(name).flatMap(Wildcard::account);
    }

    Optional<Wildcard> find(String name) {
        return Optional.ofNullable(running.get())
                .flatMap(current -> current.storage().get(name));
    }

    List<Wildcard> all() {
        return Stream.ofNullable(running.get())
                .flatMap(current -> current.storage().values().stream())
                .filter(wildcard -> !wildcard.isRemoved())
                .sorted(Comparator.comparing(Wildcard::name))
                .toList();
    }

    /** Replaces a wildcard on all load balancers, or removes it if the token is empty. */
    CompletableFuture<Replication> put(String name, Provider provider, String token) {
        Running current = started();
        return current.table()
                .awaitCatchUp()
                .thenComposeAsync(
                        caughtUp -> {
                            long stamp = balancer.roster()
                                    .stampAfter(find(name)
                                            .map(Wildcard::stampMillis)
                                            .orElse(0L));
                            return current.table().put(List.of(new Wildcard(name, provider, token, stamp)));
                        },
                        current.worker());
    }

    @Override
    public void open(FeatureContext context) {
        if (Files.exists(balancer.files().path(FILE))) {
            Running restored = create();
            restored.storage().load();
            activate(restored);
        }
        balancer.peers().onDemand(HELLO_TOPIC, this::started);
        context.addResources(new WildcardResources(this).resources());
    }

    private Running create() {
        var definition = TableDefinition.of(
                "wildcards", Codec.of(Wildcard.class).lines(), Wildcard::name, Wildcard::stampMillis);
        SavedState file = balancer.files().file(FILE, "after a restart, wildcards may have to be set up again");
        var storage =
                new MapStorage<>(definition, BinaryOperator.maxBy(Wildcard.OLDEST_FIRST), file, 3 * MAX_WILDCARDS);
        storage.keepNewest(Wildcard::isRemoved, Wildcard::stampMillis, wildcard -> 1, MAX_WILDCARDS);
        Worker worker = Worker.named("wildcards");
        var table = new SealedTable<>(
                definition,
                storage,
                HELLO_TOPIC,
                balancer.peers(),
                balancer.roster(),
                worker,
                peer -> balancer.cluster().membership().isPresent()
                        && balancer.access().directory().isCurrent(peer));
        return new Running(storage, table, worker);
    }

    /** Opens the table, unless another thread was faster. It takes no lock, because the cluster's thread calls it. */
    private void activate(Running created) {
        if (running.compareAndSet(null, created) && !closed) {
            created.table().open(listener);
        }
    }

    private Running started() {
        if (running.get() == null) {
            activate(create());
        }
        return Objects.requireNonNull(running.get());
    }

    @Override
    public void close() {
        closed = true;
        Running current = running.get();
        if (current != null) {
            current.worker().close();
        }
    }
}
