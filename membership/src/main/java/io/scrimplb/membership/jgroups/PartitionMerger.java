package io.scrimplb.membership.jgroups;

import io.scrimplb.membership.transport.MemberAddress;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jgroups.Address;
import org.jgroups.EmptyMessage;
import org.jgroups.Event;
import org.jgroups.Message;
import org.jgroups.PhysicalAddress;
import org.jgroups.View;
import org.jgroups.ViewId;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.MERGE3;
import org.jgroups.stack.IpAddress;
import org.jgroups.util.TimeScheduler;
import org.jspecify.annotations.Nullable;

/**
 * Reunites the cluster after a network partition, faster and with less traffic than JGroups' standard MERGE3.
 *
 * <p>Members detect a partition by exchanging their member lists, which JGroups calls views. MERGE3 finds the
 * recipients through a costly discovery step. This class sends directly to the seeds, the load balancers and the
 * coordinator.
 */
final class PartitionMerger extends MERGE3 {
    /** How long to wait for replies before comparing views. */
    private static final long SETTLE_MILLIS = 150;
    /**
     * Minimum interval between replies to view reports from other partitions. A reply is itself a report, so without a
     * limit two partitions could answer each other forever.
     */
    private static final long PAUSE_MILLIS = 1_000;
    /**
     * Maximum number of unknown members to contact per reported view. This limits the damage from a view full of forged
     * addresses.
     */
    private static final int MAX_CONTACTED = 32;

    /** Number of view reports sent at the normal rate after the cluster changes. Later reports are less frequent. */
    private static final int UNSETTLED_REPORTS = 10;

    /** Interval between view reports within a stable cluster. */
    private static final long SETTLED_MILLIS = 60_000;

    private final Supplier<? extends Collection<IpAddress>> addresses;
    private final Predicate<InetSocketAddress> leadsIntoView;
    private final ViewRules rules;
    private final AtomicInteger unsettledReports = new AtomicInteger(UNSETTLED_REPORTS);
    private final AtomicBoolean checking = new AtomicBoolean();
    private final AtomicLong lastContact = longAgo();
    private final AtomicLong lastAnswer = longAgo();
    private final AtomicLong lastIntroduction = longAgo();
    /**
     * When a member tells us about another partition, we contact that partition's coordinator. This timestamp
     * rate-limits such contacts for members with a join token. They are less trusted, so they do not share the other
     * members' limit.
     */
    private final AtomicLong lastRestrictedIntroduction = longAgo();

    /**
     * Whether this member has slowed down its view reports because the cluster is stable and complete. See {@link
     * #SETTLED_MILLIS}.
     */
    private volatile boolean resting;

    /**
     * Creates the protocol. Neither {@code addresses} nor {@code leadsIntoView} may block.
     *
     * @param addresses supplies the addresses of seeds and load balancers, possibly including this member
     * @param leadsIntoView tests whether an address reaches a member of the current view, even though that member
     *     advertises a different address
     * @param rules decides which views are trusted
     */
    PartitionMerger(
            Supplier<? extends Collection<IpAddress>> addresses,
            Predicate<InetSocketAddress> leadsIntoView,
            ViewRules rules) {
        this.leadsIntoView = leadsIntoView;
        this.addresses = addresses;
        this.rules = rules;
        setId(ClassConfigurator.getProtocolId(MERGE3.class));
        // Let any number of members take part in a merge (0 means no limit). With a limit, the load balancers are the
        // first that JGroups leaves out.
        setMaxParticipantsInMerge(0);
        setIntervals(1);
    }

    /** Looks for other partitions now. Does not block. */
    void searchNow() {
        if (view != null) {
            sendInfo();
            checkSoon();
        }
    }

    /** Returns to frequent partition checks. Call this when the cluster may have split or changed. Does not block. */
    void unsettle() {
        if (unsettledReports.getAndSet(UNSETTLED_REPORTS) == 0) {
            timer.execute(this::restartTasks, false);
        }
    }

    private synchronized void restartTasks() {
        if (isInfoSenderRunning()) {
            stopInfoSender();
            startInfoSender();
            startViewConsistencyChecker();
        }
    }

    /**
     * Call this after reading the seed list. A listed address that is not in our cluster suggests a network partition,
     * so the partition checks then run more often.
     */
    void seedsRead() {
        if (resting && !outsiders().isEmpty()) {
            unsettle();
        }
    }

    /** Returns the addresses of seeds and load balancers that are outside our view. */
    private List<IpAddress> outsiders() {
        View mine = view;
        Set<IpAddress> outside = new HashSet<>(addresses.get());
        if (mine != null) {
            mine.getMembers().stream()
                    .filter(MemberAddress::isLoadBalancer)
                    .forEach(member -> addressOf(member).ifPresent(outside::remove));
        }
        return outside.stream()
                .filter(at -> !leadsIntoView.test(new InetSocketAddress(at.getIpAddress(), at.getPort())))
                .toList();
    }

