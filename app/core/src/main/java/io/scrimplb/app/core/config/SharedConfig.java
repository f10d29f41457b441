package io.scrimplb.app.core.config;

import io.scrimplb.app.core.process.Difference;
import io.scrimplb.app.model.application.ApplicationOwner;
import io.scrimplb.app.model.application.EndpointOverride;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.MaintenanceSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What operators changed while the load balancers run: the documents of the shared configuration. Immutable.
 *
 * @param defaults settings of all applications; they are laid over those of the file
 * @param applications by name
 * @param members states of members, by name. The name of a member is that of its machine, so it stays the same after a restart
 * @param staticBackends sorted by name. They replace those of the file with the same names
 * @param acmeEmail the address of somebody who has turned on automatic certificates
 */
public record SharedConfig(
        SettingsDocument defaults,
        Map<String, ApplicationOverride> applications,
        Map<String, AdminState> members,
        List<ApplicationDefinition> staticBackends,
        Optional<String> acmeEmail) {
    public static final SharedConfig EMPTY =
            new SharedConfig(SettingsDocument.NONE, Map.of(), Map.of(), List.of(), Optional.empty());

    public SharedConfig {
        applications = Map.copyOf(applications);
        members = Map.copyOf(members);
        staticBackends = List.copyOf(staticBackends);
    }

    /**
     * What an operator decided about an application.
     *
     * @param settings they are laid over what the application announces
     * @param maintenance empty if it is open
     * @param endpoints by address, as in {@link io.scrimplb.membership.AddressText}
     * @param owner the tenant that may use this name; empty for none
     */
    public record ApplicationOverride(
            SettingsDocument settings,
            Optional<MaintenanceSpec> maintenance,
            Map<String, EndpointOverride> endpoints,
            Optional<ApplicationOwner> owner) {
        static final ApplicationOverride NONE =
                new ApplicationOverride(SettingsDocument.NONE, Optional.empty(), Map.of(), Optional.empty());

        public ApplicationOverride {
            endpoints = Map.copyOf(endpoints);
        }

        /** The maintenance at this moment; empty if the application is open. */
        public Optional<MaintenanceSpec> maintenance(Instant now) {
            return maintenance.filter(spec -> spec.until().map(now::isBefore).orElse(true));
        }

        /** What was decided about an endpoint; nothing by default. */
        public EndpointOverride endpoint(String address) {
            return endpoints.getOrDefault(address, EndpointOverride.NONE);
        }
    }

    /** What was decided about an application; nothing by default. */
    public ApplicationOverride application(String name) {
        return applications.getOrDefault(name, ApplicationOverride.NONE);
    }

    /** The static backends that differ from those of an earlier configuration. */
    public Difference<ApplicationDefinition> staticBackendsSince(SharedConfig before) {
        return Difference.by(ApplicationDefinition::name, before.staticBackends, staticBackends);
    }

    /** The tenants to which operators have given names, by name. */
    public Map<String, ApplicationOwner> owners() {
        Map<String, ApplicationOwner> owners = new HashMap<>();
        applications.forEach((name, application) -> application.owner().ifPresent(owner -> owners.put(name, owner)));
        return owners;
    }

    /** The applications whose {@code health} an operator has set, as their members call them. */
    public Set<String> withHealthCheck() {
        return applications.entrySet().stream()
                .filter(one -> one.getValue().settings().written().entries().containsKey(SettingsSchema.HEALTH.name()))
                .map(one -> UpstreamSpec.localName(one.getKey()))
                .collect(Collectors.toSet());
    }

    /** The names of the applications that are closed for maintenance. */
    public Set<String> closed(Instant now) {
        return applications.entrySet().stream()
                .filter(application -> application.getValue().maintenance(now).isPresent())
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    /**
     * The state of a member, for all its endpoints.
     *
     * @param host name of its machine
     * @param handle name of this run of the member
     */
    public AdminState member(String host, String handle) {
        return members.getOrDefault(host, AdminState.ENABLED).or(members.getOrDefault(handle, AdminState.ENABLED));
    }
}
