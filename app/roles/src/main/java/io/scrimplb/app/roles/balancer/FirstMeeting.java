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
 * has asked. A load balancer that finds others at its start is the concern of {@link FirstCatchUp}. Thread-safe.
 */
final class FirstMeeting implements Feature {
    private final String name;
    private final StateDirectory state;
    private final Consumer<Predicate<Registry>> control;
    private final Peers peers;
    private final Worker worker;

    // Guarded by this.
    private final Set<String> awaited = new HashSet<>();
    private Worker.Scheduled polls = Worker.Scheduled.NONE;
    private long metMillis;
    private boolean alone;

    /** Whether it has received the tables of a load balancer that had caught up. */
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
        if (!Roster.mayKnowOthers(state)) {
            peers.watch(Runnable::run, view -> viewChanged(view, context));
            context.addProblems(() -> isOverdue() ? List.of(RoutingProblem.FIRST_MEETING.about(name)) : List.of());
        }
    }

    private synchronized boolean isOverdue() {
        return !awaited.isEmpty() && worker.millis() - metMillis >= FirstCatchUp.USUAL_WAIT.toMillis();
    }

    /** Runs on the cluster's thread, so that the registry is limited before it learns of the view. */
    private synchronized void viewChanged(PeerView view, FeatureContext context) {
        List<String> others = view.otherIds();
        if (alone && !learnt && !others.isEmpty()) {
            control.accept(Registry::limitToServedRoutes);
            awaited.addAll(others);
            metMillis = worker.millis();
            polls = worker.repeat(Duration.ZERO, FirstCatchUp.POLL, () -> askPeers(context));
        }
        alone = others.isEmpty();
        view.left().forEach(peer -> stopAwaiting(peer.id(), false));
    }

    private void askPeers(FeatureContext context) {
        List<String> asked;
        long since;
        synchronized (this) {
            asked = List.copyOf(awaited);
            since = metMillis;
        }
        var unused = peers.ask(FirstCatchUp.HAS_CAUGHT_UP, asked, "", FirstCatchUp.USUAL_WAIT, worker)
                .thenAccept(answers -> answers.forEach((peer, caughtUp) -> {
                    if (caughtUp) {
                        checkTablesOf(peer, since, context);
                    } else {
                        stopAwaiting(peer, false);
                    }
                }));
    }

    private void checkTablesOf(String peer, long since, FeatureContext context) {
        var unused = context.missingProtectionOf(peer, since, false).thenAccept(tables -> {
            if (tables.isEmpty()) {
                stopAwaiting(peer, true);
            }
        });
    }

    private synchronized void stopAwaiting(String peer, boolean hasItsTables) {
        learnt |= hasItsTables;
        if (awaited.remove(peer) && awaited.isEmpty()) {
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
