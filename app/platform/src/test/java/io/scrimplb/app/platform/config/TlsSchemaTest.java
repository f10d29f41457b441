package io.scrimplb.app.platform.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.ApplicationOptions;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.app.platform.config.application.AnnouncementCodec;
import io.scrimplb.app.platform.config.load.CertificateFiles;
import io.scrimplb.membership.Claims;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TlsSchemaTest {
    private static final TestCertificateAuthority AUTHORITY = TestCertificateAuthority.root("root");

    @TempDir
    Path directory;

    private Loading balancer(String keys) {
        return Loading.text(directory, "lb.json", "{\"load-balancer-config\": {" + keys + "}}");
    }

    private Loading application(String keys) {
        return Loading.text(
                directory,
                "backend.json",
                "{\"backend-config\": {\"applications\": [{\"name\": \"a\", \"application-port\": 1, " + keys + "}]}}");
    }

    private ApplicationOptions options(String keys) throws ConfigException {
        return application(keys).load().config().backend().applications().get(0).options();
    }

    @Test
    void readsTheOptionsForConnectionsToAnApplication() throws Exception {
        Path ca = Files.writeString(
                directory.resolve("ca.pem"),
                "our own authority\n" + TestCertificateAuthority.pem(AUTHORITY.certificate()));

        ApplicationOptions options = options("\"protocol\": \"https\", \"backend-tls\": {\"ca\": \"" + ca
                + "\", \"server-name\": \"Inner.Example.com\"}, \"proxy-protocol\": \"v2\","
                + " \"hsts\": {\"max-age\": \"365d\", \"include-subdomains\": true}");

        assertThat(options)
                .isEqualTo(new ApplicationOptions(
                        new ApplicationOptions.BackendTls(
                                TestCertificateAuthority.pem(AUTHORITY.certificate()), "inner.example.com", false),
                        ApplicationOptions.ProxyProtocol.V2,
                        new ApplicationOptions.Hsts(365L * 24 * 3600, true),
                        SettingsLayer.NONE,
                        List.of(),
                        null,
                        ""));
        assertThat(application("\"protocol\": \"https\", \"backend-tls\": {\"ca\": \"" + ca + "\"}")
                        .load()
                        .config()
                        .backend()
                        .applications())
                .allMatch(application -> AnnouncementCodec.decode(
                                AnnouncementCodec.encode(new Announcement(1, null, List.of(application))),
                                Claims.UNLIMITED)
                        .applications()
                        .equals(List.of(application)));
        assertThat(options("\"protocol\": \"h2c\"")).isEqualTo(ApplicationOptions.NONE);
    }

    @Test
    void reportsAnInvalidAuthorityFile() throws Exception {
        String key = "\"protocol\": \"https\", \"backend-tls\": {\"ca\": \"" + directory + "/ca.pem\"}";
        assertThat(application(key).problems()).singleElement().asString().contains("ca.pem", "no such file");
        Files.writeString(directory.resolve("ca.pem"), "hello");
        assertThat(application(key).problems()).singleElement().asString().contains("not a PEM file");
        Files.writeString(
                directory.resolve("ca.pem"),
                TestCertificateAuthority.pem(IntStream.range(0, 60)
                        .mapToObj(i -> TestCertificateAuthority.root("root" + i).certificate())
                        .toArray(X509Certificate[]::new)));
        assertThat(application(key).problems()).singleElement().asString().contains("more than 16 KiB");
    }

    @Test
    void reportsOptionsThatDoNotFitTheProtocol() {
        assertThat(application("\"protocol\": \"tls\"").problems())
                .singleElement()
                .asString()
                .contains("domains: is required", "protocol tls");
        assertThat(application("\"protocol\": \"http\", \"backend-tls\": {}").problems())
                .singleElement()
                .asString()
                .contains("backend-tls: works only with protocol https");
        assertThat(application("\"protocol\": \"tcp\", \"listen-port\": 8500, \"hsts\": {\"max-age\": \"1d\"}")
                        .problems())
                .singleElement()
                .asString()
                .contains("hsts: works only with HTTP");
        assertThat(application("\"protocol\": \"https\", \"backend-tls\": {\"server-name\": \"*.a.test\"}")
                        .problems())
                .singleElement()
                .asString()
                .contains("must be a single name");
    }

    @Test
    void theRedirectPortMayBeAPlainPortButNot443() throws Exception {
        assertThat(balancer("\"https-redirect-port\": 8080, \"plain-ports\": [8080]")
                        .load()
                        .config())
                .isNotNull();
        assertThat(balancer("\"https-redirect-port\": 443").problems())
                .singleElement()
                .asString()
                .contains("443 is the HTTPS port");
        assertThat(balancer("\"https-redirect-port\": \"off\"")
                        .load()
                        .config()
                        .loadBalancer()
                        .tls()
                        .redirect())
                .isEqualTo(TlsConfig.Redirect.OFF);
        assertThat(balancer("\"https-redirect-port\": 8081").load().warnings())
                .singleElement()
                .asString()
                .contains("HTTPS is not used without certificates");
    }

    @Test
    void theRedirectMustNotLeadToAPlainPort() throws Exception {
        String certificate = "\"tls-chain-location\": \"a.pem\", \"tls-key-location\": \"a.key\"";
        assertThat(balancer(certificate + ", \"plain-ports\": [443]").problems())
                .singleElement()
                .asString()
                .contains("plain-ports: 443 cannot be a plain port", "https-redirect-port to 'off'");
        assertThat(balancer(certificate + ", \"plain-ports\": [443], \"https-redirect-port\": 8080")
                        .problems())
                .hasSize(1);
        assertThat(balancer(certificate + ", \"plain-ports\": [443], \"https-redirect-port\": \"off\"")
                        .load()
                        .config()
                        .loadBalancer()
                        .tls()
                        .plainPorts())
                .containsExactly(443);
        assertThat(balancer("\"plain-ports\": [443]").load().config()).isNotNull();
    }

    @Test
    void reportsInvalidCertificatesWhereTheyAreConfigured() throws Exception {
        Path chain = directory.resolve("chain.pem");
        Path key = directory.resolve("key.pem");
        TestCertificateAuthority.Issued issued = AUTHORITY.issue("a.test");
        issued.write(chain, key);
        Loading loading = balancer("\"tls-chain-location\": \"" + chain + "\", \"tls-key-location\": \"" + key + "\"");
        assertThat(CertificateFiles.check(loading.load(), Instant.now()).problems())
                .isEmpty();

        Files.writeString(key, AUTHORITY.issue("a.test").keyPem());
        assertThat(CertificateFiles.check(loading.load(), Instant.now()).problems())
                .singleElement()
                .asString()
                .contains(
                        "lb.json:1:",
                        "tls-chain-location",
                        "contains no certificate that matches the key in",
                        "key.pem");

        Files.writeString(key, "-----BEGIN ENCRYPTED PRIVATE KEY-----\nMAA=\n-----END ENCRYPTED PRIVATE KEY-----\n");
        assertThat(CertificateFiles.check(loading.load(), Instant.now()).problems())
                .singleElement()
                .asString()
                .contains("tls-key-location", "encrypted");

        AUTHORITY.issueFor(Duration.ofDays(-1), "a.test").write(chain, key);
        CertificateFiles.Check expired = CertificateFiles.check(loading.load(), Instant.now());
        assertThat(expired.problems()).isEmpty();
        assertThat(expired.warnings()).singleElement().asString().contains("chain.pem: The certificate expired at");
    }
}
