package io.scrimplb.app.platform.peers;

import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.membership.Member;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * The load balancer processes that have left the cluster and may still have requests in flight. Each is remembered until
 * its time limit. Thread-safe.
 */
final class DrainingProcesses {
    private record Draining(String name, String address, BooleanSupplier runs) {}

    private final Worker worker;

    /** Keyed by member ID. The process that this one has replaced has the empty key. */
    private final Map<String, Draining> processes = new HashMap<>();

    DrainingProcesses(Worker worker) {
        this.worker = worker;
    }

    void addPeer(Member peer, Duration limit) {
        add(peer.id(), new Draining(peer.name(), KnownBalancers.address(peer), () -> true), limit);
    }

    /** @param runs tests whether the replaced process is still running; must not block */
    void addPredecessor(BooleanSupplier runs, Duration limit) {
        add("", new Draining("the process before the last replacement", "", runs), limit);
    }

    private synchronized void add(String id, Draining process, Duration limit) {
        processes.put(id, process);
        worker.after(limit, () -> remove(id));
    }

    private synchronized void remove(String id) {
        processes.remove(id);
    }

    synchronized void removeAt(String address) {
        processes.values().removeIf(process -> process.address().equals(address));
    }

    synchronized boolean isAt(String address) {
        return processes.values().stream().anyMatch(process -> process.address().equals(address));
    }

    /** Returns the names of the processes that are not known to have exited. */
    synchronized List<String> names() {
        return processes.values().stream()
                .filter(process -> process.runs().getAsBoolean())
                .map(Draining::name)
                .toList();
    }
}
