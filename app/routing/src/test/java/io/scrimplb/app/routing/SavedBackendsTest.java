package io.scrimplb.app.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.app.platform.process.state.ClusterMark;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.routing.registry.SavedBackend;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SavedBackendsTest {
    private static final Duration MAX_AGE = Duration.ofHours(1);
    private static final Instant NOW = Instant.parse("2026-12-18T12:00:00Z");

    @TempDir
    Path state;

    private static SavedBackend backend(Claims claims) {
        return backend(claims, 1);
    }

    private static SavedBackend backend(Claims claims, int domains) {
        return backend(claims, domains, null);
    }

    private static SavedBackend lastSeenNow(Claims claims) {
        return backend(claims, 1, NOW);
    }

    private static SavedBackend backend(Claims claims, int domains, @Nullable Instant lastSeen) {
        InetAddress address = InetAddress.getLoopbackAddress();
        Application application = Application.named("shop")
                .withDomains(IntStream.range(0, domains)
                        .mapToObj(number -> "shop" + number + ".example.com")
                        .toList())
                .withPort(3000)
                .withVersion("1.2");
        return new SavedBackend(
                new Member(
                        "0b6f7c9e-2c4d-4e57-9d77-111111111111",
                        "web",
                        Role.BACKEND,
                        new InetSocketAddress(address, 7946)),
                new Announcement(7, null, List.of(application)),
                new MemberFacts(claims, Optional.of(address)),
                lastSeen);
    }

    /** One run of a load balancer. */
    private final class Run implements AutoCloseable {
        private final ManualWorker worker = new ManualWorker();
        private final SavedStates files = new SavedStates(new StateDirectory(state), name -> worker);
        private final SavedBackends saved;

        Run(String cluster, Clock clock) {
            this(new ClusterMark(cluster, "0000", "0000"), clock);
        }

        Run(ClusterMark cluster, Clock clock) {
            saved = new SavedBackends(files, cluster, clock);
        }

        List<SavedBackend> open() {
            files.open();
            return saved.read();
        }

        void keep(List<SavedBackend> known) {
            saved.keep(known);
        }

        /** Lets enough time pass for the delay of a write and for one retry. */
        void assertWritesWithoutClosing() {
            worker.advance(Duration.ofSeconds(5));
            assertThat(file()).exists();
        }

        @Override
        public void close() {
            files.close();
        }
    }

    private Run table(String cluster, Instant now) {
        return new Run(cluster, Clock.fixed(now, ZoneOffset.UTC));
    }

    private void write(SavedBackend... backends) {
        try (Run table = table("one", NOW)) {
            table.open();
            table.keep(List.of(backends));
        }
    }

    private List<SavedBackend> read(String cluster, Instant now) {
        try (Run table = table(cluster, now)) {
            return table.open();
        }
    }

    private Path file() {
        return state.resolve("cluster/backends.json");
    }

    @Test
    void anotherLoadBalancerKeepsItsRole() {
        SavedBackend backend = lastSeenNow(Claims.UNLIMITED);
        Member member = new Member(
                backend.member().id(),
                "lb2",
                Role.LOAD_BALANCER,
                backend.member().address());
        SavedBackend balancer = new SavedBackend(member, backend.announcement(), backend.facts(), NOW);

        write(balancer, backend);

        assertThat(read("one", NOW)).containsExactly(balancer, backend);
    }

    @Test
    void theNextRunReadsTheBackendsWithTheRightsOfTheirTokens() {
        Claims limited = new Claims(List.of("*.example.com"), List.of(PortRange.of(8080)));
        write(backend(Claims.UNLIMITED), backend(limited));
        assertThat(read("one", NOW.plus(Duration.ofMinutes(59))))
                .containsExactly(lastSeenNow(Claims.UNLIMITED), lastSeenNow(limited));
    }

    @Test
    void backendsOutliveAChangeOfTheSecretAndThoseWithTokensWhileTheOldSecretIsAccepted() {
        Claims limited = new Claims(List.of("*.example.com"), List.of(PortRange.of(8080)));
        write(backend(Claims.UNLIMITED), backend(limited));

        try (Run during = new Run(new ClusterMark("one", "1111", "0000"), Clock.fixed(NOW, ZoneOffset.UTC))) {
            assertThat(during.saved.read()).hasSize(2);
        }
        try (Run after = new Run(new ClusterMark("one", "1111", "1111"), Clock.fixed(NOW, ZoneOffset.UTC))) {
            assertThat(after.saved.read()).containsExactly(lastSeenNow(Claims.UNLIMITED));
        }
    }

    @Test
    void oldBackendsAndThoseOfAnotherClusterAreNotRead() {
        write(backend(Claims.UNLIMITED));
        assertThat(read("two", NOW)).isEmpty();
        assertThat(read("one", NOW.plus(MAX_AGE).plusSeconds(1))).isEmpty();
    }

    @Test
    void anUnchangedFileIsWrittenEveryFiveMinutesSoThatItNeverGetsTooOld() throws IOException {
        try (Run table = table("one", NOW)) {
            table.open();
            table.keep(List.of(backend(Claims.UNLIMITED)));
            table.assertWritesWithoutClosing();
            Files.delete(file());

            table.worker.advance(Duration.ofMinutes(4));
            assertThat(file()).doesNotExist();

            table.worker.advance(Duration.ofMinutes(1));
            assertThat(file()).exists();
        }
    }

    @Test
    void writingABackendAgainDoesNotMakeItYounger() {
        write(backend(Claims.UNLIMITED));
        Instant now = NOW;
        while (now.isBefore(NOW.plus(SavedBackends.MAX_UNSEEN))) {
            try (Run table = table("one", now)) {
                List<SavedBackend> known = table.open();
                assertThat(known).hasSize(1);
                table.keep(known);
            }
            now = now.plus(MAX_AGE);
        }
        assertThat(read("one", now.plusSeconds(1))).isEmpty();
    }

    @Test
    void aRunThatEndsBeforeItKnowsAnythingKeepsTheFile() {
        write(backend(Claims.UNLIMITED));
        read("one", NOW);
        table("one", NOW).close();
        assertThat(read("one", NOW)).hasSize(1);
    }

    @Test
    @Tag(Part.SLOW)
    void membersWithJoinTokensTakeNoRoomFromTheOthers() {
        SavedBackend limited = backend(new Claims(List.of("*.example.com"), List.of(PortRange.of(8080))), 100);
        List<SavedBackend> many = new ArrayList<>(Collections.nCopies(2_000, limited));
        many.add(backend(Claims.UNLIMITED));
        try (Run table = table("one", NOW)) {
            table.open();
            table.keep(many);
            table.assertWritesWithoutClosing();
        }
        assertThat(read("one", NOW)).hasSizeBetween(2, 2_000).contains(lastSeenNow(Claims.UNLIMITED));
    }

    @Test
    void writingGoesOnAfterAnOutOfMemoryError() {
        AtomicBoolean full = new AtomicBoolean(true);
        Clock clock = new Clock() {
            @Override
            public Instant instant() {
                if (full.getAndSet(false)) {
                    throw new OutOfMemoryError("as a test wants it");
                }
                return NOW;
            }

            @Override
            public ZoneOffset getZone() {
                return ZoneOffset.UTC;
            }

            @Override
            public Clock withZone(ZoneId zone) {
                return this;
            }
        };
        try (Run table = new Run("one", clock)) {
            table.open();
            table.keep(List.of(backend(Claims.UNLIMITED)));
            table.assertWritesWithoutClosing();
        }
    }

    @Test
    void aRunWritesTheFileOnceThePreviousOneHasEnded() {
        Run before = table("one", NOW);
        before.open();
        try (Run table = table("one", NOW)) {
            table.open();
            table.keep(List.of(backend(Claims.UNLIMITED)));
            before.close();
            table.assertWritesWithoutClosing();
        }
    }

    @Test
    void aDamagedFileIsIgnored() throws IOException {
        write(backend(Claims.UNLIMITED));
        Path file = file();
        assertThat(file).exists();
        Files.writeString(file, Files.readString(file).substring(0, 200));
        assertThat(read("one", NOW)).isEmpty();
    }

    @Test
    void aFileOfAnotherRunningProcessIsNotTouched() {
        try (Run first = table("one", NOW)) {
            first.open();
            first.keep(List.of(backend(Claims.UNLIMITED)));
            try (Run second = table("one", NOW)) {
                assertThat(second.open()).isEmpty();
                second.keep(List.of());
            }
        }
        assertThat(read("one", NOW)).hasSize(1);
    }
}
