package io.scrimplb.app.main.cli;

import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.RoleRunner;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.Version;
import io.scrimplb.app.roles.balancer.FeatureModule;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import picocli.CommandLine;
import picocli.CommandLine.IExecutionExceptionHandler;
import picocli.CommandLine.IExecutionStrategy;
import picocli.CommandLine.IHelpSectionRenderer;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/** Runs a command line. After an error, prints one or two lines on standard error and returns an exit code. */
final class ScrimpProgram {
    private static final String DEBUG_VARIABLE = "SCRIMP_DEBUG";

    /** The headings of {@code --help}, each with its commands. Other commands are hidden. */
    private static final List<Map.Entry<String, List<String>>> GROUPS = List.of(
            Map.entry(
                    "This machine",
                    List.of("lb", "backend", "orchestrator", "demo", "config", "reload", "backup", "restore")),
            Map.entry(
                    "Applications",
                    List.of("add", "show", "edit", "remove", "deploy", "drain", "maintenance", "cache")),
            Map.entry(
                    "Inspect",
                    List.of("status", "console", "logs", "events", "certs", "explain", "doctor", "test-alert")),
            Map.entry(
                    "Access", List.of("invite", "members", "revoke", "token", "ban", "hash-password", "remove-user")));

    /** The commands that belong to no feature module. */
    private static final List<String> COMMON = List.of(
            "lb",
            "backend",
            "demo",
            "config",
            "invite",
            "members",
            "revoke",
            "token",
            "explain",
            "backup",
            "restore",
            "healthcheck",
            "jvm-options");

    private final CommandContext context;
    private final boolean debug;

    ScrimpProgram(
            RoleRunner roles,
            Map<String, String> environment,
            PrintWriter out,
            PrintWriter err,
            BooleanSupplier interactive) {
        this(roles, environment, ConfigLoader.SEARCH_PATH, out, err, interactive);
    }

    ScrimpProgram(
            RoleRunner roles,
            Map<String, String> environment,
            List<Path> searchPath,
            PrintWriter out,
            PrintWriter err,
            BooleanSupplier interactive) {
        this.context = new CommandContext(
                roles, () -> new ConfigLoader(ScrimpModules.schema(), environment, searchPath), out, err, interactive);
        this.debug = !List.of("", "0", "false").contains(environment.getOrDefault(DEBUG_VARIABLE, ""));
    }

    int run(String... args) {
        try {
            return args.length == 0 ? run("--help") : commandLine(args[0]).execute(args);
        } catch (RuntimeException | Error failure) {
            // picocli catches a command's exceptions, but lets an Error through. A damaged jar can cause such an Error.
            return report(failure);
        }
    }

    /**
     * Builds the command-line parser. Only the requested command is registered, because each command takes a few
     * milliseconds to build. If the first argument is not a command, all commands are registered for help and
     * suggestions.
     */
    CommandLine commandLine(String first) {
        List<String> names = commandNames();
        Callbacks callbacks = new Callbacks();
        CommandSpec top = top(callbacks);
        List<String> topNames =
                names.stream().filter(name -> !name.contains(" ")).toList();
        for (String name : topNames.contains(first) ? List.of(first) : topNames) {
            CommandSpec command = command(name);
            command.usageMessage()
                    .hidden(GROUPS.stream().noneMatch(group -> group.getValue().contains(name)));
            names.stream()
                    .filter(other -> other.startsWith(name + " "))
                    .map(this::command)
                    .forEach(below -> command.addSubcommand(below.name(), below));
            top.addSubcommand(name, command);
        }
        if (!topNames.contains(first)) {
            var help = new CommandLine(new CommandLine.HelpCommand());
            help.getCommandSpec().usageMessage().hidden(true);
            top.addSubcommand("help", help);
        }
        CommandLine program = new CommandLine(top);
        program.setOut(context.out());
        program.setErr(context.err());
        // Turn off combined short options. Otherwise a typo such as "-config-file" would be read as "-c" with the value
        // "onfig-file".
        program.setPosixClusteredShortOptionsAllowed(false);
        // "scrimp deploy" forwards its arguments to a command such as curl, which has its own @FILE syntax. Keep
        // picocli from expanding those arguments.
        program.setExpandAtFiles(!first.equals("deploy"));
        program.setParameterExceptionHandler(new UsageErrors());
        program.setExecutionExceptionHandler(callbacks);
        program.setExecutionStrategy(callbacks);
        return program;
    }

    /** The callbacks for picocli. {@link CommandSpecs} explains why they are not lambdas. */
    private final class Callbacks
            implements IExecutionStrategy, IExecutionExceptionHandler, IVersionProvider, IHelpSectionRenderer {

        /** With {@code --help}, picocli would ignore an unknown command. */
        @Override
        public int execute(CommandLine.ParseResult parsed) {
            if (!parsed.unmatched().isEmpty()) {
                throw new CommandLine.UnmatchedArgumentException(
                        parsed.commandSpec().commandLine(), parsed.unmatched());
            }
            return new CommandLine.RunLast().execute(parsed);
        }

        @Override
        public int handleExecutionException(Exception failure, CommandLine command, CommandLine.ParseResult parsed) {
            return report(failure);
        }

        @Override
        public String[] getVersion() {
            return new String[] {"scrimp " + Version.current()};
        }

        @Override
        public String render(CommandLine.Help help) {
            return commandList(help);
        }
    }

