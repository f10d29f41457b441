package io.scrimplb.app.platform.dnsprovider;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.platform.dnsprovider.DnsProviderSchema.Provider;
import io.scrimplb.io.BoundedHttpClient;
import io.scrimplb.testing.LocalHttp;
import io.scrimplb.testing.Patience;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/** With a simulated resolver, two simulated name servers and simulated time. */
class ChallengeDnsTest implements ChallengeDns.Time, TxtStore {
    private static final String NAME = "_acme-challenge.shop.example.com";
    private static final TxtRecord RECORD = new TxtRecord("example.com", NAME, "value");
    private static final String RESOLVER = "192.0.2.53";
    private static final String FIRST = "192.0.2.1";
    private static final String SECOND = "192.0.2.2";
    private static final long NEVER = Long.MAX_VALUE;

    /** Data by "NAME TYPE". */
    private final Map<String, List<String>> records = new HashMap<>(Map.of(
            "example.com SOA", List.of("ns1.example.com. h.example.com. 1 1 1 1 1"),
            "acme.example.net SOA", List.of("ns1.example.com. h.example.com. 1 1 1 1 1"),
            "example.com NS", List.of("ns1.example.com.", "ns2.example.com."),
            "ns1.example.com A", List.of(FIRST),
            "ns2.example.com A", List.of(SECOND)));

    /** The second from which a server has the value. */
    private final Map<String, Long> hasValueFrom = new HashMap<>();

    private Predicate<String> reachable = server -> true;
    /** Whether the resolver answers from its own data, as that of a LAN does for the LAN's domain. */
    private boolean resolverAnswersItself;

    private volatile long seconds;
    private int removals;

    @Override
    public long nanos() {
        return TimeUnit.SECONDS.toNanos(seconds);
    }

    @Override
    public void sleep(Duration time) {
        seconds = seconds + time.toSeconds();
    }

    @Override
    public void add(TxtRecord record) throws IOException {
        throw new IOException("got status 403");
    }

    @Override
    public void remove(TxtRecord record) throws IOException {
        if (removals++ == 0) {
            throw new IOException("got status 502");
        }
    }

    private Message ask(InetSocketAddress address, Message query) throws IOException {
        String server = address.getHostString();
        if (!reachable.test(server)) {
            throw new SocketTimeoutException();
        }
        Record question = query.getQuestion();
        String name = question.getName().toString(true);
        String type = " " + Type.string(question.getType());
        List<String> data = records.getOrDefault(
                name + type, records.getOrDefault(name.replaceFirst("[^.]+", "*") + type, List.of()));
        if (question.getType() == Type.TXT) {
            data = seconds >= hasValueFrom.getOrDefault(server, NEVER) ? List.of("other", "value") : List.of("other");
        }
        Message response = new Message(query.getHeader().getID());
        response.getHeader().setFlag(server.equals(RESOLVER) && !resolverAnswersItself ? Flags.RA : Flags.AA);
        for (String value : data) {
            response.addRecord(
                    Record.fromString(question.getName(), question.getType(), DClass.IN, 60, value, Name.root),
                    Section.ANSWER);
        }
        return response;
    }

    private ChallengeDns dns(boolean builtIn, Optional<String> zone) {
        return new ChallengeDns(() -> this, builtIn, zone, lookups(), this);
    }

    private DnsLookups lookups() {
        return new DnsLookups(() -> List.of(new HostPort(RESOLVER, 53)), this::ask);
    }

    private ChallengeDns dns() {
        return dns(false, Optional.empty());
    }

    private TxtRecord locate() throws IOException {
        return dns().locate(NAME, "value", name -> true);
    }

    @Test
    void findsTheNearestZoneUnlessOneIsConfiguredForTheName() throws IOException {
        assertThat(locate()).isEqualTo(RECORD);
        records.put("shop.example.com SOA", List.of("ns1.example.com. h.example.com. 1 1 1 1 1"));
        assertThat(locate().zone()).isEqualTo("shop.example.com");
        assertThat(dns(false, Optional.of("example.com")).locate(NAME, "value", name -> false))
                .isEqualTo(RECORD);
        assertThat(dns(false, Optional.of("ample.com"))
                        .locate(NAME, "value", name -> false)
                        .zone())
                .isEqualTo("shop.example.com");
        assertThatThrownBy(() -> dns().locate("_acme-challenge.a.test", "value", name -> true))
                .hasMessageStartingWith("no zone in DNS contains _acme-challenge.a.test");
    }

    @Test
    void aTopLevelDomainIsTheZoneOnlyIfItIsConfigured() throws IOException {
        records.put("com SOA", records.remove("example.com SOA"));

        assertThatThrownBy(this::locate).hasMessageContaining("set acme.dns.zone");
        assertThat(zoneOf(dns(false, Optional.of("com")), NAME)).isEqualTo("com");
        assertThat(zoneOf(dns(true, Optional.empty()), NAME))
                .as("our own name servers need no zone")
                .isNotEqualTo("com");
    }

