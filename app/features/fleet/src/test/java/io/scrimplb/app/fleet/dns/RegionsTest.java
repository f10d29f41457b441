package io.scrimplb.app.fleet.dns;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.fleet.config.DnsConfig;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.xbill.DNS.EDNSOption;
import org.xbill.DNS.Flags;
import org.xbill.DNS.GenericEDNSOption;
import org.xbill.DNS.Message;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

class RegionsTest {
    private static final InetSocketAddress SENDER = new InetSocketAddress("203.0.113.1", 4000);
    private static final Map<AddressRange, String> NETWORKS =
            Map.of(NetworkTypes.network("10.0.0.0/8").orElseThrow(), "eu");

    /** Networks vary only in their first byte, so that every result can be compared with an exhaustive search. */
    @ParameterizedTest
    @CsvSource({"4", "16"})
    @Tag(Part.SLOW)
    void theScopeIsTheLargestNetworkWhoseClientsAllHaveTheSameRegions(int bytes) {
        Random random = new Random(7871);
        for (int round = 0; round < 100; round++) {
            Map<AddressRange, String> networks = new HashMap<>();
            for (int i = 0; i < round % 20; i++) {
                networks.put(
                        new AddressRange(IpLiteral.fromBytes(address(random.nextInt(256), bytes)), random.nextInt(9)),
                        "r" + random.nextInt(3));
            }
            List<List<String>> expected = IntStream.range(0, 256)
                    .mapToObj(first -> search(networks, address(first, bytes)))
                    .toList();
            RegionMap map = new RegionMap(networks);
            for (int first = 0; first < 256; first++) {
                int scope = 0;
                for (int size = 256;
                        !expected.subList(first & -size, (first & -size) + size).stream()
                                .allMatch(expected.get(first)::equals);
                        size /= 2) {
                    scope++;
                }
                assertThat(map.find(address(first, bytes))).isEqualTo(new RegionMap.Match(expected.get(first), scope));
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "empty, ''",
        "unknown family, 000308000a",
        "address without a family, 000008000a",
        "family 0, 00000000",
        "IPv4-mapped address, 0002780000000000000000000000ffff0a0102",
        "prefix too long, 000121000a00000000",
        "address too short, 000118000a00",
        "address too long, 000108000a00",
        "bits after the prefix, 000107000b",
        "scope in a query, 000108080a",
        "repeated, 000108000a 000108000a"
    })
    void anInvalidSubnetGetsFormerrWithAnOptRecord(String mistake, String options) throws IOException {
        Message response = ask(handler(NETWORKS), options);

        assertThat(response.getRcode()).as(mistake).isEqualTo(Rcode.FORMERR);
        assertThat(response.getOPT().getOptions()).isEmpty();
        assertThat(response.getSection(Section.ANSWER)).isEmpty();
    }

    @Test
    void theRateLimitAppliesToTheSenderWhateverSubnetItNames() throws IOException {
        DnsQueryHandler handler = handler(NETWORKS);

        assertThat(ask(handler, "000108000a").getHeader().getFlag(Flags.TC)).isFalse();
        assertThat(ask(handler, "000108000b").getHeader().getFlag(Flags.TC)).isTrue();
    }

    @Test
    void aServerWithoutClientNetworksDoesNotInviteResolversToSendSubnets() throws IOException {
        assertThat(ask(handler(Map.of()), "000108000a").getOPT().getOptions()).isEmpty();
    }

    @Test
    void anEmptyAnswerForAnAddressIsValidForAllClients() throws IOException {
        assertThat(ask(handler(NETWORKS), "000108000a").getOPT().toString()).contains("10.0.0.0/8, scope netmask 0");
    }

    private static byte[] address(int firstByte, int bytes) {
        return Arrays.copyOf(new byte[] {(byte) firstByte}, bytes);
    }

    private static List<String> search(Map<AddressRange, String> networks, byte[] address) {
        return networks.keySet().stream()
                .filter(network -> network.contains(IpLiteral.fromBytes(address)))
                .sorted(Comparator.comparingInt(AddressRange::prefixLength).reversed())
                .map(networks::get)
                .distinct()
                .toList();
    }

    /** Returns a server that has only an IPv4 address to offer, and answers one query per second. */
    private static DnsQueryHandler handler(Map<AddressRange, String> networks) {
        var config = new DnsConfig.Server(
                SENDER, "lb.test", List.of(), List.of(), List.of(), DnsConfig.Policy.ROUND_ROBIN, 4, 1, networks);
        Zone zone = new Zone(config, Duration.ofSeconds(10), List.of(), new Random(1));
        zone.use(Map.of(SENDER.getAddress(), 1), Map.of());
        return new DnsQueryHandler(zone, new ResponseRateLimit(1, 0x9e3779b97f4a7c15L, 0));
    }

    private static Message ask(DnsQueryHandler handler, String subnets) throws IOException {
        List<EDNSOption> options = Arrays.stream(subnets.split(" ", -1))
                .<EDNSOption>map(hex -> new GenericEDNSOption(
                        EDNSOption.Code.CLIENT_SUBNET, HexFormat.of().parseHex(hex)))
                .toList();
        Message query = DnsQueryHandlerTest.query("lb.test", Type.AAAA);
        query.addRecord(new OPTRecord(1232, 0, 0, 0, options), Section.ADDITIONAL);
        return new Message(Objects.requireNonNull(handler.udp(query.toWire(), SENDER, 0)));
    }
}
