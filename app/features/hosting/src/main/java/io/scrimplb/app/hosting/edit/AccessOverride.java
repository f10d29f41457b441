package io.scrimplb.app.hosting.edit;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.platform.config.settings.CopiedEntries;
import io.scrimplb.app.platform.config.settings.EverydayAccess;
import io.scrimplb.app.platform.config.settings.FilterSchema;
import io.scrimplb.app.platform.config.settings.ProtectedPaths;
import io.scrimplb.io.Json;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Changes who may use an application in its override. A changed key replaces that of the definition. The override's
 * paths apply only to its own keys, so it takes over those of the definition in order to protect further paths.
 */
final class AccessOverride {

    /** The keys that say who may use which paths. */
    static final List<String> KEYS = Stream.concat(EverydayAccess.KEYS.stream(), Stream.of(ProtectedPaths.NAME))
            .toList();

    private final ObjectNode defined;
    private final ObjectNode inForce;
    private final ObjectNode wanted;
    private final SortedSet<String> replaced;

    /** @param changes the keys that differ from those in force; null removes one */
    AccessOverride(EverydayAccess access, ObjectNode changes) {
        this.defined = access.defined();
        this.inForce = access.inForce();
        this.replaced = new TreeSet<>(access.replaced());
        this.wanted = inForce.deepCopy()
                .<ObjectNode>setAll(changes.deepCopy().retain(KEYS))
                .removeNulls();
    }

    /** @param restored the keys for which the definition's own value applies again, if they are removed */
    void applyTo(ObjectNode override, List<String> restored) throws RefusedException {
        boolean showsDefinition = EverydayAccess.haveSamePaths(defined, inForce);
        boolean keepsPaths = EverydayAccess.haveSamePaths(wanted, defined);
        boolean takesOver =
                showsDefinition && ProtectedPaths.cover(ProtectedPaths.in(wanted), ProtectedPaths.in(defined));
        for (String key : EverydayAccess.KEYS) {
            boolean hasTwoLists =
                    key.equals("password") && override.has(key) && defined.has(key) && !replaced.contains(key);
            boolean getsMorePaths = takesOver && !keepsPaths && !override.has(key);
            boolean returnsToDefinedPaths = keepsPaths && !showsDefinition && replaced.contains(key);
            if (isSame(key, inForce) && !(hasTwoLists && showsDefinition) && !getsMorePaths && !returnsToDefinedPaths) {
                continue;
            }
            boolean isRestored = restored.contains(key) && !wanted.has(key) && replaced.contains(key);
            override.remove(key);
            if (isRestored || (isSame(key, defined) && keepsPaths)) {
                replaced.remove(key);
                continue;
            }
            override.setAll(wanted.deepCopy().retain(key));
            if (takesOver && defined.has(key)) {
                replaced.add(key);
            }
            if (replaced.contains(key)) {
                // The list starts from the values in force, so the record of what it has copied is made anew.
                override.withObjectProperty(FilterSchema.REPLACED_HASHES.name()).put(key, CopiedEntries.RENEW);
            }
        }
        override.remove(List.of(ProtectedPaths.NAME, FilterSchema.REPLACE.name()));
        if (EverydayAccess.hasKey(override)) {
            override.setAll(wanted.deepCopy().retain(ProtectedPaths.NAME));
        } else if (wanted.has(ProtectedPaths.NAME) && !keepsPaths && !wanted.equals(inForce)) {
            throw new RefusedException(
                    "this protection is set in labels, a file or filters, and can be limited to fewer paths"
                            + " only there. Add public: true there too, or the other paths answer 503");
        }
        if (!replaced.isEmpty()) {
            replaced.forEach(override.putArray(FilterSchema.REPLACE.name())::add);
        }
    }

    private boolean isSame(String key, JsonNode other) {
        return inFullForm(key, wanted.path(key)).equals(inFullForm(key, other.path(key)));
    }

    /** A list with one element may be written without brackets, and a login as its name alone. */
    private static JsonNode inFullForm(String key, JsonNode value) {
        if (!value.isValueNode() && !value.isObject()) {
            return value;
        }
        if (value instanceof ObjectNode login) {
            ObjectNode full = Json.object();
            login.forEachEntry((name, part) -> full.set(name, inFullForm(name, part)));
            return full;
        }
        return key.equals("login")
                ? inFullForm(key, Json.object().set("name", value))
                : Json.object().arrayNode().add(value);
    }
}
