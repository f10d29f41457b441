package io.scrimplb.app.fleet.orchestrator.scaling;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.fleet.orchestrator.scaling.Ledger.Machine;
import io.scrimplb.app.fleet.orchestrator.scaling.Ledger.State;
import io.scrimplb.app.fleet.orchestrator.scaling.PrimaryLedgerStore.Saved;
import io.scrimplb.app.platform.process.state.StateDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LedgerFileTest {
    @TempDir
    Path directory;

    @Test
    void theLedgerSurvivesARestart() throws IOException {
        Machine machine = new Machine("scrimp-lb-0123456789ab", "load balancers", State.ORDERED);
        Ledger ledger = Ledger.EMPTY
                .with(machine, State.DRAINING)
                .withBalancers(Set.of("a@b"))
                .next(4);
        new LedgerFile(new StateDirectory(directory)).write(new Saved(ledger, true));

        assertThat(new LedgerFile(new StateDirectory(directory)).read()).isEqualTo(new Saved(ledger, true));
    }

    @Test
    void aFileThatNamesNoWriterIsACopy() throws IOException {
        Files.writeString(
                directory.resolve("orchestrator.json"),
                "{\"term\": 5, \"master\": \"a\", \"ledger\": {\"term\": 5, \"machines\": []}}");

        Saved saved = new LedgerFile(new StateDirectory(directory)).read();

        assertThat(saved.writer()).isFalse();
        assertThat(saved.ledger().version().term()).isEqualTo(5);
    }

    @Test
    void aLedgerWithAMachineOfSomebodyElseIsRefused() throws IOException {
        Files.writeString(
                directory.resolve("orchestrator.json"),
                "{\"ledger\": {\"machines\": [{\"name\": \"database\", \"group\": \"shop\", \"state\": \"removing\"}]}}");

        assertThatThrownBy(() -> new LedgerFile(new StateDirectory(directory)).read())
                .hasMessageContaining("cannot be read");
    }
}
