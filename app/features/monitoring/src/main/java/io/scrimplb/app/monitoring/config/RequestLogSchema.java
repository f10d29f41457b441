package io.scrimplb.app.monitoring.config;

import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.ConfigSection;
import java.time.Duration;

/** The keys of {@code request-log}. */
public final class RequestLogSchema implements ConfigSection {
    private static final ScalarType<Duration> TIME = ScalarTypes.duration(Duration.ofHours(1), RequestLogConfig.WEEK);

    private static final Key<Duration> KEEP = Key.of(
                    "keep",
                    new ScalarType<>(
                            "off or duration, 1h to 7d", text -> text.equals("off") ? Duration.ZERO : TIME.parse(text)),
                    "How long requests are kept on disk. 'off' deletes them, and keeps only the last ones in memory.")
            .defaultsTo("7d");

    private static final Key<Values> REQUEST_LOG =
            Key.of("request-log", ObjectType.implied(KEEP), "The requests that the console and 'scrimp logs' show.");

    @Override
    public Key<Values> key() {
        return REQUEST_LOG;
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
    public RequestLogConfig toConfig(Values values, Values root) {
        return values.to(RequestLogConfig.class);
    }
}
