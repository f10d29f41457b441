package io.scrimplb.proxy.h3;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;

/** How much a forged source address can make the proxy send to somebody else. */
final class AmplificationLimitTest {
    private static final InetAddress VICTIM = address("192.0.2.1");
    private static final InetAddress OTHER = address("192.0.2.2");

    private final AmplificationLimit limit = new AmplificationLimit();

    private static InetAddress address(String literal) {
        return new InetSocketAddress(literal, 1).getAddress();
    }

    @Test
    void anAddressGetsThreeTimesWhatHasComeFromIt() {
        limit.prove(OTHER);
        limit.received(VICTIM, 60);
        limit.received(VICTIM, 40);

        assertThat(limit.allowance(VICTIM)).isEqualTo(300);
        assertThat(limit.take(VICTIM, 200)).isTrue();
        assertThat(limit.take(VICTIM, 101)).isFalse();
        assertThat(limit.take(VICTIM, 100)).isTrue();
        assertThat(limit.take(VICTIM, 1)).isFalse();
    }

    @Test
    void anAddressHasNoLimitOnlyUntilItsLastProvedConnectionEnds() {
        limit.prove(VICTIM);
        limit.prove(VICTIM);
        limit.received(VICTIM, 1_000);

        limit.forget(VICTIM);
        assertThat(limit.take(VICTIM, 1_000_000)).isTrue();

        limit.forget(VICTIM);
        assertThat(limit.take(VICTIM, 1)).isFalse();
    }

    @Test
    void onlyTheLatestUnprovedAddressesAreRemembered() {
        limit.received(VICTIM, 100);
        limit.received(OTHER, 100);

        for (int i = 0; i < 255; i++) {
            limit.received(address("198.51.100." + i), 100);
        }

        assertThat(limit.allowance(VICTIM)).isZero();
        assertThat(limit.allowance(OTHER)).isEqualTo(300);
    }
}
