package io.scrimplb.app.platform.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.platform.config.file.ContainedFile;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.state.Backup;
import io.scrimplb.app.platform.process.state.Restoration;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.process.state.StateFormat;
import io.scrimplb.membership.Role;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StateUpgradeTest {
    private static final int NEXT = StateFormat.CURRENT + 1;

    /** The migrations of a later release, whose files this release could not read. */
    private static final List<Migration> LATER = Stream.concat(StateUpgrade.MIGRATIONS.stream(), Stream.of(files -> {
                files.editJson("cluster/credentials.json", line -> line.retain("revoked"));
                files.read("cluster/file-defaults.jsonl").ifPresent(text -> files.write("cluster/renamed", text));
                files.delete("cluster/file-defaults.jsonl");
            }))
            .toList();

    private static final class Killed extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    @TempDir
    Path directory;

    private Path state;

    @BeforeEach
    void writeFormat1() throws IOException {
        state = Format1.write(directory.resolve("state"));
    }

    private StateUpgrade thisRelease() {
        return new StateUpgrade(state, Role.LOAD_BALANCER);
    }

    private StateUpgrade laterRelease() {
        return new StateUpgrade(state, Role.LOAD_BALANCER, LATER, () -> {});
    }

    /** Returns a later release that dies after the given number of writes. */
    private StateUpgrade laterReleaseKilledAfter(int writes) {
        var count = new AtomicInteger();
        return new StateUpgrade(state, Role.LOAD_BALANCER, LATER, () -> {
            if (count.getAndIncrement() == writes) {
                throw new Killed();
            }
        });
    }

    private interface Attempt {
        void run() throws Exception;
    }

    private static boolean isKilled(Attempt attempt) throws Exception {
        try {
            attempt.run();
            return false;
        } catch (Killed e) {
            return true;
        }
    }

    private Map<String, String> contents() throws IOException {
        return Format1.contents(state);
    }

    private void startOver() throws IOException {
        StateDirectory.deleteTree(state);
        Format1.write(state);
    }

    private void restore(int format) throws IOException {
        Path copy = new StateFormat(state, Role.LOAD_BALANCER).copy(format);
        new Restoration(Backup.read(copy), directory.resolve("usual")).run(List.of(), ContainedFile::openFile);
    }

    @Test
    void eachFormatAfterTheFirstHasAMigration() {
        assertThat(StateUpgrade.MIGRATIONS).hasSize(StateFormat.CURRENT - 1);
    }

    @Test
    void aNewDirectoryGetsTheNumberAndNoCopy() throws Exception {
        state = directory.resolve("new");
        Files.createDirectories(state.resolve("credentials"));
        StateUpgrade upgrade = thisRelease();

        upgrade.run();
        upgrade.markIfNew();

        assertThat(state.toFile().list()).containsExactlyInAnyOrder("credentials", "format");
        assertThat(state.resolve("format")).hasContent(Integer.toString(StateFormat.CURRENT));
    }

    @Test
    void anUpgradeThatIsKilledAtAnyStepCompletesAtTheNextStartAndKeepsTheFirstCopy() throws Exception {
        Map<String, String> before = contents();
        laterRelease().run();
        Map<String, String> upgraded = contents();
        startOver();

        int writes = 0;
        for (; isKilled(laterReleaseKilledAfter(writes)::run); writes++) {
            if (writes > 1) {
                assertThatThrownBy(thisRelease()::run).hasMessageContaining("has format " + NEXT);
            }
            laterRelease().run();
            assertThat(contents()).as("after %d writes", writes).isEqualTo(upgraded);
            restore(1);
            assertThat(contents()).as("the copy after %d writes", writes).isEqualTo(before);
            startOver();
        }
        assertThat(writes).isGreaterThan(15);
    }

    @Test
    void aReplacementThatIsKilledAtAnyStepLeavesTheOldProcessItsState() throws Exception {
        for (int writes = 0; ; writes++) {
            thisRelease().run();
            Map<String, String> before = contents();
            boolean killed = isKilled(laterReleaseKilledAfter(writes)::beginReplacing);

            thisRelease().undo();

            thisRelease().check();
            assertThat(contents()).as("after %d writes", writes).containsAllEntriesOf(before);
            if (!killed) {
                assertThat(writes).isGreaterThan(4);
                return;
            }
            startOver();
        }
    }

    @Test
    void aReplacementThatFailsPutsTheFilesBackItself() throws Exception {
        Map<String, String> before = contents();
        StateUpgrade upgrade = thisRelease();
        upgrade.beginReplacing();

        upgrade.undo();

        assertThat(contents()).containsAllEntriesOf(before).containsEntry("format", "1\n");
    }

    @Test
    void aFinishedReplacementIsNotUndone() throws Exception {
        StateUpgrade upgrade = laterRelease();
        upgrade.beginReplacing();
        upgrade.finish();

        thisRelease().undo();

        assertThat(state.resolve("format")).hasContent(Integer.toString(NEXT));
    }

    @Test
    void aSecondReplacementDoesNotGoBackToTheCopyOfTheFirst() throws Exception {
        thisRelease().beginReplacing();
        Path bans = Files.writeString(state.resolve("cluster/bans"), "a ban by the old process");
        StateUpgrade second = thisRelease();
        second.beginReplacing();
        Files.writeString(bans, "written by the new process");

        second.undo();

        assertThat(bans).hasContent("a ban by the old process");
    }

    @Test
    void whatAProcessOfFormat1StoresAfterAKilledReplacementIsConvertedAtTheNextStart() throws Exception {
        thisRelease().beginReplacing();
        Path late = Files.writeString(state.resolve("cluster/apps.d/late.yaml"), "addresses: 127.0.0.1:4");

        thisRelease().run();

        assertThat(late).hasContent("address: 127.0.0.1:4");
    }

    @Test
    void aLaterFormatIsRefusedUntouchedUntilItsCopyIsRestored() throws Exception {
        thisRelease().run();
        laterRelease().run();
        Map<String, String> later = contents();

        assertThatThrownBy(thisRelease()::run)
                .isInstanceOf(StartException.class)
                .hasMessageContainingAll(
                        "has format " + NEXT,
                        "scrimp restore " + state.resolve("before-upgrade/format-" + StateFormat.CURRENT + ".zip"));
        assertThat(contents()).isEqualTo(later);

        restore(StateFormat.CURRENT);
        thisRelease().run();
        assertThat(state.resolve("cluster/file-defaults.jsonl")).exists();
        assertThat(state.resolve("before-upgrade/format-1.zip")).exists();
    }

    @Test
    void goingBackLeavesTheFilesOfTheOperatorAndOfTheOtherRoleAlone() throws Exception {
        thisRelease().run();
        Path ofBackend = Files.writeString(state.resolve("backend/apps.d/own.yaml"), "port: 4");

        restore(1);

        assertThat(state.resolve("format")).doesNotExist();
        assertThat(state.resolve("access.log")).hasContent("a file of the operator");
        assertThat(ofBackend).hasContent("port: 4");
    }

    @Test
    void aBackupHasTheNumberOfItsStateAndALaterOneIsRefused() throws Exception {
        Path archive = directory.resolve("backup.zip");
        Backup.take(List.of(state), state, archive, ContainedFile::openFile).write(archive);
        assertThat(Backup.read(archive).format()).isEqualTo(1);

        laterRelease().run();
        Backup later = Backup.take(List.of(state), state, archive, ContainedFile::openFile);
        later.write(archive);

        assertThat(later.places().get(0).items()).noneMatch(item -> item.name().startsWith("before-upgrade"));
        assertThatThrownBy(() -> Backup.read(archive)).hasMessageContainingAll("has format " + NEXT, "newer release");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "two", "0", "2 and more", "2\nunfinished: from 1, reached 7"})
    void aNumberThatCannotBeReadIsRefusedUntouched(String text) throws Exception {
        Files.writeString(state.resolve("format"), text);
        Map<String, String> before = contents();

        assertThatThrownBy(thisRelease()::run).hasMessageContaining(state.resolve("format") + " cannot be read");
        assertThat(contents()).isEqualTo(before);
    }

    @Test
    void eachRoleUpgradesOnlyItsOwnFiles() throws Exception {
        StateDirectory running = new StateDirectory(state).below("cluster").forThisProcessAlone();
        running.hold();
        Map<String, String> expected = contents();
        expected.put("backend-format", StateFormat.CURRENT + "\n");
        expected.put("backend/apps.d/own.yaml", "address: 127.0.0.1:3\n");

        new StateUpgrade(state, Role.BACKEND).run();

        running.close();
        assertThat(contents()).isEqualTo(expected);
    }

    @Test
    void filesThatAnotherProcessUsesAreConvertedOnlyOnceItHasEnded() throws Exception {
        StateDirectory running = new StateDirectory(state).below("cluster").forThisProcessAlone();
        running.hold();
        Map<String, String> before = contents();

        assertThatThrownBy(thisRelease()::run).hasMessageContaining("another process uses this directory");
        assertThat(contents()).isEqualTo(before);

        running.close();
        thisRelease().run();
        assertThat(state.resolve("format")).hasContent(Integer.toString(StateFormat.CURRENT));
    }

    @Test
    void aDiskThatCannotTakeTheCopyStopsOnlyAStartThatNeedsAConversion() throws Exception {
        Files.writeString(state.resolve("before-upgrade"), "in the way");
        Files.writeString(state.resolve("backend/apps.d/own.yaml"), "port: 3");

        assertThatThrownBy(thisRelease()::run).hasMessageContainingAll("cannot be upgraded", "before-upgrade");
        new StateUpgrade(state, Role.BACKEND).run();

        assertThat(state).isDirectoryNotContaining("glob:**format");
    }

    @Test
    void theCopyIsPrivateAndTheDirectoryKeepsItsPermissions() throws Exception {
        Files.setPosixFilePermissions(state, PosixFilePermissions.fromString("rwxr-xr-x"));

        thisRelease().run();

        assertThat(Files.getPosixFilePermissions(state)).isEqualTo(PosixFilePermissions.fromString("rwxr-xr-x"));
        assertThat(Files.getPosixFilePermissions(state.resolve("before-upgrade/format-1.zip")))
                .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }
}
