package io.scrimplb.app.agent.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.agent.api.LocalApplicationResources;
import io.scrimplb.app.agent.api.LocalApplicationResources.Listed;
import io.scrimplb.app.agent.api.LocalApplicationResources.Listing;
import io.scrimplb.app.core.cli.AdminClient;
import io.scrimplb.app.core.cli.CommandContext;
import io.scrimplb.app.core.cli.CommandFailure;
import io.scrimplb.app.core.cli.CommandSpecs;
import io.scrimplb.app.core.cli.ConfigFlags;
import io.scrimplb.app.core.cli.ExitCode;
import io.scrimplb.app.core.cli.ProcessApi;
import io.scrimplb.app.core.cli.ProcessSearch;
import io.scrimplb.app.core.cli.TextTable;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.Suggestion;
import io.scrimplb.app.routing.api.EffectiveConfigResources;
import io.scrimplb.app.routing.api.EffectiveConfigResources.Definition;
import io.scrimplb.app.routing.api.EffectiveConfigResources.Definitions;
import io.scrimplb.app.routing.api.EffectiveConfigResources.Place;
import io.scrimplb.seed.io.JsonBinding;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Implements {@code scrimp list} and {@code scrimp show}, which display the applications and where they and their
 * settings are defined.
 */
public record DefinitionCommands(CommandContext context) {
    /** The number of routes or targets that a row of the list shows. */
    private static final int MAX_IN_ROW = 2;

    public CommandSpec list() {
        CommandSpec spec = CommandSpecs.create(
                "list", "Lists the applications, and where each one is defined.", "", "Example:  scrimp list");
        BooleanSupplier json = CommandSpecs.flag(spec, "Prints JSON", "--json");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        return CommandSpecs.runs(spec, () -> {
            List<Definition> all = List.copyOf(
                    definitions(ApplicationCommands.search(context, flags)).values());
            if (json.getAsBoolean()) {
                context.out().println(JsonBinding.STANDARD.toTree(new Definitions(all)));
            } else if (all.isEmpty()) {
                context.out().println("There is no application yet. Add one: scrimp add NAME=PORT,DOMAIN");
            } else {
                TextTable table = new TextTable("APPLICATION", "ROUTES", "TARGET", "DEFINED IN");
                all.forEach(one -> table.row(one.name(), first(one.routes()), first(one.targets()), places(one)));
                table.lines(Integer.MAX_VALUE).forEach(line -> context.out().println(QuotedText.printable(line)));
            }
            return ExitCode.OK;
        });
    }

    public CommandSpec show() {
        CommandSpec spec = CommandSpecs.create(
                "show",
                "Shows an application's settings, and where each one comes from.",
                "",
                "Example:  scrimp show blog",
                "",
                "Only a load balancer knows the settings that are in effect. Secrets are masked.");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        Supplier<Optional<String>> named = CommandSpecs.argument(spec, "NAME", true, "The application");
        return CommandSpecs.runs(spec, () -> {
            String name = named.get().orElseThrow();
            ProcessSearch search = ApplicationCommands.search(context, flags);
            Map<String, Definition> all = definitions(search);
            Definition definition = all.get(name);
            if (definition == null) {
                throw unknown(name, all);
            }
            print(name + " is defined in " + places(definition));
            print("routes: " + String.join(", ", definition.routes()));
            print("targets: " + String.join(", ", definition.targets()));
            new ProcessApi(search.all().get(0))
                    .find(EffectiveConfigResources.PATH + "/" + ProcessApi.encoded(name))
                    .ifPresentOrElse(
                            this::printValues,
                            () -> print("Run this on a load balancer to see the settings in effect."));
            return ExitCode.OK;
        });
    }

    private void printValues(JsonNode response) {
        context.out().println();
        for (JsonNode value : response.path("values")) {
            if (value.hasNonNull("value")) {
                print(value.path("key").asText() + " = " + value.path("value").asText() + "  # "
                        + value.path("origin").asText());
            }
        }
    }

    private void print(String line) {
        context.out().println(QuotedText.printable(line));
    }

    /**
     * Returns all known applications by name. This combines the cluster's applications with the definitions on this
     * machine.
     */
    private static SortedMap<String, Definition> definitions(ProcessSearch search) {
        SortedMap<String, Definition> all = new TreeMap<>();
        for (AdminClient client : search.all()) {
            ProcessApi process = new ProcessApi(client);
            process.find(EffectiveConfigResources.DEFINITIONS)
                    .ifPresent(response -> ProcessApi.bind(response, Definitions.class)
                            .applications()
                            .forEach(one -> all.putIfAbsent(one.name(), one)));
            for (Listed own :
                    process.get(LocalApplicationResources.PATH, Listing.class).applications()) {
                var here = new Definition(
                        own.name(), own.routes(), own.targets(), List.of(new Place(Place.Kind.LOCAL, own.definedIn())));
                all.merge(own.name(), here, DefinitionCommands::combine);
            }
        }
        return all;
    }

    /**
     * Combines what this machine and the load balancer know about an application. Only the load balancer knows which
     * routes are in effect and where else the application is defined.
     */
    private static Definition combine(Definition ofBalancer, Definition here) {
        if (ofBalancer.definedIn().size() <= 1) {
            List<String> routes = ofBalancer.routes().isEmpty() ? here.routes() : ofBalancer.routes();
            return new Definition(here.name(), routes, here.targets(), here.definedIn());
        }
        List<Place> places = Stream.concat(here.definedIn().stream(), ofBalancer.definedIn().stream())
                .distinct()
                .toList();
        return new Definition(here.name(), ofBalancer.routes(), ofBalancer.targets(), places);
    }

    private static String first(List<String> values) {
        String shown = values.stream().limit(MAX_IN_ROW).collect(Collectors.joining(", "));
        return values.isEmpty() ? "-" : values.size() > MAX_IN_ROW ? shown + ", …" : shown;
    }

    private static String places(Definition definition) {
        return definition.definedIn().isEmpty()
                ? "no active source"
                : definition.definedIn().stream().map(Place::place).collect(Collectors.joining(", "));
    }

    /**
     * Returns the error for an application that no local process is able to change. The message tells the user where to
     * make the change instead.
     */
    static CommandFailure notHere(ProcessSearch search, String name) {
        Map<String, Definition> all = definitions(search);
        Definition definition = all.get(name);
        if (definition == null || definition.definedIn().isEmpty()) {
            return unknown(name, all);
        }
        String advice = switch (definition.definedIn().get(0).kind()) {
            case LOCAL -> "change it there, and run: scrimp reload";
            case DOCUMENT -> "run this command on a load balancer";
            case MACHINE -> "run this command there";
            case LEASE -> "change it in the program that announces it through the API";
        };
        return new CommandFailure(QuotedText.printable(name + " is defined in " + places(definition) + "; " + advice));
    }

    private static CommandFailure unknown(String name, Map<String, Definition> all) {
        String hint = all.containsKey(name) ? "" : Suggestion.hint(name, all.keySet());
        return new CommandFailure("this machine has no application " + QuotedText.line(name) + hint
                + "; 'scrimp list' shows all known applications");
    }
}
