package io.scrimplb.membership.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Network faults that no connection reports. */
class NetworkWatchTest {
    @Test
    void anAddressIsLostOnlyIfTheHostHadIt() throws Exception {
        InetAddress own = InetAddress.getByName("192.0.2.1");
        InetAddress neverThere = InetAddress.getByName("192.0.2.2");
        Set<InetAddress> host = new HashSet<>(Set.of(own));
        NetworkWatch.LostAddresses addresses = new NetworkWatch.LostAddresses(host::contains);
        assertThat(addresses.check(Set.of(own, neverThere))).isEmpty();

        host.clear();

        assertThat(addresses.check(Set.of(own, neverThere))).containsExactly(own);
        assertThat(addresses.check(Set.of(neverThere))).isEmpty();
    }
}
