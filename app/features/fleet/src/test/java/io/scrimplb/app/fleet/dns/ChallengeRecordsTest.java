package io.scrimplb.app.fleet.dns;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.fleet.config.DnsConfig;
import io.scrimplb.app.platform.dnsprovider.TxtRecord;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/** The records of ACME challenges at our own name server. */
class ChallengeRecordsTest {
    private static final Duration LIFETIME = Duration.ofMinutes(10);

    private final Zone zone = new Zone(
            new DnsConfig.Server(
                    new InetSocketAddress(0),
                    "lb.test",
                    List.of("*.apps.lb.test"),
                    List.of(new DnsConfig.FixedRecord("_acme-challenge.lb.test", DnsConfig.RecordType.TXT, "kept")),
                    List.of(),
                    DnsConfig.Policy.ROUND_ROBIN,
                    1,
                    0,
                    Map.of()),
            Duration.ofSeconds(10),
            List.of(InetAddress.getLoopbackAddress()),
            new SplittableRandom(1));
    private final DnsQueryHandler handler = new DnsQueryHandler(zone, new ResponseRateLimit(0, 1, 0));

    private Message ask(String name, int type) throws IOException {
        return new Message(Objects.requireNonNull(
                handler.tcp(DnsQueryHandlerTest.query(name, type).toWire(), InetAddress.getLoopbackAddress())));
    }

    private List<String> values(String name, int type) throws IOException {
        return ask(name, type).getSection(Section.ANSWER).stream()
                .map(Record::rdataToString)
                .toList();
    }

    @Test
    void aNameHasAllItsValuesBesideThoseOfTheConfiguration() throws IOException {
        zone.useChallenges(
                Map.of("one", "_acme-challenge.lb.test", "two", "_acme-challenge.lb.test", "other", "x.lb.test"));
        assertThat(values("_ACME-challenge.LB.test", Type.TXT))
                .containsExactlyInAnyOrder("\"kept\"", "\"one\"", "\"two\"");

        zone.useChallenges(Map.of());
        assertThat(values("_acme-challenge.lb.test", Type.TXT)).containsExactly("\"kept\"");
        assertThat(ask("x.lb.test", Type.TXT).getRcode()).isEqualTo(Rcode.NXDOMAIN);
    }

    @Test
    void theNamesAboveAChallengeExistAndKeepTheirAddresses() throws IOException {
        zone.use(Map.of(DnsQueryHandlerTest.ip("192.0.2.1"), 1), Map.of());
        zone.useChallenges(Map.of("one", "_acme-challenge.blog.apps.lb.test", "two", "shop.acme.lb.test"));

        assertThat(values("blog.apps.lb.test", Type.A)).containsExactly("192.0.2.1");
        assertThat(ask("acme.lb.test", Type.A).getRcode()).isEqualTo(Rcode.NOERROR);
    }

    @Test
    void aDelegatedChallengeNameIsAZoneOfItsOwnAndNothingElseOfItsDomainIsAnswered() throws IOException {
        String name = "_acme-challenge.example.org";
        Message empty = ask(name, Type.TXT);
        assertThat(empty.getRcode()).isEqualTo(Rcode.NOERROR);
        assertThat(empty.getHeader().getFlag(Flags.AA)).isTrue();
        assertThat(empty.getSection(Section.AUTHORITY).get(0).getName()).hasToString(name + ".");
        assertThat(values(name, Type.NS)).containsExactly("ns.lb.test.");
        assertThat(values(name, Type.A)).isEmpty();

        zone.useChallenges(Map.of("one", name, "two", "example.org"));
        assertThat(values(name, Type.TXT)).containsExactly("\"one\"");
        assertThat(ask("example.org", Type.TXT).getRcode()).isEqualTo(Rcode.REFUSED);
        assertThat(new Message(Objects.requireNonNull(handler.tcp(
                                Message.newQuery(Record.newRecord(Name.root, Type.NS, DClass.IN))
                                        .toWire(),
                                InetAddress.getLoopbackAddress())))
                        .getRcode())
                .isEqualTo(Rcode.REFUSED);
    }

    @Test
    void aRecordThatNobodyRemovesEndsByItself() {
        AtomicLong now = new AtomicLong();
        ChallengeRecords records = new ChallengeRecords(now::get);
        records.add(new TxtRecord("lb.test", "a.lb.test", "one"));
        now.set(LIFETIME.toNanos() - 1);
        assertThat(records.current()).containsOnlyKeys("one");
        now.incrementAndGet();
        assertThat(records.current()).isEmpty();
    }
}
