package io.scrimplb.app.routing.planner;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.scrimplb.app.model.application.Coverage;
import io.scrimplb.app.model.application.Restriction;
import io.scrimplb.io.Sha256;
import java.util.List;
import java.util.Optional;

/**
 * What a {@link Guard} asks of its route, in a form that another machine can take. It has no times and no hashes of
 * filters, so any filter of the right kind satisfies it, and changing a password does not change it.
 *
 * @param application the name under which the route was served
 
 */
public record PortableGuard(
        String application,
        
        @JsonProperty(required = true) List<Demand> protection,
        @JsonInclude(NON_DEFAULT) boolean sharesServer,
        @JsonInclude(NON_EMPTY) List<Guard.Heir> heirs) {



    /**
     * One kind of filter that the route needs; see {@link Protection}.
     *
     * @param layer empty for the application's definition
     * @param only empty for all requests
     * @param onlyHere whether the application does not need the filter on its other routes
     */
    public record Demand(
            Restriction.Kind kind,
            String summary,
            Optional<Restriction.Layer> layer,
            Optional<Coverage> only, @JsonInclude(NON_DEFAULT) boolean onlyHere,
            @JsonInclude(NON_DEFAULT) boolean limited,
            @JsonInclude(NON_DEFAULT) boolean despitePublic) {

        static Demand of(Protection entry, boolean onlyHere) {
            return new Demand(
                    entry.kind(),
                    entry.restriction().summary(),
                    Optional.of(entry.layer()).filter(layer -> layer != Restriction.Layer.DEFINITION),
                    Optional.of(entry.coverage()).filter(coverage -> !coverage.equals(Coverage.ALL)),
                    onlyHere, entry.limited(),
                    entry.despitePublic());
        }

        /** The entry is older than any definition, so a filter replaces it. With the time 0, it is never carried. */
        Protection toEntry(String application) {
            long millis = onlyHere ? 0 : 1;
            Coverage coverage = only.orElse(Coverage.ALL);
            var restriction = new Restriction(
                    layer.orElse(Restriction.Layer.DEFINITION),
                    kind,
                    Sha256.hex(kind + " " + coverage),
                    coverage,
                    Restriction.asSummary(summary));
            return new Protection(restriction, application, millis, millis, 0, "", limited, despitePublic, false);
        }
    }
}
