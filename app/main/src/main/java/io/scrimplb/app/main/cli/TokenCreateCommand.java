package io.scrimplb.app.main.cli;

import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.ApiToken;
import io.scrimplb.app.platform.admin.ApiTokenKey;
import io.scrimplb.app.platform.api.CredentialResources;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.ProcessApi;
import io.scrimplb.app.platform.cluster.ClusterBootstrap;
import io.scrimplb.app.platform.config.TokenFlags;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.JoinToken;
import java.time.Clock;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/**
 * Implements {@code scrimp token create}. The cluster secret, which is used to sign tokens, is read from the
 * configuration. It cannot be given on the command line, where other users could see it.
 */
final class TokenCreateCommand {
    private static final String BACKEND = "backend";
    /**
     * Default lifetime of a join token. It can be short, because a backend that has joined receives a credential of its
     * own and no longer needs the token.
     */
    private static final String JOIN_TTL = "1h";

    private final CommandContext context;
    private final CommandSpec spec;
    private final ConfigFlags flags;
    private final OptionSpec role;
    private final OptionSpec name;
    private final Map<String, OptionSpec> limits;
    private final OptionSpec ttl;

    TokenCreateCommand(CommandContext context) {
        this.context = context;
        this.spec = CommandSpecs.create(
                "create",
                "Prints a token for a backend or the admin API. Run this on a load balancer.",
                "",
                "Examples:",
                "  scrimp token create --domains '*.example.com' --ports 443 --ttl 1h",
                "  scrimp token create --role operator --name alice",
                "",
                "Any number of backends can join with one token, which suits automatic scaling.",
                "For one machine, use 'scrimp invite'. The other roles are for the admin API:",
                "an operator has full access, a viewer has read-only access, and an announcer can",
                "only announce applications.",
                "Anyone who has a token can use it until it expires or you run 'scrimp revoke'.");
        this.flags = new ConfigFlags(spec);
        this.role = CommandSpecs.text(
                spec,
                "--role",
                "ROLE",
                "backend, operator, viewer or announcer. Default: " + BACKEND,
                TokenCreateCommand::access);
        this.name = CommandSpecs.text(
                spec,
                "--name",
                "NAME",
                "Name of the token's user, shown in lists and in the change history",
                text -> text);
        this.limits = limits(spec);
        this.ttl = CommandSpecs.text(
                spec,
                "--ttl",
                "DURATION",
                "How long the token is valid, such as 30m, 1h or 90d. Default: " + JOIN_TTL + " for a backend, "
                        + CredentialResources.API_TOKEN_TTL + " for others",
                TokenFlags::ttl);
    }

    /**
     * Adds the options {@code --domains}, {@code --ports} and {@code --addresses} to a command. They limit what a
     * backend may announce.
     *
     * @return the options, keyed by name without the dashes
     */
    static Map<String, OptionSpec> limits(CommandSpec spec) {
        Map<String, OptionSpec> limits = new LinkedHashMap<>();
        limits.put(
                "domains",
                CommandSpecs.text(
                        spec,
                        "--domains",
                        "DOMAIN[,...]",
                        "Domains that the token may claim, such as '*.example.com'. Default: any",
                        TokenFlags::domains));
        limits.put(
                "ports",
                CommandSpecs.text(
                        spec,
                        "--ports",
                        "PORT[,...]",
                        "Listen ports that the token may use, such as 443,8000-8999. The token can also"
                                + " serve TCP and UDP applications on the ports that you list. Default: all ports"
                                + " that the load balancer allows",
                        TokenFlags::ports));
        limits.put(
                "addresses",
                CommandSpecs.text(
                        spec,
                        "--addresses",
                        "ADDRESS[/BITS][,...]",
                        "Networks in which the applications may run, such as 10.0.0.0/24. The address from which"
                                + " the token is used is always allowed. Default: none",
                        TokenFlags::addresses));
        return limits;
    }

    CommandSpec spec() {
        return CommandSpecs.setAction(spec, this::create);
    }

    /**
     * Returns a role's access level for the admin API. Returns empty for the "backend" role, which gets a join token
     * instead of an API token.
     */
    private static Optional<Access> access(String role) {
        String wanted = role.toLowerCase(Locale.ROOT);
        return switch (wanted) {
            case BACKEND -> Optional.empty();
            case "lb", "load-balancer" ->
                throw new IllegalArgumentException("a load balancer needs an invitation: scrimp invite --role lb");
            default ->
                Optional.of(Access.ofRole(wanted)
                        .orElseThrow(() -> new IllegalArgumentException("unknown role " + QuotedText.quote(role)
                                + "; use backend, operator, viewer or announcer")));
        };
    }

