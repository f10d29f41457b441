package io.scrimplb.app.main.cli;

import io.scrimplb.app.platform.process.state.StateDirectory;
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
    private static final int WRITABLE_BY_OTHERS = 0b000_010_010;
    private static final int STICKY = 0b1_000_000_000;

    private NativeLibraries() {}

    /** Must be called before the first library is loaded. Keeps any directory that the user has chosen. */
    static void chooseDirectory() {
        for (String directory : List.of(
                System.getProperty("java.io.tmpdir"),
                StateDirectory.usual().toString(),
                System.getProperty("user.home"),
                "/var/tmp")) {
            if (isProtected(Path.of(directory)) && allowsExecution(directory)) {
                Main.setDefault("io.netty.native.workdir", directory);
                Main.setDefault("ZstdTempFolder", directory);
                return;
            }
        }
    }

    /**
     * Returns whether only root and this user can replace a library before it is loaded. For example, root must not use
     * the state directory of the service's user. Returns false on systems other than Linux, which keep the default.
     */
    static boolean isProtected(Path directory) {
        try {
            Object ownId = Files.getAttribute(Path.of("/proc/self"), "unix:uid");
            for (Path start : List.of(directory.toAbsolutePath(), directory.toRealPath())) {
                for (Path path = start; path != null; path = path.getParent()) {
                    Object owner = Files.getAttribute(path, "unix:uid");
                    int mode = (Integer) Files.getAttribute(path, "unix:mode");
                    boolean hasTrustedOwner = owner.equals(0) || owner.equals(ownId);
                    if (!hasTrustedOwner || ((mode & WRITABLE_BY_OTHERS) != 0 && (mode & STICKY) == 0)) {
                        return false;
                    }
                }
            }
            return true;
        } catch (IOException | UnsupportedOperationException e) {
            return false;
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
