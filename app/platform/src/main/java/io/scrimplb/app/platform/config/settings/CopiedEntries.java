package io.scrimplb.app.platform.config.settings;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.application.SettingsLayer.Filter;
import io.scrimplb.app.model.schema.ConfigJson;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.io.Sha256;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The users, addresses, groups and networks that a definition had when an override replaced one of its keys. They tell
 * the operator's own changes from what the override merely copied, so that the copies can follow the definition:
 *
 * <ul>
 * <li>An entry that the definition has since removed or changed is removed or changed.
 * <li>An entry that it has since gained is added, unless the override kept nothing of that list.
 * <li>A path that it has since begun to protect is protected.
 * </ul>
 *
 * @param marks for each entry, a hash of its name and one of its value, joined by a dot
 */
public record CopiedEntries(NavigableSet<String> marks) {
    /** In place of a key's marks, says that its lists were edited starting from the values in force. */
    public static final String RENEW = "renew";

    /** In place of a key's marks, says that nothing was copied. */
    public static final String NONE = "none";

    /** Begins the mark of the definition's {@link ProtectedPaths}. */
    private static final String PATHS = "paths.";

    private static final int HASH_DIGITS = 10;

    /** Reads a value of {@code replaced-hashes}. */
    public static CopiedEntries parse(String text) {
        return new CopiedEntries(Stream.of(text.split(" "))
                .filter(mark -> mark.contains("."))
                .collect(Collectors.toCollection(TreeSet::new)));
    }

    private static CopiedEntries of(List<AccessList> lists) {
        NavigableSet<String> marks = new TreeSet<>();
        lists.forEach(list -> list.entries().forEach((name, value) -> marks.add(mark(list, name, value))));
        return new CopiedEntries(marks);
    }

    private static String mark(AccessList list, String name, String value) {
        return start(list, name) + Sha256.hex(value).substring(0, HASH_DIGITS);
    }

    private static String start(AccessList list, String name) {
        return list.kind().name().charAt(0) + Sha256.hex(name).substring(0, HASH_DIGITS) + ".";
    }

    /** Returns whether the definition had an entry with this name in a list of the same kind. */
    public boolean has(AccessList list, String name) {
        String start = start(list, name);
        String next = marks.ceiling(start);
        return next != null && next.startsWith(start);
    }

    /** Returns the layer of an override, in which the lists that it replaces have followed the definition. */
    static SettingsLayer follow(SettingsDocument override, SettingsLayer definition) {
        List<List<Filter>> entries = override.layer().entries().stream()
                .map(entry -> entry.stream()
                        .map(filter -> follow(filter, override.replacedHashes(), definition))
                        .toList())
                .toList();
        return new SettingsLayer(override.layer().values(), entries);
    }

    private static Filter follow(Filter own, Map<String, String> recorded, SettingsLayer definition) {
        String key = EverydayAccess.keyOf(own);
        String text = recorded.get(key);
        if (text == null) {
            return own;
        }
        JsonNode entry = ConfigJson.toJson(own.written());
        List<AccessList> defined = lists(definition, key);
        CopiedEntries copied = read(text, key, AccessList.in(entry), definition);
        for (AccessList list : AccessList.in(entry)) {
            list.setEntries(copied.follow(list, entriesOfKind(defined, list)));
        }
        copied.addNewLimits(entry, defined);
        filter(definition, key).ifPresent(present -> copied.addNewPaths((ObjectNode) entry, own, present));
        return entry.equals(ConfigJson.toJson(own.written())) ? own : withEntry(own, entry);
    }

    private Map<String, String> follow(AccessList own, Map<String, String> defined) {
        Map<String, String> result = new LinkedHashMap<>();
        own.entries().forEach((name, value) -> {
            String present = defined.get(name);
            if (!has(own, name)) {
                result.put(name, value);
            } else if (present != null) {
                boolean onlyOverrideChanged =
                        marks.contains(mark(own, name, present)) && !marks.contains(mark(own, name, value));
                result.put(name, onlyOverrideChanged ? value : present);
            }
        });
        if (own.entries().keySet().stream().anyMatch(name -> has(own, name))) {
            defined.forEach((name, value) -> {
                if (!has(own, name)) {
                    result.putIfAbsent(name, value);
                }
            });
        }
        return result;
    }

