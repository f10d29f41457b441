package io.scrimplb.app.monitoring.config;

import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.ConfigSection;
import java.nio.file.Path;
import java.util.Optional;

/** The keys of {@code access-log}. */
public final class AccessLogSchema implements ConfigSection {
    static final Key<AccessLogConfig.Format> FORMAT = Key.of(
            "format",
            ScalarTypes.choice("format", AccessLogConfig.Format.class),
            "Format of the log lines. 'off' disables the log. Default: 'json' if 'target' is set, otherwise 'off'.");
    private static final ScalarType<Optional<Path>> STDOUT_OR_FILE = new ScalarType<>(
            "stdout or file",
            text -> text.equals("stdout") ? Optional.empty() : Optional.of(ScalarTypes.FILE.parse(text)));

    static final Key<Optional<Path>> TARGET =
            Key.of("target", STDOUT_OR_FILE, "Where the log is written.").defaultsTo("stdout");
    static final Key<Long> MAX_SIZE = Key.of(
            "max-size",
            ScalarTypes.size(64L << 10, 1L << 40),
            "Size at which the log file is rotated. The old file is renamed with the suffix .1. Default:"
                    + " no limit.");
    static final Key<Integer> KEEP = Key.of(
                    "keep", ScalarTypes.integer(1, 1_000), "Number of old files to keep when the log is rotated.")
            .defaultsTo("5");
    static final Key<Values> ACCESS_LOG =
            Key.of("access-log", ObjectType.implied(FORMAT, TARGET, MAX_SIZE, KEEP), "The access log.");

    @Override
    public Key<Values> key() {
        return ACCESS_LOG;
    }

    @Override
    public AccessLogConfig toConfig(Values values, Values root) {
        AccessLogConfig.Format usual = values.has(TARGET) ? AccessLogConfig.Format.JSON : AccessLogConfig.Format.OFF;
        return new AccessLogConfig(
                values.find(FORMAT).orElse(usual),
                values.need(TARGET),
                values.find(MAX_SIZE).orElse(0L),
                values.need(KEEP));
    }
}
