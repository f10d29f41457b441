package io.scrimplb.app.hosting.edit;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.Consent;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.ConfigJson;
import io.scrimplb.app.model.schema.DocumentEditor.UneditableException;
import io.scrimplb.app.platform.config.ClusterSettings;
import io.scrimplb.app.platform.config.MachineSettings;
import io.scrimplb.app.platform.config.application.ApplicationFile;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import io.scrimplb.app.platform.config.settings.AccessList;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.CopiedEntries;
import io.scrimplb.app.platform.config.settings.EverydayAccess;
import io.scrimplb.app.platform.config.settings.FilterSchema;
import io.scrimplb.app.platform.config.settings.ProtectedPaths;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.platform.store.DocumentContent;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.StoreException;
import io.scrimplb.app.routing.planner.Definition;
import io.scrimplb.io.Json;
import io.scrimplb.proxy.spec.FilterSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Takes one user out of the application files of this machine and out of the shared configuration. Where labels or
 * another machine's file admit the user, an override shuts them out if it can. Used once; blocks.
 */
public final class UserRemoval {
    /**
     * @param changed the files and documents that were changed
     * @param stillNamed the places that name the user and cannot be edited from here
     * @param stillAdmitted the applications whose lists let the user in, by name or by domain
     * @param unchecked the protected applications that are away, and may name the user when they return
     * @param failures one line for each place that could not be changed
     */
    public record Result(
            List<String> changed,
            List<String> stillNamed,
            List<String> stillAdmitted,
            List<String> unchecked,
            List<String> failures) {}

    private static final String CONSOLE = "console";

    private final String user;
    private final Author author;
    private final Editing editing;
    private final SortedSet<String> changed = new TreeSet<>();
    private final SortedSet<String> stillNamed = new TreeSet<>();
    private final SortedSet<String> stillAdmitted = new TreeSet<>();
    private final SortedSet<String> unchecked = new TreeSet<>();
    private final List<String> failures = new ArrayList<>();

    /** @param user the name that goes with a password, or an e-mail address */
    public UserRemoval(String user, Author author, Editing editing) {
        this.user = user;
        this.author = author;
        this.editing = editing;
    }

    public Result run() {
        editing.drafts().defined().forEach((name, defined) -> {
            if (defined.editable()) {
                editing.drafts().savedFile(name).ifPresent(file -> editFile(name, file));
            }
        });
        try {
            editing.inquiries().awaitRoutes();
        } catch (RefusedException e) {
            failures.add(String.valueOf(e.getMessage()));
        }
        editing.balancer().ifPresentOrElse(this::runInCluster, this::reportOwnDefinitions);
        return new Result(
                List.copyOf(changed),
                List.copyOf(stillNamed),
                List.copyOf(stillAdmitted),
                List.copyOf(unchecked),
                failures);
    }

    private void editFile(String name, ApplicationFile file) {
        try {
            ApplicationFile edited = file.errors().isEmpty() ? file.withEach(this::removeFrom) : file;
            if (!edited.text().equals(file.text())) {
                // Unlike an ordinary edit, this one stays even if the application is not being served.
                var unused = editing.editor()
                        .apply(ChangeSet.of(new FileEdit(name, file, edited, false), ChangeSet.Scrutiny.VALID), author);
                changed.add(file.path().toString());
            }
        } catch (UneditableException | RefusedException | StoreException e) {
            failures.add(file.path() + ": " + e.getMessage());
        }
    }

    private void reportOwnDefinitions() {
        editing.drafts().defined().forEach((name, defined) -> {
            if (defined.endpoints().stream().anyMatch(this::namesUser)) {
                stillNamed.add(name + " in " + defined.origin());
                stillAdmitted.add(name);
            }
        });
    }

    private void runInCluster(BalancerView cluster) {
        SharedDocuments documents = cluster.documents();
        keysIn(documents).filter(key -> !isOverride(key)).forEach(key -> editDocument(documents, key, content -> {}));
        List<Definition> definitions = cluster.definitions().get();
        for (Definition definition : definitions) {
            Application application = definition.application();
            editDocument(
                    documents,
                    new DocumentKey(DocumentSchema.APPLICATIONS, application.name()),
                    override -> takeOverLists(override, cluster.defaults().get().everydayAccess(application)));
        }
        // An override may be waiting for its application.
        keysIn(documents).filter(UserRemoval::isOverride).forEach(key -> editDocument(documents, key, content -> {}));
        report(definitions, cluster.defaults().get());
        cluster.settings().get().forEach(this::report);
        // A route may be closed for lack of a definition.
        cluster.registry().get().closedRoutes().forEach(route -> unchecked.add(route.application()));
        definitions.forEach(
                definition -> unchecked.remove(definition.application().name()));
    }

    private static Stream<DocumentKey> keysIn(SharedDocuments documents) {
        return documents.store().current().documents().keySet().stream();
    }

    private static boolean isOverride(DocumentKey key) {
        return key.kind().equals(DocumentSchema.APPLICATIONS);
    }

