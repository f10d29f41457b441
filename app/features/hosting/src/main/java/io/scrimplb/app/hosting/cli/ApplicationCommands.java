package io.scrimplb.app.hosting.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.api.LocalApplicationResources;
import io.scrimplb.app.hosting.api.LocalApplicationResources.AddRequest;
import io.scrimplb.app.hosting.api.LocalApplicationResources.Added;
import io.scrimplb.app.hosting.api.LocalApplicationResources.Checked;
import io.scrimplb.app.hosting.api.LocalApplicationResources.Definition;
import io.scrimplb.app.hosting.api.LocalApplicationResources.Done;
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
import io.scrimplb.app.platform.config.settings.CopiedEntries;
import io.scrimplb.app.platform.config.settings.EverydayAccess;
import io.scrimplb.app.platform.config.settings.ProtectedPaths;
import io.scrimplb.app.routing.api.EffectiveConfigResources;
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
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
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
                "           scrimp add wiki=8082,example.com/wiki --strip-prefix",
                "           scrimp add www=www.example.com --redirect https://example.com",
                "",
                "Saves a file in apps.d (exit code 0), then checks target, DNS and certificate.",
                "Only the given settings change. To replace a list: --unset allow --allow NETWORK");
        AddOptions options = new AddOptions(spec, context);
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        Supplier<String> written = CommandSpecs.argument(spec, ConfigFlags.APPLICATION, ConfigFlags.TARGET);
        return CommandSpecs.setAction(spec, () -> {
            ApplicationFlag flag = parse(written.get());
            String name = ApplicationVersion.nameIn(flag.name());
            AdminClient process = search(context, flags).one().orElseThrow();
            String refused = name + " was not added: ";
            if (flag.text().matches("[^=,]*=?")
                    && options.changesAccess()
                    && changeSharedAccess(process, flag, options)) {
                return ExitCode.OK;
            }
            Optional<Definition> present = definition(process, name, refused);
            if (present.isEmpty() && flag.target().isEmpty() && !options.redirects()) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "this machine has no application " + name + "; to create it, specify " + name
                                + "=PORT,DOMAIN. 'scrimp show' lists the existing applications");
            }
            JsonNode presentKeys = present.flatMap(Definition::keys).orElse(MissingNode.getInstance());
            KeyChanges keys = options.apply(flag, presentKeys);
            ObjectNode changes = keys.changes();
            if (options.isPublic()) {
                // Naming the key ends lost protection even if the file has had it all along.
                changes.put(AddOptions.PUBLIC, true);
            }
            var request = new AddRequest(flag.text(), Optional.of(changes), present.map(Definition::revision));
            refused = present.isEmpty() ? refused : name + " was not changed: ";
            AdminClient.Reply reply =
                    send(process, "POST", LocalApplicationResources.PATH + options.consentQuery(), Json.text(request));
            if (!reply.ok()) {
                throw failure(process, reply, refused);
            }
            printSaved(process, name, reply);
            printNotes(options.redirectNotes(flag, presentKeys, keys));
            printNotes(options.resultingLists(keys));
            return ExitCode.OK;
        });
    }

    /**
     * Changes who may use an application in the shared configuration, as the console does. Returns false if the
     * application's own file is the place for that, or if the process is a backend.
     */
    private boolean changeSharedAccess(AdminClient process, ApplicationFlag flag, AddOptions options)
            throws IOException {
        String name = ApplicationVersion.nameIn(flag.name());
        String encoded = ProcessApi.encoded(name);
        ProcessApi api = new ProcessApi(process);
        Optional<ObjectNode> known =
                api.find(EffectiveConfigResources.PATH + "/" + encoded + "/access", ObjectNode.class);
        EverydayAccess access =
                known.map(json -> ProcessApi.bind(json, EverydayAccess.class)).orElse(null);
        AdminClient.Reply file = send(process, "GET", path(name), "");
        int status = file.status();
        if (access == null && status == CONFLICT) {
            throw new CommandFailure(name + " was not changed: " + file.text()
                    + ". Or run this on a load balancer that serves it: scrimp add " + QuotedText.forShell(name)
                    + options.accessOptions());
        }
        if (access == null || (status != CONFLICT && status != NOT_FOUND && !access.isOverridden())) {
            return false;
        }
        // An override takes over the keys of the definition only if it protects all of their paths.
        boolean takesOver = EverydayAccess.haveSamePaths(access.defined(), access.inForce())
                && ProtectedPaths.cover(
                        options.protectedPathsAfter(access.inForce()), ProtectedPaths.in(access.defined()));
        ObjectNode present = (takesOver ? access.inForce() : access.overridingWithPaths()).deepCopy();
        if (known.orElseThrow().path(AddOptions.PUBLIC).asBoolean() && !options.isPublic()) {
            present.put(AddOptions.PUBLIC, true);
        }
        KeyChanges keys = options.apply(flag, present);
        if (keys.accessKeys().isEmpty() && !keys.protectedPaths().isEmpty()) {
            throw new CommandFailure(name + " was not changed: --protected-paths needs --password, --login or --allow."
                    + " To limit the protection that its labels or its file set, set protected-paths there");
        }
        ObjectNode patch = keys.changes();
        if (patch.remove(ProtectedPaths.NAME) != null) {
            // Other paths apply only to the keys that the override has itself.
            keys.accessKeys().stream()
                    .filter(key -> !access.overriding().has(key))
                    .forEach(key -> patch.set(key, keys.get(key)));
        }
        Set<String> replaced = new TreeSet<>(access.replaced());
        for (String key : patch.propertyStream().map(Map.Entry::getKey).toList()) {
            if (!EverydayAccess.KEYS.contains(key) && !key.equals(AddOptions.PUBLIC)) {
                throw new CommandFailure(name + " was not changed: change " + key + " with a command of its own");
            }
            if (patch.path(key).isNull() && replaced.contains(key)) {
                // Unsetting a replacement returns to the definition's own value.
                replaced.remove(key);
            } else if (takesOver && access.defined().has(key)) {
                replaced.add(key);
            }
        }
        if (replaced.isEmpty()) {
            patch.putNull("replace");
        } else {
            replaced.forEach(patch.putArray("replace")::add);
            replaced.stream()
                    .filter(patch::has)
                    .forEach(key -> patch.withObjectProperty("replaced-hashes").put(key, CopiedEntries.RENEW));
        }
        boolean hasOwnKey = EverydayAccess.KEYS.stream()
                .anyMatch(key -> patch.has(key)
                        ? patch.hasNonNull(key)
                        : access.overriding().has(key));
        if (hasOwnKey && !keys.protectedPaths().isEmpty()) {
            patch.set(ProtectedPaths.NAME, keys.get(ProtectedPaths.NAME));
        } else {
            patch.putNull(ProtectedPaths.NAME);
        }
        api.patch("/api/v1/config/applications/" + encoded + options.consentQuery(), patch);
        context.out().println(name + " is changed in the shared configuration");
        printNotes(options.resultingLists(keys));
        printNotes(EverydayAccess.KEYS.stream()
                .filter(key -> access.defined().has(key) && patch.has(key))
                .map(key -> key + " in the labels or the file of " + name
                        + (replaced.contains(key)
                                ? " is changed by this; --unset " + QuotedText.forShell(key) + " returns to it"
                                : patch.hasNonNull(key) ? " applies as well" : " applies again"))
                .toList());
        List<InheritedFilter> inherited = api.find(
                        EffectiveConfigResources.PATH + "/" + encoded + "/access", ObjectNode.class)
                .filter(json -> json.has("inherited"))
                .map(json -> Json.readList(json.get("inherited"), InheritedFilter.class))
                .orElse(List.of());
        printNotes(InheritedFilter.describe(name, inherited).stream().toList());
        return true;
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
                Optional<Definition> definition = definition(process, name, refused);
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
                    printSaved(process, name, reply);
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

    /** Fetches an application's definition file from the running process. Returns empty for an unknown application. */
    private static Optional<Definition> definition(AdminClient process, String name, String refused)
            throws IOException {
        AdminClient.Reply reply = send(process, "GET", path(name), "");
        if (!reply.ok() && reply.status() != NOT_FOUND) {
            throw failure(process, reply, refused);
        }
        // Avoid reply.json(), which sanitizes strings for terminal output. The file's text must be preserved exactly.
        return reply.ok() ? Optional.of(ProcessApi.bind(Json.parse(reply.body()), Definition.class)) : Optional.empty();
    }

    /** Returns the errors in an application's file, as far as this user may read the file. */
    static List<String> fileErrors(AdminClient process, String name) throws IOException {
        AdminClient.Reply reply = send(process, "GET", path(name), "");
        return reply.ok() ? ProcessApi.bind(reply.json(), Definition.class).errors() : List.of();
    }

    private static String path(String name) {
        return LocalApplicationResources.PATH + "/" + ProcessApi.encoded(name);
    }

    private void printSaved(AdminClient process, String name, AdminClient.Reply reply)
            throws IOException, InterruptedException {
        Added added = ProcessApi.bind(reply.json(), Added.class);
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
            for (AdminClient process : search.all()) {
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
