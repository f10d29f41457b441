package io.scrimplb.app.monitoring.config;

import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.ConfigSection;
import java.time.Duration;

/** The keys of {@code alerts}. */
public final class AlertSchema implements ConfigSection {
    private static final ObjectType WEBHOOK = ObjectType.withShorthand(
            Key.of("url", ScalarTypes.URL, "URL that receives each alert as an HTTP POST.")
                    .mandatory()
                    .masked(),
            Key.of(
                            "format",
                            ScalarTypes.choice("format", AlertConfig.Format.class),
                            "Format of the alerts. 'json' sends a JSON object. 'ntfy' sends plain text to an"
                                    + " ntfy topic, for push notifications on phones. 'discord' and 'slack' send a"
                                    + " chat message. The URLs of ntfy.sh, Discord and Slack imply their format.")
                    .defaultsTo("json"),
            Key.of(
                            "token",
                            ScalarTypes.TEXT,
                            "Bearer token sent in the Authorization header, if the receiver requires one.")
                    .masked());

    static final Key<Values> ALERTS = Key.of(
            "alerts",
            ObjectType.implied(
                    Key.of("webhooks", new ListType<>("webhooks", WEBHOOK), "Webhooks that receive the alerts."),
                    Key.of(
                                    "after",
                                    ScalarTypes.duration(Duration.ofSeconds(1), Duration.ofDays(1)),
                                    "How long a problem must persist before an alert is sent. Raise it to"
                                            + " avoid alerts when your applications restart.")
                            .defaultsTo("5s")),
            "Notifies webhooks of problems, such as an application that is down or slow. A backend uses only its own"
                    + " webhooks, and reports only that it has reached no load balancer for a minute.");

    @Override
    public Key<Values> key() {
        return ALERTS;
    }

    @Override
    public boolean describesCluster() {
        return true;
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
