package io.scrimplb.app.main.cli;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.codegen.docgen.manpage.ManPageGenerator;

/**
 * Writes the man pages as AsciiDoc and the completion for bash, from the same descriptions as {@code --help}. The script
 * {@code build} compiles and runs it, so the jar needs none of it.
 */
public final class Manuals {
    private Manuals() {}

    /** @param arguments the directory to write to, and the version of the program */
    public static void main(String[] arguments) throws IOException {
        Path directory = Files.createDirectories(Path.of(arguments[0]));
        PrintWriter nobody = new PrintWriter(Writer.nullWriter());
        CommandLine program =
                new ScrimpProgram(new DefaultRoleRunner(nobody), Map.of(), nobody, nobody, () -> false).commandLine("");

        // The shell reads this file. It is not a program.
        Files.writeString(
                directory.resolve("scrimp"),
                AutoComplete.bash("scrimp", program).replaceFirst("#!.*\n", ""));

        prepare(program, arguments[1]);
        if (ManPageGenerator.generateManPage(directory.toFile(), null, new boolean[0], true, program.getCommandSpec())
                != 0) {
            throw new IOException("the man pages were not written to " + directory);
        }
    }

    private static void prepare(CommandLine command, String version) {
        command.getCommandSpec().versionProvider(() -> new String[] {"Scrimp LB " + version});
        UsageMessageSpec usage = command.getCommandSpec().usageMessage();
        if (usage.footer().length > 0) {
            // Without a heading, the examples would look like a part of the last option.
            // AsciiDoc leaves indented lines as they are.
            usage.footerHeading("Notes%n")
                    .footer(Arrays.stream(usage.footer())
                            .map(line -> line.isEmpty() ? line : " " + line)
                            .toArray(String[]::new));
        }
        command.getSubcommands().values().forEach(below -> prepare(below, version));
    }
}
