package io.scrimplb.app.platform.process.jvm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(OS.LINUX)
class CompilerPriorityTest {
    /** Fields of /proc/PID/stat after the name in brackets; the first is number 3 in proc(5). */
    private static final int NICE = 19 - 3;

    @Test
    void onlyTheNamedThreadsGetALowerPriority() throws Exception {
        CountDownLatch end = new CountDownLatch(1);
        Path lowered = start("test-lowered", end);
        Path other = start("test-other", end);
        int before = nice(other);
        try {
            assumeTrue(before < 5, "the build has a lower priority already");

            CompilerPriority.lower("test-lowered");

            await().until(() -> nice(lowered) >= 5);
            assertThat(nice(other)).isEqualTo(before);
        } finally {
            end.countDown();
        }
    }

    /** Starts a thread and returns its directory. */
    private static Path start(String name, CountDownLatch end) throws Exception {
        CountDownLatch started = new CountDownLatch(1);
        Path[] directory = new Path[1];
        Thread thread = new Thread(
                () -> {
                    try {
                        directory[0] = Path.of("/proc").resolve(Files.readSymbolicLink(Path.of("/proc/thread-self")));
                        started.countDown();
                        end.await();
                    } catch (IOException | InterruptedException e) {
                        started.countDown();
                    }
                },
                name);
        thread.setDaemon(true);
        thread.start();
        started.await();
        return directory[0];
    }

    private static int nice(Path thread) throws IOException {
        String stat = Files.readString(thread.resolve("stat"));
        return Integer.parseInt(stat.substring(stat.lastIndexOf(')') + 2).split(" ")[NICE]);
    }
}
