package io.scrimplb.app.core.cli;

import io.scrimplb.app.core.config.Overrides;
import io.scrimplb.app.core.config.application.ApplicationFlag;
import io.scrimplb.app.core.config.load.LoadRequest;
import io.scrimplb.membership.Role;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/** The command-line flags that select the configuration file and override its values. */
public final class ConfigFlags {
    public static final String APPLICATION = "NAME=TARGET[,DOMAIN[/PATH]]...";
    public static final String TARGET =
            "TARGET is a port on this machine, HOST:PORT, a URL, a directory that begins with / or ./, or"
                    + " unix:PATH. Add /tcp, /udp, /https, /h2c or /tls after a port for a protocol other than"
                    + " http. Add @PORT to choose the port that clients use at the load balancer";

    private final CommandSpec command;
    private final OptionSpec file;
    private @Nullable OptionSpec join;
    private @Nullable OptionSpec applications;
    private @Nullable OptionSpec adminAddress;
    private @Nullable OptionSpec tunnel;
    private @Nullable OptionSpec docker;
    private @Nullable OptionSpec noDocker;
    private @Nullable OptionSpec acme;

    /** Adds {@code --config} to a command. */
    public ConfigFlags(CommandSpec command) {
        this.command = command;
        this.file = OptionSpec.builder("-c", "--config", "-config-file")
                .paramLabel("FILE")
                .type(Path.class)
                .description("Configuration file, JSON or YAML. Default: scrimp.json or scrimp.yaml, in ./ or"
                        + " /etc/scrimplb")
                .build();
        command.addOption(file);
    }

    /** Adds {@code --join} with the given help text. */
    public ConfigFlags withJoin(String description) {
        join = OptionSpec.builder("--join")
                .paramLabel("INVITATION|HOST[:PORT]")
                .type(List.class)
                .auxiliaryTypes(String.class)
                .converters(CommandSpecs.checked(Overrides::parseJoin))
                .description(description)
                .build();
        command.addOption(join);
        return this;
    }

    /** Adds {@code --app}. */
    public ConfigFlags withApplications() {
        applications = OptionSpec.builder("--app")
                .paramLabel(APPLICATION)
                .type(List.class)
                .auxiliaryTypes(ApplicationFlag.class)
                .converters(CommandSpecs.checked(ApplicationFlag::parse))
                .description("An application on this machine. " + TARGET + ". Repeatable")
                .build();
        command.addOption(applications);
        return this;
    }

    /** Adds {@code --acme}. */
    public ConfigFlags withAcme() {
        acme = CommandSpecs.text(
                command,
                "--acme",
                "EMAIL",
                "Serves HTTPS with certificates from Let's Encrypt, or from the configured CA. By using"
                        + " this flag, you accept the CA's terms of service",
                Overrides::parseAcme);
        return this;
    }

    /** Returns whether {@code --acme} was given. */
    public boolean hasAcme() {
        return CommandSpecs.value(acme).isPresent();
    }

    /** Adds {@code --tunnel}. */
    public ConfigFlags withTunnel() {
        tunnel = OptionSpec.builder("--tunnel")
                .paramLabel("MODE")
                .type(String.class)
                .arity("0..1")
                .fallbackValue("on")
                .description("Receives requests through an encrypted tunnel that this backend opens. MODE is"
                        + " 'on', 'off' or 'auto'. With a join token the default is 'auto', which prefers a direct connection"
                        + " within a private network")
                .build();
        command.addOption(tunnel);
        return this;
    }

    /** Adds {@code --docker}. */
    public ConfigFlags withDocker() {
        docker = OptionSpec.builder("--docker")
                .paramLabel("LABELS")
                .type(String.class)
                .arity("0..1")
                .fallbackValue("scrimp")
                .description(
                        "Serves labelled Docker or Podman containers. Access to the engine's socket is equivalent to"
                                + " root. LABELS adds other label formats: 'traefik', 'virtual-host' or both")
                .build();
        command.addOption(docker);
        return this;
    }

    /** Adds {@code --no-docker}. */
    public ConfigFlags withNoDocker() {
        noDocker = OptionSpec.builder("--no-docker")
                .description("Disables container discovery, even if configured")
                .build();
        command.addOption(noDocker);
        return this;
    }

    /** Adds {@code --admin-address} to a command that starts a process. */
    public ConfigFlags withAdminAddress() {
        return withAdminAddress("Address for health, metrics and status, or 'off'");
    }

    /** Adds {@code --admin-address} to a command that connects to a running process. */
    public ConfigFlags withProcessAddress() {
        return withAdminAddress(
                "Admin address to contact. The admin-token is sent only if you use this flag. Default: the local"
                        + " process's Unix socket, which needs no token");
    }

    private ConfigFlags withAdminAddress(String description) {
        adminAddress = OptionSpec.builder("--admin-address")
                .paramLabel("HOST:PORT")
                .type(String.class)
                .converters(CommandSpecs.checked(Overrides::parseAdminAddress))
                .description(description)
                .build();
        command.addOption(adminAddress);
        return this;
    }

    /** Returns the configuration file given on the command line, if any. */
    public Optional<Path> file() {
        return CommandSpecs.value(file);
    }

    /** Returns a request to load the configuration specified by the flags. */
    public LoadRequest request(Optional<Role> role) {
        return new LoadRequest(
                file(),
                role,
                new Overrides(
                                CommandSpecs.<List<String>>value(join).orElse(List.of()),
                                CommandSpecs.<List<ApplicationFlag>>value(applications)
                                        .orElse(List.of()),
                                CommandSpecs.value(adminAddress),
                                CommandSpecs.value(tunnel))
                        .withDocker(dockerValue())
                        .withAcme(CommandSpecs.value(acme)));
    }

    private Optional<String> dockerValue() {
        Optional<String> labels = CommandSpecs.value(docker);
        if (!isGiven(noDocker)) {
            return labels;
        }
        if (labels.isPresent()) {
            throw new ParameterException(command.commandLine(), "--docker and --no-docker cannot be used together");
        }
        return Optional.of(Overrides.NO_DOCKER);
    }

    private static boolean isGiven(@Nullable OptionSpec flag) {
        return CommandSpecs.<Boolean>value(flag).orElse(false);
    }
}
