package io.scrimplb.app.core.config;

import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.SchemaReader;
import io.scrimplb.app.model.schema.ValueOrigin;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import java.util.List;

/**
 * Settings of one application or of all, as an operator wrote them.
 *
 * @param written valid values of {@link SettingsSchema#DEFAULTS}
 * @param removedFilters names of the filters that it removes from the settings below it
 * @param complete false if filters were written that this version cannot read. Applications must not be served without them, since they
 *     may protect them
 */
public record SettingsDocument(Mapping written, List<String> removedFilters, boolean complete) {
    public static final SettingsDocument NONE =
            new SettingsDocument(Mapping.empty(ValueOrigin.DEFAULT), List.of(), true);

    /** Lays it over other settings. Its filters come last, except those of which the first one counts. */
    Mapping over(Mapping lower) {
        Mapping first = SettingsLayers.withFilters(
                written, kind -> RespondSchema.RESPOND.matches(kind) || RespondSchema.REWRITE.matches(kind));
        Mapping kept = SettingsLayers.withoutFilters(lower, removedFilters);
        return SettingsLayers.merge(written, SettingsLayers.merge(kept, first));
    }

    /** Whether it has filters, readable or not. */
    public boolean hasFilters() {
        return !complete || written.entries().containsKey(SettingsSchema.FILTERS.name());
    }

    boolean isEmpty() {
        return complete && written.entries().isEmpty() && removedFilters.isEmpty();
    }

    /**
     * Whether an application that does not speak HTTP cannot have them.
     *
     * @param named whether its clients name a host, as with TLS
     */
    public boolean needsHttp(boolean named) {
        boolean forHttp = new SchemaReader(new ProblemList(), (key, siblings) -> key.type())
                        .read(new ObjectType(true, SettingsSchema.MERGED), written, "")
                        .flatMap(values -> values.find(SettingsSchema.FILTERS))
                        .orElse(List.of())
                        .stream()
                        .anyMatch(entry -> FilterSchema.HTTP_KINDS.stream().anyMatch(entry::has)
                                || !ConditionSchema.beyondConnections(entry, named)
                                        .isEmpty());
        return forHttp
                || SettingsSchema.names(Setting.Trait.NEEDS_HTTP).stream()
                        .anyMatch(name -> !name.equals(SettingsSchema.FILTERS.name())
                                && written.entries().containsKey(name));
    }

    /** The names of the keys that an application with the protocol udp cannot have, beside those that need HTTP. */
    public List<String> notForUdp() {
        return SettingsSchema.names(Setting.Trait.NEEDS_CONNECTIONS).stream()
                .filter(written.entries()::containsKey)
                .toList();
    }
}
