package io.scrimplb.app.core.config;

import io.scrimplb.app.model.application.SleepConfig;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.DocumentParser;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.model.schema.JsonText;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.ApplicationOptions;
import io.scrimplb.membership.NamedEndpoint;
import io.scrimplb.membership.Origin;
import io.scrimplb.proxy.spec.ClientListSpec;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An application as configured on this machine. A backend that runs an application on two ports has two definitions
 * with the same name. On a load balancer, each {@code static-backends} entry is one definition.
 *
 * @param application the part that is sent to load balancers. The constructor adds a description of {@code local}
 * @param local the directory or Unix socket to serve, if any
 * @param sleep the settings for stopping the application when idle; empty to keep it running
 * @param addresses the servers to which a static backend forwards requests, if any
 */
public record ApplicationDefinition(
        Application application, Optional<LocalTarget> local, Optional<SleepConfig> sleep, List<HostPort> addresses) {
    public ApplicationDefinition {
        if (local.isPresent()) {
            application = application.withOptions(
                    application.options().withContent(local.get().content()));
        }
        addresses = List.copyOf(addresses);
    }

    /** Returns a definition that consists of nothing but the application. */
    public static ApplicationDefinition of(Application application) {
        return new ApplicationDefinition(application, Optional.empty(), Optional.empty(), List.of());
    }

    /**
     * Searches for a name in a list that is sorted by name. The result has the same meaning as in {@link
     * Collections#binarySearch}.
     */
    public static int find(List<ApplicationDefinition> sorted, String name) {
        return Collections.binarySearch(
                sorted, of(Application.named(name)), Comparator.comparing(ApplicationDefinition::name));
    }

    public String name() {
        return application.name();
    }

    /** Returns the paths of the files that the application's own {@code allow} and {@code deny} filters name. */
    public List<String> listFiles() {
        return ApplicationDefaults.BUILT_IN
                .of(name(), application.options().settings(), refusal -> {})
                .map(settings -> ClientListSpec.files(settings.filters()))
                .orElse(List.of());
    }

    public ApplicationDefinition withApplication(Application application) {
        return new ApplicationDefinition(application, local, sleep, addresses);
    }

    public ApplicationDefinition withName(String name) {
        return withApplication(application.withName(name));
    }

    public ApplicationDefinition withAddresses(List<HostPort> addresses) {
        return new ApplicationDefinition(application, local, sleep, addresses);
    }

    /** Returns a copy in which the given port replaces the application's current address or local target. */
    public ApplicationDefinition at(int port, @Nullable NamedEndpoint endpoint) {
        Application moved =
                application.at(port, endpoint).withOptions(application.options().withContent(null));
        return new ApplicationDefinition(moved, Optional.empty(), sleep, addresses);
    }

    /** Returns a copy that is served from the given directory or Unix socket instead of its current address. */
    public ApplicationDefinition at(LocalTarget target) {
        return new ApplicationDefinition(
                application.at(Application.NO_PORT, null), Optional.of(target), sleep, addresses);
    }

    /**
     * Returns a placeholder to use in place of this definition when it is unusable. The placeholder keeps the same
     * routes but serves nothing, so that requests meant for this application do not fall through to another one. See
     * {@link Application#closed}.
     */
    public ApplicationDefinition closed() {
        return at(Application.NO_PORT, application.closed(0).endpoint());
    }

    /**
     * Returns {@code next} with this definition's protective settings carried over, such as access filters and HSTS.
     * This keeps a replacement from accidentally exposing the application.
     */
    public ApplicationDefinition replacedBy(ApplicationDefinition next) {
        Mapping settings = SettingsLayers.replace(next.settings(), settings());
        ApplicationOptions options =
                next.application.options().withSettings(settings.entries().isEmpty() ? null : JsonText.of(settings));
        if (options.hsts() == null) {
            options = options.withHsts(application.options().hsts());
        }
        return next.withApplication(next.application.withOptions(options));
    }

    /**
     * Returns whether the two definitions have the same routes but different addresses. If so, they are endpoints of
     * one application and may share a name.
     */
    boolean isAnotherEndpointOf(ApplicationDefinition other) {
        boolean samePlace = application.applicationPort() == other.application.applicationPort()
                && local.equals(other.local)
                && Objects.equals(application.endpoint(), other.application.endpoint());
        return !samePlace && application.hasRoutesOf(other.application);
    }

    private Mapping settings() {
        return (Mapping) DocumentParser.unlimited(name(), new ProblemList())
                .parse(Objects.requireNonNullElse(application.options().settings(), "{}"), false)
                .orElseThrow();
    }

    public ApplicationDefinition withOrigin(Origin origin) {
        return withApplication(application.withOrigin(origin));
    }

    /** Returns whether the lists are equal apart from their origins, which change whenever a file is saved. */
    public static boolean haveSameContent(List<ApplicationDefinition> first, List<ApplicationDefinition> second) {
        return withoutOrigins(first).equals(withoutOrigins(second));
    }

    private static List<ApplicationDefinition> withoutOrigins(List<ApplicationDefinition> applications) {
        return applications.stream()
                .map(application -> application.withOrigin(Origin.UNKNOWN))
                .toList();
    }
}
