package io.scrimplb.app.roles.balancer;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.roles.balancer.SavedMeeting.Stranger;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.planner.KnownDefinitions;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.membership.Member;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Serves no further definition when a load balancer meets one that it does not know, until it has that one's {@linkplain
 * FeatureContext.ProtectionTable protection tables}. The two may have started apart, and the other's backends can
 * announce applications before those tables arrive.
 *
 * <p>The definitions that it had before stay in service, because it cannot tell a newcomer from an older cluster until it
 * has asked. A load balancer that has no tables at all is the concern of {@link FirstCatchUp}. Thread-safe.
 */
final class FirstMeeting implements Feature {

    /** One wait, which further strangers can prolong. Guarded by the {@code FirstMeeting}. */
    private static final class Wait {
        final long sinceMillis;

        /** The present strangers that may have tables which we lack, by ID. */
        final Map<String, Stranger> strangers = new HashMap<>();

        /** The strangers that have said that they have tables which we lack. Their departure does not end the wait. */
        final Set<Stranger> holders = new HashSet<>();

        /** Empty until the control thread has applied the limit. */
        KnownDefinitions definitions = new KnownDefinitions(Set.of());

        /** Whether it began with this process's first view, so that clients can still be kept away. */
        boolean delaysStart;

        /** False if the state directory cannot be written, so that the tables can only be in memory. */
        boolean hasDisk;

        Worker.Scheduled polls = Worker.Scheduled.NONE;

        Wait(long sinceMillis) {
            this.sinceMillis = sinceMillis;
        }

        Stream<Stranger> awaited() {
            return Stream.concat(strangers.values().stream(), holders.stream());
        }
    }

    private final String name;
    private final SavedMeeting.File file;
    private final Supplier<CatchUpState> catchUp;
    private final Registry registry;
    private final Consumer<Predicate<Registry>> control;
    private final Peers peers;
    private final Roster roster;
    private final Worker worker;

    // Guarded by this.

    /** The cluster addresses of the load balancers that are no strangers. */
    private final Set<String> acquaintances = new HashSet<>();

    private @Nullable Wait wait;
    private boolean viewed;

    /**
     * @param catchUp returns the state of the {@link FirstCatchUp}, which must be opened first
     * @param registry used directly only by {@link #open}, which runs before the control thread starts
     * @param control applies a change to the registry, in the order of the calls; must not block
     */
    FirstMeeting(
            String name,
            StateDirectory state,
            Supplier<CatchUpState> catchUp,
            Registry registry,
            Consumer<Predicate<Registry>> control,
            Peers peers,
            Roster roster,
            Worker worker) {
        this.name = name;
        this.file = new SavedMeeting.File(state);
        this.catchUp = catchUp;
        this.registry = registry;
        this.control = control;
        this.peers = peers;
        this.roster = roster;
        this.worker = worker;
    }

    @Override
    public void open(FeatureContext context) {
        if (!catchUp.get().hasTables()) {
            // It has been invited to another cluster since.
            file.delete();
        }
        Optional<SavedMeeting> saved = file.read();
        List<String> known = saved.map(SavedMeeting::acquaintances).orElseGet(roster::otherAddresses);
        synchronized (this) {
            acquaintances.addAll(known);
            saved.ifPresent(meeting -> resume(meeting, context));
        }
        peers.answer(CatchUpState.QUESTION, worker, (sender, nothing) -> stateFor(sender));
        peers.watch(Runnable::run, view -> viewChanged(view, context));
        context.addProblems(this::problems);
        context.addCatchUpCheck(() -> delaysStart() ? List.of(FirstCatchUp.WAITING) : List.of());
    }

    private void resume(SavedMeeting meeting, FeatureContext context) {
        var definitions = new KnownDefinitions(Set.copyOf(meeting.definitions()));
        registry.limitTo(definitions);
        Wait resumed = beginWait(context);
        resumed.definitions = definitions;
        resumed.holders.addAll(meeting.holders());
    }

    private boolean isOverdue(Wait current) {
        return worker.millis() - current.sinceMillis >= FirstCatchUp.USUAL_WAIT.toMillis();
    }

    private synchronized boolean delaysStart() {
        return wait != null && wait.delaysStart && !isOverdue(wait);
    }

    private synchronized List<Problem> problems() {
        if (wait == null || !isOverdue(wait)) {
            return List.of();
        }
        List<String> names =
                wait.awaited().map(Stranger::name).distinct().sorted().toList();
        return List.of(RoutingProblem.FIRST_MEETING.about(
                name, arg("peers", String.join(", ", names)), arg("file", file.path())));
    }

