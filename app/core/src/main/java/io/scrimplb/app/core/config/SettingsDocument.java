package io.scrimplb.app.core.config;

import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.SchemaReader;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import java.util.List;

/**
 * An operator's settings for one application or for all applications.
 *
 * @param written the settings, which conform to {@link SettingsSchema#DEFAULTS}
 * @param removedFilters the names of the inherited filters to remove
 * @param complete false if this version of Scrimp cannot parse one of the filters. That filter might restrict access,
 *     so the affected applications must not be served
 */
public record SettingsDocument(Mapping written, List<String> removedFilters, boolean complete) {
    public static final SettingsDocument NONE =
            new SettingsDocument(Mapping.empty(ValueOrigin.DEFAULT), List.of(), true);

    /**
     * Returns {@code lower} overridden by this document. Most of this document's filters are appended. Its {@code
     * respond} and {@code rewrite} filters go in front instead, because the first match wins.
     */
    Mapping over(Mapping lower) {
        Mapping first = SettingsLayers.withFilters(
                written, kind -> RespondSchema.RESPOND.matches(kind) || RespondSchema.REWRITE.matches(kind));
        Mapping kept = SettingsLayers.withoutFilters(lower, removedFilters);
        return SettingsLayers.merge(written, SettingsLayers.merge(kept, first));
    }

    /** Returns whether this document has any filters, including filters that cannot be parsed. */
    public boolean hasFilters() {
        return !complete || written.entries().containsKey(SettingsSchema.FILTERS.name());
    }

    public boolean isEmpty() {
        return complete && written.entries().isEmpty() && removedFilters.isEmpty();
    }

    /**
     * Returns whether any of these settings works only for an HTTP application.
     *
     * @param named whether the proxy knows the host name even without HTTP, as it does with TLS passthrough. If so, a
     *     filter that tests the host name does not need HTTP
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

    /**
     * Returns the names of the settings that need connections and so cannot work with UDP. Check for HTTP-only settings
     * separately, with {@code needsHttp}.
     */
    public List<String> notForUdp() {
        return SettingsSchema.names(Setting.Trait.NEEDS_CONNECTIONS).stream()
                .filter(written.entries()::containsKey)
                .toList();
    }
}
