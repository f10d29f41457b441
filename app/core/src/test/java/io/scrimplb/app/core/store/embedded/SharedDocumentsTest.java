package io.scrimplb.app.core.store.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.core.peers.Question;
import io.scrimplb.app.core.peers.SimulatedFleet;
import io.scrimplb.app.core.peers.SimulatedNetwork;
import io.scrimplb.app.core.store.Document;
import io.scrimplb.app.core.store.DocumentContent;
import io.scrimplb.app.core.store.DocumentKey;
import io.scrimplb.app.core.store.Edit;
import io.scrimplb.app.core.store.Edits;
import io.scrimplb.app.core.store.Revision;
import io.scrimplb.app.core.store.SaveResult;
import io.scrimplb.app.core.store.StoreException;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Some load balancers in virtual time, see {@link SimulatedStores}. */
final class SharedDocumentsTest {
    private static final DocumentKey BLOG = DocumentKey.parse("applications/blog");

    private final SimulatedStores cluster = new SimulatedStores(1, 2);
    private final SimulatedStores.Host a = cluster.hosts.get(0);
    private final SimulatedStores.Host b = cluster.hosts.get(1);
    private final List<String> answers = new ArrayList<>();

    private void save(SimulatedStores.Host host, Edit edit) {
        host.documents().save(edit, new ChangeCoordinator.Callback() {
            @Override
            public void saved(SaveResult saved) {
                answers.add("on " + saved.replication().on().stream().sorted().toList() + ", not on "
                        + saved.replication().missing());
            }

            @Override
            public void refused(StoreException why) {
                answers.add(String.valueOf(why.getMessage()));
            }
        });
    }

    private void put(SimulatedStores.Host host, String document, int value) {
        save(host, Edits.put(DocumentKey.parse(document), "{\"value\":" + value + "}", host.name, ""));
    }

    private static Map<String, String> applications(SimulatedStores.Host host) {
        return host.documents().table().current().contents("applications");
    }

    private <Q> void ask(Question<Q, ?> question, Q request) {
        SimulatedFleet.Process sender = b.machine.process();
        sender.peers.ask(question, a.id(), request, Duration.ofSeconds(1), sender.worker(), answer -> {});
    }

    private void startBoth() {
        a.start();
        b.start();
        cluster.run(15_000);
    }

    @Test
    @Tag(Part.SCENARIOS)
    void aThousandDocumentsReachALoadBalancerThatJoinsInSeconds() {
        a.start();
        cluster.run(5_000);
        for (int i = 0; i < DocumentTable.MAX_DOCUMENTS; i++) {
            put(a, "applications/app-" + i, i);
        }
        put(a, "applications/one-more", 0);
        assertThat(answers).hasSize(1_001).last().asString().startsWith("the limit of 1000 documents has been reached");

        b.start();
        cluster.run(15_000);

        assertThat(applications(b)).hasSize(1_000).isEqualTo(applications(a));
    }

    @Test
    void theLargestDocumentsWithTheirHistoryAreShared() {
        startBoth();
        for (int i = 0; i < 5; i++) {
            // A quotation mark becomes longer on its way.
            String text = "\\\"".repeat((DocumentContent.MAX_CHARS - 12) / 2);
            save(a, Edits.put(BLOG, "{\"a" + i + "\":\"" + text + "\"}", "anna", ""));
            cluster.run(1_000);
        }
        b.kill();
        b.files.files.clear();
        b.start();
        cluster.run(20_000);

        assertThat(answers).containsOnly("on [lb-a, lb-b], not on {}");
        assertThat(b.documents().table().history(BLOG).orElseThrow().revisions())
                .hasSize(3)
                .isEqualTo(a.documents().table().history(BLOG).orElseThrow().revisions());
    }

