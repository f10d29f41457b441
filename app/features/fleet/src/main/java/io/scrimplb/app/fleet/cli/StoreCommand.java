package io.scrimplb.app.fleet.cli;

import io.scrimplb.app.fleet.config.StoreConfig;
import io.scrimplb.app.fleet.database.Database;
import io.scrimplb.app.fleet.database.Migrations;
import io.scrimplb.app.fleet.postgresql.StoreMaintenance;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.config.LoadBalancerConfig;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.process.state.StateFormat;
import io.scrimplb.app.platform.store.StoreException;
import io.scrimplb.app.platform.store.embedded.EmbeddedFiles;
import io.scrimplb.app.roles.balancer.DocumentRules;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.membership.Role;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Implements {@code scrimp config store migrate}, {@code move} and {@code prune}. */
public final class StoreCommand {
    /** Database timeout for these commands. A migration may take longer than a load balancer's normal queries. */
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final CommandContext context;
    private final CommandSpec spec;
    private final ConfigFlags flags;
    private final OptionSpec owner = OptionSpec.builder("--owner")
            .paramLabel("ROLE")
            .type(String.class)
            .description(
                    "PostgreSQL role that owns the tables. The role's password comes from PGPASSWORD or ~/.pgpass. Default: the"
                            + " store's configured user")
            .build();
    /** The {@code --to} option; null unless the command is {@code move}. */
    private @Nullable OptionSpec target;
    /** The {@code --keep-days} option; null unless the command is {@code prune}. */
    private @Nullable OptionSpec keepDays;

    private StoreCommand(CommandContext context, String name, String description, String example) {
        this.context = context;
        this.spec = CommandSpecs.create(name, description, "", "Example:  " + example);
        this.flags = new ConfigFlags(spec);
        spec.addOption(owner);
        CommandSpecs.setAction(spec, this::run);
    }

    public static CommandSpec group(CommandContext context) {
        StoreCommand migrate = new StoreCommand(
                context,
                "migrate",
                "Creates or upgrades the PostgreSQL tables, and grants the store's user the required privileges.",
                "scrimp config store migrate --owner scrimp_owner");
        StoreCommand move = new StoreCommand(
                context,
                "move",
                "Copies the shared configuration and its history from this load balancer's state"
                        + " directory to PostgreSQL, or back. It is safe to run more than once.",
                "scrimp config store move --to postgresql --owner scrimp_owner");
        move.target = OptionSpec.builder("--to")
                .paramLabel("TYPE")
                .required(true)
                .type(StoreConfig.Type.class)
                .converters(CommandSpecs.checked(StoreCommand::type))
                .description("postgresql or embedded")
                .build();
        move.spec.addOption(move.target);
        StoreCommand prune = new StoreCommand(
                context,
                "prune",
                "Deletes old revisions of the shared configuration from PostgreSQL. The current"
                        + " configuration is kept.",
                "scrimp config store prune --keep-days 90 --owner scrimp_owner");
        prune.keepDays = OptionSpec.builder("--keep-days")
                .paramLabel("N")
                .required(true)
                .type(Integer.class)
                .converters(CommandSpecs.checked(StoreCommand::days))
                .description("Keeps the history of the last N days")
                .build();
        prune.spec.addOption(prune.keepDays);
        return CommandSpecs.group(
                        "store",
                        "Moves the shared configuration to PostgreSQL or back.",
                        "a command is missing; use 'scrimp config store migrate', 'move' or 'prune'",
                        "",
                        "Example:  scrimp config store move --to postgresql --owner scrimp_owner")
                .addSubcommand("migrate", migrate.spec)
                .addSubcommand("move", move.spec)
                .addSubcommand("prune", prune.spec);
    }

    private static Integer days(String text) {
        if (!text.matches("[0-9]{1,5}")) {
            throw new IllegalArgumentException("use a number of days from 0 to 99999");
        }
        return Integer.valueOf(text);
    }

    private static StoreConfig.Type type(String text) {
        return switch (text) {
            case "postgresql" -> StoreConfig.Type.POSTGRESQL;
            case "embedded" -> StoreConfig.Type.EMBEDDED;
            default -> throw new IllegalArgumentException("use postgresql or embedded");
        };
    }

