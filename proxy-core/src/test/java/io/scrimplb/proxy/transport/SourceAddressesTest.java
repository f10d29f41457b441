package io.scrimplb.proxy.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SourceAddressesTest {
    private List<InetAddress> machine = List.of();
    private long nanos;
    private final SourceAddresses sources = new SourceAddresses(() -> machine, () -> nanos);

    private void has(String addresses) {
        machine = Stream.of(addresses.split(" "))
                .map(NetUtil::createInetAddressFromIpAddressString)
                .toList();
    }

    private String sourceFor(String host) throws IOException {
        InetSocketAddress source = sources.choose(new InetSocketAddress(host, 25));
        return source == null ? "any" : NetUtil.toAddressString(source.getAddress());
    }

    @ParameterizedTest
    @CsvSource({
        "10.0.0.5 172.17.0.1 100.64.0.1 203.0.113.7, 127.0.0.1, 203.0.113.7",
        "10.0.0.5 172.17.0.1, 127.0.0.1, 10.0.0.5",
        "203.0.113.7 172.17.0.1, 172.17.0.1, 203.0.113.7",
        "203.0.113.7 fe80::1 fd00::1 2001:db8::7, ::1, 2001:db8::7",
        "203.0.113.7 172.17.0.1, 172.17.0.2, any"
    })
    void aServerOnThisMachineSeesItsLeastTrustedAddress(String addresses, String host, String source) throws Exception {
        has(addresses);

        assertThat(sourceFor(host)).isEqualTo(source);
    }

    @Test
    void loopbackIsUsedOnlyAsLongAsNoOtherMachineCanReachThisOne() throws Exception {
        assertThat(sourceFor("127.0.0.1")).isEqualTo("any");

        has("10.0.0.5");

        assertThat(sourceFor("127.0.0.1")).isEqualTo("10.0.0.5");
    }

    @Test
    void withoutAnAddressOfTheServersFamilyStrangersAreRefusedUntilThereIsOne() throws Exception {
        has("203.0.113.7 fe80::1");
        assertThatThrownBy(() -> sourceFor("::1")).hasMessageContaining("loopback");

        has("203.0.113.7 2001:db8::7");
        nanos += TimeUnit.SECONDS.toNanos(2) - 1;
        assertThat(sources.refused()).contains(new InetSocketAddress("::1", 25));
        nanos++;
        assertThat(sources.refused()).isEmpty();
        assertThat(sourceFor("::1")).isEqualTo("2001:db8::7");
    }

    @Test
    void aRefusalIsReportedForTenMinutes() {
        has("2001:db8::7");
        assertThatThrownBy(() -> sourceFor("127.0.0.1")).isInstanceOf(IOException.class);

        nanos += TimeUnit.MINUTES.toNanos(10) - 1;
        assertThat(sources.refused()).isPresent();
        nanos++;
        assertThat(sources.refused()).isEmpty();
    }

    @Test
    void aLostAddressIsReplacedAfterItsFirstFailure() throws Exception {
        has("10.0.0.5");
        assertThat(sourceFor("127.0.0.1")).isEqualTo("10.0.0.5");
        has("10.0.0.6");

        sources.forget();

        assertThat(sourceFor("127.0.0.1")).isEqualTo("10.0.0.6");
    }
}