    @Override
    public Object down(Event event) {
        if (event.getType() == Event.TMP_VIEW) {
            // Do not pass TMP_VIEW (advance notice of a view) to the superclass. The superclass stops its periodic
            // tasks on TMP_VIEW and restarts them on VIEW_CHANGE. During a merge, these events can arrive in reverse
            // order, which would leave the tasks stopped.
            return down_prot.down(event);
        }
        if (event.getType() == Event.VIEW_CHANGE) {
            View next = event.arg();
            // Adapt the intervals to the new cluster size. They take effect at once, because JGroups restarts its
            // periodic tasks on every view change.
            setIntervals(next.size());
            unsettledReports.set(UNSETTLED_REPORTS);
        }
        return super.down(event);
    }

    private void setIntervals(int members) {
        ClusterIntervals intervals = ClusterIntervals.of(members);
        setMaxInterval(intervals.maxReportMillis());
        min_interval = intervals.minReportMillis();
    }

    private static Optional<IpAddress> addressOf(Address member) {
        return MemberAddress.decode(member).map(decoded -> new IpAddress(decoded.address()));
    }

    /** Reports this member's view to the seeds, the load balancers and the coordinator. */
    @Override
    public void sendInfo() {
        View mine = view;
        if (mine != null) {
            Set<PhysicalAddress> to = new LinkedHashSet<>(addresses.get());
            addressOf(mine.getCoord()).ifPresent(to::add);
            to.forEach(this::report);
        }
    }

    @Override
    protected synchronized void startInfoSender() {
        if (!isInfoSenderRunning()) {
            info_sender_future = timer.scheduleWithDynamicInterval(new ReportTask(), false);
        }
    }

    @Override
    protected void addInfo(Address sender, ViewId id, String name, PhysicalAddress address) {
        View mine = view;
        if (id == null || id.getCreator() == null || mine == null) {
            return;
        }
        if (!id.equals(mine.getViewId()) || !mine.containsMember(sender)) {
            unsettle();
        }
        boolean leftOut = isLeftOut(sender, id, mine) || followsPredecessor(sender, id.getCreator(), mine);
        // To reunite a split cluster, JGroups contacts one member of each partition, and may miss other members.
        // Pretend that a missed member is a partition of its own, so that JGroups contacts it next time.
        super.addInfo(sender, leftOut ? new ViewId(sender, id.getId()) : id, name, address);
        if (address == null) {
            return;
        }
        if (!mine.containsMember(sender)) {
            if (due(lastAnswer)) {
                report(address);
                if (is_coord) {
                    checkSoon();
                }
            } else if (leftOut && id.getId() < mine.getViewId().getId()) {
                // The sender missed the last merge, so tell it about our current view. Do not reply to the address
                // given in the message, which could be forged.
                report(sender);
            }
        }
        // Only coordinators can lead a merge, so tell the other partition's coordinator about our view. Our periodic
        // reports go to known addresses such as the seeds, which may not include that coordinator.
        Address coordinator = id.getCreator();
        if (!coordinator.equals(sender)
                && !coordinator.equals(mine.getCoord())
                && due(rules.restricted(sender) ? lastRestrictedIntroduction : lastIntroduction)) {
            addressOf(coordinator).ifPresent(this::report);
        }
    }

    /**
     * Returns whether a backend has missed the replacement of its coordinator. The backend still names the old load
     * balancer, although a new one now runs at the same address.
     */
    private static boolean followsPredecessor(Address member, Address coordinator, View mine) {
        return !mine.containsMember(member)
                && !MemberAddress.isLoadBalancer(member)
                && MemberAddress.isLoadBalancer(coordinator)
                && !mine.containsMember(coordinator)
                && mine.getMembers().stream()
                        .filter(MemberAddress::isLoadBalancer)
                        .anyMatch(present -> addressOf(present).equals(addressOf(coordinator)));
    }

    /**
     * Returns whether a member was left behind when its partition merged with ours: the coordinator of its old
     * partition is now in our view, but the member is not.
     */
    private static boolean isLeftOut(Address member, ViewId theirs, View mine) {
        return !mine.containsMember(member)
                && mine.containsMember(theirs.getCreator())
                && theirs.getId() <= mine.getViewId().getId();
    }

    /**
     * Validates a view sent by another member before it is used in a merge. Messages without a payload contain no view
     * and go straight to JGroups.
     */
    @Override
    protected @Nullable Object handle(MergeHeader header, Message message) {
        if (!message.hasArray()) {
            return super.handle(header, message);
        }
        Address sender = message.getSrc();
        View theirs = readView(message.getArray(), message.getOffset(), message.getLength());
        View mine = view;
        if (theirs == null || mine == null || !isComplete(theirs)) {
            return null;
        }
        if (theirs.deepEquals(mine)) {
            // The sender's view is the same as ours, so there is nothing to validate. Just record the response.
            view_rsps.add(sender, mine);
        } else if (mine.containsMember(sender) || rules.hasRoom(sender, mine)) {
            compare(sender, rules.withBelievableId(sender, theirs, mine), mine);
        }
        return null;
    }

