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

/** The parameters {@code dry-run} and {@code confirm}, and the effects in an answer. They are the same for every change. */
public final class Confirmation {
    /** In the line of a refusal. A dry run names all. */
    private static final int MAX_NAMED = 3;

    /**
     * The effects of a change, as a part of a response.
     *
     * @param effects all lines, including those of {@code takesAway}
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
     * @param replaces the definition of an application that the change would replace
     */
    public record Preview(String message, @JsonUnwrapped Report effects, Optional<String> replaces) {}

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
