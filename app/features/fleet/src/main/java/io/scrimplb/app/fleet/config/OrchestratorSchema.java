package io.scrimplb.app.fleet.config;

import io.scrimplb.app.fleet.config.OrchestratorConfig.Group;
import io.scrimplb.app.fleet.config.OrchestratorConfig.Metric;
import io.scrimplb.app.fleet.config.OrchestratorConfig.ProviderType;
import io.scrimplb.app.fleet.config.OrchestratorConfig.Rule;
import io.scrimplb.app.fleet.config.OrchestratorConfig.Timing;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.ConfigSection;
import io.scrimplb.app.platform.dnsprovider.DnsProviderSchema;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Declares and validates the {@code orchestrator} section of the configuration. */
public final class OrchestratorSchema implements ConfigSection {
    private static final int MAX_GROUP_SIZE = 100;
    private static final int MAX_APPLICATIONS = 20;

    private static final ScalarType<Double> NUMBER = new ScalarType<>("number", text -> {
        if (!text.matches("[0-9]{1,15}(\\.[0-9]{1,15})?")) {
            throw new BadValueException("must be a number without a unit, such as 70, not " + QuotedText.quote(text));
        }
        return Double.valueOf(text);
    });

    private static final Key<Metric> METRIC = Key.of(
            "metric",
            ScalarTypes.choice("metric", Metric.class),
            "Metric to watch, averaged over the machines: 'cpu' or 'memory' in percent, 'requests' per"
                    + " second, or 'bandwidth' in Mbit/s. 'p99' is the latency of the slowest machine, in ms.");
    private static final Key<String> QUERY = Key.of(
            "query", ScalarTypes.TEXT, "PromQL query that returns a single value. Use either this key or 'metric'.");
    private static final Key<Double> ABOVE = Key.of(
                    "above",
                    NUMBER,
                    "Upper threshold of this rule. A machine is added if any rule is above its upper threshold.")
            .mandatory();
    private static final Key<Double> BELOW = Key.of(
                    "below",
                    NUMBER,
                    "Lower threshold of this rule. A machine is removed if every rule is below its lower threshold.")
            .mandatory();

    private static final Key<ProviderType> TYPE = Key.of(
                    "type", ScalarTypes.choice("type", ProviderType.class), "How machines are created and removed.")
            .mandatory();
    private static final Key<String> START = Key.of(
                    "start",
                    ScalarTypes.TEXT,
                    "Shell commands that start Scrimp on a new machine. Pass $JOIN to Scrimp; it expands to"
                            + " the flags needed to join this cluster.")
            .mandatory()
            .masked();
    private static final Key<Path> COMMAND = Key.of(
            "command",
            ScalarTypes.FILE,
            "Program that the 'command' provider runs. Its arguments are 'add' or 'remove', the"
                    + " machine name, and a term number that increases whenever another orchestrator takes"
                    + " over.");
    private static final Key<URI> URL = Key.of(
            "url",
            ScalarTypes.URL,
            "URL to which requests to add and remove machines are sent. Required for the 'webhook'"
                    + " provider. Cloud providers default to their public API.");
    private static final Key<String> TOKEN = Key.of(
                    "token", DnsProviderSchema.BEARER, "For a cloud or a webhook: the bearer token.")
            .masked();
    private static final Key<String> REGION = Key.of("region", ScalarTypes.TEXT, "For a cloud: region or location.");
    private static final Key<String> SIZE = Key.of("size", ScalarTypes.TEXT, "For a cloud: size or server type.");
    private static final Key<String> IMAGE = Key.of("image", ScalarTypes.TEXT, "For a cloud: id of your snapshot.");
    private static final Key<List<String>> SSH_KEYS =
            Key.of("ssh-keys", new ListType<>("ids", ScalarTypes.TEXT), "For a cloud: SSH keys for root.");
    private static final Key<String> NETWORK =
            Key.of("network", ScalarTypes.TEXT, "For a cloud: id of the VPC or private network.");

