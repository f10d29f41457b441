package io.scrimplb.app.it.rig;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** A memory control group without swap, of cgroup version 1 or 2. Closing it fails if the kernel has killed a process. */
public record MemoryGroup(Path directory, boolean legacy) implements AutoCloseable {
    /** Returns a new group, or empty if this machine or this user cannot have one. */
    public static Optional<MemoryGroup> create(long bytes) throws IOException {
        String name = "scrimp-test-" + UUID.randomUUID();
        for (String line : Files.readAllLines(Path.of("/proc/self/cgroup"))) {
            String[] fields = line.split(":", 3);
            boolean legacy = fields[1].equals("memory");
            Path own = Path.of("/sys/fs/cgroup", fields[1], fields[2]);
            // In version 2, a group that contains processes cannot limit the memory of its children.
            Path directory = legacy ? own.resolve(name) : own.resolveSibling(name);
            if ((legacy || Files.exists(own.resolve("memory.max")))
                    && directory.toFile().mkdir()) {
                MemoryGroup group = new MemoryGroup(directory, legacy);
                group.limit(bytes);
                return Optional.of(group);
            }
        }
        return Optional.empty();
    }

    private void limit(long bytes) throws IOException {
        Files.writeString(directory.resolve(legacy ? "memory.limit_in_bytes" : "memory.max"), "" + bytes);
        Path swap = directory.resolve(legacy ? "memory.swappiness" : "memory.swap.max");
        if (Files.exists(swap)) {
            Files.writeString(swap, "0");
        }
        if (legacy) {
            // Version 1 counts sockets separately, and only once they have a limit.
            Files.writeString(directory.resolve("memory.kmem.tcp.limit_in_bytes"), "" + bytes);
        }
    }

    /** Returns a command that runs its arguments inside this group. */
    public List<String> command() {
        return List.of(
                "sh",
                "-c",
                "echo $$ >\"$0\" && exec \"$@\"",
                directory.resolve("cgroup.procs").toString());
    }

    long socketBytes() throws IOException {
        return legacy ? number("memory.kmem.tcp.usage_in_bytes", "") : number("memory.stat", "sock ");
    }

    /** Returns the memory of the kernel's own objects. Only version 1 needs it, for {@link #assertHolds}. */
    long kernelBytes() throws IOException {
        return legacy ? number("memory.kmem.usage_in_bytes", "") : 0;
    }

    /** Applies the rule of version 2, where socket buffers count towards the limit, to a group of version 1. */
    void assertHolds(long peakBytes) throws IOException {
        if (legacy) {
            assertThat(peakBytes)
                    .as("anonymous, socket and kernel memory together")
                    .isLessThan(number("memory.limit_in_bytes", ""));
        }
    }

    private long number(String file, String prefix) throws IOException {
        return Files.readAllLines(directory.resolve(file)).stream()
                .filter(line -> line.startsWith(prefix))
                .mapToLong(line -> Long.parseLong(line.substring(prefix.length())))
                .sum();
    }

    @Override
    public void close() throws IOException {
        long killed = number(legacy ? "memory.oom_control" : "memory.events", "oom_kill ");
        Files.delete(directory);
        assertThat(killed).as("processes killed for lack of memory").isZero();
    }
}
