package io.scrimplb.app.platform.peers;

import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedStates;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BinaryOperator;

/** A complete example of replicated state: one notice per subject, of which the latest wins. */
final class Notices implements Feature {
    private static final int MAX_NOTICES = 5_000;

    record Notice(String subject, String text, long timestamp) {}

    private final MapStorage<Notice> storage;
    private final ReplicatedTable<Notice> table;
    private final Roster roster;
    private final Worker worker;

    Notices(Peers peers, Roster roster, SavedStates files, Worker worker) {
        var definition = TableDefinition.of("notices", Notice.class, Notice::subject);
        var order = Comparator.comparingLong(Notice::timestamp).thenComparing(Notice::text);
        var file = files.file("notices.jsonl", "after a restart, the notices are forgotten");
        this.storage = new MapStorage<>(definition, BinaryOperator.maxBy(order), file, MAX_NOTICES);
        this.table = new ReplicatedTable<>(definition, storage, peers, roster, worker);
        this.roster = roster;
        this.worker = worker;
    }

    @Override
    public void open(FeatureContext context) {
        storage.load();
        table.open(context, "waiting for the other load balancers to send their notices");
    }

    Optional<Notice> get(String subject) {
        return storage.get(subject);
    }

    CompletableFuture<Replication> post(String subject, String text) {
        long timestamp = roster.stampAfter(get(subject).map(Notice::timestamp).orElse(0L));
        List<Notice> change = List.of(new Notice(subject, text, timestamp));
        return worker.submit(() -> table.put(change, Duration.ofSeconds(3))).thenCompose(result -> result);
    }

    @Override
    public void close() {
        worker.close();
        table.close();
    }
}
