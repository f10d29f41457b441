package io.scrimplb.app.platform.process.jvm;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.Role;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MemoryPlanTest {
    private static final long MB = 1L << 20;

    @ParameterizedTest
    @CsvSource({
        "104, 24, 8, false, 0",
        "128, 42, 14, false, 0",
        "192, 80, 40, true, 8",
        "256, 134, 42, true, 8",
        "512, 318, 106, true, 0",
        "1024, 702, 234, true, 0"
    })
    void aLimitIsDivided(long limit, long heap, long buffers, boolean optimizing, long reserve) {
        assertThat(MemoryPlan.of(Role.LOAD_BALANCER, OptionalLong.of(limit * MB), 0))
                .isEqualTo(new MemoryPlan(heap * MB, buffers * MB, 0, optimizing, 0, reserve * MB));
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
    @CsvSource({"128, 104, 16", "192, 144, 32", "256, 192, 42", "512, 384, 85", "4096, 3072, 682"})
    void aContainerGivesMostOfItsLimit(long container, long limit, long sockets) {
        assertThat(MemoryPlan.ofContainer(Role.LOAD_BALANCER, OptionalLong.empty(), container * MB)
                        .options())
                .containsAll(MemoryPlan.of(Role.LOAD_BALANCER, OptionalLong.of(limit * MB), 0)
                        .options())
                .contains("-Dscrimp.socket-bytes=" + sockets * MB);
    }

    @ParameterizedTest
    @CsvSource({"128, 16", "192, 32", "3072, 512"})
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
        assertThat(service.options()).contains("-Xmx80m", "-Dscrimp.socket-bytes=" + 144 * MB);
    }

    @Test
    void raisingTheLimitNeverShrinksTheHeapOrTheBuffers() {
        List<MemoryPlan> plans = LongStream.iterate(64 * MB, limit -> limit <= 1024 * MB, limit -> limit + MB / 2)
                .mapToObj(limit -> MemoryPlan.of(Role.LOAD_BALANCER, OptionalLong.of(limit), 0))
                .toList();

        assertThat(plans).map(MemoryPlan::heapBytes).isSorted();
        assertThat(plans).map(plan -> plan.heapBytes() - plan.reserveBytes()).isSorted();
        assertThat(plans).map(MemoryPlan::bufferBytes).isSorted();
        assertThat(plans).map(plan -> plan.withHttp3().bufferBytes()).isSorted();
        assertThat(plans).map(plan -> plan.withHttp3().heapBytes()).isSorted();
    }

    /** Under floods, the sockets hold up to half as much again as their budget. */
    @Test
    void aProcessThatSizesItselfLeavesRoomForItsSockets() {
        for (long container = 128 * MB; container <= 4096 * MB; container += MB) {
            MemoryPlan plan = MemoryPlan.ofContainer(Role.LOAD_BALANCER, OptionalLong.empty(), container);
            long process = Math.max(104 * MB, container / 4 * 3);

            assertThat(process + plan.socketBytes() * 3 / 2).isLessThanOrEqualTo(container);
        }
    }

    @ParameterizedTest
    @CsvSource({"192, 128, 42, 42", "192, 160, 54, 32", "192, 192, 54, 32", "192, 1024, 54, 32", "256, 256, 80, 42"})
    void aConfiguredLimitLeavesAQuarterOfTheContainerForSockets(long container, long limit, long heap, long sockets) {
        MemoryPlan plan = MemoryPlan.ofContainer(Role.LOAD_BALANCER, OptionalLong.of(limit * MB), container * MB);

        assertThat(plan.heapBytes()).isEqualTo(heap * MB);
        assertThat(plan.socketBytes()).isEqualTo(sockets * MB);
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
    void theCodeOfTheOptimizingCompilerIsBoundedOnlyOnASmallMachine() {
        MemoryPlan small = MemoryPlan.of(Role.LOAD_BALANCER, OptionalLong.empty(), 512 * MB);
        MemoryPlan large = MemoryPlan.of(Role.LOAD_BALANCER, OptionalLong.empty(), 2048 * MB);

        assertThat(small.options().contains("-XX:ReservedCodeCacheSize=40m"))
                .isEqualTo(Runtime.version().feature() < 20);
        assertThat(large.options()).noneMatch(option -> option.contains("CodeCache"));
    }

    @Test
    void aBackendNeedsTheSameEverywhere() {
        MemoryPlan small = MemoryPlan.of(Role.BACKEND, OptionalLong.empty(), 256 * MB);

        assertThat(MemoryPlan.of(Role.BACKEND, OptionalLong.empty(), 65_536 * MB))
                .isEqualTo(small);
        assertThat(small.options()).contains("-Xmx32m", "-Xmn2m", "-XX:TieredStopAtLevel=1");
    }
}
