package io.scrimplb.app.hosting.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.edit.Author;
import io.scrimplb.app.hosting.edit.ChangeSet;
import io.scrimplb.app.hosting.edit.ChangeSet.Scrutiny;
import io.scrimplb.app.hosting.edit.Editing;
import io.scrimplb.app.hosting.edit.Editor;
import io.scrimplb.app.hosting.edit.FileEdit;
import io.scrimplb.app.hosting.edit.Places;
import io.scrimplb.app.hosting.edit.RefusedException;
import io.scrimplb.app.hosting.edit.SavedApplication;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.Consent;
import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.RequestRefusedException;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.config.application.ApplicationFlag;
import io.scrimplb.app.platform.config.settings.EverydayAccess;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import io.scrimplb.app.platform.store.DocumentEdit;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Edit;
import io.scrimplb.app.platform.store.LostProtection;
import io.scrimplb.app.platform.store.StoreException;
import io.scrimplb.app.platform.store.Verdict;
import io.scrimplb.app.routing.planner.InheritedFilter;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Placement;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@code /api/v1/application-settings}, through which the console and the commands edit an application without
 * knowing where it is saved, and the undo of any edit. Thread-safe.
 */
public final class EditResources {

    public static final String PATH = "/api/v1/application-settings";

    private static final Logger log = LoggerFactory.getLogger(EditResources.class);

    /**
     * An application as it can be edited; see {@link SavedApplication}.
     *
     * @param kind the part of the reference that describes the keys of the text
     * @param hasSharedAccess whether the password, the login and the allow list in the settings are those in force
     */
    public record Settings(
            ObjectNode settings,
            String revision,
            boolean editable,
            Optional<String> fixed,
            String place,
            String kind,
            String text,
            Optional<EverydayAccess> access,
            boolean hasSharedAccess,
            List<InheritedFilter> inherited) {}

    /**
     * What a caller wants of an application; see {@link Places.Wanted}.
     *
     * @param target the part of {@link ApplicationFlag#parseChange} after the equals sign
     * @param revision that of the {@link Settings} which the caller has seen, or {@link Edit#NO_DOCUMENT} for a new application
     * @param otherMachine whether another machine is about to define the new application
     * @param verify whether the edit is taken back unless a document's application is served
     * @param takeOver whether a redirect may take routes from a running application
     * @param acmeEmail turns on automatic certificates too
     */
    public record Request(
            Optional<String> target,
            Optional<ObjectNode> settings,
            Optional<String> text,
            Optional<String> revision,
            List<String> restore,
            boolean otherMachine,
            boolean verify,
            boolean takeOver,
            Optional<String> acmeEmail) {}

    /**
     * The response to a request that added or changed an application.
     *
     * @param replaces the application's previous target and routes, if they have changed
     * @param urls empty if only shared settings have changed
     * @param localHttps see {@link Placement#localHttps}
     * @param shared whether a document was saved
     */
    public record Added(
            Optional<String> replaces,
            List<String> urls,
            boolean localHttps,
            List<String> notes,
            String definedIn,
            boolean shared) {}

    /** The response to a removal or an undo. */
    public record Done(String message, List<String> notes) {}

    private record Preview(String message, List<LostProtection> lostProtection, List<String> takeovers) {}

    @FunctionalInterface
    interface Action {
        Reply run(AdminRequest request) throws RefusedException, StoreException, RequestRefusedException;
    }

    private final Editing editing;
    private final Places places;
    private final Editor editor;

    EditResources(Editing editing) {
        this.editing = editing;
        this.places = editing.places();
        this.editor = editing.editor();
    }

    List<Resource> resources() {
        List<Resource> all = new ArrayList<>(List.of(
                resource("GET", PATH + "/{name}", this::show),
                resource("PATCH", PATH + "/{name}", this::change),
                resource("DELETE", PATH + "/{name}", this::remove)));
        if (editing.balancer().isPresent()) {
            all.add(resource("POST", PATH + "/{name}/share", this::share));
            all.add(resource("POST", undoPath("{id}"), this::undo));
        }
        return all;
    }

    /** Returns the path of the call that undoes the change with the given ID. */
    public static String undoPath(String id) {
        return "/api/v1/local-changes/" + id + "/undo";
    }

