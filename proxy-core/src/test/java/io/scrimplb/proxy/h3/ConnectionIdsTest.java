package io.scrimplb.proxy.h3;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConnectionIdsTest {
    private static final InetSocketAddress CLIENT = new InetSocketAddress("192.0.2.1", 4_000);
    private static final InetSocketAddress OTHER = new InetSocketAddress("192.0.2.2", 4_000);

    private long nowMillis = 1_800_000_000_000L;
    private final ConnectionIds ids =
            new ConnectionIds(7, 3, new byte[ConnectionIds.KEY_BYTES], () -> true, () -> nowMillis);
    private final ByteBuf firstId = Unpooled.wrappedBuffer(new byte[] {1, 2, 3, 4, 5, 6, 7, 8});
    private final ByteBuf token =
            Unpooled.wrappedBuffer(new byte[ids.maxTokenLength()]).clear();

    private ByteBuf retry(InetSocketAddress client) {
        ids.setSender(client.getAddress());
        ids.writeToken(token.clear(), firstId, client);
        return Unpooled.wrappedBuffer(ids.newId(ByteBuffer.allocate(0), firstId.nioBuffer(), ConnectionIds.LENGTH));
    }

    @Test
    void aTokenHoldsOnlyForItsAddressAndItsId() {
        ByteBuf ofOther = retry(OTHER);
        ByteBuf id = retry(CLIENT);

        assertThat(ids.validateToken(token, CLIENT, id).isValid()).isTrue();
        assertThat(ids.validateToken(token, OTHER, id).isValid()).isFalse();
        assertThat(ids.validateToken(token, CLIENT, ofOther).isValid()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"30, true", "31, false", "-31, false"})
    void aTokenHoldsForThirtySeconds(int ageSeconds, boolean valid) {
        ByteBuf id = retry(CLIENT);

        nowMillis += ageSeconds * 1_000L;

        assertThat(ids.validateToken(token, CLIENT, id).isValid()).isEqualTo(valid);
    }

    @Test
    void aTokenThatIsChangedOrCutIsInvalid() {
        ByteBuf id = retry(CLIENT);

        for (int at = 0; at < token.readableBytes(); at++) {
            byte[] changed = ByteBufUtil.getBytes(token);
            changed[at] ^= 1;
            assertThat(ids.validateToken(Unpooled.wrappedBuffer(changed), CLIENT, id)
                            .isValid())
                    .isFalse();
            assertThat(ids.validateToken(token.slice(0, at), CLIENT, id).isValid())
                    .isFalse();
        }
    }

    @Test
    void furtherIdsDifferAndNameTheSocket() {
        ByteBuf one = Unpooled.wrappedBuffer(ids.newId(firstId.nioBuffer(), ConnectionIds.LENGTH));
        ByteBuf next = Unpooled.wrappedBuffer(ids.newId(firstId.nioBuffer(), ConnectionIds.LENGTH));

        assertThat(one).isNotEqualTo(next);
        assertThat(ConnectionIds.tag(next, 0)).isEqualTo(7);
        assertThat(ConnectionIds.index(next, 0)).isEqualTo(3);
    }
}
