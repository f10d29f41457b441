package io.scrimplb.app.fleet.config;

import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.ClusterConfig;
import io.scrimplb.app.platform.config.ConfigChecks;
import io.scrimplb.app.platform.config.ConfigSection;
import io.scrimplb.app.platform.config.ConfigWarnings;
import io.scrimplb.app.platform.config.ProviderSchema;
import io.scrimplb.app.platform.config.ScrimpSchema;
import io.scrimplb.app.platform.config.SecretChecks;
import io.scrimplb.app.platform.config.SeedSourceConfig;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.membership.trust.JoinToken;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;

/** Declares and validates the {@code parents} section of the configuration. */
public final class ParentsSchema implements ConfigSection {

    static final Key<String> PROVIDER = Key.of(
                    "provider",
                    ProviderSchema.PROVIDER_TYPE,
                    "Where the addresses of the parent load balancers are stored.")
            .mandatory();
    static final Key<Values> PROVIDER_CONFIG =
            Key.of("provider-config", ProviderSchema.ANY, "Settings of the provider, listed at the end of this page.");
    static final Key<JoinToken> JOIN_TOKEN = Key.of(
                    "join-token",
                    SecretChecks.JOIN_TOKEN,
                    "Token for joining the parents' cluster. The token limits what this load balancer may"
                            + " offer to the parents. Create a token with 'scrimp token create' on a parent.")
            .masked();
    static final Key<String> CLUSTER_SECRET = Key.of(
                    "cluster-secret",
                    SecretChecks.SECRET,
                    "Secret of the parents' cluster, as an alternative to 'join-token'. The secret grants"
                            + " full access to that cluster.")
            .masked();
    static final Key<String> CLUSTER_NAME = Key.of("cluster-name", ScalarTypes.NAME, "Name of the parents' cluster.")
            .defaultsTo("scrimp");
    static final Key<InetAddress> BIND_ADDRESS = Key.of(
            "bind-address",
            NetworkTypes.ADDRESS,
            "Local address for cluster traffic with the parents, in the same format as the top-level"
                    + " 'bind-address'. If it is set, requests from the parents are also accepted only at this"
                    + " address.");
    static final Key<Integer> PORT = Key.of(
                    "port",
                    NetworkTypes.BIND_PORT,
                    "Port of this member in the parents' cluster. If the port is in use, the next free"
                            + " one is taken. 0 lets the system choose.")
            .defaultsTo("10000");
    static final Key<InetAddress> ADVERTISE_ADDRESS = Key.of(
            "advertise-address",
            NetworkTypes.ADDRESS,
            "Address at which the parents reach this load balancer. By default, it is chosen in the"
                    + " same way as a backend's 'advertise-address'.");
    static final Key<PortRange> PORTS = Key.of(
                    "ports",
                    NetworkTypes.PORT_RANGE,
                    "Range of ports on which this load balancer accepts requests from its parents. Each"
                            + " version of each application uses one port.")
            .defaultsTo("20000-29999");
    static final Key<List<AddressRange>> SOURCE_ADDRESSES = Key.of(
            "source-addresses",
            new ListType<>("networks", NetworkTypes.NETWORK),
            "Networks from which the parents' requests arrive. Needed only if the requests do not"
                    + " come from the parents' cluster addresses, for example because of NAT. Every host in"
                    + " these networks is trusted to report the client's address.");

    static final Key<TunnelMode> TUNNEL = Key.of(
            "tunnel",
            ScalarTypes.choice("mode", TunnelMode.class),
            "Whether this load balancer opens an encrypted tunnel to receive requests from the"
                    + " parents. Works like a backend's 'tunnel' setting. Requires join-token or cluster-secret."
                    + " Default: 'auto' with either, otherwise 'off'.");

    static final Key<Values> PARENTS = Key.of(
            "parents",
            ObjectType.optional(
                    PROVIDER,
                    PROVIDER_CONFIG,
                    JOIN_TOKEN,
                    CLUSTER_SECRET,
                    CLUSTER_NAME,
                    BIND_ADDRESS,
                    PORT,
                    ADVERTISE_ADDRESS,
                    PORTS,
                    SOURCE_ADDRESSES,
                    TUNNEL),
            "Places this load balancer behind other load balancers (its parents), which forward the"
                    + " requests for its applications to it. Changing this section requires a restart.");

    @Override
    public Key<Values> key() {
        return PARENTS;
    }

    @Override
    public void check(Values parents, Values root, ProblemList problems) {
        ConfigChecks checks = new ConfigChecks(problems);
        checks.checkProvider(parents, PROVIDER, PROVIDER_CONFIG);
        if (parents.is(PROVIDER, "dummy"::equals)) {
            problems.add(
                    parents,
                    PROVIDER,
                    "'dummy' stores no addresses, so this load balancer finds no parents; use 'manual' and"
                            + " list their addresses in provider-config, or use the same provider as the parents"
                            + " ('file', 's3', 'http' or 'dns')");
        }
        new SecretChecks(problems).checkStrength(root, parents, CLUSTER_SECRET);
        if (parents.has(CLUSTER_SECRET) && parents.has(JOIN_TOKEN)) {
            problems.add(parents, CLUSTER_SECRET, "is set together with join-token; remove one of the two");
        }
        boolean secured = parents.has(CLUSTER_SECRET) || parents.has(JOIN_TOKEN);
        if (!secured && parents.is(TUNNEL, mode -> mode != TunnelMode.OFF)) {
            problems.add(
                    parents,
                    TUNNEL,
                    "requires join-token or cluster-secret in the same section, so that parents can be"
                            + " authenticated; run 'scrimp token create' on a parent to get a token");
        }
        checks.checkBindAddress(parents, BIND_ADDRESS, secured);
    }

    @Override
    public void warn(Values parents, ConfigWarnings warnings) {
        parents.find(JOIN_TOKEN).ifPresent(token -> warnings.checkToken(token, parents.path(JOIN_TOKEN)));
        warnings.checkProxies(parents.path(SOURCE_ADDRESSES), parents.need(SOURCE_ADDRESSES));
    }

    @Override
    public ParentsConfig toConfig(Values parents, Values root) {
        return new ParentsConfig(
                new ClusterConfig(
                        parents.find(BIND_ADDRESS),
                        parents.find(PORT),
                        parents.need(CLUSTER_NAME),
                        SecretChecks.secret(root, parents, CLUSTER_SECRET),
                        Optional.empty(),
                        parents.find(JOIN_TOKEN),
                        Optional.empty(),
                        parents.find(ADVERTISE_ADDRESS),
                        0,
                        false),
                new SeedSourceConfig(
                        parents.need(PROVIDER),
                        ProviderSchema.toJson(parents.need(PROVIDER), parents.find(PROVIDER_CONFIG)),
                        root.need(ScrimpSchema.RESOLVER)),
                parents.need(PORTS),
                parents.need(SOURCE_ADDRESSES),
                parents.find(TUNNEL));
    }
}