    @Test
    void aBurstOfTheLargestHistoriesReachesASlowStoreAlthoughItsQueueOverflows() {
        a.start();
        cluster.run(5_000);
        String text = "\\\"".repeat((DocumentContent.MAX_CHARS - 14) / 2);
        for (int i = 0; i < 3 * SharedDocuments.FAR_BEHIND; i++) {
            save(
                    a,
                    Edits.put(
                            DocumentKey.parse("applications/app" + i / 3),
                            "{\"a" + i + "\":\"" + text + "\"}",
                            "anna",
                            ""));
        }

        // Pages are requested one at a time and cannot fill a queue, so other traffic is assumed to displace some
        // chunks.
        AtomicInteger chunks = new AtomicInteger();
        cluster.fleet.network.lose(
                message -> message.topic().equals("config-page-answer") && chunks.incrementAndGet() % 20 == 0);
        b.start();
        for (int i = 0; i < 40; i++) {
            b.machine.pause(499);
            cluster.run(500);
        }

        assertThat(chunks).hasValueGreaterThan(40);
        assertThat(applications(b)).hasSize(SharedDocuments.FAR_BEHIND).isEqualTo(applications(a));
    }

    @Test
    void charactersOfTwoPartsAreNotTornOnTheirWay() {
        startBoth();
        for (String start : List.of("", "a")) {
            // Wherever a history is cut, one of the two documents has such a character there.
            String text = start + "\uD83D\uDE00".repeat(DocumentContent.MAX_CHARS / 2 - 10);
            for (int i = 0; i < 3; i++) {
                save(
                        a,
                        Edits.put(
                                DocumentKey.parse("applications/b" + start),
                                "{\"" + i + "\":\"" + text + "\"}",
                                "",
                                ""));
                cluster.run(1_000);
            }
        }
        b.kill();
        b.files.files.clear();
        b.start();
        cluster.run(20_000);

        assertThat(answers).containsOnly("on [lb-a, lb-b], not on {}");
        assertThat(applications(b)).hasSize(2).isEqualTo(applications(a));
    }

    @Test
    void halfACharacterIsRefused() {
        startBoth();
        save(a, Edits.put(BLOG, "{\"message\":\"\\ud83d\"}", "anna", ""));

        assertThat(answers).containsExactly("a string in the document contains an unpaired surrogate, such as \\ud83d");
    }

    @Test
    void aFaultOfTheRulesRefusesAnEditOnce() {
        a.rules = candidate -> {
            throw new IllegalStateException("a fault");
        };
        a.start();
        cluster.run(5_000);
        put(a, "applications/blog", 1);
        cluster.run(30_000);

        assertThat(answers).singleElement().asString().contains("please report this");
        assertThat(applications(a)).isEmpty();
    }

    @Test
    void aDocumentFullOfFaultsIsRefusedAtOnceByTheOtherLoadBalancerToo() {
        a.rules = candidate ->
                Collections.nCopies(5_000 * candidate.documents().size(), "applications/blog: unknown key");
        startBoth();
        put(b, "applications/blog", 1);
        cluster.run(1_000);

        assertThat(answers).singleElement().asString().hasLineCount(21).endsWith("\nand 4980 more problems");
    }

    @Test
    void whoeverWaitsIsToldWhereTheChangeIsWhenItsLoadBalancerStops() {
        startBoth();
        cluster.fleet.loss = 1;
        put(a, "applications/blog", 1);
        assertThat(answers).isEmpty();

        a.documents().close();

        assertThat(answers).containsExactly("on [lb-a], not on {lb-b=does not answer}");
    }

    @Test
    void loadBalancersWithEmptyDisksAddToTheConfigurationOfOneThatWasCutOff() {
        SimulatedStores three = new SimulatedStores(1, 3);
        SimulatedStores.Host cutOff = three.hosts.get(0);
        three.hosts.forEach(SimulatedStores.Host::start);
        three.run(15_000);
        for (int i = 0; i < 116; i++) {
            put(cutOff, "applications/app-" + i, i);
        }
        three.run(5_000);
        three.partition(cutOff);
        three.hosts.subList(1, 3).forEach(host -> host.machine.wipe());
        three.hosts.forEach(SimulatedStores.Host::start);
        three.run(15_000);
        put(three.hosts.get(1), "applications/new", 1);
        three.run(1_000);

        three.partition();
        three.run(15_000);

        assertThat(three.hosts)
                .allSatisfy(host -> assertThat(applications(host)).hasSize(117));
    }

