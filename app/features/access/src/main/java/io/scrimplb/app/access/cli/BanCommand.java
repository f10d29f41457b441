package io.scrimplb.app.access.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.access.abuse.Network;
import io.scrimplb.app.access.api.BanResources;
import io.scrimplb.app.platform.api.ReplicatedReply;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.ProcessApi;
import io.scrimplb.app.platform.config.TokenFlags;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.Json;
import io.scrimplb.io.Utf8Text;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParameterException;

/** Implements {@code scrimp ban}, which bans clients, lifts bans and lists them. */
public final class BanCommand {
    static final String BANS = "/api/v1/bans";

    private static final String ROW = "%-24s  %-9s  %-20s  %s%n";

    private final CommandContext context;

    public BanCommand(CommandContext context) {
        this.context = context;
    }

    public CommandSpec spec() {
        CommandSpec spec = CommandSpecs.create(
                "ban",
                "Blocks addresses or networks from all applications, or lists the bans.",
                "",
                "Example:  scrimp ban 203.0.113.7 --for 1h",
                "          scrimp ban --file blocklist.txt --for 1d",
                "          scrimp ban --undo 203.0.113.7",
                "          scrimp ban --list",
                "",
                "The ban applies on all load balancers and closes open connections. It never",
                "shortens an existing ban. Scrimp's own connections are not affected.");
        OptionSpec length = CommandSpecs.text(
                spec,
                "--for",
                "TIME",
                "Duration of the ban, such as 10m, 1h or 7d. Default: until 'scrimp ban --undo'",
                TokenFlags::ttl);
        BooleanSupplier undo =
                CommandSpecs.flag(spec, "Lifts the bans. Specify a network exactly as it was banned", "--undo");
        BooleanSupplier list = CommandSpecs.flag(spec, "Lists all bans, or those that cover one ADDRESS", "--list");
        BooleanSupplier json = CommandSpecs.flag(spec, "With --list: prints JSON", "--json");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        PositionalParamSpec named = PositionalParamSpec.builder()
                .paramLabel("ADDRESS")
                .arity("0..*")
                .type(List.class)
                .auxiliaryTypes(String.class)
                .description("An IPv4 or IPv6 address, or a network such as 203.0.113.0/24")
                .build();
        spec.addPositional(named);
        Supplier<Optional<String>> file = CommandSpecs.option(
                spec,
                "FILE",
                "Reads addresses from a file, one per line. Comments begin with '#' or ';'. Use '-' for standard"
                        + " input",
                "--file");
        return CommandSpecs.setAction(spec, () -> {
            CommandSpecs.refuseTogether(spec, "--list", "--undo", "--for", "--file");
            CommandSpecs.refuseTogether(spec, "--undo", "--for");
            List<Network> all = new ArrayList<>(given(named));
            if (list.getAsBoolean() || json.getAsBoolean()) {
                if (!list.getAsBoolean() || all.size() > 1) {
                    throw new ParameterException(
                            spec.commandLine(), "to list bans, use --list with at most one address");
                }
                print(context.loadBalancer(flags), all.isEmpty() ? "" : "?address=" + all.get(0), json.getAsBoolean());
                return ExitCode.OK;
            }
            if (file.get().isPresent()) {
                read(file.get().get(), all);
            } else if (all.isEmpty()) {
                throw new ParameterException(
                        spec.commandLine(), "no address given; specify an address, --file or --list");
            }

            List<Network> distinct = all.stream().distinct().toList();
            if (!undo.getAsBoolean() && distinct.size() > BanResources.MAX_ADDRESSES) {
                throw new CommandFailure("nothing was banned, because the list has " + distinct.size()
                        + " addresses, and the limit is " + BanResources.MAX_ADDRESSES
                        + " bans; put a large list into the file of a 'deny' filter");
            }
            change(context.loadBalancer(flags), distinct, undo.getAsBoolean(), CommandSpecs.value(length));
            return ExitCode.OK;
        });
    }

