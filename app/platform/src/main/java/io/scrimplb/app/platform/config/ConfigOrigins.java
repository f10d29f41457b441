package io.scrimplb.app.platform.config;

import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.file.FileStamp;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults.FilterSource;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** Tells whether the file, a variable or a flag has set a part of the merged configuration, and when. May block. */
final class ConfigOrigins {
    private static final long STARTED_MILLIS = System.currentTimeMillis();

    private ConfigOrigins() {}

    /** Returns the origin of an application in the configuration file, in a flag or in an environment variable. */
    static Origin ofApplication(Values application, Values root) {
        Origin origin = application.origin() instanceof ValueOrigin.InFile place
                ? ofFile(Origin.Kind.CONFIGURATION, place)
                : new Origin(Origin.Kind.CONFIGURATION, application.origin().toString(), STARTED_MILLIS);
        if (!(root.origin() instanceof ValueOrigin.InFile file)
                || file.file().equals(sourceName(application.origin()))) {
            return origin;
        }
        SettingsLayer inherited = setBy(file.file(), SettingsSchema.toLayer(application));
        return origin.withFiltersOfFile(
                inherited.accessHashes(), ofFile(Origin.Kind.FILE, file).timeMillis());
    }

    /** Returns the settings for all applications, with the source of each filter. */
    static ApplicationDefaults defaults(Values root) {
        SettingsLayer all = SettingsSchema.toLayer(root);
        Map<String, Origin> origins = new TreeMap<>();
        all.entries().stream()
                .flatMap(List::stream)
                .map(ConfigOrigins::sourceName)
                .forEach(name -> origins.put(name, new Origin(Origin.Kind.CONFIGURATION, name, STARTED_MILLIS)));
        if (root.origin() instanceof ValueOrigin.InFile file) {
            origins.put(file.file(), ofFile(Origin.Kind.FILE, file));
        }
        List<FilterSource> sources = new ArrayList<>();
        origins.forEach((name, origin) -> sources.add(new FilterSource(origin, setBy(name, all))));
        List<String> localKeys = root.need(LoadBalancerSchema.LOCAL_SETTINGS);
        List<Key<?>> unshared = SettingsSchema.DEFAULTS.stream()
                .filter(key -> localKeys.contains(key.name()))
                .toList();
        return new ApplicationDefaults(
                all, sources, SettingsSchema.toLayer(root.only(unshared)).accessHashes());
    }

    private static Origin ofFile(Origin.Kind kind, ValueOrigin.InFile place) {
        Path file = Path.of(place.file()).toAbsolutePath().normalize();
        return new Origin(kind, file.toString(), FileStamp.of(file).modified().toMillis());
    }

    private static SettingsLayer setBy(String source, SettingsLayer settings) {
        return settings.withFilters(filter -> sourceName(filter).equals(source));
    }

    private static String sourceName(SettingsLayer.Filter filter) {
        return sourceName(Objects.requireNonNull(filter.written().entries().get(filter.kind()))
                .value()
                .origin());
    }

    /** The JSON in a variable has positions too, and the variable takes the place of the file name. */
    private static String sourceName(ValueOrigin origin) {
        return origin instanceof ValueOrigin.InFile place ? place.file() : origin.toString();
    }
}
