package io.scrimplb.app.main.nativeimage;

import com.oracle.svm.core.annotate.Alias;
import com.oracle.svm.core.annotate.Substitute;
import com.oracle.svm.core.annotate.TargetClass;
import io.scrimplb.app.main.warmup.WarmUp;
import io.scrimplb.app.platform.process.jvm.MemorySaver;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.Credentials;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.transport.loop.MemoryBudget;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.OptionalLong;
import java.util.Set;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/** The methods that the builder replaces. After {@code NativeMain}, these are the only differences from the jar. */
final class Substitutions {
    private Substitutions() {}

    /** Compiled code needs no warm-up. */
    @TargetClass(WarmUp.class)
    static final class NoWarmUp {
        @Substitute
        static void requestPath(ProxyEngine proxy) {}

        @Substitute
        static void runBeforeReplacing(boolean tls) {}
    }

    @TargetClass(Credentials.class)
    static final class NoHandshakeWarmUp {
        @Substitute
        void warmUp() {}
    }

    /** There is no HotSpot to tune, and none that would trim the native heap. */
    @TargetClass(MemorySaver.class)
    static final class OnlyTrimming {
        @Substitute
        static void start(Role role, OptionalLong limitBytes) {
            NativeHeap.startTrimming();
        }
    }

    /**
     * The estimates of object sizes assume references of four bytes. Here they take eight, so the budget must be a
     * smaller part of the heap. The young generation is set aside first.
     */
    @TargetClass(MemoryBudget.class)
    static final class LargerObjects {
        @Substitute
        static long usableHeap(long maxHeapBytes) {
            return Math.max(maxHeapBytes / 4, (maxHeapBytes - (8L << 20)) / 8 * 3);
        }
    }

    /** By default, an executable trusts the CAs of the machine that built it, and its security providers are fixed. */
    @TargetClass(className = "sun.security.ssl.TrustManagerFactoryImpl")
    static final class TrustThisMachine {
        @Alias
        @Nullable
        X509TrustManager trustManager;

        @Alias
        boolean isInitialized;

        @Alias
        native X509TrustManager getInstance(Collection<X509Certificate> trusted);

        @Substitute
        void engineInit(@Nullable KeyStore store) throws KeyStoreException {
            trustManager = getInstance(TrustStores.getTrustedCerts(store == null ? MachineAuthorities.get() : store));
            isInitialized = true;
        }
    }

    @TargetClass(className = "sun.security.validator.TrustStoreUtil")
    static final class TrustStores {
        @Alias
        static native Set<X509Certificate> getTrustedCerts(KeyStore store);
    }

    /**
     * The builder fixes this policy at 30 seconds, before {@code Main} can turn the cache off. A remembered address may
     * belong to another container by then.
     */
    @TargetClass(className = "sun.net.InetAddressCachePolicy")
    static final class NoAddressCache {
        @Substitute
        static int get() {
            return 0;
        }

        @Substitute
        static int getNegative() {
            return 0;
        }
    }

    /** Method handles that are created at run time are interpreted, so Netty's busiest ones become plain calls. */
    @TargetClass(className = "io.netty.util.internal.PlatformDependent0")
    static final class PlainCalls {
        @Substitute
        static boolean isVirtualThread(@Nullable Thread thread) {
            return thread != null && thread.getClass().getName().equals("java.lang.VirtualThread");
        }

        @Substitute
        static ByteBuffer offsetSlice(ByteBuffer buffer, int index, int length) {
            return buffer.slice(index, length);
        }

        @Substitute
        static ByteBuffer absolutePut(ByteBuffer target, int index, ByteBuffer source, int offset, int length) {
            return target.put(index, source, offset, length);
        }

        @Substitute
        static ByteBuffer absolutePut(ByteBuffer target, int index, byte[] source, int offset, int length) {
            return target.put(index, source, offset, length);
        }

        @Substitute
        static ByteBuffer newDirectBuffer(long address, int capacity) {
            return (ByteBuffer) (Object) new DirectBuffer(address, capacity);
        }
    }

    @TargetClass(className = "java.nio.DirectByteBuffer")
    static final class DirectBuffer {
        @Alias
        DirectBuffer(long address, long capacity) {}
    }

    @TargetClass(className = "io.netty.util.concurrent.ConcurrentSkipListIntObjMultimap")
    static final class PlainFence {
        @Substitute
        static void acquireFence() {
            VarHandle.acquireFence();
        }
    }
}
