package io.scrimplb.app.platform.config;

import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ValueType;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.MapType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.platform.config.application.ApplicationSchema;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import io.scrimplb.app.platform.process.GeneratedPage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** Generates the reference page of the configuration from the schemas. It lists each key once, and what one machine needs first. */
final class ConfigReference {
    private static final String HEAD = GeneratedPage.head("Configuration reference", "the code") + """
            `scrimp config validate -c FILE` checks a file. `scrimp config show` prints each value and where it comes from.

            Begin with the keys of an [application](#application) and of the [configuration file](#configuration-file). \
            On a single machine, you can skip [Cluster](#cluster) and [Larger fleets](#larger-fleets).

            An environment variable can set each key outside of lists: `SCRIMP_` and its path in upper case, with `_` for `-` and `.`, such as \
            `SCRIMP_ACME_EMAIL`. Append `_FILE` to the name to read the value from a file. Flags override variables, and \
            variables override the file.
            """;

    private static final Set<String> LARGER_FLEETS = Set.of("dns", "virtual-ip", "orchestrator", "store", "parents");

    private final StringBuilder page = new StringBuilder(HEAD);
    /** The title of each table so far, by its keys. */
    private final Map<List<Key<?>>, String> titles = new HashMap<>();

    private ConfigReference() {}

    /** The page in Markdown. */
    static String markdown() {
        ConfigReference reference = new ConfigReference();
        reference.application();
        reference.loadBalancer();
        return reference.page.toString();
    }

    private void application() {
        List<Key<?>> own = new ArrayList<>(ApplicationSchema.APPLICATION.keys());
        own.removeAll(SettingsSchema.OWN);
        own.addAll(SettingsSchema.OWN.stream()
                .filter(key -> SettingsSchema.DEFAULTS.stream().noneMatch(other -> other.matches(key.name())))
                .toList());
        own.add(SettingsSchema.OWN_FILTERS);
        List<Key<?>> settings = new ArrayList<>(SettingsSchema.DEFAULTS);
        settings.remove(SettingsSchema.FILTERS);
        table("application", "An entry of `applications`, or a file in `application-config-dir`.", own);
        table(
                "Settings of applications",
                "An application can have these keys too. In the configuration file, they are the defaults of all applications.",
                settings);
        below("application.", own);
        below("application.", settings);
    }

    private void loadBalancer() {
        List<Key<?>> keys = new ArrayList<>(ScrimpModules.schema().root().keys());
        keys.removeAll(ScrimpSchema.MEMBER);
        keys.removeAll(LoadBalancerSchema.IGNORED);
        keys.removeIf(key -> SettingsSchema.DEFAULTS.contains(key) && !key.equals(SettingsSchema.FILTERS));
        table(
                "Configuration file",
                "It can also have the [settings of applications](#settings-of-applications).",
                keys);
        below(
                "",
                keys.stream().filter(key -> !LARGER_FLEETS.contains(key.name())).toList());
        table("Cluster", "These keys also stand at the top level of the configuration file.", ScrimpSchema.MEMBER);
        page.append("\n# Larger fleets\n");
        below(
                "",
                keys.stream().filter(key -> LARGER_FLEETS.contains(key.name())).toList());
        ProviderSchema.all().forEach((name, type) -> table("provider-config of " + name, "", type.keys()));
    }

    /** The tables of those keys that are objects, or lists of them. */
    private void below(String path, List<Key<?>> keys) {
        for (Key<?> key : keys) {
            String title = (key.type() instanceof ListType<?> ? "Entries of " : "") + path + key.name();
            List<Key<?>> inner = new ArrayList<>(keysOf(key));
            if (key.equals(LoadBalancerSchema.STATIC_BACKENDS)) {
                inner.removeAll(ApplicationSchema.APPLICATION.keys());
                table(
                        title,
                        "The keys of an [application](#application), without `port`, `container`, `sleep-after` and `unit`, and these:",
                        inner);
            } else if (titles.containsKey(inner)) {
                String earlier = titles.get(inner);
                String anchor =
                        earlier.toLowerCase(Locale.ROOT).replace(' ', '-').replace(".", "");
                page.append("\n## " + title + "\n\nThe same keys as in [" + earlier + "](#" + anchor + ").\n");
            } else if (!key.equals(ScrimpSchema.APPLICATIONS)
                    && !key.name().equals(ScrimpSchema.PROVIDER_CONFIG.name())) {
                table(title, "", inner);
                below(path + key.name() + ".", inner);
            }
        }
    }

    /** The keys of an object, or of the objects in a list or map. */
    static List<Key<?>> keysOf(Key<?> key) {
        ValueType<?> type = key.type() instanceof ListType<?> list
                ? list.element()
                : key.type() instanceof MapType<?> map ? map.value() : key.type();
        return type instanceof ObjectType object ? object.keys() : List.of();
    }

    private void table(String title, String note, List<Key<?>> keys) {
        if (!keys.isEmpty()) {
            titles.put(keys, title);
            page.append("\n## " + title + "\n\n" + (note.isEmpty() ? "" : note + "\n\n"));
            page.append("| Key | Type | Default | Description |\n|---|---|---|---|\n");
            keys.forEach(this::row);
        }
    }

    private void row(Key<?> key) {
        page.append("| `%s` | %s | %s | %s |\n"
                .formatted(
                        key.name(),
                        ((key.type() instanceof ListType<?> ? "list of " : "")
                                        + key.type().label())
                                .replace("|", "\\|"),
                        key.required()
                                ? "required"
                                : key.defaultText()
                                        .map(text -> "`" + text + "`")
                                        .orElse(""),
                        key.doc().replace("|", "\\|") + (key.secret() ? " Masked when shown." : "")));
    }
}