    @ParameterizedTest
    @EnumSource(names = {"CLOUDFLARE", "DIGITALOCEAN", "HETZNER"})
    void theProviderKnowsTheZoneThatTheResolverHidesOrInvents(Provider provider) throws IOException {
        resolverAnswersItself = true;
        for (String claimed : List.of("com", "co.uk", "lan.example.org", "example.net")) {
            records.put(claimed + " SOA", records.get("example.com SOA"));
        }
        records.remove("example.com SOA");

        try (LocalHttp api =
                api("example.com", "example.co.uk", "example.org", "example.net", "sub.example.net", "internal")) {
            ChallengeDns dns = dns(provider, api);

            assertThat(zoneOf(dns, NAME)).isEqualTo("example.com");
            assertThat(zoneOf(dns, "_acme-challenge.example.co.uk")).isEqualTo("example.co.uk");
            assertThat(zoneOf(dns, "_acme-challenge.lan.example.org")).isEqualTo("example.org");
            assertThat(zoneOf(dns, "_acme-challenge.sub.example.net")).isEqualTo("sub.example.net");
            assertThat(zoneOf(dns, "_acme-challenge.nas.internal")).isEqualTo("internal");
            assertThatThrownBy(() -> zoneOf(dns, "_acme-challenge.other.co.uk"))
                    .hasMessageContainingAll("no zone that contains _acme-challenge.other.co.uk", "token");
        }
    }

    @Test
    void thePublicZoneIsPreferredToOneThatWasNeverDelegated() throws IOException {
        try (LocalHttp api = api("example.com", "shop.example.com")) {
            assertThat(zoneOf(dns(Provider.CLOUDFLARE, api), NAME)).isEqualTo("example.com");
        }
    }

    @Test
    void aProviderThatCannotBeAskedIsNamedOnlyIfTheResolverDoesNotKnowTheZoneEither() throws IOException {
        try (LocalHttp api = new LocalHttp(exchange -> LocalHttp.text(exchange, 401, ""))) {
            ChallengeDns dns = dns(Provider.HETZNER, api);
            assertThat(zoneOf(dns, NAME)).isEqualTo("example.com");

            records.put("com SOA", records.remove("example.com SOA"));
            assertThatThrownBy(() -> zoneOf(dns, NAME)).hasMessageContaining("got status 401");
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"CLOUDFLARE", "DIGITALOCEAN", "HETZNER"})
    void waitsForTheProvidersNameServersIfTheResolverHasNoneOrItsOwn(Provider provider) throws Exception {
        resolverAnswersItself = true;
        records.put("ns.provider.test A", List.of(SECOND));
        try (LocalHttp api = api("example.com")) {
            for (List<String> claimed : List.of(List.<String>of(), List.of("ns1.example.com."))) {
                records.put("example.com NS", claimed);
                seconds = 0;
                hasValueFrom.put(SECOND, 20L);

                dns(provider, api).await(RECORD);

                assertThat(seconds).isBetween(20L, 30L);
            }
        }
    }

    @Test
    void anActionOfHetznerMayRunForTwoMinutesButNotForEver() throws IOException {
        try (LocalHttp api = hetznerWhoseActionsEndAt(119)) {
            hetzner(api).add(RECORD);
        }
        try (LocalHttp api = hetznerWhoseActionsEndAt(NEVER)) {
            assertThatThrownBy(() -> hetzner(api).add(RECORD)).hasMessageEndingWith("is still running after 120 s");
        }
    }

    private HetznerStore hetzner(LocalHttp api) {
        return new HetznerStore(
                new JsonApi(URI.create(api.url()), "token", BoundedHttpClient.direct(Patience.NEVER)), this);
    }

    private LocalHttp hetznerWhoseActionsEndAt(long second) throws IOException {
        return new LocalHttp(exchange -> {
            String answer = "{'rrsets': [], 'action': {'id': 7, 'status': '%s'}}"
                    .formatted(seconds < second ? "running" : "success");
            // On a reused connection, each response would wait for a delayed acknowledgement.
            exchange.getResponseHeaders().set("Connection", "close");
            LocalHttp.text(exchange, 200, answer.replace('\'', '"'));
        });
    }

    private static String zoneOf(ChallengeDns dns, String name) throws IOException {
        return dns.locate(name, "value", target -> true).zone();
    }

    private ChallengeDns dns(Provider provider, LocalHttp api) {
        TxtStore store = ProviderStore.open(
                new DnsProvider.Api(provider, URI.create(api.url()), "token"),
                () -> BoundedHttpClient.direct(Patience.NEVER));
        return new ChallengeDns(() -> store, false, Optional.empty(), lookups(), this);
    }

