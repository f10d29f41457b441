package io.scrimplb.app.roles.balancer;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.cluster.ClusterIdentity;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Question;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.io.IoErrorText;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Keeps all routes of an invited load balancer closed until it has the shared state of its cluster on disk. Before that, it
 * cannot know which applications are protected. A file in the state directory makes the wait outlast a restart.
 * Thread-safe.
 */
final class FirstCatchUp implements Feature {

    private static final String MARKER = "not-caught-up";
    private static final String WAITING = "waiting to receive the shared settings from another load balancer";

    /** Two new load balancers must not catch up with each other. */
    private static final Question<String, Boolean> HAS_CAUGHT_UP =
            new Question<>("caught-up", Codec.TEXT, Codec.TEXT.map(String::valueOf, Boolean::valueOf));

    private static final Duration POLL = Duration.ofMillis(200);

    /** Joining and catching up usually take less time than this, so no problem is reported earlier. */
    private static final Duration USUAL_WAIT = Duration.ofSeconds(5);

    private final ClusterIdentity identity;
    private final StateDirectory directory;
    private final ControlLoop control;
    private final Registry registry;
    private final Peers peers;
    private final Worker worker = Worker.named("first-catch-up");
    private Worker.Scheduled polls = Worker.Scheduled.NONE;

    /** Whether the routes are still closed. */
    private volatile boolean waiting;

    /** Whether the wait has become long enough to be reported. */
    private volatile boolean overdue;

    /** @param registry used directly only by {@link #open}, which runs before the control thread starts */
    FirstCatchUp(ClusterIdentity identity, StateDirectory state, ControlLoop control, Registry registry, Peers peers) {
        this.identity = identity;
        this.directory = state.below(SavedStates.DIRECTORY);
        this.control = control;
        this.registry = registry;
        this.peers = peers;
    }

    @Override
    public void open(FeatureContext context) throws StartException {
        Path marker = directory.path().resolve(MARKER);
        // Every load balancer that has run in this cluster has saved a roster.
        boolean neverJoined = Files.notExists(marker.resolveSibling(Roster.FILE));
        if (identity.wasInvited() && neverJoined) {
            try {
                directory.write(MARKER, "");
            } catch (IOException e) {
                throw new StartException(
                        StartException.Kind.CONFIGURATION,
                        marker + " cannot be written: " + IoErrorText.text(e) + "; repair the state directory");
            }
        }
        waiting = identity.wasInvited() && Files.exists(marker);
        peers.answer(HAS_CAUGHT_UP, worker, (sender, nothing) -> !waiting);
        if (waiting) {
            registry.setCaughtUp(false);
            Problem problem = RoutingProblem.NEVER_CAUGHT_UP.about(identity.name(), arg("file", marker));
            context.addProblems(
                    () -> waiting && overdue ? control.status().registry().withClosedApplications(problem) : List.of());
            context.addCatchUpCheck(() -> waiting ? List.of(WAITING) : List.of());
            worker.after(USUAL_WAIT, () -> overdue = true);
            worker.execute(() -> polls = worker.repeat(POLL, () -> askPeers(context)));
        }
    }

    private void askPeers(FeatureContext context) {
        var unused = peers.ask(HAS_CAUGHT_UP, peers.otherIds(), "", USUAL_WAIT, worker)
                .thenAccept(answers -> answers.forEach((peer, caughtUp) -> {
                    if (caughtUp) {
                        checkSavedStateOf(peer, context);
                    }
                }));
    }

    private void checkSavedStateOf(String peer, FeatureContext context) {
        var unused = context.hasSavedStateOf(peer).thenAccept(saved -> {
            if (saved) {
                worker.execute(this::finish);
            }
        });
    }

    private void finish() {
        if (waiting) {
            polls.cancel();
            // The received documents and guards are ahead of this change in the control thread's mailbox.
            var unused = control.change(known -> known.setCaughtUp(true));
            waiting = false;
            try {
                directory.delete(MARKER);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    @Override
    public void close() {
        worker.close();
    }
}
