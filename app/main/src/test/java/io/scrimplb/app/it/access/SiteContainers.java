package io.scrimplb.app.it.access;

import io.scrimplb.app.it.access.Intent.Defect;
import io.scrimplb.app.it.access.Intent.Definition;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** Performs the steps of an {@link Installation} that concern the container of a site. Each returns whether it had an effect. */
final class SiteContainers {
    /** An address that nobody vouches for may be used until a connection to it fails. It stays unused for this long. */
    private static final Duration VACANCY = Duration.ofSeconds(2);

    private final Intent intent;
    private final Members members;
    private final ContainerHosts containers;
    private final Strangers strangers;
    private final DefinitionWriter writer;
    private final Map<String, String> machines = new HashMap<>();
    private final Set<String> behindVpn = new HashSet<>();
    private final List<String> intruders = new ArrayList<>();

    /** For each machine, the time since a container last stopped there. */
    private final Map<String, Supplier<Duration>> vacancies = new HashMap<>();

    /** The machines whose containers some load balancer may have lost sight of since the last calm. */
    private final Set<String> unwatched = new HashSet<>();

    SiteContainers(
            Intent intent, Members members, ContainerHosts containers, Strangers strangers, DefinitionWriter writer) {
        this.intent = intent;
        this.members = members;
        this.containers = containers;
        this.strangers = strangers;
        this.writer = writer;
    }

    String machineOf(String site) {
        return machines.get(site);
    }

    /** Sets where the site's next container is created. */
    void setMachine(String site, String machine) {
        machines.put(site, machine);
    }

    void markUnwatched(List<String> machines) {
        unwatched.addAll(machines);
    }

    void markAllWatched() {
        unwatched.clear();
    }

    Optional<Definition> labelled(String site) {
        return intent.definitions().stream()
                .filter(definition -> definition.route().site().equals(site) && definition.isInLabels())
                .findFirst();
    }

    boolean start(String site) throws IOException {
        if (containers.isRunning(site + site)) {
            return false;
        }
        if (!containers.exists(site + site)) {
            labelled(site)
                    .filter(definition -> intent.has(definition.route(), Defect.MISSING))
                    .ifPresent(intent::define);
            List<String> labels = labelled(site).map(writer::labelsOf).orElse(List.of());
            if (behindVpn.contains(site)) {
                containers.createBehindVpn(site + site, machines.get(site), labels);
            } else {
                containers.create(site + site, machines.get(site), labels);
            }
        }
        startContainer(site + site, machines.get(site));
        return true;
    }

    private void startContainer(String name, String machine) throws IOException {
        if (unwatched.contains(machine) && vacancies.containsKey(machine) && containers.wouldTakeOverAddress(name)) {
            strangers.watchUntil(vacancies.get(machine), VACANCY);
        }
        strangers.setAge(name, () -> Duration.ZERO);
        containers.start(name);
        strangers.setAge(name, members.startStopwatch());
    }

    boolean stop(String site) throws IOException {
        boolean wasRunning = containers.isRunning(site + site);
        containers.stop(site + site);
        vacancies.put(machines.get(site), members.startStopwatch());
        return wasRunning;
    }

    boolean stopVpn(String site) throws IOException {
        if (!behindVpn.contains(site) || !containers.isRunning(site + site)) {
            return false;
        }
        containers.stopNetworkOwner(site + site);
        vacancies.put(machines.get(site), members.startStopwatch());
        return true;
    }

    boolean disconnect(String site) throws IOException {
        if (!containers.isRunning(site + site)) {
            return false;
        }
        containers.disconnect(site + site);
        vacancies.put(machines.get(site), members.startStopwatch());
        return true;
    }

    boolean remove(String site) throws IOException {
        boolean existed = containers.exists(site + site);
        labelled(site)
                .map(Definition::route)
                .filter(intent::isInForce)
                .ifPresent(route -> intent.setDefect(route, Defect.MISSING));
        stop(site);
        containers.remove(site + site);
        return existed;
    }

    boolean recreate(String site) throws IOException {
        remove(site);
        return start(site);
    }

    boolean setNetwork(String site, boolean vpn) throws IOException {
        return (vpn ? behindVpn.add(site) : behindVpn.remove(site)) && recreate(site);
    }

    /** Starts containers that nobody has published, until one has the address that a site has given up. */
    boolean intrude(String site) throws IOException {
        int before = intruders.size();
        while (containers.hasLeftAddress(site + site, machines.get(site))) {
            String name = "intruder" + intruders.size();
            intruders.add(name);
            containers.create(name, machines.get(site), List.of());
            startContainer(name, machines.get(site));
        }
        return intruders.size() > before;
    }
}
