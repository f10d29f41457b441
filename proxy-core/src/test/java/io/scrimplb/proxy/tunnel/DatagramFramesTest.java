package io.scrimplb.proxy.tunnel;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.scrimplb.proxy.transport.stream.ByteAllowance;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class DatagramFramesTest {
    private final ByteAllowance all = new ByteAllowance(1 << 20);
    private final List<EmbeddedChannel> streams = new ArrayList<>();

    @AfterEach
    void close() {
        streams.forEach(EmbeddedChannel::finishAndReleaseAll);
    }

    /** Of a stream whose window is full. */
    private DatagramFrames stalled(ByteAllowance tunnel) {
        EmbeddedChannel stream = new EmbeddedChannel(new ChannelOutboundHandlerAdapter() {
            @Override
            public void flush(ChannelHandlerContext ctx) {}
        });
        streams.add(stream);
        return new DatagramFrames(stream, tunnel, false);
    }

    private static int fill(DatagramFrames frames) {
        int bytes = 0;
        while (frames.send(Unpooled.wrappedBuffer(new byte[1_000]))) {
            bytes += 1_000;
        }
        return bytes;
    }

    @Test
    void aStreamWithAFullWindowDrops() {
        assertThat(fill(stalled(all.part()))).isBetween(1_000, DatagramFrames.MAX_WAITING_BYTES);
    }

    @Test
    void aStalledTunnelLeavesRoomForOthers() {
        ByteAllowance tunnel = all.part();
        int waiting = 0;
        for (int i = 0; i < 300; i++) {
            waiting += fill(stalled(tunnel));
        }

        assertThat(waiting).isLessThan(600_000);
        assertThat(fill(stalled(all.part()))).isGreaterThan(100_000);
    }

    @Test
    void datagramsArriveWholeFromAStreamOfSingleBytes() {
        EmbeddedChannel stream = new EmbeddedChannel();
        streams.add(stream);
        stream.pipeline().addLast(new DatagramFrames(stream, all, false));

        for (byte one : "\0\3one\0\0\0\1x".getBytes(StandardCharsets.US_ASCII)) {
            stream.writeInbound(Unpooled.wrappedBuffer(new byte[] {one}));
        }

        assertThat(stream.inboundMessages())
                .map(datagram -> ((ByteBuf) datagram).toString(StandardCharsets.US_ASCII))
                .containsExactly("one", "", "x");
    }

    @Test
    void aBackendThatKnowsOnlyConnectCannotTakeAFlowForTcp() {
        TunnelTarget udp = new TunnelTarget(0, 53, true);

        assertThat(udp.method()).isNotEqualToIgnoringCase("CONNECT");
        assertThat(TunnelTarget.parse(udp.method(), udp.authority())).contains(udp);
    }
}