    /** A newcomer must not catch up with us while we wait for somebody else. */
    private synchronized CatchUpState stateFor(Member asker) {
        CatchUpState own = catchUp.get();
        boolean waitsForOthers = wait != null && !wait.awaited().allMatch(Stranger.of(asker)::equals);
        return own == CatchUpState.COMPLETE && waitsForOthers ? CatchUpState.PARTIAL : own;
    }

    /** Runs on the cluster's thread, so that the registry is limited before it learns of the view. */
    private synchronized void viewChanged(PeerView view, FeatureContext context) {
        for (Member peer : view.joined()) {
            Stranger met = Stranger.of(peer);
            // After a crash, the backends may still list our previous process.
            if (!catchUp.get().hasTables() || peer.address().equals(view.self().address())) {
                acquaintances.add(met.address());
            } else if (!acquaintances.contains(met.address())) {
                Wait current = wait == null ? limitRegistry(beginWait(context)) : wait;
                current.strangers.put(peer.id(), met);
                current.delaysStart |= !viewed;
            }
        }
        viewed = true;
        if (wait != null) {
            wait.strangers.keySet().retainAll(view.otherIds());
            endIfComplete(wait);
        }
    }

    private Wait beginWait(FeatureContext context) {
        var begun = new Wait(worker.millis());
        begun.polls = worker.repeat(Duration.ZERO, FirstCatchUp.POLL, () -> askStrangers(begun, context));
        wait = begun;
        // The roster saves the stranger now, and the control thread may not even run yet.
        worker.execute(this::save);
        return begun;
    }

    private Wait limitRegistry(Wait begun) {
        control.accept(known -> {
            var definitions = KnownDefinitions.of(known.definitions());
            synchronized (this) {
                begun.definitions = definitions;
            }
            worker.execute(this::save);
            return known.limitTo(definitions);
        });
        return begun;
    }

    private void askStrangers(Wait current, FeatureContext context) {
        List<String> ids;
        synchronized (this) {
            ids = List.copyOf(current.strangers.keySet());
        }
        var unused = peers.ask(CatchUpState.QUESTION, ids, "", FirstCatchUp.USUAL_WAIT, worker)
                .thenAccept(answers -> answers.forEach((peer, state) -> {
                    if (state.hasTables()) {
                        awaitTablesOf(peer, current, context);
                    } else {
                        expectNothingFrom(peer, current);
                    }
                }));
    }

    private void awaitTablesOf(String peer, Wait current, FeatureContext context) {
        boolean hasDisk;
        synchronized (this) {
            Stranger holder = current.strangers.get(peer);
            if (holder != null && current.holders.add(holder)) {
                worker.execute(this::save);
            }
            hasDisk = current.hasDisk;
        }
        var unused = context.missingProtectionOf(peer, current.sinceMillis, hasDisk)
                .thenAccept(missing -> {
                    if (missing.isEmpty()) {
                        settle(peer, current);
                    }
                });
    }

    /** Answers can overtake each other, so one that says "no tables" does not take back an earlier one. */
    private synchronized void expectNothingFrom(String peer, Wait current) {
        Stranger stranger = current.strangers.get(peer);
        if (stranger != null && current.holders.stream().noneMatch(holder -> holder.mayBe(stranger))) {
            settle(peer, current);
        }
    }

    private synchronized void settle(String peer, Wait current) {
        Stranger former = current.strangers.remove(peer);
        if (former != null) {
            acquaintances.add(former.address());
            current.holders.removeIf(holder -> holder.mayBe(former));
        }
        endIfComplete(current);
    }

    private void endIfComplete(Wait current) {
        if (current.equals(wait) && current.awaited().findAny().isEmpty()) {
            wait = null;
            current.polls.cancel();
            // The received documents and guards are ahead of this change in the control thread's mailbox.
            control.accept(Registry::endLimit);
            worker.execute(this::save);
        }
    }

    /** Makes the file agree with the present wait. Runs on the worker. */
    private void save() {
        Wait current;
        synchronized (this) {
            current = wait;
        }
        if (current == null) {
            file.delete();
            return;
        }
        boolean written = file.write(describe(current));
        synchronized (this) {
            current.hasDisk = written;
        }
    }

    private synchronized SavedMeeting describe(Wait current) {
        return new SavedMeeting(
                List.copyOf(acquaintances), List.copyOf(current.definitions.keys()), List.copyOf(current.holders));
    }

    @Override
    public void close() {
        worker.close();
    }
}
