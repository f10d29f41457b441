package io.scrimplb.membership.jgroups;

import io.scrimplb.membership.transport.MemberAddress;
import io.scrimplb.membership.transport.MemberNetwork;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jgroups.Address;
import org.jgroups.EmptyMessage;
import org.jgroups.Event;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.FD_ALL3;
import org.jgroups.protocols.FailureDetection;
import org.jgroups.protocols.FailureDetection.HeartbeatHeader;
import org.jgroups.protocols.VERIFY_SUSPECT2;
import org.jgroups.util.MessageBatch;
import org.jspecify.annotations.Nullable;

/**
 * Detects failed members from missed heartbeats and broken connections. To reroute traffic early, the listener is
 * notified before JGroups has confirmed the failure. Any message from a suspected member clears the suspicion.
 *
 * <p>{@link HeartbeatPartners} decides who monitors whom. Heartbeats are sent only on idle links and are handled on the
 * event loop.
 */
final class FailureDetector extends FailureDetection {
    private static final short VERIFY_ID = ClassConfigurator.getProtocolId(VERIFY_SUSPECT2.class);

    private final Runnable whenChanged;

    private final SilenceTracker<Address> silences = new SilenceTracker<>();
    private volatile ClusterIntervals intervals = ClusterIntervals.of(1);
    private volatile boolean checking;

    /** The members of the current view. */
    private volatile List<Address> everybody = List.of();

    private final Set<Address> suspects = ConcurrentHashMap.newKeySet();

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

    @Override
    public Object up(Event event) {
        if (event.getType() == Event.SUSPECT) {
            Collection<Address> broken = event.arg();
            addSuspicions(broken);
        }
        return super.up(event);
    }

    @Override
    protected void suspect(List<Address> silent) {
        if (silent != null) {
            addSuspicions(silent);
        }
        super.suspect(silent);
    }

    @Override
    public Object down(Event event) {
        if (event.getType() == Event.UNSUSPECT) {
            Address alive = event.arg();
            clearSuspicion(alive);
        } else if (event.getType() == Event.VIEW_CHANGE) {
            View view = event.arg();
            everybody = List.copyOf(view.getMembers());
            intervals = ClusterIntervals.of(view.size());
            // Drop departed members from the suspects silently, so that the listener does not think they have
            // recovered.
            suspects.retainAll(view.getMembers());
        }
        return super.down(event);
    }

    @Override
    public @Nullable Object up(Message msg) {
        if (isVerificationByOutsider(msg)) {
            return null;
        }
        clearSuspicion(msg.getSrc());
        if (isHeartbeat(msg)) {
            answer(msg.getSrc());
        }
        return super.up(msg);
    }

    @Override
    public void up(MessageBatch batch) {
        batch.removeIf(this::isVerificationByOutsider, true);
        clearSuspicion(batch.sender());
        if (batch.anyMatch(this::isHeartbeat)) {
            answer(batch.sender());
        }
        super.up(batch);
    }

    /** Returns whether any member is currently suspected. */
    boolean suspectsAny() {
        return !suspects.isEmpty();
    }

    /**
     * Sends a heartbeat to each monitored member that we have not heard from recently. A member that leaves these
     * heartbeats unanswered for too long is suspected of having failed. Call this twice a second from a single thread.
     * Does not block.
     *
     * @return whether the view has other members
     */
    boolean check(MemberNetwork network) {
        if (!checking) {
            return everybody.size() > 1;
        }
        List<Address> silent = new ArrayList<>();
        List<Address> watched = HeartbeatPartners.watched(local_addr, everybody, suspects::contains);
        silences.findQuiet(watched, network::quietMillis, System.nanoTime()).forEach((member, unansweredMillis) -> {
            down_prot.down(heartbeat(member));
            if (unansweredMillis > 0) {
                network.missedHeartbeat(member);
            }
            if (unansweredMillis >= patienceMillis()) {
                silent.add(member);
            }
        });
        if (!silent.isEmpty()) {
            timer.execute(() -> suspect(silent), false);
        }
        return everybody.size() > 1;
    }

    private long patienceMillis() {
        return MemberAddress.isLoadBalancer(local_addr)
                ? intervals.loadBalancerWaitsMillis()
                : intervals.backendWaitsMillis();
    }

    /** Does nothing, because {@link #check} sends the heartbeats. */
    @Override
    protected void startHeartbeatSender() {}

    @Override
    protected void startTimeoutChecker() {
        checking = true;
    }

    @Override
    protected void stopTimeoutChecker() {
        checking = false;
    }

    @Override
    protected void update(Address sender, boolean heartbeat, boolean onlyIfNew) {
        if (sender != null && !onlyIfNew) {
            silences.received(sender);
        }
    }

    @Override
    protected Map<Address, ?> getTimestamps() {
        return silences.watched();
    }

    @Override
    protected long getTimeoutCheckInterval() {
        return intervals.heartbeatMillis();
    }

    @Override
    protected String getTimeoutCheckerInfo() {
        return "checks for silent members";
    }

    /** Only used by the superclass's checker, which never runs here. */
    @Override
    protected <T> boolean needsToBeSuspected(Address member, T value) {
        throw new UnsupportedOperationException();
    }

    /**
     * Returns whether this is an "are you alive?" message from a backend that has been dropped from the cluster. Other
     * backends must ignore such messages. A reply leaves the sender waiting forever for the replying backend to become
     * coordinator.
     */
    private boolean isVerificationByOutsider(Message message) {
        return message.getHeader(VERIFY_ID) != null
                && !everybody.isEmpty()
                && !everybody.contains(message.getSrc())
                && !MemberAddress.isLoadBalancer(message.getSrc())
                && !MemberAddress.isLoadBalancer(local_addr);
    }

    /**
     * Returns whether a message is a heartbeat request. Requests and responses have the same header, but only responses
     * have the out-of-band (OOB) flag.
     */
    private boolean isHeartbeat(Message message) {
        return message.getHeader(id) != null && !message.isFlagSet(Message.Flag.OOB);
    }

    private void answer(Address sender) {
        if (everybody.contains(sender)) {
            down_prot.down(heartbeat(sender).setFlag(Message.Flag.OOB));
        }
    }

    private Message heartbeat(Address partner) {
        num_heartbeats_sent++;
        return new EmptyMessage(partner)
                .setFlag(Message.TransientFlag.DONT_LOOPBACK, Message.TransientFlag.DONT_BLOCK)
                .putHeader(id, new HeartbeatHeader());
    }

    private void addSuspicions(Collection<Address> members) {
        boolean changed = false;
        for (Address member : members) {
            changed |= !member.equals(local_addr) && suspects.add(member);
        }
        if (changed) {
            whenChanged.run();
        }
    }

    private void clearSuspicion(Address member) {
        if (!suspects.isEmpty() && member != null && suspects.remove(member)) {
            whenChanged.run();
        }
    }
}
