package io.scrimplb.app.platform.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Which address a backend advertises while the host's addresses change. */
class AdvertisedAddressTest {
    private static final Duration GRACE_PERIOD = Duration.ofSeconds(10);
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final InetAddress LAN = address("192.0.2.10");
    private static final InetAddress OTHER_LAN = address("198.51.100.10");
    private static final InetAddress VPN = address("203.0.113.10");

    private final Set<InetAddress> forOthers = new HashSet<>();
    private @Nullable InetAddress byDefault;
    private @Nullable InetAddress found;
    private long now = 1;

    private AdvertisedAddress from(InetAddress first) {
        return new AdvertisedAddress(
                first, forOthers::contains, address -> address.equals(byDefault), () -> Optional.ofNullable(found));
    }

    private static InetAddress address(String literal) {
        try {
            return InetAddress.getByName(literal);
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException(e);
        }
    }

    /** Gives the host an address and makes it the default route's. */
    private void routed(InetAddress address) {
        forOthers.add(address);
        byDefault = address;
        found = address;
    }

    @Test
    void takesTheFirstAddressOfAHostThatStartedWithoutOne() {
        AdvertisedAddress own = from(LOOPBACK);
        assertThat(own.update(now)).isEmpty();
        assertThat(own.unreachable()).isTrue();

        routed(LAN);

        assertThat(own.update(now)).contains(LAN);
        assertThat(own.unreachable()).isFalse();
        assertThat(own.update(now)).isEmpty();
    }

    @Test
    void followsTheDefaultRouteWhenTheAddressIsGone() {
        routed(LAN);
        AdvertisedAddress own = from(LAN);
        forOthers.clear();
        routed(OTHER_LAN);

        assertThat(own.update(now)).contains(OTHER_LAN);
    }

    @Test
    void keepsTheAddressWhenAVpnTakesTheDefaultRoute() {
        routed(LAN);
        AdvertisedAddress own = from(LAN);

        routed(VPN);

        assertThat(own.update(now)).isEmpty();
    }

    @Test
    void ignoresAddressesOfContainersAndShortInterruptions() {
        routed(LAN);
        AdvertisedAddress own = from(LAN);
        forOthers.clear();
        byDefault = null;
        found = address("172.17.0.1");
        assertThat(own.update(now)).isEmpty();
        now += GRACE_PERIOD.toNanos();
        assertThat(own.update(now)).isEmpty();

        routed(LAN);

        assertThat(own.update(now)).isEmpty();
        assertThat(own.current()).isEqualTo(LAN);
    }

    @Test
    void takesAnAddressOutsideTheDefaultRouteOnlyAfterAWhileAndUntilThereIsABetterOne() {
        routed(LAN);
        AdvertisedAddress own = from(LAN);
        forOthers.clear();
        byDefault = null;
        forOthers.add(OTHER_LAN);
        found = OTHER_LAN;

        assertThat(own.update(now)).isEmpty();
        assertThat(own.update(now + GRACE_PERIOD.toNanos() - 1)).isEmpty();
        now += GRACE_PERIOD.toNanos();
        assertThat(own.update(now)).contains(OTHER_LAN);

        routed(LAN);

        assertThat(own.update(now)).contains(LAN);
    }
}
