package io.scrimplb.app.access.abuse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.proxy.transport.address.NetworkSet;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A network means the same in the configuration, in an address list and in a ban. */
final class NetworkSpellingsTest {
    @ParameterizedTest
    @CsvSource({
        "10.0.0.7, 10.0.0.7, 32",
        "10.0.0.7/24, 10.0.0.0, 24",
        "10.255.0.0/9, 10.128.0.0, 9",
        "10.0.0.0/08, 10.0.0.0, 8",
        "10.01.0.1, 10.1.0.1, 32",
        "010.000.000.001, 10.0.0.1, 32",
        "[10.0.0.1], 10.0.0.1, 32",
        "FD12::7, fd12::7, 128",
        "[fd12::7]/16, fd12::, 16",
        "::ffff:10.0.0.7, 10.0.0.7, 32",
        "::ffff:10.0.0.0/120, 10.0.0.0, 24",
        "::ffff:a00:0/120, 10.0.0.0, 24",
        "::ffff:10.0.0.0/24, 10.0.0.0, 24",
        "::ffff:10.0.0.7/32, 10.0.0.7, 32",
        "::10.0.0.1, ::a00:1, 128",
        "64:ff9b::10.0.0.0/120, 64:ff9b::a00:0, 120"
    })
    void allReadTheSameNetwork(String text, String address, int prefixLength) throws Exception {
        var expected = new AddressRange(IpLiteral.parse(address).orElseThrow(), prefixLength);

        assertThat(NetworkTypes.NETWORK.parse(text)).as("configuration").isEqualTo(expected);
        assertThat(NetworkSet.parse(List.of(text)).network(0)).as("list").isEqualTo(address + "/" + prefixLength);
        assertThat(Network.parse(text).range()).as("ban").isEqualTo(expected);
    }

    /** As an IPv6 network, {@code ::ffff:10.0.0.0/64} would contain every IPv4 address. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "::ffff:10.0.0.0/33",
                "::ffff:10.0.0.0/64",
                "::ffff:a00:0/95",
                "::ffff:10.0.0.0/129",
                "::ffff:10.0.0",
                "::ffff:10.0.0.256",
                "1:2:3:4:5:6:7:10.0.0.1",
                "fe80::1%1",
                "fe80::1%lo",
                "fd00::00001",
                "fd00::/129",
                "[[fd00::1]]",
                "",
                "/",
                "/8",
                "10.0.0.0/",
                "10.0.0.0/33",
                "10.0.0.0/-1",
                "10.0.0.0/+8",
                "10.0.0.0/8/8",
                "10.0.0.0/99999999999",
                "10.0/8",
                ".a:b",
                "example.com"
            })
    void allRefuseTheSameText(String text) {
        assertThatThrownBy(() -> NetworkTypes.NETWORK.parse(text)).isInstanceOf(BadValueException.class);
        assertThatIllegalArgumentException().isThrownBy(() -> NetworkSet.parse(List.of(text)));
        assertThatIllegalArgumentException().isThrownBy(() -> Network.parse(text));
    }
}
