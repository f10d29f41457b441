package io.scrimplb.app.fleet.config;

import io.scrimplb.app.core.config.RoutingHints;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Settings of the orchestrator.
 *
 * @param primary name of the member that may add and remove machines; empty with a database, and perhaps in a dry run
 * @param groups what is scaled; their names are unique
 */
public record OrchestratorConfig(Optional<String> primary, boolean dryRun, Optional<URI> prometheus, List<Group> groups)
        implements RoutingHints {
    public OrchestratorConfig {
        groups = List.copyOf(groups);
    }

    @Override
    public Map<String, Set<String>> scaledApplications() {
        Map<String, Set<String>> domains = new HashMap<>();
        groups.forEach(group -> group.application().ifPresent(name -> domains.put(name, Set.copyOf(group.domains()))));
        return domains;
    }

    /**
     * Machines that do the same work.
     *
     * @param application whose backends they are; empty for load balancers
     * @param domains what the join token of a new backend allows; empty for any
     * @param actuator empty only in a dry run
     */
    public record Group(
            Optional<String> application,
            List<String> domains,
            int min,
            int max,
            List<Rule> rules,
            Timing timing,
            Optional<Provider> actuator) {
        /** Such as {@code application blog}. */
        public String name() {
            return application.map(name -> "application " + name).orElse("load balancers");
        }
    }

    /** The keys of the same names explain these. */
    public record Timing(
            Duration sustain, Duration coolDown, Duration joinTimeout, Duration drainTime, Duration lostAfter) {}

    /**
     * A value, and the range in which it changes nothing.
     *
     * @param query in PromQL; present exactly if there is no metric
     * @param below less than {@code above}
     */
    public record Rule(Optional<Metric> metric, Optional<String> query, double above, double below) {
        /** For people. */
        public String label() {
            return metric.map(Metric::label).orElseGet(query::orElseThrow);
        }
    }

    /** What the members measure themselves. */
    public enum Metric {
        /** Percent. */
        CPU,
        /** Percent. */
        MEMORY,
        CONNECTIONS,
        /** Per second. */
        REQUESTS,
        /** Mbit/s, in and out together. */
        BANDWIDTH,
        /** Milliseconds. */
        P99;

        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** The kinds of actuators. */
    public enum ProviderType {
        COMMAND,
        WEBHOOK,
        PROCESS,
        DIGITALOCEAN,
        HETZNER
    }

    /**
     * What makes and removes machines. Each type has the values that it needs.
     *
     * @param start shell commands that start the member on a new machine
     * @param token empty for none
     */
    public record Provider(
            ProviderType type, String start, Optional<Path> command, Optional<URI> url, String token, Server server) {
        /** Without the token. */
        @Override
        public String toString() {
            return type.toString();
        }
    }

    /** What is ordered from a cloud, in its words. Texts that are not set are empty. */
    public record Server(String region, String size, String image, List<String> sshKeys, String network) {}
}
