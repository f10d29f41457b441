package io.scrimplb.app.fleet.dns;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import io.scrimplb.app.fleet.config.DnsConfig;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.platform.dnsprovider.CommandStore;
import io.scrimplb.app.platform.dnsprovider.DnsProvider;
import io.scrimplb.app.platform.dnsprovider.DnsProviderSchema.Provider;
import io.scrimplb.app.platform.dnsprovider.ProviderStore;
import io.scrimplb.app.platform.dnsprovider.TxtRecord;
import io.scrimplb.app.platform.dnsprovider.TxtStore;
import io.scrimplb.io.BoundedHttpClient;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.testing.LocalHttp;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The answers of the providers are written by hand, after the descriptions that their stores name. */
class RecordUpdaterTest {
    private static final String TOKEN = "very-secret";
    private static final Duration TTL = Duration.ofSeconds(10);
    private static final long SECOND = 1_000_000_000;
    private static final String DONE = "{'action': {'id': 7, 'status': 'success'}}";

    /** Requests other than GET, with their bodies. */
    private final List<String> changes = new CopyOnWriteArrayList<>();

    private static Set<InetAddress> addresses(String... texts) {
        return Stream.of(texts).map(text -> IpLiteral.parse(text).orElseThrow()).collect(Collectors.toSet());
    }

    private static DnsConfig.Update update(DnsProvider target) {
        return new DnsConfig.Update("lb.example.com", "example.com", target);
    }

    /** @param reads the answers to GET. Single quotes stand for double ones */
    private RecordUpdater keepAt(
            Function<URI, DnsProvider> target, Map<String, String> reads, String written, String... wanted)
            throws IOException {
        try (LocalHttp api = new LocalHttp(exchange -> answer(exchange, reads, written))) {
            DnsProvider provider = target.apply(URI.create(api.url()));
            RecordUpdater updater = new RecordUpdater(update(provider), TTL, open(provider));
            updater.reconcile(addresses(wanted), 0);
            return updater;
        }
    }

    private static ProviderStore open(DnsProvider target) {
        return ProviderStore.open(target, () -> BoundedHttpClient.direct(NEVER));
    }

    private void answer(HttpExchange exchange, Map<String, String> reads, String written) throws IOException {
        String authorization = exchange.getRequestHeaders().getFirst("Authorization");
        String path = exchange.getRequestURI().toString();
        if (!("Bearer " + TOKEN).equals(authorization)) {
            LocalHttp.text(exchange, 401, "{\"id\": \"unauthorized\", \"message\": \"bad " + authorization + "\"}");
        } else if (exchange.getRequestMethod().equals("GET")) {
            LocalHttp.text(exchange, 200, reads.getOrDefault(path, "<html>").replace('\'', '"'));
        } else {
            String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
            changes.add((exchange.getRequestMethod() + " " + path + " " + body.replace('"', '\'')).strip());
            LocalHttp.text(exchange, written.isEmpty() ? 204 : 201, written.replace('\'', '"'));
        }
    }

    @Test
    void digitalOceanGetsNewRecordsBeforeOldOnesAndDuplicatesGo() throws IOException {
        String records = "/domains/example.com/records";
        Map<String, String> reads = Map.of(
                records + "?type=A&name=lb.example.com&per_page=200",
                """
                    {'domain_records': [
                      {'id': 1, 'type': 'A', 'name': 'lb', 'data': '192.0.2.1', 'ttl': 1800},
                      {'id': 2, 'type': 'A', 'name': 'lb', 'data': '192.0.2.9', 'ttl': 30},
                      {'id': 3, 'type': 'A', 'name': 'lb', 'data': '192.0.2.1', 'ttl': 30},
                      {'id': 4, 'type': 'A', 'name': 'www', 'data': '192.0.2.8', 'ttl': 30}]}
                    """,
                records + "?type=AAAA&name=lb.example.com&per_page=200",
                """
                    {'domain_records': [{'id': 5, 'type': 'AAAA', 'name': 'lb', 'data': '2001:db8::1', 'ttl': 30}]}
                    """);

        RecordUpdater updater = keepAt(
                url -> new DnsProvider.Api(Provider.DIGITALOCEAN, url, TOKEN),
                reads,
                "",
                "192.0.2.1",
                "192.0.2.2",
                "2001:db8::1");

        assertThat(updater.problem()).isEmpty();
        assertThat(changes)
                .containsExactly(
                        "PUT " + records + "/1 {'type':'A','name':'lb','data':'192.0.2.1','ttl':30}",
                        "POST " + records + " {'type':'A','name':'lb','data':'192.0.2.2','ttl':30}",
                        "DELETE " + records + "/2",
                        "DELETE " + records + "/3");
    }

