package io.scrimplb.membership.jgroups;

import org.jgroups.protocols.VERIFY_SUSPECT2;
import io.scrimplb.membership.transport.MemberAddress;
import org.jspecify.annotations.Nullable;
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
import org.jgroups.util.MessageBatch;
import org.jgroups.util.TimeScheduler;

/**
 * JGroups' failure detection with two changes. Heartbeats go between {@link HeartbeatPartners}, at intervals that
 * depend on the size of the cluster. And it reports whom it suspects before JGroups has verified it, so that a load
 * balancer can prefer other endpoints early: members without a heartbeat, and members whose connection broke, which the
 * transport reports. Any message from the member, or a view without it, ends the suspicion. Any message counts as a
 * heartbeat.
 *
 * <p>Members send heartbeats to the heads, each on its own timer, and the heads answer at once. The answer carries
 * TCP's acknowledgement, so that a head handles three packets for each heartbeat instead of four.
 */
final class FailureDetector extends FailureDetection {
    /** Checks for each heartbeat interval. More checks notice a hang more precisely. */
    private static final int CHECKS_PER_HEARTBEAT = 2;

    private static final short VERIFY_ID = ClassConfigurator.getProtocolId(VERIFY_SUSPECT2.class);

    private final Runnable whenChanged;
    private final ClusterIntervals.Smoothed intervals = new ClusterIntervals.Smoothed();
    private final SilenceTracker<Address> silences = new SilenceTracker<>();
    /** The members of the current view. */
    private volatile List<Address> everybody = List.of();

    private final Set<Address> suspects = ConcurrentHashMap.newKeySet();

    /**
     * @param whenChanged called when a suspicion begins or ends, on several JGroups threads and maybe at the same time.
     *     Must not block. Call {@link #contains} afterwards for the current state
     */
    FailureDetector(Runnable whenChanged) {
        this.whenChanged = whenChanged;
        setId(ClassConfigurator.getProtocolId(FD_ALL3.class));
    }

    /** Whether a member is suspected now. */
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
            intervals.setMembers(view.size(), System.nanoTime());
            // Not reported. The view follows, and until then a member that was removed must not look healthy again.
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

    @Override
    protected void startHeartbeatSender() {
        lock.lock();
        try {
            if (!isHeartbeatSenderRunning()) {
                heartbeat_sender = timer.scheduleWithDynamicInterval(new HeartbeatTask(), false);
            }
        } finally {
            lock.unlock();
        }
    }

    @Override
    protected void startTimeoutChecker() {
        lock.lock();
        try {
            if (!isTimeoutCheckerRunning()) {
                timeout_checker = timer.scheduleWithDynamicInterval(new CheckTask(), false);
            }
        } finally {
            lock.unlock();
        }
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
    public long getTimeout() {
        return intervals.timeoutMillis(System.nanoTime());
    }

    @Override
    public long getInterval() {
        return intervals.heartbeatMillis(System.nanoTime());
    }

    @Override
    protected long getTimeoutCheckInterval() {
        return getInterval() / CHECKS_PER_HEARTBEAT;
    }

    @Override
    protected String getTimeoutCheckerInfo() {
        return "checks for silent members (timeout=" + getTimeout() + " ms)";
    }

    /** Only used by the superclass's checker, which never runs here. */
    @Override
    protected <T> boolean needsToBeSuspected(Address member, T value) {
        throw new UnsupportedOperationException();
    }

    private List<Address> heads() {
        return HeartbeatPartners.heads(local_addr, everybody, suspects::contains);
    }

    private List<Address> watched() {
        return HeartbeatPartners.watched(local_addr, everybody, suspects::contains);
    }

    /**
     * Whether another backend, which is not in this view, asks whether this backend lives. It has lost its load balancers, and waits for a
     * new view from this one. None will come, and an answer would keep it from making its own.
     */
    private boolean isVerificationByOutsider(Message message) {
        return message.getHeader(VERIFY_ID) != null
                && !everybody.isEmpty()
                && !everybody.contains(message.getSrc())
                && !MemberAddress.isLoadBalancer(message.getSrc())
                && !MemberAddress.isLoadBalancer(local_addr);
    }

    /** Whether a message is a heartbeat that needs an answer. Answers have the OOB flag. */
    private boolean isHeartbeat(Message message) {
        return message.getHeader(id) != null && !message.isFlagSet(Message.Flag.OOB);
    }

    private void answer(Address sender) {
        // Heads send each other heartbeats on their own timers.
        if (everybody.contains(sender) && !heads().contains(sender)) {
            down_prot.down(heartbeat(sender).setFlag(Message.Flag.OOB));
        }
    }

    private Message heartbeat(Address partner) {
        num_heartbeats_sent++;
        return new EmptyMessage(partner)
                .setFlag(Message.TransientFlag.DONT_LOOPBACK, Message.TransientFlag.DONT_BLOCK)
                .putHeader(id, new HeartbeatHeader());
    }

    /** Sends the heartbeats. */
    private final class HeartbeatTask implements TimeScheduler.Task {
        @Override
        public void run() {
            // A multicast since the last heartbeat replaces this one.
            if (!mcast_sent.compareAndSet(true, false)) {
                heads().forEach(head -> down_prot.down(heartbeat(head)));
            }
        }

        @Override
        public long nextInterval() {
            return getInterval();
        }
    }

    /** Checks for silent members. */
    private final class CheckTask implements TimeScheduler.Task {
        @Override
        public void run() {
            List<Address> silent = silences.findSilent(watched(), getTimeout(), System.nanoTime());
            if (!silent.isEmpty()) {
                suspect(silent);
            }
        }

        @Override
        public long nextInterval() {
            return getTimeoutCheckInterval();
        }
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