    private void change(ProcessApi process, List<Network> all, boolean undo, Optional<String> length) {
        ReplicatedReply worst = new ReplicatedReply("the list is empty", false, List.of(), Map.of());
        for (int from = 0; from < all.size(); from += BanResources.MAX_ADDRESSES) {
            JsonNode answer = send(process, undo ? "/api/v1/unbans" : BANS, all, from, length);
            for (String line :
                    ProcessApi.bind(answer, BanResources.Warnings.class).warnings()) {
                context.err().println("scrimp: warning: " + line);
            }
            ReplicatedReply stored = ProcessApi.bind(answer, ReplicatedReply.class);
            worst = stored.missing().size() >= worst.missing().size() ? stored : worst;
        }
        context.out()
                .println((undo ? "Unbanned " : "Banned ") + (all.size() == 1 ? all.get(0) : all.size() + " addresses")
                        + length.map(time -> " for " + time).orElse("") + ": "
                        + worst.message());
        if (length.isEmpty()) {
            context.noteSavedOutsideFiles();
        }
    }

    /** Sends one batch of addresses, starting at index {@code from}. Only a list of unbans can need several. */
    private static JsonNode send(
            ProcessApi process, String resource, List<Network> all, int from, Optional<String> length) {
        List<String> part = all.stream()
                .skip(from)
                .limit(BanResources.MAX_ADDRESSES)
                .map(Network::toString)
                .toList();
        try {
            return process.post(resource, new BanResources.Request(part, length));
        } catch (CommandFailure failed) {
            throw from == 0
                    ? failed
                    : new CommandFailure(
                            failed.exitCode(),
                            "only " + from + " of the addresses were processed: " + failed.getMessage());
        }
    }

    private static void read(String path, List<Network> into) {
        int number = 0;
        try (BufferedReader lines = new BufferedReader(new InputStreamReader(
                path.equals("-") ? System.in : Files.newInputStream(Path.of(path)), StandardCharsets.UTF_8))) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                number++;
                if (line.indexOf(0) >= 0) {
                    throw new IllegalArgumentException("it " + Utf8Text.IS_UTF_16);
                }
                String text = line.replace("\ufeff", "")
                        .replace(';', '#')
                        .split("#", 2)[0]
                        .strip();
                if (!text.isEmpty()) {
                    into.add(Network.parse(text));
                }
            }
        } catch (IOException e) {
            throw new CommandFailure(path + " cannot be read: " + IoErrorText.text(e));
        } catch (IllegalArgumentException e) {
            throw new CommandFailure(
                    ExitCode.USAGE, path + ":" + number + ": " + e.getMessage() + "; nothing has changed");
        }
    }

    /** Prints the bans page by page, because the whole list may not fit in the CLI's memory. */
    private void print(ProcessApi process, String query, boolean json) {
        BanResources.Page page = process.get(BANS + query, BanResources.Page.class);
        StringBuilder text = new StringBuilder(
                json
                        ? "{\"bans\": ["
                        : page.bans().isEmpty() ? "No bans.\n" : ROW.formatted("ADDRESS", "SOURCE", "SINCE", "UNTIL"));
        String separator = "\n";
        while (true) {
            for (BanResources.Row ban : page.bans()) {
                text.append(
                        json
                                ? separator + Json.text(ban)
                                : ROW.formatted(
                                        ban.address(),
                                        ban.source(),
                                        ban.since(),
                                        ban.until().map(Instant::toString).orElse("lifted")));
                separator = ",\n";
            }
            context.out().print(text);
            text.setLength(0);
            if (page.next().isEmpty()) {
                break;
            }
            page = process.get(BANS + "?after=" + page.next().get(), BanResources.Page.class);
        }
        context.out().print(json ? "\n]}\n" : "");
        context.out().flush();
    }

    /**
     * Parses the address arguments. This is not left to picocli, the command-line parser, because it would misleadingly
     * report a malformed address as an unexpected argument.
     */
    private static List<Network> given(PositionalParamSpec addresses) {
        try {
            return Objects.requireNonNullElse(addresses.<List<String>>getValue(), List.<String>of()).stream()
                    .map(Network::parse)
                    .toList();
        } catch (IllegalArgumentException e) {
            throw new CommandFailure(ExitCode.USAGE, CommandSpecs.oneLine(e));
        }
    }
}
