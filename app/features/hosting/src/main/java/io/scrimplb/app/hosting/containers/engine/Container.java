package io.scrimplb.app.hosting.containers.engine;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.hosting.containers.engine.EngineReplies.Binding;
import io.scrimplb.app.hosting.containers.engine.EngineReplies.Config;
import io.scrimplb.app.hosting.containers.engine.EngineReplies.Health;
import io.scrimplb.app.hosting.containers.engine.EngineReplies.HostConfig;
import io.scrimplb.app.hosting.containers.engine.EngineReplies.Inspection;
import io.scrimplb.app.hosting.containers.engine.EngineReplies.NetworkSettings;
import io.scrimplb.app.hosting.containers.engine.EngineReplies.RunState;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.io.Json;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A container as reported by the engine.
 *
 * @param image the image ID, or empty if there is none
 * @param started when the container was last started
 * @param variables the requested subset of its environment variables
 * @param stopSignal the number of its stop signal
 * @param removesItself whether the engine deletes it when it exits, as with {@code --rm}
 * @param exposed its TCP ports
 * @param exposedUdp its UDP ports
 */
public record Container(
        String id,
        String name,
        String image,
        Instant created,
        State state,
        Instant started,
        Map<String, String> labels,
        Map<String, String> variables,
        int stopSignal,
        boolean removesItself,
        Set<Integer> exposed,
        Set<Integer> exposedUdp,
        Networking networking) {
    /** The combined run state and health of a container. */
    public enum State {
        /** The container is running, and is either healthy or has no health check. */
        RUNNING,
        /** The container is running, but its health check has not passed yet. */
        STARTING,
        UNHEALTHY,
        PAUSED,
        /** Podman has told the container to stop. Docker reports that only as an event. */
        STOPPING,
        /** The container is stopped, or has never been started. */
        STOPPED;

        /** Returns whether the container's processes run, whatever their health. */
        public boolean runs() {
            return this != PAUSED && this != STOPPING && this != STOPPED;
        }
    }

    /**
     * The network settings of a container.
     *
     * @param mode the network mode, such as {@code bridge}, {@code host} or {@code container:ID}
     * @param networks ordered by name, with IPv4 first
     * @param published the published addresses on the engine's host, keyed by container TCP port
     * @param publishedUdp the published addresses, keyed by container UDP port
     */
    public record Networking(
            String mode,
            List<Network> networks,
            Map<Integer, List<InetSocketAddress>> published,
            Map<Integer, List<InetSocketAddress>> publishedUdp) {
        private static final String SHARED = "container:";

        /** Returns the ID or name of the container whose network this one shares. */
        public Optional<String> owner() {
            return mode.startsWith(SHARED) ? Optional.of(mode.substring(SHARED.length())) : Optional.empty();
        }

        public boolean isHost() {
            return mode.equals("host");
        }

        public List<InetAddress> addresses() {
            return networks.stream().map(Network::address).toList();
        }

        /** Returns the addresses on the engine's host at which a port of the container is published. */
        public List<InetSocketAddress> bindingsOf(int port, boolean udp) {
            return (udp ? publishedUdp : published).getOrDefault(port, List.of());
        }
    }

    /** A container's address and gateway in one network. */
    public record Network(String name, InetAddress address, Optional<InetAddress> gateway) {}

    private static final Pattern TCP_PORT = Pattern.compile("([0-9]{1,5})(?:/tcp)?");
    private static final Pattern UDP_PORT = Pattern.compile("([0-9]{1,5})/udp");
    private static final int MAX_PORT = 65_535;

    /** Linux signal numbers, keyed by name. */
    private static final Map<String, Integer> SIGNALS = Map.of(
            "HUP", 1, "INT", 2, "QUIT", 3, "KILL", 9, "USR1", 10, "USR2", 12, "TERM", 15, "WINCH", 28, "PWR", 30,
            "RTMIN+3", 37);

    /**
     * Parses the response of {@code /containers/ID/json}.
     *
     * @param wanted names of the variables to keep. Other variables are discarded because they may contain secrets
     * @throws IllegalArgumentException if a field has the wrong type
     */
    public static Container of(JsonNode json, Set<String> wanted) {
        Inspection reply = Json.read(json, Inspection.class);
        Optional<Config> config = reply.config();
        Networking networking = networking(reply);
        return new Container(
                reply.id(),
                reply.name().replaceFirst("^/", ""),
                reply.image(),
                instant(reply.created()),
                reply.state().map(Container::state).orElse(State.STOPPED),
                instant(reply.state().map(RunState::startedAt).orElse("")),
                reply.labels(),
                reply.variables(wanted),
                signal(config.flatMap(Config::stopSignal).map(JsonNode::asText).orElse("")),
                reply.hostConfig().flatMap(HostConfig::autoRemove).orElse(false),
                exposed(config, networking.published().keySet(), TCP_PORT),
                exposed(config, networking.publishedUdp().keySet(), UDP_PORT),
                networking);
    }

    /** Returns a copy with the given labels and variables. */
    public Container with(Map<String, String> otherLabels, Map<String, String> otherVariables) {
        return new Container(
                id,
                name,
                image,
                created,
                state,
                started,
                otherLabels,
                otherVariables,
                stopSignal,
                removesItself,
                exposed,
                exposedUdp,
                networking);
    }

    private static Set<Integer> exposed(Optional<Config> config, Set<Integer> published, Pattern kind) {
        Set<Integer> exposed = new TreeSet<>(published);
        for (String port : config.map(Config::exposedPorts).orElse(Map.of()).keySet()) {
            port(port, kind).ifPresent(exposed::add);
        }
        return exposed;
    }

    /** Parses a signal number or name. Unknown names are treated as TERM. */
    public static int signal(String text) {
        return text.matches("[0-9]{1,2}")
                ? Integer.parseInt(text)
                : SIGNALS.getOrDefault(text.replaceFirst("^SIG", ""), 15);
    }

    /** Returns whether the signal tells the container to exit. Other signals may only trigger a reload, for example. */
    public boolean endsBy(int signal) {
        return signal == stopSignal
                || Stream.of("INT", "QUIT", "KILL", "TERM").anyMatch(name -> signal(name) == signal);
    }

    private static State state(RunState state) {
        return switch (state.status()) {
            // Podman 5.6 and newer call a container that is stopping "running", and only clear the flag.
            case "running" -> state.running().orElse(true) ? health(state) : State.STOPPING;
            case "stopping" -> State.STOPPING;
            case "paused" -> State.PAUSED;
            default -> State.STOPPED;
        };
    }

    private static State health(RunState state) {
        return switch (state.health().map(Health::status).orElse("")) {
            case "starting" -> State.STARTING;
            case "unhealthy" -> State.UNHEALTHY;
            default -> State.RUNNING;
        };
    }

    private static Networking networking(Inspection reply) {
        NetworkSettings settings = reply.networkSettings().orElse(new NetworkSettings(new TreeMap<>(), Map.of()));
        List<Network> networks = new ArrayList<>();
        settings.networks()
                .forEach((name, attached) -> IpLiteral.parse(attached.address())
                        .ifPresent(own -> networks.add(new Network(name, own, IpLiteral.parse(attached.gateway())))));
        settings.networks()
                .forEach((name, attached) -> IpLiteral.parse(attached.globalIPv6Address())
                        .ifPresent(
                                own -> networks.add(new Network(name, own, IpLiteral.parse(attached.ipv6Gateway())))));
        return new Networking(
                reply.hostConfig().map(HostConfig::networkMode).orElse(""),
                networks,
                published(settings, TCP_PORT),
                published(settings, UDP_PORT));
    }

    private static Map<Integer, List<InetSocketAddress>> published(NetworkSettings settings, Pattern kind) {
        Map<Integer, List<InetSocketAddress>> published = new TreeMap<>();
        for (Map.Entry<String, List<Binding>> entry : settings.ports().entrySet()) {
            for (Binding binding : entry.getValue()) {
                InetAddress host = IpLiteral.parse(binding.hostIp())
                        .or(() -> IpLiteral.parse("0.0.0.0"))
                        .orElseThrow();
                port(entry.getKey(), kind)
                        .ifPresent(inner -> port(binding.hostPort(), TCP_PORT)
                                .ifPresent(outer -> published
                                        .computeIfAbsent(inner, port -> new ArrayList<>())
                                        .add(new InetSocketAddress(host, outer))));
            }
        }
        return published;
    }

    private static Optional<Integer> port(String text, Pattern kind) {
        Matcher port = kind.matcher(text);
        return port.matches()
                ? Optional.of(Integer.parseInt(port.group(1))).filter(number -> number >= 1 && number <= MAX_PORT)
                : Optional.empty();
    }

    private static Instant instant(String text) {
        try {
            return Instant.parse(text);
        } catch (DateTimeParseException e) {
            return Instant.EPOCH;
        }
    }
}
