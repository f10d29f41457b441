package io.scrimplb.app.acme.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.platform.config.ConfigSchema;
import io.scrimplb.app.platform.config.LoadBalancerConfig;
import io.scrimplb.app.platform.config.Loading;
import io.scrimplb.app.platform.config.TlsConfig;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.config.load.Reload;
import io.scrimplb.app.platform.dnsprovider.DnsProvider;
import io.scrimplb.app.platform.dnsprovider.DnsProviderSchema.Provider;
import io.scrimplb.membership.Role;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The keys for automatic certificates. */
class AcmeConfigTest {
    private static final Loading.Factory LOADING = new Loading.Factory(new ConfigSchema(List.of(new AcmeSchema())));

    @TempDir
    Path directory;

    @Test
    void needsOnlyTheAgreement() throws Exception {
        LoadBalancerConfig config = config("\"agree-to-terms\": true");

        assertThat(config.tls().ordersCertificates()).isTrue();
        assertThat(config.tls().ordering().email()).isEmpty();
    }

    @Test
    void takesAnEmailAddressAndDefaultsToLetsEncrypt() throws Exception {
        LoadBalancerConfig config = config("\"email\": \"me@example.com\", \"agree-to-terms\": true");

        AcmeConfig acme = AcmeConfig.of(config);
        assertThat(config.tls().ordering().email()).contains("me@example.com");
        assertThat(acme.directory()).isEmpty();
        assertThat(acme.challenge()).isEqualTo(AcmeConfig.Challenge.AUTO);
        assertThat(acme.check()).isTrue();
        assertThat(acme.httpPort()).isEqualTo(80);
        assertThat(config.tls().on()).isTrue();
    }

    @Test
    void readsAllOtherKeys() throws Exception {
        AcmeConfig acme = AcmeConfig.of(
                config(
                        "\"email\": \"me@example.com\", \"agree-to-terms\": true, \"ca\": \"/ca.pem\","
                                + " \"dns-hook\": \"/hook\", \"challenge\": \"dns-01\", \"check\": false, \"http-port\": 5002"));

        assertThat(acme.authorityRoots().map(roots -> roots.file())).contains(Path.of("/ca.pem"));
        assertThat(acme.dnsHook()).contains(Path.of("/hook"));
        assertThat(acme.challenge()).isEqualTo(AcmeConfig.Challenge.DNS_01);
        assertThat(acme.check()).isFalse();
        assertThat(acme.httpPort()).isEqualTo(5002);
    }

    @Test
    void aResolverNeedsNoPort() throws Exception {
        AcmeConfig acme = AcmeConfig.of(config("""
                "email": "me@example.com", "agree-to-terms": true, "dns": {"provider": "cloudflare", "token": "token",
                "resolvers": ["1.1.1.1", "fd00::1:53", "[fd00::2]", "dns.test", "10.0.0.1:5353", "[::1]:54"]}"""));

        assertThat(acme.dns().orElseThrow().resolvers())
                .map(Object::toString)
                .containsExactly(
                        "1.1.1.1:53", "[fd00::1:53]:53", "[fd00::2]:53", "dns.test:53", "10.0.0.1:5353", "[::1]:54");
    }

    @Test
    void aFileWithoutTheSectionHasTheDefaultsOfItsKeys() throws Exception {
        LoadBalancerConfig without = LOADING.nothing().load().config().loadBalancer();

        assertThat(AcmeConfig.of(without)).isEqualTo(AcmeConfig.of(config("")));
        assertThat(without.tls().on()).isFalse();
    }

    @Test
    void aReloadSaysThatAChangeNeedsARestart() throws Exception {
        LoadedConfig started = LOADING.text(directory, "lb.json", "{}").load();
        Files.writeString(directory.resolve("lb.json"), json("\"check\": false", ""));

        Reload reload = Reload.run(started, Role.LOAD_BALANCER, fresh -> {});

        assertThat(reload.needRestart()).containsExactly("acme");
    }

    @Test
    void theHttpsPortCannotBePlainIfCertificatesAreOrdered() {
        String account = "\"email\": \"me@example.com\", \"agree-to-terms\": true";
        String plain = "\"plain-ports\": [443]";
        String files = ", \"certificates\": [{\"chain\": \"a.pem\", \"key\": \"a.key\"}]";

        assertThat(problem(account, plain)).containsOnlyOnce("443 cannot be a plain port");
        assertThat(problem(account, plain + files)).containsOnlyOnce("443 cannot be a plain port");
    }

    @Test
    void refusesAMissingAgreementOrAnInvalidEmailAddress() {
        assertThat(problem("\"email\": \"me@example.com\"")).contains("agree-to-terms");
        assertThat(problem("\"email\": \"me@example.com\", \"agree-to-terms\": false"))
                .contains("read and accept the CA's terms");
        assertThat(problem("\"email\": \"nobody\", \"agree-to-terms\": true")).contains("not a valid e-mail address");
    }

