package io.scrimplb.app.platform.config;

import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.model.schema.EffectiveValue;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.application.ApplicationSchema;
import io.scrimplb.app.platform.config.application.LocalTargetSchema;
import io.scrimplb.app.platform.config.application.SleepSchema;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.membership.trust.Invitation;
import io.scrimplb.membership.trust.JoinToken;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The top-level keys of the configuration. Large objects have their own schemas. {@link ConfigSchema} adds the keys of
 * the feature modules.
 */
public final class ScrimpSchema {

    static final Key<Boolean> LB = Key.of(
            "lb",
            ScalarTypes.BOOLEAN,
            "Role of this file: true for a load balancer, false for a backend. It must match the command.");
    static final Key<InetAddress> BIND_ADDRESS = Key.of(
            "bind-address",
            NetworkTypes.ADDRESS,
            "Address on which the cluster port listens; for the ports that clients use, see listen-address."
                    + " If the machine does not have it yet, as with a VPN during"
                    + " the boot, sites are served meanwhile and the port opens when it appears. Default: loopback on a"
                    + " backend, to which nobody connects, and all addresses on a load balancer. But a load balancer that"
                    + " generated its own secret listens only on loopback until you create an invitation or a join token,"
                    + " or set provider, resolver, advertise-address or advertise-port. If the cluster has no"
                    + " secret, public addresses are not allowed, so the default (and 0.0.0.0) means the machine's"
                    + " first private address, or loopback if it has none. A load balancer prefers a private address of"
                    + " the IP version or interface that its 'resolver' names.");
    static final Key<Integer> PORT = Key.of(
            "port",
            NetworkTypes.BIND_PORT,
            "Cluster port. Default: " + ClusterConfig.LOAD_BALANCER_PORT + " on a load balancer, "
                    + ClusterConfig.BACKEND_PORT
                    + " on a backend. If the port is in use, a backend takes the next free one. 0 lets the system"
                    + " choose.");
    static final Key<String> CLUSTER_NAME = Key.of(
                    "cluster-name", ScalarTypes.NAME, "Name of the cluster. It must be the same on all members.")
            .defaultsTo("scrimp");
    static final Key<String> CLUSTER_SECRET = Key.of(
                    "cluster-secret",
                    SecretChecks.SECRET,
                    "Secret shared by all members, used to authenticate them and to encrypt cluster"
                            + " traffic. Default: the secret stored in state-dir. The first load balancer"
                            + " generates that secret.")
            .masked();
    static final Key<Boolean> OPEN_CLUSTER = Key.of(
                    "open-cluster",
                    ScalarTypes.BOOLEAN,
                    "Runs a load balancer without a secret, unless it has a cluster-secret or was invited. Anybody on"
                            + " its private network can then join and take over any domain.")
            .defaultsTo("false");