    private static final Key<Integer> MIN = Key.of(
                    "min",
                    ScalarTypes.integer(1, MAX_GROUP_SIZE),
                    "Minimum number of machines, including those that you manage yourself.")
            .defaultsTo("1");
    private static final Key<Integer> MAX = Key.of(
            "max",
            ScalarTypes.integer(1, MAX_GROUP_SIZE),
            "Maximum number of machines, including those that you manage yourself and those that are"
                    + " starting or stopping. Scaling is disabled unless this is set.");
    private static final Key<List<Values>> RULES = Key.of(
            "rules",
            new ListType<>("rules", ObjectType.optional(METRIC, QUERY, ABOVE, BELOW)),
            "When to add and remove machines. Without rules, the number of machines is kept at 'min'.");
    private static final Key<Values> ACTUATOR = Key.of(
            "actuator",
            ObjectType.optional(TYPE, START, COMMAND, URL, TOKEN, REGION, SIZE, IMAGE, SSH_KEYS, NETWORK),
            "How machines are created and removed.");
    private static final List<Key<?>> TIMING = List.of(
            time("sustain", "1m", "How long a condition must persist before a machine is added or removed."),
            time(
                    "cool-down",
                    "5m",
                    "How long to wait before applying the rules again after a machine is added or removed, or"
                            + " after another orchestrator takes over."),
            time("join-timeout", "10m", "A new machine that is not ready within this time is removed."),
            time(
                    "drain-time",
                    "1m",
                    "Time that a machine gets to finish its requests before it is told to stop. It then gets"
                            + " the same time again to shut down. The value should exceed both the DNS TTL and"
                            + " timeouts.drain."),
            time(
                    "lost-after",
                    "10m",
                    "A machine created by the orchestrator is removed if it has been disconnected from the"
                            + " cluster for this long."));

    private static final Key<String> NAME =
            Key.of("name", ScalarTypes.NAME, "Name of the application.").mandatory();
    private static final Key<List<String>> DOMAINS = Key.of(
            "domains",
            ListType.narrowing("domains", NetworkTypes.DOMAIN),
            "Domains that a new backend may claim with its join token. Default: any.");
    private static final Key<List<Values>> APPLICATIONS = Key.of(
            "applications",
            new ListType<>("applications", group(NAME, DOMAINS)),
            "Applications whose backends are scaled.");
    private static final Key<String> PRIMARY = Key.of(
            "primary",
            ScalarTypes.TEXT,
            "Host name of the one member that adds and removes machines. Required unless the store is"
                    + " 'postgresql' or 'dry-run' is true.");
    private static final Key<Boolean> DRY_RUN = Key.of(
                    "dry-run",
                    ScalarTypes.BOOLEAN,
                    "Only reports scaling decisions as events, without carrying them out.")
            .defaultsTo("false");
    private static final Key<URI> PROMETHEUS =
            Key.of("prometheus", ScalarTypes.URL, "Prometheus server that evaluates the queries in 'rules'.");

    static final Key<Values> ORCHESTRATOR = Key.of(
            "orchestrator",
            group(PRIMARY, DRY_RUN, PROMETHEUS, APPLICATIONS),
            "Adds and removes load balancers and backends. Changing it requires a restart.");

    @Override
    public Key<Values> key() {
        return ORCHESTRATOR;
    }

    private static Key<Duration> time(String name, String usual, String doc) {
        return Key.of(name, ScalarTypes.duration(Duration.ofSeconds(1), Duration.ofDays(1)), doc)
                .defaultsTo(usual);
    }

    private static ObjectType group(Key<?>... own) {
        List<Key<?>> keys = new ArrayList<>(List.of(MIN, MAX, RULES, ACTUATOR));
        keys.addAll(TIMING);
        keys.addAll(List.of(own));
        return new ObjectType(false, keys);
    }