    private static Map<String, String> atCloudflare(String name, String records) {
        return Map.of(
                "/zones?name=example.com",
                "{'result': [{'id': 'z1', 'name': 'example.com'}]}",
                "/zones/z1/dns_records?name=" + name + "&per_page=200",
                "{'result': [" + records.replace("NAME", name) + "]}");
    }

    @Test
    void cloudflareGetsNewRecordsBeforeOldOnesGo() throws IOException {
        Map<String, String> reads = atCloudflare("lb.example.com", """
                {'id': 'a', 'type': 'A', 'name': 'NAME', 'content': '192.0.2.1', 'ttl': 1, 'proxied': false},
                {'id': 'b', 'type': 'A', 'name': 'NAME', 'content': '192.0.2.9', 'ttl': 60, 'proxied': false},
                {'id': 'c', 'type': 'TXT', 'name': 'NAME', 'content': 'kept', 'ttl': 60}
                """);
        assertThat(keepAt(
                                url -> new DnsProvider.Api(Provider.CLOUDFLARE, url, TOKEN),
                                reads,
                                "{}",
                                "192.0.2.1",
                                "192.0.2.2")
                        .problem())
                .isEmpty();

        assertThat(changes)
                .containsExactly(
                        "PATCH /zones/z1/dns_records/a {'type':'A','name':'lb.example.com','content':'192.0.2.1','ttl':60,'proxied':false}",
                        "POST /zones/z1/dns_records {'type':'A','name':'lb.example.com','content':'192.0.2.2','ttl':60,'proxied':false}",
                        "DELETE /zones/z1/dns_records/b");
    }

    @Test
    void aNameBehindCloudflaresProxyStaysThere() throws IOException {
        Map<String, String> reads = atCloudflare(
                "lb.example.com",
                "{'id': 'a', 'type': 'A', 'name': 'NAME', 'content': '192.0.2.1', 'ttl': 1, 'proxied': true}");
        keepAt(url -> new DnsProvider.Api(Provider.CLOUDFLARE, url, TOKEN), reads, "{}", "192.0.2.1", "2001:db8::1");

        assertThat(changes).singleElement().asString().contains("'type':'AAAA'").endsWith("'ttl':1,'proxied':true}");
    }

    /** Adds and removes the value "new", which is absent, and then the value "old", which is there beside another one. */
    private void changeTxt(Function<URI, DnsProvider> target, Map<String, String> reads) throws IOException {
        try (LocalHttp api = new LocalHttp(exchange -> answer(exchange, reads, DONE))) {
            TxtStore store = open(target.apply(URI.create(api.url())));
            for (String value : List.of("new", "old")) {
                TxtRecord record = new TxtRecord("example.com", "_acme-challenge.example.com", value);
                store.add(record);
                store.remove(record);
            }
        }
    }

