package io.scrimplb.proxy.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.scrimplb.proxy.transport.loop.Loop;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Bytes that a relay keeps take little more memory than they need. */
final class KeptBuffersTest {
    private static final int RECORD_BYTES = 16 * 1024;

    private final Loop loop = DetachedLoop.make();

    @AfterEach
    void close() {
        DetachedLoop.close(loop);
    }

    @Test
    void oneByteDoesNotHoldTheBufferOfAPaddedRecord() {
        ByteBuf record = Unpooled.buffer(RECORD_BYTES).writeByte('x');

        assertCopied(record, record);
    }

    @Test
    void aSliceDoesNotHoldItsBuffer() {
        ByteBuf record = Unpooled.buffer(RECORD_BYTES).writeByte('x');

        assertCopied(record.slice(), record);
    }

    @Test
    void aFullBufferIsNotCopied() {
        ByteBuf full = Unpooled.buffer(RECORD_BYTES).writeZero(RECORD_BYTES);

        assertThat(loop.unshared(full)).isSameAs(full);
    }

    private void assertCopied(ByteBuf bytes, ByteBuf memory) {
        ByteBuf kept = loop.unshared(bytes);

        assertThat(memory.refCnt()).isZero();
        assertThat(kept.toString(StandardCharsets.US_ASCII)).isEqualTo("x");
        assertThat(kept.capacity()).isOne();
        kept.release();
    }
}
