package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.util.ResourceLeakDetector;
import io.netty.util.ResourceLeakDetectorFactory;
import org.junit.jupiter.api.Test;

/** The leak guard must find leaks. */
class LeakGuardTest {
    @Test
    void watchesEveryBufferOfTheModule() {
        assertThat(ResourceLeakDetector.getLevel()).isEqualTo(ResourceLeakDetector.Level.PARANOID);
        assertThat(ResourceLeakDetectorFactory.instance()
                        .newResourceLeakDetector(ByteBuf.class)
                        .getClass()
                        .getEnclosingClass())
                .isEqualTo(LeakGuard.class);
    }

    @Test
    void findsABufferThatNobodyReleased() {
        PooledByteBufAllocator.DEFAULT.directBuffer(64);

        assertThat(LeakGuard.collect()).singleElement().asString().contains("findsABufferThatNobodyReleased");
        assertThat(LeakGuard.collect()).as("the same leak again").isEmpty();
    }

    @Test
    void aLeakKeepsItsTraceIfItWasCollectedEarlier() {
        PooledByteBufAllocator.DEFAULT.directBuffer(64);
        for (int i = 0; i < 2; i++) {
            System.gc();
            // Netty looks for collected buffers whenever it tracks a new one.
            PooledByteBufAllocator.DEFAULT.directBuffer(64).release();
        }

        assertThat(LeakGuard.collect()).singleElement().asString().contains("aLeakKeepsItsTrace");
    }

    @Test
    void aBufferThatIsStillInUseIsNoLeak() {
        ByteBuf used = PooledByteBufAllocator.DEFAULT.directBuffer(64);

        assertThat(LeakGuard.collect()).isEmpty();
        used.release();
        assertThat(LeakGuard.collect()).isEmpty();
    }
}
