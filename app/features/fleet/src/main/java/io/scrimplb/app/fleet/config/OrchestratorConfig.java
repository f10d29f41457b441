package io.scrimplb.app.fleet.config;

import io.scrimplb.app.platform.config.RoutingHints;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Settings of the orchestrator, which adds and removes machines.
 *
 * @param primary the host name of the member in charge. Empty if a database elects this member; optional in a dry run
 * @param groups the machine groups to scale, each with a unique name
 */
public record OrchestratorConfig(Optional<String> primary, boolean dryRun, Optional<URI> prometheus, List<Group> groups)
        implements RoutingHints {
    public OrchestratorConfig {
        groups = List.copyOf(groups);
    }

    /**
     * A group of interchangeable machines that is scaled as a unit.
     *
     * @param application the application that the machines run; empty if the machines are load balancers
     * @param domains the domains that a newly created backend may serve, as enforced by its join token; empty to allow
     *     any domain
     * @param actuator the provider that creates and removes the machines. It may be empty only in a dry run, which does
     *     neither
     */
    public record Group(
            Optional<String> application,
            List<String> domains,
            int min,
            int max,
            List<Rule> rules,
            Timing timing,
            Optional<Provider> actuator) {
        /** Returns the group's display name, such as {@code application blog}. */
        public String name() {
            return application.map(name -> "application " + name).orElse("load balancers");
        }
    }

    /**
     * The delays and timeouts of a machine group. For their meanings, see the configuration keys with the same names.
     */
    public record Timing(
            Duration sustain, Duration coolDown, Duration joinTimeout, Duration drainTime, Duration lostAfter) {}

    /**
     * A scaling rule, which compares a measured value with two thresholds.
     *
     * @param query a PromQL query for the value. Exactly one of {@code metric} and {@code query} is present
     * @param above the upper threshold; a higher value calls for another machine
     * @param below the lower threshold; a lower value allows a machine to be removed
     */
    public record Rule(Optional<Metric> metric, Optional<String> query, double above, double below) {
        /** Returns the metric name or the query, for use in messages. */
        public String label() {
            return metric.map(Metric::label).orElseGet(query::orElseThrow);
        }
    }

    /** The built-in measurements that a scaling rule can use without Prometheus. */
    public enum Metric {
        /** CPU usage in percent. */
        CPU,
        /** Memory usage in percent. */
        MEMORY,
        CONNECTIONS,
        /** Requests per second. */
        REQUESTS,
        /** Combined inbound and outbound traffic in Mbit/s. */
        BANDWIDTH,
        /** The 99th percentile latency in milliseconds. */
        P99;

        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** The ways in which the orchestrator can create and remove machines. */
    public enum ProviderType {
        COMMAND,
        WEBHOOK,
        PROCESS,
        DIGITALOCEAN,
        HETZNER
    }

    /**
     * Settings for creating and removing machines. Each provider type uses only some of the values.
     *
     * @param start shell commands that start Scrimp on a new machine
     * @param token the bearer token, or empty if there is none
     */
    public record Provider(
            ProviderType type, String start, Optional<Path> command, Optional<URI> url, String token, Server server) {
        /** Omits the token. */
        @Override
        public String toString() {
            return type.toString();
        }
    }

    /**
     * Specifies the kind of cloud server to create. The values are provider-specific identifiers, or empty strings if
     * unset.
     */
    public record Server(String region, String size, String image, List<String> sshKeys, String network) {}
}
