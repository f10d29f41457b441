package io.scrimplb.proxy.transport.address;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.ipfilter.IpFilterRuleType;
import io.netty.handler.ipfilter.IpSubnetFilterRule;
import io.scrimplb.testing.Part;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NetworkSetTest {
    private final Random random = new Random(1);

    @ParameterizedTest
    @ValueSource(ints = {4, 16})
    @Tag(Part.SLOW)
    void agreesWithALinearSearchOfOverlappingNetworks(int addressBytes) throws Exception {
        var builder = new NetworkSet.Builder();
        List<IpSubnetFilterRule> rules = new ArrayList<>();
        for (int i = 0; i < 3000; i++) {
            InetAddress address = randomAddress(addressBytes);
            int bits = addressBytes * 8 - random.nextInt(10);
            builder.add(address.getHostAddress() + "/" + bits);
            rules.add(new IpSubnetFilterRule(address, bits, IpFilterRuleType.ACCEPT));
        }
        NetworkSet set = builder.build();

        assertThat(set.size()).isBetween(1025, 2900);
        for (int i = 0; i < 1000; i++) {
            var client = new InetSocketAddress(randomAddress(addressBytes), 1);
            assertThat(set.contains(client.getAddress()))
                    .as("%s", client)
                    .isEqualTo(rules.stream().anyMatch(rule -> rule.matches(client)));
        }
    }

    @Test
    void keepsTheAddressFamiliesApart() throws Exception {
        NetworkSet set = NetworkSet.parse(List.of("0.0.0.0/8", "0.0.0.0/0"));

        assertThat(set.contains(InetAddress.getByName("255.255.255.255"))).isTrue();
        assertThat(set.contains(InetAddress.getByName("::1"))).isFalse();
        assertThat(NetworkSet.ALL.contains(InetAddress.getByName("ffff::1"))).isTrue();
    }

    private InetAddress randomAddress(int length) throws Exception {
        byte[] bytes = new byte[length];
        bytes[0] = (byte) (32 + random.nextInt(8));
        bytes[length - 2] = (byte) random.nextInt();
        bytes[length - 1] = (byte) random.nextInt();
        return InetAddress.getByAddress(bytes);
    }
}
