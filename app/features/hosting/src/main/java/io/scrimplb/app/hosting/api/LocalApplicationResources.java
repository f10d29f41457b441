package io.scrimplb.app.hosting.api;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.announce.ApplicationChanges;
import io.scrimplb.app.hosting.announce.ApplicationDocuments;
import io.scrimplb.app.hosting.announce.ApplicationDocuments.Author;
import io.scrimplb.app.hosting.announce.ApplicationDocuments.Stored;
import io.scrimplb.app.hosting.announce.LastChanges;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.Consent;
import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.DocumentEditor;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.RequestRefusedException;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.config.ChangeSummary;
import io.scrimplb.app.platform.config.SharedConfigReader;
import io.scrimplb.app.platform.config.application.ApplicationFile;
import io.scrimplb.app.platform.config.application.ApplicationFlag;
import io.scrimplb.app.platform.config.application.ApplicationTarget;
import io.scrimplb.app.platform.store.LostProtection;
import io.scrimplb.io.Json;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.membership.Placement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@code /api/v1/local-applications}, which manages the applications on this machine. On a load
 * balancer, it also changes the existing applications of the shared configuration. Thread-safe.
 *
 * <p>Adding or changing an application can expose any local port to the internet. For that reason, a cluster-wide API
 * token is not enough. The caller must be authorized to administer this process.
 */
public final class LocalApplicationResources {
    public static final String PATH = "/api/v1/local-applications";

    private static final Logger log = LoggerFactory.getLogger(LocalApplicationResources.class);
    private static final String VALID = "valid; nothing was changed";
    private static final Reply UNKNOWN = Reply.text(404, "this process has no application with that name");

    static final Reply FORBIDDEN = Reply.text(
            403,
            "only root and the user that runs this process may change its applications; run the command as one of"
                    + " those users on the same machine, with the same -c FILE as the process. Alternatively, log in"
                    + " with the link from 'scrimp console' or send the admin-token");

    /**
     * The summary of one application in a list response.
     *
     * @param application the target and routes, in the syntax of the {@code --app} flag
     * @param editable whether the application is defined in an application file, and so can be changed through this API
     */
    public record Listed(
            String name,
            String application,
            List<String> routes,
            List<String> targets,
            String definedIn,
            boolean editable) {}

    /** The list of all applications of this process. */
    public record Listing(List<Listed> applications) {}

    /**
     * The file that defines an application. The same file may also define other applications.
     *
     * @param keys the parsed settings of the named application; empty if the file is invalid
     */
    public record Definition(
            String name,
            String definedIn,
            String text,
            Optional<JsonNode> keys,
            String revision,
            List<String> errors) {}

    /**
     * A request to add an application or update the specified parts of it.
     *
     * @param application see {@link ApplicationFlag#parseChange}
     * @param settings additional keys to set; a null value removes the key
     * @param revision if present, the change is rejected unless the file still has this revision
     */
    public record AddRequest(String application, Optional<ObjectNode> settings, Optional<String> revision) {}

    /**
     * A request to replace the text of an application's file. If {@code revision} is present, the request is rejected
     * unless the file still has that revision.
     */
    public record EditRequest(String text, Optional<String> revision) {}

    /**
     * The response to a request that added or changed an application.
     *
     * @param replaces the application's previous target and routes, if they have changed
     * @param localHttps see {@link Placement#localHttps}
     */
    public record Added(
            Optional<String> replaces, List<String> urls, boolean localHttps, List<String> notes, String definedIn) {}

    /** Whether clients can use an application; see {@link ApplicationChanges#examine}. */
    public record Checked(Placement.State state, List<String> findings) {}

    /** The response to a removal or an undo. */
    public record Done(String message, List<String> notes) {}

    private record UndoPreview(String message, List<LostProtection> lostProtection) {}

    private final ApplicationChanges changes;
    private final Optional<ApplicationDocuments> documents;
    private final Optional<LastChanges> history;

    private LocalApplicationResources(
            ApplicationChanges changes, Optional<ApplicationDocuments> documents, Optional<LastChanges> history) {
        this.history = history;
        this.changes = changes;
        this.documents = documents;
    }

