package io.scrimplb.app.model.application;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Which protection an edit ends. An edit without consent that drops a filter closes the routes instead. */
public enum Consent {
    NONE,
    /** The filters that the edit removes. */
    REMOVED,
    /** Also the filters that the application had lost before. */
    LOST;

    /** The query parameter with which the console and the commands give their consent. */
    public static final String PARAMETER = "unprotect";

    /** The keys whose value {@code null} removes protection. */
    public static final List<String> KEYS = List.of("password", "login", "allow", SettingsLayer.FILTERS);

    private static final String PUBLIC = "public";

    /**
     * Returns the consent of a request.
     *
     * @param parameter the value of {@link #PARAMETER}
     * @param named the keys that the request sets or removes, as opposed to those that it merely repeats
     */
    public static Consent of(Optional<String> parameter, JsonNode named) {
        if (named.path(PUBLIC).asBoolean()) {
            return LOST;
        }
        boolean removes = parameter.equals(Optional.of("true"))
                || named.has("protected-paths")
                || KEYS.stream().anyMatch(key -> named.path(key).isNull());
        return removes ? REMOVED : NONE;
    }

    /** Returns what an edit of one layer of settings ends. A filter that it only replaces guards its routes until the new one does. */
    public Ending toEnding(SettingsLayer before, SettingsLayer after, long millis) {
        List<String> hashes = new ArrayList<>(this == NONE ? List.of() : before.accessHashes());
        hashes.removeAll(after.accessHashes());
        List<Restriction> added = new ArrayList<>(restrictionsIn(after));
        added.removeAll(restrictionsIn(before));
        restrictionsIn(before).stream()
                .filter(former -> added.stream().anyMatch(next -> next.covers(former, Route.EVERYWHERE)))
                .forEach(replaced -> hashes.remove(replaced.hash()));
        if (this == LOST || (this == REMOVED && isPublic(after) && !isPublic(before))) {
            hashes.add(Ending.LOST);
        }
        return new Ending(hashes, millis);
    }

    private static List<Restriction> restrictionsIn(SettingsLayer settings) {
        return Restriction.in(settings, List.of("/"), hash -> Restriction.Layer.DEFINITION);
    }

    private static boolean isPublic(SettingsLayer settings) {
        return settings.find(PUBLIC, Boolean.class).orElse(false);
    }
}
