package io.scrimplb.app.access.auth;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.access.auth.Passwords.Verdict;
import io.scrimplb.app.platform.config.settings.PasswordHashes;
import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.testing.Part;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Who gets the processor for hashing. In simulated time; a hash takes as many milliseconds as its text says. */
final class PasswordChecksTest {

    private final ManualWorker worker = new ManualWorker();
    private final List<InetAddress> failed = new ArrayList<>();
    private final List<String> hashed = new ArrayList<>();

    /** Time that hashes have taken. The worker's own clock stands still meanwhile. */
    private long busyNanos;

    private String hashPrefix = "";

    private final PasswordChecks checks = new PasswordChecks(
            new AuthContext(
                    name -> worker, List::of, Assertions::fail, new Metrics(), failed::add, () -> {}, () -> {}, NEVER),
            worker,
            this::now,
            (password, hash) -> {
                busyNanos += TimeUnit.MILLISECONDS.toNanos(Long.parseLong(hash.substring(this.hashPrefix.length())));
                hashed.add(new String(password, StandardCharsets.UTF_8));
                return hashed.get(hashed.size() - 1).equals("right");
            });

    private long now() {
        return worker.nanoTime() + busyNanos;
    }

    private List<Verdict> guess(int client, String password, int millis, boolean userExists) {
        InetAddress address =
                IpLiteral.parse("10.0." + client / 256 + "." + client % 256).orElseThrow();
        var credentials = Objects.requireNonNull(
                BasicCredentials.parse(AuthSite.basic("anna", password).substring("Authorization: ".length())));
        List<Verdict> verdict = new ArrayList<>();
        checks.check(
                new PasswordChecks.Guess(
                        address,
                        credentials,
                        hashPrefix + millis,
                        userExists,
                        checks.fingerprint(address, new byte[0], credentials.password())),
                verdict::add);
        return verdict;
    }

    private List<Verdict> guess(int client, String password) {
        return guess(client, password, 100, true);
    }

    /** Sends 500 wrong passwords a second from some clients. */
    private void flood(int clients, int millis, Duration time) {
        long end = now() + time.toNanos();
        for (long sent = now(), i = 0; now() < end; worker.advance(Duration.ofMillis(2))) {
            for (; sent <= now(); sent += TimeUnit.MILLISECONDS.toNanos(2), i++) {
                guess(1 + (int) (i % clients), "wrong" + sent, millis, true);
            }
        }
    }

    @Test
    void equalGuessesShareOneHashAndARightOneIsRemembered() {
        List<List<Verdict>> all =
                IntStream.range(0, 100).mapToObj(i -> guess(1, "right")).toList();
        worker.runDue();

        assertThat(all).containsOnly(List.of(Verdict.RIGHT));
        assertThat(guess(1, "right")).containsExactly(Verdict.RIGHT);
        assertThat(hashed).hasSize(1);
    }

    @Test
    void anotherClientCannotTryPasswordsAgainstTheRememberedOnes() {
        guess(1, "right");
        worker.runDue();

        assertThat(guess(2, "right")).as("no verdict before a hash").isEmpty();
    }

    @Test
    void anotherCustomerOfTheSameIpv6ProviderIsAnotherClient() {
        Function<String, PasswordChecks.Fingerprint> from =
                address -> checks.fingerprint(IpLiteral.parse(address).orElseThrow(), new byte[0], new byte[0]);

        assertThat(from.apply("2001:db8:0:1::1"))
                .isEqualTo(from.apply("2001:db8:0:1::2"))
                .isNotEqualTo(from.apply("2001:db8:0:2::1"));
    }

    @Test
    void aGuessKeepsOnlyWhatTheHashReads() {
        guess(1, "x".repeat(20_000));
        worker.runDue();

        assertThat(hashed).containsExactly("x".repeat(PasswordHashes.MAX_CHECKED_BYTES));
    }

    @Test
    void anUnknownUserCostsAHashTooAndNeverPasses() {
        List<Verdict> verdict = guess(1, "right", 100, false);
        worker.runDue();

        assertThat(verdict).containsExactly(Verdict.WRONG);
        assertThat(hashed).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 20, 500})
    @Tag(Part.SLOW)
    void aFloodGetsAQuarterOfTheTimeAndAUserStillGetsIn(int clients) {
        flood(clients, 100, Duration.ofSeconds(40));
        assertThat(busyNanos).isBetween(now() / 5, now() / 4 + TimeUnit.MILLISECONDS.toNanos(1_100));

        List<Verdict> user = guess(1000, "right");
        flood(clients, 100, Duration.ofSeconds(1));
        assertThat(user).containsExactly(Verdict.RIGHT);
    }

    @Test
    void aCheapApr1HashDoesNotAllowFasterGuessing() {
        hashPrefix = PasswordHashes.APR1_PREFIX;

        flood(500, 1, Duration.ofSeconds(10));

        assertThat(hashed).hasSizeBetween(50, 75);
    }

    @Test
    void aPauseOfTheProcessDuringAHashLocksNobodyOutAfterwards() {
        guess(1, "wrong", 60_000, true);
        worker.runDue();

        List<Verdict> user = guess(2, "right");
        worker.advance(Duration.ofSeconds(1));

        assertThat(user).containsExactly(Verdict.RIGHT);
    }

    @Test
    void guessesBeyondAClientsShareAreRefusedAndCountAsFailed() {
        IntStream.range(0, PasswordQueue.MAX_OF_CLIENT).forEach(i -> guess(1, "wrong" + i));

        assertThat(guess(1, "right")).containsExactly(Verdict.TOO_MANY);
        worker.runDue();
        assertThat(failed).hasSize(PasswordQueue.MAX_OF_CLIENT + 1);
    }

    @Test
    void everyGuessGetsAVerdictAndWaitingIsNoFailure() {
        List<List<Verdict>> all = IntStream.range(0, 100)
                .mapToObj(i -> guess(i, "right", 1_000, true))
                .toList();
        assertThat(all).filteredOn(List::isEmpty).hasSize(PasswordQueue.MAX_WAITING);

        worker.advance(Duration.ofSeconds(15));
        assertThat(all).containsOnly(List.of(Verdict.RIGHT), List.of(Verdict.BUSY));
        assertThat(failed).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"10000, RIGHT", "10001, BUSY"})
    void aGuessWaitsTenSecondsForItsHash(int millis, Verdict expected) {
        List<Verdict> verdict = guess(1, "right");

        busyNanos += TimeUnit.MILLISECONDS.toNanos(millis);
        worker.runDue();

        assertThat(verdict).containsExactly(expected);
    }

    @Test
    void anIdleWorkerHashesAtFullSpeedForAboutASecond() {
        worker.advance(Duration.ofHours(1));

        IntStream.range(0, 30).forEach(client -> guess(client, "right"));
        worker.runDue();

        assertThat(hashed).as("hashes of 100 ms").hasSizeBetween(10, 16);
    }
}
