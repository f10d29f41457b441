package io.scrimplb.app.roles.balancer;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Question;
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
 * it has joined others, and stops waiting if none of them has the tables.
 *
 * <p>A load balancer whose saved guards are damaged waits in the same way, but keeps serving the applications that protect
 * themselves.
 */
final class FirstCatchUp implements Feature, GuardInquiries.Damage {

    private static final String MARKER = "not-caught-up";
    private static final String DAMAGE_MARKER = "guards-damaged";

    private static final String WAITING = "waiting to receive the shared settings from another load balancer";

    /** Two new load balancers must not catch up with each other. */
    static final Question<String, Boolean> HAS_CAUGHT_UP =
            new Question<>("caught-up", Codec.TEXT, Codec.TEXT.map(String::valueOf, Boolean::valueOf));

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
    private final Set<String> newcomers = ConcurrentHashMap.newKeySet();

    /** Whether the first view has arrived. Used only by the cluster's thread. */
    private boolean viewed;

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

    /** Returns whether this class decides about the load balancers that the next start finds. Blocks. */
    static boolean coversFirstView(StateDirectory state) {
        return hasNeverJoined(state.below(SavedStates.DIRECTORY));
    }

    /** Every load balancer that has run in its present cluster has saved a roster. */
    private static boolean hasNeverJoined(StateDirectory directory) {
        return Files.notExists(directory.path().resolve(Roster.FILE));
    }

    /** Returns whether the routes are still closed. */
    boolean isWaiting() {
        return waiting;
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
        peers.answer(HAS_CAUGHT_UP, worker, (sender, nothing) -> !waiting && !damaged);
        if (damaged) {
            registry.setKnowsGuards(false);
            context.addProblems(() -> damaged ? List.of(RoutingProblem.GUARDS_DAMAGED.about(name)) : List.of());
        }
        context.addProblems(() ->
                waiting && overdue ? control.status().registry().withClosedApplications(problem(marker)) : List.of());
        context.addCatchUpCheck(() -> waiting ? List.of(WAITING) : List.of());
        if (Files.exists(marker)) {
            registry.setCaughtUp(false);
            waiting = true;
        }
        if (!invited && (waiting || hasNeverJoined(directory))) {
            peers.watch(Runnable::run, view -> viewChanged(view, context));
        }
        if (waiting || damaged) {
            worker.execute(() -> poll(context));
        }
    }

    /** Runs on the cluster's thread, so that the routes close before anything else learns of the view. */
    private void viewChanged(PeerView view, FeatureContext context) {
        boolean hasJoinedOthers = !viewed && !view.others().isEmpty();
        viewed = true;
        if (firstPeers.isEmpty()) {
            firstPeers = view.otherIds();
        }
        if (hasJoinedOthers && !waiting) {
            var unused = control.change(known -> known.setCaughtUp(false));
            waiting = true;
            worker.execute(() -> {
                try {
                    directory.write(MARKER, "");
                } catch (IOException unwritable) {
                    hasDisk = false;
                }
                poll(context);
            });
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
        if (newcomers.containsAll(peers.otherIds())) {
            return RoutingProblem.NEVER_CAUGHT_UP.about(name, arg("file", marker));
        }
        return RoutingProblem.CATCH_UP_UNFINISHED.about(name, arg("missing", missing), arg("file", marker));
    }

    private void askPeers(FeatureContext context) {
        if (!firstPeers.isEmpty() && newcomers.containsAll(firstPeers)) {
            endWaiting();
        }
        var unused = peers.ask(HAS_CAUGHT_UP, peers.otherIds(), "", USUAL_WAIT, worker)
                .thenAccept(answers -> answers.forEach((peer, caughtUp) -> {
                    if (caughtUp) {
                        newcomers.remove(peer);
                        checkSavedStateOf(peer, context);
                    } else {
                        newcomers.add(peer);
                    }
                }));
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