    static final Key<String> PREVIOUS_CLUSTER_SECRET = Key.of(
                    "previous-cluster-secret",
                    SecretChecks.SECRET,
                    "The previous cluster secret. Set it while you change cluster-secret on one member at"
                            + " a time, so that both secrets are accepted.")
            .masked();
    static final Key<Boolean> ALLOW_WEAK_SECRET = Key.of(
                    "allow-weak-secret",
                    ScalarTypes.BOOLEAN,
                    "Accepts a secret that is short or predictable. Anyone who reaches the cluster port"
                            + " can then guess the secret offline.")
            .defaultsTo("false");
    static final Key<JoinToken> JOIN_TOKEN = Key.of(
                    "join-token",
                    SecretChecks.JOIN_TOKEN,
                    "Lets a backend join without the secret, and limits the domains, ports and addresses"
                            + " that its applications can use. Create a token with 'scrimp token create'.")
            .masked();
    static final Key<Invitation> INVITATION = Key.of(
                    "invitation",
                    SecretChecks.INVITATION,
                    "Invitation printed by 'scrimp invite'. Setting this key is equivalent to using"
                            + " --join. The invitation is used on the first start and can be left in the file"
                            + " afterwards. With an invitation, you need neither cluster-secret nor join-token.")
            .masked();
    static final Key<InetAddress> ADVERTISE_ADDRESS = Key.of(
            "advertise-address",
            NetworkTypes.ADDRESS,
            "Address at which others reach this member and its applications. Set it behind NAT and in"
                    + " containers. Default: bind-address, if that names one address, and otherwise"
                    + " the address found by 'resolver'.");
    static final Key<Integer> ADVERTISE_PORT = Key.of(
                    "advertise-port",
                    NetworkTypes.BIND_PORT,
                    "Port at which others reach this member. Set it if NAT or a container changes the port. 0 means"
                            + " the port on which the member listens.")
            .defaultsTo("0");
    public static final Key<String> PROVIDER = Key.of(
                    "provider",
                    ProviderSchema.PROVIDER_TYPE,
                    "Where the addresses of load balancers are stored, so that other members find them. 'dummy' stores nothing.")
            .defaultsTo("dummy");
    static final Key<Values> PROVIDER_CONFIG =
            Key.of("provider-config", ProviderSchema.ANY, "Settings of the provider, listed at the end of this page.");
    public static final Key<String> RESOLVER = Key.of(
                    "resolver",
                    NetworkTypes.RESOLVER,
                    "How this member determines its own address. A load balancer stores this address in"
                            + " the 'provider', where other members look it up. Unless bind-address names one"
                            + " address, this is also the default advertise-address, and the member joins once it is"
                            + " found. 'auto' uses the source address of the default route.")
            .defaultsTo("auto");
    static final Key<Optional<HostPort>> ADMIN_ADDRESS = Key.of(
            "admin-address",
            NetworkTypes.ADMIN_ADDRESS,
            "Address for health checks, metrics and status. Default: 127.0.0.1:9494 on a load balancer,"
                    + " 127.0.0.1:9495 on a backend.");
    static final Key<String> ADMIN_TOKEN = Key.of(
                    "admin-token",
                    ScalarTypes.TEXT,
                    "Bearer token that clients of the admin address must send. Default: a generated token, which is in"
                            + " admin-lb/token or admin-backend/token in the state directory.")
            .masked();
    static final Key<Boolean> GENERATE_ADMIN_TOKEN = Key.of(
            "generate-admin-token",
            ScalarTypes.BOOLEAN,
            "Has no effect, because a token is always generated if admin-token is not set.");

    static final Key<Path> APPLICATION_CONFIG_DIR = Key.of(
            "application-config-dir",
            ScalarTypes.FILE,
            "Directory with *.yaml, *.yml and *.json files, each with one application or a list of them."
                    + " Changes apply without a restart. The files cannot refer to environment variables, and"
                    + " symbolic links"
                    + " that point outside the directory are not followed. Default: cluster/apps.d in the state directory"
                    + " of a load balancer, or backend/apps.d in that of a backend.");
    static final Key<List<Path>> ALLOWED_DIRS = withPackagedDefault(
            "/srv,/var/www,/run/php",
            Key.of(
                    "allowed-dirs",
                    new ListType<>("directories", LocalTargetSchema.DIRECTORY),
                    "Directories that applications defined in application-config-dir may use for files"
                            + " and Unix sockets. With 'follow-links: true', symbolic links may also point into"
                            + " these directories. Default: /srv, /var/www and /run/php if Scrimp LB was installed"
                            + " from the Debian package, the archive or the image, otherwise none. 'scrimp add' also allows the"
                            + " paths that you give it."));
    public static final Key<List<Values>> APPLICATIONS = Key.of(
            "applications",
            new ListType<>("applications", ApplicationSchema.APPLICATION),
            "Applications on this machine. Run 'scrimp reload' to apply changes.");
    static final Key<TunnelMode> TUNNEL = Key.of(
            "tunnel",
            ScalarTypes.choice("mode", TunnelMode.class),
            "Whether requests reach this backend through encrypted connections that it opens to the load"
                    + " balancers. 'on' always uses these tunnels. 'auto' uses them unless the load balancer can"
                    + " reach the backend over a private network. Default: 'auto', or 'off' in a cluster without a"
                    + " secret, where tunnels are not possible.");

    /** The keys that every member needs to join the cluster and to be administered. */
    public static final List<Key<?>> MEMBER = List.of(
            LB,
            BIND_ADDRESS,
            PORT,
            CLUSTER_NAME,
            CLUSTER_SECRET,
            OPEN_CLUSTER,
            PREVIOUS_CLUSTER_SECRET,
            ALLOW_WEAK_SECRET,
            JOIN_TOKEN,
            INVITATION,
            ADVERTISE_ADDRESS,
            ADVERTISE_PORT,
            PROVIDER,
            PROVIDER_CONFIG,
            RESOLVER,
            ADMIN_ADDRESS,
            ADMIN_TOKEN,
            GENERATE_ADMIN_TOKEN);

