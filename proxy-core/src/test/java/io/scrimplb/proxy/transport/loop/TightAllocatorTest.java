package io.scrimplb.proxy.transport.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TightAllocatorTest {
    @ParameterizedTest
    @CsvSource({"1024, true, true", "1025, true, false", "1, false, false"})
    void onlySmallBuffersArePooledAndOnlyWhileMemoryIsFree(int bytes, boolean free, boolean pooled) {
        ByteBuf buffer = new TightAllocator(free ? Long.MAX_VALUE : Long.MIN_VALUE).directBuffer(bytes);

        assertThat(buffer.alloc() == ByteBufAllocator.DEFAULT).isEqualTo(pooled);
        assertThat(buffer.capacity()).isEqualTo(bytes);
        buffer.release();
    }
}
