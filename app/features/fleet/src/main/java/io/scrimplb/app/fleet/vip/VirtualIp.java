package io.scrimplb.app.fleet.vip;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.fleet.catalogue.FleetProblem;
import io.scrimplb.app.fleet.config.VirtualIpConfig;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.metrics.Metrics.Descriptor;
import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.peers.Topic;
import io.scrimplb.app.platform.process.Problems;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import io.scrimplb.proxy.telemetry.TrafficCounters;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages virtual IP addresses that fail over between load balancers. Thread-safe.
 *
 * <p>A single thread runs the election and configures the network interface. The hook program and {@code arping} are
 * slow, so they run on separate threads.
 */
public final class VirtualIp implements Feature {
    public static final Descriptor VIRTUAL_IP_HELD = new Descriptor(
            "scrimp_virtual_ip_held",
            "1 on the load balancer that holds the virtual IP, 0 on the standby load balancers.");

    private static final Logger log = LoggerFactory.getLogger(VirtualIp.class);

    /** Every fourth tick, we send our status to all load balancers to discover new peers that share the virtual IP. */
    private static final int TICKS_PER_BROADCAST = 4;

    private static final int TICKS_PER_RENEWAL = 2;
    /**
     * We announce the virtual IP to the network when we take it, and once more four ticks later. Repeating this forever
     * is unsafe: after a network outage, another host may have taken over the address.
     */
    private static final Set<Long> ANNOUNCEMENTS = Set.of(0L, 4L);
    /** Retry delay after failing to take the virtual IP. The delay lets another load balancer take the address. */
    static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(5);
    /**
     * How long a starting load balancer searches for its cluster before it may take the virtual IP on its own. The wait
     * lets it discover whether another member already has the address.
     */
    private static final long SEARCH_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long HANDOVER_SECONDS = 3;

    private final String name;
    private final String device;
    private final Peers peers;
    private final Topic<VipAdvertisement> topic;
    private final BooleanSupplier ready;
    private final IntSupplier lostApplications;
    private final Runnable added;
    private final HandoverFile handoverFile;
    private final @Nullable KernelAddresses kernel;
    private final @Nullable AddressProbe probe;
    private final @Nullable FloatingIpHook hook;
    private final Worker worker = Worker.named("vip");
    private final Worker hookWorker = Worker.named("vip-hook");
    private final Worker arpWorker = Worker.named("vip-arp");
    private final Problems problems = new Problems();
    private final Problems obstacles = new Problems();
    private final AtomicBoolean closed = new AtomicBoolean();
    private final CompletableFuture<Boolean> handedOver = new CompletableFuture<>();

    // Accessed only on the worker thread.
    private final VipElection election;
    private Optional<PeerView> view = Optional.empty();
    private boolean newcomer;
    private long startedNanos;
    private long ticks;
    private long ticksSinceTakeover = Integer.MAX_VALUE;
    /**
     * True during startup if the virtual IP was inherited from the previous process. The host counts as healthy
     * meanwhile, because the previous process is still serving clients.
     */
    private boolean inheriting;

    private volatile boolean holds;
    private volatile boolean leaving;
    private volatile long failedNanos;
    private volatile boolean backingOff;

    /**
     * @param ready whether this load balancer can serve traffic
     * @param lostApplications counts the applications whose backends this load balancer cannot reach
     * @param added called between adding the virtual IP to the interface and announcing it
     * @param traffic the client traffic counters, which help pick a winner when two hosts hold the virtual IP
     * @param state the directory in which to save state for the next process
     */
    public VirtualIp(
            VirtualIpConfig config,
            Peers peers,
            Roster roster,
            BooleanSupplier ready,
            IntSupplier lostApplications,
            Runnable added,
            TrafficCounters traffic,
            Path state) {
        this.name = config.addresses().get(0).ip().getHostAddress();
        this.device = config.device().orElse("");
        this.peers = peers;
        this.topic = peers.topic("virtual-ip", VipAdvertisement.CODEC);
        this.ready = ready;
        this.lostApplications = lostApplications;
        this.added = added;
        this.handoverFile = new HandoverFile(state.resolve("virtual-ip"));
        this.kernel = config.device()
                .map(any -> new KernelAddresses(config.addresses(), device))
                .orElse(null);
        this.hook = config.hook()
                .map(program -> new FloatingIpHook(
                        program,
                        Duration.ofNanos(VipElection.LONGEST_HOOK_NANOS),
                        config.addresses(),
                        hookWorker,
                        this::hookEnded))
                .orElse(null);
        // The probe uses ARP to ask whether another host already has the address. Skip it if a hook program is
        // configured: hooks are used in cloud networks, where the probe would report every address as taken.
        this.probe =
                kernel == null || hook != null ? null : new AddressProbe(config.addresses(), device, arpWorker, worker);
        this.election = new VipElection(
                name,
                config.priority(),
                probe != null,
                () -> traffic.listeners().stream()
                        .mapToLong(ListenerCounters::bytesIn)
                        .sum(),
                () -> !roster.unreachable().isEmpty());
    }

