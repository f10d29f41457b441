package io.scrimplb.app.core.peers;

import io.scrimplb.app.core.process.Worker;
import io.scrimplb.membership.Member;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/**
 * A replicated table in which each load balancer has one entry: its latest report about itself.
 *
 * <p>A report is pushed when it changes and at regular intervals, and fetched when a peer joins. Reports are neither
 * saved nor relayed, so a received report always comes straight from its author and is current.
 *
 * <p>Except for {@link #open} and {@link #close}, the methods must be called on the worker.
 */
public final class MemberReports<V> implements TableStorage<V> {
    private final TableDefinition<V> definition;
    private final TableExchange<V> exchange;
    private final BiConsumer<Member, V> receiver;
    private List<V> own = List.of();

    /**
     * @param codec encodes and decodes reports. An encoded report must fit into one message
     * @param receiver called on the worker for every incoming report, including unchanged reports
     */
    public MemberReports(
            String name,
            Codec<V> codec,
            Duration interval,
            Peers peers,
            Worker worker,
            BiConsumer<Member, V> receiver) {
        // The empty string stands for "no report". A real report may also encode to an empty string, so prefix every
        // report with "=" to tell them apart.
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

    /** Stops receiving reports. Use this when a feature is turned off while the process keeps running. */
    public void close() {
        exchange.stopReceiving();
    }

    public void publish(V report) {
        if (!own.contains(report)) {
            own = List.of(report);
            exchange.push(own);
        }
    }

    /**
     * Clears this load balancer's report, so that peers can no longer fetch it. The next published report is sent to
     * the peers even if it equals the cleared one.
     */
    public void withdraw() {
        own = List.of();
    }

    @Override
    public CompletableFuture<TableSnapshot<V>> read() {
        return CompletableFuture.completedFuture(definition.snapshot(own));
    }

    @Override
    public CompletableFuture<?> merge(Optional<Member> sender, List<V> reports) {
        reports.forEach(report -> receiver.accept(sender.orElseThrow(), report));
        return CompletableFuture.completedFuture(true);
    }
}
