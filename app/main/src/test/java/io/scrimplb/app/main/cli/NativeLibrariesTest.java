package io.scrimplb.app.main.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class NativeLibrariesTest {
    @TempDir
    Path directory;

    @Test
    void aDirectoryInWhichOthersCanReplaceFilesIsNotUsed() throws IOException {
        assumeTrue(NativeLibraries.isProtected(directory), "needs Linux and a protected temporary directory");
        Path child = Files.createTempDirectory(directory, "child");

        Files.setAttribute(directory, "unix:mode", 0b1_111_111_111);
        assertThat(NativeLibraries.isProtected(child)).isTrue();

        Files.setAttribute(directory, "unix:mode", 0b0_111_111_111);
        assertThat(NativeLibraries.isProtected(child)).isFalse();
    }

    @Test
    void aDirectoryOfAnotherUserIsNotUsed() throws IOException {
        assumeTrue("root".equals(System.getProperty("user.name")), "needs root");

        Files.setAttribute(directory, "unix:uid", 4711);

        assertThat(NativeLibraries.isProtected(directory)).isFalse();
    }
}
