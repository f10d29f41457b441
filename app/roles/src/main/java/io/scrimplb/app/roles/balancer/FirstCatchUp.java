package io.scrimplb.app.roles.balancer;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.routing.GuardInquiries;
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
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps all routes of a new load balancer closed until it has its cluster's {@linkplain FeatureContext.ProtectionTable
 * protection tables} on disk. Before that, it cannot know who may see an application. A file in the state directory makes
 * the wait outlast a restart. Thread-safe.
 *
 * <p>An invitation proves that the cluster exists. A load balancer without one may be the founder, so it waits only if
 * it has joined others, and stops waiting if all of them are as new as itself.
 *
 * <p>A load balancer whose saved guards are damaged waits in the same way, but keeps serving the applications that protect
 * themselves.
 */
final class FirstCatchUp implements Feature, GuardInquiries.Damage {

    private static final String MARKER = "not-caught-up";

    /** The text of the marker once a peer has shown that we are no founder. The marker is empty before that. */
    private static final String CLUSTER_EXISTS = "the cluster exists\n";

    private static final String DAMAGE_MARKER = "guards-damaged";

    static final String WAITING = "waiting to receive the shared settings from another load balancer";

    static final Duration POLL = Duration.ofMillis(200);

    /** Joining and catching up usually take less time than this, so no problem is reported earlier. */
    static final Duration USUAL_WAIT = Duration.ofSeconds(5);

    private final String name;
    private final boolean invited;
    private final StateDirectory directory;
    private final ControlLoop control;
    private final Registry registry;
    private final Peers peers;
    private final Worker worker;
    private Worker.Scheduled polls = Worker.Scheduled.NONE;

    /** When each peer first said that it had caught up, by ID. What we fetched from it earlier may be incomplete. */
    private final Map<String, Long> caughtUpSince = new ConcurrentHashMap<>();

    /** The IDs of the peers that have not caught up either. */
    private final Set<String> behind = ConcurrentHashMap.newKeySet();

    /** Whether an invitation or a peer has shown that the tables exist somewhere. */
    private volatile boolean clusterExists;

    /** Whether the first view has yet to show if this load balancer is a founder. */
    private volatile boolean undecided;

    /** Without an invitation, the IDs of the first other load balancers that this process has seen. */
    private volatile List<String> firstPeers = List.of();

    /** False if the state directory cannot be written, so that the tables can only be in memory. Used on the worker. */
    private boolean hasDisk = true;

    /** What the problem names as missing. */
    private volatile String missing = "an answer";

    /** Whether the routes are still closed. */
    private volatile boolean waiting;

    /** Whether saved guards are lost. */
    private volatile boolean damaged;

    /** Whether the wait has become long enough to be reported. */
    private volatile boolean overdue;

    /**
     * @param name the name of this load balancer
     * @param registry used directly only by {@link #open}, which runs before the control thread starts
     */
    FirstCatchUp(
            String name,
            boolean invited,
            StateDirectory state,
            ControlLoop control,
            Registry registry,
            Peers peers,
            Worker worker) {
        this.name = name;
        this.invited = invited;
        this.worker = worker;
        this.directory = state.below(SavedStates.DIRECTORY);
        this.control = control;
        this.registry = registry;
        this.peers = peers;
    }

    /** Returns whether the next start will have to wait for the shared state. Blocks. */
    static boolean isPending(StateDirectory state, boolean invited) {
        StateDirectory directory = state.below(SavedStates.DIRECTORY);
        return Files.exists(directory.path().resolve(MARKER)) || (invited && hasNeverJoined(directory));
    }

    /** Every load balancer that has run in its present cluster has saved a roster. */
    private static boolean hasNeverJoined(StateDirectory directory) {
        return Files.notExists(directory.path().resolve(Roster.FILE));
    }

    /** Returns whether the routes are still closed. */
    boolean isWaiting() {
        return waiting;
    }

    CatchUpState state() {
        if (waiting || undecided) {
            return clusterExists ? CatchUpState.WAITING : CatchUpState.NEW;
        }
        return damaged ? CatchUpState.PARTIAL : CatchUpState.COMPLETE;
    }