    private void put(SimulatedStores.Host host, String json) {
        save(host, Edits.put(BLOG, json.replace('\'', '"'), host.name, ""));
        cluster.run(200);
    }

    /** Starts both with a document, and cuts them off from each other. */
    private void splitWith(String json) {
        startBoth();
        put(a, json);
        cluster.partition(a);
        cluster.run(5_000);
    }

    /** Heals the partition, and returns the document that both have then. */
    private Document healed() {
        cluster.partition();
        cluster.run(15_000);
        Document document = a.documents().table().current().documents().get(BLOG);
        assertThat(b.documents().table().current().documents().get(BLOG)).isEqualTo(document);
        return document;
    }

    private static String json(Revision revision) {
        return revision.content().orElse("deleted").replace('"', '\'');
    }

    @Test
    void changesOfDifferentKeysAllHoldWithoutAConflict() {
        splitWith("{'weight':1,'endpoints':{'x':{'state':'draining'}}}");
        put(a, "{'weight':2,'endpoints':{'x':{'state':'draining'},'y':{'state':'draining'}}}");
        put(b, "{'weight':1,'endpoints':{'z':{'state':'disabled'}}}");

        Document document = healed();

        assertThat(json(document.current()))
                .isEqualTo("{'weight':2,'endpoints':{'z':{'state':'disabled'},'y':{'state':'draining'}}}");
        assertThat(document.conflicts()).isEmpty();
    }

    @Test
    void aConflictIsOnlyAboutItsKeyAndEachKeyGoesToItsLaterWrite() {
        splitWith("{'k':0}");
        put(a, "{'k':1}");
        put(b, "{'k':2}");
        put(a, "{'k':1,'a':1}");

        Document document = healed();

        assertThat(json(document.current())).isEqualTo("{'k':2,'a':1}");
        assertThat(document.conflicts()).extracting(SharedDocumentsTest::json).containsExactly("{'k':1,'a':1}");
    }

    @Test
    void aWriteThatRepeatsTheValueOutranksAnEarlierDeletion() {
        splitWith("{'k':0}");
        save(a, Edits.delete(BLOG, "anna", ""));
        cluster.run(1_000);
        put(b, "{'k':0}");

        Document document = healed();

        assertThat(json(document.current())).isEqualTo("{'k':0}");
        assertThat(document.conflicts()).extracting(SharedDocumentsTest::json).containsExactly("deleted");
    }

    @Test
    void aSlowClockLosesNeitherToAnEarlierChangeNorToAConflict() {
        b.machine.skew = -600_000;
        splitWith("{'k':0}");
        put(a, "{'k':1}");
        put(b, "{'k':2}");
        assertThat(json(healed().current())).isEqualTo("{'k':2}");

        a.kill();
        b.kill();
        b.start();
        cluster.run(10_000);
        put(b, "{'k':3}");
        a.start();
        assertThat(json(healed().current())).isEqualTo("{'k':3}");
    }

    @Test
    void twoChangesThatAreNotValidTogetherAreAConflict() {
        a.rules = candidate ->
                candidate.content(BLOG).orElse("").matches(".*x.*y.*|.*y.*x.*") ? List.of("x and y") : List.of();
        b.rules = a.rules;
        splitWith("{}");
        put(a, "{'x':1}");
        put(b, "{'y':1}");

        Document document = healed();

        assertThat(json(document.current())).isEqualTo("{'y':1}");
        assertThat(document.conflicts()).extracting(SharedDocumentsTest::json).containsExactly("{'x':1}");
    }

    @Test
    void aSideWithMoreChangesThanAreKeptIsStillMergedByKey() {
        splitWith("{'gone':1}");
        for (int i = 0; i < 2 * DocumentHistory.MAX_REVISIONS; i++) {
            put(a, "{'first':1,'count':" + i + "}");
        }
        put(b, "{'gone':1,'b':1}");

        Document document = healed();

        assertThat(json(document.current())).isEqualTo("{'b':1,'first':1,'count':199}");
        assertThat(document.conflicts()).isEmpty();
    }

