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
 * @param left whether that application no longer asks for the route. It may have given up the protection since
 */
public record PortableGuard(
        String application,
        @JsonInclude(NON_DEFAULT) boolean left,
        @JsonProperty(required = true) List<Demand> protection,
        @JsonInclude(NON_DEFAULT) boolean sharesServer,
        @JsonInclude(NON_EMPTY) List<Guard.Heir> heirs) {

    /**
     * Returns entries that are older than any definition, so that a filter replaces them. At the time 0, they do not
     * follow their application to its other routes either.
     */
    List<Protection> entries() {
        return protection.stream()
                .map(demand -> demand.toEntry(application, left ? 0 : 1))
                .toList();
    }

    /**
     * One kind of filter that the route needs; see {@link Protection}.
     *
     * @param layer empty for the application's definition
     * @param only empty for all requests
     */
    public record Demand(
            Restriction.Kind kind,
            String summary,
            Optional<Restriction.Layer> layer,
            Optional<Coverage> only,
            @JsonInclude(NON_DEFAULT) boolean limited,
            @JsonInclude(NON_DEFAULT) boolean despitePublic) {

        static Demand of(Protection entry) {
            return new Demand(
                    entry.kind(),
                    entry.restriction().summary(),
                    Optional.of(entry.layer()).filter(layer -> layer != Restriction.Layer.DEFINITION),
                    Optional.of(entry.coverage()).filter(coverage -> !coverage.equals(Coverage.ALL)),
                    entry.limited(),
                    entry.despitePublic());
        }

        private Protection toEntry(String application, long millis) {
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
