package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.routing.registry.Definitions.ALLOW;
import static io.scrimplb.app.routing.registry.Definitions.OPEN;
import static io.scrimplb.app.routing.registry.Definitions.OTHER_ALLOW;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Ending;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.platform.config.SharedConfigReader;
import io.scrimplb.app.platform.config.TestSettings;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults.FilterSource;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.platform.config.settings.SharedConfig.Store;
import io.scrimplb.app.routing.registry.Definitions;
import io.scrimplb.io.Json;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which changes end the access filters for all applications, especially with a second load balancer. */
class DefaultsCheckTest {
    private static final Instant NOW = Instant.ofEpochMilli(1_000);

    private FileDefaults own = FileDefaults.none("id1", "lb1");
    private List<FileDefaults> table = List.of();
    private ApplicationDefaults local = ApplicationDefaults.BUILT_IN;
    private SharedConfig shared = SharedConfig.EMPTY;
    private List<String> proxies = List.of();

    private DefaultsCheck check() {
        return new DefaultsCheck(own, table, local, shared, proxies);
    }

    /** Records the present settings, as every plan does, and returns whether applications are served. */
    private boolean serves() {
        own = check().entry(NOW);
        assertThat(check().entry(NOW)).as("a second plan changes nothing").isEqualTo(own);
        assertThat(check().error().isEmpty()).isEqualTo(check().missing().isEmpty());
        return check().missing().isEmpty();
    }

    private boolean servesWithFile(String path, String json, long time) {
        SettingsLayer settings = TestSettings.of(json);
        local = new ApplicationDefaults(
                settings, List.of(new FilterSource(new Origin(Origin.Kind.FILE, path, time), settings)), List.of());
        return serves();
    }

    private boolean servesWithDocument(String json, long stamp) {
        var reader = new SharedConfigReader(SharedConfigReader.Result.EMPTY);
        reader.put("defaults", "applications", Optional.of(json), stamp);
        shared = reader.result().config();
        return serves();
    }

    /** Removes the document's filters in the console. */
    private boolean servesAfterEnding(long stamp) {
        own = check().entryAfter(new Ending(shared.defaults().layer().accessHashes(), stamp), NOW);
        return servesWithDocument(OPEN, stamp);
    }

    private void continueOnASecondLoadBalancer() {
        table = List.of(own);
        own = FileDefaults.none("id2", "lb2");
        local = ApplicationDefaults.BUILT_IN;
    }

    @Test
    void anotherFileReplacesLostFiltersOnlyIfItIsLater() {
        servesWithFile("a", ALLOW, 5);

        assertThat(servesWithFile("b", OTHER_ALLOW, 4)).isFalse();
        assertThat(servesWithFile("a", OPEN, 4)).isFalse();
        assertThat(servesWithFile("a", ALLOW, 5)).isTrue();
        assertThat(servesWithFile("b", OTHER_ALLOW, 6)).isTrue();
    }

    private static String networks(int count) {
        return LongStream.range(0, count)
                .mapToObj(i -> "\"10.0." + i + ".1\"")
                .collect(Collectors.joining(",", "{\"allow\": [", "]}"));
    }

