package io.scrimplb.app.fleet.orchestrator.actuator;

import io.scrimplb.app.platform.process.program.Program;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Runs an operator-supplied program to create and remove machines. The startup script is passed on standard input,
 * because arguments are visible to other users.
 */
final class CommandActuator implements Actuator {
    private static final Duration LIMIT = Duration.ofMinutes(5);

    private final Path command;

    CommandActuator(Path command) {
        this.command = command;
    }

    @Override
    public void add(MachineOrder order) throws IOException {
        Program program;
        try {
            program = Program.start(call("add", order.name(), order.term()));
        } catch (IOException e) {
            throw new OrderRejectedException(e);
        }
        try {
            program.say(order.script());
        } catch (IOException e) {
            // Ignore the write error, because the program may exit without reading the script from its input. Only its
            // exit status counts.
        }
        program.finish(LIMIT);
    }

    @Override
    public void remove(String name, long term) throws IOException {
        Program.run(call("remove", name, term), LIMIT);
    }

    private List<String> call(String action, String name, long term) {
        return List.of(command.toString(), action, name, Long.toString(term));
    }
}
