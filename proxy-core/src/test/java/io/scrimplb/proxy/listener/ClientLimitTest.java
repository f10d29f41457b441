package io.scrimplb.proxy.listener;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;

/** The limit on the connections of one client. */
final class ClientLimitTest {
    private static final String CLIENT = "192.0.2.1";

    private final ClientLimit limit = new ClientLimit();

    private boolean admits(Channel channel, String client) {
        return limit.admit(channel, new InetSocketAddress(client, 1).getAddress(), 2);
    }

    private boolean admits(String client) {
        return admits(new EmbeddedChannel(), client);
    }

    @Test
    void aClosedConnectionMakesRoomForExactlyOneHoweverManyWereRefused() {
        Channel first = new EmbeddedChannel();
        assertThat(admits(first, CLIENT)).isTrue();
        assertThat(admits(CLIENT)).isTrue();
        for (int i = 0; i < 5; i++) {
            Channel refused = new EmbeddedChannel();
            assertThat(admits(refused, CLIENT)).isFalse();
            refused.close();
        }

        first.close();

        assertThat(admits(CLIENT)).isTrue();
        assertThat(admits(CLIENT)).isFalse();
    }

    @Test
    void theAddressesOfAnIpv6NetworkAreOneClient() {
        assertThat(admits("2001:db8::1")).isTrue();
        assertThat(admits("2001:db8::2")).isTrue();

        assertThat(admits("2001:db8::3")).isFalse();
        assertThat(admits("2001:db9::1")).isTrue();
    }
}
