package io.scrimplb.app.routing.planner;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.scrimplb.app.model.application.Coverage;
import io.scrimplb.app.model.application.Restriction;
import java.util.List;
import java.util.Optional;

/**
 * What a {@link Guard} asks of its route, in a form that another machine can take. It has no times, so that saving a
 * file again does not change it.
 *
 * @param application the name under which the route was served
 */
public record PortableGuard(
        String application,
        @JsonProperty(required = true) List<Demand> protection,
        @JsonInclude(NON_DEFAULT) boolean sharesServer,
        @JsonInclude(NON_EMPTY) List<Guard.Heir> heirs) {
    /** The time of a restored entry. */
    static final long RESTORED_MILLIS = 1;

    /**
     * One filter that the route needs; see {@link Protection}.
     *
     * @param layer empty for the application's definition
     * @param only empty for all requests
     * @param onlyHere whether the application can do without the filter on its other routes
     */
    public record Demand(
            Restriction.Kind kind,
            String summary,
            String hash,
            Optional<Restriction.Layer> layer,
            Optional<Coverage> only,
            @JsonInclude(NON_DEFAULT) boolean onlyHere,
            @JsonInclude(NON_DEFAULT) boolean limited,
            @JsonInclude(NON_DEFAULT) boolean despitePublic) {

        static Demand of(Protection entry, boolean onlyHere) {
            return new Demand(
                    entry.kind(),
                    entry.restriction().summary(),
                    entry.hash(),
                    Optional.of(entry.layer()).filter(layer -> layer != Restriction.Layer.DEFINITION),
                    Optional.of(entry.coverage()).filter(coverage -> !coverage.equals(Coverage.ALL)),
                    onlyHere,
                    entry.limited(),
                    entry.despitePublic());
        }

        /**
         * All restored entries are equally old, and older than any definition. So a new filter can replace one, but they
         * cannot replace each other. An entry with the time 0 is never carried to another route.
         */
        Protection toEntry(String application) {
            var restriction = new Restriction(
                    layer.orElse(Restriction.Layer.DEFINITION),
                    kind,
                    hash,
                    only.orElse(Coverage.ALL),
                    Restriction.asSummary(summary));
            return new Protection(
                    restriction, application, 0, onlyHere ? 0 : RESTORED_MILLIS, 0, "", limited, despitePublic, false);
        }
    }
}
