package io.scrimplb.app.roles.balancer;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import io.scrimplb.app.platform.config.settings.CopiedEntries;
import io.scrimplb.app.platform.config.settings.FilterSchema;
import io.scrimplb.app.platform.config.settings.SharedConfig.ApplicationOverride;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.store.ConfigStore;
import io.scrimplb.app.platform.store.DocumentContent;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Edit;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.app.platform.store.StoreException;
import io.scrimplb.app.routing.planner.Definition;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link CopiedEntries} of overrides up to date when a definition arrives or changes. That also converts the
 * overrides of state format 2, which a migration cannot do, because it has no definitions. Thread-safe.
 */
final class OverrideRecords implements Feature {
    private static final Logger log = LoggerFactory.getLogger(OverrideRecords.class);

    private final ConfigStore store;
    private final ActiveConfig config;
    private final Supplier<Map<String, Definition>> definitions;
    private final Worker worker = Worker.named("overrides");
    private volatile @Nullable Inputs checked;

    private record Inputs(Map<String, ApplicationOverride> overrides, Map<String, Definition> definitions) {}

    OverrideRecords(ConfigStore store, ActiveConfig config, Supplier<Map<String, Definition>> definitions) {
        this.store = store;
        this.config = config;
        this.definitions = definitions;
    }

    @Override
    public void open(FeatureContext context) {
        context.addCheck(this::check);
    }

    /** Comparing takes many hashes, so it is done only after a change. */
    private void check() {
        var now = new Inputs(config.shared().applications(), definitions.get());
        boolean hasChanged = !now.equals(checked);
        checked = now;
        if (hasChanged) {
            now.overrides().forEach((name, override) -> {
                if (!override.settings().replaced().isEmpty()) {
                    worker.execute(() -> save(name));
                }
            });
        }
    }

    private Map<String, String> updates(String name) {
        Definition definition = definitions.get().get(name);
        return definition == null
                ? Map.of()
                : CopiedEntries.updates(
                        config.shared().application(name).settings(),
                        definition.application().options().settings());
    }

    private void save(String name) {
        var key = new DocumentKey(DocumentSchema.APPLICATIONS, name);
        Optional<Revision> present = store.current().revision(key);
        Map<String, String> updates = updates(name);
        boolean isInForce = store.current().stampMillis(key) == config.shared().overrideMillis(name);
        if (updates.isEmpty()
                || !isInForce
                || present.flatMap(Revision::content).isEmpty()) {
            return;
        }
        ObjectNode content = DocumentContent.read(present.get().content().get());
        updates.forEach(content.withObjectProperty(FilterSchema.REPLACED_HASHES.name())::put);
        try {
            store.save(new Edit(
                    key,
                    Optional.of(content.toString()),
                    present.map(Revision::id),
                    "scrimp",
                    "recorded the entries that the definition has too"));
        } catch (StoreException e) {
            log.debug("{} is updated later: {}", key, e.getMessage());
        }
    }

    @Override
    public void close() {
        worker.close();
    }
}
