package io.scrimplb.app.main.cli;

import io.scrimplb.app.core.cli.CommandSpecs;
import io.scrimplb.app.core.cli.ExitCode;
import io.scrimplb.app.core.config.ConfigException;
import io.scrimplb.app.core.process.StartException;
import io.scrimplb.app.main.demo.Demo;
import io.scrimplb.app.main.warmup.WarmUp;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Map;

/**
 * Exercises the common code paths once and exits, so that the loaded classes can be saved in the {@link
 * io.scrimplb.app.core.process.jvm.ClassDataArchive}. Listens only on ephemeral loopback ports and does not read this
 * machine's configuration.
 */
public final class TrainingRun {
    private TrainingRun() {}

    public static void main(String[] unused) {
        Main.setDefaults();
        try {
            run();
        } catch (IOException | GeneralSecurityException | ConfigException | StartException | RuntimeException e) {
            System.err.println(CommandSpecs.oneLine(e));
            System.exit(ExitCode.FAILURE);
        }
        System.exit(ExitCode.OK);
    }

    private static void run() throws IOException, GeneralSecurityException, ConfigException, StartException {
        PrintWriter nowhere = new PrintWriter(Writer.nullWriter());
        DefaultRoleRunner roles = new DefaultRoleRunner(nowhere);
        ScrimpProgram program = new ScrimpProgram(roles, Map.of(), List.of(), nowhere, nowhere, () -> false);
        program.run("jvm-options", "lb");
        program.run("lb", "--help");
        program.run("backend", "--help");
        roles.prepare();
        Demo.startOnAnyPorts(nowhere).close();
        WarmUp.loadClasses();
    }
}
