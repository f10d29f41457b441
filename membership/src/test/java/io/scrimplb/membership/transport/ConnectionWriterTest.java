package io.scrimplb.membership.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.api.Test;

class ConnectionWriterTest {
    @Test
    void emptyFrameThatIsNotSentCountsWithTheHeapThatItTakes() {
        SendBudget budget = new SendBudget();
        EmbeddedChannel stuck = new EmbeddedChannel(new ChannelOutboundHandlerAdapter() {
            @Override
            public void flush(ChannelHandlerContext ctx) {}
        });

        new ConnectionWriter(budget).send(stuck, Frames.PONG, new byte[0], 0, 0);

        assertThat(budget.total()).isGreaterThan(ConnectionWriter.FRAME_OVERHEAD_BYTES);
        stuck.finishAndReleaseAll();
        assertThat(budget.total()).isZero();
    }
}
