package io.scrimplb.app.config;

import io.scrimplb.app.config.schema.Key;
import io.scrimplb.app.config.schema.ScalarTypes;
import io.scrimplb.app.config.schema.ValueType.ListType;
import io.scrimplb.app.config.schema.ValueType.ObjectType;
import io.scrimplb.app.config.schema.Values;
import java.net.URI;
import java.time.Duration;
import java.util.List;

/** The keys of {@code alerts}. */
final class AlertSchema {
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

    static final ObjectType ALERTS = ObjectType.implied(WEBHOOKS, AFTER);

    private AlertSchema() {}

    static AlertConfig toConfig(Values values) {
        return new AlertConfig(
                values.need(AFTER),
                values.need(WEBHOOKS).stream()
                        .map(each -> new AlertConfig.Webhook(each.need(URL), each.need(FORMAT), each.find(TOKEN)))
                        .toList());
    }
}