    /** If the definition protects other paths by now, the override protects them too, so that it still replaces it. */
    private void addNewPaths(ObjectNode entry, Filter own, Filter defined) {
        List<String> paths = ProtectedPaths.of(defined);
        boolean haveChanged =
                marks.stream().anyMatch(mark -> mark.startsWith(PATHS)) && !marks.contains(markOfPaths(defined));
        if (!haveChanged || ProtectedPaths.cover(ProtectedPaths.of(own), paths)) {
            return;
        }
        if (paths.isEmpty()) {
            entry.remove(ConditionSchema.WHEN.name());
        } else {
            ArrayNode all = entry.putObject(ConditionSchema.WHEN.name()).putArray(ProtectedPaths.NAME);
            Stream.concat(ProtectedPaths.of(own).stream(), paths.stream())
                    .distinct()
                    .forEach(all::add);
        }
    }

    /** A login without {@code emails} or {@code groups} admits more users, so it gets a list that the definition gains. */
    private void addNewLimits(JsonNode entry, List<AccessList> defined) {
        for (AccessList list : defined) {
            if (entry.get(AuthSchema.AUTH.name()) instanceof ObjectNode login
                    && login.has(AuthSchema.LOGIN.name())
                    && list.entries().keySet().stream().noneMatch(name -> has(list, name))) {
                login.putIfAbsent(list.key(), list.owner().get(list.key()));
            }
        }
    }

    /**
     * Reads a key's record. State format 2 has only one hash of the whole filter, which is converted as soon as it
     * matches. If the definition has changed before that, there is another way: a command appends to the list that it
     * has copied, so the copy is the beginning of the list that has this hash.
     */
    private static CopiedEntries read(String text, String key, List<AccessList> own, SettingsLayer definition) {
        Optional<Filter> defined = filter(definition, key);
        if (!text.matches("[0-9a-f]{32}")) {
            return parse(text);
        }
        if (defined.isEmpty() || hashOf(defined.get()).equals(text)) {
            return of(lists(definition, key));
        }
        JsonNode former = ConfigJson.toJson(defined.get().written());
        for (AccessList list : AccessList.in(former)) {
            Map<String, String> beginning = new LinkedHashMap<>();
            for (Map.Entry<String, String> next : entriesOfKind(own, list).entrySet()) {
                beginning.put(next.getKey(), next.getValue());
                list.setEntries(beginning);
                if (hashOf(withEntry(defined.get(), former)).equals(text)) {
                    return of(AccessList.in(former));
                }
            }
        }
        // The copies cannot be told from the operator's additions. If there are any, every entry counts as a copy.
        CopiedEntries present = of(lists(definition, key));
        if (own.stream()
                .noneMatch(list -> list.entries().keySet().stream().anyMatch(name -> present.has(list, name)))) {
            return parse(NONE);
        }
        present.marks.addAll(of(own).marks);
        return present;
    }

    private static String hashOf(Filter filter) {
        return new SettingsLayer(Map.of(), List.of(List.of(filter))).accessHash();
    }

    /**
     * Returns the {@link SettingsDocument#replacedHashes} to save with an edited override. An edit that brings a record
     * of its own, as an earlier revision does, keeps it.
     */
    public static Map<String, String> toSave(
            SettingsLayer definition, SettingsDocument before, SettingsDocument edited) {
        Map<String, String> saved = new TreeMap<>();
        for (String key : edited.replaced()) {
            String former = before.replacedHashes().getOrDefault(key, "");
            String given = edited.replacedHashes().getOrDefault(key, former);
            List<AccessList> lists = lists(edited.layer(), key);
            List<AccessList> formerLists = lists(before.layer(), key);
            boolean isUnchanged = before.replaced().contains(key) && of(lists).equals(of(formerLists));
            if (filter(definition, key).isEmpty()) {
                // The definition may be away, and must not return with the entries that this edit has removed.
                given = given.equals(RENEW) ? former : given;
            } else if (given.equals(RENEW) || (given.equals(former) && !isUnchanged)) {
                Set<String> marks = present(definition, key);
                if (!given.equals(RENEW)) {
                    marks.addAll(read(former, key, formerLists, definition).stillCopied(lists, of(formerLists)));
                }
                given = String.join(" ", marks);
            }
            if (!given.isEmpty()) {
                saved.put(key, given);
            }
        }
        return saved;
    }

