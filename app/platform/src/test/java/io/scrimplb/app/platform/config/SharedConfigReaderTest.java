package io.scrimplb.app.platform.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.EndpointOverride;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.EffectiveValue;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.ApplicationSettings;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.platform.config.settings.SharedConfig.ApplicationOverride;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.MaintenanceSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How a load balancer reads the documents that operators change, and what precedes what. */
final class SharedConfigReaderTest {
    /** @param keysAndTexts {@code kind/name} and JSON with single quotes, in turn */
    static SharedConfigReader.Result read(String... keysAndTexts) {
        Map<String, Map<String, String>> documents = new TreeMap<>();
        for (int i = 0; i < keysAndTexts.length; i += 2) {
            String[] key = keysAndTexts[i].split("/");
            documents
                    .computeIfAbsent(key[0], kind -> new TreeMap<>())
                    .put(key[1], keysAndTexts[i + 1].replace('\'', '"'));
        }
        return SharedConfigReader.read(documents);
    }

    private static SharedConfig valid(String... keysAndTexts) {
        SharedConfigReader.Result read = read(keysAndTexts);
        assertThat(read.problems()).isEmpty();
        return read.config();
    }

    @Test
    void onlyChangedDocumentsAreParsedAgain() {
        String backend = "{'address': ['10.0.0.1:80']}";
        SharedConfigReader.Result first = read(
                "static-backends/a", backend,
                "static-backends/b", backend,
                "static-backends/gone", backend,
                "applications/a", "{'max-in-flight': 1}",
                "applications/b", "{'max-in-flight': 1}");
        SharedConfigReader.Result fresh = read(
                "static-backends/a", backend,
                "static-backends/b", "{'address': ['10.0.0.2:80']}",
                "applications/a", "{'max-in-flight': 1}",
                "applications/b", "{'maintenance': {}}");
        SharedConfigReader reader = new SharedConfigReader(first);
        reader.put("static-backends", "b", Optional.of("{\"address\": [\"10.0.0.2:80\"]}"), 0);
        reader.put("static-backends", "gone", Optional.empty(), 0);
        reader.put("applications", "b", Optional.of("{\"maintenance\": {}}"), 0);
        SharedConfig next = reader.result().config();
        assertThat(next.staticBackends()).isEqualTo(fresh.config().staticBackends());
        assertThat(next.staticBackends().get(0))
                .isSameAs(first.config().staticBackends().get(0));
        assertThat(next.application("a")).isSameAs(first.config().application("a"));
        assertThat(next.application("b").maintenance()).isPresent();

        SharedConfigReader.Result faulty = read("applications/a", "{'max-in-flight': -1}");
        assertThat(new SharedConfigReader(faulty).result().problems()).hasSize(1);
    }

    @Test
    void anApplicationHasSettingsMaintenanceAndEndpoints() {
        ApplicationOverride blog = valid(
                        "applications/blog",
                        "{'balance':'random','maintenance':{'message':'soon','until':'2030-01-31T19:00:00+01:00',"
                                + "'allow':['10.0.0.0/8']},'endpoints':{'10.0.0.7:8081':{'state':'disabled'},"
                                + "'[fd00::3]:80':{'state':'draining','weight':50}}}")
                .application("blog");

        assertThat(blog.maintenance())
                .contains(new MaintenanceSpec(
                        "soon", Optional.of(Instant.parse("2030-01-31T18:00:00Z")), List.of("10.0.0.0/8")));
        assertThat(blog.endpoint("10.0.0.7:8081"))
                .isEqualTo(new EndpointOverride(AdminState.DISABLED, Optional.empty()));
        assertThat(blog.endpoint("[fd00:0:0:0:0:0:0:3]:80"))
                .as("as the status writes it")
                .isEqualTo(new EndpointOverride(AdminState.DRAINING, Optional.of(50)));
    }

