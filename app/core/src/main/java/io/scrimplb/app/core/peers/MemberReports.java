package io.scrimplb.app.core.peers;

import io.scrimplb.app.core.process.Worker;
import io.scrimplb.membership.Member;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/**
 * A replicated table in which each load balancer has one entry, its latest report about itself. A report is pushed when it changes
 * and at regular intervals, and fetched when a peer joins. Reports are neither saved nor relayed, so receiving a report proves that its sender
 * still stands by it. Except for {@link #open} and {@link #close}, the methods must be called on the worker.
 */
public final class MemberReports<V> implements TableStorage<V> {
    private final TableDefinition<V> definition;
    private final TableExchange<V> exchange;
    private final BiConsumer<Member, V> receiver;
    private List<V> own = List.of();

    /**
     * @param codec the text of a report must fit into one message
     * @param receiver runs on the worker for every report that arrives, even if it is unchanged
     */
    public MemberReports(
            String name,
            Codec<V> codec,
            Duration interval,
            Peers peers,
            Worker worker,
            BiConsumer<Member, V> receiver) {
        // The prefix distinguishes an empty report from no report.
        Codec<List<V>> optional = new Codec<>(
                reports -> reports.isEmpty() ? "" : "=" + codec.encoder().apply(reports.get(0)),
                text -> text.isEmpty() ? List.of() : List.of(codec.decoder().decode(text.substring(1))));
        this.definition = TableDefinition.of(name, optional, report -> "report")
                .withFetch(TableDefinition.Fetch.EVERYTHING)
                .withInterval(interval);
        this.exchange = new TableExchange<>(definition, this, peers, worker);
        this.receiver = receiver;
    }

    public void open() {
        exchange.open(null);
    }

    /** Stops receiving, for a feature that is turned off while the process keeps running. */
    public void close() {
        exchange.stopReceiving();
    }

    public void publish(V report) {
        if (!own.contains(report)) {
            own = List.of(report);
            exchange.push(own);
        }
    }

    /** Stops offering the report. The next one is pushed even if it is unchanged. */
    public void withdraw() {
        own = List.of();
    }

    @Override
    public CompletableFuture<List<Shard<V>>> read() {
        return CompletableFuture.completedFuture(definition.snapshot(own));
    }

    @Override
    public CompletableFuture<?> merge(Optional<Member> sender, List<V> reports) {
        reports.forEach(report -> receiver.accept(sender.orElseThrow(), report));
        return CompletableFuture.completedFuture(true);
    }
}