    /** Only a load balancer has {@code documents} and a {@code history}. */
    static List<Resource> of(
            ApplicationChanges changes, Optional<ApplicationDocuments> documents, Optional<LastChanges> history) {
        var resources = new LocalApplicationResources(changes, documents, history);
        List<Resource> all = new ArrayList<>(List.of(
                new Resource("GET", "/api/v1/address-scope", Access.OPERATE, resources::scope),
                new Resource("GET", PATH, Access.READ, request -> resources.list()),
                new Resource("POST", PATH, Access.OPERATE, resources::add),
                new Resource("GET", PATH + "/{name}", Access.OPERATE, resources::show),
                new Resource("GET", PATH + "/{name}/check", Access.OPERATE, resources::check),
                new Resource("PUT", PATH + "/{name}", Access.OPERATE, resources::edit),
                new Resource("DELETE", PATH + "/{name}", Access.OPERATE, resources::remove)));
        history.ifPresent(known -> all.add(
                new Resource("POST", undoPath("{id}"), Access.OPERATE, request -> resources.undo(request, known))));
        return all;
    }

    /** Tells the console whether a target belongs in an application of this machine, instead of a shared document. */
    private Reply scope(AdminRequest request) {
        boolean local = request.query().getOrDefault("address", List.of()).stream()
                .flatMap(address -> ApplicationTarget.host(address).stream())
                .anyMatch(changes.hosts()::isLocal);
        return Reply.jsonLine(200, Json.object().put("local", local));
    }

    private Reply list() {
        List<Listed> all = new ArrayList<>();
        changes.defined().forEach((name, defined) -> {
            List<String> targets = defined.endpoints().stream()
                    .map(LocalApplicationResources::target)
                    .filter(target -> !target.isEmpty())
                    .toList();
            ApplicationFlag first = ApplicationFlag.of(defined.endpoints().get(0));
            all.add(new Listed(
                    name,
                    first.text(),
                    first.routes(),
                    targets,
                    defined.origin().toString(),
                    defined.editable()));
        });
        return Reply.jsonLine(200, new Listing(all));
    }

    private static String target(Application endpoint) {
        boolean inContainer = endpoint.hasPort() && (endpoint.namesContainer() || endpoint.isContainer());
        return ApplicationFlag.of(endpoint).target() + (inContainer ? ":" + endpoint.applicationPort() : "");
    }

    /**
     * Returns an application's file. Requires the same permissions as a change, because the file may contain password
     * hashes.
     */
    private Reply show(AdminRequest request) throws RequestRefusedException {
        String name = request.variable("name");
        return answer(request, () -> {
            Stored stored = document(name);
            if (stored != null) {
                return Reply.json(
                        200,
                        new Definition(
                                name,
                                stored.key().toString(),
                                DocumentEditor.yaml(stored.content()),
                                Optional.of(stored.content()),
                                stored.revision(),
                                List.of()));
            }
            ApplicationFile file =
                    changes.fileToEdit(name, request.caller().isAtSocket()).orElse(null);
            if (file == null) {
                return UNKNOWN;
            }
            return Reply.json(
                    200,
                    new Definition(
                            name,
                            file.path().toString(),
                            file.text(),
                            file.keys(name),
                            file.revision(),
                            file.errors().stream().map(Problem::toString).toList()));
        });
    }

    private Reply check(AdminRequest request) throws RequestRefusedException {
        String name = request.variable("name");
        return answer(request, () -> {
            if (document(name) == null && !changes.defined().containsKey(name)) {
                return UNKNOWN;
            }
            Placement result = changes.examine(name);
            return Reply.json(200, new Checked(result.state(), result.notes()));
        });
    }

    private Reply add(AdminRequest request) throws RequestRefusedException {
        return answer(request, () -> {
            AddRequest wanted = body(request, AddRequest.class, "{\"application\": \"NAME=PORT,DOMAIN\"}");
            ApplicationFlag flag = ApplicationFlag.parseChange(wanted.application());
            return recorded(request, ApplicationVersion.nameIn(flag.name()), () -> add(request, flag, wanted));
        });
    }

    private Reply add(AdminRequest request, ApplicationFlag flag, AddRequest wanted)
            throws ApplicationChanges.RefusedException {
        ObjectNode settings = wanted.settings().orElseGet(Json::object);
        Consent consent = Consent.of(request.parameter(Consent.PARAMETER), settings);
        Stored stored = document(ApplicationVersion.nameIn(flag.name()));
        return stored == null
                ? save(request, changes.plan(flag, settings, consent), wanted.revision())
                : save(
                        request,
                        stored,
                        () -> ApplicationFile.changedKeys(stored.content(), flag, settings),
                        !flag.target().isEmpty(),
                        consent,
                        wanted.revision());
    }