    @Test
    void aMemberAndAStaticBackendAreCalledLikeTheirDocuments() {
        SharedConfig config = valid(
                "members/web-1", "{'state':'draining'}", "static-backends/legacy", "{'address':['10.0.0.7:8080']}");

        assertThat(config.member("web-1", "web-1-0badcafe")).isEqualTo(AdminState.DRAINING);
        assertThat(config.member("web-2", "web-2-0badcafe")).isEqualTo(AdminState.ENABLED);
        assertThat(config.staticBackends())
                .singleElement()
                .satisfies(legacy -> assertThat(legacy.name()).isEqualTo("legacy"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            application/blog       | {}                                   | application/blog: unknown kind of document (did you mean "applications"?)
            defaults/all           | {}                                   | defaults/all: unknown document; use defaults/applications
            applications/blog      | {'balanse':'p2c'}                    | applications/blog balanse: unknown key (did you mean "balance"?)
            applications/blog      | {'health':{'interval':'1ms'}}        | applications/blog health.interval: must be
            applications/blog      | {'endpoints':{'web:80':{}}}          | applications/blog endpoints.web:80: must be an IP address and a port
            applications/blog      | {'endpoints':{'10.0.0.7:80':{'state':'off'}}} | applications/blog endpoints.10.0.0.7:80.state: unknown state "off"
            applications/blog      | {'maintenance':{'until':'noon'}}     | applications/blog maintenance.until: must be a timestamp with a time zone
            applications/blog      | {'maintenance':{'until':'+10000-01-01T00:00:00Z'}} | applications/blog maintenance.until: must be a timestamp with a time zone
            members/web            | {'state':'drain'}                    | members/web state: unknown state "drain" (did you mean "draining"?)
            static-backends/legacy | {}                                   | static-backends/legacy address: is required
            static-backends/legacy | {'name':'other','address':['10.0.0.7:80']} | static-backends/legacy name: is "other", but the document is named legacy
            static-backends/legacy | {'address':['10.0.0.7:80'],'protocol':'https','backend-tls':{'ca':'/etc/passwd'}} | static-backends/legacy backend-tls.ca: must be certificates in PEM format
            """)
    void aFaultIsOneClearLine(String key, String text, String line) {
        assertThat(read(key, text).problems())
                .singleElement()
                .extracting(Problem::toString)
                .asString()
                .startsWith(line);
    }

    @Test
    void everyExampleOfTheManualIsValid() throws IOException {
        Matcher example = Pattern.compile("/config/([a-z-]+/[a-z0-9-]+)[ \\\\\\n]+-d '([^']+)'")
                .matcher(Files.readString(Path.of("docs/how-to/shared-configuration.md")));
        int count = 0;
        for (; example.find(); count++) {
            assertThat(read(example.group(1), example.group(2)).problems())
                    .as(example.group())
                    .isEmpty();
        }
        assertThat(count).isGreaterThan(7);
    }

    @Test
    void aPartThatIsNotKnownHereHasNoEffectAndTheRestHas() {
        SharedConfigReader.Result read = read(
                "applications/blog",
                "{'newer':1,'queue-size':'many','max-in-flight':7,'endpoints':{'10.0.0.7:80':{'state':'disabled','newer':1}}}");

        assertThat(read.problems()).hasSize(3);
        assertThat(read.config().application("blog").endpoint("10.0.0.7:80").state())
                .isEqualTo(AdminState.DISABLED);
        ApplicationSettings settings = defaults(read.config())
                .of(TestSettings.application("blog", null))
                .orElseThrow();
        assertThat(settings.queue().maxInFlight()).isEqualTo(7);
        assertThat(settings.queue().maxWaiting()).isEqualTo(100);
    }

    @Test
    void anApplicationIsNotServedWithoutFiltersThatAreNotKnownHere() {
        SharedConfig config =
                read("applications/blog", "{'filters':[{'newer':{}}]}").config();
        SharedConfig all =
                read("defaults/applications", "{'filters':[{'newer':{}}]}").config();

        assertThat(defaults(config).of(TestSettings.application("blog", null))).isEmpty();
        assertThat(defaults(config).of(TestSettings.application("shop", null))).isPresent();
        assertThat(defaults(all).of(TestSettings.application("shop", null))).isEmpty();
    }

    @Test
    void theOperatorPrecedesTheApplicationWhichPrecedesTheDefaults() {
        ApplicationDefaults defaults = defaults(valid(
                "applications/blog", "{'balance':'random','filters':[{'allow':['192.0.2.1']}]}",
                "defaults/applications", "{'balance':'latency','queue-size':5,'max-in-flight':9}"));
        String own = "{\"balance\":\"round-robin\",\"queue-size\":\"6\",\"filters\":[{\"allow\":[\"192.0.2.2\"]}]}";

        ApplicationSettings blog =
                defaults.of(TestSettings.application("blog", own)).orElseThrow();
        ApplicationSettings shop =
                defaults.of(TestSettings.application("shop", own)).orElseThrow();

        assertThat(blog.balance()).isEqualTo(new BalancePolicy.RandomChoice());
        assertThat(blog.filters())
                .containsExactly(new AllowSpec(List.of("192.0.2.2")), new AllowSpec(List.of("192.0.2.1")));
        assertThat(blog.queue().maxWaiting()).isEqualTo(6);
        assertThat(blog.queue().maxInFlight()).isEqualTo(9);
        assertThat(shop.balance()).isEqualTo(BalancePolicy.ROUND_ROBIN);
        assertThat(shop.filters()).containsExactly(new AllowSpec(List.of("192.0.2.2")));
        assertThat(defaults.settings().balance()).isEqualTo(new BalancePolicy.Latency());

        assertThat(defaults.values(TestSettings.application("blog", own), new ValueOrigin.Announced("web-1")).stream()
                        .map(EffectiveValue::toString))
                .contains(
                        "balance.policy = random  # applications/blog",
                        "queue-size = 6  # defined on web-1",
                        "max-in-flight = 9  # defaults/applications",
                        "queue-timeout = 5s  # default");
    }

    private static ApplicationDefaults defaults(SharedConfig shared) {
        return ApplicationDefaults.BUILT_IN.with(shared);
    }
}
