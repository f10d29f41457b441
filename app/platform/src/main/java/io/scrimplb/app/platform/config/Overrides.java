package io.scrimplb.app.platform.config;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ConfigNode.Scalar;
import io.scrimplb.app.model.schema.ConfigNode.Sequence;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.platform.config.application.ApplicationFlag;
import io.scrimplb.app.platform.config.application.ApplicationSchema;
import io.scrimplb.membership.trust.Invitation;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The values of command-line flags. Flags override all other configuration sources.
 *
 * @param join an invitation, or load balancer addresses ({@code host} or {@code host:port}). Addresses replace the
 *     configured seed provider
 * @param applications additional applications. They override configured applications with the same name
 * @param adminAddress {@code host:port} or {@code off}
 * @param tunnel {@code on}, {@code auto} or {@code off}
 * @param docker the value of {@code --docker}, or {@link #NO_DOCKER}
 * @param acme empty without {@code --acme} and {@code --wildcard}
 * @param onlyOrchestrator whether to run only as an orchestrator, without serving clients
 */
public record Overrides(
        List<String> join,
        List<ApplicationFlag> applications,
        Optional<String> adminAddress,
        Optional<String> tunnel,
        Optional<String> docker,
        Optional<Acme> acme,
        boolean onlyOrchestrator) {
    /**
     * The flags for automatic certificates.
     *
     * @param contact present if the user accepts the CA's terms: the contact email, or an empty string for none
     * @param wildcards those whose challenges are delegated to this load balancer
     */
    public record Acme(Optional<String> contact, List<String> wildcards) {}

    /** No flags. */
    public static final Overrides NONE = new Overrides(
            List.of(), List.of(), Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty(), false);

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

    /** Returns a copy for the {@code orchestrator} command. */
    public Overrides forOrchestrator() {
        return new Overrides(join, applications, adminAddress, tunnel, docker, Optional.empty(), true);
    }

    /**
     * Validates the value of {@code --acme}.
     *
     * @throws IllegalArgumentException with a one-line message if the value is invalid
     */
    public static String parseAcme(String text) {
        if (!text.isEmpty() && !text.matches("[^@\\s]+@[^@\\s]+")) {
            throw new IllegalArgumentException(
                    "expected your e-mail address or no value, not " + QuotedText.quote(text));
        }
        return text;
    }

    /**
     * Parses the value of {@code --wildcard}. The star may be left out, because a shell would expand it.
     *
     * @throws IllegalArgumentException with a one-line message if the value is invalid
     */
    public static String parseWildcard(String text) {
        return NetworkTypes.WILDCARD.parseFlag(text.startsWith("*") ? text : "*." + text);
    }

    /**
     * Validates the value of {@code --join}. Throws an {@link IllegalArgumentException} with a one-line message if it
     * is invalid.
     */
    public static String parseJoin(String text) {
        if (text.matches("(?s)scrimp-(token|secret|api)-.{20,}")) {
            throw new IllegalArgumentException(
                    "takes an address or an invitation, not a token or a secret; to get an invitation, run 'scrimp"
                            + " invite' on a load balancer");
        }
        if (!Invitation.hasPrefix(text)) {
            NetworkTypes.HOST_OPTIONAL_PORT.parseFlag(text);
        }
        return text;
    }

    /**
     * Applies the command-line flags on top of the values from the configuration file and the environment.
     */
    public Mapping over(ConfigSchema schema, Mapping lower) {
        Mapping below = lower;
        Map<String, ConfigNode> values = new LinkedHashMap<>();
        adminAddress.ifPresent(address -> values.put(ScrimpSchema.ADMIN_ADDRESS.name(), Scalar.of(ADMIN, address)));
        join.stream()
                .filter(Invitation::hasPrefix)
                .forEach(text -> values.put(ScrimpSchema.INVITATION.name(), Scalar.of(JOIN, text)));
        List<String> hosts =
                join.stream().filter(text -> !Invitation.hasPrefix(text)).toList();
        if (!hosts.isEmpty()) {
            below = below.without(ScrimpSchema.PROVIDER_CONFIG.name());
            Sequence addresses = Sequence.ofCommaSeparated(String.join(",", hosts), JOIN);
            values.put(ScrimpSchema.PROVIDER.name(), Scalar.of(JOIN, "manual"));
            values.put(
                    ScrimpSchema.PROVIDER_CONFIG.name(),
                    Mapping.of(JOIN, Map.of(ProviderSchema.ADDRESSES.name(), addresses)));
        }
        for (ConfigSection section : schema.sections()) {
            section.fromFlags(this).ifPresent(keys -> values.put(section.key().name(), keys));
        }
        if (!applications.isEmpty()) {
            values.put(ScrimpSchema.APPLICATIONS.name(), withApplicationsOf(below));
        }
        tunnel.ifPresent(mode -> values.put(ScrimpSchema.TUNNEL.name(), Scalar.of(TUNNEL, mode)));

        return LayerMerge.merge(schema, Mapping.of(ValueOrigin.DEFAULT, values), below);
    }

    private Sequence withApplicationsOf(Mapping below) {
        List<ConfigNode> all = new ArrayList<>();
        below.find(ScrimpSchema.APPLICATIONS, Sequence.class).ifPresent(listed -> all.addAll(listed.elements()));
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