    @Test
    void oneThatReturnsHasCaughtUpOnlyWithAllChangesAndTheOtherStaysSo() {
        startBoth();
        b.kill();
        cluster.run(5_000);
        for (int i = 0; i < 101; i++) {
            put(a, "applications/app-" + i, i);
        }

        b.start();
        assertCatchesUp(101);

        b.machine.pause(10_000);
        cluster.run(7_000);
        put(a, "applications/during-the-pause", 1);
        cluster.run(3_000);
        assertCatchesUp(102);
    }

    private void assertCatchesUp(int documents) {
        for (int millis = 0; !b.documents().isCaughtUp(); millis++) {
            assertThat(millis).isLessThan(10_000);
            assertThat(a.documents().isCaughtUp()).isTrue();
            cluster.run(1);
        }
        assertThat(applications(b)).hasSize(documents);
    }

    @Test
    void oneOfTwoGoesOnAloneAfterSomeSeconds() {
        startBoth();
        a.kill();
        b.kill();
        b.start();
        assertThat(b.documents().isCaughtUp()).isFalse();
        cluster.run(3_000 + SharedDocuments.MEETING_MILLIS);

        assertThat(b.documents().isCaughtUp()).isTrue();
    }

    @Test
    void twoOperatorsAtTheSameMomentGetOneWinnerAndNoConflictWhileTheLoadBalancersSeeEachOther() {
        DocumentKey key = BLOG;
        for (long seed = 1; seed <= 20; seed++) {
            SimulatedStores cluster = new SimulatedStores(seed, 3);
            cluster.hosts.forEach(SimulatedStores.Host::start);
            cluster.run(15_000);
            for (int round = 0; round < 5; round++) {
                List<String> answers = new ArrayList<>();
                for (SimulatedStores.Host host : cluster.hosts) {
                    Optional<Document> known = Optional.ofNullable(
                            host.documents().table().current().documents().get(key));
                    String expected =
                            known.map(document -> document.current().id()).orElse(Edit.NO_DOCUMENT);
                    Edit edit = Edits.ifCurrent(
                            Edits.put(key, "{\"from\":\"" + host.name + round + "\"}", host.name, ""), expected);
                    cluster.fleet.after(
                            cluster.fleet.random.nextInt(10),
                            () -> host.documents().save(edit, new ChangeCoordinator.Callback() {
                                @Override
                                public void saved(SaveResult saved) {
                                    answers.add("saved on "
                                            + saved.replication().on().size());
                                }

                                @Override
                                public void refused(StoreException why) {
                                    answers.add(why.kind().toString());
                                }
                            }));
                }
                cluster.run(2_000);
                assertThat(answers).as("seed %s", seed).containsExactlyInAnyOrder("saved on 3", "CHANGED", "CHANGED");
            }
            for (SimulatedStores.Host host : cluster.hosts) {
                assertThat(host.documents()
                                .table()
                                .current()
                                .documents()
                                .get(key)
                                .conflicts())
                        .isEmpty();
            }
        }
    }

    @Test
    void aFullDiskOfTheCoordinatorBlocksNoChangeAtAnotherLoadBalancer() {
        startBoth();
        a.files.full = true;
        put(b, "applications/blog", 1);
        cluster.run(1_000);

        assertThat(answers).containsExactly("on [lb-b], not on {lb-a=cannot write it: No space left on device}");
        assertThat(applications(a)).isEqualTo(Map.of("blog", "{\"value\":1}")).isEqualTo(applications(b));
    }

    @Test
    void aFullDiskOfTheOtherLoadBalancerIsSaidAndItsOwnRefusesTheChange() {
        startBoth();
        b.files.full = true;
        put(a, "applications/blog", 1);
        cluster.run(1_000);
        a.files.full = true;
        put(a, "applications/blog", 2);
        put(b, "applications/blog", 3);
        cluster.run(1_000);

        assertThat(answers)
                .containsExactly(
                        "on [lb-a], not on {lb-b=cannot write it: No space left on device}",
                        "the change was not saved, because memory cannot be written: No space left on device",
                        "the change was not saved, because memory cannot be written: No space left on device");
        assertThat(applications(b)).isEqualTo(Map.of("blog", "{\"value\":1}")).isEqualTo(applications(a));

        b.files.full = false;
        cluster.run(11_000);
        b.kill();
        b.start();
        assertThat(applications(b)).containsKey("blog");
    }

