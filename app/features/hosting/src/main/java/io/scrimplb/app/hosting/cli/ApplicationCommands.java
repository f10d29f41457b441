package io.scrimplb.app.hosting.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.api.EditResources;
import io.scrimplb.app.hosting.api.EditResources.Added;
import io.scrimplb.app.hosting.api.EditResources.Done;
import io.scrimplb.app.hosting.api.EditResources.Settings;
import io.scrimplb.app.hosting.api.LocalApplicationResources;
import io.scrimplb.app.hosting.api.LocalApplicationResources.AddRequest;
import io.scrimplb.app.hosting.api.LocalApplicationResources.Checked;
import io.scrimplb.app.hosting.api.LocalApplicationResources.Definition;
import io.scrimplb.app.hosting.api.LocalApplicationResources.EditRequest;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.platform.api.ReloadResource;
import io.scrimplb.app.platform.cli.AdminClient;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.ProcessApi;
import io.scrimplb.app.platform.cli.ProcessSearch;
import io.scrimplb.app.platform.config.application.ApplicationFlag;
import io.scrimplb.app.platform.config.settings.EverydayAccess;
import io.scrimplb.app.platform.config.settings.ProtectedPaths;
import io.scrimplb.app.routing.planner.InheritedFilter;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.Json;
import io.scrimplb.io.Utf8Text;
import io.scrimplb.membership.Placement;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Implements {@code scrimp add}, {@code edit}, {@code remove} and {@code reload}, which change the applications offered
 * by the processes on this machine.
 */
public final class ApplicationCommands {
    /** How long to wait for a new certificate. Let's Encrypt usually takes under 15 seconds. */
    private static final Duration CERTIFICATE_WAIT = Duration.ofSeconds(30);

    private static final long POLL_MILLIS = 500;

    private static final int NOT_FOUND = 404;
    private static final int CONFLICT = 409;
    private static final int OUTDATED = 412;
    private static final int INVALID = 422;

    private final CommandContext context;

    public ApplicationCommands(CommandContext context) {
        this.context = context;
    }

    public CommandSpec add() {
        CommandSpec spec = CommandSpecs.create(
                "add",
                "Adds or changes an application on this machine.",
                "",
                "Examples:  scrimp add blog=3000,blog.example.com",
                "           scrimp add blog --password anna --protected-paths /admin",
                "           scrimp add www=www.example.com --redirect https://example.com",
                "",
                "Saves a file in apps.d (exit code 0), then checks target, DNS and certificate.",
                "Only the given settings change. To replace a list: --unset allow --allow NETWORK");
        AddOptions options = new AddOptions(spec, context);
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        Supplier<String> written = CommandSpecs.argument(spec, ConfigFlags.APPLICATION, ConfigFlags.TARGET);
        return CommandSpecs.setAction(spec, () -> {
            ApplicationFlag flag = parse(written.get());
            add(search(context, flags).one().orElseThrow(), flag, options);
            return ExitCode.OK;
        });
    }

