package io.scrimplb.app.main.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.platform.api.CredentialResources;
import io.scrimplb.app.platform.api.ReplicatedReply;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.ProcessApi;
import io.scrimplb.app.platform.config.TokenFlags;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Role;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Implements {@code scrimp invite}. The output is a command that the operator runs on a new machine to join the
 * cluster.
 */
final class InviteCommand {
    private final CommandContext context;

    InviteCommand(CommandContext context) {
        this.context = context;
    }

    CommandSpec spec() {
        CommandSpec spec = CommandSpecs.create(
                "invite",
                "Prints the command that adds one machine.",
                "",
                "Examples:  scrimp invite",
                "           scrimp invite shop1 --domains shop.example.com",
                "           scrimp invite --role lb",
                "",
                "The machine gets its own credential, which is valid until 'scrimp revoke NAME'.");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        Supplier<Optional<String>> name = CommandSpecs.optionalArgument(
                spec, "NAME", "Name of the machine in the cluster. Default: its host name");
        // Maps each field of the admin API request to the option that supplies its value.
        Map<String, OptionSpec> options = new LinkedHashMap<>();
        options.put(
                "role",
                CommandSpecs.text(spec, "--role", "ROLE", "backend or lb. Default: backend", TokenFlags::memberRole));
        options.putAll(TokenCreateCommand.limits(spec));
        options.put(
                "ttl",
                CommandSpecs.text(
                        spec,
                        "--ttl",
                        "DURATION",
                        "How long the invitation can be used. Default: 1h",
                        TokenFlags::ttl));
        options.put(
                "hosts",
                CommandSpecs.text(
                        spec,
                        "--host",
                        "HOST[:PORT][,...]",
                        "Load balancer addresses that the new machine connects to. Default: the advertised addresses, or in a container, a domain that it serves",
                        TokenFlags::hosts));
        BooleanSupplier json = CommandSpecs.flag(spec, "Prints JSON", "--json");
        return CommandSpecs.setAction(spec, () -> {
            ObjectNode request = Json.object();
            options.forEach(
                    (field, option) -> CommandSpecs.<String>value(option).ifPresent(text -> request.put(field, text)));
            name.get().ifPresent(text -> request.put("name", text));
            JsonNode response = context.loadBalancer(flags).post(CredentialResources.INVITATIONS, request);
            if (json.getAsBoolean()) {
                context.out().println(response.toPrettyString());
            } else {
                print(request, response);
            }
            return ExitCode.OK;
        });
    }

    private void print(JsonNode request, JsonNode response) {
        CredentialResources.Invited invited = ProcessApi.bind(response, CredentialResources.Invited.class);
        ReplicatedReply stored = ProcessApi.bind(response, ReplicatedReply.class);
        Role role = TokenFlags.memberRole(request.path("role").asText("backend"));
        invited.warnings().forEach(warning -> context.err().println("Warning: " + warning));
        context.err().flush();
        context.out().println(invited.command());
        if (stored.provisional()) {
            context.err().println("Warning: " + stored.message());
        }
        String forDocker = "\nOr, on a machine with Docker and the image scrimp-lb:\n" + invited.dockerCommand();
        if (Installation.CURRENT == Installation.IMAGE) {
            context.out().println(forDocker);
        } else {
            context.printHint(forDocker);
        }
        context.out().flush();
        context.printHint("\nRun this on the other machine within "
                + request.path("ttl").asText("1h")
                + (role == Role.BACKEND ? ", and add its applications: --app blog=8081,blog.example.com" : "")
                + "\nThat machine must be able to reach " + String.join(" or ", invited.hosts())
                + "; if it cannot, specify another address with --host.");
        if (role == Role.LOAD_BALANCER) {
            context.printHint("The other machines must also be able to reach its cluster port (9999 by default).");
        }
    }
}
