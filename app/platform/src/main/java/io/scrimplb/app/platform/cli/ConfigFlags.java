package io.scrimplb.app.platform.cli;

import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.application.ApplicationFlag;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.membership.Role;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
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
    private Supplier<List<String>> join = List::of;
    private Supplier<List<ApplicationFlag>> applications = List::of;
    private Supplier<Optional<String>> adminAddress = Optional::empty;
    private Supplier<Optional<String>> tunnel = Optional::empty;
    private Supplier<Optional<String>> docker = Optional::empty;
    private Supplier<Optional<String>> acme = Optional::empty;
    private Supplier<List<String>> wildcards = List::of;
    private BooleanSupplier noDocker = () -> false;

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
        join = CommandSpecs.repeatable(command, "INVITATION|HOST[:PORT]", description, Overrides::parseJoin, "--join");
        return this;
    }

    /** Adds {@code --app}. */
    public ConfigFlags withApplications() {
        String description = "An application on this machine. " + TARGET + ". Repeatable";
        applications = CommandSpecs.repeatable(command, APPLICATION, description, ApplicationFlag::parse, "--app");
        return this;
    }

    /** Adds {@code --acme} and {@code --wildcard}. */
    public ConfigFlags withAcme() {
        acme = optionWithFallback(
                "--acme",
                "EMAIL",
                "",
                Overrides::parseAcme,
                "Serves HTTPS with certificates from Let's Encrypt, or from the configured CA. With this flag, you accept the CA's terms of service");
        wildcards = CommandSpecs.repeatable(
                command,
                "DOMAIN",
                "With --acme, gets *.DOMAIN through one NS record at any DNS provider. Uses port 53. Repeatable",
                Overrides::parseWildcard,
                "--wildcard");
        return this;
    }

    /** Returns whether {@code --acme} was given. */
    public boolean hasAcme() {
        return acme.get().isPresent();
    }

    /** Adds {@code --tunnel}. */
    public ConfigFlags withTunnel() {
        tunnel = optionWithFallback(
                "--tunnel",
                "MODE",
                "on",
                mode -> mode,
                "Receives requests through an encrypted tunnel that this backend opens. MODE is"
                        + " 'on', 'off' or 'auto'. The default is 'auto', which prefers a direct connection"
                        + " within a private network");
        return this;
    }

    /** Adds {@code --docker}. */
    public ConfigFlags withDocker() {
        docker = optionWithFallback(
                "--docker",
                "LABELS",
                "scrimp",
                labels -> labels,
                "Serves labelled Docker or Podman containers. Access to the engine's socket is equivalent to"
                        + " root. LABELS adds other label formats: 'traefik', 'virtual-host' or both");
        return this;
    }

    /** Adds an option that has the value {@code fallback} if it is given without a value. */
    private Supplier<Optional<String>> optionWithFallback(
            String name, String label, String fallback, UnaryOperator<String> parser, String description) {
        OptionSpec option = OptionSpec.builder(name)
                .paramLabel(label)
                .type(String.class)
                .converters(CommandSpecs.checked(parser))
                .arity("0..1")
                .fallbackValue(fallback)
                .description(description)
                .build();
        command.addOption(option);
        return () -> CommandSpecs.value(option);
    }

    /** Adds {@code --no-docker}. */
    public ConfigFlags withNoDocker() {
        noDocker = CommandSpecs.flag(command, "Disables container discovery, even if configured", "--no-docker");
        return this;
    }

    /** Adds {@code --admin-address} to a command that starts a process. */
    public ConfigFlags withAdminAddress() {
        return withAdminAddress("Address for health, metrics and status, or 'off'");
    }

    /** Adds {@code --admin-address} to a command that connects to a running process. */
    public ConfigFlags withProcessAddress() {
        return withAdminAddress(
                "Contacts this admin address, and only then sends the admin-token. Default: the local Unix socket");
    }

    private ConfigFlags withAdminAddress(String description) {
        OptionSpec option = CommandSpecs.text(
                command, "--admin-address", "HOST:PORT", description, NetworkTypes.ADMIN_ADDRESS::parseFlag);
        adminAddress = () -> CommandSpecs.value(option);
        return this;
    }

    /** Returns the configuration file given on the command line, if any. */
    public Optional<Path> file() {
        return CommandSpecs.value(file);
    }

    /** Returns a request to load the configuration specified by the flags. */
    public LoadRequest request(Optional<Role> role) {
        var overrides = new Overrides(
                join.get(), applications.get(), adminAddress.get(), tunnel.get(), dockerValue(), acmeValue(), false);
        return new LoadRequest(file(), role, overrides);
    }

    private Optional<Overrides.Acme> acmeValue() {
        return hasAcme() || !wildcards.get().isEmpty()
                ? Optional.of(new Overrides.Acme(acme.get(), wildcards.get()))
                : Optional.empty();
    }

    private Optional<String> dockerValue() {
        Optional<String> labels = docker.get();
        if (!noDocker.getAsBoolean()) {
            return labels;
        }
        if (labels.isPresent()) {
            throw new ParameterException(command.commandLine(), "--docker and --no-docker cannot be used together");
        }
        return Optional.of(Overrides.NO_DOCKER);
    }
}
