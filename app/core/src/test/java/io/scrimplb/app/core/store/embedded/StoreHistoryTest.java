package io.scrimplb.app.core.store.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.peers.Replication;
import io.scrimplb.app.core.peers.SimulatedFleet;
import io.scrimplb.app.core.peers.TableSimulation;
import io.scrimplb.app.core.store.Configuration;
import io.scrimplb.app.core.store.ConfigurationRules;
import io.scrimplb.app.core.store.Document;
import io.scrimplb.app.core.store.DocumentContent;
import io.scrimplb.app.core.store.DocumentKey;
import io.scrimplb.app.core.store.Edit;
import io.scrimplb.app.core.store.Edits;
import io.scrimplb.app.core.store.Provenance;
import io.scrimplb.app.core.store.Revision;
import io.scrimplb.app.core.store.SaveResult;
import io.scrimplb.app.core.store.StoreException;
import io.scrimplb.testing.TestSize;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * A checker of histories in the manner of Jepsen. Operators write at all load balancers while a nemesis pauses, cuts, crashes and wipes
 * them and sets their clocks. After the repair, the answers that the operators got are held against what is left.
 *
 * <p>More histories with {@code -Dscrimp.histories=10000}; {@code -Dscrimp.test.seed=N} sets the first seed.
 */
final class StoreHistoryTest {
    private static final int STEPS = 50;

    /** Each write adds a key of its own. */
    private static final DocumentKey DRAINS = DocumentKey.parse("applications/drains");

    /** Writes set, repeat and remove a few keys. */
    private static final DocumentKey REGISTERS = DocumentKey.parse("applications/registers");

    /** As the registers, and is deleted too. */
    private static final DocumentKey DELETED = DocumentKey.parse("applications/deleted");

    private static final List<String> KEYS = List.of("a", "b", "c");
    private static final String ABSENT = "";

    private enum Answer {
        SAVED,
        PROVISIONAL,
        REFUSED,
        UNKNOWN
    }

    /** One request of an operator. It depends on the revision that was read, as a PATCH and a request with If-Match do. */
    private static final class Write {
        private final int number;
        private final DocumentKey document;
        private final String basis;
        private final Map<String, String> values = new TreeMap<>();

        /** The writes that its load balancer knew. */
        private final List<Write> known = new ArrayList<>();

        /** The disks that have it, each with the number of its wipes by then. */
        private final Map<SimulatedFleet.Host, Integer> disks = new HashMap<>();

        private Answer answer = Answer.UNKNOWN;

        Write(int number, DocumentKey document, String basis) {
            this.number = number;
            this.document = document;
            this.basis = basis;
        }

        String author() {
            return "#" + number;
        }

        boolean isKept() {
            return disks.entrySet().stream().anyMatch(disk -> disk.getKey().wipes == disk.getValue());
        }

        @Override
        public String toString() {
            return author() + " " + document.name() + values + " " + answer;
        }
    }

    private final Map<String, Integer> figures = new TreeMap<>();
    private final List<Write> writes = new ArrayList<>();
    private SimulatedStores cluster;
    private SimulatedFleet fleet;

    @Test
    void whatWasAcknowledgedIsKeptAndEveryAnswerIsTrue() {
        int[] seeds = SimulatedFleet.seeds(TestSize.of(13, 61)).toArray();
        for (int seed : seeds) {
            run(seed);
            List<String> violations = violations();
            assertThat(violations).as(() -> String.join("\n", fleet.events)).isEmpty();
        }
        System.out.println("FIGURE histories of the store: " + figures);
        if (seeds.length > 1) {
            assertThat(figures).containsKeys("SAVED", "PROVISIONAL", "REFUSED", "UNKNOWN", "conflicts");
        }
    }

    @Test
    void documentsKeepThePromisesOfEveryTable() {
        TableSimulation.of(StoreHistoryTest::replica).run();
    }

    private static TableSimulation.Replica replica(SimulatedFleet.Process process, FeatureContext context) {
        DocumentTable table = new DocumentTable(
                new StoreFiles.DirectoryFiles(process.state.below("documents")), ConfigurationRules.NONE);
        assertThatNoException().isThrownBy(table::load);
        var documents = new SharedDocuments(table, process.peers, process.roster, process.worker(), table::refresh);
        documents.open();
        documents.start();
        context.addCatchUpCheck(() -> documents.isCaughtUp() ? List.of() : List.of("catching up"));
        IntFunction<DocumentKey> key = number -> new DocumentKey("applications", "app" + number);
        return new TableSimulation.Replica(
                number -> create(documents, key.apply(number)),
                number -> table.history(key.apply(number)).isPresent(),
                table::current);
    }

