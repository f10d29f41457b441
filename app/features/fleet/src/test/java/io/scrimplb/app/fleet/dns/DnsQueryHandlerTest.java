package io.scrimplb.app.fleet.dns;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.scrimplb.app.fleet.config.DnsConfig;
import io.scrimplb.app.fleet.config.DnsConfig.FixedRecord;
import io.scrimplb.app.fleet.config.DnsConfig.Policy;
import io.scrimplb.app.fleet.config.DnsConfig.RecordType;
import io.scrimplb.io.IpLiteral;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

class DnsQueryHandlerTest {
    private static final InetSocketAddress CLIENT = client("203.0.113.1");
    private static final Map<InetAddress, Integer> THREE =
            Map.of(ip("192.0.2.1"), 100, ip("192.0.2.2"), 300, ip("192.0.2.3"), 600);

    private final DnsQueryHandler handler = handler(Policy.ROUND_ROBIN, 2, 0, THREE);

    static InetAddress ip(String text) {
        return IpLiteral.parse(text).orElseThrow();
    }

    private static InetSocketAddress client(String address) {
        return new InetSocketAddress(ip(address), 4000);
    }

    static DnsQueryHandler handler(Policy policy, int perAnswer, int limit, Map<InetAddress, Integer> addresses) {
        List<String> names = List.of("www.deep.lb.test", "*.apps.lb.test", "one.fixed.apps.lb.test");
        List<FixedRecord> records = List.of(
                new FixedRecord("_acme-challenge.blog.apps.lb.test", RecordType.CNAME, "acme.example.org"),
                new FixedRecord("key.mail.lb.test", RecordType.TXT, "k".repeat(400)));
        Zone zone = new Zone(
                new DnsConfig.Server(CLIENT, "lb.test", names, records, List.of(), policy, perAnswer, limit, Map.of()),
                Duration.ofSeconds(10),
                List.of(ip("192.0.2.53")),
                new SplittableRandom(1));
        zone.use(addresses, Map.of());
        return new DnsQueryHandler(zone, new ResponseRateLimit(limit, 0x9e3779b97f4a7c15L, 0));
    }

    static Message query(String name, int type) {
        return Message.newQuery(Record.newRecord(Name.fromConstantString(name + "."), type, DClass.IN));
    }

    private static Message ask(DnsQueryHandler server, Message query) throws IOException {
        return new Message(Objects.requireNonNull(server.udp(query.toWire(), CLIENT, 0)));
    }

    private static List<String> addresses(DnsQueryHandler server) throws IOException {
        return ask(server, query("lb.test", Type.A)).getSection(Section.ANSWER).stream()
                .map(Record::rdataToString)
                .toList();
    }

    @ParameterizedTest
    @CsvSource({
        "lb.test, A, NOERROR, 2",
        "LB.tEst, A, NOERROR, 2",
        "lb.test, ANY, NOERROR, 2",
        "lb.test, SOA, NOERROR, 1",
        "lb.test, NS, NOERROR, 1",
        "lb.test, AAAA, NOERROR, 0",
        "lb.test, CAA, NOERROR, 0",
        "ns.lb.test, A, NOERROR, 1",
        "www.deep.lb.test, A, NOERROR, 2",
        "deep.lb.test, A, NOERROR, 0",
        "x.deep.lb.test, A, NXDOMAIN, 0",
        "a.b.apps.lb.test, A, NOERROR, 2",
        "a.apps.lb.test, MX, NOERROR, 0",
        "apps.lb.test, A, NOERROR, 0",
        "two.fixed.apps.lb.test, A, NXDOMAIN, 0",
        "_acme-challenge.blog.apps.lb.test, TXT, NOERROR, 1",
        "_acme-challenge.blog.apps.lb.test, A, NOERROR, 1",
        "blog.apps.lb.test, A, NOERROR, 2",
        "key.mail.lb.test, A, NOERROR, 0",
        "mail.lb.test, TXT, NOERROR, 0",
        "x.mail.lb.test, TXT, NXDOMAIN, 0",
        "other.lb.test, SOA, NXDOMAIN, 0"
    })
    void answersWithAuthorityForTheZone(String name, String type, String code, int records) throws IOException {
        Message response = ask(handler, query(name, Type.value(type)));

        assertThat(Rcode.string(response.getRcode())).isEqualTo(code);
        assertThat(response.getSection(Section.ANSWER)).hasSize(records);
        assertThat(response.getSection(Section.AUTHORITY)).hasSize(records == 0 ? 1 : 0);
        assertThat(response.getHeader().getFlag(Flags.AA)).isTrue();
        assertThat(response.getHeader().getFlag(Flags.RA)).isFalse();
        assertThat(String.valueOf(response.getQuestion())).startsWith(name);
    }

