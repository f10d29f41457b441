package io.scrimplb.app.core.config;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ConfigNode.Scalar;
import io.scrimplb.app.model.schema.ConfigNode.Sequence;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.QuotedText;
import io.scrimplb.app.model.schema.ValueOrigin;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.Invitation;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Values from command-line flags, which override all others.
 *
 * @param join load balancers to join, {@code host} or {@code host:port}, which replace the provider; or an invitation
 * @param applications added to those of the file; replaces an application with the same name
 * @param adminAddress {@code host:port} or {@code off}
 * @param tunnel {@code on}, {@code auto} or {@code off}
 * @param docker the value of {@code --docker}, or {@link #NO_DOCKER}
 * @param onlyContainers whether {@code --only-containers} was given
 * @param acme the e-mail address for automatic certificates; it also accepts the terms of the authority
 * @param onlyOrchestrator whether the load balancer opens no port for clients, and is never handed out to them
 */
public record Overrides(
        List<String> join,
        List<ApplicationFlag> applications,
        Optional<String> adminAddress,
        Optional<String> tunnel,
        Optional<String> docker,
        boolean onlyContainers,
        Optional<String> acme,
        boolean onlyOrchestrator) {
    /** No flags. */
    public static final Overrides NONE = new Overrides(List.of(), List.of(), Optional.empty(), Optional.empty());

    /** The value of {@link #docker} that stands for {@code --no-docker}. */
    public static final String NO_DOCKER = "off";

    private static final ValueOrigin JOIN = new ValueOrigin.Flag("--join");
    private static final ValueOrigin APP = new ValueOrigin.Flag("--app");
    private static final ValueOrigin ADMIN = new ValueOrigin.Flag("--admin-address");
    private static final ValueOrigin TUNNEL = new ValueOrigin.Flag("--tunnel");

    public Overrides {
        join = List.copyOf(join);
        applications = List.copyOf(applications);
    }

    /** For any command but {@code orchestrator}. */
    public Overrides(
            List<String> join,
            List<ApplicationFlag> applications,
            Optional<String> adminAddress,
            Optional<String> tunnel) {
        this(join, applications, adminAddress, tunnel, Optional.empty(), false, Optional.empty(), false);
    }

    /** The same flags for the command {@code orchestrator}. */
    public Overrides forOrchestrator() {
        return new Overrides(join, applications, adminAddress, tunnel, docker, onlyContainers, Optional.empty(), true);
    }

    /** The same flags with {@code --acme}, if there is an address. */
    public Overrides withAcme(Optional<String> email) {
        return new Overrides(join, applications, adminAddress, tunnel, docker, onlyContainers, email, onlyOrchestrator);
    }

    /** The same flags with {@code --docker}, if it was given. */
    public Overrides withDocker(Optional<String> labels) {
        return new Overrides(join, applications, adminAddress, tunnel, labels, onlyContainers, acme, onlyOrchestrator);
    }

    /** The same flags with or without {@code --only-containers}. */
    public Overrides withOnlyContainers(boolean only) {
        return new Overrides(join, applications, adminAddress, tunnel, docker, only, acme, onlyOrchestrator);
    }

    /** As {@link #parseJoin}, for {@code --acme}. */
    public static String parseAcme(String text) {
        if (!text.matches("[^@\\s]+@[^@\\s]+")) {
            throw new IllegalArgumentException(
                    "expected your e-mail address, such as me@example.com, not " + QuotedText.quote(text));
        }
        return text;
    }

    /**
     * Checks the value of {@code --join}. Throws an {@link IllegalArgumentException} with one line if it is invalid.
     */
    public static String parseJoin(String text) {
        if (text.matches("(?s)scrimp-(token|secret|api)-.{20,}")) {
            throw new IllegalArgumentException(
                    "takes an address or an invitation, not a token or a secret; 'scrimp invite' on a load balancer prints the command");
        }
        return Invitation.isMeant(text) ? text : checked(NetworkTypes.HOST_OPTIONAL_PORT, text);
    }

    /** As {@link #parseJoin}, for {@code --admin-address}. */
    public static String parseAdminAddress(String text) {
        return checked(NetworkTypes.ADMIN_ADDRESS, text);
    }

    private static String checked(ScalarType<?> type, String text) {
        try {
            type.parse(text);
            return text;
        } catch (BadValueException bad) {
            throw new IllegalArgumentException(bad.reason(), bad);
        }
    }

    /**
     * The file and the environment with these values merged over them.
     *
     * @param role decides whose sections the flags set; those of both roles if it is empty
     */
    Mapping over(ConfigSchema schema, Optional<Role> role, Mapping lower) {
        Mapping below = lower;
        Map<String, ConfigNode> values = new LinkedHashMap<>();
        adminAddress.ifPresent(address -> values.put(ScrimpSchema.ADMIN_ADDRESS.name(), Scalar.of(ADMIN, address)));
        join.stream()
                .filter(Invitation::isMeant)
                .forEach(text -> values.put(ScrimpSchema.INVITATION.name(), Scalar.of(JOIN, text)));
        List<String> hosts =
                join.stream().filter(text -> !Invitation.isMeant(text)).toList();
        if (!hosts.isEmpty()) {
            below = below.without(ScrimpSchema.PROVIDER_CONFIG.name());
            Sequence addresses = Sequence.ofCommaSeparated(String.join(",", hosts), JOIN);
            values.put(ScrimpSchema.PROVIDER.name(), Scalar.of(JOIN, "manual"));
            values.put(
                    ScrimpSchema.PROVIDER_CONFIG.name(),
                    Mapping.of(JOIN, Map.of(ProviderSchema.ADDRESSES.name(), addresses)));
        }
        Map<String, ConfigNode> balancer = valuesFor(schema, Role.LOAD_BALANCER, role);
        if (!balancer.isEmpty()) {
            ValueOrigin origin = balancer.values().iterator().next().origin();
            values.put(ScrimpSchema.LOAD_BALANCER_CONFIG.name(), Mapping.of(origin, balancer));
        }
        Map<String, ConfigNode> backend = valuesFor(schema, Role.BACKEND, role);
        if (!applications.isEmpty()) {
            backend.put(ScrimpSchema.APPLICATIONS.name(), withApplicationsOf(below));
        }
        tunnel.ifPresent(mode -> backend.put(ScrimpSchema.TUNNEL.name(), Scalar.of(TUNNEL, mode)));
        if (onlyContainers) {
            backend.put(
                    ScrimpSchema.ONLY_CONTAINERS.name(), Scalar.of(new ValueOrigin.Flag("--only-containers"), "true"));
        }
        if (!backend.isEmpty()) {
            values.put(ScrimpSchema.BACKEND_CONFIG.name(), Mapping.of(applications.isEmpty() ? TUNNEL : APP, backend));
        }
        return LayerMerge.merge(schema, Mapping.of(ValueOrigin.DEFAULT, values), below);
    }

    /** The values that the flags set in the sections of {@code owner}, by the names of the sections. */
    private Map<String, ConfigNode> valuesFor(ConfigSchema schema, Role owner, Optional<Role> running) {
        Map<String, ConfigNode> values = new LinkedHashMap<>();
        if (running.orElse(owner) != owner) {
            return values;
        }
        for (ConfigSection section : schema.sections(owner)) {
            section.fromFlags(this).ifPresent(keys -> values.put(section.key().name(), keys));
        }
        return values;
    }

    private Sequence withApplicationsOf(Mapping below) {
        List<ConfigNode> all = new ArrayList<>();
        below.find(ScrimpSchema.BACKEND_CONFIG, Mapping.class)
                .flatMap(backend -> backend.find(ScrimpSchema.APPLICATIONS, Sequence.class))
                .ifPresent(listed -> all.addAll(listed.elements()));
        all.removeIf(element -> element instanceof Mapping application
                && application
                        .find(ApplicationSchema.NAME, Scalar.class)
                        .filter(name -> applications.stream()
                                .anyMatch(flag -> ApplicationVersion.nameIn(flag.name())
                                        .equals(ApplicationVersion.nameIn(name.text()))))
                        .isPresent());
        applications.forEach(flag -> all.add(flag.toNode(APP)));
        return new Sequence(APP, all);
    }
}
