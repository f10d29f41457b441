package io.scrimplb.app.platform.dnsprovider;

import io.scrimplb.app.platform.process.program.Program;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Runs the operator's program: {@code PROGRAM NAME A|AAAA TTL [ADDRESS...]}. */
public final class CommandStore implements RecordStore {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final Path program;
    private final Duration timeout;

    public CommandStore(Path program, Duration timeout) {
        this.program = program;
        this.timeout = timeout;
    }

    public CommandStore(Path program) {
        this(program, TIMEOUT);
    }

    @Override
    public void replace(RecordSet wanted) throws IOException {
        List<String> command = new ArrayList<>(
                List.of(program.toString(), wanted.name(), wanted.type(), Long.toString(wanted.ttlSeconds())));
        wanted.addresses().forEach(address -> command.add(address.getHostAddress()));
        Program.run(command, timeout);
    }
}
