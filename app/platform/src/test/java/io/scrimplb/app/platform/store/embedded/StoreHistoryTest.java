package io.scrimplb.app.platform.store.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.SimulatedFleet;
import io.scrimplb.app.platform.peers.SimulatedFleet.Host;
import io.scrimplb.app.platform.peers.TableSimulation;
import io.scrimplb.app.platform.store.Document;
import io.scrimplb.app.platform.store.DocumentContent;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Edit;
import io.scrimplb.app.platform.store.Edits;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.app.platform.store.SaveResult;
import io.scrimplb.testing.Part;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Embedded stores in simulated time. */
@Tag(Part.SLOW)
final class StoreHistoryTest {
    private static final DocumentKey BLOG = DocumentKey.parse("applications/blog");

    private final Map<Host, EmbeddedStore> stores = new HashMap<>();
    private final SimulatedFleet fleet =
            new SimulatedFleet(1, 2, process -> stores.put(process.host, open(process, new FeatureContext())));
    private final Host a = fleet.hosts.get(0);
    private final Host b = fleet.hosts.get(1);

    private static EmbeddedStore open(SimulatedFleet.Process process, FeatureContext context) {
        var store = new EmbeddedStore(
                process.state, candidate -> List.of(), process.peers, process.roster, name -> process.worker());
        store.open(context);
        process.onExit.add(store::close);
        return store;
    }

    @BeforeEach
    void start() {
        fleet.hosts.forEach(Host::start);
        fleet.run(10_000);
    }

    private SaveResult save(Host host, Edit edit) {
        CompletableFuture<SaveResult> result = stores.get(host).submit(edit);
        fleet.run(10_000);
        return result.getNow(null);
    }

    private Revision put(Host host, String content) {
        return save(host, Edits.put(BLOG, content, host.name, "")).revision();
    }

    private void partition(Host... side) {
        fleet.partition(List.of(side));
        fleet.run(10_000);
    }

    private Document agreedDocument() {
        assertThat(stores.get(a).history(BLOG)).isEqualTo(stores.get(b).history(BLOG));
        return stores.get(a).current().documents().get(BLOG);
    }

    @Test
    void documentsKeepThePromisesOfEveryTable() {
        IntFunction<DocumentKey> key = number -> new DocumentKey("applications", "app" + number);
        TableSimulation.of((process, context) -> {
                    EmbeddedStore store = open(process, context);
                    return new TableSimulation.Replica(
                            number -> {
                                var unused = store.submit(
                                        number % 3 == 0
                                                ? Edits.delete(BLOG, "anna", "")
                                                : Edits.put(BLOG, "{\"weight\":" + number + "}", "anna", ""));
                                return store.submit(Edits.put(key.apply(number), "{}", "anna", ""))
                                        .thenApply(SaveResult::replication);
                            },
                            number -> store.current().content(key.apply(number)).isPresent(),
                            () -> List.of(store.current(), store.history(BLOG)));
                })
                .run();
    }

    @Test
    void theLaterOfTwoConcurrentEditsOfOneKeyWinsAndTheOtherStaysInTheHistory() {
        put(a, "{}");
        partition(b);
        put(a, "{\"a\":1}");
        Revision earlier = put(a, "{\"a\":2}");
        Revision later = put(b, "{\"a\":3}");
        partition();

        assertThat(agreedDocument().current()).isEqualTo(later);
        assertThat(agreedDocument().lost()).containsExactly(earlier);
    }

    @Test
    void repeatingTheContentOverrulesAnEarlierDeletion() {
        put(a, "{}");
        put(a, "{}");
        partition(b);
        save(a, Edits.delete(BLOG, "anna", ""));
        put(b, "{}");
        partition();

        assertThat(agreedDocument().content()).contains("{}");
    }

    @Test
    void anEditReplacesWhatItsLoadBalancerKnewEvenWithASlowClock() {
        b.skew = -600_000;
        put(a, "{\"a\":1}");
        Revision second = put(b, "{}");

        assertThat(agreedDocument().current()).isEqualTo(second);
        assertThat(agreedDocument().lost()).isEmpty();
    }

    @Test
    void anOutdatedCopyIsNotMistakenForALostEdit() {
        put(a, "{}");
        partition(b);
        IntStream.range(0, 15).forEach(number -> put(a, "{\"a\":" + number + "}"));
        partition();

        assertThat(agreedDocument().lost()).isEmpty();
    }

    @Test
    void anEditAtAnEmptyDiskIsCheckedAgainstTheDocumentsOfTheOthers() {
        put(a, "{\"a\":1}");
        b.wipe();
        b.start();

        assertThatThrownBy(() -> save(b, Edits.ifCurrent(Edits.put(BLOG, "{}", "anna", ""), Edit.NO_DOCUMENT)))
                .hasMessageContaining("was changed by lb-a");
    }

    @ParameterizedTest
    @ValueSource(strings = {"\\\"", "\uD83D\uDE00"})
    void tenRevisionsOfTheLargestDocumentAreShared(String twoChars) {
        String text = twoChars.repeat((DocumentContent.MAX_CHARS - 12) / 2);
        IntStream.range(0, 11).forEach(number -> put(a, "{\"" + number + "\":\"" + text + "\"}"));
        b.wipe();
        b.start();
        fleet.run(10_000);

        assertThat(stores.get(b).history(BLOG))
                .hasSize(10)
                .isEqualTo(stores.get(a).history(BLOG));
    }

    @Test
    void halfACharacterIsRefused() {
        assertThatThrownBy(() -> put(a, "{\"message\":\"\\ud83d\"}")).hasMessageContaining("unpaired surrogate");
    }

    @ParameterizedTest
    @CsvSource({"0, 1000", "24000, 164"})
    @Tag(Part.SCENARIOS)
    void aFullStoreRefusesMoreUntilADocumentIsDeleted(int chars, int fitting) {
        b.kill();
        fleet.run(10_000);
        String content = "{\"a\":\"" + "x".repeat(chars) + "\"}";
        for (int number = 0; number < fitting; number++) {
            var unused =
                    stores.get(a).submit(Edits.put(new DocumentKey("applications", "app" + number), content, "", ""));
        }
        assertThatThrownBy(() -> put(a, content)).hasMessageContaining("delete some documents");

        save(a, Edits.delete(DocumentKey.parse("applications/app0"), "", ""));
        put(a, content);
        b.start();
        fleet.run(15_000);

        assertThat(stores.get(b).current().contents("applications")).hasSize(fitting);
    }
}
