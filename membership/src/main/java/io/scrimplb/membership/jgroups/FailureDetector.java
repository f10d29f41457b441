package io.scrimplb.membership.jgroups;

import io.scrimplb.membership.transport.MemberAddress;
import io.scrimplb.membership.transport.MemberNetwork;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jgroups.Address;
import org.jgroups.EmptyMessage;
import org.jgroups.Event;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.FD_ALL3;
import org.jgroups.protocols.FailureDetection.HeartbeatHeader;
import org.jgroups.protocols.VERIFY_SUSPECT2;
import org.jgroups.stack.Protocol;
import org.jgroups.util.MessageBatch;
import org.jspecify.annotations.Nullable;

/**
 * Detects failed members from missed heartbeats and broken connections. Load balancers watch all members, and backends
 * watch the load balancers. Heartbeats are sent only on idle connections. Thread-safe.
 *
 * <p>To reroute traffic early, the listener is notified before JGroups has confirmed the failure. Any message from a
 * suspected member clears the suspicion.
 */
final class FailureDetector extends Protocol {
    private static final short VERIFY_ID = ClassConfigurator.getProtocolId(VERIFY_SUSPECT2.class);

    /** Idle time before a heartbeat between load balancers. An undetected failure delays changes to shared state. */
    private static final long QUIET_LOAD_BALANCERS_MILLIS = 1_000;

    /** Idle time before a heartbeat to or from a backend. Failing requests reveal a dead backend sooner. */
    private static final long QUIET_BACKEND_MILLIS = 3_000;

    /** How long heartbeats may stay unanswered in a small cluster. */
    private static final long MIN_TIMEOUT_MILLIS = 2_000;

    /** A large cluster waits longer, because its load balancers have bursts of work: 4 seconds with 100 members. */
    private static final long TIMEOUT_MILLIS_PER_MEMBER = 40;

    /** Backends wait longer still. If they all gave up on a busy load balancer, their new handshakes would overwhelm it. */
    private static final long BACKEND_TIMEOUT_MILLIS_PER_MEMBER = 100;

    private final Runnable whenChanged;
    private final SilenceTracker<Address> silences = new SilenceTracker<>();
    private final Set<Address> suspects = ConcurrentHashMap.newKeySet();
    private volatile Set<Address> watched = Set.of();
    private volatile long timeoutMillis = MIN_TIMEOUT_MILLIS;

    /**
     * Creates the detector.
     *
     * @param whenChanged called when a suspicion begins or ends, possibly concurrently on several JGroups threads. It
     *     must not block. Use {@link #contains} to read the current state
     */
    FailureDetector(Runnable whenChanged) {
        this.whenChanged = whenChanged;
        setId(ClassConfigurator.getProtocolId(FD_ALL3.class));
    }

    /** Returns whether the member is currently suspected. */
    boolean contains(Address member) {
        return suspects.contains(member);
    }

    boolean suspectsAny() {
        return !suspects.isEmpty();
    }

    /**
     * Sends a heartbeat to each watched member that has been quiet, and suspects those that do not answer. Call this
     * twice a second on the network's event loop.
     *
     * @return whether any member is watched
     */
    boolean check(MemberNetwork network, long nowNanos) {
        // A connection can break just as its member leaves the view.
        suspects.retainAll(watched);
        List<Address> silent = new ArrayList<>();
        silences.findQuiet(watched, member -> network.isConnected(member) ? quietMillis(member) : 0, nowNanos)
                .forEach((member, unansweredMillis) -> {
                    if (unansweredMillis >= 2 * timeoutMillis) {
                        // After an outage, a new connection is much faster than waiting for TCP to retransmit.
                        network.closeIfSilent(member, timeoutMillis);
                    }
                    if (unansweredMillis >= timeoutMillis) {
                        silent.add(member);
                    }
                    down(heartbeat(member));
                });
        if (!silent.isEmpty()) {
            up(new Event(Event.SUSPECT, silent));
        }
        return !watched.isEmpty();
    }

    private long quietMillis(Address member) {
        return MemberAddress.isLoadBalancer(getAddress()) && MemberAddress.isLoadBalancer(member)
                ? QUIET_LOAD_BALANCERS_MILLIS
                : QUIET_BACKEND_MILLIS;
    }

    @Override
    public void stop() {
        watched = Set.of();
    }

    @Override
    public Object up(Event event) {
        if (event.getType() == Event.SUSPECT && suspects.addAll(event.<Collection<Address>>arg())) {
            whenChanged.run();
        }
        return super.up(event);
    }

    @Override
    public Object down(Event event) {
        if (event.getType() == Event.VIEW_CHANGE) {
            View view = event.arg();
            Address self = getAddress();
            watched = view.getMembers().stream()
                    .filter(member -> !member.equals(self))
                    .filter(member -> MemberAddress.isLoadBalancer(self) || MemberAddress.isLoadBalancer(member))
                    .collect(Collectors.toSet());
            long perMember =
                    MemberAddress.isLoadBalancer(self) ? TIMEOUT_MILLIS_PER_MEMBER : BACKEND_TIMEOUT_MILLIS_PER_MEMBER;
            timeoutMillis = Math.max(MIN_TIMEOUT_MILLIS, perMember * view.size());
            // Drop departed members silently, so that the listener does not think they have recovered.
            suspects.retainAll(watched);
        }
        return super.down(event);
    }

    @Override
    public @Nullable Object up(Message message) {
        return consume(message) ? null : super.up(message);
    }

    @Override
    public void up(MessageBatch batch) {
        batch.removeIf(this::consume, true);
        if (!batch.isEmpty()) {
            getUpProtocol().up(batch);
        }
    }

    /** Takes a message as a sign of life, and returns whether it should go no further. */
    private boolean consume(Message message) {
        Address sender = message.getSrc();
        boolean heartbeat = message.getHeader(getId()) != null;
        if (!watched.contains(sender)) {
            // A member that was removed gets no answers, so that it gives up its outdated view.
            return heartbeat || message.getHeader(VERIFY_ID) != null;
        }
        heardFrom(sender);
        // Requests and answers have the same header, but only answers have the out-of-band flag.
        if (heartbeat && !message.isFlagSet(Message.Flag.OOB)) {
            down(heartbeat(sender).setFlag(Message.Flag.OOB));
        }
        return heartbeat;
    }

    /** Records that a member is alive. Does not block. */
    void heardFrom(Address member) {
        silences.received(member);
        if (suspects.remove(member)) {
            // The suspicion is either still being verified, or has already been reported.
            getProtocolStack()
                    .<VERIFY_SUSPECT2>findProtocol(VERIFY_SUSPECT2.class)
                    .unsuspect(member);
            up(new Event(Event.UNSUSPECT, member));
            whenChanged.run();
        }
    }

    private Message heartbeat(Address member) {
        return new EmptyMessage(member).putHeader(getId(), new HeartbeatHeader());
    }
}
