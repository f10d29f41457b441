package io.scrimplb.app.platform.store.credentials;

import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.ReplicatedTable;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.Restoration.MergedFiles;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.store.credentials.CredentialTable.Change;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Member;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Persists the {@link CredentialTable} and replicates it to all load balancers. Thread-safe; only {@link #open}, {@code
 * learn} and {@link #close} block.
 */
public final class CredentialStore implements Feature {
    /**
     * How long to wait for other load balancers to store a change. Must be well below five seconds, which is how long a
     * joining machine waits for our response.
     */
    private static final Duration STORE_WAIT = Duration.ofSeconds(2);

    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(1);

    private static final String FILE = "credentials.json";

    private final CredentialTable table;
    private final ReplicatedTable<CredentialTable.Entry> replicated;
    private final Worker worker;
    private final InstantSource clock;

    public CredentialStore(Peers peers, Roster roster, SavedStates files, Worker worker, InstantSource clock) {
        this.table = new CredentialTable(
                files.file(FILE, "after a restart, invitations and revocations will be lost"), clock);
        this.replicated = new ReplicatedTable<>(CredentialTable.DEFINITION, table.storage(), peers, roster, worker);
        this.worker = worker;
        this.clock = clock;
    }

    /** Returns the file with the revocations, the used invitations and the ended sessions. */
    public static MergedFiles mergedOnRestore() {
        return MergedFiles.ofTable(
                FILE,
                CredentialTable.DEFINITION.codec().decoder()::decode,
                line -> CredentialTable.Salvaged.of(line).map(salvaged -> Json.text(salvaged.revocations())));
    }

    @Override
    public void open(FeatureContext context) throws StartException {
        table.load();
        // Fetch the peers' revocations before serving clients. Our saved routes could lead to a machine that was
        // revoked while we were down.
        replicated.open(context, "waiting for the other load balancers to send their revocations");
    }

    /** Accepts changes only from peers that pass {@code check}. */
    void acceptOnlyFrom(Predicate<Member> check) {
        replicated.acceptOnlyFrom(check);
    }

    /** Applies a change locally and replicates it. Must be called on the {@link #worker}. */
    CompletableFuture<Replication> write(Change change) {
        return replicated.put(change.entries(), STORE_WAIT);
    }

    /**
     * Runs a task on the worker thread. The task can read the table and then call {@link #write} with no other change
     * in between.
     */
    <T> CompletableFuture<T> update(Callable<CompletableFuture<T>> task) {
        return worker.submit(task).thenCompose(result -> result);
    }

    /**
     * Adds revocations that were learned by some means other than replication. Blocks until they are in effect locally.
     *
     * @param revoked the IDs of the revoked credentials
     */
    public void learn(Set<String> revoked) {
        if (!revoked.isEmpty()) {
            var unused = worker.submit(() ->
                            table.storage().merge(Optional.empty(), new Change(List.of(), revoked).entries()))
                    .join();
        }
    }

    /**
     * Adds a revocation listener.
     *
     * @param listener called after each new revocation; must not block
     */
    public void onRevocation(Runnable listener) {
        table.storage().onChange(changed -> {
            if (!changed.stream().allMatch(CredentialTable.Entry::isIssued)) {
                listener.run();
            }
        });
    }

    /**
     * Adds a change listener.
     *
     * @param listener called on the {@link #worker} after each change to the table
     */
    public void onChange(Runnable listener) {
        table.storage().onChange(changed -> listener.run());
    }

    /**
     * Returns whether an invitation, a join token, or a machine other than {@code ownId} is on record. A backend on this
     * machine does not count. Its credential is derived from the load balancer's own.
     */
    public boolean expectsOtherMachines(String ownId) {
        return table.all().stream()
                .anyMatch(credential -> credential.kind() == IssuedCredential.Kind.INVITATION
                        || credential.kind() == IssuedCredential.Kind.JOIN_TOKEN
                        || (credential.isMachine()
                                && !credential.id().equals(ownId)
                                && !credential.parent().equals(ownId)));
    }

    CredentialTable table() {
        return table;
    }

    Worker worker() {
        return worker;
    }

    Instant now() {
        return clock.instant();
    }

    @Override
    public void close() {
        worker.close(CLOSE_LIMIT);
        replicated.close();
    }
}
