package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.util.ResourceLeakDetector;
import io.netty.util.ResourceLeakDetectorFactory;
import io.netty.util.ResourceLeakTracker;
import java.lang.ref.WeakReference;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Fails a test class if a Netty buffer was collected without being released. JUnit loads it as a service before the first test
 * class, which is before Netty creates its leak detectors.
 */
public final class LeakGuard implements AfterAllCallback {
    /** A collected buffer is reported when another one is tracked. A few rounds give the reference queue time to fill. */
    private static final int ROUNDS = 3;

    /**
     * Netty 4.2.18 caches the key of an OpenSSL context, and sometimes does not release its own reference together with the
     * context. There is one for each context, not for each connection, and our code does not use it.
     */
    private static final String CACHED_BY_NETTY = "DefaultOpenSslKeyMaterial";

    private static final List<String> LEAKS = new CopyOnWriteArrayList<>();

    /** What is tracked and not released yet. Only these can be leaks. */
    private static final Set<Unreleased<?>> UNRELEASED = ConcurrentHashMap.newKeySet();

    public LeakGuard() {
        if (!(ResourceLeakDetectorFactory.instance() instanceof RecordingFactory)) {
            ResourceLeakDetectorFactory.setResourceLeakDetectorFactory(new RecordingFactory());
        }
    }

    @Override
    public void afterAll(ExtensionContext context) {
        assertThat(collect())
                .as(
                        "Netty buffers that were never released; -Dio.netty.leakDetection.targetRecords=4 shows their last use")
                .isEmpty();
    }

    /** Returns the leaks since the last call. */
    public static List<String> collect() {
        // Most classes release everything, and a full collection takes longer than many of them.
        for (int round = 0; round < ROUNDS && !UNRELEASED.isEmpty(); round++) {
            System.gc();
            ByteBuf probe = UnpooledByteBufAllocator.DEFAULT.directBuffer(1);
            probe.release();
        }
        UNRELEASED.removeIf(one -> one.refersTo(null) || one.isConstant());
        List<String> found = List.copyOf(LEAKS);
        LEAKS.removeAll(found);
        return found;
    }

    /** Netty's tracker of one resource, which is in {@link #UNRELEASED} until the resource is released. */
    private static final class Unreleased<T> extends WeakReference<T> implements ResourceLeakTracker<T> {
        private final ResourceLeakTracker<T> tracker;

        private Unreleased(T resource, ResourceLeakTracker<T> tracker) {
            super(resource);
            this.tracker = tracker;
        }

        /** Such as Netty's HTTP/2 preface, which stays for ever. Netty still tracks it, but it is no reason for a collection. */
        private boolean isConstant() {
            return tracker.toString().contains(".<clinit>(");
        }

        @Override
        public void record() {
            tracker.record();
        }

        @Override
        public void record(Object hint) {
            tracker.record(hint);
        }

        @Override
        public boolean close(T resource) {
            UNRELEASED.remove(this);
            return tracker.close(resource);
        }

        @Override
        public @Nullable Throwable getCloseStackTraceIfAny() {
            return tracker.getCloseStackTraceIfAny();
        }
    }

    private static final class RecordingFactory extends ResourceLeakDetectorFactory {
        @Override
        @SuppressWarnings("deprecation") // The only constructor that the base class requires.
        public <T> ResourceLeakDetector<T> newResourceLeakDetector(
                Class<T> resource, int samplingInterval, long maxActive) {
            return newResourceLeakDetector(resource, samplingInterval);
        }

        @Override
        public <T> ResourceLeakDetector<T> newResourceLeakDetector(Class<T> resource, int samplingInterval) {
            return new RecordingDetector<>(resource, samplingInterval);
        }
    }

    private static final class RecordingDetector<T> extends ResourceLeakDetector<T> {
        private final boolean ignored;

        private RecordingDetector(Class<T> resource, int samplingInterval) {
            super(resource, samplingInterval);
            ignored = resource.getSimpleName().equals(CACHED_BY_NETTY);
        }

        @Override
        public @Nullable ResourceLeakTracker<T> track(T resource) {
            return noted(resource, super.track(resource));
        }

        @Override
        public @Nullable ResourceLeakTracker<T> trackForcibly(T resource) {
            return noted(resource, super.trackForcibly(resource));
        }

        private @Nullable ResourceLeakTracker<T> noted(T resource, @Nullable ResourceLeakTracker<T> tracker) {
            if (tracker == null || ignored) {
                return tracker;
            }
            Unreleased<T> unreleased = new Unreleased<>(resource, tracker);
            UNRELEASED.add(unreleased);
            return unreleased;
        }

        @Override
        protected boolean needReport() {
            return true;
        }

        @Override
        protected void reportTracedLeak(String resourceType, String records) {
            if (!resourceType.equals(CACHED_BY_NETTY)) {
                LEAKS.add(resourceType + records);
            }
        }

        @Override
        protected void reportUntracedLeak(String resourceType) {
            LEAKS.add(resourceType + " (no trace; run with leak detection paranoid)");
        }
    }
}
