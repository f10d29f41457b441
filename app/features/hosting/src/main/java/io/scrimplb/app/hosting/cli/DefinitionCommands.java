package io.scrimplb.app.hosting.cli;

import io.scrimplb.app.hosting.api.LocalApplicationResources;
import io.scrimplb.app.hosting.api.LocalApplicationResources.Listed;
import io.scrimplb.app.hosting.api.LocalApplicationResources.Listing;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.Suggestion;
import io.scrimplb.app.platform.cli.AdminClient;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.ProcessApi;
import io.scrimplb.app.platform.cli.ProcessSearch;
import io.scrimplb.app.platform.cli.TextTable;
import io.scrimplb.app.routing.api.EffectiveConfigResources;
import io.scrimplb.app.routing.api.EffectiveConfigResources.Definition;
import io.scrimplb.app.routing.api.EffectiveConfigResources.Definitions;
import io.scrimplb.app.routing.api.EffectiveConfigResources.Place;
import io.scrimplb.app.routing.api.EffectiveConfigResources.Settings;
import io.scrimplb.io.Json;
import io.scrimplb.io.UntrustedText;
import java.io.IOException;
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

/** Implements {@code scrimp show}, which displays the applications and their settings. */
public final class DefinitionCommands {
    /** The number of routes or targets that a row of the list shows. */
    private static final int MAX_IN_ROW = 2;

    private final CommandContext context;

    public DefinitionCommands(CommandContext context) {
        this.context = context;
    }

    public CommandSpec show() {
        CommandSpec spec = CommandSpecs.create(
                "show",
                "Lists the applications, or shows the settings of one.",
                "",
                "Examples:  scrimp show",
                "           scrimp show blog --all",
                "",
                "Only a load balancer knows the settings that are in effect. Secrets are masked.");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        Supplier<Optional<String>> named = CommandSpecs.optionalArgument(spec, "NAME", "The application");
        BooleanSupplier defaults = CommandSpecs.flag(spec, "With NAME: also shows the defaults", "--all");
        BooleanSupplier json = CommandSpecs.flag(spec, "Prints routes, targets and origins as JSON", "--json");
        return CommandSpecs.setAction(spec, () -> {
            ProcessSearch search = ApplicationCommands.search(context, flags);
            Map<String, Definition> all = definitions(search);
            if (named.get().isPresent()) {
                reportFileErrors(search, named.get().get(), all);
            }
            Optional<Definition> chosen =
                    named.get().map(name -> Optional.ofNullable(all.get(name)).orElseThrow(() -> unknown(name, all)));
            if (json.getAsBoolean()) {
                var listed = new Definitions(chosen.map(List::of).orElse(List.copyOf(all.values())));
                context.out().println(Json.text(listed));
            } else if (chosen.isPresent()) {
                printSettings(new ProcessApi(search.all().get(0)), chosen.get(), defaults.getAsBoolean());
            } else if (all.isEmpty()) {
                print("There is no application yet. Add one: scrimp add NAME=PORT,DOMAIN");
            } else {
                TextTable table = new TextTable("APPLICATION", "ROUTES", "TARGET", "DEFINED IN");
                all.forEach((name, row) -> table.addRow(name, first(row.routes()), first(row.targets()), places(row)));
                table.lines().forEach(this::print);
            }
            return ExitCode.OK;
        });
    }

    private void reportFileErrors(ProcessSearch search, String name, Map<String, Definition> all) throws IOException {
        for (AdminClient process : search.all()) {
            List<String> errors = ApplicationCommands.fileErrors(process, name);
            errors.forEach(context.err()::println);
            if (!errors.isEmpty() && !all.containsKey(name)) {
                throw new CommandFailure(
                        ExitCode.CONFIGURATION,
                        name + " is not served; correct its file with: scrimp edit " + QuotedText.forShell(name));
            }
        }
    }

    private void printSettings(ProcessApi process, Definition definition, boolean withDefaults) {
        print(definition.name() + " is defined in " + places(definition));
        print("routes: " + String.join(", ", definition.routes()));
        print("targets: " + String.join(", ", definition.targets()));
        Optional<Settings> response = process.find(
                EffectiveConfigResources.PATH + "/" + ProcessApi.encoded(definition.name()), Settings.class);
        if (response.isEmpty()) {
            print("Run this on a load balancer to see the settings in effect.");
            return;
        }
        printValues(response.get(), false);
        if (withDefaults) {
            print("");
            printValues(response.get(), true);
        } else {
            context.printHint("All other settings have their defaults, which --all shows.");
        }
    }

    private void printValues(Settings settings, boolean defaults) {
        for (EffectiveConfigResources.Setting setting : settings.values()) {
            if (setting.value() != null && setting.origin().equals(ValueOrigin.DEFAULT.toString()) == defaults) {
                print(setting.key() + " = " + setting.value() + "  # " + setting.origin());
            }
        }
    }

    private void print(String line) {
        context.out().println(UntrustedText.printable(line));
    }

    /**
     * Returns all known applications by name. This combines the cluster's applications with the definitions on this
     * machine.
     */
    private static SortedMap<String, Definition> definitions(ProcessSearch search) {
        SortedMap<String, Definition> all = new TreeMap<>();
        for (AdminClient client : search.all()) {
            ProcessApi process = new ProcessApi(client);
            process.find(EffectiveConfigResources.DEFINITIONS, Definitions.class)
                    .ifPresent(response -> response.applications()
                            .forEach(definition -> all.putIfAbsent(definition.name(), definition)));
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
        return new CommandFailure(
                UntrustedText.printable(name + " is defined in " + places(definition) + "; " + advice));
    }

    private static CommandFailure unknown(String name, Map<String, Definition> all) {
        String hint = all.containsKey(name) ? "" : Suggestion.hint(name, all.keySet());
        return new CommandFailure("this machine has no application " + QuotedText.line(name) + hint
                + "; 'scrimp show' lists all known applications");
    }
}