    private void add(AdminClient process, ApplicationFlag flag, AddOptions options)
            throws IOException, InterruptedException {
        String name = ApplicationVersion.nameIn(flag.name());
        Optional<Settings> known = settings(process, name);
        // What is defined elsewhere can get its protection here. With anything else, it gets one more definition.
        boolean onlyProtects = flag.text().matches("[^=,]*=?") && options.changesAccess();
        Optional<Settings> present = known.filter(
                found -> found.editable() || (onlyProtects && found.access().isPresent()));
        Optional<String> fixed = known.flatMap(Settings::fixed).filter(reason -> present.isEmpty());
        if (fixed.isPresent()) {
            throw new CommandFailure(
                    onlyProtects
                            ? name + " was not changed: " + fixed.get()
                                    + ". Or run this on a load balancer that serves it: scrimp add "
                                    + QuotedText.forShell(name) + options.accessOptions()
                            : name + " was not added: " + fixed.get());
        }
        if (present.isEmpty() && flag.target().isEmpty() && !options.redirects()) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "this machine has no application " + name + "; to create it, specify " + name
                            + "=PORT,DOMAIN. 'scrimp show' lists the existing applications");
        }
        JsonNode presentKeys =
                present.<JsonNode>map(found -> keysToChange(found, options)).orElse(MissingNode.getInstance());
        KeyChanges keys = options.apply(flag, presentKeys);
        if (present.filter(Settings::hasSharedAccess).isPresent()
                && keys.accessKeys().isEmpty()
                && !keys.protectedPaths().isEmpty()) {
            throw new CommandFailure(name + " was not changed: --protected-paths needs --password, --login or --allow."
                    + " To limit the protection that its labels or its file set, set protected-paths there");
        }
        ObjectNode changes = keys.changes();
        if (options.isPublic()) {
            // Naming the key ends lost protection even if the application has had it all along.
            changes.put(AddOptions.PUBLIC, true);
        }
        AdminClient.Reply reply =
                present.filter(found -> !startsOwnProtection(found)).isEmpty()
                        ? send(
                                process,
                                "POST",
                                LocalApplicationResources.PATH + options.consentQuery(),
                                Json.text(new AddRequest(flag.text(), Optional.of(changes), Optional.empty())))
                        : send(
                                process,
                                "PATCH",
                                settingsPath(flag.name()) + options.consentQuery(),
                                Json.text(new EditResources.Request(
                                        Optional.of(flag.text().replaceFirst("^[^=]*=?", "")),
                                        Optional.of(changes),
                                        Optional.empty(),
                                        present.map(Settings::revision),
                                        options.unset(),
                                        false,
                                        true,
                                        false,
                                        Optional.empty())));
        if (!reply.ok()) {
            throw failure(process, reply, name + (present.isEmpty() ? " was not added: " : " was not changed: "));
        }
        Added added = ProcessApi.bind(reply.json(), Added.class);
        printSaved(process, name, added);
        printNotes(options.redirectNotes(flag, presentKeys, keys));
        printNotes(options.resultingLists(keys));
        if (added.urls().isEmpty()) {
            settings(process, name).ifPresent(now -> printAccessNotes(name, now, changes));
        }
        noteIfOutsideFiles(added);
    }

    private void noteIfOutsideFiles(Added added) {
        if (added.shared() || ExportCommands.isOutsideFiles(added.definedIn())) {
            context.noteSavedOutsideFiles();
        }
    }

    /** Options that protect fewer paths than the definition does add to its protection, and so do not start from its lists. */
    private static ObjectNode keysToChange(Settings present, AddOptions options) {
        ObjectNode keys = present.settings().deepCopy();
        if (startsOwnProtection(present)) {
            return keys.remove(EverydayAccess.KEYS).without(ProtectedPaths.NAME);
        }
        present.access()
                .filter(access -> present.hasSharedAccess())
                .filter(access -> !EverydayAccess.haveSamePaths(access.defined(), access.inForce())
                        || !ProtectedPaths.cover(
                                options.protectedPathsAfter(access.inForce()), ProtectedPaths.in(access.defined())))
                .ifPresent(access -> keys.remove(EverydayAccess.KEYS).setAll(access.overridingWithPaths()));
        return keys;
    }

    /** Whoever gives a site its first password means the whole site, although the override may limit something to a path. */
    private static boolean startsOwnProtection(Settings present) {
        return present.editable()
                && present.hasSharedAccess()
                && present.access()
                        .filter(access -> !access.isOverridden()
                                && !EverydayAccess.haveSamePaths(access.defined(), access.inForce()))
                        .isPresent();
    }

    /** Says how the changed shared settings relate to the definition's own, and what is inherited. */
    private void printAccessNotes(String name, Settings now, ObjectNode changes) {
        now.access()
                .ifPresent(access -> printNotes(EverydayAccess.KEYS.stream()
                        .filter(key -> access.defined().has(key) && changes.has(key))
                        .map(key -> key + " in the labels or the file of " + name
                                + (access.replaced().contains(key)
                                        ? " is changed by this; --unset " + QuotedText.forShell(key) + " returns to it"
                                        : access.overriding().has(key) ? " applies as well" : " applies again"))
                        .toList()));
        printNotes(InheritedFilter.describe(name, now.inherited()).stream().toList());
    }

    /** Fetches what can be edited of an application. Returns empty for an unknown one. */
    private static Optional<Settings> settings(AdminClient process, String name) throws IOException {
        return fetch(process, settingsPath(name), Settings.class, name + " was not changed: ");
    }

    private static String settingsPath(String name) {
        return EditResources.PATH + "/" + ProcessApi.encoded(name);
    }

    public CommandSpec edit() {
        CommandSpec spec = CommandSpecs.create(
                "edit",
                "Opens the file of an application in your editor.",
                "",
                "Example:  scrimp edit blog",
                "",
                "The editor is $VISUAL or $EDITOR. The file is checked before it is saved. Exit",
                "code 3 means that the file is invalid and the application was not changed.");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        Supplier<String> named = CommandSpecs.argument(spec, "NAME", "The application");
        return CommandSpecs.setAction(spec, () -> {
            String name = QuotedText.line(named.get());
            String refused = name + " was not changed: ";
            ProcessSearch search = search(context, flags);
            for (AdminClient process : search.all()) {
                Optional<Definition> definition = fetch(process, path(name), Definition.class, refused);
                if (definition.isPresent()) {
                    return edit(process, definition.get(), refused);
                }
            }
            throw DefinitionCommands.notHere(search, name);
        });
    }

    private int edit(AdminClient process, Definition definition, String refused)
            throws IOException, InterruptedException {
        String name = definition.name();
        Draft draft = new Draft(definition.definedIn(), definition.text());
        while (true) {
            String text = draft.edit();
            if (text.equals(definition.text())) {
                draft.discard();
                context.out().println(name + " is unchanged");
                return ExitCode.OK;
            }
            String request = Json.text(new EditRequest(text, Optional.of(definition.revision())));
            try {
                AdminClient.Reply reply = send(process, "PUT", path(name), request);
                if (reply.ok()) {
                    draft.discard();
                    Added added = ProcessApi.bind(reply.json(), Added.class);
                    printSaved(process, name, added);
                    noteIfOutsideFiles(added);
                    return ExitCode.OK;
                }
                if (reply.status() != INVALID) {
                    throw failure(process, reply, refused);
                }
                context.err().println(reply.text());
                if (!context.confirms("Edit it again?")) {
                    throw new CommandFailure(ExitCode.CONFIGURATION, refused + "the application is unchanged");
                }
            } catch (CommandFailure failure) {
                context.err().println("Your edits were saved in " + draft.path());
                throw failure;
            }
        }
    }

    /** Returns empty if the process does not know the application. */
    private static <T> Optional<T> fetch(AdminClient process, String path, Class<T> type, String refused)
            throws IOException {
        AdminClient.Reply reply = send(process, "GET", path, "");
        if (!reply.ok() && reply.status() != NOT_FOUND) {
            throw failure(process, reply, refused);
        }
        // Avoid reply.json(), which sanitizes strings for terminal output. The file's text must be preserved exactly.
        return reply.ok() ? Optional.of(ProcessApi.bind(Json.parse(reply.body()), type)) : Optional.empty();
    }

    /** Returns the errors in an application's file, as far as this user may read the file. */
    static List<String> fileErrors(AdminClient process, String name) throws IOException {
        AdminClient.Reply reply = send(process, "GET", path(name), "");
        return reply.ok() ? ProcessApi.bind(reply.json(), Definition.class).errors() : List.of();
    }

    private static String path(String name) {
        return LocalApplicationResources.PATH + "/" + ProcessApi.encoded(name);
    }

    private void printSaved(AdminClient process, String name, Added added) throws InterruptedException {
        if (added.urls().isEmpty()) {
            context.out().println(name + " is changed in the shared configuration");
            printNotes(added.notes());
            return;
        }
        Checked checked = check(process, name);
        if (checked.state() == Placement.State.PENDING) {
            context.printHint("Waiting for the certificate ...");
        }
        long end = System.nanoTime() + CERTIFICATE_WAIT.toNanos();
        while (checked.state() == Placement.State.PENDING && System.nanoTime() - end < 0) {
            Thread.sleep(POLL_MILLIS);
            checked = check(process, name);
        }
        String urls = String.join(", ", added.urls());
        context.out()
                .println(
                        switch (checked.state()) {
                            case SERVED -> name + " is served at " + urls;
                            case FAULTY -> name + " is saved for " + urls + ", but needs attention:";
                            case PENDING ->
                                name + " is saved for " + urls + ", but has no certificate yet; see 'scrimp certs'";
                            default -> name + " is saved for " + urls;
                        });
        String prefix = checked.state() == Placement.State.FAULTY ? "- " : "note: ";
        checked.findings().forEach(finding -> context.out().println(prefix + finding));
        added.replaces().ifPresent(former -> context.out().println("note: it replaces " + former));
        printNotes(added.notes());
        context.printHint("It is defined in " + added.definedIn());
        if (added.localHttps()) {
            context.printHint("If clients do not trust the certificate for a local name, run 'scrimp certs ca'");
        }
    }

    private static Checked check(AdminClient process, String name) {
        try {
            return ProcessApi.bind(
                    process.requireOk(process.get(path(name) + "/check")).json(), Checked.class);
        } catch (IOException | CommandFailure e) {
            return new Checked(
                    Placement.State.UNVERIFIED, List.of("it could not be checked: " + CommandSpecs.oneLine(e)));
        }
    }

    private void printNotes(List<String> lines) {
        lines.forEach(line -> context.out().println("note: " + line));
    }

    private static ApplicationFlag parse(String text) {
        try {
            return ApplicationFlag.parseChange(text);
        } catch (IllegalArgumentException e) {
            throw new CommandFailure(ExitCode.USAGE, CommandSpecs.oneLine(e));
        }
    }

    public CommandSpec remove() {
        CommandSpec spec = CommandSpecs.create(
                "remove",
                "Removes an application and its file.",
                "",
                "Example:  scrimp remove wiki",
                "",
                "Requests in flight finish. New ones go to the application at /, if there is one.",
                "The routes of a protected application answer 503 instead, until 'scrimp reopen'.",
                "Removing the last definition of a name also ends its maintenance page and its",
                "remove-filters. Its other shared settings, such as a password, stay.");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        Supplier<String> named = CommandSpecs.argument(spec, "NAME", "The application");
        return CommandSpecs.setAction(spec, () -> {
            String name = QuotedText.line(named.get());
            String target = path(name);
            List<Done> removed = new ArrayList<>();
            List<String> elsewhere = new ArrayList<>();
            String refused = name + " was not removed: ";
            ProcessSearch search = search(context, flags);
            boolean wasOutsideFiles = false;
            for (AdminClient process : search.all()) {
                AdminClient.Reply defined = send(process, "GET", target, "");
                wasOutsideFiles |= defined.ok()
                        && ExportCommands.isOutsideFiles(ProcessApi.bind(defined.json(), Definition.class)
                                .definedIn());
                AdminClient.Reply reply = send(process, "DELETE", target, "");
                if (reply.status() == CONFLICT && !removed.isEmpty()) {
                    elsewhere.add(reply.text());
                } else if (!reply.ok() && reply.status() != NOT_FOUND) {
                    throw failure(process, reply, refused);
                }
                if (reply.ok()) {
                    removed.add(ProcessApi.bind(reply.json(), Done.class));
                }
            }
            if (removed.isEmpty()) {
                throw DefinitionCommands.notHere(search, name);
            }
            context.out().println("removed " + name);
            removed.forEach(answer -> printNotes(answer.notes()));
            elsewhere.forEach(why -> context.out().println("note: the backend still offers it: " + why));
            if (wasOutsideFiles) {
                context.noteSavedOutsideFiles();
            }
            return ExitCode.OK;
        });
    }

    public CommandSpec reload() {
        CommandSpec spec = CommandSpecs.create(
                "reload",
                "Reloads the configuration of the processes on this machine.",
                "",
                "Example:  scrimp reload",
                "",
                "Changes that require a restart are listed. Exit code 3 means that a file is",
                "invalid, in which case the process keeps its current configuration.");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        return CommandSpecs.setAction(spec, () -> {
            List<AdminClient> processes = search(context, flags).all();
            int code = ExitCode.OK;
            for (AdminClient process : processes) {
                AdminClient.Reply reply = send(process, "POST", ReloadResource.PATH, "");
                if (!reply.ok() && reply.status() != ReloadResource.INVALID) {
                    throw new CommandFailure(process.refusal(reply));
                }
                (reply.ok() ? context.out() : context.err())
                        .println((processes.size() > 1 ? process.address() + ": " : "") + reply.text());
                code = reply.ok() ? code : ExitCode.CONFIGURATION;
            }
            return code;
        });
    }

    /** Finds the Scrimp load balancers and backends running on this machine, and fails if there are none. */
    static ProcessSearch search(CommandContext context, ConfigFlags flags) throws ConfigException {
        ProcessSearch search = ProcessSearch.of(context.locate(flags));
        if (search.all().isEmpty()) {
            throw new CommandFailure("no load balancer or backend responds at " + search.places() + "; "
                    + Installation.CURRENT.startAdvice() + ", or " + ProcessSearch.ADVICE);
        }
        return search;
    }

    private static AdminClient.Reply send(AdminClient process, String method, String target, String body) {
        try {
            return process.send(method, target, body);
        } catch (IOException e) {
            throw new CommandFailure(process.address() + " does not respond (" + IoErrorText.text(e)
                    + "); 'scrimp status' shows whether the command took effect");
        }
    }

    private static CommandFailure failure(AdminClient process, AdminClient.Reply reply, String what) {
        boolean explained = reply.status() == CONFLICT || reply.status() == OUTDATED || reply.status() == INVALID;
        return new CommandFailure(what + (explained ? reply.text() : process.refusal(reply)));
    }

    /** A private temporary copy of a file for the user to edit. */
    private static final class Draft {
        /**
         * The shell command that starts the user's preferred editor. It tries {@code $VISUAL}, {@code $EDITOR}, Debian's
         * {@code editor} command, nano and finally vi.
         */
        private static final String START_EDITOR =
                "eval \"${VISUAL:-${EDITOR:-$(command -v editor || command -v nano || echo vi)}}\" '\"$1\"'";

        private final Path path;

        /**
         * @param original the path of the real file, or the name of a document. The extension of the copy tells the
         *     editor its syntax
         */
        Draft(String original, String text) throws IOException {
            path = Files.createTempFile(
                    "scrimp-", original.toLowerCase(Locale.ROOT).endsWith(".json") ? ".json" : ".yaml");
            Files.writeString(path, text);
        }

        Path path() {
            return path;
        }

        /**
         * Runs the editor, waits for it to exit and returns the edited text.
         *
         * @throws CommandFailure if the editor fails
         */
        String edit() throws IOException {
            Process editor = new ProcessBuilder("sh", "-c", START_EDITOR, "sh", path.toString())
                    .inheritIO()
                    .start();
            if (editor.onExit().join().exitValue() != 0) {
                discard();
                throw new CommandFailure(
                        "the editor failed, so nothing was changed; set $EDITOR to use another editor");
            }
            try {
                return Utf8Text.decode(Files.readAllBytes(path));
            } catch (Utf8Text.NotUtf8Exception e) {
                throw new CommandFailure("nothing was changed, because " + path + " " + e.getMessage());
            }
        }

        void discard() throws IOException {
            Files.deleteIfExists(path);
        }
    }
}
