package io.scrimplb.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.io.IpLiteral;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClaimsTest {
    @ParameterizedTest
    @CsvSource({
        "*.example.com, a.example.com, true",
        "*.example.com, a.b.example.com, true",
        "*.example.com, *.example.com, true",
        "*.example.com, *.a.example.com, true",
        "*.example.com, example.com, false",
        "*.example.com, .example.com, false",
        "*.example.com, notexample.com, false",
        "*.example.com, *.com, false",
        "*.example.com, *, false",
        "example.com, example.com, true",
        "example.com, a.example.com, false",
        "example.com, *.example.com, false",
        "example.com, *, false",
        "*, anything.test, true",
        "*, *.test, true",
        "*, *, true"
    })
    void aDomainStandsForWhatACertificateForItWould(String rule, String domain, boolean allowed) {
        assertThat(new Claims(List.of(rule), List.of()).allowsDomain(domain)).isEqualTo(allowed);
    }

    @Test
    void claimsWithoutLimitsAllowEverything() {
        assertThat(Claims.UNLIMITED.unlimited()).isTrue();
        assertThat(Claims.UNLIMITED.allowsDomain("*")).isTrue();
        assertThat(Claims.UNLIMITED.allowsPort(22)).isTrue();
    }

    @Test
    void portIsAllowedIfAnyRangeContainsIt() {
        Claims claims = new Claims(List.of(), List.of(PortRange.of(443), new PortRange(8000, 8999)));

        assertThat(claims.unlimited()).isFalse();
        assertThat(List.of(442, 443, 444, 7999, 8000, 8999, 9000))
                .filteredOn(claims::allowsPort)
                .containsExactly(443, 8000, 8999);
        assertThat(claims.allowsDomain("*")).isTrue();
    }

    @Test
    void addressIsAllowedOnlyIfARangeContainsIt() {
        Claims claims = new Claims(List.of(), List.of(), List.of(range("10.0.0.0/24"), range("203.0.113.7")));

        assertThat(claims.unlimited()).isFalse();
        assertThat(List.of("10.0.0.0", "10.0.0.255", "10.0.1.0", "203.0.113.7", "203.0.113.8", "fd00::7"))
                .filteredOn(address -> claims.allowsAddress(address(address)))
                .containsExactly("10.0.0.0", "10.0.0.255", "203.0.113.7");
        assertThat(new Claims(List.of(), List.of(PortRange.of(443))).allowsAddress(address("10.0.0.7")))
                .isFalse();
        assertThat(Claims.UNLIMITED.allowsAddress(address("10.0.0.7"))).isTrue();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ''                  | ''      | true
            *                   | 1-65535 | true
            *                   | 8000-8009 | false
            b.test a.test b.test | 1-65535 | false
            """)
    void onlyAHolderWithoutLimitsMayUseAllRoutes(String domains, String ports, boolean all) {
        assertThat(claims(domains, ports).allowsAllRoutes()).isEqualTo(all);
    }

    @ParameterizedTest
    @CsvSource({
        "*, 1-65535, 443, true",
        "*, 8000-8009, 443, false",
        "a.test, 1-65535, 5432, false",
        "a.test, '', 5432, false",
        "a.test, 1-9999, 5432, true",
        "a.test, 1-9999, 80, false",
        "a.test, 1-9999, 443, false"
    })
    void aHolderOfDomainsTakesAWholePortOnlyIfItIsNamedAndNotOneOfTheWeb(
            String domains, String ports, int port, boolean allowed) {
        assertThat(claims(domains, ports).allowsWholePort(port)).isEqualTo(allowed);
    }

    private static Claims claims(String domains, String ports) {
        String[] ends = ports.split("-");
        return new Claims(
                domains.isEmpty() ? List.of() : List.of(domains.split(" ")),
                ports.isEmpty()
                        ? List.of()
                        : List.of(new PortRange(Integer.parseInt(ends[0]), Integer.parseInt(ends[1]))));
    }

    private static AddressRange range(String text) {
        return AddressRange.decode(text).orElseThrow();
    }

    private static InetAddress address(String text) {
        return IpLiteral.parse(text).orElseThrow();
    }
}