    @Override
    public void open(FeatureContext context) throws StartException {
        Path marker = directory.path().resolve(MARKER);
        if (invited && hasNeverJoined(directory)) {
            write(MARKER);
        }
        if (!context.damagedTables().isEmpty()) {
            write(DAMAGE_MARKER);
            context.damagedTables().forEach(Runnable::run);
        }
        damaged = Files.exists(directory.path().resolve(DAMAGE_MARKER));
        if (damaged) {
            registry.setKnowsGuards(false);
            context.addProblems(() -> damaged ? List.of(RoutingProblem.GUARDS_DAMAGED.about(name)) : List.of());
        }
        context.addProblems(() ->
                waiting && overdue ? control.status().registry().withClosedApplications(problem(marker)) : List.of());
        context.addCatchUpCheck(() -> waiting ? List.of(WAITING) : List.of());
        if (Files.exists(marker)) {
            registry.setCaughtUp(false);
            clusterExists = invited || !isEmpty(marker);
            waiting = true;
        }
        if (!invited && (waiting || hasNeverJoined(directory))) {
            undecided = true;
            peers.watch(Runnable::run, view -> viewChanged(view, context));
        }
        if (waiting || damaged) {
            worker.execute(() -> poll(context));
        }
    }

    private static boolean isEmpty(Path marker) {
        try {
            return Files.size(marker) == 0;
        } catch (IOException unreadable) {
            return false;
        }
    }

    /** Runs on the cluster's thread, so that the routes close before anything else learns of the view. */
    private void viewChanged(PeerView view, FeatureContext context) {
        boolean hasJoinedOthers = undecided && !view.others().isEmpty();
        if (firstPeers.isEmpty()) {
            firstPeers = view.otherIds();
        }
        if (hasJoinedOthers && !waiting) {
            var unused = control.change(known -> known.setCaughtUp(false));
            waiting = true;
            worker.execute(() -> {
                mark("");
                poll(context);
            });
        }
        undecided = false;
    }

    private void mark(String text) {
        try {
            directory.write(MARKER, text);
        } catch (IOException unwritable) {
            hasDisk = Files.exists(directory.path().resolve(MARKER));
        }
    }

    private void poll(FeatureContext context) {
        worker.after(USUAL_WAIT, () -> overdue = true);
        polls.cancel();
        polls = worker.repeat(POLL, () -> askPeers(context));
    }

    private void write(String marker) throws StartException {
        try {
            directory.write(marker, "");
        } catch (IOException e) {
            throw new StartException(
                    StartException.Kind.CONFIGURATION,
                    directory.path().resolve(marker) + " cannot be written: " + IoErrorText.text(e)
                            + "; repair the state directory");
        }
    }

    @Override
    public boolean exists() {
        return damaged;
    }

    @Override
    public CompletableFuture<?> accept() {
        return worker.submit(() -> {
            endDamage();
            return true;
        });
    }

    private void endDamage() {
        if (damaged) {
            var unused = control.change(known -> known.setKnowsGuards(true));
            damaged = false;
            delete(DAMAGE_MARKER);
        }
        if (!waiting) {
            polls.cancel();
        }
    }

    private void delete(String marker) {
        try {
            directory.delete(marker);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Problem problem(Path marker) {
        if (behind.containsAll(peers.otherIds())) {
            return RoutingProblem.NEVER_CAUGHT_UP.about(name, arg("file", marker));
        }
        return RoutingProblem.CATCH_UP_UNFINISHED.about(name, arg("missing", missing), arg("file", marker));
    }

    private void askPeers(FeatureContext context) {
        if (!clusterExists && !firstPeers.isEmpty() && behind.containsAll(firstPeers)) {
            endWaiting();
        }
        var unused = peers.ask(CatchUpState.QUESTION, peers.otherIds(), "", USUAL_WAIT, worker)
                .thenAccept(answers -> answers.forEach((peer, state) -> answered(peer, state, context)));
    }

    private void answered(String peer, CatchUpState state, FeatureContext context) {
        if (waiting && !clusterExists && state != CatchUpState.NEW) {
            clusterExists = true;
            mark(CLUSTER_EXISTS);
        }
        if (state == CatchUpState.COMPLETE) {
            behind.remove(peer);
            checkSavedStateOf(peer, context);
        } else {
            behind.add(peer);
        }
    }

    private void checkSavedStateOf(String peer, FeatureContext context) {
        long since = caughtUpSince.computeIfAbsent(peer, first -> worker.millis());
        var unused = context.missingProtectionOf(peer, since, hasDisk).thenAccept(tables -> {
            if (tables.isEmpty()) {
                worker.execute(this::finish);
            } else {
                missing = "'" + String.join("', '", tables) + "'";
            }
        });
    }

    private void finish() {
        endWaiting();
        endDamage();
    }

    private void endWaiting() {
        if (waiting) {
            // The received documents and guards are ahead of this change in the control thread's mailbox.
            var unused = control.change(known -> known.setCaughtUp(true));
            waiting = false;
            if (hasDisk) {
                delete(MARKER);
            }
        }
        if (!damaged) {
            polls.cancel();
        }
    }

    @Override
    public void close() {
        worker.close();
    }
}
