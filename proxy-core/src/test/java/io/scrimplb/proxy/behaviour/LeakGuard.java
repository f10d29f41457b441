package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.ResourceLeakDetector;
import io.netty.util.ResourceLeakDetectorFactory;
import io.netty.util.ResourceLeakTracker;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Fails a test class if a Netty buffer was collected without being released. JUnit loads it as a service before the first test
 * class, which is before Netty creates its leak detectors.
 */
public final class LeakGuard implements AfterAllCallback {
    /**
     * Netty 4.2.22 caches the key of an OpenSSL context, and sometimes does not release its own reference together with the
     * context. There is one for each context, not for each connection, and our code does not use it.
     */
    private static final String CACHED_BY_NETTY = "DefaultOpenSslKeyMaterial";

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

    /**
     * Returns the leaks since the last call. A collection clears the weak reference of a leaked buffer at once. Netty's
     * own report needs another thread, so it may come much later.
     */
    public static List<String> collect() {
        // Most classes release everything, and a full collection takes longer than many of them.
        if (!UNRELEASED.stream().allMatch(Unreleased::isConstant)) {
            System.gc();
        }
        List<String> leaks = new ArrayList<>();
        for (Unreleased<?> one : UNRELEASED) {
            // Another thread may have released it since the loop took it.
            if (one.refersTo(null) && UNRELEASED.remove(one)) {
                leaks.add(one.type + one.tracker);
            }
        }
        return leaks.stream().distinct().toList();
    }

    /** Netty's tracker of one resource, which is in {@link #UNRELEASED} until the resource is released. */
    private static final class Unreleased<T> extends WeakReference<T> implements ResourceLeakTracker<T> {
        private final String type;
        private final ResourceLeakTracker<T> tracker;

        private Unreleased(String type, T resource, ResourceLeakTracker<T> tracker) {
            super(resource);
            this.type = type;
            this.tracker = tracker;
        }

        /** Such as Netty's HTTP/2 preface, which stays for ever. It is no reason for a collection. */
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
        private final String type;

        private RecordingDetector(Class<T> resource, int samplingInterval) {
            super(resource, samplingInterval);
            type = resource.getSimpleName();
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
            if (tracker == null || type.equals(CACHED_BY_NETTY)) {
                return tracker;
            }
            Unreleased<T> unreleased = new Unreleased<>(type, resource, tracker);
            UNRELEASED.add(unreleased);
            return unreleased;
        }

        /** A report of Netty would erase the trace that {@link #collect} needs. */
        @Override
        protected boolean needReport() {
            return false;
        }
    }
}
