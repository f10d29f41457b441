package io.scrimplb.app.core.process.jvm;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.Role;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MemoryPlanTest {
    private static final long MB = 1L << 20;

    /** The table in operations.md. */
    @ParameterizedTest
    @CsvSource({
        "104, 24, 8, false",
        "128, 42, 14, false",
        "192, 64, 40, true",
        "256, 126, 42, true",
        "512, 318, 106, true",
        "1024, 702, 234, true"
    })
    void aLimitIsDivided(long limit, long heap, long buffers, boolean optimizing) {
        assertThat(MemoryPlan.of(Role.LOAD_BALANCER, OptionalLong.of(limit * MB), 0))
                .isEqualTo(new MemoryPlan(heap * MB, buffers * MB, 0, optimizing, 0));
    }

    @ParameterizedTest
    @CsvSource({
        "192, 96",
        "256, 128",
        "360, 128",
        "450, 192",
        "490, 192",
        "512, 192",
        "1024, 256",
        "4096, 1024",
        "65536, 1024"
    })
    void theMachineDecidesIfNobodyElseDoes(long machine, long limit) {
        assertThat(MemoryPlan.of(Role.LOAD_BALANCER, OptionalLong.empty(), machine * MB))
                .isEqualTo(MemoryPlan.of(Role.LOAD_BALANCER, OptionalLong.of(limit * MB), 0));
    }

    @ParameterizedTest
    @CsvSource({"128, 104, 32", "192, 144, 48", "256, 192, 64", "512, 384, 128", "4096, 3072, 1024"})
    void aContainerGivesMostOfItsLimit(long container, long limit, long sockets) {
        assertThat(MemoryPlan.ofContainer(Role.LOAD_BALANCER, OptionalLong.empty(), container * MB)
                        .options())
                .containsAll(MemoryPlan.of(Role.LOAD_BALANCER, OptionalLong.of(limit * MB), 0)
                        .options())
                .contains("-Dscrimp.socket-bytes=" + sockets * MB);
    }

    @ParameterizedTest
    @CsvSource({"128, 32", "192, 32", "3072, 512"})
    void socketBuffersGrowWithAContainerThatIsGivenEntirelyToTheProcess(long container, long sockets) {
        MemoryPlan plan = MemoryPlan.ofContainer(Role.LOAD_BALANCER, OptionalLong.of(container * MB), container * MB);

        assertThat(plan.socketBytes()).isEqualTo(sockets * MB);
    }

    @Test
    void aLimitOfSystemdLeavesRoomForTheSecondProcessOfAReload(@TempDir Path root) throws IOException {
        Files.writeString(Files.createDirectory(root.resolve("proc")).resolve("meminfo"), "MemTotal: 4194304 kB\n");
        MemoryPlan container = MemoryPlan.ofSystem(Role.LOAD_BALANCER, OptionalLong.empty(), 512 * MB, root);
        Files.createDirectories(root.resolve("run/systemd/system"));
        MemoryPlan service = MemoryPlan.ofSystem(Role.LOAD_BALANCER, OptionalLong.empty(), 512 * MB, root);

        assertThat(container.options()).contains("-Xmx222m");
        assertThat(service.options()).contains("-Xmx64m");
    }

    @Test
    void aContainerHasLessMemoryThanItsMachine(@TempDir Path directory) throws IOException {
        Path meminfo = Files.writeString(directory.resolve("meminfo"), "MemTotal:    524288 kB\nMemFree:  1 kB\n");

        assertThat(MemoryPlan.isContainerLimit(256 * MB, meminfo)).isTrue();
        assertThat(MemoryPlan.isContainerLimit(512 * MB, meminfo)).isFalse();
        assertThat(MemoryPlan.isContainerLimit(256 * MB, directory.resolve("missing")))
                .isFalse();
    }

    @Test
    void aLimitBelowTheSmallestProcessGivesThatProcess() {
        assertThat(MemoryPlan.of(Role.LOAD_BALANCER, OptionalLong.of(16 * MB), 0))
                .isEqualTo(MemoryPlan.of(Role.LOAD_BALANCER, OptionalLong.of(104 * MB), 0));
    }

    @Test
    void onlyTheQuickCompilerOfAJavaWithASweeperGetsASmallCodeCache() {
        String bound = "-XX:ReservedCodeCacheSize=24m";

        assertThat(MemoryPlan.of(Role.LOAD_BALANCER, OptionalLong.of(128 * MB), 0)
                        .options()
                        .contains(bound))
                .isEqualTo(Runtime.version().feature() < 20);
        assertThat(MemoryPlan.of(Role.LOAD_BALANCER, OptionalLong.of(256 * MB), 0)
                        .options())
                .doesNotContain(bound);
    }

    @Test
    void aBackendNeedsTheSameEverywhere() {
        MemoryPlan small = MemoryPlan.of(Role.BACKEND, OptionalLong.empty(), 256 * MB);

        assertThat(MemoryPlan.of(Role.BACKEND, OptionalLong.empty(), 65_536 * MB))
                .isEqualTo(small);
        assertThat(small.options()).contains("-Xmx32m", "-Xmn2m", "-XX:TieredStopAtLevel=1");
    }
}