    /** A backend has only files, which a token of the cluster must not change. */
    private Resource resource(String method, String path, Action action) {
        return resource(method, path, editing.balancer().isEmpty(), action);
    }

    /** Returns a call that only an administrator of this process may make. */
    static Resource ofOwner(String method, String path, Action action) {
        return resource(method, path, true, action);
    }

    private static Resource resource(String method, String path, boolean needsOwner, Action action) {
        return new Resource(method, path, Access.OPERATE, request -> {
            try {
                return needsOwner && !request.caller().ownsProcess()
                        ? LocalApplicationResources.FORBIDDEN
                        : action.run(request);
            } catch (IllegalArgumentException e) {
                return Reply.text(422, String.valueOf(e.getMessage()));
            } catch (RefusedException | NoSuchElementException e) {
                return Reply.text(409, String.valueOf(e.getMessage()));
            } catch (StoreException e) {
                return Reply.text(statusOf(e), String.valueOf(e.getMessage()));
            }
        });
    }

    static int statusOf(StoreException failure) {
        return switch (failure.kind()) {
            case CHANGED -> 412;
            case INVALID -> 422;
            case LIMIT -> 409;
            case UNSAVED -> 500;
            case CLOSED, UNAVAILABLE -> 503;
            case UNKNOWN -> 504;
        };
    }

    private Reply show(AdminRequest request) {
        SavedApplication saved = places.find(request.variable("name"), request.caller());
        if (!places.exists(saved)) {
            return Reply.text(404, "there is no application with this name");
        }
        String kind = saved.file().isPresent()
                ? "local-applications"
                : DocumentKey.parse(saved.place()).kind();
        List<InheritedFilter> inherited = editing.balancer()
                .map(view -> view.registry().get().inheritedBy(saved.name()))
                .orElse(List.of());
        return Reply.json(
                200,
                new Settings(
                        saved.settings(),
                        saved.revision(),
                        saved.isEditable(),
                        saved.fixed(),
                        saved.place(),
                        kind,
                        saved.text(),
                        saved.access(),
                        saved.hasSharedAccess(),
                        inherited));
    }

    private Reply change(AdminRequest request) throws RefusedException, StoreException, RequestRefusedException {
        Request body = request.exactJson(Request.class);
        ObjectNode settings = body.settings().orElseGet(Json::object);
        // Whoever adds an application has not seen the protection that its name may still have.
        boolean isNew = body.revision().equals(Optional.of(Edit.NO_DOCUMENT));
        var wanted = new Places.Wanted(
                ApplicationFlag.parseChange(
                        request.variable("name") + "=" + body.target().orElse("")),
                settings,
                body.text(),
                body.restore(),
                body.otherMachine() ? Places.Home.OTHER_MACHINE : Places.Home.ANY,
                Consent.of(
                        request.parameter(Consent.PARAMETER),
                        isNew ? settings.deepCopy().retain(SettingsSchema.PUBLIC.name()) : settings),
                body.verify() ? Scrutiny.SERVED : body.takeOver() ? Scrutiny.SERVABLE : Scrutiny.FREE);
        return save(request, wanted, body.revision(), body.acmeEmail());
    }

    /** Holds a lock, so that requests without a revision do not find each other's changes in their way. */
    synchronized Reply save(
            AdminRequest request, Places.Wanted wanted, Optional<String> revision, Optional<String> acmeEmail)
            throws RefusedException, StoreException {
        SavedApplication saved =
                seen(request, ApplicationVersion.nameIn(wanted.flag().name()), revision);
        ChangeSet planned = places.plan(saved, wanted, request.caller());
        ChangeSet edit = acmeEmail
                .map(email -> places.withAutomaticCertificates(planned, email))
                .orElse(planned);
        if (edit.files().stream().anyMatch(FileEdit::namesPathOrUnit)
                && !request.caller().isAtSocket()) {
            return Reply.text(
                    403,
                    "a directory, list file, socket or unit can be set only on the machine itself; run 'scrimp add'"
                            + " or 'scrimp edit' there, " + Installation.CURRENT.withAccess());
        }
        String place = edit.file()
                .map(file -> file.after().path().toString())
                .or(() -> edit.documents().stream()
                        .filter(DocumentEdit::isDefinition)
                        .map(DocumentEdit::place)
                        .findFirst())
                .orElseGet(saved::place);
        return run(
                request,
                edit,
                "saved",
                outcome -> new Added(
                        edit.file().flatMap(FileEdit::replaces),
                        outcome.served().map(Placement::urls).orElse(List.of()),
                        outcome.served().filter(Placement::localHttps).isPresent(),
                        outcome.notes(),
                        place,
                        !edit.documents().isEmpty()));
    }

