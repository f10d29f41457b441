package io.scrimplb.app.main.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.api.CredentialResources;
import io.scrimplb.app.platform.api.MachineEntry;
import io.scrimplb.app.platform.api.ReplicatedReply;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.ProcessApi;
import io.scrimplb.app.platform.cli.TextTable;
import io.scrimplb.app.platform.config.TokenFlags;
import io.scrimplb.app.platform.store.credentials.CredentialDirectory;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Claims;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import picocli.CommandLine.Model.CommandSpec;

/** The commands that list and revoke access to the cluster. */
final class MemberCommands {
    private static final String MACHINES = "/api/v1/machines";

    /**
     * How long the command that rotates the cluster secret waits for all members to receive the new one. It then lists
     * the members that still have the old secret.
     */
    private static final Duration ROTATION_WAIT = Duration.ofSeconds(9);

    private static final Duration POLL = Duration.ofMillis(250);

    private final CommandContext context;

    MemberCommands(CommandContext context) {
        this.context = context;
    }

    CommandSpec members() {
        CommandSpec spec = CommandSpecs.create(
                "members", "Lists the machines in the cluster, including absent ones.", "", "Example:  scrimp members");
        return listing(spec, MACHINES, answer -> {
            TextTable table =
                    new TextTable("NAME", "ROLE", "STATE", "ADDRESS", "PATH", "VERSION", "JOINED BY", "ID", "LIMITS");
            for (MachineEntry machine :
                    ProcessApi.bind(answer, MachineEntry.Listing.class).machines()) {
                table.addRow(
                        machine.name(),
                        machine.role(),
                        machine.state(),
                        machine.address().orElse("-"),
                        machine.activity().flatMap(MachineEntry.Activity::path).orElse("-"),
                        machine.activity()
                                .flatMap(MachineEntry.Activity::version)
                                .orElse("-"),
                        orDash(machine.joinedBy()),
                        shortId(machine.id()),
                        limits(machine.limits()));
            }
            return table;
        });
    }

    CommandSpec tokenList() {
        CommandSpec spec = CommandSpecs.create(
                "list", "Lists tokens, sessions and pending invitations.", "", "Example:  scrimp token list");
        return listing(spec, CredentialResources.TOKENS, answer -> {
            TextTable table = new TextTable("ID", "NAME", "KIND", "ROLE", "EXPIRES", "LIMITS");
            for (CredentialResources.Token token :
                    ProcessApi.bind(answer, CredentialResources.Tokens.class).tokens()) {
                table.addRow(
                        shortId(token.id()),
                        orDash(token.name()),
                        token.kind(),
                        token.role(),
                        token.expires().map(Instant::toString).orElse("-"),
                        limits(token.limits()));
            }
            return table;
        });
    }

    private CommandSpec listing(CommandSpec spec, String resource, Function<JsonNode, TextTable> table) {
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        BooleanSupplier json = CommandSpecs.flag(spec, "Prints JSON", "--json");
        return CommandSpecs.setAction(spec, () -> {
            JsonNode answer = context.loadBalancer(flags).get(resource);
            if (json.getAsBoolean()) {
                context.out().println(answer.toPrettyString());
            } else {
                table.apply(answer).lines().forEach(context.out()::println);
            }
            return ExitCode.OK;
        });
    }

    CommandSpec revoke() {
        CommandSpec spec = CommandSpecs.create(
                "revoke",
                "Revokes a machine, a token, a session or an invitation.",
                "",
                "Example:  scrimp revoke web1",
                "",
                "A revoked machine loses its connections, tunnels and routes. If it knows the",
                "cluster secret, the other members get a new secret.");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        Supplier<String> name =
                CommandSpecs.argument(spec, "NAME", "A name or an id from 'scrimp members' or 'scrimp token list'");
        return CommandSpecs.setAction(spec, () -> {
            ProcessApi process = context.loadBalancer(flags);
            JsonNode answer = process.post("/api/v1/revocations", new CredentialResources.Revocation(name.get()));
            CredentialResources.Revoked done = ProcessApi.bind(answer, CredentialResources.Revoked.class);
            context.out()
                    .println("Revoked " + done.revoked() + ": "
                            + ProcessApi.bind(answer, ReplicatedReply.class).message());
            for (String machine : done.settingsRemainOf()) {
                context.out()
                        .println("The settings in the configuration of " + machine + " stay in force, including any"
                                + " operators, passwords and webhooks. Add those that you need to another load"
                                + " balancer's file, and then run 'scrimp config drop-settings "
                                + QuotedText.forShell(machine) + "'.");
            }
            return done.rotated() ? awaitRotation(process) : ExitCode.OK;
        });
    }

