package io.scrimplb.app.main.cli;

import io.scrimplb.app.core.process.state.StateDirectory;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Chooses where the native libraries for epoll, TLS, QUIC and zstd are unpacked. Their default is the temporary
 * directory, which hardened systems mount with {@code noexec}. Each library deletes its file once it is loaded.
 */
final class NativeLibraries {
    private NativeLibraries() {}

    /** Must be called before the first library is loaded. Keeps any directory that the user has chosen. */
    static void chooseDirectory() {
        for (String directory : List.of(
                System.getProperty("java.io.tmpdir"),
                StateDirectory.usual().toString(),
                System.getProperty("user.home"),
                "/var/tmp")) {
            if (allowsExecution(directory)) {
                Main.setDefault("io.netty.native.workdir", directory);
                Main.setDefault("ZstdTempFolder", directory);
                return;
            }
        }
    }

    private static boolean allowsExecution(String directory) {
        try {
            File probe =
                    Files.createTempFile(Path.of(directory), "scrimp", null).toFile();
            boolean executable = probe.setExecutable(true) && probe.canExecute();
            return probe.delete() && executable;
        } catch (IOException notWritable) {
            return false;
        }
    }
}
