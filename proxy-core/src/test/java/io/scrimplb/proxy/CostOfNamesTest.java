package io.scrimplb.proxy;

import static io.scrimplb.proxy.RoutingScaleTest.table;
import static io.scrimplb.proxy.RoutingScaleTest.tell;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.TimeoutSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.tls.TlsContextFactory;
import io.scrimplb.proxy.tls.TlsLibrary;
import io.scrimplb.testing.LiveHeap;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Memory and time that an announcement can cost. Backends choose the names and paths, and how many. */
final class CostOfNamesTest {
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    private static final TlsContextFactory NO_TLS = new TlsContextFactory(List.of(TlsLibrary.JDK));
    private static final int LOOPS = 2;

    /** Everything that was measured. As garbage it could be collected during the next measurement. */
    private final List<Object> kept = new ArrayList<>();

    /** Number of applications to measure, and of the additional hosts or paths of each. */
    private static final int MEASURED = 2_500;

    private static final int FURTHER = 10;

    /** Spec and compiled form take 2,160, with one host, one path and one unused endpoint. The rest is for noise. */
    private static final long MAX_APPLICATION_BYTES = 2_400;

    /** Route spec 36, its name twice 24 + 40 + 40, entry 24, its slots in a hash table 10 to 20. */
    private static final long MAX_HOST_BYTES = 300;

    /** Its name twice 24 + 24 + 24, the compiled prefix 24, its slots in a hash table 10 to 40, entry 24. */
    private static final long MAX_PATH_BYTES = 300;

    /** Only noise. One entry per unit of weight would take 8,000. */
    private static final long MAX_WEIGHT_BYTES = 500;

    private static final int COLLIDING_BITS = 14;

    /**
     * Applications with one endpoint each. All strings are new, as after parsing. All hosts of an application have the same
     * paths.
     */
    private static ProxySpec applications(int count, int hostsEach, int pathsEach) {
        List<UpstreamSpec> upstreams = new ArrayList<>();
        List<RouteSpec> routes = new ArrayList<>();
        for (int application = 0; application < count; application++) {
            String name = "app-" + application;
            upstreams.add(new UpstreamSpec(
                    name,
                    BalancePolicy.P2C,
                    List.of(new EndpointSpec("member-1", ManyApplications.address(application), 100, false))));
            List<String> paths = new ArrayList<>();
            for (int path = 0; path < pathsEach; path++) {
                paths.add(path == 0 ? "/" : "/path-" + path);
            }
            List<String> shared = List.copyOf(paths);
            for (int host = 0; host < hostsEach; host++) {
                routes.add(
                        new RouteSpec(ManyApplications.LISTENER, "host-" + host + "." + name + ".test", shared, name));
            }
        }
        return new ProxySpec(
                1,
                List.of(ManyApplications.WEB),
                routes,
                upstreams,
                LimitSpec.defaults(),
                TimeoutSpec.defaults(),
                List.of());
    }

    /** Heap that these applications take, spec and compiled form together. */
    private long bytes(int hostsEach, int pathsEach) {
        long before = LiveHeap.bytes();
        ProxySpec spec = applications(MEASURED, hostsEach, pathsEach);
        CompiledSpec compiled = CompiledSpec.empty(LOOPS, NO_TLS).next(spec);
        long bytes = LiveHeap.bytes() - before;
        assertThat(table(compiled).size()).isEqualTo(MEASURED * hostsEach * pathsEach);
        kept.add(List.of(spec, compiled));
        return bytes;
    }

    @Test
    @Tag(Part.FLOODS)
    void hostsAndPathsOfAnApplicationAddUpAndDoNotMultiply() {
        // Not counted, because garbage of other tests is collected meanwhile.
        bytes(1, 1);
        // The median, because threads of other tests may allocate or free memory at any time.
        long one = LongStream.generate(() -> bytes(1, 1)).limit(3).sorted().toArray()[1];
        long hosts = bytes(1 + FURTHER, 1);
        long paths = bytes(1, 1 + FURTHER);
        long both = bytes(1 + FURTHER, 1 + FURTHER);

        long application = one / MEASURED;
        long host = (hosts - one) / MEASURED / FURTHER;
        long path = (paths - one) / MEASURED / FURTHER;
        long hostOfManyPaths = (both - paths) / MEASURED / FURTHER;
        tell(
                "heap with the spec, " + LOOPS + " event loops",
                "%d bytes an application, %d a further host, %d a further path, %d a further host of %d paths",
                application,
                host,
                path,
                hostOfManyPaths,
                1 + FURTHER);
        assertThat(application).isLessThan(MAX_APPLICATION_BYTES);
        assertThat(host).isLessThan(MAX_HOST_BYTES);
        assertThat(path).isLessThan(MAX_PATH_BYTES);
        assertThat(hostOfManyPaths).isLessThan(MAX_HOST_BYTES);
    }

