package io.scrimplb.app.hosting.containers.engine;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.PropertyNamingStrategies.UpperCamelCaseStrategy;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import io.scrimplb.io.Json;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The parts of Docker's and Podman's replies that we use. The engines omit fields that are empty, or set them to null. */
public final class EngineReplies {
    private EngineReplies() {}

    /** The reply to {@code /info}. */
    @Json.EmptyIfMissing
    @JsonNaming(UpperCamelCaseStrategy.class)
    public record Info(List<String> securityOptions, String operatingSystem) {
        /** Returns whether the containers' own addresses are unreachable from the host. */
        public boolean isIsolated() {
            return securityOptions.stream().anyMatch(option -> option.contains("rootless"))
                    || operatingSystem.contains("Docker Desktop");
        }
    }

    /** An element of the reply to {@code /containers/json}. */
    @Json.EmptyIfMissing
    @JsonNaming(UpperCamelCaseStrategy.class)
    public record Summary(String id, String state, String status) {
        /** Podman 5.6 and newer give a container that is stopping the state {@code running}. */
        public boolean runs() {
            return state.equals("running") && !status.equals("Stopping");
        }
    }

    /** A line of Podman's reply to {@code /libpod/containers/stats}. */
    @Json.EmptyIfMissing
    @JsonNaming(UpperCamelCaseStrategy.class)
    public record Statistics(List<Usage> stats) {
        /** Returns the IDs of the running containers. Podman 4 also lists the others, without a time of measurement. */
        public Set<String> running() {
            return stats.stream()
                    .filter(usage -> usage.systemNano().orElse(0L) != 0)
                    .map(Usage::id)
                    .collect(Collectors.toSet());
        }
    }

    /** One container's part of the {@link Statistics}. */
    @Json.EmptyIfMissing
    @JsonNaming(UpperCamelCaseStrategy.class)
    public record Usage(@JsonProperty("ContainerID") String id, Optional<Long> systemNano) {}

    /** A line of the reply to {@code /events}. */
    @Json.EmptyIfMissing
    @JsonNaming(UpperCamelCaseStrategy.class)
    public record Event(String type, String action, Optional<Actor> actor) {
        /** Returns the ID of the container concerned, or an empty string. */
        public String container() {
            return switch (type) {
                case "container" -> actor.map(Actor::id).orElse("");
                // Docker's actor is the network. Podman's is the container, and it has no such attribute.
                case "network" ->
                    action.endsWith("connect")
                            ? attribute("container")
                                    .or(() -> actor.map(Actor::id))
                                    .orElse("")
                            : "";
                default -> "";
            };
        }

        public Optional<String> attribute(String name) {
            return actor.map(source -> source.attributes().get(name));
        }
    }

    /** The object of an event. */
    @Json.EmptyIfMissing
    @JsonNaming(UpperCamelCaseStrategy.class)
    public record Actor(
            @JsonProperty("ID") String id, @Json.SkipInvalid Map<String, String> attributes) {}

    /** The reply to {@code /containers/ID/json} or {@code /images/ID/json}. */
    @Json.EmptyIfMissing
    @JsonNaming(UpperCamelCaseStrategy.class)
    record Inspection(
            String id,
            String name,
            String image,
            String created,
            Optional<RunState> state,
            Optional<Config> config,
            Optional<HostConfig> hostConfig,
            Optional<NetworkSettings> networkSettings,
            Optional<Descriptor> imageManifestDescriptor,
            List<Manifest> manifests) {
        Map<String, String> labels() {
            return new TreeMap<>(config.map(Config::labels).orElse(Map.of()));
        }

        Map<String, String> variables(Set<String> wanted) {
            Map<String, String> variables = new TreeMap<>();
            for (String variable : config.map(Config::env).orElse(List.of())) {
                String[] parts = variable.split("=", 2);
                if (parts.length == 2 && wanted.contains(parts[0]) && !parts[1].isBlank()) {
                    variables.put(parts[0], parts[1].strip());
                }
            }
            return variables;
        }
    }

    @Json.EmptyIfMissing
    @JsonNaming(UpperCamelCaseStrategy.class)
    record RunState(String status, Optional<Boolean> running, String startedAt, Optional<Health> health) {}

    @Json.EmptyIfMissing
    record Descriptor(String digest) {}

    /** @param available whether its content is on the engine's machine */
    @Json.EmptyIfMissing
    @JsonNaming(UpperCamelCaseStrategy.class)
    record Manifest(@JsonProperty("ID") String id, String kind, Optional<Boolean> available) {}

    @Json.EmptyIfMissing
    @JsonNaming(UpperCamelCaseStrategy.class)
    record Health(String status) {}

    /** @param stopSignal a name or a number */
    @Json.EmptyIfMissing
    @JsonNaming(UpperCamelCaseStrategy.class)
    record Config(
            String image,
            Map<String, String> labels,
            List<String> env,
            Optional<JsonNode> stopSignal,
            Map<String, Optional<JsonNode>> exposedPorts) {}

    @Json.EmptyIfMissing
    @JsonNaming(UpperCamelCaseStrategy.class)
    record HostConfig(String networkMode, Optional<Boolean> autoRemove) {}

    /** @param ports the published ports. The engine lists other exposed ports as null */
    @JsonNaming(UpperCamelCaseStrategy.class)
    record NetworkSettings(
            @Json.SkipInvalid SortedMap<String, Attachment> networks,
            @Json.SkipInvalid Map<String, List<Binding>> ports) {}

    @Json.EmptyIfMissing
    @JsonNaming(UpperCamelCaseStrategy.class)
    record Attachment(
            @JsonProperty("IPAddress") String address,
            String gateway,
            String globalIPv6Address,
            @JsonProperty("IPv6Gateway") String ipv6Gateway) {}

    @Json.EmptyIfMissing
    @JsonNaming(UpperCamelCaseStrategy.class)
    record Binding(String hostIp, String hostPort) {}
}