    @Test
    void anOlderFileServesOnlyIfItHasTheSameFilters() {
        servesWithFile("a", networks(101), 9);
        assertThat(servesWithFile("a", networks(100), 5)).isFalse();
        assertThat(servesWithFile("a", networks(101), 6)).isTrue();

        assertThat(servesWithFile("a", OPEN, 7)).isFalse();
        assertThat(servesWithFile("a", networks(2), 3)).isFalse();
        assertThat(check().error().toString()).contains("older than the one that was served", "'touch a'");
        assertThat(servesWithFile("a", networks(2), 10)).isTrue();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            'allow': '::1'                          | 'allow': '::2'                          | true
            'allow': '::1'                          | 'allow': '::1', 'when': {'paths': '/a'} | false
            'allow': '::1', 'when': {'paths': '/a'} | 'allow': '::2'                          | true
            'allow': '::1'                          | 'deny': '::1'                           | false
            'allow': '::1'                          | 'auth': {'login': 'x'}                  | false
            'auth': {'login': 'x'}                  | 'auth': {'login': 'y'}                  | true
            'deny': '::1'                           | 'deny': '::2'                           | true
            """)
    void aNewerFilterNeedsTheSameKindAndPaths(String recorded, String newer, boolean serves) {
        servesWithFile("a", ("{'filters': [{" + recorded + "}]}").replace('\'', '"'), 1);

        assertThat(servesWithFile("a", ("{'filters': [{" + newer + "}]}").replace('\'', '"'), 2))
                .isEqualTo(serves);
    }

    @Test
    void reopeningSaysWhatThenHolds() {
        servesWithFile("a", ALLOW, 5);
        servesWithFile("a", OPEN, 3);
        assertThat(check().reopening(List.of(), NOW).orElseThrow().effect()).contains("become public");

        servesWithFile("a", OTHER_ALLOW, 4);
        assertThat(check().reopening(List.of(), NOW).orElseThrow().effect())
                .contains("Networks admitted: 198.51.100.0/24.")
                .doesNotContain("public");
    }

    @Test
    void aLostDocumentIsReplacedByANewOneButNotByAnEditOfTheFile() {
        servesWithFile("a", ALLOW, 1);
        servesWithDocument(OTHER_ALLOW, 2);
        shared = SharedConfig.EMPTY;

        assertThat(servesWithFile("a", ALLOW.replace("/24", "/25"), 3)).isFalse();
        assertThat(servesWithDocument(OTHER_ALLOW.replace("/24", "/25"), 4)).isTrue();
    }

    @Test
    void aDocumentLosesItsFiltersOnlyByAnEnding() {
        servesWithDocument(ALLOW, 2);
        assertThat(servesWithDocument(OPEN, 3)).isFalse();

        servesWithDocument(ALLOW, 4);
        assertThat(servesAfterEnding(5)).isTrue();
    }

    @Test
    void aDocumentThatIsStillOnItsWayClosesNothing() {
        servesWithDocument(ALLOW, 2);
        continueOnASecondLoadBalancer();
        shared = SharedConfig.EMPTY;

        assertThat(serves()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"DATABASE, UNREAD", "DATABASE, EMBEDDED", "EMBEDDED, UNREAD"})
    void aDocumentInAStoreThatWasNeverReadClosesUntilItArrivesOrIsReopened(Store theirs, Store ours) {
        servesWithDocument(ALLOW, 2);
        SharedConfig documents = shared.withStore(theirs);
        shared = documents;
        serves();
        continueOnASecondLoadBalancer();
        shared = SharedConfig.EMPTY.withStore(ours);

        assertThat(serves()).isFalse();
        assertThat(check().error().toString()).contains("has never read the store", "'scrimp reopen defaults' on lb2");
        assertThat(servesWithFile("a", OTHER_ALLOW, 5))
                .as("with other filters in its own file")
                .isFalse();

        FileDefaults closed = own;
        own = check().reopening(List.of(), NOW).orElseThrow().entry();
        assertThat(serves()).isTrue();
        assertThat(servesWithFile("a", ALLOW, 6)).isTrue();

        own = closed;
        shared = documents;
        assertThat(serves()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"true, DATABASE", "false, UNREAD", "false, EMBEDDED"})
    void aDatabaseClosesNothingIfItWasReadBeforeOrHasNoFilters(boolean restricted, Store ours) {
        servesWithDocument(restricted ? ALLOW : OPEN, 2);
        shared = shared.withStore(Store.DATABASE);
        serves();
        continueOnASecondLoadBalancer();
        shared = SharedConfig.EMPTY.withStore(ours);

        assertThat(serves()).isTrue();
    }

    @Test
    void anEditAtAPeerThatLacksTheDatabaseClosesNobodyWhoReadsIt() {
        servesWithDocument(OTHER_ALLOW, 5);
        FileDefaults stray = own;
        shared = SharedConfig.EMPTY.withStore(Store.DATABASE);
        assertThat(serves()).as("the peer, once it has the database").isFalse();
        FileDefaults repaired = own;
        continueOnASecondLoadBalancer();
        table = List.of(stray);

        assertThat(serves()).isTrue();
        table = List.of(repaired);
        assertThat(serves())
                .as("while the database has no document that overrules the lost one")
                .isFalse();
        table = List.of();
        servesWithDocument(ALLOW, 2);
        shared = shared.withStore(Store.DATABASE);
        for (FileDefaults entry : List.of(stray, repaired)) {
            table = List.of(entry);
            assertThat(serves()).isTrue();
        }
    }

    @Test
    void aDocumentThatAPeerHasLostClosesOnlyALoadBalancerThatLacksItToo() {
        servesWithDocument(ALLOW, 2);
        shared = SharedConfig.EMPTY;
        serves();
        continueOnASecondLoadBalancer();

        assertThat(serves()).isFalse();
        assertThat(servesWithDocument(ALLOW, 2)).isTrue();
        assertThat(servesAfterEnding(3)).isTrue();
    }

    @Test
    void anEditThatMissedTheFiltersAlsoClosesTheLoadBalancerWhereItWasMade() {
        servesWithDocument(ALLOW, 2);
        servesWithDocument(OPEN, 3);
        continueOnASecondLoadBalancer();

        assertThat(serves()).isFalse();
        own = new FileDefaults("id2", "lb2", List.of(), 1, List.of(), Optional.empty(), 1, 1, 1, List.of());
        assertThat(serves()).as("although it was reopened earlier").isFalse();
        assertThat(servesWithDocument(OTHER_ALLOW, 4)).isTrue();
        assertThat(servesWithDocument(OPEN, 5)).isFalse();
        own = check().reopening(List.of(), NOW).orElseThrow().entry();
        assertThat(serves()).isTrue();
    }

    @Test
    void aFileThatAPeerHasLostStillBindsALoadBalancerWithoutFilters() {
        servesWithFile("a", ALLOW, 1);
        servesWithFile("b", OPEN, 2);
        continueOnASecondLoadBalancer();

        assertThat(serves()).isFalse();
        assertThat(servesWithFile("a", OTHER_ALLOW, 1)).isTrue();

        assertThat(servesWithFile("a", ALLOW, 2)).isTrue();
    }

    @Test
    void aProcessThatIsBeingReplacedIgnoresTheEntryOfItsSuccessor() {
        servesWithFile("a", OPEN, 1);
        FileDefaults before = own;
        servesWithFile("a", ALLOW, 2);
        table = List.of(own);
        own = before;

        assertThat(servesWithFile("a", OPEN, 1)).isTrue();
    }

    @Test
    void filtersOfAnEarlierReleaseYieldOnlyToNewerProtection() throws Exception {
        own = Json.read(Json.parse("""
                {"id": "id1", "machine": "lb1", "hashes": ["abc"], "stamp-millis": 9, "updated-millis": 9, "places": [
                  {"origin": {"kind": "file", "id": "", "time-millis": 9}, "summary": "access filters", "hashes": ["abc"]}]}
                """), FileDefaults.class);

        assertThat(serves()).isFalse();
        assertThat(servesWithFile("a", OPEN, 10)).isFalse();
        assertThat(servesWithFile("a", ALLOW, 10)).isTrue();
    }

    @Test
    void aVariableChangesAFilterWithoutChangingTheTimeOfItsFile() {
        servesWithFile("a", ALLOW, 5);

        assertThat(servesWithFile("a", OTHER_ALLOW, 5)).isTrue();
        assertThat(servesWithFile("a", OPEN, 5)).isFalse();
    }

    @Test
    void aLaterFileWithOnlySomeOfTheLostFiltersServesOnlyOnceReopened() {
        servesWithFile("a", Definitions.keys(Definitions.password("ann"), "'allow': '192.0.2.0/24'"), 5);
        assertThat(check().reopening(List.of(), NOW)).isEmpty();

        assertThat(servesWithFile("b", ALLOW, 6)).isFalse();

        own = check().reopening(List.of(), NOW).orElseThrow().entry();
        assertThat(serves()).isTrue();
    }

    @Test
    void aKindThatAPeerGainsBindsALoadBalancerWhateverOtherFiltersItHas() {
        servesWithFile("a", Definitions.keys(Definitions.password("ann")), 1);
        continueOnASecondLoadBalancer();

        assertThat(servesWithFile("a", ALLOW, 2)).isFalse();

        own = check().reopening(List.of(), NOW).orElseThrow().entry();
        assertThat(serves()).isTrue();
    }

    @Test
    void twoLoadBalancersWithDifferentKindsBothServeOnceEachIsReopened() {
        servesWithFile("a", Definitions.keys(Definitions.password("ann")), 1);
        ApplicationDefaults firstFile = local;
        continueOnASecondLoadBalancer();
        servesWithFile("a", ALLOW, 2);
        FileDefaults first = new DefaultsCheck(table.get(0), List.of(own), firstFile, shared, proxies)
                .reopening(List.of(), NOW)
                .orElseThrow()
                .entry();
        table = List.of(first);

        own = check().reopening(List.of(), NOW).orElseThrow().entry();

        assertThat(serves()).isTrue();
        assertThat(new DefaultsCheck(first, List.of(own), firstFile, shared, proxies).missing())
                .isEmpty();
    }

    @Test
    void aChangeOfTheDocumentDoesNotOverruleTheFileOfAPeer() {
        servesWithFile("a", ALLOW, 1);
        continueOnASecondLoadBalancer();

        assertThat(servesWithDocument(OTHER_ALLOW, 2)).isFalse();
    }

    @Test
    void newFiltersBindAPeerThatHasRemovedItsOwnEvenIfTheClockIsBehind() {
        long stamp = NOW.toEpochMilli() + 500;
        var peer = new FileDefaults(
                "id2", "lb2", List.of(), stamp, List.of(), Optional.empty(), stamp, stamp, stamp, List.of());
        table = List.of(peer);
        servesWithFile("a", ALLOW, 1);
        continueOnASecondLoadBalancer();
        own = peer;

        assertThat(serves()).isFalse();
    }

    @Test
    void aTrustedProxyIsLostWithItsFileButNotIfThatFileRemovesIt() {
        proxies = List.of("10.0.0.1", "10.0.0.2");
        servesWithFile("a", OPEN, 5);

        proxies = List.of("10.0.0.2");
        servesWithFile("b", OPEN, 6);
        assertThat(check().lostProxies()).containsExactly("10.0.0.1");
        servesWithFile("a", OPEN, 4);
        assertThat(check().lostProxies()).containsExactly("10.0.0.1");

        servesWithFile("a", OPEN, 6);
        assertThat(check().lostProxies()).isEmpty();
    }
}
