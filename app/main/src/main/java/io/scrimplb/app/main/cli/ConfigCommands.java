package io.scrimplb.app.main.cli;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.schema.EffectiveValue;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.ProcessSearch;
import io.scrimplb.app.platform.config.ConfigWarnings;
import io.scrimplb.app.platform.config.JsonSchema;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.load.CertificateFiles;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.roles.balancer.RedirectWarnings;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Implements {@code scrimp config validate}, {@code show}, {@code schema} and {@code secret}. */
final class ConfigCommands {
    private final CommandContext context;

    ConfigCommands(CommandContext context) {
        this.context = context;
    }

    CommandSpec validate() {
        CommandSpec spec = CommandSpecs.create(
                "validate",
                "Checks a configuration file and the files that it refers to.\nDoes not start any process.",
                "",
                "Example:  scrimp config validate -c scrimp.json",
                "Exits with 0 if the configuration is valid, and with 3 otherwise.");
        ConfigFlags flags = new ConfigFlags(spec);
        return CommandSpecs.setAction(spec, () -> {
            Optional<Path> found = context.loader().find(flags.file());
            if (found.isEmpty()) {
                throw new CommandFailure(
                        ExitCode.CONFIGURATION,
                        "no configuration file found; specify one with scrimp config validate -c FILE");
            }
            LoadedConfig config = load(flags.file());
            List<String> notes = new ArrayList<>(config.warnings());
            List<String> problems = new ArrayList<>();
            config.skipped().forEach(problem -> problems.add(problem.toString()));
            CertificateFiles.Check certificates = CertificateFiles.check(config, Instant.now());
            certificates.problems().forEach(problem -> problems.add(problem.toString()));
            notes.addAll(certificates.warnings());
            notes.addAll(ConfigWarnings.ofLogins(
                    config.config(), config.config().backend().applications()));
            List<Application> inFiles = new ArrayList<>();
            config.readApplicationFiles(ProcessSearch.stateFiles(config)).forEach(reading -> {
                reading.problems().forEach(problem -> problems.add(problem.toString()));
                notes.addAll(reading.warnings());
                inFiles.addAll(reading.applications());
                notes.addAll(ConfigWarnings.ofLogins(config.config(), reading.applications()));
            });
            if (!problems.isEmpty()) {
                problems.forEach(context.err()::println);
                return ExitCode.CONFIGURATION;
            }
            notes.addAll(RedirectWarnings.of(config.config(), inFiles));
            context.out().println(found.get() + ": ok");
            notes.forEach(note -> context.out().println("note: " + note));
            return ExitCode.OK;
        });
    }

    CommandSpec show() {
        CommandSpec spec = CommandSpecs.create(
                "show",
                "Prints the value of every setting, along with its source: a flag, the environment,"
                        + " the file or the default. Secrets are masked.",
                "",
                "Example:  SCRIMP_PORT=9990 scrimp config show -c scrimp.json");
        ConfigFlags flags = new ConfigFlags(spec)
                .withJoin("Load balancer to join, as for 'scrimp lb' and 'scrimp backend'. Repeatable")
                .withApplications()
                .withAcme()
                .withDocker()
                .withAdminAddress();
        OptionSpec query =
                OptionSpec.builder("--query").hidden(true).type(String.class).build();
        spec.addOption(query);
        return CommandSpecs.setAction(spec, () -> {
            Optional<String> asked = CommandSpecs.value(query);
            LoadedConfig config = context.loader().load(flags.request(asked.map(PackageQuery::roleOf)));
            PrintWriter out = context.out();

            if (asked.isPresent()) {
                out.println(new PackageQuery(config).engine());
                return ExitCode.OK;
            }
            out.println(
                    config.file().map(path -> "# file: " + path).orElse("# no file: defaults, environment and flags"));
            for (EffectiveValue value : config.values()) {
                out.println(value);
            }
            config.skipped().forEach(problem -> out.println("# note: " + problem));
            config.warnings().forEach(note -> out.println("# note: " + note));
            return ExitCode.OK;
        });
    }

    CommandSpec schema() {
        CommandSpec spec = CommandSpecs.create(
                "schema",
                "Prints a JSON Schema for autocompletion and inline help in editors.",
                "",
                "Example:  scrimp config schema --applications > application.schema.json",
                "",
                "Refer to the schema in the first line of a YAML file:",
                "  # yaml-language-server: $schema=application.schema.json",
                "or with the key \"$schema\" of a JSON file.");
        BooleanSupplier applications = CommandSpecs.flag(
                spec, "Prints the schema for application files instead of the configuration file", "--applications");
        return CommandSpecs.setAction(spec, () -> {
            context.out()
                    .println((applications.getAsBoolean()
                                    ? JsonSchema.ofApplications()
                                    : JsonSchema.ofConfiguration(
                                            context.loader().schema()))
                            .toPrettyString());
            return ExitCode.OK;
        });
    }

    CommandSpec secret() {
        CommandSpec spec = CommandSpecs.create(
                "secret",
                "Prints a new cluster secret, or rotates the current one.",
                "",
                "You need this only to set the secret yourself: 'scrimp lb' generates one,",
                "and 'scrimp invite' adds machines without it.",
                "",
                "Example:  scrimp config secret > secret.txt",
                "          SCRIMP_CLUSTER_SECRET_FILE=secret.txt scrimp lb",
                "",
                "Anyone who has the secret can do anything in the cluster. To limit what a",
                "backend may do, invite it instead: scrimp invite --help");
        return CommandSpecs.setAction(spec, () -> {
            context.out().println(ClusterSecret.generate().reveal());
            context.printHint("Give this secret to every member: as cluster-secret in its configuration, as"
                    + " SCRIMP_CLUSTER_SECRET, or in a file named by SCRIMP_CLUSTER_SECRET_FILE. This command"
                    + " does not save the secret.");
            return ExitCode.OK;
        });
    }

    /**
     * Loads the file and validates it for the role that it specifies. If it has no role, only the rules common to both
     * roles are checked.
     */
    private LoadedConfig load(Optional<Path> named) throws Exception {
        LoadedConfig config = context.loader().load(new LoadRequest(named, Optional.empty(), Overrides.NONE));
        return config.config().role().isEmpty()
                ? config
                : context.loader().load(new LoadRequest(named, config.config().role(), Overrides.NONE));
    }

    /**
     * Answers {@code scrimp config show --query NAME} for the scripts in {@code app/dist/systemd}. Each answer is a single
     * value, so the scripts do not have to parse human-readable output.
     */
    private record PackageQuery(LoadedConfig config) {
        /** Returns the role whose configuration a query is about. */
        static Role roleOf(String name) {
            return switch (name) {
                case "lb-engine" -> Role.LOAD_BALANCER;
                case "backend-engine" -> Role.BACKEND;
                default -> throw new CommandFailure(ExitCode.USAGE, "unknown query: " + name);
            };
        }

        /**
         * Returns the configured Docker socket, or {@code default} if none is configured. Returns
         * {@code off} if container discovery is disabled.
         */
        String engine() {
            return configured("docker.enabled").filter(Boolean::parseBoolean).isPresent()
                    ? configured("docker.socket").orElse("default")
                    : "off";
        }

        private Optional<String> configured(String path) {
            return config.values().stream()
                    .filter(value -> value.path().equals(path))
                    .map(EffectiveValue::text)
                    .filter(text -> !text.equals(EffectiveValue.NOT_SET))
                    .findFirst();
        }
    }
}
