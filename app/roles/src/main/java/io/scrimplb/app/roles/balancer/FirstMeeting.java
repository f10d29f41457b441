package io.scrimplb.app.roles.balancer;

import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.membership.Member;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Opens no further route when a load balancer that has always been alone meets others, until it has their {@linkplain
 * FeatureContext.ProtectionTable protection tables}. Their backends can announce applications before those tables arrive.
 *
 * <p>The routes that it served before stay open, because a founder cannot tell a newcomer from an older cluster until it
 * has asked. A load balancer that finds others at its very first start is the concern of {@link FirstCatchUp}. Thread-safe.
 */
final class FirstMeeting implements Feature {
    private final String name;
    private final StateDirectory state;
    private final Consumer<Predicate<Registry>> control;
    private final Peers peers;
    private final Worker worker;

    // All further fields are guarded by this.

    /** The IDs of the load balancers of this meeting that may still turn out to have the tables. */
    private final Set<String> silent = new HashSet<>();

    /** Whether one of them has said that it has the tables. Its departure then does not end the wait. */
    private boolean tablesExist;

    private boolean waiting;
    private Worker.Scheduled polls = Worker.Scheduled.NONE;
    private long metMillis;
    private boolean alone;

    /** Whether the tables have arrived, so that later meetings close nothing. */
    private boolean learnt;

    /** @param control applies a change to the registry, in the order of the calls; must not block */
    FirstMeeting(String name, StateDirectory state, Consumer<Predicate<Registry>> control, Peers peers, Worker worker) {
        this.name = name;
        this.state = state;
        this.control = control;
        this.peers = peers;
        this.worker = worker;
    }

    @Override
    public void open(FeatureContext context) {
        if (Roster.mayKnowOthers(state) || FirstCatchUp.isPending(state, false)) {
            return;
        }
        synchronized (this) {
            alone = !FirstCatchUp.coversFirstView(state);
        }
        peers.watch(Runnable::run, view -> viewChanged(view, context));
        context.addProblems(() -> isOverdue() ? List.of(RoutingProblem.FIRST_MEETING.about(name)) : List.of());
    }

    private synchronized boolean isOverdue() {
        return waiting && worker.millis() - metMillis >= FirstCatchUp.USUAL_WAIT.toMillis();
    }

    /** Runs on the cluster's thread, so that the registry is limited before it learns of the view. */
    private synchronized void viewChanged(PeerView view, FeatureContext context) {
        // After a crash, the backends may still list our previous process.
        List<String> others = view.others().stream()
                .filter(other -> !other.address().equals(view.self().address()))
                .map(Member::id)
                .toList();
        if (alone && !learnt && !waiting && !others.isEmpty()) {
            control.accept(Registry::limitToServedRoutes);
            waiting = true;
            silent.addAll(others);
            long since = worker.millis();
            metMillis = since;
            polls = worker.repeat(Duration.ZERO, FirstCatchUp.POLL, () -> askPeers(since, context));
        }
        alone = others.isEmpty();
        view.left().forEach(peer -> expectNothingFrom(peer.id()));
    }

    private void askPeers(long since, FeatureContext context) {
        var unused = peers.ask(FirstCatchUp.HAS_CAUGHT_UP, peers.otherIds(), "", FirstCatchUp.USUAL_WAIT, worker)
                .thenAccept(answers -> answers.forEach((peer, caughtUp) -> {
                    if (caughtUp) {
                        awaitTablesOf(peer, since, context);
                    } else {
                        expectNothingFrom(peer);
                    }
                }));
    }

    private void awaitTablesOf(String peer, long since, FeatureContext context) {
        synchronized (this) {
            tablesExist |= waiting;
        }
        var unused = context.missingProtectionOf(peer, since, false).thenAccept(tables -> {
            if (tables.isEmpty()) {
                tablesArrived();
            }
        });
    }

    private synchronized void tablesArrived() {
        learnt = true;
        endWaiting();
    }

    private synchronized void expectNothingFrom(String peer) {
        if (silent.remove(peer) && silent.isEmpty() && !tablesExist) {
            endWaiting();
        }
    }

    private synchronized void endWaiting() {
        if (waiting) {
            waiting = false;
            polls.cancel();
            // The received documents and guards are ahead of this change in the control thread's mailbox.
            control.accept(Registry::endRouteLimit);
        }
    }

    @Override
    public void close() {
        worker.close();
    }
}
