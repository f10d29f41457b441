package io.scrimplb.app.agent.api;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.agent.announce.ApplicationChanges;
import io.scrimplb.app.core.admin.Access;
import io.scrimplb.app.core.admin.AdminRequest;
import io.scrimplb.app.core.admin.Reply;
import io.scrimplb.app.core.admin.Resource;
import io.scrimplb.app.core.api.Confirmation;
import io.scrimplb.app.core.config.ApplicationFlag;
import io.scrimplb.app.model.application.Effects;
import io.scrimplb.membership.Placement;
import io.scrimplb.seed.io.JsonTrees;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code /api/v1/local-applications}: adds and removes applications of the machine on which the process runs. Whoever may do so can publish
 * any of its ports, so a token of the cluster is not enough. Thread-safe.
 */
public final class LocalApplicationResources {
    public static final String PATH = "/api/v1/local-applications";

    private static final Logger log = LoggerFactory.getLogger(LocalApplicationResources.class);
    private static final Reply FORBIDDEN = Reply.text(
            403,
            "only the user of this process and root may add and remove its applications; run the command on its machine as one of them, log in with the link of 'scrimp console', or send the admin-token");

    /** @param replaces the earlier definition of the application, if it was different */
    public record Added(
            Optional<String> replaces,
            @JsonUnwrapped Confirmation.Report effects,
            List<String> urls,
            List<String> notes) {}

    /** @param letIn whether the application stays, and only its endpoints that were left out are let in */
    public record Removed(
            String message, boolean letIn, @JsonUnwrapped Confirmation.Report effects, List<String> notes) {}

    private final ApplicationChanges changes;
    private final JsonTrees json = new JsonTrees();

    private LocalApplicationResources(ApplicationChanges changes) {
        this.changes = changes;
    }

    static List<Resource> of(ApplicationChanges changes) {
        var resources = new LocalApplicationResources(changes);
        return List.of(
                new Resource("GET", PATH, Access.READ, request -> resources.list()),
                new Resource("POST", PATH, Access.OPERATE, resources::add),
                new Resource("DELETE", PATH + "/{name}", Access.OPERATE, resources::remove));
    }

    private Reply list() {
        ObjectNode answer = json.createObjectNode();
        ArrayNode all = answer.putArray("applications");
        changes.added()
                .forEach((name, flag) -> all.addObject().put("name", name).put("application", flag.text()));
        return Reply.jsonLine(200, answer);
    }

    /** One change at a time, so that none comes between another one and its preview. */
    private synchronized Reply add(AdminRequest request) throws IOException {
        if (!request.caller().ownsProcess()) {
            return FORBIDDEN;
        }
        try {
            ApplicationFlag flag = ApplicationFlag.parse(
                    json.readTree(request.text()).path("application").asText());
            if (flag.toConfig().local().isPresent() && !request.caller().isAtSocket()) {
                return Reply.text(
                        403,
                        "a directory or socket can be added only on the machine itself; run scrimp add there, as the user of the process or with sudo");
            }
            Effects effects = changes.effectsOfAdding(flag);
            Optional<String> replaces = Optional.ofNullable(changes.added().get(flag.name()))
                    .filter(before -> !before.equals(flag))
                    .map(ApplicationFlag::text);
            Optional<Reply> unsaved = Confirmation.isDryRun(request)
                    ? Optional.of(Reply.jsonLine(200, Confirmation.preview(effects, replaces)))
                    : Confirmation.refusal(request, effects);
            if (unsaved.isPresent()) {
                return unsaved.get();
            }
            Placement served = changes.add(flag);
            log.info("{} has added the application {}", request.caller().name(), flag.text());
            return Reply.json(200, new Added(replaces, Confirmation.Report.of(effects), served.urls(), served.notes()));
        } catch (JsonProcessingException e) {
            return Reply.text(400, "the body is not JSON; send {\"application\": \"NAME=PORT,DOMAIN\"}");
        } catch (IllegalArgumentException e) {
            return Reply.text(422, String.valueOf(e.getMessage()));
        } catch (ApplicationChanges.RefusedException e) {
            return Reply.text(409, String.valueOf(e.getMessage()));
        }
    }

    private synchronized Reply remove(AdminRequest request) {
        if (!request.caller().ownsProcess()) {
            return FORBIDDEN;
        }
        String name = request.variable("name");
        try {
            ApplicationChanges.Removal removal = changes.previewRemoval(name).orElse(null);
            if (removal == null) {
                return Reply.text(404, "this process has no application of that name");
            }
            Effects effects = removal.effects();
            Optional<Reply> unsaved = Confirmation.isDryRun(request)
                    ? Optional.of(Reply.jsonLine(200, Confirmation.preview(effects, Optional.empty())))
                    : Confirmation.refusal(request, effects);
            if (unsaved.isPresent()) {
                return unsaved.get();
            }
            List<String> notes = changes.remove(name);
            String done = removal.letsIn() ? "let in the endpoints that were left out of" : "removed";
            log.info("{} has {} the application {}", request.caller().name(), done, name);
            String message = removal.letsIn() ? "let in" : "removed";
            return Reply.jsonLine(200, new Removed(message, removal.letsIn(), Confirmation.Report.of(effects), notes));
        } catch (ApplicationChanges.RefusedException e) {
            return Reply.text(409, String.valueOf(e.getMessage()));
        }
    }
}
