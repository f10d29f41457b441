package io.scrimplb.app.fleet.dns;

import io.scrimplb.app.core.peers.PeerView;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.fleet.catalogue.FleetProblem;
import io.scrimplb.membership.Member;
import io.scrimplb.seed.address.PrivateAddresses;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Decides from the heartbeats of all load balancers, including this one, which addresses clients get. No I/O and no clock; times are those of
 * {@link System#nanoTime}. Not thread-safe.
 */
final class LiveBalancers {
    /** Three heartbeats. The cluster itself needs up to 4 s to notice a hang, and longer if it is big. */
    static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** After a start or a pause of this process, the others need this long to send a heartbeat. */
    static final long LISTEN_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

    /** How long a load balancer stays in the answers while a new process takes its place. */
    static final long REPLACEMENT_NANOS = TimeUnit.SECONDS.toNanos(20);

    private record Received(Member from, DnsHeartbeat heartbeat, long nanos) {
        boolean leavesOut(String id, long now) {
            Long millis = heartbeat.leftOut().get(id);
            return millis != null && now - nanos < TimeUnit.MILLISECONDS.toNanos(millis);
        }
    }

    private final Map<String, Received> latest = new HashMap<>();
    private Map<InetAddress, Integer> answers = Map.of();
    private boolean anyLive;
    private long listeningSince;
    private long updatedNanos;

    LiveBalancers(long now) {
        listeningSince = now;
        updatedNanos = now;
    }

    /** Also forgets those that have long been silent. Returns whether the sender is new. */
    boolean receive(Member from, DnsHeartbeat heartbeat, long now) {
        // What a member asked to leave out lasts longer than the member.
        latest.values()
                .removeIf(each -> now - each.nanos() > REPLACEMENT_NANOS
                        && each.heartbeat().leftOut().keySet().stream().noneMatch(id -> each.leavesOut(id, now)));
        if (!heartbeat.addresses().isEmpty()) {
            latest.values()
                    .removeIf(before -> before.heartbeat().replaced()
                            && before.from().address().equals(from.address()));
        }
        return latest.put(from.id(), new Received(from, heartbeat, now)) == null;
    }

    /** Makes the {@link #answers}. Call it several times a second. */
    void update(PeerView view, long now) {
        if (now - updatedNanos > LISTEN_NANOS) {
            listeningSince = now;
        }
        updatedNanos = now;
        if (!isSettled(now)) {
            return;
        }
        List<Received> live = latest.values().stream()
                .filter(each -> !each.heartbeat().addresses().isEmpty())
                .filter(each -> each.heartbeat().replaced()
                        ? now - each.nanos() <= REPLACEMENT_NANOS
                        : isAlive(each, view, now))
                .toList();
        List<Received> wanted = live.stream()
                .filter(each -> latest.values().stream()
                        .noneMatch(sender -> sender.leavesOut(each.from().id(), now)))
                .toList();
        anyLive = !live.isEmpty();
        // An address that may work is better than none, which resolvers would remember.
        if (anyLive) {
            Map<InetAddress, Integer> next = new HashMap<>();
            for (Received each : wanted.isEmpty() ? live : wanted) {
                each.heartbeat()
                        .addresses()
                        .forEach(address -> next.merge(address, each.heartbeat().weight(), Math::max));
            }
            answers = Map.copyOf(next);
        }
    }

    private static boolean isAlive(Received each, PeerView view, long now) {
        return now - each.nanos() <= SILENCE_NANOS && view.isAlive(each.from().id());
    }

    /** Whether all load balancers have had time to send a heartbeat. Until then the answers do not change. */
    boolean isSettled(long now) {
        return now - listeningSince >= LISTEN_NANOS;
    }

    /** Addresses with their weights. If no load balancer is live, the last ones; empty if none ever was. */
    Map<InetAddress, Integer> answers() {
        return answers;
    }

    /** The TXT values that any load balancer wants answered, each with its name. They outlast a short silence of the sender. */
    Map<String, String> challenges() {
        Map<String, String> all = new HashMap<>();
        latest.values().forEach(each -> all.putAll(each.heartbeat().challenges()));
        return all;
    }

    boolean anyLive() {
        return anyLive;
    }

    /** What an operator should know about the answers. */
    Optional<Problem> fault() {
        if (!anyLive) {
            return Optional.of(FleetProblem.DNS_NO_READY_BALANCER.of());
        }
        // Only private ones are what a private network wants.
        return answers.keySet().stream()
                .filter(address -> PrivateAddresses.isPrivate(address)
                        && answers.keySet().stream()
                                .anyMatch(other ->
                                        other.getClass() == address.getClass() && !PrivateAddresses.isPrivate(other)))
                .map(InetAddress::getHostAddress)
                .min(Comparator.naturalOrder())
                .map(address -> FleetProblem.DNS_PRIVATE_ADDRESS.of(address));
    }

    /** Whether clients would have somewhere else to go without a member. */
    boolean canSpare(String id, long now) {
        return latest.values().stream()
                .anyMatch(other -> !other.from().id().equals(id)
                        && !other.heartbeat().addresses().isEmpty()
                        && now - other.nanos() <= SILENCE_NANOS);
    }

    /** Whether a member wants the heartbeats of all others. */
    boolean watches(String id) {
        Received member = latest.get(id);
        return member != null && member.heartbeat().duty() != DnsHeartbeat.Duty.NONE;
    }

    /** The member that keeps the records at another name server: the oldest one that can. */
    Optional<Member> updater(PeerView view, long now) {
        return view.all().stream()
                .filter(member -> {
                    Received each = latest.get(member.id());
                    return each != null
                            && each.heartbeat().duty() == DnsHeartbeat.Duty.UPDATES
                            && isAlive(each, view, now);
                })
                .findFirst();
    }

    /** The longest time that a member asks this load balancer to serve on if it stops now. */
    long stopWaitMillis() {
        return latest.values().stream()
                .mapToLong(each -> each.heartbeat().stopWaitMillis())
                .max()
                .orElse(0);
    }
}