    /** Lets an override replace each list in force that names the user, unless that would change what it protects. */
    private void takeOverLists(ObjectNode override, EverydayAccess access) {
        SortedSet<String> replaced = new TreeSet<>(access.replaced());
        for (String key : EverydayAccess.KEYS) {
            boolean mayTakeOver = access.defined().has(key)
                    && !access.overriding().has(key)
                    && EverydayAccess.haveSamePaths(access.defined(), access.inForce());
            if ((replaced.contains(key) || mayTakeOver)
                    && removeFrom(access.inForce().deepCopy().retain(key))) {
                override.setAll(access.inForce().deepCopy().retain(key, ProtectedPaths.NAME));
                override.withObjectProperty(FilterSchema.REPLACED_HASHES.name()).put(key, CopiedEntries.RENEW);
                replaced.add(key);
                replaced.forEach(override.putArray(FilterSchema.REPLACE.name())::add);
            }
        }
    }

    /** @param preparation changes the content before the user is taken out */
    private void editDocument(SharedDocuments documents, DocumentKey key, Consumer<ObjectNode> preparation) {
        Configuration seen = documents.store().current();
        ObjectNode content = DocumentContent.read(seen.content(key).orElse("{}"));
        preparation.accept(content);
        try {
            if (removeFrom(content)) {
                var unused = editing.editor()
                        .apply(
                                ChangeSet.of(
                                        documents.plan(seen, key, content, Consent.NONE), ChangeSet.Scrutiny.VALID),
                                author);
                changed.add(key.toString());
            }
        } catch (RefusedException | StoreException e) {
            failures.add(key + ": " + e.getMessage());
        }
    }

    private void report(List<Definition> definitions, ApplicationDefaults defaults) {
        for (ApplicationDefaults.FilterSource source : defaults.localSources()) {
            if (namesUser(source.settings())) {
                stillNamed.add("all applications in " + source.origin().id());
            }
        }
        for (Definition definition : definitions) {
            Application application = definition.application();
            if (namesUser(application)) {
                stillNamed.add(application.name() + " on " + definition.place());
            }
            if (defaults.of(application).stream()
                    .flatMap(settings -> settings.filters().stream())
                    .anyMatch(this::admitsUser)) {
                stillAdmitted.add(application.name());
            }
        }
    }

    /** Another load balancer's own copy of a setting wins there, so the definitions in force here do not tell. */
    private void report(MachineSettings settings) {
        String names = settings.values().entrySet().stream()
                .filter(setting -> setting.getKey().equals(CONSOLE)
                        ? consoleAdmitsUser(setting.getValue())
                        : settings.author() != MachineSettings.Author.SELF
                                && namesUser(
                                        setting.getKey(), setting.getValue().deepCopy()))
                .map(setting -> "'" + setting.getKey() + "'")
                .sorted()
                .collect(Collectors.joining(", "));
        if (names.isEmpty()) {
            return;
        }
        failures.add(
                settings.author() == MachineSettings.Author.FORMER
                        ? "the former load balancer " + settings.machine() + " has left " + names
                                + " behind; run 'scrimp config drop-settings " + QuotedText.forShell(settings.machine())
                                + "'"
                        : "edit " + names + " in the configuration of " + settings.machine()
                                + ", and run 'scrimp reload' there");
    }

    private boolean namesUser(String setting, JsonNode value) {
        return ClusterSettings.keyOf(setting).equals(ClusterSettings.STATIC_BACKENDS)
                ? AccessList.elements(value).anyMatch(entry -> entry instanceof ObjectNode keys && removeFrom(keys))
                : removeFrom(Json.object().set(setting, value));
    }

    private boolean consoleAdmitsUser(JsonNode console) {
        return console.valueStream()
                .anyMatch(role -> role.path("users").has(user)
                        || coversUser(AccessList.elements(role.path("emails"))
                                .map(entry -> entry.asText().toLowerCase(Locale.ROOT))));
    }

    private boolean admitsUser(FilterSpec filter) {
        return filter.unconditional() instanceof AuthSpec auth
                && (auth.users().containsKey(user) || coversUser(auth.emails().stream()));
    }

    private boolean coversUser(Stream<String> emails) {
        String address = user.toLowerCase(Locale.ROOT);
        return user.contains("@") && emails.anyMatch(entry -> AuthSpec.coversEmail(entry, address, false));
    }

    private boolean namesUser(Application application) {
        return namesUser(application.options().settings());
    }

    private boolean namesUser(SettingsLayer settings) {
        return removeFrom((ObjectNode) ConfigJson.toJson(settings.written()));
    }

    /** Returns whether the keys named the user. */
    private boolean removeFrom(ObjectNode keys) {
        boolean removed = false;
        for (AccessList list : AccessList.in(keys)) {
            removed |= switch (list.kind()) {
                case USERS -> list.removeIf(user::equals);
                case EMAILS -> list.removeIf(user::equalsIgnoreCase);
                case GROUPS, NETWORKS -> false;
            };
        }
        return removed;
    }
}
