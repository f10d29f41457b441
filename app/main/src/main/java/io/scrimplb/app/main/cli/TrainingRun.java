package io.scrimplb.app.main.cli;

import io.scrimplb.app.main.runtime.ProgramClasses;
import io.scrimplb.app.main.warmup.WarmUp;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.process.StartException;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Exercises the common code paths once and exits, so that the loaded classes can be saved in the {@link
 * io.scrimplb.app.platform.process.jvm.ClassDataArchive}. Listens only on ephemeral loopback ports and does not read this
 * machine's configuration.
 */
public final class TrainingRun {
    /** The commands that should start quickly. They run against a temporary load balancer. */
    private static final List<String> COMMANDS = List.of(
            "jvm-options lb",
            "config show --query lb-engine",
            "healthcheck",
            "add training=9,training.localhost",
            "config validate",
            "status",
            "show",
            "show training",
            "members");

    private TrainingRun() {}

    public static void main(String[] unused) {
        Main.setDefaults();
        try {
            run();
            ProgramClasses.loadAll();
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
        program.run("--help");
        roles.prepare();
        WarmUp.loadClasses(file -> {
            for (String command : COMMANDS) {
                List<String> arguments = new ArrayList<>(List.of(command.split(" ")));
                arguments.add("--config=" + file);
                program.run(arguments.toArray(String[]::new));
            }
        });
    }
}