    private static CompletableFuture<Replication> create(SharedDocuments documents, DocumentKey key) {
        CompletableFuture<Replication> result = new CompletableFuture<>();
        documents.save(Edits.put(key, "{}", "anna", ""), new ChangeCoordinator.Callback() {
            @Override
            public void saved(SaveResult saved) {
                result.complete(saved.replication());
            }

            @Override
            public void refused(StoreException reason) {
                result.completeExceptionally(reason);
            }
        });
        return result;
    }

    private void run(long seed) {
        cluster = new SimulatedStores(seed, seed % 4 == 0 ? 2 : 3);
        fleet = cluster.fleet;
        fleet.record("seed " + seed);
        writes.clear();
        Random random = fleet.random;
        fleet.loss = 0.03;
        for (SimulatedFleet.Host host : fleet.hosts) {
            host.skew = random.nextInt(1_200_000) - 600_000;
            host.start();
        }
        fleet.run(10_000);
        for (int step = 0; step < STEPS; step++) {
            fleet.run(random.nextInt(4) == 0 ? random.nextInt(20) : random.nextInt(3_000));
            int what = random.nextInt(20);
            if (what < 5) {
                fleet.injectFault(seed % 2 == 1);
            } else if (what == 5) {
                SimulatedFiles files = cluster.of(fleet.randomHost()).files;
                files.writesLeft = random.nextInt(3);
                files.lastWriteHappens = random.nextBoolean();
            } else {
                write(cluster.of(fleet.randomHost()), random);
            }
        }
        fleet.loss = 0;
        cluster.hosts.forEach(host -> host.files.writesLeft = -1);
        fleet.repairNetwork();
        fleet.run(90_000);
        // Only what is on disk counts.
        cluster.hosts.forEach(SimulatedStores.Host::kill);
        cluster.hosts.forEach(SimulatedStores.Host::start);
        writes.forEach(write -> figures.merge(write.answer.name(), 1, Integer::sum));
    }

    /** A paused load balancer gets the request when it goes on. */
    private void write(SimulatedStores.Host host, Random random) {
        DocumentKey key = List.of(DRAINS, REGISTERS, DELETED).get(random.nextInt(3));
        if (host.machine.process() != null) {
            host.machine.process().run(() -> write(host, key, random));
        }
    }

    private void write(SimulatedStores.Host host, DocumentKey key, Random random) {
        Optional<DocumentHistory> history = host.documents().table().history(key);
        Optional<Revision> read = history.map(DocumentHistory::current);
        Write write = new Write(writes.size(), key, read.map(Revision::id).orElse(Edit.NO_DOCUMENT));
        history.ifPresent(all -> writes.stream().filter(one -> has(all, one)).forEach(write.known::add));
        writes.add(write);

        ObjectNode content = read.map(StoreHistoryTest::json).orElseGet(JsonNodeFactory.instance::objectNode);
        ObjectNode values = content.withObjectProperty("values");
        String name = key.equals(DRAINS) ? "k" + write.number : KEYS.get(random.nextInt(KEYS.size()));
        int what = key.equals(DRAINS) ? 9 : random.nextInt(9);
        boolean deletes = what == 0
                && key.equals(DELETED)
                && read.flatMap(Revision::content).isPresent();
        if (deletes) {
            KEYS.forEach(each -> write.values.put(each, ABSENT));
        } else {
            if (what == 1) {
                values.remove(name);
            } else if (what > 3) {
                values.put(name, "v" + write.number);
            }
            write.values.put(name, values.path(name).asText(ABSENT));
        }
        fleet.record(host.name + " gets " + write.author() + " " + key.name() + write.values);
        Edit edit = new Edit(
                key,
                deletes ? Optional.empty() : Optional.of(content.toString()),
                Optional.of(write.basis),
                Set.of(),
                write.author(),
                "",
                deletes ? List.of() : List.of("/values/" + name));
        Map<SimulatedFleet.Host, Integer> wipes = new HashMap<>();
        fleet.hosts.forEach(machine -> wipes.put(machine, machine.wipes));
        host.documents().save(edit, new ChangeCoordinator.Callback() {
            @Override
            public void saved(SaveResult saved) {
                write.answer = saved.replication().isProvisional() ? Answer.PROVISIONAL : Answer.SAVED;
                wipes.keySet()
                        .removeIf(machine -> !machine.equals(host.machine)
                                && !saved.replication().on().contains(machine.name));
                if (!has(host.documents().table().history(key), write)) {
                    wipes.remove(host.machine);
                }
                write.disks.putAll(wipes);
                fleet.record(write.author() + " " + saved.replication().message());
            }

            @Override
            public void refused(StoreException why) {
                write.answer = why.kind() == StoreException.Kind.UNKNOWN ? Answer.UNKNOWN : Answer.REFUSED;
                fleet.record(write.author() + " " + why.kind());
            }
        });
    }

