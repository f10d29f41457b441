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
 * A faster and cheaper version of JGroups' partition merging. Members detect partitions by reporting their views to
 * each other. Stock MERGE3 runs a full discovery before each report, which yields 10 kB responses with 100 members.
 * This version reports directly to the seeds, the load balancers and the coordinator.
 *
 * <p>On the first report from another partition, a member immediately compares the views, replies, and reports to that
 * partition's coordinator.
 *
 * <p>In a stable cluster, members report to each other only once a minute. Addresses outside the view still get reports
 * at the normal rate.
 *
 * <p>A member can be left with an outdated view, for example by responding too late to a merge, or because its
 * coordinator's process was replaced. No coordinator represents such a member, so it takes part in the next merge
 * individually.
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
     * Maximum number of members of another partition to contact at once. The limit is needed because a member with a
     * join token could list forged addresses to make this member open many connections.
     */
    private static final int MAX_CONTACTED = 32;

    /** After the cluster changes, a member reports its view this many times at the normal rate before slowing down. */
    private static final int UNSETTLED_REPORTS = 10;

    /** Interval between reports to members of the same view once the cluster is stable. */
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
     * Like {@code lastIntroduction}, rate-limits our messages to the coordinators of other partitions. This separate
     * limit covers those prompted by members with join tokens, so that they cannot crowd out trusted members.
     */
    private final AtomicLong lastRestrictedIntroduction = longAgo();

    /**
     * Whether the cluster is stable and complete, so that this member reports its view only every {@link
     * #SETTLED_MILLIS}.
     */
    private volatile boolean resting;

    /**
     * Creates the protocol.
     *
     * @param addresses supplies the addresses of seeds and load balancers, possibly including this member; must not
     *     block
     * @param leadsIntoView tests whether an address reaches a member of the view although no member advertises it; must
     *     not block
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
        // Do not limit the number of merge participants. JGroups would enforce a limit by dropping the lowest
        // addresses, and those belong to the load balancers. The connection limit already bounds the number.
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
     * Makes this member report its view frequently again, because the cluster may have split or changed. Does not
     * block.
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
     * Resumes the search for other partitions if the newly read seeds include an address outside this member's view.
     */
    void seedsRead() {
        if (resting && !outsiders().isEmpty()) {
            unsettle();
        }
    }

    /** Returns the seed and load balancer addresses that do not belong to a member of the view. */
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
            // Hide TMP_VIEW (advance notice of a view) from the superclass. It would stop its periodic tasks until that
            // view is installed. During a merge the installation may come first, and the tasks would then stay stopped.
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
        // Make sure that a sender who missed an earlier merge is included in the next. JGroups contacts only one member
        // per view id, so record this sender under a view id of its own.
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
                // Tell the sender about the newer view that it has missed. No rate limit is needed, because this
                // triggers no further reply. Do not use the address in its message, which is not authenticated.
                report(sender);
            }
        }
        // Only a coordinator can lead a merge. The other view's coordinator may not be a seed and may not know this
        // member, so report to it directly.
        Address coordinator = id.getCreator();
        if (!coordinator.equals(sender)
                && !coordinator.equals(mine.getCoord())
                && due(rules.restricted(sender) ? lastRestrictedIntroduction : lastIntroduction)) {
            addressOf(coordinator).ifPresent(this::report);
        }
    }

    /**
     * Returns whether {@code member} is a backend that was stranded by a load balancer's restart. Such a backend is
     * missing from our view, and still regards the old process as its {@code coordinator}. The restart is recognized by
     * a new load balancer at the same address.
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
     * Returns whether {@code member} was left behind by its own coordinator, for example in a merge. The coordinator
     * has moved on to our view ({@code mine}), but the member is still in {@code theirs}.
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
            // The views now agree, so the sender's earlier report was outdated.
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
     * Handles a sender's view that differs from the local view. Only the part that can be trusted is recorded for the
     * merge.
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
     * Builds a substitute for the view that {@code member} reported. The substitute gets the member included in the
     * merge, but does not let it lead the merge or bring in other members.
     */
    private static View onlyItself(Address member, View theirs, View mine) {
        Address coordinator = mine.getCoord();
        long id = theirs.getViewId().getId();
        // Make sure that the id differs from our own view's id. Otherwise JGroups would treat the two views as equal,
        // even though their members differ.
        long number = id == mine.getViewId().getId() ? id - 1 : id;
        // If the member does not know our coordinator, it would ignore the coordinator's messages. List it alone, so
        // that the merge leader contacts it directly. JGroups must not pick the lone member as leader, so do this only
        // if it is a backend and our coordinator is a load balancer.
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
     * Connects to the unknown members of another partition's view. A connection proves that a member exists, so the
     * view can be accepted the next time it arrives.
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
