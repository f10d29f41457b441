package io.scrimplb.app.platform.config.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.platform.config.Loading;
import io.scrimplb.app.platform.config.TestSettings;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.balance.EndpointTokens;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.CookieSpec;
import io.scrimplb.proxy.spec.HashKey;
import io.scrimplb.proxy.spec.RequestCost;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How users write balancing policies, and what becomes of them. */
final class BalanceSchemaTest {
    @TempDir
    private Path directory;

    private Application application(String keys) throws Exception {
        return Loading.text(
                        directory,
                        "scrimp.json",
                        "{\"backend-config\": {\"applications\": [{\"name\": \"shop\", \"application-port\": 80, "
                                + keys + "}]}}")
                .load()
                .config()
                .backend()
                .applications()
                .get(0);
    }

    @Test
    void everyPolicyCanBeWrittenByItsName() throws Exception {
        for (BalancePolicy policy : BalancePolicy.ALL) {
            assertThat(Loading.settings(application("\"balance\": \"" + policy.name() + "\""))
                            .balance())
                    .isEqualTo(policy);
        }
    }

    @Test
    void aPolicyWithParametersIsAnObject() throws Exception {
        assertThat(Loading.settings(application("\"balance\": {\"policy\": \"hash\", \"key\": \"cookie:session\"}"))
                        .balance())
                .isEqualTo(new BalancePolicy.Hash(new HashKey(HashKey.Source.COOKIE, "session")));
        assertThat(Loading.settings(application("\"balance\": {\"policy\": \"drf\", \"costs\":"
                                + " [{\"path\": \"/render\", \"cpu\": 2, \"memory\": \"64m\"}, {\"cpu\": 0.5}]}"))
                        .balance())
                .isEqualTo(new BalancePolicy.DominantResource(List.of(
                        new RequestCost(Optional.of("/render"), Optional.empty(), 2, 64L << 20),
                        new RequestCost(Optional.empty(), Optional.empty(), 0.5, 8L << 20))));
    }

    @Test
    void parametersOfAnotherPolicyAreReported() throws Exception {
        assertThat(Loading.text(
                                directory,
                                "scrimp.json",
                                "{\"load-balancer-config\": {\"balance\": {\"policy\": \"p2c\", \"key\": \"path\"}}}")
                        .as(Role.LOAD_BALANCER)
                        .load()
                        .warnings())
                .contains("balance.key has no effect, because the selected policy does not use this key");
    }

    @Test
    void theAnnouncementCarriesThePolicy() throws Exception {
        Application announced = application("\"balance\": \"round-robin\", \"sticky\": true");

        assertThat(ApplicationDefaults.BUILT_IN.of(announced).orElseThrow().balance())
                .isEqualTo(new BalancePolicy.Sticky(BalancePolicy.ROUND_ROBIN));
    }

    @Test
    void anApplicationSetsItsCookieTheHostOfItsChecksAndRetries() {
        ApplicationSettings settings = ApplicationDefaults.BUILT_IN
                .of(TestSettings.application("app", """
                        {"sticky": true, "health": {"host": "inner.test"}, "retry-timeout": "2s",
                         "sticky-cookie": {"name": "lb", "path": "/shop", "domain": "a.test", "max-age": "1h",
                                           "same-site": "none", "http-only": false}}"""))
                .orElseThrow();

        CookieSpec cookie = ((BalancePolicy.Sticky) settings.balance()).cookie();
        assertThat(EndpointTokens.OPEN.cookieOf("shop", cookie) + cookie.attributes())
                .isEqualTo("lb; Path=/shop; Domain=a.test; Max-Age=3600; SameSite=None");
        assertThat(cookie.isSecure(false)).isTrue();
        assertThat(settings.endpointPolicy().check().orElseThrow().host()).contains("inner.test");
        assertThat(settings.endpointPolicy().retryTimeout()).contains(Duration.ofSeconds(2));
    }

    @Test
    void cookiesThatBrowsersDiscardAreRefused() {
        for (String cookie : List.of(
                "'same-site':'none','secure':false",
                "'name':'__Secure-a','secure':false",
                "'name':'__Host-a','domain':'a.test'",
                "'name':'__Host-a','path':'/a'")) {
            List<String> refusals = TestSettings.refusals(("{'sticky-cookie':{" + cookie + "}}").replace('\'', '"'));
            assertThat(refusals.toString()).as(cookie).contains("browsers discard");
        }
    }

    @Test
    void aChecksHostMayHaveAPortAndRetriesMayBeOff() {
        ApplicationSettings settings = ApplicationDefaults.BUILT_IN
                .of(TestSettings.application(
                        "app", "{\"health\": {\"host\": \"localhost:8000\"}, \"retry-timeout\": \"off\"}"))
                .orElseThrow();

        assertThat(settings.endpointPolicy().check().orElseThrow().host()).contains("localhost:8000");
        assertThat(settings.endpointPolicy().retryTimeout()).isEmpty();
    }

    @Test
    void theLoadBalancersPolicyComesFromTheEnvironmentToo() throws Exception {
        assertThat(Loading.nothing()
                        .as(Role.LOAD_BALANCER)
                        .with("SCRIMP_BALANCE", "least-connections")
                        .load()
                        .config()
                        .loadBalancer()
                        .defaults()
                        .settings()
                        .balance())
                .isEqualTo(new BalancePolicy.LeastConnections());
        assertThat(Loading.nothing()
                        .as(Role.LOAD_BALANCER)
                        .with("SCRIMP_BALANCE_POLICY", "hash")
                        .with("SCRIMP_BALANCE_KEY", "header:X-User")
                        .load()
                        .config()
                        .loadBalancer()
                        .defaults()
                        .settings()
                        .balance())
                .isEqualTo(new BalancePolicy.Hash(new HashKey(HashKey.Source.HEADER, "X-User")));
    }
}
