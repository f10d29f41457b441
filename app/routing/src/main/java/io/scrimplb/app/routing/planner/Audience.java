package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.io.Sha256;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import java.util.Collection;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Whom one access filter admits. It is recorded so that an operator can undo an edit by putting an older file back.
 *
 * @param rule a hash of everything but the entries: the filter's kind, condition and options
 * @param entries a short hash of each group and network that the filter admits, and of each user with their password
 */
public record Audience(String rule, List<String> entries) {
    /** Maximum number of hashes for one source, so that a guard with all its sources fits into one message. */
    private static final int MAX_HASHES = 200;

    private static final int HASH_BYTES = 5;

    /** Returns one audience for each access filter, or none if they are too large to record. */
    static List<Audience> of(SettingsLayer settings) {
        List<Audience> all = settings.entries().stream()
                .flatMap(List::stream)
                .filter(filter -> !filter.accessHash().isEmpty())
                .map(Audience::ofFilter)
                .toList();
        int hashes = all.stream().mapToInt(audience -> audience.entries.size()).sum();
        return all.size() > Guard.Protection.MAX_FILTERS || hashes > MAX_HASHES ? List.of() : all;
    }

    /** Returns whether each recorded filter is known to have a counterpart that admits nobody else. */
    static boolean admitNoMore(List<Audience> offered, List<Audience> recorded) {
        return !recorded.isEmpty()
                && recorded.stream().allMatch(limit -> offered.stream().anyMatch(limit::includes));
    }

    private boolean includes(Audience other) {
        return rule.equals(other.rule) && entries.containsAll(other.entries);
    }

    private static Audience ofFilter(SettingsLayer.Filter filter) {
        Map<String, Collection<String>> lists = new TreeMap<>();
        for (FilterSpec spec : filter.specs()) {
            if (spec.unconditional() instanceof AllowSpec allow) {
                lists.put("allow", allow.networks());
            } else if (spec.unconditional() instanceof AuthSpec auth) {
                List<String> users = auth.users().entrySet().stream()
                        .map(user -> user.getKey() + ':' + user.getValue())
                        .toList();
                lists.putAll(Map.of("users", users, "emails", auth.emails(), "groups", auth.groups()));
            }
        }
        // A missing list may admit everybody, so the rule says which lists there are.
        lists.values().removeIf(Collection::isEmpty);
        Mapping rest = without(lists.keySet(), filter.written(), filter.kind());
        String rule =
                SettingsLayer.Filter.of(filter.kind(), rest, filter.specs()).accessHash() + lists.keySet();
        List<String> entries = lists.entrySet().stream()
                .flatMap(list -> list.getValue().stream().map(name -> hash(list.getKey() + ' ' + name)))
                .sorted()
                .toList();
        return new Audience(hash(rule), entries);
    }

    /** Removes keys from a filter and from its options, but not from its conditions. */
    private static Mapping without(Set<String> keys, Mapping written, String kind) {
        Map<String, ConfigNode> kept = new HashMap<>();
        written.entries().forEach((key, entry) -> kept.put(key, entry.value()));
        kept.keySet().removeAll(keys);
        if (kept.get(kind) instanceof Mapping options) {
            kept.put(kind, without(keys, options, kind));
        }
        return Mapping.of(written.origin(), kept);
    }

    private static String hash(String text) {
        return HexFormat.of().formatHex(Sha256.hash(text), 0, HASH_BYTES);
    }
}