    /** Heap that round-robin upstreams with two endpoints of these weights take. */
    private long bytesOfWeights(int one, int other) {
        List<UpstreamSpec> upstreams = new ArrayList<>();
        for (int i = 0; i < MEASURED; i++) {
            upstreams.add(new UpstreamSpec(
                    "app-" + i,
                    BalancePolicy.ROUND_ROBIN,
                    List.of(
                            new EndpointSpec("member-1", ManyApplications.address(2 * i), one, false),
                            new EndpointSpec("member-2", ManyApplications.address(2 * i + 1), other, false))));
        }
        ProxySpec spec = new ProxySpec(
                1, List.of(), List.of(), upstreams, LimitSpec.defaults(), TimeoutSpec.defaults(), List.of());
        long before = LiveHeap.bytes();
        CompiledSpec compiled = CompiledSpec.empty(LOOPS, NO_TLS).next(spec);
        long bytes = LiveHeap.bytes() - before;
        assertThat(compiled.endpointCounters(application -> true)).hasSize(2 * MEASURED);
        kept.add(List.of(spec, compiled));
        return bytes;
    }

    @Test
    @Tag(Part.FLOODS)
    void weightsWithoutACommonDivisorTakeNoMoreMemory() {
        bytesOfWeights(1, 1);
        long equal = bytesOfWeights(1, 1);
        long odd = bytesOfWeights(999, 1000);

        tell("heap for weights of 999 and 1000", "%d bytes more an application", (odd - equal) / MEASURED);
        assertThat((odd - equal) / MEASURED).isLessThan(MAX_WEIGHT_BYTES);
    }

    /** Processor time to compile one route for each of these hosts, in the fastest of a few rounds. */
    private static double compilationMillis(IntFunction<String> host) {
        List<RouteSpec> routes = new ArrayList<>();
        for (int i = 0; i < 1 << COLLIDING_BITS; i++) {
            routes.add(new RouteSpec(ManyApplications.LISTENER, host.apply(i), "/", "app-0"));
        }
        ProxySpec spec = applications(1, 0, 0);
        ProxySpec named = new ProxySpec(
                1, spec.listeners(), routes, spec.upstreams(), LimitSpec.defaults(), TimeoutSpec.defaults(), List.of());
        double best = Double.MAX_VALUE;
        for (int i = 0; i < TestSize.of(2, 5); i++) {
            long start = THREADS.getCurrentThreadCpuTime();
            CompiledSpec compiled = CompiledSpec.empty(LOOPS, NO_TLS).next(named);
            best = Math.min(best, (THREADS.getCurrentThreadCpuTime() - start) / 1e6);
            assertThat(table(compiled).size()).isEqualTo(routes.size());
        }
        return best;
    }

    @Test
    @Tag(Part.TIMING)
    void namesWithEqualHashesDoNotSlowACompilation() {
        // "an" and "c0" have the same hash, and so do all names composed of them.
        IntFunction<String> colliding = number -> {
            StringBuilder name = new StringBuilder();
            for (int bit = 0; bit < COLLIDING_BITS; bit++) {
                name.append((number >> bit & 1) == 0 ? "an" : "c0");
            }
            return name.toString();
        };
        assertThat(colliding.apply(1)).hasSameHashCodeAs(colliding.apply(2));
        double ordinary = compilationMillis(number -> "a-name-as-long-as-theirs-" + number);
        double equal = compilationMillis(colliding);

        tell("compilation of 16,384 hosts", "%.0f ms, %.0f ms when all hashes are equal", ordinary, equal);
        assertThat(equal).isLessThan(10 * ordinary + 100);
    }
}