    private SavedApplication seen(AdminRequest request, String name, Optional<String> revision)
            throws RefusedException, StoreException {
        SavedApplication saved = places.find(name, request.caller());
        if (revision.equals(Optional.of(Edit.NO_DOCUMENT))) {
            if (places.exists(saved)) {
                throw new RefusedException(
                        "an application named " + name + " already exists; choose another name, or edit that one");
            }
        } else if (revision.filter(seen -> !seen.equals(saved.revision()) && !seen.equals(saved.revisionOfDefinition()))
                .isPresent()) {
            throw Editor.outdated(saved.place());
        }
        return saved;
    }

    /** @param answer makes the body of the response, unless this is a dry run */
    private Reply run(AdminRequest request, ChangeSet edit, String action, Function<Editor.Outcome, Object> answer)
            throws RefusedException, StoreException {
        if (request.isDryRun()) {
            Verdict verdict = editor.check(edit);
            return Reply.jsonLine(
                    200, new Preview("valid; nothing was changed", verdict.lostProtection(), verdict.takeovers()));
        }
        Editor.Outcome outcome = editor.apply(edit, Author.of(request));
        log.info("{} has {} {}", request.caller().name(), action, edit.places());
        return withRecordOf(outcome, Reply.jsonLine(200, answer.apply(outcome)));
    }

    /** Adds the events of an edit, and the link to its undo. */
    static Reply withRecordOf(Editor.Outcome outcome, Reply plain) {
        Reply reply = outcome.undo()
                .map(id -> plain.with("Link", "<" + undoPath(id) + ">; rel=\"undo\""))
                .orElse(plain);
        for (Change event : outcome.events()) {
            reply = reply.withChange(event);
        }
        return reply;
    }

    synchronized Reply remove(AdminRequest request) throws RefusedException, StoreException {
        if (request.isDryRun()) {
            return Reply.text(400, "nothing was changed; a removal does not support dry-run");
        }
        SavedApplication saved = places.find(request.variable("name"), request.caller());
        Optional<ChangeSet> edit = places.planRemoval(saved, request.caller());
        if (edit.isPresent()) {
            return run(
                    request,
                    edit.get(),
                    "removed an application from",
                    outcome -> new Done("removed", outcome.notes()));
        }
        if (!request.caller().ownsProcess()) {
            return LocalApplicationResources.FORBIDDEN;
        }
        return editor.forget(saved.name(), Author.of(request))
                .map(notes -> Reply.jsonLine(200, new Done("removed", notes)))
                .orElse(LocalApplicationResources.UNKNOWN);
    }

    private synchronized Reply share(AdminRequest request) throws RefusedException, StoreException {
        String name = request.variable("name");
        Optional<ChangeSet> edit = places.planSharing(places.find(name, request.caller()));
        if (edit.isEmpty()) {
            return Reply.jsonLine(200, new Done("the settings stay in the definition", List.of()));
        }
        Reply reply =
                run(request, edit.get(), "shared the settings in", outcome -> new Done("shared", outcome.notes()));
        if (!request.isDryRun()) {
            var unused = editor.apply(places.planEndOfSharing(places.find(name, request.caller())), Author.of(request));
        }
        return reply;
    }

    private synchronized Reply undo(AdminRequest request) throws RefusedException, StoreException {
        ChangeSet edit = editor.undoOf(request.variable("id"));
        return edit.files().isEmpty() || request.caller().ownsProcess()
                ? run(request, edit, "undone the last change to", outcome -> new Done("undone", outcome.notes()))
                : LocalApplicationResources.FORBIDDEN;
    }
}
