package io.scrimplb.app.platform.store.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Rosters;
import io.scrimplb.app.platform.peers.SimulatedNetwork;
import io.scrimplb.app.platform.process.PatientWorker;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Edits;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.app.platform.store.SaveResult;
import io.scrimplb.app.platform.store.StoreException;
import io.scrimplb.testing.Part;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class EmbeddedStoreTest {
    private static final DocumentKey BLOG = DocumentKey.parse("applications/blog");

    @TempDir
    private Path directory;

    private final Map<String, EmbeddedStore> stores = new HashMap<>();

    private final Map<String, Peers> peers = new HashMap<>();
    private final SimulatedNetwork network = new SimulatedNetwork();

    @AfterEach
    void close() {
        stores.values().forEach(EmbeddedStore::close);
    }

    private EmbeddedStore create(String name) {
        peers.put(name, new Peers());
        stores.put(
                name,
                new EmbeddedStore(
                        new StateDirectory(directory.resolve(name)),
                        candidate -> List.of(),
                        peers.get(name),
                        Rosters.of(peers.get(name)),
                        PatientWorker::new));
        return stores.get(name);
    }

    private EmbeddedStore start(String name) {
        EmbeddedStore store = create(name);
        assertThatNoException().isThrownBy(() -> store.open(new FeatureContext()));
        return store;
    }

    private void join(String... names) {
        for (String name : names) {
            network.join(name, peers.get(name));
        }
    }

    private Path file() {
        return directory.resolve("lb-a/shared-configuration/documents.jsonl");
    }

    @Test
    void aStoreThatWasNeverOpenedLeavesTheDiskAlone() {
        create("lb-a").close();

        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void anEarlyListenerBeginsWithWhatIsOnDisk() throws Exception {
        try (EmbeddedStore before = start("lb-a")) {
            join("lb-a");
            before.save(Edits.put(BLOG, "{}", "anna", ""));
        }
        List<Map<String, String>> calls = new ArrayList<>();
        EmbeddedStore store = create("lb-a");

        store.listen(configuration -> calls.add(configuration.contents("applications")));
        assertThatNoException().isThrownBy(() -> store.open(new FeatureContext()));

        assertThat(calls).containsExactly(Map.of("blog", "{}"));
    }

    @Test
    void aChangeIsThereAfterARestartWithItsHistory() throws Exception {
        EmbeddedStore store = start("lb-a");
        join("lb-a");
        store.save(Edits.put(BLOG, "{ \"weight\": 1 }", "anna", "first"));
        Revision second =
                store.save(Edits.put(BLOG, "{\"weight\":2}", "ben", "")).revision();
        store.close();

        EmbeddedStore again = start("lb-a");

        assertThat(again.current().content(BLOG)).contains("{\"weight\":2}");
        assertThat(again.history(BLOG)).extracting(Revision::author).containsExactly("ben", "anna");
        assertThat(again.history(BLOG).get(0)).isEqualTo(second);
    }

    @Test
    void anAnswerTellsWhichLoadBalancersHaveTheChangeAndWhichAreAway() throws Exception {
        EmbeddedStore a = start("lb-a");
        EmbeddedStore b = start("lb-b");
        join("lb-a", "lb-b");

        assertThat(b.save(Edits.put(BLOG, "{}", "anna", "")).replication().on())
                .containsExactlyInAnyOrder("lb-a", "lb-b");
        assertThat(a.current().content(BLOG)).contains("{}");

        stores.remove("lb-b").close();
        network.leave("lb-b");
        SaveResult alone = a.save(Edits.put(BLOG, "{\"weight\":2}", "anna", ""));
        assertThat(alone.replication().message()).isEqualTo("provisional: saved on 1 of 2: lb-b is away");
    }

    @Test
    void listenersHaveTheNewConfigurationBeforeTheChangeIsAnswered() throws Exception {
        EmbeddedStore store = start("lb-a");
        join("lb-a");
        List<Map<String, String>> received = new ArrayList<>();
        store.listen(configuration -> received.add(configuration.contents("applications")));

        store.save(Edits.put(BLOG, "{}", "anna", ""));

        assertThat(received).containsExactly(Map.of(), Map.of("blog", "{}"));
    }

    @Test
    void aDamagedLineCostsOneRevisionAndTheDamagedFileIsKept() throws Exception {
        EmbeddedStore store = start("lb-a");
        join("lb-a");
        store.save(Edits.put(BLOG, "{\"weight\":1}", "anna", ""));
        store.save(Edits.put(BLOG, "{\"weight\":2}", "anna", ""));
        store.close();
        Files.writeString(file(), Files.readString(file()).replace("\\\"weight\\\":2", "\\\"weight\\\":7"));

        EmbeddedStore again = start("lb-a");

        assertThat(again.current().content(BLOG)).contains("{\"weight\":1}");
        assertThat(again.status().problems()).hasSize(1);
        assertThat(file()).content().contains("\\\"weight\\\":7");
    }

    @Test
    void aDirectoryThatCannotBeWrittenIsNotAcknowledged() throws Exception {
        EmbeddedStore store = start("lb-a");
        join("lb-a");
        store.save(Edits.put(BLOG, "{\"weight\":1}", "anna", ""));
        // A directory in the place of the new file fails for root, too.
        Files.createDirectories(file().resolveSibling("documents.jsonl.new").resolve("full"));

        assertThat(store.save(Edits.put(BLOG, "{}", "anna", "")).replication().isUnsaved())
                .isTrue();
        assertThat(store.status().problems()).hasSize(1);
    }

    @Test
    @Tag(Part.TIMING)
    void aStoppingLoadBalancerRefusesChangesAtOnce() throws Exception {
        EmbeddedStore store = start("lb-a");
        CountDownLatch refused = new CountDownLatch(1);
        // No view yet, so this edit waits.
        Thread waiting = new Thread(() -> {
            try {
                store.save(Edits.put(BLOG, "{}", "anna", ""));
            } catch (StoreException e) {
                refused.countDown();
            }
        });
        waiting.start();

        store.close();

        assertThat(refused.await(3, TimeUnit.SECONDS)).isTrue();
        assertThatThrownBy(() -> store.save(Edits.put(BLOG, "{}", "anna", "")))
                .hasMessage("the load balancer is stopping; try another load balancer");
    }

    @Test
    void aFileThatCannotBeReadIsNotOverwritten() throws Exception {
        // Even root cannot read a directory as a file.
        Files.createDirectories(file());
        EmbeddedStore store = start("lb-a");
        join("lb-a");

        store.save(Edits.put(BLOG, "{}", "anna", ""));
        store.save(Edits.put(BLOG, "{\"weight\":1}", "anna", ""));

        assertThat(file().resolveSibling("documents.jsonl.unreadable")).exists();
        assertThat(file().resolveSibling("documents.jsonl.unreadable-2")).doesNotExist();
    }
}
