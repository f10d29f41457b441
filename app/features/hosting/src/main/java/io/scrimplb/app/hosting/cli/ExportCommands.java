package io.scrimplb.app.hosting.cli;

import io.scrimplb.app.hosting.api.ExportResources;
import io.scrimplb.app.hosting.api.ExportResources.ApplyRequest;
import io.scrimplb.app.hosting.export.ConfigApply.Preview;
import io.scrimplb.app.hosting.export.ConfigExport.Exported;
import io.scrimplb.app.hosting.export.ExportFile;
import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.platform.cli.AdminClient;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.ProcessApi;
import io.scrimplb.app.platform.cli.ProcessSearch;
import io.scrimplb.app.platform.config.application.ApplicationDirectory;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import io.scrimplb.app.platform.config.file.SourceFile;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.Json;
import io.scrimplb.io.Utf8Text;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;

/** Implements {@code scrimp config export} and {@code scrimp config apply}. */
public final class ExportCommands {
    /** Each of 1,000 documents may have to wait for the disks of several load balancers. */
    private static final Duration APPLY_LIMIT = Duration.ofMinutes(15);

    private static final String STANDARD_INPUT = "-";
    private static final int NOT_FOUND = 404;
    private static final int OUTDATED = 412;
    private static final int INVALID = 422;

    private final CommandContext context;

    public ExportCommands(CommandContext context) {
        this.context = context;
    }

    /** Returns whether a place is a shared document, or a file in the {@code apps.d} of a state directory. */
    static boolean isOutsideFiles(String place) {
        return DocumentSchema.KINDS.keySet().stream().anyMatch(kind -> place.startsWith(kind + "/"))
                || Stream.of(SavedStates.DIRECTORY, SavedStates.BACKEND_DIRECTORY)
                        .anyMatch(state -> place.contains("/" + state + "/" + ApplicationDirectory.DEFAULT_NAME + "/"));
    }

    public CommandSpec export() {
        CommandSpec spec = CommandSpecs.create(
                "export",
                "Prints what commands, the console and the API have set, as YAML for git.",
                "",
                "Example:  scrimp config export > sites.yaml",
                "",
                "Included: this machine's apps.d, the shared configuration with its password",
                "hashes, bans without an end, wildcards and uploaded certificates. A backend",
                "exports only its apps.d.",
                "Not included: the configuration file, labels, files that settings name, and",
                "what only 'scrimp backup' saves: tokens, invitations, the local CA, issued",
                "certificates, temporary bans, the state of deploys, and 'scrimp confirm'.");
        BooleanSupplier secrets = CommandSpecs.flag(
                spec,
                "Also prints the keys of uploaded certificates, the tokens of wildcards, and header values that may be secret",
                "--secrets");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        return CommandSpecs.setAction(spec, () -> {
            ProcessSearch search = ApplicationCommands.search(context, flags);
            AdminClient process = search.one().orElseThrow();
            AdminClient.Reply reply = process.get(ExportResources.PATH + "?secrets=" + secrets.getAsBoolean());
            requireOk(process, reply, "nothing was exported");
            // Reply.json() would replace the line breaks in the text.
            context.out()
                    .print(ProcessApi.bind(Json.parse(reply.body()), Exported.class)
                            .text());
            if (context.out().checkError()) {
                throw new CommandFailure(
                        "the output is incomplete, because it could not be written; is the disk full?");
            }
            ProcessApi.bind(reply.json(), Exported.class).notes().forEach(this::printNote);
            if (search.all().size() > 1) {
                printNote("the backend on this machine has applications of its own; export them with its -c FILE");
            }
            return ExitCode.OK;
        });
    }