    @Test
    void cloudflareKeepsOtherTxtValues() throws IOException {
        changeTxt(
                url -> new DnsProvider.Api(Provider.CLOUDFLARE, url, TOKEN),
                atCloudflare("_acme-challenge.example.com", """
                {'id': 'a', 'type': 'TXT', 'name': 'NAME', 'content': 'kept'},
                {'id': 'b', 'type': 'TXT', 'name': 'NAME', 'content': '\\'old\\''}
                """));

        assertThat(changes)
                .containsExactly(
                        "POST /zones/z1/dns_records {'type':'TXT','name':'_acme-challenge.example.com','content':'\\'new\\'','ttl':60,'proxied':false}",
                        "DELETE /zones/z1/dns_records/b");
    }

    @Test
    void aZoneThatCloudflareDoesNotShowIsNamedWithTheCure() {
        assertThatThrownBy(() -> changeTxt(
                        url -> new DnsProvider.Api(Provider.CLOUDFLARE, url, TOKEN),
                        Map.of("/zones?name=example.com", "{'result': []}")))
                .hasMessageContainingAll("no access to the zone example.com", "DNS Edit");
    }

    @Test
    void digitalOceanKeepsOtherTxtValues() throws IOException {
        changeTxt(
                url -> new DnsProvider.Api(Provider.DIGITALOCEAN, url, TOKEN),
                Map.of("/domains/example.com/records?type=TXT&name=_acme-challenge.example.com&per_page=200", """
                {'domain_records': [{'id': 1, 'type': 'TXT', 'name': '_acme-challenge', 'data': 'kept'},
                                    {'id': 2, 'type': 'TXT', 'name': '_acme-challenge', 'data': 'old'}]}
                """));

        assertThat(changes)
                .containsExactly(
                        "POST /domains/example.com/records {'type':'TXT','name':'_acme-challenge','data':'new','ttl':30}",
                        "DELETE /domains/example.com/records/2");
    }

    @Test
    void hetznerKeepsOtherTxtValuesAndTheirTtl() throws IOException {
        String list = "/zones/example.com/rrsets?name=_acme-challenge&type=TXT";
        Function<URI, DnsProvider> hetzner = url -> new DnsProvider.Api(Provider.HETZNER, url, TOKEN);
        changeTxt(
                hetzner, Map.of(list, "{'rrsets': [{'records': [{'value': '\\'kept\\''}, {'value': '\\'old\\''}]}]}"));
        changeTxt(hetzner, Map.of(list, "{'rrsets': []}"));

        String actions = "POST /zones/example.com/rrsets/_acme-challenge/TXT/actions/";
        assertThat(changes)
                .containsExactly(
                        actions + "add_records {'records':[{'value':'\\'new\\''}]}",
                        actions + "remove_records {'records':[{'value':'\\'old\\''}]}",
                        actions + "add_records {'records':[{'value':'\\'new\\''}],'ttl':60}",
                        actions + "add_records {'records':[{'value':'\\'old\\''}],'ttl':60}");
    }

    private RecordUpdater keepAtHetzner(String written, String action, String... wanted) throws IOException {
        Map<String, String> reads = Map.of(
                "/zones/example.com/rrsets?name=lb&type=A",
                "{'rrsets': [{'id': 'lb/A', 'ttl': null, 'records': [{'value': '192.0.2.9', 'comment': ''}]}]}",
                "/zones/example.com/rrsets?name=lb&type=AAAA",
                "{'rrsets': []}",
                "/actions/7",
                action);
        return keepAt(url -> new DnsProvider.Api(Provider.HETZNER, url, TOKEN), reads, written, wanted);
    }

    @Test
    void hetznerGetsSetsChangedCreatedAndDeleted() throws IOException {
        assertThat(keepAtHetzner(DONE, DONE, "192.0.2.1").problem()).isEmpty();
        assertThat(keepAtHetzner(DONE, DONE, "2001:db8::1").problem()).isEmpty();

        assertThat(changes)
                .containsExactly(
                        "POST /zones/example.com/rrsets/lb/A/actions/set_records {'records':[{'value':'192.0.2.1'}]}",
                        "POST /zones/example.com/rrsets/lb/A/actions/change_ttl {'ttl':60}",
                        "POST /zones/example.com/rrsets {'records':[{'value':'2001:db8:0:0:0:0:0:1'}],'name':'lb',"
                                + "'type':'AAAA','ttl':60}",
                        "DELETE /zones/example.com/rrsets/lb/A");
    }

