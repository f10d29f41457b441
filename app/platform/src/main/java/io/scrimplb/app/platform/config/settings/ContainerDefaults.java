package io.scrimplb.app.platform.config.settings;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.Key;
import java.util.Map;

/** The defaults with which no request is lost while a container is being re-created. */
public final class ContainerDefaults {
    /** A container can stop without warning, and a POST that fails on a dead pooled connection cannot be retried. */
    private static final SettingsLayer NEW_CONNECTIONS = layer(SettingsSchema.ALWAYS_REUSE, "false");

    /** Stopping the old container alone can take 10 seconds. */
    private static final SettingsLayer LONG_QUEUE =
            layer(SettingsSchema.QUEUE_SIZE, "1000").over(layer(SettingsSchema.QUEUE_TIMEOUT, "30s"));

    private ContainerDefaults() {}

    /** Returns the defaults of an application, which are empty unless it runs in a container. */
    static SettingsLayer of(Application application) {
        SettingsLayer queue = application.namesContainer() ? queue(application) : SettingsLayer.NONE;
        return application.hasContainerAddress() && application.protocol() == ApplicationProtocol.HTTP
                ? NEW_CONNECTIONS.over(queue)
                : queue;
    }

    /** Returns the definition to announce while a labelled container is being replaced. */
    public static Application duringReplacement(Application application) {
        return application.withSettings(application.options().settings().over(queue(application)));
    }

    private static SettingsLayer queue(Application application) {
        return application.protocol().usesTcp() ? LONG_QUEUE : SettingsLayer.NONE;
    }

    private static SettingsLayer layer(Key<?> key, String value) {
        ValueOrigin origin = ValueOrigin.DEFAULT;
        return SettingsSchema.toLayer(
                ConfigNode.Mapping.of(origin, Map.of(key.name(), ConfigNode.Scalar.of(origin, value))));
    }
}
