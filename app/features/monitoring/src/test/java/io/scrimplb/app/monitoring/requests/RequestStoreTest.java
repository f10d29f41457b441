package io.scrimplb.app.monitoring.requests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.scrimplb.app.monitoring.config.RequestLogConfig;
import io.scrimplb.app.monitoring.requests.LogQuery.Period;
import io.scrimplb.app.monitoring.requests.LogQuery.Scope;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.proxy.telemetry.CacheOutcome;
import io.scrimplb.proxy.telemetry.ErrorCause;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RequestStoreTest {
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private StoreFixture log;

    @BeforeEach
    void start(@TempDir Path state) {
        log = new StoreFixture(state.resolve(RequestStore.DIRECTORY), 100_000_000);
    }

    private void visit(String path) {
        log.send(1, visit -> visit.path = path);
        log.pass(SECOND);
    }

    @Test
    void aRequestIsListedAtOnceAndOnlyOnceAndOutlastsACrash() {
        visit("/first");
        log.send(1, visit -> visit.path = "/second");
        assertThat(log.paths()).containsExactly("/second", "/first");
        log.pass(SECOND);
        assertThat(log.paths()).containsExactly("/second", "/first");

        log.start();
        visit("/third");

        assertThat(log.paths()).containsExactly("/third", "/second", "/first");
    }

    @Test
    void theFilesArePrivateAndHoldNoQueryOrCredentials() throws IOException {
        log.send(1, visit -> {
            visit.path = "/cart;jsessionid=secret?token=secret";
            visit.referrer = "https://anna:secret;secret@other.test/@page?q=secret#secret";
        });
        log.pass(SECOND);

        assertThat(log.stored()).contains("/cart", "https://other.test/@page").doesNotContain("secret", "anna");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(log.directory)))
                .isEqualTo("rwx------");
        assertThat(PosixFilePermissions.toString(
                        Files.getPosixFilePermissions(log.files().get(0))))
                .isEqualTo("rw-------");
    }

    @Test
    void whatAVisitorSendsBecomesPrintableTextByWhichItCanBeFound() {
        String utf8 =
                new String("J\u00fcrgen \u202e\u009b".getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
        log.send(1, visit -> visit.userAgent = utf8 + "\t" + "\u00ff".repeat(1_000));

        String shown = log.list(Scope.ALL, Map.of()).get(0).text(Field.USER_AGENT);

        assertThat(shown).startsWith("J\u00fcrgen ???\ufffd");
        assertThat(log.list(Scope.ALL, Map.of(Field.USER_AGENT, shown))).hasSize(1);
    }

    @Test
    void requestsThatAreNotToBeLoggedAreOnlyCounted() throws IOException {
        log.send(3, visit -> {
            visit.path = "/private";
            visit.chosen = false;
        });
        log.pass(SECOND);

        assertThat(log.paths()).isEmpty();
        assertThat(log.count(Map.of(Field.APPLICATION, "blog"))).isEqualTo(3);
        assertThat(log.stored()).doesNotContain("/private", "203.0.113.9", "curl");
    }

    @Test
    void ifNothingIsLoggedByDefaultUnroutedRequestsAreOnlyCountedToo() throws IOException {
        log.store.setLogsByDefault(false);
        unrouted("198.51.100.1", "blgo.test");
        visit("/of-an-application-that-logs");

        assertThat(log.count(Map.of())).isEqualTo(2);
        assertThat(log.stored()).contains("/of-an-application-that-logs").doesNotContain("198.51.100.1", "blgo");
    }

    @Test
    void aSummaryHasStepsOfFiveMinutesAndTheTopValuesAndEachValueNarrowsIt() {
        log.send(5, visit -> visit.user = "anna");
        log.pass(Duration.ofDays(1));
        log.send(20, visit -> {
            visit.path = "/search";
            visit.userAgent = "crawler";
            visit.status = 503;
            visit.millis = 2_000;
        });
        log.pass(Duration.ofDays(1));

        Tally all = log.tally(Map.of());

        int incident = all.requests().indexOf(20L);
        assertThat(incident - all.requests().indexOf(5L)).isEqualTo(24 * 12);
        assertThat(all.errors().get(incident)).isEqualTo(20);
        assertThat(all.latencies().get(incident).percentile(0.95)).isBetween(1.8, 2.2);
        assertThat(all.isEstimated()).isFalse();
        assertThat(all.top(10).get(Field.PATH))
                .extracting(TopValues.Value::value, TopValues.Value::requests, TopValues.Value::errors)
                .containsExactly(tuple("/search", 20L, 20L), tuple("/", 5L, 0L));
        all.top(10)
                .forEach((field, values) -> values.forEach(value ->
                        assertThat(log.count(Map.of(field, value.value()))).isEqualTo(value.requests())));
        assertThat(log.count(Map.of(Field.STATUS, "5xx"))).isEqualTo(20);
    }

    @Test
    void aPeriodHasOnlyItsOwnRequests() {
        long start = log.clock.millis();
        for (int minutes = 0; minutes < 180; minutes += 20) {
            String path = "/" + minutes;
            log.send(1, visit -> visit.path = path);
            log.pass(Duration.ofMinutes(20));
        }
        var period = new Period(start + TimeUnit.MINUTES.toMillis(40), start + TimeUnit.MINUTES.toMillis(100));

        assertThat(log.list(new LogQuery(Scope.ALL, period, 0, Map.of(), "", 10, true)))
                .map(request -> request.text(Field.PATH))
                .containsExactly("/80", "/60", "/40");
    }

    @Test
    void aBurstIsStoredInFullAndAFloodIsSampledButCountedExactly() throws IOException {
        log.send(5_000, visit -> visit.path = "/burst");
        assertThat(log.tally(Map.of()).isEstimated()).isFalse();

        log.send(200_000, visit -> visit.path = "/flood");
        log.send(1, visit -> {
            visit.path = "/broken";
            visit.status = 500;
        });
        log.send(1, visit -> visit.application = "shop");
        log.pass(SECOND);
        visit("/afterwards");

        assertThat(log.count(Map.of(Field.PATH, "/flood"))).isEqualTo(200_000);
        assertThat(log.count(Map.of(Field.PATH, "/afterwards"))).isEqualTo(1);
        assertThat(log.list(Scope.FAILED, Map.of())).hasSize(1);
        assertThat(log.list(Scope.ALL, Map.of(Field.APPLICATION, "shop"))).hasSize(1);
        assertThat(log.tally(Map.of()).isEstimated()).isTrue();
        assertThat(log.stored()).hasSizeLessThan(1_000_000);
    }

    @Test
    void theMostFrequentPathIsFoundAmongMoreThanFitInMemory() {
        AtomicInteger next = new AtomicInteger();
        log.send(9_000, visit -> visit.path = next.incrementAndGet() % 100 == 0 ? "/login" : "/page/" + next);

        assertThat(log.tally(Map.of()).top(1).get(Field.PATH))
                .extracting(TopValues.Value::value, TopValues.Value::requests)
                .containsExactly(tuple("/login", 90L));
    }

    @Test
    void aThousandValuesAreCountedExactlyAndASteadyNewcomerStillGetsIn() {
        AtomicInteger next = new AtomicInteger();
        log.send(3_000, visit -> visit.path = "/" + next.incrementAndGet() % 1_000);
        Tally few = log.tally(Map.of());
        assertThat(few.isEstimated()).isFalse();
        assertThat(few.top(1_000).get(Field.PATH)).hasSize(1_000).allMatch(value -> value.requests() == 3);

        log.send(6_000, visit -> visit.path = next.incrementAndGet() % 50 == 0 ? "/steady" : "/once/" + next);
        // The newest requests are read first, and fill the table with values that are more frequent at first.
        for (int round = 0; round < 3; round++) {
            log.pass(Duration.ofHours(1));
            log.send(9_000, visit -> visit.path = "/later/" + next.incrementAndGet() % 4_500);
        }

        assertThat(log.tally(Map.of()).top(1).get(Field.PATH).get(0).value()).isEqualTo("/steady");
    }

    @Test
    void aScannerHidesNoMistypedDomainEvenIfItChangesItsIpv6Address() {
        unrouted("198.51.100.1", "blgo.test");
        for (int i = 1; i < 300; i++) {
            log.pass(Duration.ofMillis(1));
            unrouted("2001:db8::" + i, "scan" + i + ".test");
        }

        assertThat(log.list(log.query(Scope.UNROUTED, Map.of(), 20)))
                .hasSize(Listing.UNROUTED_PER_CLIENT + 1)
                .map(request -> request.text(Field.HOST))
                .startsWith("scan299.test")
                .endsWith("blgo.test");
    }

    private void unrouted(String client, String host) {
        log.send(1, visit -> {
            visit.application = null;
            visit.error = ErrorCause.UNKNOWN_HOST;
            visit.client = client;
            visit.host = host;
        });
    }

    @Test
    void requestsExpireAfterTheConfiguredTime() throws IOException {
        visit("/old");
        log.pass(Duration.ofDays(6));
        visit("/recent");
        assertThat(log.paths()).containsExactly("/recent", "/old");

        log.pass(Duration.ofDays(2));
        assertThat(log.stored()).contains("/recent").doesNotContain("/old");

        log.keep = Duration.ofDays(1);
        log.pass(MINUTE);
        assertThat(log.paths()).isEmpty();
        assertThat(log.files()).isEmpty();
    }

    @Test
    void whenItIsOffTheLastRequestsStayInMemoryAndNeverReachTheDisk() throws IOException {
        visit("/before");
        log.keep = Duration.ZERO;
        visit("/while-off");

        assertThat(log.files()).isEmpty();
        assertThat(log.paths()).contains("/while-off");

        log.keep = RequestLogConfig.WEEK;
        log.pass(MINUTE);
        visit("/after");
        assertThat(log.stored()).contains("/after").doesNotContain("/while-off", "/before");
    }

    @Test
    void aNearlyFullDiskIsLeftAloneAndReportedUntilItHasSpaceAgain() throws IOException {
        visit("/before");
        log.freeBytes = RequestFiles.RESERVE_BYTES - 1;
        visit("/meanwhile");

        assertThat(log.stored()).doesNotContain("/meanwhile");
        assertThat(log.paths()).containsExactly("/meanwhile", "/before");
        assertThat(log.store.problems()).singleElement().asString().contains("less than 50 MB are free");

        log.freeBytes = Long.MAX_VALUE;
        log.pass(MINUTE);
        assertThat(log.store.problems()).isEmpty();
        log.start();
        assertThat(log.paths()).containsExactly("/meanwhile", "/before");
    }

    @Test
    void aDiskThatTakesNothingCostsBoundedMemory() {
        log.freeBytes = 0;
        AtomicInteger next = new AtomicInteger();
        log.send(10_000, visit -> visit.path = "/" + next.incrementAndGet() + "x".repeat(240));

        assertThat(log.count(Map.of())).isBetween(1_000L, (long) RecentBlocks.MAX_BLOCKS * Block.BYTES / 240);
        assertThat(log.paths().get(0)).startsWith("/10000x");
    }

    @Test
    void aFileThatIsCutOrZeroedAnywhereKeepsItsEarlierRequests() throws IOException {
        visit("/first");
        long first = Files.size(log.files().get(0));
        visit("/second");
        Path file = log.files().get(0);
        byte[] whole = Files.readAllBytes(file);
        log.start();

        for (int end = 0; end < whole.length; end++) {
            for (int length : new int[] {end, whole.length}) {
                Files.write(file, Arrays.copyOf(Arrays.copyOf(whole, end), length));
                assertThat(log.paths())
                        .isSubsetOf("/first", "/second")
                        .hasSizeGreaterThanOrEqualTo(end < first ? 0 : 1);
            }
        }
    }

    @Test
    void writingGoesOnAfterTheDirectoryWasDeleted() throws IOException {
        visit("/first");
        StateDirectory.deleteTree(log.directory);
        visit("/second");

        log.start();

        assertThat(log.paths()).contains("/second");
    }

    @Test
    void aProcessThatIsBeingReplacedWritesBesideItsSuccessor() {
        visit("/old");
        RequestLogs old = log.logs;
        RequestStore oldStore = log.store;
        old.release();
        log.start();
        visit("/new");

        Visit last = new Visit();
        last.path = "/last-of-old";
        last.endAt(log.clock.millis(), old);
        oldStore.close();

        assertThat(log.paths()).containsExactly("/last-of-old", "/new", "/old");
    }

    @Test
    void aFileOfTheFirstFormatCanBeRead() throws IOException {
        Files.createDirectories(log.directory);
        Files.write(
                log.directory.resolve(log.clock.millis() + ".requests"),
                Base64.getMimeDecoder().decode("""
                AQAAAAAAAAAHAAABoftnGAABBGJsb2cBA0dFVAEIaHR0cHM6Ly8BCWJsb2cudGVzdAEFOjg0NDMBAi9hAQM1MDQBEHVwc3Ry
                ZWFtLXRpbWVvdXQBCzIwMy4wLjExMy45AQRhbm5hAQRjdXJsARNodHRwczovL290aGVyLnRlc3QvAQ0xMC4wLjAuMTozMDAw
                AQR3ZWIxAQJpZAYAAAAAAAAF3D6AAAAAAAADABIAGAAdACcAMgA5AD0AQgBUAGEAZwBtAIIAkQCX
                """));

        assertThat(log.list(Scope.FAILED, Map.of())).singleElement().satisfies(request -> {
            assertThat(request.texts())
                    .containsExactly(
                            "blog",
                            "GET",
                            "https://",
                            "blog.test",
                            ":8443",
                            "/a",
                            "504",
                            "upstream-timeout",
                            "203.0.113.9",
                            "anna",
                            "curl",
                            "https://other.test/",
                            "10.0.0.1:3000",
                            "web1",
                            "id",
                            "");
            assertThat(request.start()).isEqualTo(log.clock.instant().minusMillis(1_500));
            assertThat(request.responseSeconds()).isEqualTo(0.25f);
            assertThat(request.weight()).isEqualTo(3);
        });
    }

    @Test
    void aFullBlockOfTheFirstFormatIsReadWholeBesideNewBlocks() throws IOException {
        ByteBuffer block =
                ByteBuffer.allocate(Block.BYTES).put((byte) 1).putLong(7).putLong(log.clock.millis());
        char status = (char) block.put(Block.TEXT).position();
        block.put((byte) 3).put("200".getBytes(StandardCharsets.US_ASCII));
        int requests = 0;
        for (; block.remaining() >= 47; requests++) {
            block.put(Block.FIRST_KIND).putInt(0).putInt(1).putFloat(1).putInt(1);
            for (int field = 0; field < 15; field++) {
                block.putChar(field == 6 ? status : 0);
            }
        }
        Files.createDirectories(log.directory);
        Files.write(log.directory.resolve((log.clock.millis() - 1) + ".requests"), block.array());
        log.send(1, visit -> visit.cache = CacheOutcome.HIT);
        log.pass(Duration.ofSeconds(5));

        assertThat(log.count(Map.of(Field.STATUS, "200"))).isEqualTo(requests + 1);
        assertThat(log.count(Map.of(Field.CACHE, "hit"))).isOne();
    }

    @Test
    void aFileOfTheSecondFormatCanBeRead() throws IOException {
        Files.createDirectories(log.directory);
        Files.write(
                log.directory.resolve(log.clock.millis() + ".requests"),
                Base64.getMimeDecoder().decode("""
                AgAAAAAAAAAHAAABoftnGAABBGJsb2cBA0dFVAEIaHR0cHM6Ly8BCWJsb2cudGVzdAEFOjg0NDMBAi9hAQM1MDQBEHVwc3Ry
                ZWFtLXRpbWVvdXQBCzIwMy4wLjExMy45AQRhbm5hAQRjdXJsARNodHRwczovL290aGVyLnRlc3QvAQ0xMC4wLjAuMTozMDAw
                AQR3ZWIxAQJpZAEGZmFpbGVkBgAAAAAAAAXcPoAAAAAAAAMAEgAYAB0AJwAyADkAPQBCAFQAYQBnAG0AggCRAJcAmw==
                """));

        assertThat(log.list(Scope.FAILED, Map.of()))
                .extracting(
                        SampledRequest::url,
                        request -> request.text(Field.REQUEST_ID),
                        request -> request.text(Field.CACHE))
                .containsExactly(tuple("https://blog.test:8443/a", "id", "failed"));
    }

    @Test
    void theOutcomesOfTheCacheAreRankedOnlyIfThereAreAnyAndNarrowAQuery() {
        visit("/uncached");
        log.pass(Duration.ofSeconds(5));
        assertThat(log.tally(Map.of()).top(10)).doesNotContainKey(Field.CACHE);

        log.send(3, visit -> visit.cache = CacheOutcome.HIT);
        log.send(1, visit -> visit.cache = CacheOutcome.SETS_COOKIE);
        log.pass(Duration.ofSeconds(5));
        log.start();

        assertThat(log.tally(Map.of()).top(10).get(Field.CACHE))
                .extracting(TopValues.Value::value, TopValues.Value::requests)
                .containsExactly(tuple("hit", 3L), tuple("sets-cookie", 1L));
        assertThat(log.list(Scope.ALL, Map.of(Field.CACHE, "sets-cookie"))).hasSize(1);
    }
}
