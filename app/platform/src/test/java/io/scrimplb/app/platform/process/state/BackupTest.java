package io.scrimplb.app.platform.process.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.scrimplb.app.platform.config.file.ContainedFile;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class BackupTest {
    @TempDir
    Path directory;

    private Path state;
    private Path archive;

    @BeforeEach
    void aMachineHasState() throws IOException {
        state = directory.resolve("state");
        archive = directory.resolve("backup.zip");
        new StateDirectory(state).below("credentials").write("own.json", "the secret");
    }

    private Backup backup(Path... more) throws IOException {
        Backup backup = Backup.take(
                Stream.concat(Stream.of(state), Stream.of(more)).toList(), state, archive, ContainedFile::openFile);
        backup.write(archive);
        return backup;
    }

    private static String rights(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }

    @Test
    void anotherMachineGetsTheStateInItsOwnDirectoryAndTheConfigurationAtItsPath() throws IOException {
        Path file = Files.writeString(directory.resolve("scrimp.yaml"), "port: 9990");
        backup(file, state.resolve("credentials"));
        Files.delete(file);
        Path elsewhere = directory.resolve("elsewhere");

        assertThat(new Restoration(Backup.read(archive), elsewhere).run(List.of(), ContainedFile::openFile))
                .as("kept")
                .isEmpty();

        assertThat(file).hasContent("port: 9990");
        assertThat(elsewhere.resolve("credentials/own.json")).hasContent("the secret");
        assertThat(elsewhere.toFile().list()).containsExactly("credentials");
        assertThat(List.of(rights(archive), rights(elsewhere.resolve("credentials/own.json"))))
                .containsOnly("rw-------");
        assertThat(rights(elsewhere)).isEqualTo("rwx------");
    }

    @Test
    void whatWasThereIsKeptButNeitherUsedNorSavedAgain() throws IOException {
        backup();
        new StateDirectory(state).below("credentials").write("other.json", "a newer secret");

        List<Path> kept = new Restoration(Backup.read(archive), state).run(List.of(), ContainedFile::openFile);

        assertThat(state.resolve("credentials").toFile().list()).containsExactly("own.json");
        assertThat(kept.get(0).resolve("credentials/other.json")).hasContent("a newer secret");
        assertThat(backup().places().get(0).files()).isEqualTo(1);
    }

    @Test
    void aLogOfThisDiskIsNotSavedAndStaysWhereItExpires() throws IOException {
        new StateDirectory(state).below("requests" + SavedStates.NOT_BACKED_UP).write("1.requests", "a client");

        assertThat(backup().places().get(0).files()).isEqualTo(1);
        new Restoration(Backup.read(archive), state).run(List.of(), ContainedFile::openFile);

        assertThat(state.resolve("requests.this-disk/1.requests")).hasContent("a client");
    }

    @Test
    void aBackupPassesThroughStreamsAndAnEmptyStreamIsRefused() throws IOException {
        var stream = new ByteArrayOutputStream();
        backup().write(stream);
        Path elsewhere = directory.resolve("elsewhere");

        new Restoration(Backup.read(new ByteArrayInputStream(stream.toByteArray()), "input"), elsewhere)
                .run(List.of(), ContainedFile::openFile);

        assertThat(elsewhere.resolve("credentials/own.json")).hasContent("the secret");
        assertThatThrownBy(() -> Backup.read(InputStream.nullInputStream(), "input"))
                .hasMessageStartingWith("input: is damaged");
    }

    @Test
    void aLinkIsNotFollowed() throws IOException {
        Path link = Files.createSymbolicLink(
                state.resolve("link"), Files.writeString(directory.resolve("shadow"), "root's"));

        Backup backup = backup();

        assertThat(backup.places().get(0).files()).isEqualTo(1);
        assertThat(backup.leftOut())
                .containsExactly(link.getParent().toRealPath().resolve("link"));
    }

    @Test
    void aRunningProcessIsNoticed() throws IOException {
        StateDirectory running = new StateDirectory(state).below("cluster").forThisProcessAlone();
        running.hold();
        Restoration restoration = new Restoration(backup(), state);

        assertThat(restoration.inUse()).contains(state);
        running.close();
        assertThat(restoration.inUse()).isEmpty();
    }

    @Test
    void aChangedByteOrAMissingEndIsRefused() throws IOException {
        backup();
        byte[] good = Files.readAllBytes(archive);
        byte[] changed = good.clone();
        // The first content follows a header of 30 bytes and its name.
        changed[30 + "0/credentials/own.json".length() + 3] ^= 1;
        for (byte[] bad : List.of(changed, Arrays.copyOf(good, good.length - 10))) {
            Files.write(archive, bad);
            assertThatThrownBy(() -> Backup.read(archive)).hasMessageContaining("is damaged");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"../out", "a/../../out", "/etc/out", ".."})
    void aNameThatLeadsOutOfItsPlaceIsRefused(String name) throws IOException {
        Backup.Item top = backup().places().get(0).items().get(0);
        var item = new Backup.Item(
                name, top.owner(), top.group(), top.permissions(), top.modified(), ByteBuffer.allocate(1));
        new Backup(
                        1,
                        Instant.now(),
                        List.of(new Backup.Place(state, false, Optional.empty(), List.of(top, item))),
                        List.of())
                .write(archive);

        assertThatThrownBy(() -> Backup.read(archive)).hasMessageContaining("is damaged");
    }

    @Test
    void aDirectoryWithOtherLargeFilesIsRefused() throws IOException {
        try (RandomAccessFile film = new RandomAccessFile(state.resolve("film").toFile(), "rw")) {
            film.setLength(Backup.MAX_BYTES + 1L);
        }
        assertThatThrownBy(this::backup).hasMessageContaining("is larger than 64 MB");
        assertThat(archive).doesNotExist();
    }

    @Test
    void aDirectoryThatBecomesALinkMeanwhileIsNotFollowed() throws IOException {
        Path secrets = Files.createDirectory(directory.resolve("root"));
        Files.writeString(secrets.resolve("own.json"), "root's");
        Backup.Opener raced = (root, file) -> {
            Files.move(state.resolve("credentials"), directory.resolve("away"));
            Files.createSymbolicLink(state.resolve("credentials"), secrets);
            return ContainedFile.openFile(root, file);
        };
        assertThatThrownBy(() -> Backup.take(List.of(state), state, archive, raced))
                .isInstanceOf(IOException.class);
    }

    @Test
    void noNameOfAFileMakesABackupUseless() throws IOException {
        Files.writeString(state.resolve("two\nlines"), "");
        backup();
        assertThat(Backup.read(archive).places().get(0).files()).isEqualTo(2);
    }

    @Test
    void rootFollowsNoLinkOfAUserToOtherFilesAndGivesADirectoryBack() throws IOException {
        assumeTrue(System.getProperty("user.name").equals("root"), "only root can give a file to another user");
        Backup backup = backup();
        Path link = Files.createSymbolicLink(directory.resolve("link"), state);
        Files.setAttribute(link, "unix:uid", 4711, LinkOption.NOFOLLOW_LINKS);

        assertThatThrownBy(() -> backup(link)).hasMessageContaining("to another user's files");
        assertThatThrownBy(() -> new Restoration(backup, link).run(List.of(), ContainedFile::openFile))
                .hasMessageContaining("to another user's files");

        Files.setAttribute(state, "unix:uid", 4711);
        Files.setPosixFilePermissions(state, PosixFilePermissions.fromString("rwxrwx---"));
        var unused = new Restoration(backup, link).run(List.of(), ContainedFile::openFile);
        assertThat(Files.getAttribute(state, "unix:uid")).isEqualTo(4711);
        assertThat(rights(state)).isEqualTo("rwxrwx---");
    }
}
