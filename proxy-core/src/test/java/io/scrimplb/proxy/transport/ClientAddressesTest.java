package io.scrimplb.proxy.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClientAddressesTest {
    @ParameterizedTest
    @CsvSource({
        "203.0.113.9,true",
        "2001:db8::1,true",
        "198.51.100.1,false",
        "127.0.0.2,false",
        "172.17.0.1,false",
        "100.101.0.1,false",
        "fd00::1,false",
        "::1,false"
    })
    void onlyAnotherHostWithAPublicAddressIsFromTheInternet(String client, boolean expected) {
        var addresses = new ClientAddresses(
                new InetSocketAddress(client, 1), new InetSocketAddress("198.51.100.1", 443), false);

        assertThat(addresses.isFromTheInternet()).isEqualTo(expected);
    }
}
