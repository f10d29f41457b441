package io.scrimplb.app.monitoring.config;

import io.scrimplb.app.core.config.ConfigSection;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.Values;
import java.net.URI;
import java.time.Duration;
import java.util.List;

/** The keys of {@code alerts}. */
public final class AlertSchema implements ConfigSection {
    static final Key<URI> URL = Key.of("url", ScalarTypes.URL, "Gets each message by HTTP POST.")
            .mandatory()
            .masked();
    static final Key<AlertConfig.Format> FORMAT = Key.of(
                    "format",
                    ScalarTypes.choice("format", AlertConfig.Format.class),
                    "json sends an object. ntfy sends text to a topic of ntfy, which shows it on phones.")
            .defaultsTo("json");
    static final Key<String> TOKEN = Key.of(
                    "token", ScalarTypes.TEXT, "Is sent as Authorization: Bearer, if the receiver asks for it.")
            .masked();
    static final Key<List<Values>> WEBHOOKS = Key.of(
            "webhooks", new ListType<>("webhooks", ObjectType.withShorthand(URL, FORMAT, TOKEN)), "Who is told.");
    static final Key<Duration> AFTER = Key.of(
                    "after",
                    ScalarTypes.duration(Duration.ofSeconds(1), Duration.ofDays(1)),
                    "How long something has to be wrong before it is an incident. Raise it if restarts of your applications should cause no alert.")
            .defaultsTo("5s");

    static final Key<Values> ALERTS = Key.of(
            "alerts",
            ObjectType.implied(WEBHOOKS, AFTER),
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
        return new AlertConfig(
                values.need(AFTER),
                values.need(WEBHOOKS).stream()
                        .map(each -> new AlertConfig.Webhook(each.need(URL), each.need(FORMAT), each.find(TOKEN)))
                        .toList());
    }
}