    @Override
    public void check(Values all, Values root, ProblemList problems) {
        boolean database =
                root.is(StoreSchema.STORE, store -> store.is(StoreSchema.TYPE, StoreConfig.Type.POSTGRESQL::equals));
        if (database && all.has(PRIMARY)) {
            problems.add(
                    all,
                    PRIMARY,
                    "has no effect with the postgresql store, because the database then decides which"
                            + " orchestrator is in charge; remove the key");
        } else if (!database && !all.has(PRIMARY) && !all.is(DRY_RUN, dry -> dry)) {
            // Without a database, the operator must choose which orchestrator manages the machines. An election is
            // unsafe, because a network partition could produce two winners.
            problems.add(
                    all,
                    PRIMARY,
                    "is required unless the store is postgresql; set it to the host name of the one member"
                            + " that adds and removes machines");
        }
        List<Values> applications = all.find(APPLICATIONS).orElse(List.of());
        if (applications.size() > MAX_APPLICATIONS) {
            problems.add(all, APPLICATIONS, "has more than " + MAX_APPLICATIONS + " applications");
        }
        if (all.has(MAX) || all.has(ACTUATOR) || all.is(RULES, rules -> !rules.isEmpty()) || applications.isEmpty()) {
            checkGroup(all, all, problems);
        }
        Set<String> names = new HashSet<>();
        for (Values application : applications) {
            checkGroup(application, all, problems);
            if (application.is(NAME, name -> !names.add(name))) {
                problems.add(application, NAME, "is listed twice");
            }
            for (Values rule : application.find(RULES).orElse(List.of())) {
                if (rule.is(METRIC, Metric.BANDWIDTH::equals)) {
                    problems.add(rule, METRIC, "'bandwidth' is not measured for an application; use 'query' instead");
                }
            }
        }
    }

    private static void checkGroup(Values group, Values all, ProblemList problems) {
        if (!group.has(MAX)) {
            problems.add(
                    group,
                    MAX,
                    "is required; set it to the maximum number of machines that you are willing to pay for");
        } else if (group.is(MAX, max -> group.is(MIN, min -> min > max))) {
            problems.add(group, MAX, "is less than min");
        }
        if (!group.has(ACTUATOR) && !all.is(DRY_RUN, dry -> dry)) {
            problems.add(group, ACTUATOR, "is required, unless dry-run is true");
        }
        for (Values rule : group.find(RULES).orElse(List.of())) {
            if (rule.has(METRIC) == rule.has(QUERY)) {
                problems.add(rule, METRIC, "a rule needs either a metric or a query");
            } else if (rule.has(QUERY) && !all.has(PROMETHEUS)) {
                problems.add(rule, QUERY, "requires orchestrator.prometheus to be set");
            }
            if (rule.is(BELOW, below -> rule.is(ABOVE, above -> below >= above))) {
                problems.add(
                        rule, BELOW, "must be less than 'above', or machines would be added and removed constantly");
            }
        }
        group.find(ACTUATOR).ifPresent(actuator -> checkActuator(actuator, problems));
    }

    private static void checkActuator(Values actuator, ProblemList problems) {
        actuator.find(TYPE).ifPresent(type -> {
            List<Key<?>> needed = switch (type) {
                case COMMAND -> List.of(COMMAND);
                case WEBHOOK -> List.of(URL);
                case PROCESS -> List.of();
                case DIGITALOCEAN, HETZNER -> List.of(TOKEN, REGION, SIZE, IMAGE);
            };
            needed.stream()
                    .filter(key -> !actuator.has(key))
                    .forEach(key -> problems.add(actuator, key, "is required with this type"));
        });
    }

    @Override
    public OrchestratorConfig toConfig(Values all, Values root) {
        List<Group> groups = new ArrayList<>();
        if (all.has(MAX)) {
            groups.add(toGroup(all, Optional.empty(), List.of()));
        }
        for (Values application : all.need(APPLICATIONS)) {
            groups.add(toGroup(application, application.find(NAME), application.need(DOMAINS)));
        }
        return new OrchestratorConfig(all.find(PRIMARY), all.need(DRY_RUN), all.find(PROMETHEUS), groups);
    }

    private static Group toGroup(Values group, Optional<String> application, List<String> domains) {
        return new Group(
                application,
                domains,
                group.need(MIN),
                group.need(MAX),
                group.need(RULES).stream().map(rule -> rule.to(Rule.class)).toList(),
                group.to(Timing.class),
                group.find(ACTUATOR).map(OrchestratorSchema::toProvider));
    }

    private static OrchestratorConfig.Provider toProvider(Values actuator) {
        return new OrchestratorConfig.Provider(
                actuator.need(TYPE),
                actuator.need(START),
                actuator.find(COMMAND),
                actuator.find(URL),
                actuator.find(TOKEN).orElse(""),
                new OrchestratorConfig.Server(
                        actuator.find(REGION).orElse(""),
                        actuator.find(SIZE).orElse(""),
                        actuator.find(IMAGE).orElse(""),
                        actuator.need(SSH_KEYS),
                        actuator.find(NETWORK).orElse("")));
    }
}
