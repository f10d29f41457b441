package io.scrimplb.app.model.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.model.schema.ValueType.ScalarType;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ScalarTypesTest {
    @ParameterizedTest
    @CsvSource({"500ms,500", "5s,5000", "1m30s,90000", "1h,3600000", "1d,86400000", "0s,0"})
    void readsAndWritesDurations(String text, long millis) throws Exception {
        ScalarType<Duration> type = ScalarTypes.duration(Duration.ZERO, Duration.ofDays(30));

        assertThat(type.parse(text)).isEqualTo(Duration.ofMillis(millis));
        assertThat(ScalarTypes.durationText(Duration.ofMillis(millis))).isEqualTo(text);
    }

    @ParameterizedTest
    @CsvSource({"64k,65536", "10m,10485760", "1g,1073741824", "1024,1024", "32KiB,32768", "1 M,1048576"})
    void readsSizes(String text, long bytes) throws Exception {
        assertThat(ScalarTypes.size(1, 1L << 40).parse(text)).isEqualTo(bytes);
    }

    @ParameterizedTest
    @ValueSource(strings = {"2000g", "999999999999g", "0", "1t", "-1k", ""})
    void refusesOtherSizes(String text) {
        assertThatThrownBy(() -> ScalarTypes.size(1, 1L << 40).parse(text)).isInstanceOf(BadValueException.class);
    }

    @ParameterizedTest
    @CsvSource({
        "WWW.Example.COM,www.example.com",
        "*.example.com.,*.example.com",
        "bücher.example,xn--bcher-kva.example",
        "localhost,localhost"
    })
    void normalisesDomains(String text, String domain) throws Exception {
        assertThat(NetworkTypes.DOMAIN.parse(text)).isEqualTo(domain);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a..b", "-a.example", "a b", "www.*.com", "*", "", "a.example:80", "/x"})
    void refusesInvalidDomains(String text) {
        assertThatThrownBy(() -> NetworkTypes.DOMAIN.parse(text)).isInstanceOf(BadValueException.class);
    }

    @ParameterizedTest
    @CsvSource({"10.0.0.7:80,10.0.0.7:80", "[fd00::7]:80,[fd00::7]:80", "Web-1.lan:8080,Web-1.lan:8080"})
    void readsHostsWithPorts(String text, String shown) throws Exception {
        assertThat(NetworkTypes.HOST_PORT.parse(text)).hasToString(shown);
    }

    @ParameterizedTest
    @ValueSource(strings = {"fd00::7", "[fd00::7]", "host", "10.0.0.1", "Host.Example:9999", "[fd00::7]:9999"})
    void readsHostsWithOrWithoutPorts(String text) throws Exception {
        assertThat(NetworkTypes.HOST_OPTIONAL_PORT.parse(text)).isEqualTo(text);
    }

    @ParameterizedTest
    @CsvSource({
        "10.0.0.0/8,10.255.0.1,true",
        "10.0.0.0/8,11.0.0.1,false",
        "10.1.2.3/12,10.15.0.1,true",
        "10.1.2.3/12,10.16.0.1,false",
        "0.0.0.0/0,1.2.3.4,true",
        "192.0.2.1,192.0.2.1,true",
        "192.0.2.1,192.0.2.2,false",
        "fd00::/8,fd12::1,true",
        "fd00::/8,fe80::1,false",
        "::/0,1.2.3.4,false"
    })
    void tellsWhetherANetworkContainsAnAddress(String network, String address, boolean inside) throws Exception {
        assertThat(NetworkTypes.NETWORK.parse(network).contains(InetAddress.getByName(address)))
                .isEqualTo(inside);
    }

    @ParameterizedTest
    @CsvSource({"AUTO,auto", "Interface:eth0,interface:eth0", "static:[::1],static:0:0:0:0:0:0:0:1", "EC2,ec2"})
    void readsResolvers(String text, String resolver) throws Exception {
        assertThat(NetworkTypes.RESOLVER.parse(text)).isEqualTo(resolver);
    }

    @ParameterizedTest
    @CsvSource({"prot,port", "poort,port", "potr,port", "period,push-period", "listen_port,listen-port"})
    void suggestsTheNearestWord(String given, String meant) {
        assertThat(Suggestion.closest(given, List.of("push-period", "listen-port", "port", "lb")))
                .contains(meant);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "xyz", "generator"})
    void suggestsNothingWhenNothingIsNear(String given) {
        assertThat(Suggestion.closest(given, List.of("push-period", "listen-port", "port", "lb")))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "203.0.113.007",
                "203.0.113.07.",
                "203.0.113.256",
                "203.0.113",
                "1.2.3.4.5",
                "8080",
                "0XCB.0.113.7",
                "*.0.113.7"
            })
    void refusesNumericHostsThatAreNotPlainAddresses(String text) {
        assertThatThrownBy(() -> NetworkTypes.DOMAIN_OR_ADDRESS.parse(text))
                .hasMessageContaining("without leading zeros");
    }

    @ParameterizedTest
    @ValueSource(strings = {"203.0.113.7", "007.example", "203.0.113.007.example.com", "0xcafe.de"})
    void acceptsAddressesAndDomainsWithNumericLabels(String text) throws Exception {
        assertThat(NetworkTypes.DOMAIN_OR_ADDRESS.parse(text)).isEqualTo(text);
    }
}
