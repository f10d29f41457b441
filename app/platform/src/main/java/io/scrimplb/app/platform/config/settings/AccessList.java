package io.scrimplb.app.platform.config.settings;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.SettingsLayer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A list of those whom a filter admits, within the JSON of an application's keys. Changes are made in place. A list that
 * loses its last entry stays, and then admits nobody.
 *
 * @param owner the object that has the list under {@code key}
 */
public record AccessList(Kind kind, ObjectNode owner, String key) {
    private static final String PASSWORD = "password";

    /** What the entries of a list are. */
    public enum Kind {
        USERS,
        EMAILS,
        GROUPS,
        NETWORKS
    }

    /** Returns the lists of the everyday keys and of {@code filters}, or those of one entry of {@code filters}. */
    public static List<AccessList> in(JsonNode keys) {
        List<AccessList> lists = new ArrayList<>();
        add(lists, Kind.USERS, keys, PASSWORD);
        add(lists, Kind.USERS, keys.path(AuthSchema.AUTH.name()), AuthSchema.USERS.name());
        for (JsonNode login : List.of(keys.path(AuthSchema.LOGIN.name()), keys.path(AuthSchema.AUTH.name()))) {
            add(lists, Kind.EMAILS, login, AuthSchema.EMAILS.name());
            add(lists, Kind.GROUPS, login, AuthSchema.GROUPS.name());
        }
        add(lists, Kind.NETWORKS, keys, "allow");
        elements(keys.path(SettingsLayer.FILTERS)).forEach(entry -> lists.addAll(in(entry)));
        return lists;
    }

    private static void add(List<AccessList> lists, Kind kind, JsonNode owner, String key) {
        if (owner instanceof ObjectNode object && object.hasNonNull(key)) {
            lists.add(new AccessList(kind, object, key));
        }
    }

    /** Returns the elements of a list, which may be written without brackets if it has only one. */
    public static Stream<JsonNode> elements(JsonNode list) {
        return list.isArray() ? list.valueStream() : Stream.of(list).filter(node -> !node.isMissingNode());
    }

    /** Returns the password hash of each user. Any other entry is its own value. Addresses are in lower case. */
    public Map<String, String> entries() {
        Map<String, String> entries = new LinkedHashMap<>();
        if (owner.get(key) instanceof ObjectNode users) {
            users.forEachEntry((name, hash) -> entries.put(name, hash.asText()));
            return entries;
        }
        elements(owner.path(key)).map(JsonNode::asText).forEach(text -> {
            String[] parts = kind == Kind.USERS ? text.strip().split(":", 2) : new String[] {text};
            entries.put(kind == Kind.EMAILS ? text.toLowerCase(Locale.ROOT) : parts[0], parts[parts.length - 1]);
        });
        return entries;
    }

    /** Replaces the {@link #entries}. The list keeps its written form if they are the same. */
    public void setEntries(Map<String, String> entries) {
        if (entries.equals(entries())) {
            return;
        }
        if (kind == Kind.USERS && !key.equals(PASSWORD)) {
            entries.forEach(owner.putObject(key)::put);
        } else {
            ArrayNode list = owner.putArray(key);
            entries.forEach((name, value) -> list.add(kind == Kind.USERS ? name + ":" + value : value));
        }
    }

    /** Removes the entries with an unwanted name, and returns whether there were any. */
    public boolean removeIf(Predicate<String> isUnwanted) {
        Map<String, String> entries = entries();
        boolean removed = entries.keySet().removeIf(isUnwanted);
        setEntries(entries);
        return removed;
    }
}
