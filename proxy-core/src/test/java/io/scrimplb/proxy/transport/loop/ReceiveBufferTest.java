package io.scrimplb.proxy.transport.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import org.junit.jupiter.api.Test;

final class ReceiveBufferTest {
    private static final class Memory extends AbstractByteBufAllocator {
        boolean full;

        @Override
        protected ByteBuf newHeapBuffer(int initial, int max) {
            return UnpooledByteBufAllocator.DEFAULT.heapBuffer(initial, max);
        }

        @Override
        protected ByteBuf newDirectBuffer(int initial, int max) {
            if (full) {
                throw new OutOfMemoryError("as if");
            }
            return UnpooledByteBufAllocator.DEFAULT.directBuffer(initial, max);
        }

        @Override
        public boolean isDirectBufferPooled() {
            return false;
        }
    }

    /** Before the fix the old buffer was already released, and every later read of the loop failed. */
    @Test
    void readsAreSmallerIfThereIsLittleMemoryForSlowReaders() {
        assertThat(ReceiveBuffer.size(8 << 20)).isEqualTo(16 * 1024);
        assertThat(ReceiveBuffer.size(32 << 20)).isEqualTo(32 * 1024);
        assertThat(ReceiveBuffer.size(1L << 30)).isEqualTo(64 * 1024);
    }

    @Test
    void readsAreLargeUntilBuffersOccupyAnEighthOfTheMemory() {
        assertThat(ReceiveBuffer.currentSize(16 << 20, 1 << 20)).isEqualTo(64 * 1024);
        assertThat(ReceiveBuffer.currentSize(16 << 20, 2 << 20)).isEqualTo(16 * 1024);
    }

    @Test
    void aReadFindsABufferOnceThereIsMemoryAgain() {
        Memory memory = new Memory();
        ReceiveBuffer receiving = new ReceiveBuffer(memory);
        ByteBuf kept = receiving.next();
        memory.full = true;
        assertThatThrownBy(receiving::next).isInstanceOf(OutOfMemoryError.class);

        memory.full = false;
        ByteBuf fresh = receiving.next();

        assertThat(fresh.writeByte(1).readByte()).isEqualTo((byte) 1);
        fresh.release();
        kept.release();
        receiving.close();
        assertThat(fresh.refCnt()).isZero();
        assertThat(kept.refCnt()).isZero();
    }
}
