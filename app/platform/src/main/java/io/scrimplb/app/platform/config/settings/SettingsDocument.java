package io.scrimplb.app.platform.config.settings;

import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.schema.ProblemList;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * An operator's settings for one application or for all applications.
 *
 * @param layer the settings, which conform to {@link SettingsSchema#DEFAULTS}
 * @param removedFilters the names of the inherited filters to remove
 * @param replaced the inherited {@link EverydayAccess#KEYS} that give way to those of this document, if it has any
 * @param replacedHashes for each replaced key, its {@link CopiedEntries}, if they are known
 * @param complete false if this version of Scrimp cannot parse one of the filters. That filter might restrict access,
 *     so the affected applications must not be served
 */
public record SettingsDocument(
        SettingsLayer layer,
        List<String> removedFilters,
        List<String> replaced,
        Map<String, String> replacedHashes,
        boolean complete) {
    public static final SettingsDocument NONE =
            new SettingsDocument(SettingsLayer.NONE, List.of(), List.of(), Map.of(), true);

    /**
     * Returns {@code lower} overridden by this document. Most of this document's filters are appended. Its {@code
     * respond} and {@code rewrite} filters go in front instead, because the first match wins.
     */
    SettingsLayer over(SettingsLayer lower) {
        SettingsLayer first = layer.withFilters(filter -> FilterSchema.KINDS.stream()
                .anyMatch(kind ->
                        kind.role() == FilterKind.Role.FINAL && kind.key().matches(filter.kind())));
        SettingsLayer inherited = withoutRemoved(lower);
        SettingsLayer own = withPasswordOptionsOf(inherited);
        return own.over(withReplacements(inherited, own).over(first));
    }

    /** Returns this document's layer. A list of users keeps the options of the list that it replaces, such as the realm. */
    private SettingsLayer withPasswordOptionsOf(SettingsLayer lower) {
        return lower.entries().stream()
                .flatMap(List::stream)
                .filter(filter -> isReplaced(filter) && hasUsers(filter))
                .findFirst()
                .map(old -> new SettingsLayer(
                        layer.values(),
                        layer.entries().stream()
                                .map(entry -> withOptionsOf(old, entry))
                                .toList()))
                .orElse(layer);
    }

    private static List<SettingsLayer.Filter> withOptionsOf(
            SettingsLayer.Filter old, List<SettingsLayer.Filter> entry) {
        return entry.stream()
                .map(filter -> hasUsers(filter) ? AuthSchema.merged(old, filter) : filter)
                .toList();
    }

    private static boolean hasUsers(SettingsLayer.Filter filter) {
        return EverydayAccess.keyOf(filter).equals("password");
    }

    /** A replacement takes the same position, so that a password still comes before a redirect, for example. */
    private SettingsLayer withReplacements(SettingsLayer lower, SettingsLayer own) {
        if (replaced.isEmpty()) {
            return lower;
        }
        Set<List<SettingsLayer.Filter>> placed = new HashSet<>();
        List<List<SettingsLayer.Filter>> entries = new ArrayList<>();
        for (SettingsLayer.Filter filter :
                lower.entries().stream().flatMap(List::stream).toList()) {
            if (isReplaced(filter)) {
                own.withFilters(other -> other.kind().equals(filter.kind())).entries().stream()
                        .filter(placed::add)
                        .forEach(entries::add);
            } else {
                entries.add(List.of(filter));
            }
        }
        return new SettingsLayer(lower.values(), entries);
    }

    boolean isReplaced(SettingsLayer.Filter inherited) {
        return !replaced.isEmpty() && replaced.contains(EverydayAccess.keyOf(inherited));
    }

    /**
     * Returns this document as it applies to a definition, which its {@link CopiedEntries} follow. It replaces nothing if no password, login or allow list would
     * remain, because it would then also cancel a password that the definition gets later. Nor does it if a path would
     * lose protection: the document's {@link ProtectedPaths} limit only its own keys.
     */
    SettingsDocument applyingTo(SettingsLayer definition) {
        if (replaced.isEmpty()) {
            return this;
        }
        SettingsLayer followed = CopiedEntries.follow(this, definition);
        List<SettingsLayer.Filter> remaining = new ArrayList<>(EverydayAccess.filtersWithKey(followed));
        remaining.addAll(EverydayAccess.filtersWithKey(definition.withFilters(filter -> !isReplaced(filter))));
        boolean leavesProtection = !remaining.isEmpty()
                && EverydayAccess.filtersWithKey(definition).stream()
                        .filter(this::isReplaced)
                        .allMatch(old -> hasSuccessor(old, remaining));
        return leavesProtection
                ? new SettingsDocument(followed, removedFilters, replaced, replacedHashes, complete)
                : new SettingsDocument(layer, removedFilters, List.of(), Map.of(), complete);
    }

    /** Returns whether the paths of a replaced filter stay protected, by its own kind of filter if one remains. */
    private static boolean hasSuccessor(SettingsLayer.Filter old, List<SettingsLayer.Filter> remaining) {
        List<SettingsLayer.Filter> ofKind = remaining.stream()
                .filter(filter -> filter.kind().equals(old.kind()))
                .toList();
        return (ofKind.isEmpty() ? remaining : ofKind)
                .stream().anyMatch(filter -> ProtectedPaths.cover(ProtectedPaths.of(filter), ProtectedPaths.of(old)));
    }

    /** Returns {@code lower} without the filters that this document removes. */
    SettingsLayer withoutRemoved(SettingsLayer lower) {
        return removedFilters.isEmpty() ? lower : lower.withFilters(filter -> !removedFilters.contains(filter.kind()));
    }

    /** Returns whether this document has any filters, including filters that cannot be parsed. */
    public boolean hasFilters() {
        return !complete || !layer.entries().isEmpty();
    }

    public boolean isEmpty() {
        return complete && layer.isEmpty() && removedFilters.isEmpty() && replaced.isEmpty();
    }

    /**
     * Returns whether any of these settings works only for an HTTP application.
     *
     * @param named whether the proxy knows the host name even without HTTP, as it does with TLS passthrough. If so, a
     *     filter that tests the host name does not need HTTP
     */
    public boolean needsHttp(boolean named) {
        boolean forHttp = SettingsSchema.read(layer.written(), new ProblemList()).need(SettingsSchema.FILTERS).stream()
                .anyMatch(entry -> FilterSchema.HTTP_KINDS.stream().anyMatch(entry::has)
                        || !ConditionSchema.beyondConnections(entry, named).isEmpty());
        return forHttp
                || SettingsSchema.names(Setting.Trait.NEEDS_HTTP).stream().anyMatch(layer.values()::containsKey);
    }

    /**
     * Returns the names of the settings that need connections and so cannot work with UDP. Check for HTTP-only settings
     * separately, with {@code needsHttp}.
     */
    public List<String> notForUdp() {
        return SettingsSchema.names(Setting.Trait.NEEDS_CONNECTIONS).stream()
                .filter(layer.values()::containsKey)
                .toList();
    }
}
