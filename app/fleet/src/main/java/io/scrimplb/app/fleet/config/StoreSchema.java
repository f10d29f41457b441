package io.scrimplb.app.fleet.config;

import io.scrimplb.app.core.config.ConfigSection;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.Values;
import java.time.Duration;
import java.util.Locale;

/** The keys of {@code store}. */
public final class StoreSchema implements ConfigSection {
    static final Key<StoreConfig.Type> TYPE = Key.of(
                    "type",
                    ScalarTypes.choice("type", StoreConfig.Type.class),
                    "embedded keeps the documents in files of the load balancers, postgresql in a database.")
            .defaultsTo("embedded");
    static final Key<String> URL = Key.of(
            "url",
            ScalarTypes.TEXT,
            "The database, such as jdbc:postgresql://db1,db2/scrimp?sslmode=verify-full. Of several hosts, the primary"
                    + " is used. Required for postgresql.");
    static final Key<Duration> PROBE_INTERVAL = Key.of(
                    "probe-interval",
                    ScalarTypes.duration(Duration.ofMillis(100), Duration.ofHours(1)),
                    "How often the load balancer tests whether notifications of the database arrive.")
            .defaultsTo("15s");
    static final Key<Duration> PULL_INTERVAL = Key.of(
                    "pull-interval",
                    ScalarTypes.duration(Duration.ofSeconds(1), Duration.ofHours(1)),
                    "How often the load balancer asks the database for changes while notifications do not arrive.")
            .defaultsTo("60s");

    static final Key<Values> STORE = Key.of(
            "store",
            ObjectType.implied(
                    TYPE,
                    URL,
                    Key.of("user", ScalarTypes.TEXT, "Role of the load balancers in the database.")
                            .defaultsTo("scrimp"),
                    Key.of("password", ScalarTypes.TEXT, "Password of that role.")
                            .masked(),
                    Key.of(
                                    "timeout",
                                    ScalarTypes.duration(Duration.ofSeconds(1), Duration.ofMinutes(1)),
                                    "How long to wait for a connection to the database, for an answer and for a probe.")
                            .defaultsTo("5s"),
                    PROBE_INTERVAL,
                    PULL_INTERVAL),
            "Where the shared configuration is kept. A change needs a restart.");

    @Override
    public Key<Values> key() {
        return STORE;
    }

    /** The messages do not repeat the URL, because it may contain a password. */
    @Override
    public void check(Values store, Values root, ProblemList problems) {
        if (store.is(TYPE, StoreConfig.Type.POSTGRESQL::equals) && !store.has(URL)) {
            problems.add(store.origin(TYPE), store.path(URL), "is required with type postgresql");
        }
        if (store.is(
                URL, url -> url.contains("@") || url.toLowerCase(Locale.ROOT).contains("password="))) {
            problems.add(store, URL, "must not contain a login, because it is shown; use the keys user and password");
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
