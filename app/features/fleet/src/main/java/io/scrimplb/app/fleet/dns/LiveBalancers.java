package io.scrimplb.app.fleet.dns;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.fleet.catalogue.FleetProblem;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.membership.Member;
import io.scrimplb.seed.address.PrivateAddresses;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Determines which addresses to publish, based on the heartbeats of all load balancers including the local one.
 * Performs no I/O and reads no clock; times are {@link System#nanoTime} values. Not thread-safe.
 */
final class LiveBalancers {
    /**
     * How long a load balancer may go without sending a heartbeat before it is considered dead for the purpose of DNS
     * answers. This corresponds to three missed heartbeats.
     */
    static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(3);

    /**
     * How long to collect heartbeats before deciding which load balancers are alive. Applies when this process starts
     * or resumes from suspension.
     */
    static final long LISTEN_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

    /** How long a load balancer stays in DNS responses while its process is being replaced. */
    static final long REPLACEMENT_NANOS = TimeUnit.SECONDS.toNanos(20);

    private record Received(Member from, DnsHeartbeat heartbeat, long nanos) {
        boolean leavesOut(String id, long now) {
            Long millis = heartbeat.leftOut().get(id);
            return millis != null && now - nanos < TimeUnit.MILLISECONDS.toNanos(millis);
        }
    }

    private final Map<String, Received> latest = new HashMap<>();
    private Map<InetAddress, Integer> answers = Map.of();
    private Map<String, Map<InetAddress, Integer>> answersByRegion = Map.of();
    private boolean anyLive;
    private long listeningSince;
    private long updatedNanos;

    LiveBalancers(long now) {
        listeningSince = now;
        updatedNanos = now;
    }

    /**
     * Stores a heartbeat and discards senders that have been silent for a long time. Returns whether the sender is new.
     */
    boolean receive(Member from, DnsHeartbeat heartbeat, long now) {
        // Discard old heartbeats, except those whose request to remove a load balancer from DNS is still in effect.
        latest.values()
                .removeIf(received -> now - received.nanos() > REPLACEMENT_NANOS
                        && received.heartbeat().leftOut().keySet().stream()
                                .noneMatch(id -> received.leavesOut(id, now)));
        if (!heartbeat.addresses().isEmpty()) {
            latest.values()
                    .removeIf(before -> before.heartbeat().replaced()
                            && before.from().address().equals(from.address()));
        }
        return latest.put(from.id(), new Received(from, heartbeat, now)) == null;
    }

    /** Recomputes the {@link #answers}. Call this several times per second. */
    void update(PeerView view, long now) {
        if (now - updatedNanos > LISTEN_NANOS) {
            listeningSince = now;
        }
        updatedNanos = now;
        if (!isSettled(now)) {
            return;
        }
        List<Received> live = latest.values().stream()
                .filter(received -> !received.heartbeat().addresses().isEmpty())
                .filter(received -> received.heartbeat().replaced()
                        ? now - received.nanos() <= REPLACEMENT_NANOS
                        : isAlive(received, view, now))
                .toList();
        List<Received> wanted = live.stream()
                .filter(received -> latest.values().stream()
                        .noneMatch(sender -> sender.leavesOut(received.from().id(), now)))
                .toList();
        anyLive = !live.isEmpty();
        // If no load balancer is live, keep the old addresses. Stale addresses are better than an empty answer, which
        // resolvers cache.
        if (anyLive) {
            List<DnsHeartbeat> listed = (wanted.isEmpty() ? live : wanted)
                    .stream().map(Received::heartbeat).toList();
            answers = weights(listed);
            answersByRegion = listed.stream()
                    .filter(heartbeat -> heartbeat.region().isPresent())
                    .collect(Collectors.groupingBy(
                            heartbeat -> heartbeat.region().orElseThrow(),
                            Collectors.collectingAndThen(Collectors.toList(), LiveBalancers::weights)));
        }
    }

    private static Map<InetAddress, Integer> weights(List<DnsHeartbeat> heartbeats) {
        Map<InetAddress, Integer> weights = new HashMap<>();
        for (DnsHeartbeat heartbeat : heartbeats) {
            heartbeat.addresses().forEach(address -> weights.merge(address, heartbeat.weight(), Math::max));
        }
        return Map.copyOf(weights);
    }

    private static boolean isAlive(Received received, PeerView view, long now) {
        return now - received.nanos() <= SILENCE_NANOS
                && view.isAlive(received.from().id());
    }

    /**
     * Returns whether all load balancers have had time to send a heartbeat. Until then, the DNS answers stay unchanged.
     */
    boolean isSettled(long now) {
        return now - listeningSince >= LISTEN_NANOS;
    }

    /**
     * Returns the addresses to publish, with their weights. If no load balancer is live, returns the last known
     * addresses, if any.
     */
    Map<InetAddress, Integer> answers() {
        return answers;
    }

    /** Returns the {@link #answers} of each region that has any. The returned map never changes. */
    Map<String, Map<InetAddress, Integer>> answersByRegion() {
        return answersByRegion;
    }

    /**
     * Returns the ACME challenge records from each load balancer's latest heartbeat, as a map from TXT value to record
     * name. A load balancer's records are included even if its next heartbeat is overdue.
     */
    Map<String, String> challenges() {
        Map<String, String> all = new HashMap<>();
        latest.values().forEach(received -> all.putAll(received.heartbeat().challenges()));
        return all;
    }

    boolean anyLive() {
        return anyLive;
    }

    /**
     * Returns a warning for the operator if no load balancer is ready, or if the DNS answers mix private and public
     * addresses of the same IP version.
     */
    Optional<Problem> fault() {
        if (!anyLive) {
            return Optional.of(FleetProblem.DNS_NO_READY_BALANCER.of());
        }
        // Warn only about a mix of private and public addresses. Purely private answers are normal in a private
        // network.
        return answers.keySet().stream()
                .filter(address -> PrivateAddresses.isPrivate(address)
                        && answers.keySet().stream()
                                .anyMatch(other ->
                                        other.getClass() == address.getClass() && !PrivateAddresses.isPrivate(other)))
                .map(InetAddress::getHostAddress)
                .min(Comparator.naturalOrder())
                .map(address -> FleetProblem.DNS_PRIVATE_ADDRESS.of(arg("address", address)));
    }

    /** Returns whether any load balancer other than the given one is available to clients. */
    boolean canSpare(String id, long now) {
        return latest.values().stream()
                .anyMatch(other -> !other.from().id().equals(id)
                        && !other.heartbeat().addresses().isEmpty()
                        && now - other.nanos() <= SILENCE_NANOS);
    }

    /**
     * Returns whether the member with the given {@code id} publishes DNS records. Such a member needs our heartbeats to
     * decide whether to publish our address.
     */
    boolean watches(String id) {
        Received member = latest.get(id);
        return member != null && member.heartbeat().duty() != DnsHeartbeat.Duty.NONE;
    }

    /**
     * Returns the member that should update the external name server. Among the live members that can do so, the oldest
     * is chosen.
     */
    Optional<Member> updater(PeerView view, long now) {
        return view.all().stream()
                .filter(member -> {
                    Received received = latest.get(member.id());
                    return received != null
                            && received.heartbeat().duty() == DnsHeartbeat.Duty.UPDATES
                            && isAlive(received, view, now);
                })
                .findFirst();
    }

    /**
     * Returns how long this load balancer should keep serving after its address is removed from DNS, since clients may
     * still have the address cached. Each load balancer's heartbeat states such a time, and the longest is returned.
     */
    long stopWaitMillis() {
        return latest.values().stream()
                .mapToLong(received -> received.heartbeat().stopWaitMillis())
                .max()
                .orElse(0);
    }
}
