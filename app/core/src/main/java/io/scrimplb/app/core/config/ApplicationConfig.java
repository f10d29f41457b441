package io.scrimplb.app.core.config;

import io.scrimplb.app.model.application.SleepConfig;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.ApplicationOptions;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.membership.NamedEndpoint;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * One endpoint of an application of a backend. Several may have the same name.
 *
 * @param name letters, digits, {@code . _ -}; 1 to 64 characters
 * @param listenPort port on the load balancer, 1 to 65535; empty if the load balancer chooses it
 * @param applicationPort port on this machine, 1 to 65535, or {@link Application#NO_PORT}
 * @param domains host names, lower case, {@code *.example.com} allowed; empty for all
 * @param paths path prefixes, each starting with {@code /}; never empty
 * @param version at most 64 characters
 * @param weight share of the requests compared to other endpoints, 0 to 1000
 * @param options further options; the load balancer reads some of them, see {@link ApplicationDefaults}
 * @param local its directory or socket, for which the backend opens a port
 * @param endpoint its own address, or its container; empty for a port of this machine
 * @param sleep empty if it is never stopped
 */
public record ApplicationConfig(
        String name,
        Optional<Integer> listenPort,
        int applicationPort,
        ApplicationProtocol protocol,
        List<String> domains,
        List<String> paths,
        Optional<String> version,
        int weight,

        ApplicationOptions options,
        Optional<LocalTarget> local,
        Optional<NamedEndpoint> endpoint,
        Optional<SleepConfig> sleep) {
    public ApplicationConfig {
        domains = List.copyOf(domains);
        paths = List.copyOf(paths);
    }

    /** The announcement of the application. */
    public Application toApplication() {
        return toApplication(applicationPort);
    }

    /** The same with the port that the backend has opened for it. */
    public Application toApplication(int port) {
        return new Application(
                name,
                domains,
                paths,
                listenPort.orElse(null),
                port,
                protocol,
                version.orElse(null),
                weight,
                local.map(LocalTarget::content).map(options::withContent).orElse(options),
                null,
                endpoint.orElse(null));
    }

    /** Only its name and routes, for a definition that cannot be used; see {@link Application#closed}. */
    public ApplicationConfig closed() {
        return at(
                Application.NO_PORT,
                Optional.empty(),
                Optional.ofNullable(toApplication().closed(0).endpoint()));
    }

    /** The same application at another place. */
    public ApplicationConfig at(int port, Optional<LocalTarget> otherLocal, Optional<NamedEndpoint> otherEndpoint) {
        return new ApplicationConfig(
                name,
                listenPort,
                port,
                protocol,
                domains,
                paths,
                version,
                weight,
                options,
                otherLocal,
                otherEndpoint,
                sleep);
    }

    /** The same endpoint with another part in a roll-out. */
    public ApplicationConfig as(Optional<String> otherVersion, int otherWeight, ApplicationOptions otherOptions) {
        return new ApplicationConfig(
                name,
                listenPort,
                applicationPort,
                protocol,
                domains,
                paths,
                otherVersion,
                otherWeight,
                otherOptions,
                local,
                endpoint,
                sleep);
    }

    /** The same endpoint, as one of another application. */
    public ApplicationConfig named(String other) {
        return new ApplicationConfig(
                other,
                listenPort,
                applicationPort,
                protocol,
                domains,
                paths,
                version,
                weight,
                options,
                local,
                endpoint,
                sleep);
    }

    /** The same endpoint on other domains and paths. */
    public ApplicationConfig withRoutes(List<String> otherDomains, List<String> otherPaths) {
        return new ApplicationConfig(
                name,
                listenPort,
                applicationPort,
                protocol,
                otherDomains,
                otherPaths,
                version,
                weight,
                options,
                local,
                endpoint,
                sleep);
    }

    /** Whether it may have the same name as another one. With other routes, the name was most likely copied by mistake. */
    boolean isAnotherEndpointOf(ApplicationConfig other) {
        boolean samePlace = applicationPort == other.applicationPort
                && local.equals(other.local)
                && endpoint.equals(other.endpoint);
        return !samePlace && hasRoutesOf(other);
    }

    /** Whether clients reach both in the same way. */
    public boolean hasRoutesOf(ApplicationConfig other) {
        return listenPort.equals(other.listenPort)
                && protocol == other.protocol
                && Set.copyOf(domains).equals(Set.copyOf(other.domains))
                && Set.copyOf(paths).equals(Set.copyOf(other.paths));
    }
}