    @Override
    public void open(FeatureContext context) {
        // Report recently resolved problems too. If this host failed to take the virtual IP, the operator should be
        // alerted even though another host stepped in.
        context.addProblems(() -> problems.recent(Instant.now()));
        context.addProblems(obstacles);
        context.metrics().addGauge(VIRTUAL_IP_HELD, () -> holds ? 1 : 0);
        peers.watch(worker, next -> {
            view = Optional.of(next);
            newcomer |= !next.joined().isEmpty();
        });
        topic.subscribe(worker, (from, advertisement) -> election.receive(from, advertisement, System.nanoTime()));
    }

    /**
     * Checks that this host is able to take the virtual IP, and joins the election for it.
     *
     * @throws StartException if the check fails, for example because a tool or a privilege is missing
     */
    @Override
    public void start() throws StartException {
        try {
            if (kernel != null) {
                kernel.check();
            }
            if (hook != null) {
                hook.check();
            }
        } catch (IOException e) {
            // The cause may be temporary, such as a network interface that is not up yet. So report FAILED, after which
            // systemd restarts the process; after a CONFIGURATION error it does not.
            throw new StartException(StartException.Kind.FAILED, "virtual-ip: " + e.getMessage());
        }
        worker.execute(() -> {
            startedNanos = System.nanoTime();
            election.start(startedNanos);
            inherit();
        });
        worker.repeat(Duration.ZERO, Duration.ofNanos(VipElection.TICK_NANOS), () -> tick(System.nanoTime()));
    }

    private void inherit() {
        try {
            handoverFile.take().filter(last -> last.address().equals(name)).ifPresent(last -> {
                election.inherit(last.use(), System.nanoTime());
                inheriting = true;
                holds = true;
                log.info("keeping the virtual IP {}, which the previous process held", name);
            });
        } catch (IOException e) {
            log.warn(
                    "{} cannot be read ({}); if this load balancer held the virtual IP before the restart,"
                            + " another one might now take it over",
                    handoverFile.path(),
                    IoErrorText.text(e));
        }
    }

    private void tick(long now) {
        boolean link = kernel == null || kernel.hasLink();
        if (newcomer || !link || (view.isEmpty() && now - startedNanos < SEARCH_NANOS)) {
            election.listen(now);
        }
        boolean retry = backingOff && now - failedNanos > RETRY_NANOS;
        if (retry) {
            backingOff = false;
        }
        election.setLostApplications(lostApplications.getAsInt());
        VipElection.Step step =
                election.tick(view.map(known -> known.self().id()).orElse(""), link && isFit(now), leaving, now);
        try {
            act(step, retry);
        } catch (IOException e) {
            failed(e);
        }
        if (probe != null) {
            probe.follow(election);
        }
        report(link);
        send(advertisement(false), ticks++ % TICKS_PER_BROADCAST == 0 || newcomer);
        newcomer = false;
        if (leaving && (!holds || !election.hasSuccessor())) {
            handedOver.complete(true);
        }
    }

    private void report(boolean link) {
        List<Problem> found = List.of();
        if (!link) {
            found = List.of(FleetProblem.VIRTUAL_IP_LINK_DOWN.of(arg("address", name), arg("device", device)));
        } else if (probe != null && probe.keepsBeingAnswered()) {
            found = List.of(FleetProblem.VIRTUAL_IP_IN_USE.of(arg("address", name), arg("device", device)));
        }
        obstacles.set(found).begun().forEach(problem -> log.warn("{}", problem.details()));
    }

    private boolean isFit(long now) {
        boolean serves = ready.getAsBoolean();
        inheriting &= !serves && now - startedNanos < VipElection.REPLACEMENT_NANOS;
        return (serves || inheriting) && !leaving && !backingOff;
    }

    private void act(VipElection.Step step, boolean retry) throws IOException {
        if (step == VipElection.Step.RELEASE) {
            releaseAddress();
        } else if (step == VipElection.Step.TAKE || (holds && retry)) {
            take();
        } else if (step == VipElection.Step.RESUME) {
            take();
            ticksSinceTakeover = Integer.MAX_VALUE;
        } else if (step == VipElection.Step.ANNOUNCE) {
            ticksSinceTakeover = 0;
            callHook();
        }
        if (holds && kernel != null) {
            if (ANNOUNCEMENTS.contains(ticksSinceTakeover++) || step == VipElection.Step.REPEAT) {
                announce(kernel);
            } else if (ticks % TICKS_PER_RENEWAL == 0) {
                kernel.renew();
            }
        }
    }

    private void take() throws IOException {
        if (!holds) {
            log.info("taking the virtual IP {}", name);
        }
        holds = true;
        ticksSinceTakeover = 0;
        if (kernel != null) {
            kernel.add();
            added.run();
        }
        if (hook == null) {
            problems.set(List.of());
        }
        callHook();
    }