    private Reply edit(AdminRequest request) throws RequestRefusedException {
        String name = request.variable("name");
        return answer(request, () -> recorded(request, name, () -> edit(request, name)));
    }

    private Reply edit(AdminRequest request, String name)
            throws ApplicationChanges.RefusedException, RequestRefusedException {
        EditRequest wanted = body(request, EditRequest.class, "{\"text\": \"port: 3000\"}");
        Consent consent = Consent.of(request.parameter(Consent.PARAMETER), Json.object());
        Stored stored = document(name);
        if (stored != null) {
            return save(
                    request,
                    stored,
                    () -> SharedConfigReader.parseYaml(stored.key().kind(), name, wanted.text()),
                    false,
                    consent,
                    wanted.revision());
        }
        ApplicationFile file =
                changes.fileToEdit(name, request.caller().isAtSocket()).orElse(null);
        return file == null
                ? UNKNOWN
                : save(request, changes.plan(name, file, wanted.text()).with(consent), wanted.revision());
    }

    private <T> T body(AdminRequest request, Class<T> type, String example) throws RequestRefusedException {
        try {
            return Json.read(Json.parse(request.text()), type);
        } catch (JsonProcessingException e) {
            throw new RequestRefusedException(400, "the body is not JSON; send " + example);
        }
    }

    private Reply save(AdminRequest request, ApplicationChanges.Change change, Optional<String> revision)
            throws ApplicationChanges.RefusedException {
        if (change.namesPathOrUnit() && !request.caller().isAtSocket()) {
            return Reply.text(
                    403,
                    "a directory, list file, socket or unit can be set only on the machine itself; run 'scrimp add'"
                            + " or 'scrimp edit' there, " + Installation.CURRENT.withAccess());
        }
        if (revision.filter(seen -> !seen.equals(change.before().revision())).isPresent()) {
            return outdated(change.before().path().toString());
        }
        changes.check(change);
        if (request.isDryRun()) {
            return validated();
        }
        return saved(request, change, changes.apply(change));
    }

    private static Reply saved(AdminRequest request, ApplicationChanges.Change change, Placement served) {
        String path = change.after().path().toString();
        log.info("{} saved the application {} in {}", request.caller().name(), change.name(), path);
        return Reply.json(200, new Added(change.replaces(), served.urls(), served.localHttps(), served.notes(), path));
    }

    private Reply save(
            AdminRequest request,
            Stored before,
            Supplier<ObjectNode> changed,
            boolean setsTarget,
            Consent consent,
            Optional<String> revision)
            throws ApplicationChanges.RefusedException {
        String place = before.key().toString();
        if (revision.filter(seen -> !seen.equals(before.revision())).isPresent()) {
            return outdated(place);
        }
        ObjectNode content = changed.get();
        Optional<ApplicationChanges.Change> move = documents.orElseThrow().plan(before, content, setsTarget, consent);
        if (request.isDryRun()) {
            return validated();
        }
        if (move.isPresent()) {
            return saved(request, move.get(), documents.orElseThrow().move(before, move.get(), authorOf(request)));
        }
        Placement served = documents.orElseThrow().apply(before, content, authorOf(request), consent);
        return Reply.json(200, new Added(Optional.empty(), served.urls(), served.localHttps(), served.notes(), place));
    }

    /** Returns an application's shared document, which takes precedence over a file, or null if there is none. */
    private @Nullable Stored document(String name) {
        return documents.flatMap(shared -> shared.find(name)).orElse(null);
    }

    private static Reply outdated(String place) {
        return Reply.text(
                412, place + " was changed by someone else in the meantime, so your change was not saved; start again");
    }

    private Reply validated() {
        return Reply.jsonLine(200, Json.object().put("message", VALID));
    }

    @FunctionalInterface
    private interface Action {
        Reply run() throws ApplicationChanges.RefusedException, RequestRefusedException;
    }

    /** Runs an action under a lock, so that no other change can occur between checking a change and applying it. */
    private synchronized Reply answer(AdminRequest request, Action action) throws RequestRefusedException {
        return request.caller().ownsProcess() ? run(action) : FORBIDDEN;
    }