    public CommandSpec apply() {
        CommandSpec spec = CommandSpecs.create(
                "apply",
                "Makes the settings match a file from 'scrimp config export'.",
                "",
                "Examples:  scrimp config apply sites.yaml --dry-run",
                "           scrimp config apply sites.yaml",
                "",
                "Shows the difference, and changes all of it or nothing. Asks first if something",
                "is removed, loses protection, or admits more visitors. A section that the file",
                "lacks stays as it is, and so does a secret that was left out.",
                "Exit code 3 means that the file is invalid.");
        Supplier<String> file = CommandSpecs.argument(spec, "FILE", "The file, or - for standard input");
        BooleanSupplier dryRun = CommandSpecs.flag(spec, "Only checks the file and shows the difference", "--dry-run");
        BooleanSupplier yes = CommandSpecs.flag(spec, "Applies the file without asking", "-y", "--yes");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        return CommandSpecs.setAction(spec, () -> {
            boolean isPiped = file.get().equals(STANDARD_INPUT);
            String source = isPiped ? "standard input" : file.get();
            String text = read(source, isPiped);
            AdminClient process =
                    ApplicationCommands.search(context, flags).one().orElseThrow();
            Preview preview = send(process, new ApplyRequest(text, Optional.of(source), Optional.empty()), true);
            preview.difference().forEach(context.out()::println);
            preview.risks().forEach(risk -> context.out().println("warning: " + risk));
            if (preview.difference().isEmpty()) {
                context.out().println("Nothing to change.");
            } else if (dryRun.getAsBoolean()) {
                context.out().println("Nothing was changed, because this is a dry run.");
            } else if (preview.risks().isEmpty() || yes.getAsBoolean() || (!isPiped && context.confirms("Apply?"))) {
                var accepted = new ApplyRequest(text, Optional.of(source), Optional.of(preview.revision()));
                send(process, accepted, false)
                        .notes()
                        .forEach(note -> context.out().println("note: " + note));
                context.out().println("Applied.");
            } else {
                throw new CommandFailure("nothing was changed; to accept the warnings, add --yes");
            }
            return ExitCode.OK;
        });
    }

    private static String read(String source, boolean isPiped) {
        String fault;
        try (InputStream in = isPiped ? System.in : Files.newInputStream(Path.of(source))) {
            byte[] bytes = in.readNBytes(ExportFile.MAX_BYTES + 1);
            if (bytes.length <= ExportFile.MAX_BYTES) {
                return Utf8Text.decode(bytes);
            }
            fault = SourceFile.tooLarge(ExportFile.MAX_BYTES);
        } catch (Utf8Text.NotUtf8Exception e) {
            fault = e.getMessage();
        } catch (IOException e) {
            fault = e instanceof NoSuchFileException && Installation.CURRENT == Installation.IMAGE
                    ? "no such file in the container; for a file on the host, use: scrimp config apply - <FILE"
                    : SourceFile.reason(Path.of(source), e);
        }
        throw new CommandFailure(ExitCode.CONFIGURATION, source + ": " + fault);
    }

    private Preview send(AdminClient process, ApplyRequest request, boolean dryRun) throws IOException {
        AdminClient.Reply reply;
        try {
            reply = process.send("PUT", ExportResources.PATH + "?dry-run=" + dryRun, Json.text(request), APPLY_LIMIT);
        } catch (IOException e) {
            throw new CommandFailure(process.address() + " does not respond (" + IoErrorText.text(e)
                    + "); run this command again, which shows what is left to change");
        }
        requireOk(process, reply, "nothing was changed");
        return ProcessApi.bind(reply.json(), Preview.class);
    }

    /** @param outcome what the user is told after the errors in a file */
    private void requireOk(AdminClient process, AdminClient.Reply reply, String outcome) {
        if (reply.status() == INVALID) {
            context.err().println(reply.text());
            throw new CommandFailure(ExitCode.CONFIGURATION, outcome);
        }
        if (reply.status() == NOT_FOUND) {
            throw new CommandFailure(process.address() + " runs an older version; restart it with this one");
        }
        if (reply.status() == OUTDATED) {
            throw new CommandFailure(reply.text());
        }
        process.requireOk(reply);
    }

    private void printNote(String note) {
        context.err().println("note: " + note);
    }
}