    private int create() throws Exception {
        Optional<Access> access = access(value(role, BACKEND));
        checkFlags(access);
        LoadedConfig config = context.loader().load(flags.request(Optional.empty()));
        ClusterSecret secret = ClusterBootstrap.presentSecret(config.config())
                .orElseThrow(() -> new CommandFailure(
                        ExitCode.CONFIGURATION,
                        "creating a token requires the cluster secret: run this " + Installation.CURRENT.withAccess()
                                + ". Alternatively, pass the load balancer's configuration with -c FILE, or set"
                                + " SCRIMP_CLUSTER_SECRET or SCRIMP_CLUSTER_SECRET_FILE"));
        Claims claims = access.isPresent() && access.get() != Access.ANNOUNCE ? Claims.UNLIMITED : claims();
        Instant end = Clock.systemUTC()
                .instant()
                .plus(TokenFlags.ttl(value(ttl, access.isPresent() ? CredentialResources.API_TOKEN_TTL : JOIN_TTL)))
                .truncatedTo(ChronoUnit.SECONDS);
        String token;
        try {
            if (access.isEmpty()) {
                TokenFlags.checkName(value(name, ""));
            }
            token = access.isPresent()
                    ? ApiTokenKey.of(secret).sign(new ApiToken(value(name, ""), access.get(), claims, end))
                    : JoinToken.create(secret, Role.BACKEND, claims, end).reveal();
        } catch (IllegalArgumentException bad) {
            throw usage(CommandSpecs.oneLine(bad));
        }
        context.out().println(token);
        String listing = register(config, token)
                ? ""
                : " The token was not registered with a running load balancer, so you can revoke it only"
                        + " after its first use.";
        if (access.isEmpty()
                && !listing.isEmpty()
                && config.config().cluster().secret().isEmpty()) {
            listing += " The cluster port may also still listen only on loopback; to open it, create a token while"
                    + " the load balancer is running.";
        }
        warn(claims);
        context.printHint((access.isPresent()
                        ? "It is valid until " + end + " at every load balancer of the cluster. HTTP clients send it as"
                                + " 'Authorization: Bearer TOKEN'. Commands read it from the 'admin-token' setting or"
                                + " SCRIMP_ADMIN_TOKEN."
                        : "A backend can join with this token until " + end
                                + ". Give it to the backend as join-token in its configuration, as"
                                + " SCRIMP_JOIN_TOKEN, or in a file named by SCRIMP_JOIN_TOKEN_FILE.")
                + listing);
        return ExitCode.OK;
    }

    /**
     * Tells the local load balancer about a new token, so that the token can be listed and revoked right away. An
     * unregistered token still works, but is listed only after its first use.
     *
     * @return whether the token was registered
     */
    private boolean register(LoadedConfig config, String token) {
        try {
            ProcessApi.of(config, Role.LOAD_BALANCER)
                    .post(CredentialResources.TOKENS, new CredentialResources.Registration(token, value(name, "")));
            return true;
        } catch (CommandFailure e) {
            return false;
        }
    }

    /**
     * Checks that the options suit the token's role. API tokens require a name. Restrictions such as {@code --domains}
     * apply only to some roles. For other roles they are an error, since ignoring them would give a false sense of
     * security.
     */
    private void checkFlags(Optional<Access> access) {
        if (access.isPresent() && name.getValue() == null) {
            throw usage("--name is missing; specify who uses the token, such as --name alice");
        }
        if (access.isPresent() && access.get() != Access.ANNOUNCE) {
            for (OptionSpec limit : limits.values()) {
                if (limit.getValue() != null) {
                    throw usage(limit.longestName() + " does not apply to the role "
                            + access.get().role() + "; it is only for a backend or an announcer");
                }
            }
        }
    }

    private Claims claims() {
        return TokenFlags.claims(limit("domains"), limit("ports"), limit("addresses"));
    }

    private <T> Optional<T> limit(String option) {
        return CommandSpecs.value(Objects.requireNonNull(limits.get(option)));
    }

    private void warn(Claims claims) {
        if (claims.domains().isEmpty() && !claims.unlimited()) {
            context.err()
                    .println("Warning: without --domains, "
                            + (claims.allowsAllRoutes()
                                    ? "and without --ports, a backend with this token can serve any of your applications, and gets"
                                            + " the settings that you saved for them."
                                    : "the token can claim any domain that is still free on the allowed ports.")
                            + " If the token is for someone else, use --domains.");
        }
        claims.addresses().stream()
                .filter(range -> range.prefixLength() == 0)
                .findFirst()
                .ifPresent(range -> context.err()
                        .println("Warning: --addresses " + QuotedText.forShell(range.toString())
                                + " lets the holder direct requests to any host that the load balancer can reach."
                                + " Use the network of the applications instead."));
    }

    private ParameterException usage(String message) {
        return new ParameterException(spec.commandLine(), message);
    }

    private static String value(OptionSpec option, String absent) {
        return CommandSpecs.<String>value(option).orElse(absent);
    }
}
