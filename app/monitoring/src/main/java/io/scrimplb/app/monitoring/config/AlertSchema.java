package io.scrimplb.app.monitoring.config;

import io.scrimplb.app.core.config.ConfigSection;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.Values;
import java.time.Duration;

/** The keys of {@code alerts}. */
public final class AlertSchema implements ConfigSection {
    private static final ObjectType WEBHOOK = ObjectType.withShorthand(
            Key.of("url", ScalarTypes.URL, "Gets each message by HTTP POST.")
                    .mandatory()
                    .masked(),
            Key.of(
                            "format",
                            ScalarTypes.choice("format", AlertConfig.Format.class),
                            "json sends an object. ntfy sends text to a topic of ntfy, which shows it on phones.")
                    .defaultsTo("json"),
            Key.of("token", ScalarTypes.TEXT, "Is sent as Authorization: Bearer, if the receiver asks for it.")
                    .masked());

    static final Key<Values> ALERTS = Key.of(
            "alerts",
            ObjectType.implied(
                    Key.of("webhooks", new ListType<>("webhooks", WEBHOOK), "Who is told."),
                    Key.of(
                                    "after",
                                    ScalarTypes.duration(Duration.ofSeconds(1), Duration.ofDays(1)),
                                    "How long something has to be wrong before it is an incident. Raise it if restarts of your applications should cause no alert.")
                            .defaultsTo("5s")),
            "Tells webhooks when an application loses its last endpoint, a certificate is not renewed or a load balancer"
                    + " is lost. Should be the same on all load balancers.");

    @Override
    public Key<Values> key() {
        return ALERTS;
    }

    @Override
    public boolean isReloadable() {
        return true;
    }

    @Override
    public AlertConfig toConfig(Values values, Values root) {
        return values.to(AlertConfig.class);
    }
}