    @ParameterizedTest
    @CsvSource({"example.org, A", "test, NS", "xlb.test, A", "lb.test, AXFR", "lb.test, IXFR"})
    void refusesRecursionAndTransfersWithoutAByteMore(String name, String type) throws IOException {
        Message query = query(name, Type.value(type));
        Message response = ask(handler, query);

        assertThat(response.getRcode()).isEqualTo(Rcode.REFUSED);
        assertThat(response.numBytes()).isEqualTo(query.toWire().length);
    }

    @Test
    void failsInsteadOfGivingAnEmptyAnswerThatResolversWouldKeep() throws IOException {
        assertThat(ask(handler(Policy.ROUND_ROBIN, 2, 0, Map.of()), query("lb.test", Type.A))
                        .getRcode())
                .isEqualTo(Rcode.SERVFAIL);
    }

    @Test
    void roundRobinPutsEachAddressFirstInTurn() throws IOException {
        assertThat(List.of(addresses(handler), addresses(handler), addresses(handler)))
                .containsExactlyInAnyOrder(
                        List.of("192.0.2.1", "192.0.2.2"),
                        List.of("192.0.2.2", "192.0.2.3"),
                        List.of("192.0.2.3", "192.0.2.1"));
    }

    @Test
    void weightedAnswersFollowTheWeightsAndWeightsFollowTheLoad() throws IOException {
        DnsQueryHandler weighted = handler(Policy.WEIGHTED, 1, 0, THREE);
        List<String> all = new ArrayList<>();
        for (int i = 0; i < 2_000; i++) {
            all.addAll(addresses(weighted));
        }

        assertThat(Collections.frequency(all, "192.0.2.1")).isCloseTo(200, within(50));
        assertThat(Collections.frequency(all, "192.0.2.3")).isCloseTo(1_200, within(70));
        assertThat(addresses(handler(Policy.WEIGHTED, 12, 0, THREE))).hasSize(3).doesNotHaveDuplicates();
        assertThat(List.of(DnsService.weight(2, 1), DnsService.weight(2, 0.25), DnsService.weight(2, 0)))
                .containsExactly(200, 50, 10);
    }

    @Test
    void anAnswerAbove512BytesNeedsEdnsOrTcp() throws IOException {
        Map<InetAddress, Integer> many = new HashMap<>();
        for (int i = 1; i <= 12; i++) {
            many.put(ip("2001:db8::" + i), 1);
        }
        DnsQueryHandler big = handler(Policy.ROUND_ROBIN, 12, 0, many);
        Message query = query(("x".repeat(60) + ".").repeat(3) + "apps.lb.test", Type.AAAA);

        assertThat(ask(big, query).getHeader().getFlag(Flags.TC)).isTrue();
        assertThat(big.tcp(query.toWire(), CLIENT.getAddress())).hasSizeGreaterThan(512);
        query.addRecord(new OPTRecord(4_096, 0, 0), Section.ADDITIONAL);
        assertThat(ask(big, query).getSection(Section.ANSWER)).hasSize(12);
    }

    @Test
    void aLongRecordNeedsTcpWhateverRoomTheQueryClaims() throws IOException {
        Message query = query("key.mail.lb.test", Type.TXT);
        query.addRecord(new OPTRecord(4_096, 0, 0), Section.ADDITIONAL);

        assertThat(ask(handler, query).getHeader().getFlag(Flags.TC)).isTrue();
        assertThat(ask(handler, query).numBytes()).isEqualTo(query.toWire().length);
        assertThat(handler.tcp(query.toWire(), CLIENT.getAddress())).hasSizeGreaterThan(400);
    }

    @Test
    void otherServicesGetNoErrorThatTheyCouldAnswerButOldResolversGetAnswers() {
        InetSocketAddress service = new InetSocketAddress(CLIENT.getAddress(), 123);

        assertThat(handler.udp(new byte[48], service, 0)).isNull();
        assertThat(handler.udp(new byte[48], CLIENT, 0)).isNotNull();
        assertThat(handler.udp(query("lb.test", Type.A).toWire(), service, 0)).isNotNull();
    }

    @ParameterizedTest
    @CsvSource({
        "0.0.0.0, , , 10.0.0.1",
        "0.0.0.0, , 192.0.2.1, 192.0.2.1",
        "0.0.0.0, 192.0.2.53, 192.0.2.1, 192.0.2.53",
        "192.0.2.53, 192.0.2.53, 192.0.2.1, 192.0.2.53",
        "192.0.2.7, 192.0.2.53, , 192.0.2.7",
        "10.0.0.1, , 192.0.2.1, 192.0.2.1"
    })
    void theDefaultNameServerIsAtAnAddressThatAnswers(
            String listening, @Nullable String virtual, @Nullable String published, String expected) {
        assertThat(DnsService.serverAddresses(ip(listening), listOf(virtual), listOf(published), ip("10.0.0.1")))
                .containsExactly(ip(expected));
    }

    private static List<InetAddress> listOf(@Nullable String address) {
        return address == null ? List.of() : List.of(ip(address));
    }

