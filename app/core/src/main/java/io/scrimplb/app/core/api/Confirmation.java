package io.scrimplb.app.core.api;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.admin.AdminRequest;
import io.scrimplb.app.core.admin.Reply;
import io.scrimplb.app.model.application.Effects;
import java.util.Optional;

/** The parameters {@code dry-run} and {@code confirm}, and the effects in an answer. They are the same for every change. */
public final class Confirmation {
    /** In the line of a refusal. A dry run names all. */
    private static final int MAX_NAMED = 3;

    private Confirmation() {}

    /** Who writes {@code dry-run=1} wants no change either. */
    public static boolean isDryRun(AdminRequest request) {
        return !request.parameter("dry-run").orElse("false").equals("false");
    }

    static boolean isGiven(AdminRequest request) {
        return request.parameter("confirm").filter("true"::equals).isPresent();
    }

    /** The answer to a change that needs a confirmation and has none; empty if it may go on. */
    public static Optional<Reply> refusal(AdminRequest request, Effects effects) {
        return effects.needsConfirmation() && !isGiven(request)
                ? Optional.of(Reply.text(
                        409,
                        String.join("; ", Effects.limited(effects.takesAway(), MAX_NAMED))
                                + "; nothing was changed: add ?confirm=true if you want that"))
                : Optional.empty();
    }

    public static void write(Effects effects, ObjectNode json) {
        effects.lines().forEach(json.putArray("effects")::add);
        effects.takesAway().forEach(json.putArray("takes-away")::add);
        if (effects.needsConfirmation()) {
            json.put("needs-confirmation", true);
        }
    }

    /** The answer to a dry run, without what only one resource says. */
    public static ObjectNode preview(Effects effects) {
        ObjectNode json = JsonNodeFactory.instance.objectNode().put("message", "valid; nothing was changed");
        write(effects, json);
        return json;
    }
}
