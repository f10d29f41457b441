package io.scrimplb.app.platform.config;

import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Entry;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ConfigNode.Scalar;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.settings.Setting;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import io.scrimplb.membership.Role;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads the two sections in which the original Scrimp LB nested the keys that now stand at the top level. */
public final class OriginalSections {
    /** The keys that both sections can have. Inside a section, they apply only to that section's role. */
    static final Set<String> PER_ROLE = Set.of("alerts", "docker", "state-dir", "timeouts");

    private OriginalSections() {}

    public static String nameOf(Role role) {
        return role == Role.LOAD_BALANCER ? "load-balancer-config" : "backend-config";
    }

    /** Returns the section that could hold a top-level key for a process with the given role. */
    public static Optional<String> sectionOf(String key, Role role, ConfigSchema schema) {
        return Stream.of(Role.values())
                .filter(owner -> PER_ROLE.contains(key)
                        ? owner == role
                        : schema.keys(owner).stream().anyMatch(known -> known.matches(key)))
                .map(OriginalSections::nameOf)
                .findFirst();
    }

    /**
     * Moves the keys of both sections to the top level, and reports values that are then set twice.
     *
     * @param running the role being started. If it is empty, a key that both sections have is the load balancer's
     */
    public static Mapping flatten(Mapping root, Optional<Role> running, ConfigSchema schema, ProblemList problems) {
        Map<String, Entry> top = new LinkedHashMap<>(root.entries());
        Map<String, Entry> nested = new LinkedHashMap<>();
        for (Role owner : List.of(Role.LOAD_BALANCER, Role.BACKEND)) {
            String name = nameOf(owner);
            entriesOf(top.remove(name), name, problems).forEach((key, entry) -> {
                boolean known = schema.root().keys().stream().anyMatch(other -> other.matches(key));
                if (known && !sectionOf(key, owner, schema).equals(Optional.of(name))) {
                    problems.add(entry.keyOrigin(), key, "is not a key of " + name + "; move it to the top level");
                } else if (!PER_ROLE.contains(key) || running.orElse(owner) == owner) {
                    nested.putIfAbsent(key, entry);
                }
            });
        }
        if (running.equals(Optional.of(Role.BACKEND))) {
            refuseProtectiveDefaults(top, problems);
        }
        return union(new Mapping(root.origin(), top), nested, "", problems);
    }

    /** Outside the load balancer's section, such a default seems to protect a backend's applications, but does not. */
    private static void refuseProtectiveDefaults(Map<String, Entry> top, ProblemList problems) {
        top.forEach((key, entry) -> {
            if (SettingsSchema.names(Setting.Trait.PROTECTIVE).contains(key)) {
                problems.add(
                        entry.keyOrigin(),
                        key,
                        "works at the top level only on a load balancer; on a backend, set it in each application");
            }
        });
    }

    private static Map<String, Entry> entriesOf(@Nullable Entry section, String name, ProblemList problems) {
        if (section == null || (section.value() instanceof Scalar scalar && scalar.kind() == ConfigNode.Kind.NULL)) {
            return Map.of();
        }
        if (section.value() instanceof Mapping mapping) {
            return mapping.entries();
        }
        problems.add(
                section.value().origin(),
                "",
                name + ": expected an object { … }, not " + section.value().label());
        return Map.of();
    }

    private static Mapping union(Mapping top, Map<String, Entry> nested, String path, ProblemList problems) {
        Map<String, Entry> all = new LinkedHashMap<>(top.entries());
        nested.forEach((key, entry) -> all.merge(key, entry, (first, second) -> {
            String inner = Values.join(path, QuotedText.line(key));
            if (first.value() instanceof Mapping left && second.value() instanceof Mapping right) {
                return new Entry(first.keyOrigin(), union(left, right.entries(), inner, problems));
            }
            problems.add(first.keyOrigin(), inner, "duplicate key; it is also set at " + second.keyOrigin());
            return first;
        }));
        return new Mapping(top.origin(), all);
    }
}
