package io.scrimplb.app.main.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.scrimplb.app.core.cli.CommandContext;
import io.scrimplb.app.core.cli.CommandSpecs;
import io.scrimplb.app.core.cli.ConfigFlags;
import io.scrimplb.app.core.cli.ExitCode;
import io.scrimplb.app.core.cli.ProcessApi;
import io.scrimplb.app.core.cli.TextTable;
import io.scrimplb.app.core.config.ConfigException;
import io.scrimplb.app.core.config.TokenFlags;
import io.scrimplb.app.core.store.credentials.CredentialDirectory;
import io.scrimplb.membership.Role;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** The commands that show who may get into the cluster, and that put somebody out. */
record MemberCommands(CommandContext context) {
    private static final String MACHINES = "/api/v1/machines";
    private static final String TOKENS = "/api/v1/tokens";

    /** A member that has not got the new secret by then loses its connections. */
    private static final Duration ROTATION_WAIT = Duration.ofSeconds(9);

    private static final Duration POLL = Duration.ofMillis(250);

    CommandSpec members() {
        CommandSpec spec = CommandSpecs.create(
                "members",
                "Lists the machines of the cluster, also those that are away.",
                "",
                "Example:  scrimp members");
        return listing(spec, MACHINES, answer -> {
            TextTable table =
                    new TextTable("NAME", "ROLE", "STATE", "ADDRESS", "PATH", "VERSION", "JOINED BY", "ID", "LIMITS");
            answer.path("machines")
                    .forEach(machine -> table.row(
                            machine.path("name").asText(),
                            machine.path("role").asText(),
                            machine.path("state").asText(),
                            machine.path("address").asText("-"),
                            machine.path("path").asText("-"),
                            machine.path("version").asText("-"),
                            orDash(machine.path("joined-by").asText()),
                            id(machine),
                            limits(machine)));
            return table;
        });
    }

    CommandSpec tokenList() {
        CommandSpec spec = CommandSpecs.create(
                "list",
                "Lists the tokens and sessions, and the invitations that can still be used.",
                "",
                "Example:  scrimp token list");
        return listing(spec, TOKENS, answer -> {
            TextTable table = new TextTable("ID", "NAME", "KIND", "ROLE", "EXPIRES", "LIMITS");
            answer.path("tokens")
                    .forEach(token -> table.row(
                            id(token),
                            orDash(token.path("name").asText()),
                            token.path("kind").asText(),
                            token.path("role").asText(),
                            token.path("expires").asText("-"),
                            limits(token)));
            return table;
        });
    }

    private CommandSpec listing(CommandSpec spec, String resource, Function<JsonNode, TextTable> table) {
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        OptionSpec json =
                OptionSpec.builder("--json").description("Prints JSON").build();
        spec.addOption(json);
        return CommandSpecs.runs(spec, () -> {
            JsonNode answer = loadBalancer(flags).get(resource);
            if (Boolean.TRUE.equals(json.getValue())) {
                context.out().println(answer.toPrettyString());
            } else {
                table.apply(answer).lines(Integer.MAX_VALUE).forEach(context.out()::println);
            }
            return ExitCode.OK;
        });
    }

    CommandSpec revoke() {
        CommandSpec spec = CommandSpecs.create(
                "revoke",
                "Ends the access of a machine, a token, a session or an invitation.",
                "",
                "Example:  scrimp revoke web1",
                "",
                "Its connections, tunnels and routes end on all load balancers. If it has the",
                "cluster secret, the other members get a new one.");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        PositionalParamSpec name = PositionalParamSpec.builder()
                .paramLabel("NAME")
                .arity("1")
                .required(true)
                .type(String.class)
                .description("A name or an id from 'scrimp members' or 'scrimp token list'")
                .build();
        spec.addPositional(name);
        return CommandSpecs.runs(spec, () -> {
            ProcessApi process = loadBalancer(flags);
            JsonNode answer = process.post(
                    "/api/v1/revocations", JsonNodeFactory.instance.objectNode().put("name", name.<String>getValue()));
            context.out()
                    .println("Revoked " + answer.path("revoked").asText() + ": "
                            + answer.path("message").asText());
            return answer.path("rotated").asBoolean() ? awaitRotation(process) : ExitCode.OK;
        });
    }

    CommandSpec rotate() {
        CommandSpec spec = CommandSpecs.create(
                "rotate",
                "Gives the running cluster a new secret, and says who still lacks it.",
                "",
                "Example:  scrimp secret rotate",
                "",
                "Nothing restarts. Machines and listed tokens go on working; whoever has only",
                "the old secret is out. It exits with 1 if a connected member has not changed.");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        return CommandSpecs.runs(spec, () -> {
            ProcessApi process = loadBalancer(flags);
            process.post("/api/v1/secret/rotate", JsonNodeFactory.instance.objectNode());
            return awaitRotation(process);
        });
    }

    private int awaitRotation(ProcessApi process) throws InterruptedException {
        long end = System.nanoTime() + ROTATION_WAIT.toNanos();
        JsonNode machines = process.get(MACHINES).path("machines");
        while (!names(machines, "old-secret").isEmpty() && System.nanoTime() - end < 0) {
            Thread.sleep(POLL.toMillis());
            machines = process.get(MACHINES).path("machines");
        }
        PrintWriter out = context.out();
        out.println("The cluster has a new secret. These members use it: " + names(machines, "up"));
        String late = names(machines, "old-secret");
        if (!late.isEmpty()) {
            out.println("These still lack it, and lose their connections until they have it; see their log: " + late);
        }
        String away = names(machines, "away");
        if (!away.isEmpty()) {
            out.println("These are away and still lack it; they get it when they return: " + away);
        }
        int tokens = process.get(TOKENS).path("tokens").size();
        if (tokens > 0) {
            out.println("Tokens and invitations that stay valid: " + tokens + "; 'scrimp token list' shows them.");
        }
        out.println(
                "If the old secret has leaked, revoke what you do not know among these, and start those that are away. A backend that has only the old secret and"
                        + " is not named here needs an invitation.");
        return late.isEmpty() ? ExitCode.OK : ExitCode.FAILURE;
    }

    private ProcessApi loadBalancer(ConfigFlags flags) throws ConfigException {
        return ProcessApi.of(context.locate(flags), Role.LOAD_BALANCER);
    }

    private static String names(JsonNode machines, String state) {
        return StreamSupport.stream(machines.spliterator(), false)
                .filter(machine -> machine.path("state").asText().equals(state))
                .map(machine -> machine.path("name").asText() + " ("
                        + machine.path("role").asText() + ")")
                .collect(Collectors.joining(", "));
    }

    private static String id(JsonNode entry) {
        String id = entry.path("id").asText();
        return orDash(id.substring(0, Math.min(id.length(), CredentialDirectory.SHORT_ID)));
    }

    private static String limits(JsonNode entry) {
        List<String> all = new ArrayList<>();
        entry.path("limits").path("domains").forEach(domain -> all.add(domain.asText()));
        entry.path("limits").path("ports").forEach(ports -> all.add("@" + ports.asText()));
        entry.path("limits").path("addresses").forEach(network -> all.add("at " + network.asText()));
        all.remove("@" + TokenFlags.ANY_PORT.get(0));
        return orDash(String.join(", ", all));
    }

    private static String orDash(String text) {
        return text.isEmpty() ? "-" : text;
    }
}