    private static boolean has(Optional<DocumentHistory> history, Write write) {
        return history.filter(all -> has(all, write)).isPresent();
    }

    private static boolean has(DocumentHistory history, Write write) {
        return history.revisions().stream().anyMatch(one -> one.author().equals(write.author()));
    }

    private static boolean hasParent(DocumentHistory history, Write write) {
        return history.revisions().stream()
                .anyMatch(one -> one.author().equals(write.author())
                        && one.provenance().kind() == Provenance.Kind.EDIT
                        && !one.parents().isEmpty());
    }

    private static ObjectNode json(Revision revision) {
        return revision.content().map(DocumentContent::read).orElseGet(JsonNodeFactory.instance::objectNode);
    }

    private static String value(Revision revision, String key) {
        JsonNode value = json(revision).path("values").path(key);
        return value.asText(ABSENT);
    }

    private List<String> violations() {
        List<String> found = new ArrayList<>();
        DocumentTable table = cluster.hosts.get(0).documents().table();
        Configuration agreed = table.current();
        cluster.hosts.stream()
                .filter(host -> !host.documents().table().current().equals(agreed))
                .forEach(host -> found.add(host.name + " has another configuration"));
        agreed.documents()
                .values()
                .forEach(document ->
                        document.conflicts().forEach(conflict -> figures.merge("conflicts", 1, Integer::sum)));
        if (agreed.conflicting().contains(DRAINS)) {
            found.add("changes of different keys have made a conflict");
        }
        boolean wiped = fleet.hosts.stream().anyMatch(host -> host.wipes > 0);
        for (Write write : writes) {
            boolean exists = has(table.history(write.document), write);
            if (write.answer == Answer.REFUSED && exists) {
                found.add(write + " has an effect");
            }
            if (write.answer == Answer.SAVED && !wiped) {
                if (2 * write.disks.size() <= fleet.hosts.size()) {
                    found.add(write + " has no majority");
                }
                // After a deletion, there is no document once more.
                boolean unique = !(write.document.equals(DELETED) && write.basis.equals(Edit.NO_DOCUMENT));
                rivals(write)
                        .filter(other -> unique && other.answer == Answer.SAVED && other.basis.equals(write.basis))
                        .forEach(other -> found.add(write + " and " + other + " have met the same If-Match"));
            }
            if (write.isKept() && !exists) {
                found.add(write + " is gone");
            } else if (write.isKept()) {
                write.values.forEach((key, value) -> check(write, key, table).ifPresent(found::add));
            }
        }
        return found;
    }

    private Stream<Write> rivals(Write write) {
        return writes.stream().filter(other -> other != write && other.document.equals(write.document));
    }

    /** A value is in force, or is shown as a conflict, or somebody who knew it has replaced it. */
    private Optional<String> check(Write write, String key, DocumentTable table) {
        DocumentHistory history = table.history(write.document).orElseThrow();
        Document document = history.document();
        String value = write.values.get(key);
        String inForce = value(document.current(), key);
        if (inForce.equals(value)) {
            return Optional.empty();
        }
        List<Write> others = rivals(write)
                .filter(other -> other.values.containsKey(key) && has(history, other))
                .toList();
        if (!write.document.equals(DELETED)
                && others.stream()
                        .filter(other -> other.values.get(key).equals(inForce))
                        .allMatch(write.known::contains)) {
            return Optional.of(write + " has lost against '" + inForce + "', which its writer knew");
        }
        // Two writes of one value stand for each other.
        List<Write> same = Stream.concat(Stream.of(write), others.stream())
                .filter(one -> one.values.get(key).equals(value))
                .toList();
        boolean replaced = others.stream()
                .filter(other -> !same.contains(other))
                .anyMatch(other -> same.stream().anyMatch(other.known::contains));
        // A write that asks for no document may wait, and follow a deletion that it did not know at first.
        replaced |= same.stream().anyMatch(one -> one.values.size() == KEYS.size())
                && others.stream().anyMatch(other -> other.basis.equals(Edit.NO_DOCUMENT) && hasParent(history, other));
        boolean shown = document.conflicts().size() == DocumentHistory.MAX_CONFLICTS
                || document.conflicts().stream().anyMatch(one -> value(one, key).equals(value));
        return replaced || shown ? Optional.empty() : Optional.of(write + " has lost " + key + " without a conflict");
    }
}
