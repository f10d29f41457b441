package io.scrimplb.app.it.rig;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;

/** Watches what a process keeps in memory, as Linux counts it. */
public final class ResidentMemory implements AutoCloseable {
    private static final long LOOK_MILLIS = 50;
    private static final int PAGE_KIB = 4;
    private static final Pattern SOCKET_PAGES = Pattern.compile(" mem (\\d+)");

    private final Path status;
    private final Optional<MemoryGroup> group;
    private final AtomicLong mostSockets = new AtomicLong();
    private final AtomicLong most = new AtomicLong();
    private final AtomicLong mostAnonymous = new AtomicLong();
    private final AtomicLong mostCharged = new AtomicLong();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "resident-memory");
        thread.setDaemon(true);
        return thread;
    });

    public ResidentMemory(long pid) {
        this(pid, Optional.empty());
    }

    ResidentMemory(long pid, Optional<MemoryGroup> group) {
        this.group = group;
        status = Path.of("/proc/" + pid + "/status");
        timer.scheduleAtFixedRate(this::look, 0, LOOK_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void look() {
        most.accumulateAndGet(nowKiB(), Math::max);
        long anonymous = kibibytes("RssAnon:");
        long sockets = socketKiB();
        mostAnonymous.accumulateAndGet(anonymous, Math::max);
        mostSockets.accumulateAndGet(sockets, Math::max);
        mostCharged.accumulateAndGet(anonymous + sockets + kernelKiB(), Math::max);
    }

    private long kernelKiB() {
        try {
            return group.isPresent() ? group.get().kernelBytes() / 1024 : 0;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the highest simultaneous total of anonymous, socket and kernel memory. */
    long mostChargedKiB() {
        return mostCharged.get();
    }

    /** Without a control group, the kernel only reports the sum for the whole machine. */
    private long socketKiB() {
        try {
            return group.isPresent()
                    ? group.get().socketBytes() / 1024
                    : SOCKET_PAGES
                            .matcher(Files.readString(Path.of("/proc/net/sockstat")))
                            .results()
                            .mapToLong(pages -> Long.parseLong(pages.group(1)) * PAGE_KIB)
                            .sum();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Describes the highest values so far. It also works after the process has ended. */
    public String peaks() {
        return "%d MB resident (%d MB anonymous), %d MB in the sockets of the %s, %d MB unreclaimable at once"
                .formatted(
                        most.get() / 1024,
                        mostAnonymous.get() / 1024,
                        mostSockets.get() / 1024,
                        group.isPresent() ? "control group" : "machine",
                        mostCharged.get() / 1024);
    }

    public long nowKiB() {
        return kibibytes("VmRSS:");
    }

    private long kibibytes(String field) {
        try (var lines = Files.lines(status)) {
            return lines.filter(line -> line.startsWith(field))
                    .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                    .findFirst()
                    .orElse(0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The most that was seen since the start. */
    public long mostKiB() {
        look();
        return most.get();
    }

    /** The same without copies of files, which the kernel takes back when memory is short. */
    public long mostAnonymousKiB() {
        look();
        return mostAnonymous.get();
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
