package io.scrimplb.app.fleet.orchestrator.actuator;

import io.scrimplb.app.core.process.program.Program;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Calls a program of the operator. The script goes to its standard input, because other users can see arguments. */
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
            // It need not read the script. Its exit status says how it went.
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