    private void announce(KernelAddresses addresses) throws IOException {
        addresses.advertise();
        arpWorker.execute(() -> {
            try {
                if (holds) {
                    addresses.sendArp();
                }
            } catch (IOException e) {
                // Sending ARP is expected to fail if we have just released the virtual IP or the network link is down.
                // Report only other failures.
                if (holds && addresses.hasLink()) {
                    failed(e);
                }
            }
        });
    }

    private void releaseAddress() {
        holds = false;
        if (kernel != null) {
            kernel.remove();
        }
        log.info("released the virtual IP {}", name);
        callHook();
    }

    private void callHook() {
        if (hook != null) {
            hook.call(holds);
        }
    }

    private void hookEnded(Optional<IOException> failure) {
        if (failure.isPresent()) {
            failed(failure.get());
        } else if (!backingOff) {
            problems.set(List.of());
        }
    }

    private VipAdvertisement advertisement(boolean replaced) {
        return election.advertisement(replaced, hook != null && hook.isTaking());
    }

    private synchronized void failed(IOException fault) {
        if (!backingOff) {
            failedNanos = System.nanoTime();
            backingOff = true;
        }
        if (problems.recent(Instant.now()).isEmpty()) {
            Problem problem =
                    FleetProblem.VIRTUAL_IP_NOT_TAKEN.of(arg("address", name), arg("error", IoErrorText.text(fault)));
            log.warn("{}", problem.message());
            problems.report(problem);
        }
    }

    private void send(VipAdvertisement advertisement, boolean everybody) {
        topic.send(
                peers.otherIds().stream()
                        .filter(id -> everybody || election.knows(id))
                        .toList(),
                advertisement);
    }

    /**
     * Waits up to 3 s at shutdown for another load balancer to take over the virtual IP. Without a takeover, this host
     * keeps the address until {@link #close} is called.
     */
    @Override
    public void leave() {
        leaving = true;
        try {
            handedOver.get(HANDOVER_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            log.warn("no other load balancer has taken the virtual IP {} yet; shutting down anyway", name);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Stops this feature and passes the virtual IP to the new process on this host. Other load balancers do not claim
     * the address during the handover. Blocks briefly.
     */
    @Override
    public void release() {
        end(() -> {
            if (holds) {
                VipAdvertisement last = advertisement(true);
                send(last, false);
                try {
                    handoverFile.write(last);
                    if (kernel != null) {
                        kernel.addFor(TimeUnit.NANOSECONDS.toSeconds(VipElection.REPLACEMENT_NANOS));
                    }
                } catch (IOException e) {
                    log.warn("the virtual IP {} may move: {}", name, IoErrorText.text(e));
                }
            }
        });
    }

    /**
     * Removes the virtual IP from this host. Does nothing after {@link #release}, which leaves the address in place for
     * the process that replaces this one. Blocks briefly. Idempotent.
     */
    @Override
    public void close() {
        end(() -> {
            if (holds) {
                releaseAddress();
            }
        });
    }

    private void end(Runnable last) {
        if (!closed.getAndSet(true)) {
            finish(worker, last);
            arpWorker.execute(arpWorker::close);
            finish(hookWorker, () -> {});
        }
    }

    /**
     * Runs a final task on a worker and closes the worker. The worker is never interrupted, because that would kill any
     * external program that is still moving the virtual IP.
     */
    private void finish(Worker ending, Runnable last) {
        CountDownLatch done = new CountDownLatch(1);
        ending.execute(() -> {
            ending.close();
            last.run();
            done.countDown();
        });
        try {
            if (!done.await(HANDOVER_SECONDS, TimeUnit.SECONDS)) {
                log.warn(
                        "a command that moves the virtual IP {} is still running; shutting down without waiting"
                                + " for it",
                        name);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * A file for handing the virtual IP to a new process on the same host. The old process writes its last advertised state
     * to the file, and the new process reads it.
     */
    private record HandoverFile(Path path) {
        void write(VipAdvertisement last) throws IOException {
            Files.writeString(path, VipAdvertisement.CODEC.encoder().apply(last));
        }

        /**
         * Reads and deletes the virtual IP state left by the previous process. Returns empty if the file is missing, or is
         * so old that another load balancer may have taken over the address.
         */
        Optional<VipAdvertisement> take() throws IOException {
            if (!Files.exists(path)) {
                return Optional.empty();
            }
            Duration age = Duration.between(Files.getLastModifiedTime(path).toInstant(), Instant.now());
            String text = Files.readString(path);
            Files.delete(path);
            return Optional.of(VipAdvertisement.CODEC.decoder().decode(text))
                    .filter(last -> age.abs().compareTo(Duration.ofNanos(VipElection.REPLACEMENT_NANOS)) < 0);
        }
    }
}
