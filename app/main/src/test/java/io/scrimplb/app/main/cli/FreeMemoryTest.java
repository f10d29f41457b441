package io.scrimplb.app.main.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests the script that tells a build how much memory is free. Ordinary files take the place of the kernel's. */
@EnabledOnOs(OS.LINUX)
class FreeMemoryTest {
    private static final long MB = 1 << 20;

    @TempDir
    Path root;

    @BeforeEach
    void describeAMachineWith1000MbAnd50MbOfSwapSpace() throws IOException {
        write("proc/meminfo", "MemTotal: 2048000 kB\nMemAvailable: 1024000 kB\nSwapFree: 51200 kB");
        write("proc/self/cgroup", "0::/outer/inner");
    }

    @Test
    void withoutALimitMemoryAndSwapSpaceAreAdded() throws Exception {
        group("outer/inner", "max", 100);

        assertThat(freeMegabytes()).isEqualTo(1050);
    }

    @Test
    void theTightestGroupDecides() throws Exception {
        group("outer/inner", 400 * MB, 10);
        group("outer", 500 * MB, 300);
        group("", 4000 * MB, 300);
        assertThat(freeMegabytes()).isEqualTo(250);

        group("outer/inner", 100 * MB, 10);
        assertThat(freeMegabytes()).isEqualTo(140);
    }

    @Test
    void aGroupMayForbidSwapping() throws Exception {
        write("proc/self/cgroup", "0::/");
        group("", 300 * MB, 100);
        write("sys/fs/cgroup/memory.swap.max", "0");

        assertThat(freeMegabytes()).isEqualTo(200);
    }

    @Test
    void aContainerOfVersion1SeesItsGroupAtTheTop() throws Exception {
        write("proc/self/cgroup", "4:memory:/docker/abc\n0::/");
        write("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712");
        write("sys/fs/cgroup/memory/memory.stat", "hierarchical_memory_limit " + 300 * MB + "\ntotal_rss " + 100 * MB);

        assertThat(freeMegabytes()).isEqualTo(250);
    }

    private void group(String name, Object limit, long usedMegabytes) throws IOException {
        write("sys/fs/cgroup/" + name + "/memory.max", limit.toString());
        write("sys/fs/cgroup/" + name + "/memory.stat", "anon " + usedMegabytes * MB + "\nfile " + 50 * MB);
    }

    private void write(String name, String text) throws IOException {
        Files.createDirectories(root.resolve(name).getParent());
        Files.writeString(root.resolve(name), text + "\n");
    }

    private int freeMegabytes() throws IOException {
        String script = Files.readString(Path.of("dist", "free-memory"))
                .replace("/proc/", "proc/")
                .replace("/sys/", "sys/");
        Process process = new ProcessBuilder("sh", "-c", script)
                .directory(root.toFile())
                .redirectErrorStream(true)
                .start();
        return Integer.parseInt(new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip());
    }
}