    CommandSpec dropSettings() {
        CommandSpec spec = CommandSpecs.create(
                "drop-settings",
                "Ends the settings that a former load balancer has left behind.",
                "",
                "Example:  scrimp config drop-settings lb1",
                "",
                "The settings in a load balancer's file stay in force after it has left the",
                "cluster. 'scrimp status' lists those that no other file has.");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        Supplier<String> name = CommandSpecs.argument(spec, "NAME", "The load balancer that has left");
        return CommandSpecs.setAction(spec, () -> {
            JsonNode answer = context.loadBalancer(flags)
                    .deleteIfThere("/api/v1/load-balancers/" + ProcessApi.encoded(name.get()) + "/settings")
                    .orElseThrow(
                            () -> new CommandFailure(
                                    "no load balancer of this name has left settings behind; if it is only away, revoke it first"));
            context.out()
                    .println("Dropped the settings of " + name.get() + ": "
                            + ProcessApi.bind(answer, ReplicatedReply.class).message());
            return ExitCode.OK;
        });
    }

    CommandSpec rotate() {
        CommandSpec spec = CommandSpecs.create(
                "rotate",
                "Rotates the cluster secret, and lists members without the new one.",
                "",
                "Example:  scrimp config secret rotate",
                "",
                "No restart is needed. Machines and listed tokens keep working, but the old",
                "secret alone no longer grants access. Exit code 1 means that a connected member",
                "has not switched to the new secret.");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        return CommandSpecs.setAction(spec, () -> {
            ProcessApi process = context.loadBalancer(flags);
            process.post("/api/v1/secret/rotate", Json.object());
            return awaitRotation(process);
        });
    }

    private int awaitRotation(ProcessApi process) throws InterruptedException {
        long end = System.nanoTime() + ROTATION_WAIT.toNanos();
        List<MachineEntry> machines =
                process.get(MACHINES, MachineEntry.Listing.class).machines();
        while (!names(machines, MachineEntry.OLD_SECRET).isEmpty() && System.nanoTime() - end < 0) {
            Thread.sleep(POLL.toMillis());
            machines = process.get(MACHINES, MachineEntry.Listing.class).machines();
        }
        PrintWriter out = context.out();
        out.println("The cluster has a new secret. These members use it: " + names(machines, MachineEntry.UP));
        String late = names(machines, MachineEntry.OLD_SECRET);
        if (!late.isEmpty()) {
            out.println(
                    "These members stay disconnected until they receive the new secret (check their logs): " + late);
        }
        String away = names(machines, MachineEntry.AWAY);
        if (!away.isEmpty()) {
            out.println("These members are offline and will get the new secret when they return: " + away);
        }
        int tokens = process.get(CredentialResources.TOKENS, CredentialResources.Tokens.class)
                .tokens()
                .size();
        if (tokens > 0) {
            out.println("Tokens and invitations that stay valid: " + tokens + "; 'scrimp token list' shows them.");
        }
        out.println("If the old secret has leaked, revoke any member or token that you do not recognize, and start"
                + " offline members so that they get the new secret. A backend that is not listed above and has"
                + " only the old secret needs an invitation to rejoin.");
        return late.isEmpty() ? ExitCode.OK : ExitCode.FAILURE;
    }

    private static String names(List<MachineEntry> machines, String state) {
        return machines.stream()
                .filter(machine -> machine.state().equals(state))
                .map(machine -> machine.name() + " (" + machine.role() + ")")
                .collect(Collectors.joining(", "));
    }

    private static String shortId(String id) {
        return orDash(id.substring(0, Math.min(id.length(), CredentialDirectory.SHORT_ID)));
    }

    private static String limits(Claims limits) {
        List<String> all = new ArrayList<>(limits.domains());
        limits.ports().forEach(ports -> all.add("@" + ports));
        limits.addresses().forEach(network -> all.add("at " + network));
        all.remove("@" + TokenFlags.ANY_PORT.get(0));
        return orDash(String.join(", ", all));
    }

    private static String orDash(String text) {
        return text.isEmpty() ? "-" : text;
    }
}
