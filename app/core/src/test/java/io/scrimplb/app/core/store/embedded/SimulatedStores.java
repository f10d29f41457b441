package io.scrimplb.app.core.store.embedded;

import io.scrimplb.app.core.peers.SimulatedFleet;
import io.scrimplb.app.core.store.ConfigurationRules;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Embedded stores in a {@link SimulatedFleet}, with files that can be full and with crashes while they are written. */
final class SimulatedStores {

    /** The store of one machine, over all restarts. */
    final class Host {
        final SimulatedFleet.Host machine;
        final String name;
        final SimulatedFiles files = new SimulatedFiles();
        ConfigurationRules rules = ConfigurationRules.NONE;

        private SharedDocuments documents;
        private int wipes;

        Host(SimulatedFleet.Host machine) {
            this.machine = machine;
            this.name = machine.name;
        }

        String id() {
            return machine.process().id;
        }

        /** Of the last process. */
        SharedDocuments documents() {
            return documents;
        }

        void start() {
            machine.start();
        }

        void kill() {
            machine.kill();
        }

        private void open(SimulatedFleet.Process process) {
            if (wipes != machine.wipes) {
                wipes = machine.wipes;
                files.files.clear();
            }
            var started = new SharedDocuments(
                    new DocumentTable(files, rules), process.peers, process.roster, process.worker(), this::publish);
            documents = started;
            try {
                started.table().load();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            started.open();
            started.start();
        }

        private void publish() {
            documents.table().refresh();
            documents.isCaughtUp();
        }
    }

    final SimulatedFleet fleet;
    final List<Host> hosts;

    SimulatedStores(long seed, int size) {
        fleet = new SimulatedFleet(seed, size, process -> of(process.host).open(process));
        hosts = fleet.hosts.stream().map(Host::new).toList();
        fleet.network.tap(message -> {
            String received = new String(message.text().getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
            if (!received.equals(message.text())) {
                throw new AssertionError("a message contains half of a surrogate pair");
            }
        });
    }

    Host of(SimulatedFleet.Host machine) {
        return hosts.get(fleet.hosts.indexOf(machine));
    }

    void run(long millis) {
        fleet.run(millis);
    }

    /** These hosts form a cluster of their own. Without any, the partition heals. */
    void partition(Host... side) {
        fleet.partition(List.of(side).stream().map(host -> host.machine).toList());
    }
}
