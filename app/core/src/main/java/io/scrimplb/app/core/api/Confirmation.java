package io.scrimplb.app.core.api;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.admin.AdminRequest;
import io.scrimplb.app.core.admin.Reply;
import io.scrimplb.app.model.application.Effects;
import io.scrimplb.seed.io.JsonBinding;
import java.util.List;
import java.util.Optional;

/**
 * Handles the {@code dry-run} and {@code confirm} parameters and reports the effects of a change, uniformly for all
 * modifying requests.
 */
public final class Confirmation {
    /** Maximum number of effects listed when an unconfirmed change is rejected. A dry run lists all effects. */
    private static final int MAX_NAMED = 3;

    /**
     * The part of a response that tells the user what a change does.
     *
     * @param effects all consequences, one per line
     * @param takesAway the harmful consequences, which also appear in {@code effects}
     */
    public record Report(
            List<String> effects,
            List<String> takesAway,
            @JsonInclude(NON_DEFAULT) boolean needsConfirmation) {
        public static Report of(Effects effects) {
            return new Report(effects.lines(), effects.takesAway(), effects.needsConfirmation());
        }
    }

    /**
     * The response to a dry run.
     *
     * @param replaces the existing application definition that would be overwritten, if any
     */
    public record Preview(String message, @JsonUnwrapped Report effects, Optional<String> replaces) {}

    private Confirmation() {}

    /**
     * Returns whether the request is a dry run. Any value except {@code false} means yes, so that a request with {@code
     * dry-run=1} does not make a real change.
     */
    public static boolean isDryRun(AdminRequest request) {
        return !request.parameter("dry-run").orElse("false").equals("false");
    }

    static boolean isGiven(AdminRequest request) {
        return request.parameter("confirm").filter("true"::equals).isPresent();
    }

    /**
     * Returns the error response for a change that lacks a required confirmation, or empty if the change may proceed.
     */
    public static Optional<Reply> refusal(AdminRequest request, Effects effects) {
        return effects.needsConfirmation() && !isGiven(request)
                ? Optional.of(Reply.text(
                        409,
                        String.join("; ", Effects.limited(effects.takesAway(), MAX_NAMED))
                                + "; nothing was changed: add ?confirm=true to proceed"))
                : Optional.empty();
    }

    /** Adds the fields of a {@link Report} to a response. */
    public static void write(Effects effects, ObjectNode json) {
        json.setAll(JsonBinding.STANDARD.toTree(Report.of(effects)));
    }

    /** Creates the response to a dry run. */
    public static ObjectNode preview(Effects effects, Optional<String> replaces) {
        return JsonBinding.STANDARD.toTree(new Preview("valid; nothing was changed", Report.of(effects), replaces));
    }
}