    @Test
    void resolversSoonForgetTheDefaultNameServerBecauseThereMayBeOthers() throws IOException {
        for (Message query : List.of(query("lb.test", Type.NS), query("ns.lb.test", Type.A))) {
            assertThat(ask(handler, query).getSection(Section.ANSWER))
                    .extracting(Record::getTTL)
                    .containsExactly(10L);
        }
    }

    @Test
    void aFloodInTheNameOfOneNetworkGetsFewerBytesThanItSendsAndOthersAreServed() throws IOException {
        DnsQueryHandler limited = handler(Policy.ROUND_ROBIN, 4, 10, THREE);
        int answers = 0;
        int truncated = 0;
        int balance = 0;
        for (int i = 0; i < 210; i++) {
            byte[] query = query("n" + i + ".lb.test", Type.A).toWire();
            byte[] response = limited.udp(query, client("203.0.113." + i), 1);
            balance -= query.length;
            if (response != null) {
                balance += response.length;
                boolean cut = new Message(response).getHeader().getFlag(Flags.TC);
                truncated += cut ? 1 : 0;
                answers += cut ? 0 : 1;
            }
        }
        byte[] query = query("lb.test", Type.A).toWire();

        assertThat(List.of(answers, truncated)).containsExactly(10, 100);
        assertThat(balance).isNegative();
        assertThat(limited.udp(query, client("203.0.114.1"), 2)).hasSizeGreaterThan(query.length);
        assertThat(limited.tcp(query, CLIENT.getAddress())).hasSizeGreaterThan(query.length);
        assertThat(limited.udp(query, CLIENT, 999_999_999))
                .as("truncated, until the second is over")
                .hasSize(query.length);
        assertThat(limited.udp(query, CLIENT, 1_000_000_000)).hasSizeGreaterThan(query.length);
    }

    @ParameterizedTest
    @CsvSource({
        "no question, 0001 0000 0000 0000 0000 0000, FORMERR",
        "65535 questions, 0001 0000 ffff 0000 0000 0000 00 0001 0001, silence",
        "a name that points to itself, 0001 0000 0001 0000 0000 0000 c00c 0001 0001, FORMERR",
        "a loop through a label, 0001 0000 0001 0000 0000 0000 0161 c00c 0001 0001, FORMERR",
        "a name in the header, 0161 0000 0001 0000 0000 0000 c000 0001 0001, FORMERR",
        "a label beyond the end, 0001 0000 0001 0000 0000 0000 3f61, FORMERR",
        "the same with the flag TC, 0001 0200 0001 0000 0000 0000 3f61, FORMERR",
        "two OPT records, 0001 0000 0001 0000 0000 0002 00 0001 0001 0000291000000000000000 0000291000000000000000, FORMERR",
        "an option beyond the end, 0001 0000 0001 0000 0000 0001 00 0001 0001 0000291000000000000004 0008ffff, FORMERR",
        "an update, 0001 2800 0001 0000 0000 0000 00 0006 0001, NOTIMP",
        "version.bind, 0001 0000 0001 0000 0000 0000 0776657273696f6e0462696e6400 0010 0003, REFUSED",
        "the text of chargen, 2021 2223 2425 2627 2829 2a2b 2c2d, silence",
        "a response, 0001 8000 0001 0000 0000 0000 00 0001 0001, silence",
        "half a header, 0001 0000 0001, silence"
    })
    void hostilePacketsGetAnErrorOrNothing(String what, String hex, String expected) throws IOException {
        byte[] response = handler.udp(HexFormat.of().parseHex(hex.replace(" ", "")), CLIENT, 0);

        assertThat(response == null ? "silence" : Rcode.string(new Message(response).getRcode()))
                .as(what)
                .isEqualTo(expected);
    }

    @Test
    void damagedQueriesNeverThrowAndOnlyAnswersFromTheZoneAreLonger() throws IOException {
        long seed = Long.getLong("scrimp.test.seed", 22);
        Random random = new Random(seed);
        Message sound = query("a.apps.lb.test", Type.A);
        sound.getHeader().setID(1);
        sound.addRecord(new OPTRecord(1_232, 0, 0), Section.ADDITIONAL);
        byte[] wire = sound.toWire();
        for (int i = Integer.getInteger("scrimp.dns.damaged", 10_000); i > 0; i--) {
            byte[] query = Arrays.copyOf(wire, random.nextInt(4) == 0 ? 1 + random.nextInt(80) : wire.length);
            for (int changes = random.nextInt(4); changes >= 0; changes--) {
                query[random.nextInt(query.length)] =
                        (byte) (random.nextBoolean() ? random.nextInt() : random.nextInt(4));
            }
            byte[] response = handler.udp(query, CLIENT, 0);
            if (response != null) {
                boolean fromZone = new Message(response).getHeader().getFlag(Flags.AA);
                assertThat(response.length)
                        .as("seed %d, %s", seed, HexFormat.of().formatHex(query))
                        .isLessThanOrEqualTo(query.length + (fromZone ? 64 : 0));
            }
        }
    }
}