    @Test
    void theTokenOfADnsProviderComesFromAFileAndIsNeverShown() throws Exception {
        Path token = Files.writeString(directory.resolve("token"), "hush-hush\n");
        LoadedConfig loaded = LOADING.text(
                        directory,
                        "lb.json",
                        json(
                                "\"email\": \"me@example.com\", \"agree-to-terms\": true, \"dns\": {\"provider\": \"cloudflare\"}",
                                ""))
                .with("SCRIMP_ACME_DNS_TOKEN_FILE", token.toString())
                .load();

        assertThat(AcmeConfig.of(loaded.config().loadBalancer())
                        .dns()
                        .orElseThrow()
                        .provider())
                .contains(new DnsProvider.Api(
                        Provider.CLOUDFLARE, URI.create("https://api.cloudflare.com/client/v4"), "hush-hush"));
        assertThat(loaded.values().toString() + loaded.config())
                .contains("acme.dns.token")
                .doesNotContain("hush");
    }

    @Test
    void anApplicationCannotNameADnsProviderOrTrustedProxies() {
        String application = """
            {"backend-config": {"applications": [{"name": "a", "application-port": 80,
              "acme": {"dns": {"provider": "built-in"}}, "trusted-proxies": "private"}]}}
            """;

        assertThat(LOADING.text(directory, "backend.json", application).problems())
                .hasSize(2)
                .allMatch(problem -> problem.contains("unknown key"));
    }

    @Test
    void aDnsProviderNeedsItsKeysAndNoHook() {
        String dns = "\"email\": \"me@example.com\", \"agree-to-terms\": true, \"dns\": {\"provider\": ";

        assertThat(problem(dns + "\"cloudflare\"}")).contains("acme.dns.token: is required");
        assertThat(problem(dns + "\"command\"}")).contains("unknown provider");
        assertThat(problem(dns + "\"built-in\"}, \"dns-hook\": \"/hook\"")).contains("cannot be used together");
    }

    @Test
    void dnsChallengesNeedAProviderOrAHook() {
        assertThat(problem("\"email\": \"me@example.com\", \"agree-to-terms\": true, \"challenge\": \"dns-01\""))
                .contains("dns-hook");
    }

    @Test
    void anHttpChallengeNeedsAPortWithPlainHttp() throws Exception {
        String http = "\"email\": \"me@example.com\", \"agree-to-terms\": true, \"challenge\": \"http-01\"";
        String needed = "no plain HTTP port is available";
        assertThat(problem(http, "\"https-redirect-port\": \"off\"")).contains("challenge: is http-01", needed);
        assertThat(tls(http, "\"plain-ports\": [80]").on()).isTrue();
        assertThat(tls(http, "").on()).isTrue();
        // A proxy in front may forward port 80 to this one.
        assertThat(tls(http, "\"https-redirect-port\": 8080").on()).isTrue();
        assertThat(tls(
                                http,
                                "\"https-redirect-port\": \"off\", \"plain-ports\": [80], \"static-backends\": [{\"name\":"
                                        + " \"a\", \"listen-port\": 80, \"address\": \"10.0.0.1:80\"}]")
                        .on())
                .isTrue();
        assertThat(tls(http.replace("http-01", "auto"), "\"https-redirect-port\": \"off\"")
                        .on())
                .isTrue();
    }

    @Test
    void theDefaultAuthorityCannotBeDeclaredPrivate() throws Exception {
        assertThat(problem("\"private\": true")).contains("is required with 'private'");
    }

    @Test
    void theKeyForAccountBindingIsNeverShown() throws Exception {
        String eab = "\"eab\": {\"key-id\": \"anna\", \"hmac-key\": \"hidden+/\"}";
        AcmeConfig acme = AcmeConfig.of(config(eab + ", \"directory\": \"https://ca.example\""));

        assertThat(acme.externalAccount()).contains(new AcmeConfig.ExternalAccount("anna", "hidden-_"));
        assertThat(acme.toString()).doesNotContain("hidden");
        assertThat(problem(eab)).contains("is required with 'eab'");
        assertThat(problem(eab.replace('+', '!'))).contains("must be Base64").doesNotContain("hidden");
        assertThat(problem("\"eab\": \"anna:hidden\""))
                .contains("expected an object")
                .doesNotContain("hidden");
    }

    private LoadBalancerConfig config(String acme) throws ConfigException {
        return config(acme, "");
    }

    private TlsConfig tls(String acme, String others) throws ConfigException {
        return config(acme, others).tls();
    }

    private LoadBalancerConfig config(String acme, String others) throws ConfigException {
        return LOADING.text(directory, "lb.json", json(acme, others))
                .load()
                .config()
                .loadBalancer();
    }

    private String problem(String acme) {
        return problem(acme, "");
    }

    private String problem(String acme, String others) {
        return catchThrowableOfType(
                        ConfigException.class,
                        () -> LOADING.text(directory, "lb.json", json(acme, others))
                                .load())
                .problems()
                .toString();
    }

    private static String json(String acme, String others) {
        return "{\"load-balancer-config\": {\"acme\": {" + acme + "}" + (others.isEmpty() ? "" : ", " + others) + "}}";
    }
}
