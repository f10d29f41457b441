package io.scrimplb.membership.jgroups;

import io.scrimplb.io.FailureLog;
import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.ClusterProblem;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.EventFanOut;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.MemberProblems;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Placement;
import io.scrimplb.membership.announce.AnnouncementExchange;
import io.scrimplb.membership.announce.AnnouncementExchange.Sender;
import io.scrimplb.membership.transport.MemberAddress;
import io.scrimplb.membership.transport.RemoteMember;
import io.scrimplb.membership.wire.WireLimits;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.JChannel;
import org.jgroups.MergeView;
import org.jgroups.Message;
import org.jgroups.Receiver;
import org.jgroups.View;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Processes all JGroups events in order on a dedicated thread, which also calls the {@link MembershipEvents}.
 */
final class MembershipDispatcher implements Receiver, AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(MembershipDispatcher.class);

    private final MembershipEvents events;
    private final Consumer<ClusterView> whenViewChanged;
    private final AnnouncementExchange exchange;
    private final ScheduledExecutorService thread;
    private final FailureLog failures = new FailureLog(log, "membership events");

    private final LongAdder dropped = new LongAdder();
    private final CountDownLatch firstView = new CountDownLatch(1);
    private final AtomicBoolean suspectsChanged = new AtomicBoolean();
    private volatile @Nullable JChannel channel;
    private volatile Predicate<Address> suspected = address -> false;
    private volatile Function<UUID, @Nullable RemoteMember> peers = id -> null;
    private volatile Member self;
    private volatile ClusterView view;
    private volatile boolean closed;
    /** This and the following fields are accessed only on the dispatcher's thread. */
    private Map<String, Address> addresses = Map.of();

    private List<Member> members;
    private @Nullable Future<?> nextRun;
    private boolean joined;

    /**
     * Creates the dispatcher.
     *
     * @param whenViewChanged called on the dispatcher's thread for each change of the view or suspects, before {@code
     *     events} is notified
     */
    MembershipDispatcher(Member self, MembershipEvents events, Consumer<ClusterView> whenViewChanged) {
        this.self = self;
        this.events = events;
        this.whenViewChanged = whenViewChanged;
        this.members = List.of(self);
        this.view = new ClusterView(self, members, Set.of());
        this.exchange = new AnnouncementExchange(
                self, new EventFanOut(List.of(events), this::runSafely), this::send, new SplittableRandom());
        ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(1, task -> {
            Thread created = new Thread(task, "scrimp-membership");
            created.setDaemon(true);
            return created;
        });
        executor.setRemoveOnCancelPolicy(true);
        this.thread = executor;
    }

    /**
     * Attaches the dispatcher to a channel.
     *
     * @param suspected tests whether a member is currently suspected
     * @param peers looks up a connected member by id, returning null if there is no open connection
     */
    void attach(JChannel attached, Predicate<Address> suspected, Function<UUID, @Nullable RemoteMember> peers) {
        this.suspected = suspected;
        this.peers = peers;
        channel = attached;
    }

    /** Sets this member's final address, before it joins. Listeners learn of it with the next view. */
    void setSelf(Member bound) {
        self = bound;
        view = new ClusterView(bound, List.of(bound), Set.of());
    }

    /** Tells the listeners that this member is alone, unless JGroups has delivered a view. */
    void publishSolitude() {
        run(() -> {
            if (!joined) {
                events.viewChanged(view);
            }
        });
    }

    /** Returns the executor of the dispatcher's thread. */
    Executor thread() {
        return thread;
    }

    ClusterView view() {
        return view;
    }

    /** Waits until {@link #view} returns a view that JGroups has delivered, or the dispatcher is closed. */
    void awaitFirstView() throws InterruptedException {
        firstView.await();
    }

    AnnouncementExchange exchange() {
        return exchange;
    }

    /** Returns the number of messages dropped before they were queued. */
    long droppedMessages() {
        return dropped.sum();
    }

    void announce(MemberDocument announcement) {
        run(() -> exchange.announce(announcement));
    }

    void send(String loadBalancerId, String topic, String content) {
        run(() -> exchange.send(loadBalancerId, topic, content));
    }

    void report(String backendId, List<String> problems) {
        List<String> whole = List.copyOf(problems);
        run(() -> runAndSchedule(() -> exchange.report(backendId, whole, millis())));
    }

    void reportCondition(BackendCondition condition) {
        run(() -> runAndSchedule(() -> exchange.reportCondition(condition, millis())));
    }

    void reportProblems(MemberProblems problems) {
        run(() -> runAndSchedule(() -> exchange.reportProblems(problems, millis())));
    }

    void reportProgress(String backendId, DrainProgress progress) {
        run(() -> exchange.reportProgress(backendId, progress));
    }

    void inquire(String loadBalancerId, Inquiry inquiry) {
        run(() -> exchange.inquire(loadBalancerId, inquiry));
    }

    void answer(String memberId, Placement placement) {
        run(() -> exchange.answer(memberId, placement));
    }

    void reportProblem(ClusterProblem problem) {
        run(() -> events.problemFound(problem));
    }

    /** Reports why this member cannot find its cluster or some of the members. */
    void reportNotFound(ClusterProblem problem) {
        run(() -> events.notFound(problem));
    }

    @Override
    public void viewAccepted(View accepted) {
        run(() -> install(accepted));
    }

    /**
     * Schedules a refresh of the suspected members. The refresh reads the current state instead of taking it as an
     * argument, because calls from different threads can arrive out of order.
     */
    void suspectsChanged() {
        if (suspectsChanged.compareAndSet(false, true)) {
            run(() -> {
                suspectsChanged.set(false);
                publish();
            });
        }
    }

    /** Handles a new connection to a member. */
    void connected(RemoteMember peer) {
        String id = MemberAddress.id(peer.address());
        if (view.member(id).isPresent()) {
            run(() -> runAndSchedule(() -> exchange.connected(sender(id, peer), millis())));
        }
    }

    private static Sender sender(String id, RemoteMember peer) {
        return new Sender(id, peer.grant(), Optional.ofNullable(peer.remote()), peer.credential());
    }

    @Override
    public void receive(Message message) {
        if (!(message.getSrc() instanceof org.jgroups.util.UUID source) || !message.hasArray()) {
            dropped.increment();
            return;
        }
        String sender = MemberAddress.id(source);
        RemoteMember peer = peer(source);
        if (peer == null) {
            // The sender's last connection has closed, so its permissions are unknown. Drop the message. The sender
            // will be asked to repeat its announcement.
            dropped.increment();
            run(() -> runAndSchedule(() -> exchange.dropped(sender, millis())));
            return;
        }
        Sender from = sender(sender, peer);
        int length = message.getLength();
        if (length > WireLimits.MESSAGE_BYTES) {
            run(() -> exchange.refused(sender, "it has " + length + " bytes, more than " + WireLimits.MESSAGE_BYTES));
            return;
        }
        byte[] bytes = length == 0
                ? new byte[0]
                : Arrays.copyOfRange(message.getArray(), message.getOffset(), message.getOffset() + length);
        run(() -> runAndSchedule(() -> exchange.received(from, bytes, millis())));
    }

    private void install(View accepted) {
        Map<String, Address> present = new HashMap<>();
        List<Member> decoded = new ArrayList<>();
        for (Address address : accepted.getMembers()) {
            Optional<Member> member = MemberAddress.decode(address);
            if (member.isPresent()) {
                present.put(member.get().id(), address);
                decoded.add(member.get());
            }
        }
        addresses = present;
        members = decoded;
        joined = true;
        ClusterView next = publishable();
        view = next;
        firstView.countDown();
        runSafely(() -> whenViewChanged.accept(next));
        // Publish the view first, so that listeners know a member before they receive its announcement.
        runSafely(() -> events.viewChanged(next));
        runAndSchedule(() -> exchange.viewChanged(next, accepted instanceof MergeView, millis()));
    }

    private @Nullable RemoteMember peer(org.jgroups.util.UUID id) {
        return peers.apply(MemberAddress.uuid(id));
    }

    private void publish() {
        ClusterView next = publishable();
        if (joined && !next.equals(view)) {
            view = next;
            runSafely(() -> whenViewChanged.accept(next));
            runSafely(() -> events.viewChanged(next));
        }
    }

    private ClusterView publishable() {
        Predicate<Address> isSuspected = suspected;
        Set<String> suspectIds = addresses.entrySet().stream()
                .filter(entry -> isSuspected.test(entry.getValue()))
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
        return new ClusterView(self, members, suspectIds);
    }

    private void scheduleNext() {
        OptionalLong at = exchange.nextDue();
        if (nextRun != null) {
            nextRun.cancel(false);
            nextRun = null;
        }
        if (at.isPresent() && !closed) {
            long delay = Math.max(0, at.getAsLong() - millis());
            try {
                nextRun = thread.schedule(guarded(this::runDue), delay, TimeUnit.MILLISECONDS);
            } catch (RejectedExecutionException e) {
                log.trace("already closed");
            }
        }
    }

    private void runDue() {
        runAndSchedule(() -> exchange.runDue(millis()));
    }

    /** Runs a task and then reschedules the timer, even if the task fails. */
    private void runAndSchedule(Runnable work) {
        try {
            work.run();
        } finally {
            scheduleNext();
        }
    }

    private void send(Member to, byte[] bytes) {
        JChannel out = channel;
        Address address = addresses.get(to.id());
        if (out == null || address == null || closed) {
            return;
        }
        try {
            out.send(new BytesMessage(address, bytes));
        } catch (Exception e) {
            // Sending fails when this member or the recipient is leaving the cluster. There is no need to retry here,
            // because unanswered queries are repeated for as long as both remain members.
            log.debug("cannot send to {}: {}", to.name(), e.getMessage());
        }
    }

    private void run(Runnable task) {
        try {
            thread.execute(guarded(task));
        } catch (RejectedExecutionException e) {
            log.trace("already closed");
        }
    }

    private Runnable guarded(Runnable task) {
        return () -> {
            if (!closed) {
                runSafely(task);
            }
        };
    }

    /** Runs a task and logs anything it throws, so that later events are still processed. */
    private void runSafely(Runnable task) {
        try {
            task.run();
        } catch (Throwable e) {
            failures.add(e);
        }
    }

    private static long millis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    /** Stops the dispatcher. A running callback may finish, but no new events are delivered. */
    @Override
    public void close() {
        closed = true;
        firstView.countDown();
        thread.shutdownNow();
    }
}
