package io.scrimplb.app.core.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The keys for automatic certificates. */
class AcmeConfigTest {
    @TempDir
    Path directory;

    @Test
    void needsOnlyAnEmailAddressAndTheAgreement() throws Exception {
        TlsConfig tls = tls("\"email\": \"me@example.com\", \"agree-to-terms\": true");

        AcmeConfig acme = tls.acme().orElseThrow();
        assertThat(acme.email()).isEqualTo("me@example.com");
        assertThat(acme.directory()).isEmpty();
        assertThat(acme.challenge()).isEqualTo(AcmeConfig.Challenge.AUTO);
        assertThat(acme.check()).isTrue();
        assertThat(acme.httpPort()).isEqualTo(80);
        assertThat(tls.on()).isTrue();
    }

    @Test
    void readsAllOtherKeys() throws Exception {
        AcmeConfig acme = tls("\"email\": \"me@example.com\", \"agree-to-terms\": true, \"ca\": \"/ca.pem\","
                        + " \"dns-hook\": \"/hook\", \"challenge\": \"dns-01\", \"check\": false, \"http-port\": 5002")
                .acme()
                .orElseThrow();

        assertThat(acme.authorityRoots()).contains(Path.of("/ca.pem"));
        assertThat(acme.dnsHook()).contains(Path.of("/hook"));
        assertThat(acme.challenge()).isEqualTo(AcmeConfig.Challenge.DNS_01);
        assertThat(acme.check()).isFalse();
        assertThat(acme.httpPort()).isEqualTo(5002);
    }

    @Test
    void refusesAMissingAgreementOrEmailAddress() {
        assertThat(problem("\"email\": \"me@example.com\"")).contains("agree-to-terms");
        assertThat(problem("\"email\": \"me@example.com\", \"agree-to-terms\": false"))
                .contains("agree to them");
        assertThat(problem("\"agree-to-terms\": true")).contains("email");
        assertThat(problem("\"email\": \"nobody\", \"agree-to-terms\": true")).contains("not a valid e-mail address");
    }

    @Test
    void theTokenOfADnsProviderComesFromAFileAndIsNeverShown() throws Exception {
        Path token = Files.writeString(directory.resolve("token"), "hush-hush\n");
        LoadedConfig loaded = Loading.text(
                        directory,
                        "lb.json",
                        json(
                                "\"email\": \"me@example.com\", \"agree-to-terms\": true, \"dns\": {\"provider\": \"cloudflare\"}",
                                ""))
                .with("SCRIMP_LOAD_BALANCER_CONFIG_ACME_DNS_TOKEN_FILE", token.toString())
                .load();

        assertThat(loaded.config()
                        .loadBalancer()
                        .tls()
                        .acme()
                        .orElseThrow()
                        .dns()
                        .orElseThrow()
                        .provider())
                .contains(new DnsProvider.Cloudflare(URI.create("https://api.cloudflare.com/client/v4"), "hush-hush"));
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

        assertThat(Loading.text(directory, "backend.json", application).problems())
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
        String needed = "no port may answer plain HTTP";
        assertThat(problem(http, "\"https-redirect-port\": \"off\"")).contains("challenge: is http-01", needed);
        assertThat(tls(http, "\"plain-ports\": [80]").on()).isTrue();
        assertThat(tls(http, "").on()).isTrue();
        // A proxy in front may forward port 80 to this one.
        assertThat(tls(http, "\"https-redirect-port\": 8080").on()).isTrue();
        assertThat(tls(
                                http,
                                "\"https-redirect-port\": \"off\", \"plain-ports\": [80], \"static-backends\": [{\"name\":"
                                        + " \"a\", \"listen-port\": 80, \"addresses\": \"10.0.0.1:80\"}]")
                        .on())
                .isTrue();
        assertThat(tls(http.replace("http-01", "auto"), "\"https-redirect-port\": \"off\"")
                        .on())
                .isTrue();
    }

    private TlsConfig tls(String acme) throws ConfigException {
        return tls(acme, "");
    }

    private TlsConfig tls(String acme, String others) throws ConfigException {
        return Loading.text(directory, "lb.json", json(acme, others))
                .load()
                .config()
                .loadBalancer()
                .tls();
    }

    private String problem(String acme) {
        return problem(acme, "");
    }

    private String problem(String acme, String others) {
        return catchThrowableOfType(
                        ConfigException.class,
                        () -> Loading.text(directory, "lb.json", json(acme, others))
                                .load())
                .problems()
                .toString();
    }

    private static String json(String acme, String others) {
        return "{\"load-balancer-config\": {\"acme\": {" + acme + "}" + (others.isEmpty() ? "" : ", " + others) + "}}";
    }
}