    private static CommandSpec top(Callbacks callbacks) {
        CommandSpec top = CommandSpecs.group(
                "scrimp",
                "A load balancer that routes to applications as soon as they announce themselves.",
                "a command is missing",
                "One machine:  scrimp lb --app blog=3000,blog.example.com --acme",
                "Another one:  scrimp invite      (prints a command to run on that machine)",
                "Exit codes:   0 success, 1 failure, 2 usage error, 3 invalid configuration, 4 a port"
                        + " cannot be used");
        top.versionProvider(callbacks);
        top.addOption(OptionSpec.builder("-V", "--version")
                .versionHelp(true)
                .description("Shows the version")
                .build());
        top.usageMessage().commandListHeading("").width(100);
        // The synopsis names both options, which leaves the screen to the commands.
        top.usageMessage().customSynopsis("scrimp [--help] [--version] COMMAND");
        top.usageMessage().sectionMap().remove(UsageMessageSpec.SECTION_KEY_OPTION_LIST);
        top.usageMessage().sectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, callbacks);
        return top;
    }

    /** Formats the command list for {@code --help}. */
    private static String commandList(CommandLine.Help help) {
        StringBuilder list = new StringBuilder();
        for (Map.Entry<String, List<String>> group : GROUPS) {
            list.append(group.getKey()).append(":\n");
            for (String name : group.getValue()) {
                CommandLine command = help.commandSpec().subcommands().get(name);
                if (command != null) {
                    list.append("  %-15s%s\n"
                            .formatted(
                                    name,
                                    command.getCommandSpec().usageMessage().description()[0]));
                }
            }
        }
        return list.toString();
    }

    private static List<String> commandNames() {
        List<String> names = new ArrayList<>(COMMON);
        for (FeatureModule module : ScrimpModules.ALL) {
            names.addAll(module.commandNames());
        }
        return names;
    }

    private CommandSpec command(String name) {
        for (FeatureModule module : ScrimpModules.ALL) {
            if (module.commandNames().contains(name)) {
                return module.command(name, context);
            }
        }
        return switch (name) {
            case "lb" -> new RoleCommands(context).lb();
            case "backend" -> new RoleCommands(context).backend();
            case "demo" -> new RoleCommands(context).demo();

            case "config" ->
                CommandSpecs.group(
                                "config",
                                "Shows, changes or checks the configuration.",
                                "a command is missing; use 'scrimp config show', 'scrimp config set' or 'scrimp config validate'",
                                "",
                                "Example:  scrimp config show -c scrimp.json")
                        .addSubcommand("show", new ConfigCommands(context).show())
                        .addSubcommand("set", new ConfigSetCommand(context).spec())
                        .addSubcommand("schema", new ConfigCommands(context).schema())
                        .addSubcommand("validate", new ConfigCommands(context).validate())
                        .addSubcommand("drop-settings", new MemberCommands(context).dropSettings())
                        .addSubcommand(
                                "secret",
                                new ConfigCommands(context)
                                        .secret()
                                        .addSubcommand("rotate", new MemberCommands(context).rotate()));
            case "invite" -> new InviteCommand(context).spec();
            case "members" -> new MemberCommands(context).members();
            case "revoke" -> new MemberCommands(context).revoke();

            case "token" ->
                CommandSpecs.group(
                                "token",
                                "Creates and lists tokens for automatic scaling and the admin API.",
                                "a command is missing; use 'scrimp token create' or 'scrimp token list'",
                                "",
                                "Example:  scrimp token create --domains '*.example.com' --ttl 1h")
                        .addSubcommand("create", new TokenCreateCommand(context).spec())
                        .addSubcommand("list", new MemberCommands(context).tokenList());
            case "explain" -> new ExplainCommand(context).spec();
            case "backup" -> new BackupCommands(context).backup();
            case "restore" -> new BackupCommands(context).restore();
            case "healthcheck" -> new HealthcheckCommand(context).spec();
            case "jvm-options" -> new JvmOptionsCommand(context).spec();
            default -> throw new IllegalArgumentException("unknown command " + name);
        };
    }

    private int report(Throwable failure) {
        if (debug) {
            failure.printStackTrace(context.err());
        }
        if (failure instanceof ConfigException config) {
            config.problems().forEach(context.err()::println);
            return ExitCode.CONFIGURATION;
        }
        if (failure instanceof StartException start) {
            return report(CommandFailure.of(start));
        }
        if (failure instanceof CommandFailure known) {
            context.err().println("scrimp: " + known.getMessage());
            return known.exitCode();
        }
        if (failure instanceof OutOfMemoryError) {
            context.err()
                    .println("scrimp: out of memory (" + CommandSpecs.oneLine(failure)
                            + "); raise limits.memory and any container memory limit, or"
                            + " make the configuration smaller");
            return ExitCode.FAILURE;
        }
        context.err()
                .println("scrimp: internal error: " + CommandSpecs.oneLine(failure)
                        + (debug ? "" : "; set " + DEBUG_VARIABLE + "=1 for details"));
        return ExitCode.FAILURE;
    }
}