    private static Reply run(Action action) throws RequestRefusedException {
        try {
            return action.run();
        } catch (IllegalArgumentException e) {
            return Reply.text(422, String.valueOf(e.getMessage()));
        } catch (ApplicationChanges.RefusedException e) {
            return Reply.text(409, String.valueOf(e.getMessage()));
        }
    }

    /**
     * Runs an action that may change an application. Whatever it has changed, even if it then failed, gets an event and
     * can be undone. The events for documents come from the store, because every load balancer sees those.
     */
    private Reply recorded(AdminRequest request, String name, Action action) throws RequestRefusedException {
        if (request.isDryRun()) {
            return run(action);
        }
        Optional<ApplicationFile> fileBefore = changes.savedFile(name);
        Optional<LastChanges.Revisions> documentsBefore = history.map(known -> known.revisionsOf(name));
        Reply reply = run(action);
        Optional<ApplicationChanges.Change> file = changes.since(name, fileBefore);
        Optional<String> id =
                documentsBefore.flatMap(before -> history.orElseThrow().remember(before, file));
        String comment = UntrustedText.printable(authorOf(request).comment());
        for (Change change : file.map(LocalApplicationResources::describe).orElse(List.of())) {
            Change explained = comment.isEmpty() ? change : change.withDetail(comment);
            reply = reply.withChange(change.subject().equals(name) ? explained.withRevision(id.orElse("")) : change);
        }
        return id.isPresent() ? reply.with("Link", "<" + undoPath(id.get()) + ">; rel=\"undo\"") : reply;
    }

    private static Author authorOf(AdminRequest request) {
        return new Author(
                request.caller().author(), request.parameter("comment").orElse(""));
    }

    /** Describes the change of a file for the named application, and for each other one that it affects. */
    private static List<Change> describe(ApplicationChanges.Change file) {
        return file.names().stream()
                .filter(name -> name.equals(file.name())
                        || !Application.haveSameContent(
                                file.before().endpoints(name), file.after().endpoints(name)))
                .map(name -> describe(name, file.before(), file.after()))
                .toList();
    }

    private static Change describe(String name, ApplicationFile before, ApplicationFile after) {
        Function<String, Change> change = action -> Change.ofApplication(Change.Kind.CONFIGURATION, name, action);
        JsonNode keys = after.keys(name).orElse(null);
        if (keys == null) {
            return change.apply("removed");
        }
        if (!before.errors().isEmpty()) {
            return change.apply("corrected");
        }
        return before.keys(name)
                .map(former -> change.apply("changed").withDetail(ChangeSummary.between(former, keys)))
                .orElseGet(() -> change.apply("added").withDetail(ChangeSummary.ofNew(keys)));
    }

    /** Returns the path of the call that undoes the change with the given ID. */
    public static String undoPath(String id) {
        return "/api/v1/local-changes/" + id + "/undo";
    }

    private Reply undo(AdminRequest request, LastChanges known) throws RequestRefusedException {
        String id = request.variable("id");
        return answer(request, () -> {
            if (request.isDryRun()) {
                return Reply.jsonLine(200, new UndoPreview(VALID, known.check(id)));
            }
            String name = known.applicationOf(id);
            return recorded(request, name, () -> {
                List<String> notes = known.undo(id, authorOf(request));
                log.info("{} has undone the last change to {}", request.caller().name(), name);
                return Reply.jsonLine(200, new Done("undone", notes));
            });
        });
    }

    private Reply remove(AdminRequest request) throws RequestRefusedException {
        String name = request.variable("name");
        return answer(request, () -> recorded(request, name, () -> remove(request, name)));
    }

    private Reply remove(AdminRequest request, String name) throws ApplicationChanges.RefusedException {
        if (request.isDryRun()) {
            return Reply.text(400, "nothing was changed; a removal does not support dry-run");
        }
        Stored stored = document(name);
        Optional<List<String>> notes = stored == null
                ? changes.remove(name)
                : Optional.of(documents.orElseThrow().remove(stored, authorOf(request)));
        if (notes.isEmpty()) {
            return UNKNOWN;
        }
        log.info("{} has removed {}", request.caller().name(), QuotedText.line(name));
        return Reply.jsonLine(200, new Done("removed", notes.get()));
    }
}
