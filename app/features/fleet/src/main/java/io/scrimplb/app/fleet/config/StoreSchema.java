package io.scrimplb.app.fleet.config;

import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.ConfigSection;
import java.time.Duration;
import java.util.Locale;

/** Declares and validates the {@code store} section of the configuration. */
public final class StoreSchema implements ConfigSection {
    static final Key<StoreConfig.Type> TYPE = Key.of(
                    "type",
                    ScalarTypes.choice("type", StoreConfig.Type.class),
                    "'embedded' stores the shared configuration in files on the load balancers; 'postgresql'"
                            + " stores it in a database.")
            .defaultsTo("embedded");
    static final Key<String> URL = Key.of(
            "url",
            ScalarTypes.TEXT,
            "JDBC URL of the database, such as jdbc:postgresql://db1,db2/scrimp?sslmode=verify-full. If"
                    + " several hosts are listed, the primary is used. Required if 'type' is 'postgresql'.");
    static final Key<Duration> PROBE_INTERVAL = Key.of(
                    "probe-interval",
                    ScalarTypes.duration(Duration.ofMillis(100), Duration.ofHours(1)),
                    "How often the load balancer checks that it still receives database notifications.")
            .defaultsTo("15s");
    static final Key<Duration> PULL_INTERVAL = Key.of(
                    "pull-interval",
                    ScalarTypes.duration(Duration.ofSeconds(1), Duration.ofHours(1)),
                    "How often the load balancer polls the database for changes when notifications are not"
                            + " arriving.")
            .defaultsTo("60s");

    static final Key<Values> STORE = Key.of(
            "store",
            ObjectType.implied(
                    TYPE,
                    URL,
                    Key.of("user", ScalarTypes.TEXT, "Database role that the load balancers connect as.")
                            .defaultsTo("scrimp"),
                    Key.of("password", ScalarTypes.TEXT, "Password of that role.")
                            .masked(),
                    Key.of(
                                    "timeout",
                                    ScalarTypes.duration(Duration.ofSeconds(1), Duration.ofMinutes(1)),
                                    "Timeout for database connections, queries and notification tests.")
                            .defaultsTo("5s"),
                    PROBE_INTERVAL,
                    PULL_INTERVAL),
            "Where the shared configuration is kept. Changing it requires a restart.");

    @Override
    public Key<Values> key() {
        return STORE;
    }

    /** Validates the store settings. Error messages do not include the URL, because it may contain a password. */
    @Override
    public void check(Values store, Values root, ProblemList problems) {
        if (store.is(TYPE, StoreConfig.Type.POSTGRESQL::equals) && !store.has(URL)) {
            problems.add(store.origin(TYPE), store.path(URL), "is required with type postgresql");
        }
        if (store.is(
                URL, url -> url.contains("@") || url.toLowerCase(Locale.ROOT).contains("password="))) {
            problems.add(
                    store,
                    URL,
                    "must not contain credentials, because the URL is not masked in output; use the keys"
                            + " 'user' and 'password'");
        } else if (store.is(URL, url -> !url.startsWith("jdbc:postgresql://"))) {
            problems.add(store, URL, "must look like jdbc:postgresql://HOST:5432/DATABASE");
        }
    }

    @Override
    public StoreConfig toConfig(Values values, Values root) {
        return new StoreConfig(
                values.need(TYPE),
                values.find(URL).map(url -> values.to(StoreConfig.Login.class)),
                values.need(PULL_INTERVAL),
                values.need(PROBE_INTERVAL));
    }
}
