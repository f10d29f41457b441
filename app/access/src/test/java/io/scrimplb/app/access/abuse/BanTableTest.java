package io.scrimplb.app.access.abuse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import io.scrimplb.seed.io.IpLiteral;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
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
        "::ffff:1.2.3.4/64, lock out",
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
        BanTable table = BanTable.EMPTY.merge(List.of(ban(Network.parse(network), false, 1, NOW + 1)), NOW);
        InetAddress address = IpLiteral.parse(client).orElseThrow();

        assertThat(table.bans(address, NOW)).isEqualTo(covered);
        assertThat(table.bans(address, NOW + 1)).isFalse();
    }

    @Test
    void theOrderOfDecisionsDoesNotMatter() {
        Random random = new Random(1);
        List<Ban> all = new ArrayList<>(Stream.generate(() -> new Ban(
                        Network.parse("10.0.0." + random.nextInt(50)),
                        random.nextBoolean(),
                        random.nextInt(5),
                        NOW + random.nextInt(3),
                        NOW + 700 + random.nextInt(9)))
                .limit(500)
                .toList());
        BanTable atOnce = BanTable.EMPTY.merge(all, NOW);
        Collections.shuffle(all, random);
        BanTable singly = BanTable.EMPTY;
        for (Ban one : all) {
            singly = singly.merge(List.of(one), NOW);
        }

        for (int shard = 0; shard < BanTable.SHARDS; shard++) {
            assertThat(singly.shard(shard).encode())
                    .isEqualTo(atOnce.shard(shard).encode());
        }
    }

    @Test
    void mergingIsIdempotentCommutativeAndAssociative() {
        Network network = Network.parse("203.0.113.7");
        Set<Ban> states = new HashSet<>();
        for (int stamp = 1; stamp <= Ban.MAX_TERMS; stamp++) {
            for (long until : new long[] {0, NOW + 1, NOW + 2, NOW + 3, Ban.FOR_EVER}) {
                Ban decision = ban(network, false, stamp, until);
                states.addAll(states.stream().map(decision::merge).toList());
                states.add(decision);
            }
        }
        List<Ban> all = List.copyOf(states);
        Random random = new Random(1);

        for (Ban a : all) {
            assertThat(a.merge(a)).isEqualTo(a);
            assertThat(Ban.decode(Ban.encode(a.pack()))).containsExactly(a);
            assertThat(BanTable.EMPTY.merge(List.of(a), NOW).find(network, false))
                    .contains(a);
            for (Ban b : all) {
                Ban c = all.get(random.nextInt(all.size()));
                assertThat(a.merge(b)).isEqualTo(b.merge(a));
                assertThat(a.merge(b).merge(c)).isEqualTo(a.merge(b.merge(c)));
            }
        }
    }

    @Test
    void aDelayedUnbanLiftsTheOlderBanButNotALaterShorterBan() {
        BanTable table = BanTable.EMPTY;
        for (long[] decision : new long[][] {{1, Ban.FOR_EVER}, {3, NOW + 60}, {2, 0}}) {
            table = table.merge(
                    IntStream.range(0, 100)
                            .mapToObj(i -> ban(Network.parse("10.0.0." + i), false, decision[0], decision[1]))
                            .toList(),
                    NOW);
        }

        assertThat(table.count(false, NOW + 59)).isEqualTo(100);
        assertThat(table.count(false, NOW + 60)).isZero();
    }

    @Test
    void theLimitOnTermsNeverShortensABan() {
        Network network = Network.parse("203.0.113.7");
        Ban merged = IntStream.rangeClosed(1, 20)
                .mapToObj(stamp -> ban(network, false, stamp, NOW + 100 - stamp))
                .reduce(Ban::merge)
                .orElseThrow();

        assertThat(merged.terms()).hasSize(Ban.MAX_TERMS);
        for (int unban = 0; unban < 20; unban++) {
            assertThat(merged.merge(ban(network, false, unban, 0)).holdsAt(NOW + 98 - unban))
                    .isTrue();
        }
    }

    @Test
    void neitherAutomaticBansNorUnbansPushOutTheBansOfOperators() {
        BanTable table = BanTable.EMPTY
                .merge(many(0, Bans.MAX_BANS, false, Ban.FOR_EVER), NOW)
                .merge(many(200_000, 15_000, true, NOW + 60), NOW)
                .merge(many(300_000, 50_000, false, 0), NOW);

        assertThat(table.count(false, NOW)).isEqualTo(Bans.MAX_BANS);
        assertThat(table.count(true, NOW)).isEqualTo(BanShard.MAX_ENTRIES);
        assertThat(table.size()).isEqualTo(BanTable.SHARDS * BanShard.MAX_ENTRIES);
    }

    @Test
    void pagesListEachBanOnceInOrder() {
        BanTable table = BanTable.EMPTY
                .merge(many(0, 100, false, NOW + 1), NOW)
                .merge(many(50, 100, true, NOW + 1), NOW)
                .merge(many(500, 9, false, 0), NOW);
        List<Ban> listed = new ArrayList<>();

        for (List<Ban> page = table.page(Optional.empty(), 7, NOW); !page.isEmpty(); ) {
            listed.addAll(page);
            page = table.page(Optional.of(page.get(page.size() - 1).network()), 7, NOW);
        }

        assertThat(listed).hasSize(200).doesNotHaveDuplicates().isSortedAccordingTo(Comparator.comparing(Ban::network));
    }

    @Test
    void aLookupAllocatesNothing() {
        BanTable table = BanTable.EMPTY.merge(List.of(ban(Network.parse("127.0.0.0/8"), true, 1, NOW + 1)), NOW);
        InetAddress client = IpLiteral.parse("127.0.0.1").orElseThrow();
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        int found = 0;

        long before = threads.getCurrentThreadAllocatedBytes();
        for (int i = 0; i < 100_000; i++) {
            found += table.bans(client, NOW) ? 1 : 0;
        }

        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(found);
    }
}
