package io.scrimplb.app.platform.config.settings;

import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ConfigNode.Scalar;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.HashKey;
import io.scrimplb.proxy.spec.RequestCost;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Defines the configuration keys {@code balance} and {@code sticky}. */
public final class BalanceSchema {
    private static final Pattern HASH_KEY =
            Pattern.compile("(client|path)|(header|cookie):([!#$%&'*+.^_`|~0-9A-Za-z-]{1,128})");

    /** An upper bound that exceeds the memory of any machine. */
    private static final long MAX_MEMORY_BYTES = 64L << 40;

    static final ScalarType<HashKey> HASH_KEY_TYPE =
            new ScalarType<>("client | path | header:NAME | cookie:NAME", text -> {
                Matcher matcher = HASH_KEY.matcher(text);
                if (!matcher.matches()) {
                    throw new BadValueException(
                            "must be 'client', 'path', 'header:NAME' or 'cookie:NAME', not " + QuotedText.quote(text));
                }
                boolean named = matcher.group(1) == null;
                String source = matcher.group(named ? 2 : 1).toUpperCase(Locale.ROOT);
                return new HashKey(HashKey.Source.valueOf(source), named ? matcher.group(3) : "");
            });

    static final Key<BalancePolicy> POLICY = Key.of("policy", ScalarTypes.choice("policy", policies()), "The policy.")
            .mandatory();
    static final Key<HashKey> HASH = Key.of(
            "key",
            HASH_KEY_TYPE,
            "For the 'hash' policy: the part of a request that selects the endpoint. Requests with the"
                    + " same value go to the same endpoint. Default: 'client', which is the client's address.");
    static final Key<String> COST_PATH =
            Key.of("path", ScalarTypes.PATH_PREFIX, "Matches only requests whose path has this prefix.");
    static final Key<String> COST_HEADER =
            Key.of("header", ScalarTypes.NAME, "Matches only requests that have this header.");
    static final Key<Double> COST_CPU =
            Key.of("cpu", ScalarTypes.CORES, "CPU cores that a request uses.").defaultsTo("0.1");
    static final Key<Long> COST_MEMORY = Key.of(
                    "memory", ScalarTypes.size(1, MAX_MEMORY_BYTES), "Memory that a request uses.")
            .defaultsTo("8m");
    static final Key<List<Values>> COSTS = Key.of(
            "costs",
            new ListType<>("costs", ObjectType.optional(COST_PATH, COST_HEADER, COST_CPU, COST_MEMORY)),
            "For the 'drf' policy: resources that a request uses while it runs. A request uses the first"
                    + " entry of this list that it matches.");

    public static final Key<Values> BALANCE = Key.of(
                    "balance",
                    ObjectType.withShorthand(POLICY, HASH, COSTS),
                    "How the load balancer picks an endpoint. See [Balancing](../concepts/balancing.md).")
            .defaultsTo("p2c");
    static final Key<Boolean> STICKY = Key.of(
                    "sticky",
                    ScalarTypes.BOOLEAN,
                    "Uses a cookie to keep each client on the endpoint that served its first request. Only"
                            + " for HTTP.")
            .defaultsTo("false");

    private BalanceSchema() {}

    private static Map<String, BalancePolicy> policies() {
        Map<String, BalancePolicy> byName = new LinkedHashMap<>();
        BalancePolicy.ALL.forEach(policy -> byName.put(policy.name(), policy));
        return byName;
    }

    static BalancePolicy policy(Values balance) {
        BalancePolicy policy = balance.need(POLICY);
        if (policy instanceof BalancePolicy.Hash) {
            return new BalancePolicy.Hash(balance.find(HASH).orElse(HashKey.CLIENT));
        }
        if (policy instanceof BalancePolicy.DominantResource) {
            return new BalancePolicy.DominantResource(
                    balance.need(COSTS).stream().map(BalanceSchema::cost).toList());
        }
        return policy;
    }

    /** Returns the parameters that are set but not used by the chosen policy. */
    public static List<Key<?>> unused(Mapping balance) {
        String policy = balance.find(POLICY, Scalar.class).map(Scalar::text).orElse("");
        List<Key<?>> unused = new ArrayList<>();
        if (!policy.equalsIgnoreCase("hash")
                && balance.find(HASH, ConfigNode.class).isPresent()) {
            unused.add(HASH);
        }
        if (!policy.equalsIgnoreCase("drf")
                && balance.find(COSTS, ConfigNode.class).isPresent()) {
            unused.add(COSTS);
        }
        return unused;
    }

    private static RequestCost cost(Values cost) {
        return new RequestCost(
                cost.find(COST_PATH), cost.find(COST_HEADER), cost.need(COST_CPU), cost.need(COST_MEMORY));
    }
}
