package io.scrimplb.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.io.IpLiteral;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AddressRangeTest {
    @ParameterizedTest
    @CsvSource({
        "10.0.0.7, 32, 10.0.0.7",
        "10.0.0.7, 24, 10.0.0.0/24",
        "10.0.0.7, 0, 0.0.0.0/0",
        "10.255.0.0, 9, 10.128.0.0/9",
        "fd12::7, 8, fd00:0:0:0:0:0:0:0/8",
        "fd12::7, 128, fd12:0:0:0:0:0:0:7",
        "::ffff:10.0.0.7, 32, 10.0.0.7"
    })
    void isWrittenInOneWayAndReadAgain(String address, int prefixLength, String shown) {
        AddressRange range = new AddressRange(IpLiteral.parse(address).orElseThrow(), prefixLength);

        assertThat(range).hasToString(shown);
        assertThat(AddressRange.decode(shown)).contains(range);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "/",
                "/8",
                "10.0.0.0/",
                "10.0.0.0/33",
                "10.0.0.0/-1",
                "10.0.0.0/08",
                "10.0.0.7/24",
                "::ffff:10.0.0.0/24",
                "10.0/8",
                "fd00::/129",
                "fe80::1%lo",
                "example.com",
                ".a:b",
                "10.0.0.0/99999999999"
            })
    void whatIsNoRangeIsNotRead(String text) {
        assertThat(AddressRange.decode(text)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"10.0.0.0/8, 10.1.0.0/16, true", "10.1.0.0/16, 10.0.0.0/8, true", "10.1.0.0/16, 10.2.0.0/16, false"})
    void rangesOverlapIfEitherContainsTheOther(String first, String second, boolean overlap) {
        assertThat(AddressRange.decode(first)
                        .orElseThrow()
                        .overlaps(AddressRange.decode(second).orElseThrow()))
                .isEqualTo(overlap);
    }
}
