package io.scrimplb.app.main.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.cli.CommandContext;
import io.scrimplb.app.core.cli.CommandSpecs;
import io.scrimplb.app.core.cli.ConfigFlags;
import io.scrimplb.app.core.cli.ExitCode;
import io.scrimplb.app.core.cli.ProcessApi;
import io.scrimplb.app.core.config.TokenFlags;
import io.scrimplb.membership.Role;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** {@code scrimp invite}. */
final class InviteCommand implements Callable<Integer> {
    private final CommandContext context;
    private final CommandSpec spec;
    private final ConfigFlags flags;
    private final PositionalParamSpec name;

    /** By their fields in the request. */
    private final Map<String, OptionSpec> options = new LinkedHashMap<>();

    InviteCommand(CommandContext context) {
        this.context = context;
        this.spec = CommandSpecs.create(
                "invite",
                "Prints the command that adds one machine.",
                this,
                "",
                "Examples:  scrimp invite",
                "           scrimp invite shop1 --domains shop.example.com",
                "           scrimp invite --role lb",
                "",
                "The machine then keeps a credential of its own, until 'scrimp revoke NAME'.");
        this.flags = new ConfigFlags(spec).withProcessAddress();
        this.name = PositionalParamSpec.builder()
                .paramLabel("NAME")
                .arity("0..1")
                .type(String.class)
                .description("What the machine is called in the cluster. Default: its host name")
                .build();
        spec.addPositional(name);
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
                        "Where the machine reaches the load balancers. Default: the addresses that they advertise",
                        TokenFlags::hosts));
    }

    CommandSpec spec() {
        return spec;
    }

    @Override
    public Integer call() throws Exception {
        ObjectNode request = JsonNodeFactory.instance.objectNode();
        options.forEach((field, option) ->
                Optional.ofNullable(option.<String>getValue()).ifPresent(text -> request.put(field, text)));
        Optional.ofNullable(name.<String>getValue()).ifPresent(text -> request.put("name", text));
        JsonNode made = ProcessApi.of(context.locate(flags), Role.LOAD_BALANCER).post("/api/v1/invitations", request);
        Role role = TokenFlags.memberRole(request.path("role").asText("backend"));
        context.out().println(made.path("command").asText());
        if (made.path("provisional").asBoolean()) {
            context.err().println("Warning: " + made.path("message").asText());
        }
        List<String> hosts = new ArrayList<>();
        made.path("hosts").forEach(host -> hosts.add(host.asText()));
        context.hint(
                "\nRun this on the other machine within " + request.path("ttl").asText("1h")
                        + (role == Role.BACKEND ? ", and add its applications: --app blog=8081,blog.example.com" : "")
                        + "\nIt has to reach " + String.join(" or ", hosts) + "; --host names another address.");
        return ExitCode.OK;
    }
}