    private int run() throws Exception {
        LoadBalancerConfig config =
                context.loader().load(flags.request(Optional.empty())).config().loadBalancer();
        StoreConfig.Login login = config.section(StoreConfig.class)
                .orElseThrow()
                .database()
                .orElseThrow(
                        () -> new CommandFailure(ExitCode.CONFIGURATION, "no database is configured; set store.url"));
        StoreConfig.Type to = target == null ? null : target.getValue();
        StateDirectory state = new StateDirectory(config.tls().statePath());
        if (to != null) {
            new StateFormat(state.path(), Role.LOAD_BALANCER).requireAtMost(StateFormat.CURRENT);
        }
        try (Connection connection = new Database(asOwner(login)).open("command")) {
            if (keepDays != null) {
                long deleted = StoreMaintenance.prune(
                        connection, DocumentRules.withoutLoadBalancer(), keepDays.<Integer>getValue());
                context.out().println("deleted " + deleted + " old revisions");
            } else if (to == null) {
                migrate(connection, login);
            } else if (to == StoreConfig.Type.POSTGRESQL) {
                migrateToDatabase(connection, login, state);
            } else {
                migrateToEmbedded(connection, state);
            }
            return ExitCode.OK;
        } catch (SQLException e) {
            throw new CommandFailure(login.url() + ": " + Database.reason(e) + advice(e));
        } catch (IOException e) {
            throw new CommandFailure(state.path() + ": " + IoErrorText.text(e));
        } catch (StoreException e) {
            throw new CommandFailure("nothing was moved: " + e.getMessage());
        }
    }

    private String advice(SQLException failure) {
        return switch (String.valueOf(failure.getSQLState())) {
            case "42501" -> "; specify the owner of the database with --owner";
            // The password is missing or was rejected by the server.
            case "08004", "28P01" -> String.valueOf(failure.getMessage()).contains("password") ? passwordAdvice() : "";
            default -> "";
        };
    }

    private String passwordAdvice() {
        return owner.getValue() == null
                ? "; check store.password"
                : "; the password of the --owner role comes from PGPASSWORD or ~/.pgpass";
    }

    private StoreConfig.Login asOwner(StoreConfig.Login login) {
        String role = owner.getValue();
        return role == null
                ? new StoreConfig.Login(login.url(), login.user(), login.password(), TIMEOUT)
                : new StoreConfig.Login(login.url(), role, Optional.ofNullable(System.getenv("PGPASSWORD")), TIMEOUT);
    }

    private void migrate(Connection connection, StoreConfig.Login login) throws SQLException {
        int before = Migrations.apply(connection, login.user());
        context.out()
                .println("the tables are " + (before < Migrations.LATEST ? "now" : "already") + " at version "
                        + Math.max(before, Migrations.LATEST) + ", and " + login.user() + " may use them");
    }

    private void migrateToDatabase(Connection connection, StoreConfig.Login login, StateDirectory state)
            throws SQLException, IOException, StoreException {
        try (EmbeddedFiles files = new EmbeddedFiles(state)) {
            if (files.current().documents().isEmpty()) {
                throw new CommandFailure(
                        state.path()
                                + " contains no documents to move; run this command as the load balancer's user and with"
                                + " the same state-dir. To start with an empty store instead, run 'scrimp config store migrate'");
            }
            migrate(connection, login);
            report(
                    StoreMaintenance.toDatabase(files, connection, DocumentRules.withoutLoadBalancer()),
                    "the database",
                    "postgresql");
        }
    }

    private void migrateToEmbedded(Connection connection, StateDirectory state)
            throws SQLException, IOException, StoreException {
        if (Files.exists(state.path())) {
            String user = Files.getOwner(state.path()).getName();
            if ("root".equals(System.getProperty("user.name")) && !user.equals("root")) {
                throw new CommandFailure(
                        "running as root would create files that the load balancer cannot read; run this as " + user);
            }
        }
        try (EmbeddedFiles files = new EmbeddedFiles(state)) {
            report(
                    StoreMaintenance.toEmbedded(connection, files, DocumentRules.withoutLoadBalancer()),
                    state.path().toString(),
                    "embedded");
        }
    }

    private void report(StoreMaintenance.Moved moved, String place, String type) {
        context.out()
                .println("copied " + moved.documents() + " documents with " + moved.revisions() + " revisions to "
                        + place);
        context.out()
                .println("now set the type of the store to " + type
                        + " and restart each load balancer, starting with this one");
    }
}
