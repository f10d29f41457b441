package io.scrimplb.app.platform.peers;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import java.net.InetSocketAddress;
import java.nio.file.FileSystem;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Load balancers on a {@link SimulatedNetwork} in simulated time, each with a disk in memory, a clock that may be wrong, and real {@link
 * Peers} and {@link Roster}. A test starts the service under test in each process. {@link #injectFault} is the nemesis, as Jepsen calls it.
 * Everything follows from the seed. Each load balancer hears of a change of the membership at another moment.
 */
public final class SimulatedFleet {
    private static final int LONGEST_VIEW_DELAY_MILLIS = 3_000;
    private static final int FAILURE_DETECTION_MILLIS = 2_500;
    private static final long START = Instant.parse("2026-12-18T12:00:00Z").toEpochMilli();

    /** A machine, over all restarts of its load balancer. */
    public final class Host {
        public final String name;

        /** How wrong its clock is, in ms. */
        public long skew;

        /** How often its disk was wiped. */
        public int wipes;

        public String address = "127.0.0.1";

        private boolean cutOff;
        private int starts;
        private Process process;

        private Host(String name) {
            this.name = name;
        }

        /** Whether its load balancer runs and is not paused. */
        public boolean responds() {
            return process != null && process.deferred == null;
        }

        public Path disk() {
            return disks.getPath("/" + name + "-" + wipes);
        }

        /** Null while none runs. */
        public Process process() {
            return process;
        }

        /** Does nothing if it runs. */
        public void start() {
            if (process == null) {
                starts++;
                process = new Process(this);
                process.run(process::start);
            }
        }

        /** Ends at once; what is on disk stays. */
        public void kill() {
            if (process != null) {
                record("kill " + name);
                Process ended = process;
                process = null;
                // As the kernel does, this only unlocks the directory: no task of the process runs any more.
                ended.files.close();
                ended.onExit.forEach(Runnable::run);
                network.leave(ended.id);
            }
        }

        /** Kills it, and gives it an empty disk. */
        public void wipe() {
            kill();
            record("wipe " + name);
            wipes++;
        }

        /** Stops all its tasks for a time, as SIGSTOP does. The others remove it from the cluster if that takes long. */
        public void pause(long millis) {
            if (!responds()) {
                return;
            }
            record("pause " + name + " for " + millis + " ms");
            Process paused = process;

            if (millis > FAILURE_DETECTION_MILLIS) {
                after(FAILURE_DETECTION_MILLIS, () -> exclude(paused, true));
                after(millis + random.nextInt(LONGEST_VIEW_DELAY_MILLIS), () -> exclude(paused, false));
            }
            freeze(millis);
        }

        /** Like {@link #pause}, but the views of the cluster stay as they are. */
        public void freeze(long millis) {
            Process paused = process;
            paused.deferred = new ArrayList<>();
            after(millis, () -> {
                List<Runnable> due = paused.deferred;
                paused.deferred = null;
                due.forEach(paused::run);
            });
        }
    }

    /** One run of a load balancer. */
    public final class Process {
        public final Host host;
        public final String id;
        public final Peers peers = new Peers();
        public final Clock clock;
        public final StateDirectory state;
        public final SavedStates files;
        public final Roster roster;

        /** Runs when the process is killed, to free what the kernel would free. */
        public final List<Runnable> onExit = new ArrayList<>();

        private List<Runnable> deferred;
        private boolean excluded;

        private Process(Host host) {
            this.host = host;
            id = host.name + host.starts;
            clock = ((InstantSource) () -> Instant.ofEpochMilli(START + millis() + host.skew)).withZone(ZoneOffset.UTC);
            state = new StateDirectory(host.disk());
            files = new SavedStates(state, name -> worker());
            roster = new Roster(peers, files, worker(), clock);
        }

        private void start() {
            record("start " + host.name);
            files.open();
            roster.open();
            services.accept(this);
            processes.put(id, this);
            partition();
            network.join(member(), peers);
        }

        public Member member() {
            return new Member(
                    id,
                    host.name,
                    Role.LOAD_BALANCER,
                    new InetSocketAddress(host.address, 7_000 + hosts.indexOf(host)));
        }

        /** A worker in simulated time. It pauses and ends with this process. */
        public Worker worker() {
            return new ProcessWorker(this);
        }

        /** Runs a step now, or after the pause.  */
        public void run(Runnable step) {
            if (host.process != this) {
                return;
            }
            if (deferred != null) {
                deferred.add(step);
                return;
            }
            step.run();
        }
    }

    private final class ProcessWorker implements Worker {
        private final Process process;
        private boolean closed;

        ProcessWorker(Process process) {
            this.process = process;
        }

        @Override
        public <T> CompletableFuture<T> submit(Callable<T> task) {
            CompletableFuture<T> result = new CompletableFuture<>();
            execute(() -> {
                try {
                    result.complete(task.call());
                } catch (Exception e) {
                    result.completeExceptionally(e);
                }
            });
            return result;
        }

        @Override
        public long nanoTime() {
            return time.nanoTime();
        }

        @Override
        public Scheduled after(Duration delay, Runnable task) {
            AtomicBoolean cancelled = new AtomicBoolean();
            time.after(
                    delay,
                    () -> process.run(() -> {
                        if (!closed && !cancelled.get()) {
                            task.run();
                        }
                    }));
            return () -> cancelled.set(true);
        }

        @Override
        public Scheduled repeat(Duration first, Duration pause, Runnable task) {
            AtomicBoolean cancelled = new AtomicBoolean();
            repeat(first, pause, task, cancelled);
            return () -> cancelled.set(true);
        }

        private void repeat(Duration delay, Duration pause, Runnable task, AtomicBoolean cancelled) {
            after(delay, () -> {
                if (!cancelled.get()) {
                    task.run();
                    repeat(pause, pause, task, cancelled);
                }
            });
        }

        @Override
        public boolean close(Duration limit) {
            closed = true;
            return true;
        }
    }

    public final Random random;
    public final List<Host> hosts = new ArrayList<>();
    public final SimulatedNetwork network = new SimulatedNetwork();

    /** What has happened, for the message of a failed test. */
    public final List<String> events = new ArrayList<>();

    /** Share of messages that are lost. */
    public double loss;

    private final FileSystem disks = Jimfs.newFileSystem(Configuration.unix().toBuilder()
            .setAttributeViews("basic", "posix")
            .setBlockSize(512)
            .build());
    private final long seed;
    private final ManualWorker time = new ManualWorker();
    private final Consumer<Process> services;
    private final Map<String, Process> processes = new HashMap<>();

    /** Senders and receivers between which all is lost, while the views stay as they are. */
    private final Set<List<String>> brokenLinks = new HashSet<>();

    /** When the last message arrives: messages do not overtake each other. */
    private long lastArrival;

    /** @param services opens and starts the service under test in a new process, before that joins the cluster */
    public SimulatedFleet(long seed, int size, Consumer<Process> services) {
        // Close seeds give close first numbers.
        this.random = new Random(new Random(seed).nextLong());
        this.seed = seed;
        this.services = services;
        network.lose(message -> random.nextDouble() < loss
                || (!brokenLinks.isEmpty()
                        && brokenLinks.contains(List.of(hostName(message.from()), hostName(message.to())))));
        network.delay(arrival -> {
            lastArrival = Math.max(lastArrival, millis() + 1 + random.nextInt(20));
            after(lastArrival - millis(), arrival);
        });
        network.delayViews((id, view) -> after(
                1 + random.nextInt(LONGEST_VIEW_DELAY_MILLIS),
                () -> Optional.ofNullable(processes.get(id)).ifPresent(process -> process.run(view))));
        for (int i = 0; i < size; i++) {
            hosts.add(new Host("lb-" + (char) ('a' + i)));
        }
    }

    /** Returns the seeds to check. {@code -Dscrimp.histories=N} sets their number, and {@code -Dscrimp.test.seed=N} the first seed. */
    public static IntStream seeds(int defaultCount) {
        int first = Integer.getInteger("scrimp.test.seed", 0);
        return IntStream.range(first, first + Integer.getInteger("scrimp.histories", defaultCount));
    }

    /** Runs a history. If it fails, prints the events and names the seed. */
    public void check(Runnable history) {
        try {
            history.run();
        } catch (AssertionError | RuntimeException e) {
            events.forEach(System.out::println);
            throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
        }
    }

    private String hostName(String id) {
        return processes.containsKey(id) ? processes.get(id).host.name : id;
    }

    /** The true time, in ms since the beginning. */
    public long millis() {
        return TimeUnit.NANOSECONDS.toMillis(time.nanoTime());
    }

    public void after(long millis, Runnable action) {
        time.after(Duration.ofMillis(millis), action);
    }

    /** Lets time pass, and returns whether no task is scheduled afterwards. */
    public boolean isIdleAfter(Duration duration) {
        return time.isIdleAfter(duration);
    }

    /** Lets time pass. */
    public void run(long millis) {
        time.advance(Duration.ofMillis(millis));
    }

    /** Adds to {@link #events}. */
    public void record(String event) {
        events.add(millis() + " " + event);
    }

    public Host randomHost() {
        return hosts.get(random.nextInt(hosts.size()));
    }

    /** These hosts form a cluster of their own. Without any, the partition heals. */
    public void partition(List<Host> side) {
        record("partition " + side.stream().map(host -> host.name).toList());
        hosts.forEach(host -> host.cutOff = side.contains(host));
        partition();
    }

    private void exclude(Process paused, boolean excluded) {
        paused.excluded = excluded;
        partition();
    }

    private void partition() {
        Map<String, String> sides = new HashMap<>();
        processes.forEach(
                (id, process) -> sides.put(id, process.excluded ? id : process.host.cutOff ? "cut off" : null));
        network.partition(sides);
    }

    /** Breaks or repairs one thing by chance: a partition, a one-way cut, a pause, a crash, a clock, and on request a disk. */
    public void injectFault(boolean mayWipe) {
        Host host = randomHost();
        switch (random.nextInt(mayWipe ? 8 : 7)) {
            case 0 -> partition(List.of(host));
            case 1, 2 -> repairNetwork();
            case 3 -> {
                Host other = randomHost();
                record("cut " + host.name + " -> " + other.name);
                brokenLinks.add(List.of(host.name, other.name));
            }
            case 4 -> host.pause(500 + random.nextInt(15_000));
            case 5 -> {
                host.kill();
                after(random.nextInt(10_000), host::start);
            }
            case 6 -> {
                host.skew = random.nextInt(6_000) - 3_000;
                record("clock of " + host.name + " is off by " + host.skew + " ms");
            }
            default -> {
                host.wipe();
                after(random.nextInt(10_000), host::start);
            }
        }
    }

    /** Heals the partition and all one-way cuts. Pauses and crashes end by themselves within 20 s. */
    public void repairNetwork() {
        brokenLinks.clear();
        partition(List.of());
    }
}