    /** Answers as all three providers do for an account with these zones. */
    private static LocalHttp api(String... zones) throws IOException {
        Map<String, String> answers = new HashMap<>();
        for (String zone : zones) {
            answers.put(
                    "/zones?name=" + zone,
                    "{'result': [{'id': 'z', 'name': '" + zone + "', 'name_servers': ['ns.provider.test']}]}");
            answers.put(
                    "/domains/" + zone + "/records?type=NS&name=" + zone + "&per_page=200",
                    "{'domain_records': [{'id': 1, 'type': 'NS', 'name': '@', 'data': 'ns.provider.test'}]}");
            answers.put(
                    "/zones/" + zone + "/rrsets?name=@&type=NS",
                    "{'rrsets': [{'records': [{'value': 'ns.provider.test.'}]}]}");
        }
        return new LocalHttp(exchange -> {
            String path = exchange.getRequestURI().toString();
            String answer = answers.getOrDefault(path, path.startsWith("/zones?") ? "{'result': []}" : "");
            LocalHttp.text(exchange, answer.isEmpty() ? 404 : 200, answer.replace('\'', '"'));
        });
    }

    @Test
    void followsAliasesOnlyToPermittedNames() throws IOException {
        records.put(NAME + " CNAME", List.of("Step.example.com."));
        records.put("step.example.com CNAME", List.of("shop.acme.example.net."));

        assertThat(locate()).isEqualTo(new TxtRecord("acme.example.net", "shop.acme.example.net", "value"));
        assertThatThrownBy(() -> dns().locate(NAME, "value", name -> name.endsWith(".example.com")))
                .hasMessageContaining("is a CNAME for shop.acme.example.net, which is outside the domains");
    }

    @Test
    void onlyOurOwnServersFollowTheAliasOfAWildcard() throws IOException {
        records.put("*.shop.example.com CNAME", List.of("acme.example.net."));

        assertThat(locate()).isEqualTo(RECORD);
        assertThat(dns(true, Optional.empty())
                        .locate(NAME, "value", name -> true)
                        .name())
                .isEqualTo("acme.example.net");
    }

    @ParameterizedTest
    @CsvSource({
        NAME + "., loops or is too long",
        "a/b?c.example.com., does not point to a host name",
        "com., does not point to a host name"
    })
    void refusesAliasesThatLoopOrAreNoHostNames(String target, String expected) {
        records.put(NAME + " CNAME", List.of(target));

        assertThatThrownBy(this::locate).hasMessageContaining(expected);
    }

    @Test
    void waitsForTheSlowestNameServerEvenIfItIsSilentForAWhile() throws Exception {
        hasValueFrom.putAll(Map.of(RESOLVER, 0L, FIRST, 10L, SECOND, 100L));
        reachable = server -> !server.equals(SECOND) || seconds < 20 || seconds > 50;

        dns().await(RECORD);

        assertThat(seconds).isBetween(100L, 110L);
    }

    @Test
    void namesTheServerThatNeverGetsTheRecord() {
        hasValueFrom.put(FIRST, 0L);

        assertThatThrownBy(() -> dns().await(RECORD))
                .hasMessageContainingAll("ns2.example.com does not have", "after 300 s", "provider");
        assertThatThrownBy(() -> dns(true, Optional.empty()).await(RECORD))
                .hasMessageContainingAll("after 60 s", "delegate");
    }

    @Test
    void asksTheResolverIfAFirewallHidesTheNameServersAndGoesOnIfNobodyKnows() throws Exception {
        reachable = RESOLVER::equals;
        dns().await(RECORD);
        assertThat(seconds).isEqualTo(300);

        hasValueFrom.put(RESOLVER, 340L);
        dns().await(RECORD);
        assertThat(seconds).isBetween(340L, 350L);
    }

    @Test
    void aSilentResolverDoesNotStopAChallengeInTheConfiguredZone() throws Exception {
        reachable = server -> false;
        ChallengeDns dns = dns(false, Optional.of("example.com"));

        assertThat(dns.locate(NAME, "value", name -> false)).isEqualTo(RECORD);
        dns.await(RECORD);
    }

    @Test
    void failuresSayWhatAndWhereAndARemovalIsRepeated() throws Exception {
        assertThatThrownBy(() -> dns().add(RECORD))
                .hasMessage("the DNS provider cannot create " + NAME + " in the zone example.com: got status 403");
        dns().remove(RECORD);
        assertThat(removals).isEqualTo(2);

        reachable = server -> false;
        assertThatThrownBy(this::locate)
                .hasMessageContainingAll("192.0.2.53:53: no answer in time", "acme.dns.resolvers");
    }

    @Test
    void readsTheResolversOfTheSystem(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(
                directory.resolve("resolv.conf"),
                "# nameserver 10.0.0.9\nsearch lan\nnameserver\t10.0.0.1 # a\nnameserver ::1\n");

        assertThat(DnsLookups.resolversIn(file)).containsExactly(new HostPort("10.0.0.1", 53), new HostPort("::1", 53));
        assertThat(DnsLookups.resolversIn(directory.resolve("none"))).containsExactly(new HostPort("127.0.0.1", 53));
    }
}
