package io.scrimplb.app.hosting.api;

import static io.scrimplb.app.hosting.api.EditResources.ofOwner;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.edit.ChangeSet;
import io.scrimplb.app.hosting.edit.Editing;
import io.scrimplb.app.hosting.edit.Places;
import io.scrimplb.app.hosting.edit.RefusedException;
import io.scrimplb.app.hosting.edit.SavedApplication;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Consent;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.RequestRefusedException;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.config.application.ApplicationFlag;
import io.scrimplb.app.platform.config.application.ApplicationTarget;
import io.scrimplb.app.platform.store.StoreException;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Placement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Implements {@code /api/v1/local-applications}, which manages the applications on this machine. On a load
 * balancer, it also changes the existing applications of the shared configuration. Thread-safe.
 *
 * <p>Adding or changing an application can expose any local port to the internet. For that reason, a cluster-wide API
 * token is not enough. The caller must be authorized to administer this process.
 */
public final class LocalApplicationResources {
    public static final String PATH = "/api/v1/local-applications";

    static final Reply UNKNOWN = Reply.text(404, "this process has no application with that name");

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

    /** Whether clients can use an application; see {@link Inquiries#examine}. */
    public record Checked(Placement.State state, List<String> findings) {}

    private final Editing editing;
    private final EditResources edits;

    LocalApplicationResources(Editing editing, EditResources edits) {
        this.editing = editing;
        this.edits = edits;
    }

    List<Resource> resources() {
        return List.of(
                new Resource("GET", "/api/v1/address-scope", Access.OPERATE, this::scope),
                new Resource("GET", PATH, Access.READ, request -> list()),
                ofOwner("POST", PATH, this::add),
                ofOwner("GET", PATH + "/{name}", this::show),
                ofOwner("GET", PATH + "/{name}/check", this::check),
                ofOwner("PUT", PATH + "/{name}", this::edit),
                ofOwner("DELETE", PATH + "/{name}", edits::remove));
    }

    /** Tells whether a target belongs in an application of this machine, instead of a shared document. */
    private Reply scope(AdminRequest request) {
        boolean local = request.query().getOrDefault("address", List.of()).stream()
                .flatMap(address -> ApplicationTarget.host(address).stream())
                .anyMatch(editing.drafts().hosts()::isLocal);
        return Reply.jsonLine(200, Json.object().put("local", local));
    }

    private Reply list() {
        List<Listed> all = new ArrayList<>();
        editing.drafts().defined().forEach((name, defined) -> {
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
    private Reply show(AdminRequest request) throws RefusedException {
        SavedApplication saved = definition(request);
        if (!saved.isEditable()) {
            return UNKNOWN;
        }
        List<String> errors = saved.file().stream()
                .flatMap(file -> file.errors().stream())
                .map(Problem::toString)
                .toList();
        return Reply.json(
                200,
                new Definition(
                        saved.name(), saved.place(), saved.text(), saved.keys(), saved.revisionOfDefinition(), errors));
    }

    private SavedApplication definition(AdminRequest request) throws RefusedException {
        SavedApplication saved = editing.places().find(request.variable("name"), request.caller());
        if (saved.fixed().isPresent()) {
            throw new RefusedException(saved.fixed().get());
        }
        return saved;
    }

    private Reply check(AdminRequest request) throws RefusedException {
        String name = request.variable("name");
        if (!editing.drafts().defined().containsKey(name)
                && !editing.places().find(name, request.caller()).isEditable()) {
            return UNKNOWN;
        }
        Placement result = editing.inquiries().examine(name);
        return Reply.json(200, new Checked(result.state(), result.notes()));
    }

    private Reply add(AdminRequest request) throws RefusedException, StoreException, RequestRefusedException {
        AddRequest body = request.json(AddRequest.class);
        return save(
                request,
                ApplicationFlag.parseChange(body.application()),
                body.settings().orElseGet(Json::object),
                Optional.empty(),
                body.revision());
    }

    private Reply edit(AdminRequest request) throws RefusedException, StoreException, RequestRefusedException {
        EditRequest body = request.json(EditRequest.class);
        SavedApplication saved = definition(request);
        return saved.isEditable()
                ? save(
                        request,
                        ApplicationFlag.parseChange(saved.name()),
                        Json.object(),
                        Optional.of(body.text()),
                        body.revision())
                : UNKNOWN;
    }

    private Reply save(
            AdminRequest request,
            ApplicationFlag flag,
            ObjectNode settings,
            Optional<String> text,
            Optional<String> revision)
            throws RefusedException, StoreException {
        Consent consent = Consent.of(request.parameter(Consent.PARAMETER), settings);
        var wanted = new Places.Wanted(
                flag, settings, text, List.of(), Places.Home.DEFINITION, consent, ChangeSet.Scrutiny.SERVED);
        return edits.save(request, wanted, revision, Optional.empty());
    }
}
