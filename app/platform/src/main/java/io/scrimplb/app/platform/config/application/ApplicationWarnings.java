package io.scrimplb.app.platform.config.application;

import io.scrimplb.app.model.application.PathText;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.settings.BalanceSchema;
import io.scrimplb.app.platform.config.settings.EverydaySchema;
import io.scrimplb.app.platform.config.settings.FilterSchema;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;

/** Warns about application settings that are valid, but have no effect or cannot work on this machine. */
public final class ApplicationWarnings {
    private final List<String> warnings;

    /** @param warnings receives one line for each warning */
    public ApplicationWarnings(List<String> warnings) {
        this.warnings = warnings;
    }

    /** Returns the warnings for an application that is defined in its own file. */
    static List<String> of(Values application) {
        List<String> warnings = new ArrayList<>();
        new ApplicationWarnings(warnings).checkApplication(application);
        return warnings;
    }

    public void checkListFiles(Values owner) {
        for (Values entry : EverydaySchema.filterEntries(owner)) {
            FilterSchema.listFiles(entry).forEach((file, key) -> {
                if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
                    warnings.add(entry.path(key) + ": " + PathText.printable(file)
                            + " is not a readable file on this machine. Make sure that a load balancer has it;"
                            + " otherwise clients get 503");
                }
            });
        }
    }

    public void checkApplication(Values application) {
        checkListFiles(application);

        checkBalance(application, SettingsSchema.OWN);
    }

    public void checkBalance(Values values, List<Key<?>> keys) {
        values.written(keys)
                .find(BalanceSchema.BALANCE, Mapping.class)
                .map(BalanceSchema::unused)
                .ifPresent(unused -> unused.forEach(key -> warnings.add(values.path(BalanceSchema.BALANCE) + "."
                        + key.name() + " has no effect, because the selected policy does not use this key")));
    }
}
