package io.scrimplb.app.platform.dnsprovider;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.platform.dnsprovider.Delegation.Finding;
import io.scrimplb.app.platform.dnsprovider.Delegation.State;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/** With a simulated resolver, the domain's name server, and the server to which it may delegate. */
class DelegationTest implements TxtStore {
    private static final String WILDCARD = "*.example.com";
    private static final String NAME = "_acme-challenge.example.com";
    private static final String RESOLVER = "192.0.2.53";
    private static final String PROVIDER = "192.0.2.1";
    private static final String OWN = "203.0.113.7";

    /** What the resolver knows, by "NAME TYPE". */
    private final Map<String, String> records = new HashMap<>(
            Map.of("example.com NS", "ns.provider.test.", "ns.provider.test A", PROVIDER, "ns.example.com A", OWN));

    private final Set<String> served = new HashSet<>();
    private final Set<String> silent = new HashSet<>();
    private final List<String> askedOfResolver = new ArrayList<>();
    private boolean isDelegated = true;
    private boolean resolverReachesUs = true;

    @Override
    public void add(TxtRecord record) {
        served.add(record.value());
    }

    @Override
    public void remove(TxtRecord record) {
        served.remove(record.value());
    }

    @Test
    void aRecordThatLeadsHereWorksAndTheCheckLeavesNothingBehind() throws Exception {
        assertThat(check().state()).isEqualTo(State.WORKS);
        assertThat(served).isEmpty();
    }

    @Test
    void aMissingRecordIsPrintedAndTheResolverDoesNotLearnThatItIsMissing() throws Exception {
        isDelegated = false;

        Finding finding = check();

        assertThat(finding.state()).isEqualTo(State.MISSING);
        assertThat(finding.message()).contains("'_acme-challenge.example.com. NS ns.example.com.'", "port 53");
        assertThat(askedOfResolver).doesNotContain(NAME);
    }

    @Test
    void aTargetWithoutAnAddressOrWithAnotherOneIsNamed() throws Exception {
        resolverReachesUs = false;
        records.put("ns.example.com A", "198.51.100.9");
        silent.add("198.51.100.9");
        assertThat(check().message()).contains("no load balancer answers at 198.51.100.9");

        records.remove("ns.example.com A");
        assertThat(check().message()).contains("ns.example.com, which has no address");
    }

    @Test
    void whatThisMachineCannotSeeIsNoObjection() throws Exception {
        resolverReachesUs = false;
        assertThat(check().state()).as("the resolver has an old answer").isEqualTo(State.UNKNOWN);

        silent.add(PROVIDER);
        isDelegated = false;
        assertThat(check().state()).as("outgoing queries are blocked").isEqualTo(State.UNKNOWN);
    }

    private Finding check() throws IOException, InterruptedException {
        var lookups = new DnsLookups(() -> List.of(new HostPort(RESOLVER, 53)), this::ask);
        var time = new ChallengeDns.Time() {
            @Override
            public void sleep(Duration time) {}
        };
        return new Delegation(() -> this, lookups, time).check(WILDCARD);
    }

    private Message ask(InetSocketAddress address, Message query) throws IOException {
        String server = address.getHostString();
        if (silent.contains(server)) {
            throw new SocketTimeoutException();
        }
        Name name = query.getQuestion().getName();
        int type = query.getQuestion().getType();
        var response = new Message(query.getHeader().getID());
        if (server.equals(PROVIDER) && isDelegated) {
            response.addRecord(record(name, Type.NS, "ns.example.com."), Section.AUTHORITY);
            return response;
        }
        response.getHeader().setFlag(server.equals(RESOLVER) ? Flags.RA : Flags.AA);
        if (server.equals(RESOLVER)) {
            askedOfResolver.add(name.toString(true));
        }
        String value = records.get(name.toString(true) + " " + Type.string(type));
        if (type == Type.TXT && (server.equals(OWN) || resolverReachesUs)) {
            value = served.iterator().next();
        }
        if (value != null) {
            response.addRecord(record(name, type, value), Section.ANSWER);
        }
        return response;
    }

    private static Record record(Name name, int type, String value) throws IOException {
        return Record.fromString(name, type, DClass.IN, 60, value, Name.root);
    }
}