    @Test
    void anEditLeavesConflictsAloneUnlessItDecidesThem() {
        startBoth();
        cluster.partition(a);
        cluster.run(5_000);
        put(a, "applications/blog", 1);
        cluster.run(1_000);
        put(b, "applications/blog", 2);
        cluster.partition();
        cluster.run(15_000);
        Document both = a.documents().table().current().documents().get(BLOG);
        assertThat(both.content()).contains("{\"value\":2}");
        Revision loser = both.conflicts().get(0);

        put(a, "applications/blog", 3);
        cluster.run(1_000);
        assertThat(b.documents().table().current().documents().get(BLOG).conflicts())
                .extracting(Revision::id)
                .containsExactly(loser.id());

        save(a, new Edit(BLOG, loser.content(), Optional.empty(), Set.of(loser.id()), "anna", "", List.of()));
        cluster.run(1_000);
        assertThat(b.documents().table().current().documents().get(BLOG).conflicts())
                .isEmpty();
        assertThat(applications(b)).containsEntry("blog", "{\"value\":1}");
    }

    @Test
    void aCoordinatorThatHangsDelaysAChangeForSomeSecondsOnly() {
        startBoth();
        // It stays in the view, but hears nothing.
        cluster.fleet.loss = 1;
        put(b, "applications/blog", 1);
        cluster.run(8_000);

        assertThat(answers).containsExactly("on [lb-b], not on {lb-a=does not answer}");
        cluster.fleet.loss = 0;
        cluster.run(10_000);
        assertThat(applications(a)).containsKey("blog");
    }

    @Test
    void anOldRevisionIsForgottenButNeverBecomesAConflictAgain() {
        startBoth();
        put(a, "applications/blog", -1);
        cluster.run(1_000);
        b.kill();
        cluster.run(5_000);
        for (int i = 0; i < 3 * DocumentHistory.MAX_REVISIONS; i++) {
            put(a, "applications/blog", i);
        }
        b.start();
        cluster.run(15_000);

        Document document = b.documents().table().current().documents().get(BLOG);
        assertThat(document.content()).contains("{\"value\":299}");
        assertThat(document.conflicts()).isEmpty();
        assertThat(b.documents().table().history(BLOG).orElseThrow().revisions())
                .hasSize(1 + DocumentHistory.MAX_REVISIONS);
    }

    @Test
    void whateverAnotherLoadBalancerSendsChangesNothingUnlessItIsValid() throws IOException {
        startBoth();
        put(a, "applications/blog", 1);
        cluster.run(1_000);
        DocumentTable table = a.documents().table();
        Revision good = table.current().documents().get(BLOG).current();
        Revision forged = new Revision(good.id(), BLOG, 9, List.of(), good.content(), "x", good.time(), "");
        Revision noObject = Revision.of(BLOG, List.of(good), Optional.of("[]"), "x", good.time(), "");
        List<String> texts =
                new ArrayList<>(List.of("", "{", "[]", "{\"v\":2}", "{\"type\":\"digests\",\"digests\":{\"x\":1}}"));
        for (Revision bad : List.of(forged, noObject)) {
            ask(ChangeCoordinator.STORE, bad);
            ask(ChangeCoordinator.PROPOSE, new ChangeCoordinator.Proposal(bad, Optional.empty()));
            texts.add(BLOG + "\n" + RevisionCodec.write(bad));
        }
        texts.add(BLOG + "\n{\"replaced\":[\"" + good.id() + "\"]}");
        texts.forEach(text -> cluster.fleet.network.send(
                new SimulatedNetwork.Message(b.id(), a.id(), SharedDocuments.DEFINITION.name(), text)));
        cluster.run(1_000);

        assertThat(table.current().documents().get(BLOG)).isEqualTo(new Document(good, List.of()));
    }
}