    /** A client that edits the stored list sends back entries that the definition has removed. They must stay out. */
    private List<String> stillCopied(List<AccessList> edited, CopiedEntries stored) {
        Set<String> starts = of(edited).marks.stream()
                .filter(mark -> marks.contains(mark) || stored.marks.contains(mark))
                .map(mark -> mark.substring(0, mark.indexOf('.') + 1))
                .collect(Collectors.toSet());
        return marks.stream()
                .filter(mark -> starts.contains(mark.substring(0, mark.indexOf('.') + 1)))
                .toList();
    }

    /**
     * Returns the records that must be saved anew, by key. An entry that the definition gains while the override has it
     * too counts as a copy from then on. A hash of state format 2 is converted while it still matches.
     */
    public static Map<String, String> updates(SettingsDocument override, SettingsLayer definition) {
        Map<String, String> updates = new TreeMap<>();
        for (String key : override.replaced()) {
            String text = override.replacedHashes().getOrDefault(key, "");
            List<AccessList> own = lists(override.layer(), key);
            List<AccessList> defined = lists(definition, key);
            CopiedEntries copied = parse(text);
            List<String> gained = defined.stream()
                    .flatMap(list -> list.entries().entrySet().stream()
                            .filter(entry -> !copied.has(list, entry.getKey()))
                            .filter(entry -> entriesOfKind(own, list).containsKey(entry.getKey()))
                            .map(entry -> mark(list, entry.getKey(), entry.getValue())))
                    .toList();
            boolean matches = filter(definition, key)
                    .filter(filter -> hashOf(filter).equals(text))
                    .isPresent();
            if (matches || (text.isEmpty() && !gained.isEmpty())) {
                updates.put(key, String.join(" ", present(definition, key)));
            } else if (!copied.marks.isEmpty() && copied.marks.addAll(gained)) {
                updates.put(key, String.join(" ", copied.marks));
            }
        }
        return updates;
    }

    /** Returns the marks of a key's entries and of its paths. */
    private static Set<String> present(SettingsLayer definition, String key) {
        Set<String> marks = of(lists(definition, key)).marks;
        filter(definition, key).ifPresent(filter -> marks.add(markOfPaths(filter)));
        return marks;
    }

    private static String markOfPaths(Filter filter) {
        String paths = String.join(" ", new TreeSet<>(ProtectedPaths.of(filter)));
        return PATHS + Sha256.hex(paths).substring(0, HASH_DIGITS);
    }

    /** Returns the filter for a key. If there are several, a client must pass them all, so none can be copied. */
    private static Optional<Filter> filter(SettingsLayer layer, String key) {
        List<Filter> ofKey = EverydayAccess.filtersWithKey(layer).stream()
                .filter(filter -> EverydayAccess.keyOf(filter).equals(key))
                .toList();
        return ofKey.size() == 1 ? Optional.of(ofKey.get(0)) : Optional.empty();
    }

    private static List<AccessList> lists(SettingsLayer layer, String key) {
        return filter(layer, key)
                .map(filter -> AccessList.in(ConfigJson.toJson(filter.written())))
                .orElse(List.of());
    }

    private static Map<String, String> entriesOfKind(List<AccessList> lists, AccessList model) {
        return lists.stream()
                .filter(list -> list.kind() == model.kind())
                .findFirst()
                .map(AccessList::entries)
                .orElse(Map.of());
    }

    private static Filter withEntry(Filter filter, JsonNode entry) {
        return SettingsSchema.toFilter(
                (Mapping) ConfigJson.toNode(entry, filter.written().origin()));
    }
}
