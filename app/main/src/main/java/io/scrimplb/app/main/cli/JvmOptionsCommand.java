package io.scrimplb.app.main.cli;

import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.config.LoadBalancerConfig;
import io.scrimplb.app.platform.process.jvm.ClassDataArchive;
import io.scrimplb.app.platform.process.jvm.MemoryPlan;
import io.scrimplb.membership.Role;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** Implements {@code scrimp jvm-options}, which prints the recommended JVM options for a role. */
final class JvmOptionsCommand {
    private final CommandContext context;

    JvmOptionsCommand(CommandContext context) {
        this.context = context;
    }

    CommandSpec spec() {
        CommandSpec spec = CommandSpecs.create(
                "jvm-options",
                "Prints JVM options that reduce memory use.\nThey keep a load balancer within"
                        + " limits.memory. A running JVM cannot change its heap limit, so the options must be passed"
                        + " at startup.",
                "",
                "Example:  java $(java -jar scrimp-proxy.jar jvm-options lb) \\",
                "              -jar scrimp-proxy.jar lb");
        ConfigFlags flags = new ConfigFlags(spec);
        PositionalParamSpec role = PositionalParamSpec.builder()
                .paramLabel("ROLE")
                .type(Role.class)
                .converters(CommandSpecs.checked(JvmOptionsCommand::role))
                .arity("1")
                .required(true)
                .description("lb or backend")
                .build();
        spec.addPositional(role);
        Supplier<Optional<Path>> directory = CommandSpecs.option(
                spec,
                "DIRECTORY",
                "Speeds up startup by keeping a class data archive in this directory. If there is no"
                        + " archive for this jar and JVM, one is created first, which takes a few seconds",
                Path::of,
                "--archive");
        BooleanSupplier defaults = CommandSpecs.flag(spec, "Ignores the configuration, which is faster", "--defaults");
        return CommandSpecs.setAction(spec, () -> {
            // A backend's memory needs do not depend on its configuration.
            MemoryPlan plan = defaults.getAsBoolean() || role.getValue() == Role.BACKEND
                    ? MemoryPlan.ofThisMachine(role.getValue(), OptionalLong.empty())
                    : plan(context.loader()
                            .load(flags.request(Optional.of(Role.LOAD_BALANCER)))
                            .config()
                            .loadBalancer());
            List<String> options = new ArrayList<>(plan.options());
            if (directory.get().isPresent()) {
                options.addAll(archive(directory.get().get()));
            }
            options.forEach(context.out()::println);
            return ExitCode.OK;
        });
    }

    private static Role role(String text) {
        return switch (text) {
            case "lb" -> Role.LOAD_BALANCER;
            case "backend" -> Role.BACKEND;
            default -> throw new IllegalArgumentException("'" + text + "' is not a role; use lb or backend");
        };
    }

    /** The launcher {@code app/dist/scrimp} must know each key that is read here, because it uses the defaults if none is set. */
    static MemoryPlan plan(LoadBalancerConfig own) {
        MemoryPlan plan =
                MemoryPlan.ofThisMachine(Role.LOAD_BALANCER, own.limits().memory());
        return own.tls().http3() ? plan.withHttp3() : plan;
    }

    /**
     * Returns the options for the class data archive. A failure is only a warning, because the process can start
     * without the archive.
     */
    private List<String> archive(Path directory) throws InterruptedException {
        Path jar = Path.of(System.getProperty("java.class.path", ""));

        try {
            if (directory.toString().matches(".*\\s.*")) {
                throw new IOException("its path contains a space, which the shell would split");
            }
            if (!Files.isRegularFile(jar)) {
                throw new IOException("Scrimp was not started from a jar file");
            }
            ClassDataArchive archive = ClassDataArchive.of(jar, directory);
            archive.ensure();
            return archive.options();
        } catch (IOException e) {
            context.err()
                    .println(
                            "scrimp: cannot use a class data archive in " + directory + ": " + CommandSpecs.oneLine(e));
            return List.of();
        }
    }
}
