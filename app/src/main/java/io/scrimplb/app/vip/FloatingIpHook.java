package io.scrimplb.app.vip;

import io.scrimplb.app.config.VirtualIpConfig;
import io.scrimplb.app.program.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The operator's program that moves a floating IP: {@code PROGRAM take|release ADDRESS...}. Blocks. */
record FloatingIpHook(Path program, List<VirtualIpConfig.Address> addresses) {
    private static final Duration LONGEST = Duration.ofSeconds(30);

    void check() throws IOException {
        if (!Files.isRegularFile(program) || !Files.isExecutable(program)) {
            throw new IOException("the hook " + program + " is missing or cannot be executed; check it with 'ls -l'");
        }
    }

    void run(String action) throws IOException {
        List<String> command = new ArrayList<>(List.of(program.toString(), action));
        addresses.forEach(address -> command.add(address.ip().getHostAddress()));
        Program.run(command, LONGEST);
    }
}