    @Test
    void anActionOfHetznerThatFailsLaterIsAProblem() throws IOException {
        RecordUpdater updater = keepAtHetzner(
                "{'action': {'id': 7, 'status': 'running'}}",
                "{'action': {'id': 7, 'status': 'error', 'error': {'code': 'locked', 'message': 'zone is locked'}}}",
                "192.0.2.1");

        assertThat(updater.problem().orElseThrow().argument("error")).endsWith("did not succeed: zone is locked");
    }

    @Test
    void errorsAreProblemsThatNeverShowTheToken() throws IOException {
        RecordUpdater refused = keepAt(
                url -> new DnsProvider.Api(Provider.DIGITALOCEAN, url, "wrong-token"), Map.of(), "", "192.0.2.1");
        RecordUpdater astray =
                keepAt(url -> new DnsProvider.Api(Provider.DIGITALOCEAN, url, TOKEN), Map.of(), "", "192.0.2.1");

        assertThat(refused.problem().orElseThrow().argument("error")).endsWith("got status 401: bad Bearer ***");
        assertThat(astray.problem().orElseThrow().message()).contains("check the 'url' setting");
        assertThat(changes).isEmpty();
        URI url = URI.create("https://a.test");
        assertThat(List.of(
                                new DnsProvider.Api(Provider.DIGITALOCEAN, url, TOKEN),
                                new DnsProvider.Api(Provider.HETZNER, url, TOKEN),
                                new DnsProvider.Api(Provider.CLOUDFLARE, url, TOKEN),
                                new DnsProvider.Rfc2136(new HostPort("a.test", 53), "key", "hmac-sha256", TOKEN))
                        .toString())
                .doesNotContain(TOKEN);
    }

    @Test
    void aCommandGetsNameTypeTtlAndAddresses(@TempDir Path directory) throws IOException {
        Path calls = directory.resolve("calls");
        Path program = Files.writeString(
                directory.resolve("set"),
                "#!/bin/sh\necho \"$@\" >> " + calls + "\n[ $2 = A ] || { echo no; exit 3; }\n");
        assertThat(program.toFile().setExecutable(true)).isTrue();
        RecordUpdater updater =
                new RecordUpdater(update(new DnsProvider.Command(program)), TTL, new CommandStore(program, NEVER));

        updater.reconcile(addresses("192.0.2.2", "192.0.2.1"), 0);

        assertThat(Files.readAllLines(calls))
                .containsExactly("lb.example.com A 10 192.0.2.1 192.0.2.2", "lb.example.com AAAA 10");
        assertThat(updater.problem().orElseThrow().argument("error")).endsWith("exited with status 3: no");
    }

    @Test
    void writesAfterChangesAfterGrowingPausesAndOnceAMinuteButNeverNothing() {
        List<Long> seconds = new ArrayList<>();
        long[] now = {0};
        RecordUpdater updater = new RecordUpdater(update(new DnsProvider.Command(Path.of("unused"))), TTL, set -> {
            if (set.type().equals("A")) {
                seconds.add(now[0]);
            }
            if (now[0] >= 70 && now[0] < 80) {
                throw new IOException("down");
            }
        });

        for (; now[0] < 300; now[0]++) {
            String address = now[0] < 70 ? "192.0.2.1" : "192.0.2.2";
            updater.reconcile(now[0] < 100 ? addresses(address) : Set.of(), now[0] * SECOND);
        }

        assertThat(seconds).containsExactly(0L, 60L, 70L, 72L, 76L, 84L);
    }
}
