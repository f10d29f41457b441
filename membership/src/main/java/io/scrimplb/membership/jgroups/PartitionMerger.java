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
 * A faster and cheaper version of MERGE3, the JGroups protocol that merges partitions.
 *
 * <p>Members detect partitions by periodically reporting their views to each other. MERGE3 runs an expensive discovery
 * before each report. This version skips that, and reports directly to the seeds, the load balancers and the
 * coordinator. It also reacts immediately to a report from another partition.
 *
 * <p>Once the cluster is stable, reports within the view slow down to one a minute. Reports to addresses outside the
 * view do not slow down.
 *
 * <p>A coordinator normally represents its members in a merge. If a member has been left behind in an old view, no
 * coordinator represents it, so the next merge contacts it directly.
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
     * When a member reports a view with members that we do not know, we contact at most this many of them. Otherwise,
     * an attacker with a join token could make us connect to any number of forged addresses.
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
     * When a report from a member with a join token last made us contact another partition's coordinator. Such contacts
     * are rate-limited. Fully trusted members have their own limit, {@code lastIntroduction}, so that token holders
     * cannot use it up.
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
        // Let any number of members take part in a merge (0 means unlimited). With a limit, the load balancers would be
        // the first members that JGroups leaves out. No limit is needed, because the number of cluster connections is
        // already capped.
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

    /**
     * Makes this member report its view to the others at the full rate again. The reports reveal partitions, and slow
     * down while the cluster is stable. Call this when the cluster may have split or changed. Does not block.
     */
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
     * Called after the list of seed addresses has been read. A seed outside our cluster view may belong to another
     * partition. If there is such a seed, the search for partitions, which slows down in a stable cluster, returns to
     * full speed.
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
        // JGroups treats members with the same view id as one partition, and contacts only one of them in a merge. A
        // member that the last merge left behind could thus be missed again. Give it a view id of its own, so that it
        // is contacted directly.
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
                // The sender missed our latest view, so report it again. The rate limit above only prevents endless
                // exchanges of replies, and this report triggers no reply. Do not send it to the address in the
                // message, which could be forged.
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
     * Returns whether {@code member} is a backend that has not noticed that its coordinator was replaced. The
     * coordinator counts as replaced if it is missing from our view, and another load balancer in our view has its
     * network address.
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
     * Returns the view to use in a merge when the view that {@code member} reported cannot be used as it is. The result
     * omits the other members that were reported, so that {@code member} can rejoin but cannot lead the merge or bring
     * others in.
     */
    private static View onlyItself(Address member, View theirs, View mine) {
        Address coordinator = mine.getCoord();
        long id = theirs.getViewId().getId();
        // JGroups compares views by creator and number, not by members. The view built below names our coordinator as
        // its creator, so it needs a different number, or it would be taken for our own view.
        long number = id == mine.getViewId().getId() ? id - 1 : id;
        // Normally, list the member under our coordinator, which then speaks for it in the merge. That fails if the
        // member does not know our coordinator, because it ignores the coordinator's messages. List such a member
        // alone, so that it is contacted directly. A member listed alone is a candidate for merge leader, so do this
        // only if it is a backend and our coordinator is a load balancer.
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
     * Connects to those members of a reported view whose existence we have not verified. They might be made up, so the
     * view was not accepted. Once the connections prove that they are real, the next report of that view can be
     * accepted.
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
