package io.scrimplb.app.platform.store.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.SimulatedFleet;
import io.scrimplb.app.platform.peers.SimulatedFleet.Host;
import io.scrimplb.app.platform.store.ConfigurationRules;
import io.scrimplb.app.platform.store.Document;
import io.scrimplb.app.platform.store.DocumentContent;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Edits;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.testing.Part;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Three load balancers in simulated time edit one document while they are apart. */
@Tag(Part.SLOW)
final class ConcurrentEditsTest {
    private static final DocumentKey BLOG = DocumentKey.parse("static-backends/blog");

    /** An address excludes a port, and a login a password. A timeout needs a port. */
    private static final ConfigurationRules RULES = candidate -> candidate.content(BLOG).stream()
            .map(DocumentContent::read)
            .filter(keys -> (keys.has("port") && keys.has("address"))
                    || (keys.has("password") && keys.has("login"))
                    || (keys.has("timeout") && !keys.has("port")))
            .map(Object::toString)
            .toList();

    private final Map<Host, EmbeddedStore> stores = new HashMap<>();
    private final SimulatedFleet fleet = new SimulatedFleet(1, 3, process -> {
        var store = new EmbeddedStore(process.state, RULES, process.peers, process.roster, name -> process.worker());
        store.open(new FeatureContext());
        process.onExit.add(store::close);
        stores.put(process.host, store);
    });
    private final Host a = fleet.hosts.get(0);
    private final Host b = fleet.hosts.get(1);
    private final Host c = fleet.hosts.get(2);

    @BeforeEach
    void start() {
        fleet.hosts.forEach(Host::start);
        fleet.run(10_000);
    }

    private static String json(String text) {
        return text.replace('\'', '"');
    }

    private Revision put(Host host, String content) {
        var result = stores.get(host)
                .submit(content.equals("-") ? Edits.delete(BLOG, "", "") : Edits.put(BLOG, json(content), "", ""));
        fleet.run(10_000);
        return result.join().revision();
    }

    private void partition(Host... side) {
        fleet.partition(List.of(side));
        fleet.run(10_000);
    }

