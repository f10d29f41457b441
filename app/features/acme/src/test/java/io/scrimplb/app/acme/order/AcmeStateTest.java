package io.scrimplb.app.acme.order;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.membership.trust.P256;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What survives a restart, and what happens if the disk cannot be written. */
class AcmeStateTest {
    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

    @TempDir
    Path directory;

    private final SampleAuthority authority = new SampleAuthority();

    @Test
    void onlyOneProcessCanWrite() throws Exception {
        StateDirectory first = new StateDirectory(directory.resolve("x")).forThisProcessAlone();
        StateDirectory second = new StateDirectory(directory.resolve("x")).forThisProcessAlone();
        first.write("key", "first");

        AcmeState state = new AcmeState(second, Clock.systemUTC());
        assertThat(state.checkWritable().orElseThrow()).contains("another process uses this directory");
        assertThatThrownBy(() -> second.below("certificates").write("key", "second"))
                .isInstanceOf(IOException.class);
        assertThatThrownBy(() -> second.delete("key")).isInstanceOf(IOException.class);
        assertThat(second.read("key")).contains("first");

        first.close();
        assertThat(state.checkWritable()).isEmpty();
    }

    @Test
    void aPendingKeyIsRemovedWithANewCertificateOrAnUnwantedHost() {
        AcmeState state = state(directory);
        state.setWanted(
                new WantedCertificates(new TreeSet<>(Set.of("a.example.com", "b.example.com")), new TreeMap<>()));
        for (String host : List.of("a.example.com", "b.example.com", "c.example.com")) {
            state.pendingKeys().put(host, "https://authority.example/1", P256.generate());
        }

        state.add(authority.issue("a.example.com", NOW, NOW.plusSeconds(60)));
        state.prune();

        assertThat(state.pendingKeys().contains("a.example.com")).isFalse();
        assertThat(state.pendingKeys().contains("b.example.com")).isTrue();
        assertThat(state.pendingKeys().contains("c.example.com")).isFalse();
    }

    @Test
    void accountAndLedgerSurviveARestart() throws Exception {
        AcmeState state = state(directory);
        state.add(account());
        state.ledger().ordered("shop.example.com", "https://authority.example/order/1", NOW);
        state.ledgerChanged();
        state.saveLedger();

        AcmeState restarted = state(directory);
        restarted.load();

        AcmeAccount read = restarted.account().orElseThrow();
        assertThat(read.shortName()).isEqualTo(state.account().orElseThrow().shortName());
        assertThat(read.location()).isEqualTo(account().location());
        assertThat(read.toString()).doesNotContain("rivate");
        assertThat(restarted.ledger().contents()).isEqualTo(state.ledger().contents());
    }

    @Test
    void anUnreadableAccountIsReportedAndNotOverwritten() throws Exception {
        Path file = directory.resolve("account.json");
        for (String text : new String[] {"broken", "broken again"}) {
            Files.writeString(file, text);
            AcmeState state = state(directory);
            state.load();
            assertThat(state.account()).isEmpty();
            assertThat(state.readProblems()).isNotEmpty();
            assertThat(state.add(account())).isTrue();
        }
        assertThat(directory.resolve("account.json.unreadable")).hasContent("broken");
        assertThat(directory.resolve("account.json.unreadable-2")).hasContent("broken again");
    }

    @Test
    void aFailedWriteIsAProblemUntilItIsRepeated() throws Exception {
        Path blocked = Files.writeString(directory.resolve("file"), "in the way");
        AcmeState state = state(blocked.resolve("below"));
        state.add(account());
        state.ledger().ordered("shop.example.com", "https://authority.example/order/1", NOW);
        state.ledgerChanged();
        state.saveLedger();
        assertThat(state.writeProblem()).isPresent();
        assertThat(state.checkWritable()).isPresent();

        Files.delete(blocked);
        state.saveAgain();

        assertThat(state.checkWritable()).isEmpty();
        assertThat(state.writeProblem()).isEmpty();
        assertThat(blocked.resolve("below").resolve("probe")).doesNotExist();
        AcmeState restarted = state(blocked.resolve("below"));
        restarted.load();
        assertThat(restarted.ledger().contents().orders()).containsExactly(NOW);
        assertThat(restarted.account()).isPresent();
    }

    private static AcmeState state(Path directory) {
        return new AcmeState(new StateDirectory(directory), Clock.fixed(NOW, ZoneOffset.UTC));
    }

    private static AcmeAccount account() throws Exception {
        return new AcmeAccount(URI.create("https://authority.example/acct/7").toURL(), P256.generate(), NOW);
    }
}
