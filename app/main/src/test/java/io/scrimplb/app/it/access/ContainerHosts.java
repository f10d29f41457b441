package io.scrimplb.app.it.access;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.containers.ScriptedEngine;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Stand-ins for the container engines of several machines, and for their resolver. As with Docker, a container gets the
 * lowest free address of its machine, and {@code NAME} and {@code NAME.web} resolve while it runs. Each container answers
 * with its name and the path that it received.
 */
final class ContainerHosts implements AutoCloseable {
    private record Running(String address, TestEndpoint server) {}

    /** @param networkOwner the ID of the container that holds the address, which is usually its own */
    private record Created(String machine, String id, String networkOwner) {
        boolean sharesNetwork() {
            return !id.equals(networkOwner);
        }
    }

    /** The port of all containers. */
    final int port = RefusingAddress.portForLater();

    private final List<String> machines;
    private final Path hostsFile;
    private final Map<String, ScriptedEngine> engines = new HashMap<>();
    private final Map<String, Created> created = new HashMap<>();
    private final Map<String, Running> running = new HashMap<>();
    private final Map<String, String> lastOwners = new HashMap<>();
    private boolean resolving = true;
    private int creations;

    ContainerHosts(Path directory, List<String> machines) throws IOException {
        this.machines = machines;
        this.hostsFile = directory.resolve("hosts");
        for (String machine : machines) {
            engines.put(machine, new ScriptedEngine(Files.createDirectories(directory.resolve(machine))));
            setEngine(machine, true);
        }
        writeHosts();
    }

    /** For the system property {@code jdk.net.hosts.file}. */
    Path hostsFile() {
        return hostsFile;
    }

    Path socket(String machine) {
        return engines.get(machine).socket();
    }

    boolean hasEngine(String machine) {
        return Files.exists(socket(machine));
    }

    /** Containers start and stop without the engine's socket too, as they do when a socket proxy is down. */
    void setEngine(String machine, boolean on) throws IOException {
        if (!on) {
            engines.get(machine).close();
        } else if (!hasEngine(machine)) {
            engines.get(machine).listen();
        }
    }

    void setResolver(boolean on) throws IOException {
        resolving = on;
        writeHosts();
    }

    boolean exists(String name) {
        return created.containsKey(name);
    }

    /** Returns whether a container runs and has a network. */
    boolean isRunning(String name) {
        return running.containsKey(name);
    }

    /** Creates a stopped container, whose name must be free. */
    void create(String name, String machine, List<String> labels) {
        String id = name + "-" + ++creations;
        ObjectNode json = ScriptedEngine.container(name, "", port, labels.toArray(String[]::new));
        json.put("Id", id).withObject("/State").put("Status", "created");
        created.put(name, new Created(machine, id, id));
        engines.get(machine).run(json);
    }

    /** Like {@link #create}, for a container in the network of a VPN container, with which it starts and stops. */
    void createBehindVpn(String name, String machine, List<String> labels) {
        create(name + "-vpn", machine, List.of());
        String vpn = created.remove(name + "-vpn").id();
        String id = name + "-" + ++creations;
        ObjectNode json = ScriptedEngine.sharingNetwork(name, vpn, port, labels.toArray(String[]::new));
        json.put("Id", id).withObject("/State").put("Status", "created");
        created.put(name, new Created(machine, id, vpn));
        engines.get(machine).run(json);
    }

    /** Returns whether an address is free that this container had last on this machine. */
    boolean hasLeftAddress(String name, String machine) {
        return !isRunning(name)
                && lastOwners.entrySet().stream()
                        .anyMatch(last ->
                                last.getValue().equals(name) && last.getKey().startsWith(networkOf(machine)));
    }

    private String networkOf(String machine) {
        return "127.17." + machines.indexOf(machine) + ".";
    }

    /** Returns whether a stopped container would get an address that another one had last. */
    boolean wouldTakeOverAddress(String name) {
        return !lastOwners.getOrDefault(freeAddressFor(created.get(name)), name).equals(name);
    }

    private String freeAddressFor(Created container) {
        return IntStream.iterate(2, host -> host + 1)
                .mapToObj(host -> networkOf(container.machine()) + host)
                .filter(free -> running.values().stream()
                        .noneMatch(other -> other.address().equals(free)))
                .findFirst()
                .orElseThrow();
    }

    void start(String name) throws IOException {
        Created container = created.get(name);
        String address = freeAddressFor(container);
        TestEndpoint server = TestEndpoint.at(
                new InetSocketAddress(address, port),
                (request, in, out) -> TestEndpoint.reply(out, name + " " + request.target()));
        running.put(name, new Running(address, server));
        writeHosts();
        setAddress(container, address);
        engines.get(container.machine()).start(container.networkOwner());
        if (container.sharesNetwork()) {
            engines.get(container.machine()).state(container.id(), "exited", "die");
            engines.get(container.machine()).start(container.id());
        }
        lastOwners.put(address, name);
    }

    void stop(String name) throws IOException {
        Created container = created.get(name);
        if (container != null && container.sharesNetwork()) {
            engines.get(container.machine()).state(container.id(), "exited", "die");
        }
        stopNetworkOwner(name);
    }

    /** Stops the container that holds the address. A container behind a VPN keeps running, without a network. */
    void stopNetworkOwner(String name) throws IOException {
        Running stopped = running.remove(name);
        if (stopped != null) {
            Created container = created.get(name);
            engines.get(container.machine()).kill(container.networkOwner(), 9);
            stopped.server().close();
            writeHosts();
            setAddress(container, "");
            engines.get(container.machine()).state(container.networkOwner(), "exited", "die");
        }
    }

    /** Takes a container off its network, as {@code docker network disconnect} does. It keeps running. */
    void disconnect(String name) throws IOException {
        Created container = created.get(name);
        running.remove(name).server().close();
        writeHosts();
        setAddress(container, "");
        engines.get(container.machine()).event(container.networkOwner(), "disconnect");
    }

    void remove(String name) throws IOException {
        stop(name);
        Created container = created.remove(name);
        if (container != null) {
            engines.get(container.machine()).destroy(container.id());
            if (container.sharesNetwork()) {
                engines.get(container.machine()).destroy(container.networkOwner());
            }
        }
    }

    private void setAddress(Created container, String address) {
        engines.get(container.machine())
                .change(
                        container.networkOwner(),
                        json -> json.withObject("/NetworkSettings/Networks/bridge")
                                .put("IPAddress", address));
    }

    private void writeHosts() throws IOException {
        String containers = running.entrySet().stream()
                .map(entry -> "%s %s %2$s.web\n".formatted(entry.getValue().address(), entry.getKey()))
                .collect(Collectors.joining());
        Site.replace(hostsFile, "127.0.0.1 localhost\n" + (resolving ? containers : ""));
    }

    @Override
    public void close() throws IOException {
        for (Running container : running.values()) {
            container.server().close();
        }
        for (ScriptedEngine engine : engines.values()) {
            engine.close();
        }
    }
}