    private Document assertAgreed(String content) {
        for (Host host : fleet.hosts) {
            assertThat(stores.get(host).history(BLOG)).isEqualTo(stores.get(a).history(BLOG));
        }
        Document document = stores.get(a).current().documents().get(BLOG);
        assertThat(DocumentContent.read(document.content().orElseThrow()))
                .isEqualTo(DocumentContent.read(json(content)));
        return document;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            # base | earlier | later | result
            {'password':['a:1','b:1']} | {'password':'a:1'} | {'password':['a:1','b:1'],'header':'X'} | {'password':'a:1','header':'X'}
            {'password':['a:1','b:1']} | {'password':['a:1','b:1'],'header':'X'} | {'password':'a:1'} | {'password':'a:1','header':'X'}
            {'password':['a:1','b:1']} | {'password':'a:1'} | {'password':['a:1','b:1','c:1']} | {'password':['a:1','c:1']}
            {'password':['a:1','b:1']} | {'password':'a:1'} | {'password':'b:1'} | {'password':[]}
            {'password':'a:1'} | {'password':'a:2'} | {'password':['a:1','c:1']} | {'password':['a:2','c:1']}
            {'allow':['m','n']} | {'allow':'m'} | {'allow':['m','n','o']} | {'allow':['m','o']}
            {'login':{'emails':['a','B']}} | {'login':{'emails':'a'}} | {'login':{'emails':['b']}} | {'login':{'emails':[]}}
            {'weight':1} | {'weight':2,'header':'X'} | {'weight':3} | {'weight':3,'header':'X'}
            {} | {'password':'a:1'} | {'filters':[{'compress':true}]} | {'password':'a:1','filters':[{'compress':true}]}
            {'password':'a:1'} | {'password':'a:1','protected-paths':'/x'} | {'password':'a:1','allow':'n'} | {'password':'a:1','allow':'n'}
            {'filters':{'auth':{'users':{'a':'1','b':'1'}}}} | {'filters':{'auth':{'users':{'a':'1'}}}} | {'filters':[{'auth':{'users':{'a':'1','b':'1'}}},{'compress':true}]} | {'filters':{'auth':{'users':{'a':'1'}}}}
            {'password':['a:1','b:1']} | {'password':'a:1','port':1} | {'password':['a:1','b:1'],'address':'x'} | {'password':'a:1','address':'x'}
            {} | {'password':'a:1'} | {'allow':'n'} | {'password':'a:1','allow':'n'}
            {} | {'password':'a:1'} | {'allow':'n','protected-paths':'/x'} | {'password':'a:1','allow':'n'}
            {'password':'a:1'} | {'password':'a:1','allow':'n'} | {'password':['a:1','c:1']} | {'password':['a:1','c:1'],'allow':'n'}
            {'allow':'m','protected-paths':'/x'} | {'allow':'m','protected-paths':['/x','/y']} | {'allow':['m','n'],'protected-paths':'/x'} | {'allow':['m','n'],'protected-paths':['/x','/y']}
            {'filters':{'deny':'m'}} | {'filters':{'deny':['m','n']}} | {'filters':{'deny':['m','o']}} | {'filters':[{'deny':['m','o']},{'deny':['m','n']}]}
            {} | {'password':'a:1','replace':'password'} | {'allow':'n'} | {'password':'a:1','replace':['password'],'allow':'n'}
            {} | {'password':'a:1','port':1} | {'address':'x'} | {'password':'a:1','address':'x'}
            {'header':'X'} | {'header':'X','password':'a:1'} | - | {'password':'a:1'}
            """)
    void keysAreMergedAndNobodyWhoWasRemovedReturns(String base, String earlier, String later, String result) {
        put(a, base);
        partition(b);
        put(a, earlier);
        put(b, later);

        partition();

        assertAgreed(result);
    }

    @Test
    void theEditThatMissedARemovalIsNeverInForceWhereTheRemovalWasMade() {
        put(a, "{'password':['anna:1','bob:1']}");
        partition(b);
        Revision removal = put(a, "{'password':'anna:1'}");
        put(b, "{'password':['anna:1','bob:1'],'header':'X'}");
        List<String> seen = new ArrayList<>();
        stores.get(a).listen(all -> seen.add(all.content(BLOG).orElseThrow()));

        partition();

        Document merged = assertAgreed("{'password':'anna:1','header':'X'}");
        assertThat(seen).noneMatch(content -> content.contains("bob"));
        assertThat(merged.lost()).isEmpty();
    }

    @Test
    void aRemovalOutlastsMoreEditsThanTheHistoryHolds() {
        put(a, "{'password':['anna:1','bob:1']}");
        partition(b);
        put(a, "{'password':'anna:1'}");
        for (int weight = 1; weight <= 30; weight++) {
            put(b, "{'password':['anna:1','bob:1'],'weight':" + weight + "}");
        }

        partition();

        assertAgreed("{'password':'anna:1','weight':30}");
    }

    @Test
    void aDocumentThatIsCreatedOnBothSidesHasTheKeysOfBoth() {
        partition(b);
        put(a, "{'password':'anna:1'}");
        put(b, "{'header':'X'}");

        partition();

        assertAgreed("{'password':'anna:1','header':'X'}");
    }

    @Test
    void protectionThatLosesToALaterEditDoesNotCountAsWithdrawn() {
        put(a, "{}");
        partition(b);
        Revision earlier = put(a, "{'password':'anna:1'}");
        put(b, "{'login':'sso'}");

        partition();

        Document merged = assertAgreed("{'login':'sso'}");
        assertThat(merged.lost()).containsExactly(earlier);
    }

    @Test
    void anEditDoesNotBringADeletedApplicationBack() {
        put(a, "{'port':1}");
        partition(b);
        put(a, "-");
        put(b, "{'port':1,'timeout':5}");

        partition();

        assertThat(stores.values())
                .allMatch(store -> store.current().content(BLOG).isEmpty());
    }

    @Test
    void threeBranchesEndInOneDocumentWithEveryRemoval() {
        put(a, "{'password':['w:1','x:1','y:1','z:1']}");
        fleet.hosts.forEach(Host::kill);
        List<String> edits = List.of(
                "{'password':['x:1','y:1','z:1'],'a':1}",
                "{'password':['w:1','y:1','z:1'],'b':1}",
                "{'password':['w:1','x:1','z:1'],'c':1}");
        for (Host host : List.of(a, b, c)) {
            host.start();
            fleet.run(10_000);
            put(host, edits.get(fleet.hosts.indexOf(host)));
            host.kill();
        }

        fleet.hosts.forEach(Host::start);
        fleet.run(60_000);

        assertAgreed("{'password':['z:1'],'a':1,'b':1,'c':1}");
    }

    @Test
    void anOutdatedCopyChangesNothing() {
        put(a, "{'password':['anna:1','bob:1']}");
        partition(b);
        for (int weight = 1; weight <= 15; weight++) {
            put(a, "{'password':['carl:1'],'weight':" + weight + "}");
        }
        Revision last = stores.get(a).current().revision(BLOG).orElseThrow();

        partition();

        assertThat(assertAgreed("{'password':['carl:1'],'weight':15}").current())
                .isEqualTo(last);
    }
}