    private static boolean isComplete(View view) {
        return view.getViewId() != null && view.getCreator() != null && view.getMembersRaw() != null && view.size() > 0;
    }

    /**
     * Handles a received view that differs from ours. Saves it for the next merge, leaving out any part that cannot be
     * trusted.
     */
    private void compare(Address sender, View theirs, View mine) {
        boolean restricted = rules.restricted(sender);
        boolean followsOneOfMine = !sender.equals(theirs.getCreator()) && mine.containsMember(theirs.getCreator());
        boolean sameId = theirs.getViewId().equals(mine.getViewId());
        if ((followsOneOfMine && (restricted || sameId)) || followsPredecessor(sender, theirs.getCreator(), mine)) {
            view_rsps.add(sender, onlyItself(sender, theirs, mine));
        } else if (!restricted || rules.plausible(theirs.getMembersRaw(), mine)) {
            view_rsps.add(sender, theirs);
        } else {
            contactUnknownMembers(theirs);
        }
    }

    /**
     * When a split cluster reunites, members report which other members they know. Returns a substitute for a report
     * that we do not trust. The substitute lets {@code member} rejoin without adding anyone else to the cluster.
     */
    private static View onlyItself(Address member, View theirs, View mine) {
        Address coordinator = mine.getCoord();
        long id = theirs.getViewId().getId();
        // JGroups identifies a view by its creator and a number. The new view has the same creator as our current one,
        // so it needs a different number.
        long number = id == mine.getViewId().getId() ? id - 1 : id;
        // A backend ignores a coordinator that it does not know, so the merge must contact this backend directly. We
        // achieve that by listing the backend as the only member of its partition.
        return !theirs.containsMember(coordinator)
                        && MemberAddress.isLoadBalancer(coordinator)
                        && !MemberAddress.isLoadBalancer(member)
                ? View.create(coordinator, number, member)
                : View.create(coordinator, number, coordinator, member);
    }

    /** Returns whether the rate limit allows an action now, and if so records the time. */
    private static boolean due(AtomicLong lastTime) {
        long now = System.nanoTime();
        long last = lastTime.get();
        return now - last >= TimeUnit.MILLISECONDS.toNanos(PAUSE_MILLIS) && lastTime.compareAndSet(last, now);
    }

    private static AtomicLong longAgo() {
        return new AtomicLong(System.nanoTime() - TimeUnit.MILLISECONDS.toNanos(PAUSE_MILLIS));
    }

    /**
     * Contacts the unknown members in a peer's member list, to verify that they exist. We can then accept the list the
     * next time that the peer sends it.
     */
    private void contactUnknownMembers(View theirs) {
        if (!due(lastContact)) {
            return;
        }
        rules.unproved(theirs, view).stream()
                .limit(MAX_CONTACTED)
                .forEach(member -> addressOf(member).ifPresent(this::report));
        checkSoon();
    }

    private void report(Address to) {
        if (to.equals(down_prot.down(new Event(Event.GET_PHYSICAL_ADDRESS, local_addr)))) {
            return;
        }
        down_prot.down(new EmptyMessage(to)
                .setFlag(Message.Flag.OOB)
                .setFlag(Message.TransientFlag.DONT_LOOPBACK)
                .putHeader(getId(), createInfo()));
    }

    private void checkSoon() {
        if (checking.compareAndSet(false, true)) {
            Future<?> check = timer.schedule(
                    () -> {
                        checking.set(false);
                        if (view != null) {
                            checkInconsistencies();
                        }
                    },
                    SETTLE_MILLIS,
                    TimeUnit.MILLISECONDS);
            log.trace("%s: comparing views soon: %s", local_addr, check);
        }
    }

    /** Reports at random intervals, so that members do not all report at the same time. */
    private final class ReportTask implements TimeScheduler.Task {
        private long reportedNanos = System.nanoTime();

        @Override
        public void run() {
            long now = System.nanoTime();
            boolean settled = unsettledReports.getAndUpdate(left -> Math.max(0, left - 1)) == 0;
            List<IpAddress> outsiders = settled ? outsiders() : List.of();
            resting = settled && outsiders.isEmpty();
            if (settled && now - reportedNanos < TimeUnit.MILLISECONDS.toNanos(SETTLED_MILLIS)) {
                stopViewConsistencyChecker();
                outsiders.forEach(PartitionMerger.this::report);
            } else {
                reportedNanos = now;
                sendInfo();
            }
        }

        @Override
        public long nextInterval() {
            return resting && unsettledReports.get() == 0 ? SETTLED_MILLIS : info_sender.nextInterval();
        }
    }
}
