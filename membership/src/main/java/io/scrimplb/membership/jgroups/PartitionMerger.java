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
 * JGroups' merging of partitions, made faster and cheaper. Each member reports its view only to the seeds, the load
 * balancers and its coordinator, and sends the report directly. Stock MERGE3 first asks everybody for all addresses,
 * each time; with 100 members that is an answer of 10 kB. The first report from another partition starts a comparison
 * of views at once, is answered, and is forwarded to the coordinator of that partition.
 *
 * <p>While nothing changes, members of one view have nothing to tell each other. They then report once a minute, and at the usual pace only to
 * addresses outside their view.
 *
 * <p>A merge leaves out members that join while it runs, or that answer too late. They keep a view whose coordinator is
 * alive, so they never form a partition of their own. Each of them takes part in the next merge by itself. So does a
 * backend that still follows the process which a load balancer has replaced, without waiting for the other backends.
 */
final class PartitionMerger extends MERGE3 {
    /** Time for answers to arrive before views are compared, ms. */
    private static final long SETTLE_MILLIS = 150;
    /**
     * Shortest time between two reactions of one kind to other members' reports, ms. Otherwise two partitions could
     * trigger each other for ever.
     */
    private static final long PAUSE_MILLIS = 1_000;
    /**
     * Members of another partition that are contacted at a time. A member with a join token may have invented their
     * addresses.
     */
    private static final int MAX_CONTACTED = 32;

    /** Reports at the usual pace after the last sign of a change. */
    private static final int UNSETTLED_REPORTS = 10;

    /** Between two reports to members of the own view afterwards, ms. */
    private static final long SETTLED_MILLIS = 60_000;

    private final Supplier<? extends Collection<IpAddress>> addresses;
    private final Predicate<InetSocketAddress> leadsIntoView;
    private final ViewRules rules;
    private final AtomicInteger unsettledReports = new AtomicInteger(UNSETTLED_REPORTS);
    private final AtomicBoolean checking = new AtomicBoolean();
    private final AtomicLong lastContact = longAgo();
    private final AtomicLong lastAnswer = longAgo();
    private final AtomicLong lastIntroduction = longAgo();
    /** Members with join tokens have their own pause, so that they cannot delay the others. */
    private final AtomicLong lastRestrictedIntroduction = longAgo();

    /** Whether the next report comes only after {@link #SETTLED_MILLIS}. */
    private volatile boolean resting;

    /**
     * @param addresses of seeds and load balancers, maybe including this member; must not block
     * @param leadsIntoView whether an address that no member advertises leads to one all the same; must not block
     * @param rules which views to believe
     */
    PartitionMerger(
            Supplier<? extends Collection<IpAddress>> addresses,
            Predicate<InetSocketAddress> leadsIntoView,
            ViewRules rules) {
        this.leadsIntoView = leadsIntoView;
        this.addresses = addresses;
        this.rules = rules;
        setId(ClassConfigurator.getProtocolId(MERGE3.class));
        // No limit: JGroups would drop the lowest addresses, which are the load balancers.
        // The limit on connections bounds the number of participants.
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

    /** Something may have changed, so this member reports at the usual pace again. Does not block. */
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

    /** The seeds were read, and may lead to another partition now. */
    void seedsRead() {
        if (resting && !outsiders().isEmpty()) {
            unsettle();
        }
    }

    /** The addresses of seeds and load balancers that lead to no member of the view. */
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
            // JGroups would stop both tasks until the view is installed. That never happens if it has arrived by
            // another way already, as a merged view may.
            return down_prot.down(event);
        }
        if (event.getType() == Event.VIEW_CHANGE) {
            View next = event.arg();
            // Both tasks restart with every view, and use the new intervals then.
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
        // JGroups asks one member for each view id, and none that has the id of its own view.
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
                // It does not answer in turn. This answer has no rate limit, so it goes only to the sender itself.
                report(sender);
            }
        }
        // Only a coordinator leads a merge. The other view's coordinator may be no seed, and may not know this member.
        Address coordinator = id.getCreator();
        if (!coordinator.equals(sender)
                && !coordinator.equals(mine.getCoord())
                && due(rules.restricted(sender) ? lastRestrictedIntroduction : lastIntroduction)) {
            addressOf(coordinator).ifPresent(this::report);
        }
    }

    /** Whether a backend is missing from this view, and its coordinator was an earlier process at the address of a load balancer in it. */
    private static boolean followsPredecessor(Address member, Address coordinator, View mine) {
        return !mine.containsMember(member)
                && !MemberAddress.isLoadBalancer(member)
                && MemberAddress.isLoadBalancer(coordinator)
                && !mine.containsMember(coordinator)
                && mine.getMembers().stream()
                        .filter(MemberAddress::isLoadBalancer)
                        .anyMatch(present -> addressOf(present).equals(addressOf(coordinator)));
    }

    /** Whether a member is missing from this view, although its coordinator is in it and its view is not newer. */
    private static boolean isLeftOut(Address member, ViewId theirs, View mine) {
        return !mine.containsMember(member)
                && mine.containsMember(theirs.getCreator())
                && theirs.getId() <= mine.getViewId().getId();
    }

    /** Only one of the three types of messages has content: the one with a view. */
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
            // Its report was older than this answer.
            view_rsps.add(sender, mine);
        } else if (mine.containsMember(sender) || rules.hasRoom(sender, mine)) {
            compare(sender, rules.withBelievableId(sender, theirs, mine), mine);
        }
        return null;
    }

    private static boolean isComplete(View view) {
        return view.getViewId() != null && view.getCreator() != null && view.getMembersRaw() != null && view.size() > 0;
    }

    /** Hands on what is believed of a view that differs from this member's. */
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

    /** A view by which a member joins the merge alone, and neither leads it nor names anybody else. */
    private static View onlyItself(Address member, View theirs, View mine) {
        Address coordinator = mine.getCoord();
        long id = theirs.getViewId().getId();
        // JGroups takes views with one id for equal, whatever their members are.
        long number = id == mine.getViewId().getId() ? id - 1 : id;
        // A member does not answer a coordinator that it does not know, so the leader has to ask it directly.
        // JGroups may then choose it as the leader, unless it is a backend and the coordinator is a load balancer.
        return !theirs.containsMember(coordinator)
                        && MemberAddress.isLoadBalancer(coordinator)
                        && !MemberAddress.isLoadBalancer(member)
                ? View.create(coordinator, number, member)
                : View.create(coordinator, number, coordinator, member);
    }

    /** Whether the pause since the last time is over. If so, the next one begins. */
    private static boolean due(AtomicLong lastTime) {
        long now = System.nanoTime();
        long last = lastTime.get();
        return now - last >= TimeUnit.MILLISECONDS.toNanos(PAUSE_MILLIS) && lastTime.compareAndSet(last, now);
    }

    private static AtomicLong longAgo() {
        return new AtomicLong(System.nanoTime() - TimeUnit.MILLISECONDS.toNanos(PAUSE_MILLIS));
    }

    /** Connects to the unknown members of a view, so that this view can be believed next time. */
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