    private ScrimpSchema() {}

    private static <T> Key<T> withPackagedDefault(String text, Key<T> key) {
        return Installation.CURRENT == Installation.JAR ? key : key.defaultsTo(text);
    }

    /** Returns the keys for this machine's applications, including the sections of the feature modules. */
    static List<Key<?>> backendWith(List<Key<?>> sections) {
        List<Key<?>> keys = new ArrayList<>(List.of(APPLICATION_CONFIG_DIR, ALLOWED_DIRS, SleepSchema.ALLOWED_UNITS));
        keys.addAll(sections);
        keys.addAll(List.of(TUNNEL, APPLICATIONS));
        return keys;
    }

    /**
     * Fills in role-specific defaults for display. If the role is unknown, shows both the load balancer and the backend
     * default.
     */
    public static List<EffectiveValue> withRoleDefaults(List<EffectiveValue> values, Values root, Optional<Role> role) {
        Optional<Role> known = role.or(() -> role(root));
        Map<String, String> defaults = Map.of(
                PORT.name(), byRole(known, ClusterConfig.LOAD_BALANCER_PORT, ClusterConfig.BACKEND_PORT),
                ADMIN_ADDRESS.name(), byRole(known, AdminConfig.LOAD_BALANCER_DEFAULT, AdminConfig.BACKEND_DEFAULT));
        return values.stream()
                .map(value -> value.text().equals(EffectiveValue.NOT_SET) && defaults.containsKey(value.path())
                        ? new EffectiveValue(value.path(), defaults.get(value.path()), value.origin())
                        : value)
                .toList();
    }

    private static String byRole(Optional<Role> role, Object loadBalancer, Object backend) {
        return role.map(known -> String.valueOf(known == Role.LOAD_BALANCER ? loadBalancer : backend))
                .orElse(loadBalancer + " (load balancer), " + backend + " (backend)");
    }

    static Optional<Role> role(Values root) {
        return root.find(LB).map(lb -> lb ? Role.LOAD_BALANCER : Role.BACKEND);
    }

    public static ScrimpConfig toConfig(Values root, ConfigSchema schema) {
        Optional<Optional<HostPort>> admin = root.find(ADMIN_ADDRESS);
        LoadBalancerConfig loadBalancer = LoadBalancerSchema.toConfig(root, schema.toRecords(Role.LOAD_BALANCER, root));
        return new ScrimpConfig(
                role(root),
                new ClusterConfig(
                        root.find(BIND_ADDRESS),
                        root.find(PORT),
                        root.need(CLUSTER_NAME),
                        SecretChecks.secret(root, root, CLUSTER_SECRET),
                        SecretChecks.secret(root, root, PREVIOUS_CLUSTER_SECRET),
                        root.find(JOIN_TOKEN),
                        root.find(INVITATION),
                        root.find(ADVERTISE_ADDRESS),
                        root.need(ADVERTISE_PORT),
                        root.need(OPEN_CLUSTER)),
                new SeedSourceConfig(
                        root.need(PROVIDER),
                        ProviderSchema.toJson(root.need(PROVIDER), root.find(PROVIDER_CONFIG)),
                        root.need(RESOLVER)),
                new AdminConfig(
                        admin.flatMap(address -> address),
                        admin.isPresent() && admin.get().isEmpty(),
                        root.find(ADMIN_TOKEN)),
                loadBalancer,
                new BackendConfig(
                        root.find(APPLICATION_CONFIG_DIR),
                        root.need(ALLOWED_DIRS),
                        root.need(SleepSchema.ALLOWED_UNITS),
                        loadBalancer.timeouts().drain(),
                        root.need(APPLICATIONS).stream()
                                .flatMap(values -> ApplicationSchema.toConfigs(values, operatorDirs(root)).stream()
                                        .map(application ->
                                                application.withOrigin(ConfigOrigins.ofApplication(values, root))))
                                .toList(),
                        root.find(TUNNEL),
                        schema.toRecords(Role.BACKEND, root)));
    }

    /**
     * Returns the directory rules for applications defined in the main configuration file. The operator writes that
     * file, so these applications are not confined to {@code allowed-dirs}.
     */
    static AllowedDirs operatorDirs(Values root) {
        return AllowedDirs.unrestricted(root.need(ALLOWED_DIRS));
    }
}
