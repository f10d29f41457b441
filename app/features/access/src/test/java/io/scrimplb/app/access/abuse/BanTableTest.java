package io.scrimplb.app.access.abuse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import io.scrimplb.io.IpLiteral;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BanTableTest {
    private static final long NOW = 1_800_000_000;

    private static Ban ban(Network network, boolean automatic, long stamp, long until) {
        return new Ban(network, automatic, stamp, until, NOW + 5_000);
    }

    private static List<Ban> many(int first, int count, boolean automatic, long until) {
        return IntStream.range(first, first + count)
                .mapToObj(i -> ban(new Network(0x2001L << 48 | i, 0, 64), automatic, i, until))
                .toList();
    }

    @ParameterizedTest
    @CsvSource({
        "203.0.113.7, 203.0.113.7",
        "203.0.113.7/24, 203.0.113.0/24",
        "::ffff:203.0.113.7, 203.0.113.7",
        "::ffff:203.0.113.7/120, 203.0.113.0/24",
        "2001:DB8:0:0:1::/64, 2001:db8::/64",
        "[::1], ::1",
        "::, ::",
        "1:0:0:2:0:0:0:3, 1:0:0:2::3",
        "1:0:0:2:3:0:0:4, 1::2:3:0:0:4",
        "10:0:2:3:4:5:6:0, 10:0:2:3:4:5:6:0"
    })
    void eachNetworkHasOneSpelling(String given, String shown) {
        assertThat(Network.parse(given)).hasToString(shown).isEqualTo(Network.parse(shown));
    }

    @ParameterizedTest
    @CsvSource({
        "0.0.0.0/0, lock out",
        "128.0.0.0/7, lock out",
        "::/0, lock out",
        "2000::/3, lock out",
        "::ffff:0:0/96, lock out",
        "::ffff:1.2.3.4/64, not an IP address",
        "example.com, not an IP address",
        "1.2.3.4/33, not an IP address",
        "1.2.3.4/, not an IP address",
        "fe80::1%lo, not an IP address",
        "'', not an IP address"
    })
    void whatIsNoNetworkOrFarTooWideIsRefused(String given, String reason) {
        assertThatThrownBy(() -> Network.parse(given)).hasMessageContaining(reason);
    }

    @ParameterizedTest
    @CsvSource({
        "203.0.113.7, 203.0.113.7, true", "203.0.113.7, 203.0.113.6, false", "203.0.112.0/23, 203.0.113.255, true",
        "203.0.112.0/23, 203.0.114.0, false", "203.0.113.7, ::ffff:203.0.113.7, true", "::/16, 203.0.113.7, false",
        "2001:db8::/33, 2001:db8:7fff::1, true", "2001:db8::/33, 2001:db8:8000::1, false",
                "2001:db8::2/127, 2001:db8::3, true",
        "2001:db8::2/127, 2001:db8::4, false"
    })
    void aBanCoversItsNetworkUntilItEnds(String network, String client, boolean covered) {
        BanTable table = new BanTable(List.of(ban(Network.parse(network), false, 1, NOW + 1)));
        InetAddress address = IpLiteral.parse(client).orElseThrow();

        assertThat(table.bannedUntil(address)).isEqualTo(covered ? NOW + 1 : 0);
    }

    @Test
    void pagesListEachBanOnceInOrder() {
        BanTable table = new BanTable(
                Stream.of(many(0, 100, false, NOW + 1), many(50, 100, true, NOW + 1), many(500, 9, false, 0))
                        .flatMap(List::stream)
                        .toList());
        List<Ban> listed = new ArrayList<>();

        for (List<Ban> page = table.page(Optional.empty(), 7, NOW); !page.isEmpty(); ) {
            listed.addAll(page);
            page = table.page(Optional.of(page.get(page.size() - 1).network()), 7, NOW);
        }

        assertThat(listed).hasSize(200).doesNotHaveDuplicates().isSortedAccordingTo(Comparator.comparing(Ban::network));
    }

    @Test
    void aLookupAllocatesNothing() {
        BanTable table = new BanTable(List.of(ban(Network.parse("127.0.0.0/8"), true, 1, NOW + 1)));
        InetAddress client = IpLiteral.parse("127.0.0.1").orElseThrow();
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        int found = 0;

        long before = threads.getCurrentThreadAllocatedBytes();
        for (int i = 0; i < 100_000; i++) {
            found += table.bannedUntil(client) > NOW ? 1 : 0;
        }

        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(found);
    }
}
