package io.scrimplb.app.platform.config.settings;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.EndpointOverride;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.MaintenanceSpec;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The parsed documents of the shared configuration, which hold the changes that operators make at run time. Immutable.
 *
 * @param defaults settings for all applications, which override the configuration file
 * @param applications the overrides by application name
 * @param members the administrative states by member name. A member is named after its machine, so the name survives
 *     restarts
 * @param staticBackends the endpoints of the static backends, sorted by name. They replace entries with the same name in the
 *     configuration file
 * @param acme present if an operator has enabled automatic certificates
 * @param stamps see {@link #stampMillis}
 * @param store where the documents come from
 */
public record SharedConfig(
        SettingsDocument defaults,
        Map<String, ApplicationOverride> applications,
        Map<String, AdminState> members,
        List<Application> staticBackends,
        Optional<Acme> acme,
        Map<String, Long> stamps,
        Store store) {
    public static final SharedConfig EMPTY = new SharedConfig(
            SettingsDocument.NONE, Map.of(), Map.of(), List.of(), Optional.empty(), Map.of(), Store.EMBEDDED);

    public SharedConfig {
        applications = Map.copyOf(applications);
        members = Map.copyOf(members);
        stamps = Map.copyOf(stamps);
        staticBackends = List.copyOf(staticBackends);
    }

    /** @param email the contact address for the CA, if any */
    public record Acme(Optional<String> email) {}

    /** The kinds of stores. They exchange no documents with each other. */
    public enum Store {
        EMBEDDED,
        DATABASE,
        /** A database is configured, but this load balancer has never read it. */
        UNREAD
    }

    public SharedConfig withStore(Store other) {
        return new SharedConfig(defaults, applications, members, staticBackends, acme, stamps, other);
    }

    /**
     * An operator's overrides for one application.
     *
     * @param settings settings that override the announced settings
     * @param maintenance empty unless the application has been put into maintenance
     * @param endpoints the endpoint overrides, keyed by address in {@link io.scrimplb.membership.AddressText} format
     */
    public record ApplicationOverride(
            SettingsDocument settings, Optional<MaintenanceSpec> maintenance, Map<String, EndpointOverride> endpoints) {
        static final ApplicationOverride NONE =
                new ApplicationOverride(SettingsDocument.NONE, Optional.empty(), Map.of());

        public ApplicationOverride {
            endpoints = Map.copyOf(endpoints);
        }

        /** Returns the maintenance that is active at the given time, if any. */
        public Optional<MaintenanceSpec> maintenance(Instant now) {
            return maintenance.filter(spec -> spec.until().map(now::isBefore).orElse(true));
        }

        /** Returns the override for an endpoint, or an empty override if there is none. */
        public EndpointOverride endpoint(String address) {
            return endpoints.getOrDefault(address, EndpointOverride.NONE);
        }
    }

    /** Returns the override for an application, or an empty override if there is none. */
    public ApplicationOverride application(String name) {
        return applications.getOrDefault(name, ApplicationOverride.NONE);
    }

    /** Returns when an application's override was last written or deleted, in epoch milliseconds, or 0 if never. */
    public long overrideMillis(String application) {
        return stampMillis("applications/" + application);
    }

    /**
     * Returns when a document was last written or deleted, in epoch milliseconds, or 0 if never.
     *
     * @param document its kind and name, such as {@code defaults/applications}
     */
    public long stampMillis(String document) {
        return stamps.getOrDefault(document, 0L);
    }

    /**
     * Returns the applications that have an operator-defined health check.
     */
    public Set<String> withHealthCheck() {
        return applications.entrySet().stream()
                .filter(entry -> entry.getValue().settings().layer().values().containsKey(SettingsSchema.HEALTH.name()))
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    /** Returns the names of the applications that are closed for maintenance. */
    public Set<String> closed(Instant now) {
        return applications.entrySet().stream()
                .filter(application -> application.getValue().maintenance(now).isPresent())
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    /**
     * Returns the state that an operator has set for a cluster member: enabled, draining or disabled. The state may be
     * stored under either {@code host} or {@code handle}.
     *
     * @param host the name of the member's machine
     * @param handle the name of the member's current process
     */
    public AdminState member(String host, String handle) {
        return members.getOrDefault(host, AdminState.ENABLED).or(members.getOrDefault(handle, AdminState.ENABLED));
    }

    /** Returns whether a valid document defines a static backend with this name. */
    public boolean hasStaticBackend(String name) {
        return staticBackends.stream().anyMatch(backend -> backend.name().equals(name));
    }
}
