package io.scrimplb.app.access.config;

import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.ConfigSection;
import io.scrimplb.app.platform.config.settings.ProxyNetworks;
import java.time.Duration;

/** The keys of {@code auto-ban}. */
public final class AutoBanSchema implements ConfigSection {
    private static final ScalarType<Duration> TIME = ScalarTypes.duration(Duration.ofSeconds(1), Duration.ofDays(7));

    static final Key<Values> AUTO_BAN = Key.of(
            "auto-ban",
            ObjectType.optional(
                    Key.of(
                                    "failures",
                                    ScalarTypes.integer(2, 1_000),
                                    "Number of failed logins in quick succession after which a client is banned.")
                            .mandatory(),
                    Key.of(
                                    "period",
                                    TIME,
                                    "How quickly failed logins are forgotten. For example, if 'failures' is 5 and the period"
                                            + " is 10m, one failure is forgotten every 2 minutes.")
                            .defaultsTo("10m"),
                    Key.of("duration", TIME, "How long the ban lasts.").defaultsTo("15m"),
                    Key.of(
                                    "except",
                                    new ListType<>("networks and presets", ProxyNetworks.TYPE),
                                    "Addresses that are never banned automatically. Keep 'private' in the list if clients"
                                            + " connect through a local proxy or NAT gateway, because banning its address would lock"
                                            + " them all out.")
                            .defaultsTo("private")),
            "Bans a client from all applications after failed logins. Off by default.");

    @Override
    public Key<Values> key() {
        return AUTO_BAN;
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
    public AutoBanConfig toConfig(Values values, Values root) {
        return values.to(AutoBanConfig.class);
    }
}
