package io.scrimplb.app.it.certificates;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.acme.order.Pebble;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.platform.certificates.CertificateChains;
import io.scrimplb.io.Sha256;
import io.scrimplb.testing.Part;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests external account binding, profiles and certificates for IP addresses against Pebble. */
@Tag(Part.PROGRAMS)
class AcmeOptionsIT {
    private static final String HMAC_KEY = "c2VjcmV0-_".repeat(8);
    private static final String NAME = "shop.example.com";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final ObjectNode config = Site.object();
    private final ObjectNode acme = config.withObject("/load-balancer-config/acme");
    private Fabric fabric;
    private Pebble pebble;

    @BeforeEach
    void startAuthority() throws Exception {
        fabric = rig.closing(Fabric.createOrSkip(Fabric.PUBLIC));
        fabric.host("lb", 1);
        fabric.host("outside", 9);
        pebble = rig.closing(Pebble.startOrSkip(
                directory,
                fabric.on("outside"),
                fabric.address(9),
                new Pebble.Validation(80, 443),
                Duration.ofDays(90),
                fabric.address(1),
                """
                "externalAccountBindingRequired": true, "externalAccountMACKeys": {"anna": "%s"},
                "profiles": {"shortlived": {"description": "six days", "validityPeriod": 518400},
                  "monthly": {"description": "thirty days", "validityPeriod": 2592000}},
                """.formatted(HMAC_KEY)));
        Waiting.until("Pebble listens", () -> pebble.log().contains("Listening on"));
        Files.writeString(
                directory.resolve("root.pem"), askPebble(pebble.rootUrl().toString()));
        config.withObject("/load-balancer-config")
                .put("state-dir", directory.resolve("state").toString())
                .put("http3", true);
        acme.put("email", "me@example.com")
                .put("agree-to-terms", true)
                .put("directory", pebble.directoryUrl().toString())
                .put("private", true)
                .put("ca", pebble.roots().toString());
        config.withObject("/load-balancer-config/access-log")
                .put("target", "stdout")
                .put("format", "json");
        acme.putObject("eab").put("key-id", "anna").put("hmac-key", HMAC_KEY);
    }

    @ParameterizedTest
    @ValueSource(strings = {"http-01", "tls-alpn-01"})
    void eachAddressGetsItsOwnCertificateAndKeepsItAfterARestart(String challenge) throws Exception {
        acme.put("challenge", challenge);
        fabric.output("lb", "ip", "address", "add", fabric.address(2) + "/24", "dev", "eth0");
        rig.applications(fabric, "lb", "shop=8081");
        List<String> hosts = List.of(fabric.address(1), fabric.address(2), "[" + Fabric.address6(1) + "]");
        Scrimp balancer = start(String.join(",", hosts));
        for (String host : hosts) {
            assertServed(balancer, host);
            String renew = "http://localhost/api/v1/certificates/" + URLEncoder.encode(host, StandardCharsets.UTF_8)
                    + "/renew";
            assertThat(fabric.output(
                            "lb", "curl", "-s", "--unix-socket", fabric.adminSocket("lb"), "--json", "{}", renew))
                    .contains("was issued recently");
        }
        assertThat(admin("/api/v1/effective-config")).contains("hmac-key").doesNotContain(HMAC_KEY);
        assertThat(admin("/api/v1/status") + balancer.report()).doesNotContain(HMAC_KEY);

        pebble.close();
        balancer.term();
        balancer.awaitExit();
        start(String.join(",", hosts));
        for (String host : hosts) {
            awaitTrusted(host);
        }
    }

    @Test
    void anAddressIsServedBehindNat() throws Exception {
        String translated = "203.0.113.7";
        fabric.output("lb", "ip", "address", "add", "10.0.0.5/32", "dev", "eth0");
        fabric.output("outside", "ip", "route", "add", translated, "via", fabric.address(1));
        fabric.output(
                "lb",
                "nft",
                "add table ip nat; add chain ip nat in { type nat hook prerouting priority -100; };"
                        + " add rule ip nat in ip daddr " + translated + " dnat to 10.0.0.5");
        acme.put("check", false);
        rig.applications(fabric, "lb", "shop=8081");
        Scrimp balancer = start(NAME + "," + translated);

        balancer.awaitLog(NAME + " has a certificate");
        assertServed(balancer, translated);
        balancer.awaitStdout(line -> line.contains("HTTP/3"), "a request by HTTP/3");
    }

    @Test
    void aNameUsesTheConfiguredProfileAndAnAddressIsShortLived() throws Exception {
        acme.put("profile", "monthly").put("check", false);
        start(NAME + "," + fabric.address(1));

        Waiting.until("both certificates", () -> daysLeft("acme") == 30 && daysLeft("acme-short-lived") == 6);
        assertThat(admin("/api/v1/status")).doesNotContain("certificate-expiring");
    }

    @ParameterizedTest
    @CsvSource({
        "'', profile, the CA does not offer the profile 'nonsense'",
        "/eab, hmac-key, check the credentials in acme.eab",
        "/eab, key-id, check the credentials in acme.eab"
    })
    void aWrongSettingIsNamed(String section, String key, String message) throws Exception {
        ((ObjectNode) acme.at(section)).put(key, "nonsense");

        acme.put("check", false);
        start(NAME).awaitLog(message);
    }

    @Test
    void localNamesAndPrivateAddressesAreNotSentToAnUnknownAuthority() throws Exception {
        acme.put("check", false).remove("private");
        Scrimp balancer = start("nas.lan,10.0.0.5," + NAME);

        balancer.awaitLog(NAME + " has a certificate");
        assertThat(pebble.log()).contains(NAME).doesNotContain("nas.lan", "10.0.0.5");
        assertThat(admin("/api/v1/status")).contains("acme-host-is-address");
        balancer.awaitLog("local names use the root certificate");
    }

    @Test
    void missingCredentialsAreExplained() throws Exception {
        acme.remove("eab");

        start(fabric.address(1)).awaitLog("the CA requires external account binding; set acme.eab.key-id");
    }

    @Test
    void anApplicationAtAnAddressCanRequireAClientCertificate() throws Exception {
        String host = "[" + Fabric.address6(1) + "]";
        ObjectNode vault = config.withArray("/load-balancer-config/static-backends")
                .addObject()
                .put("name", "vault")
                .put("address", "127.0.0.1:8081")
                .put("domains", host)
                .put("paths", "/vault");
        vault.putArray("filters")
                .addObject()
                .putObject("auth")
                .put("client-ca", pebble.roots().toString());
        rig.applications(fabric, "lb", "shop=8081");
        start(host).awaitLog(host + " has a certificate");
        awaitTrusted(host);

        assertThat(fabric.output(
                        "outside",
                        "curl",
                        "-sgk",
                        "--noproxy",
                        "*",
                        "--cert",
                        pebble.roots().toString(),
                        "--key",
                        directory.resolve("pebble-key.pem").toString(),
                        "https://" + host + "/vault"))
                .isEqualTo("shop");
    }

    private Scrimp start(String domains) throws Exception {
        Path file = Files.writeString(directory.resolve("lb.json"), config.toString());
        return rig.scrimp("lb", "-c", file.toString(), "--app", "shop=8081," + domains)
                .under(fabric.on("lb"))
                .start();
    }

    private void assertServed(Scrimp balancer, String host) throws Exception {
        balancer.awaitLog(host + " has a certificate");
        awaitTrusted(host);
        // Chromium uses only HTTP/3 here, and accepts only the key of the certificate that was issued for this address.
        byte[] key;
        try (var authorities = Files.newDirectoryStream(directory.resolve("state/acme"))) {
            Path file = authorities.iterator().next().resolve("certificates/" + host + ".pem");
            key = CertificateChains.read(Files.readAllBytes(file))
                    .get(0)
                    .getPublicKey()
                    .getEncoded();
        }
        // Network namespaces require root, and Chromium has no sandbox for root.
        String page = fabric.output(
                "outside",
                Rig.find("chromium", "chromium").toString(),
                "--headless",
                "--no-sandbox",
                "--disable-gpu",
                "--no-proxy-server",
                "--disable-background-networking",
                "--user-data-dir=" + Files.createTempDirectory(directory, "chromium"),
                "--origin-to-force-quic-on=*",
                "--ignore-certificate-errors-spki-list=" + Base64.getEncoder().encodeToString(Sha256.hash(key)),
                "--dump-dom",
                "https://" + host + "/");
        assertThat(page).contains(">shop<");
    }

    private void awaitTrusted(String host) throws Exception {
        Waiting.until(
                "curl trusts " + host,
                () -> fabric.output(
                                "outside",
                                "curl",
                                "-sSg",
                                "--noproxy",
                                "*",
                                "--cacert",
                                directory.resolve("root.pem").toString(),
                                "https://" + host)
                        .equals("shop"));
    }

    private long daysLeft(String label) throws Exception {
        String series = "scrimp_certificate_expiry_seconds{certificate=\"" + label + "\"}";
        return admin("/metrics")
                .lines()
                .filter(line -> line.startsWith(series))
                .mapToLong(line -> Math.round(Double.parseDouble(line.substring(series.length())) / 86_400))
                .sum();
    }

    private String admin(String path) throws Exception {
        return fabric.output(
                "lb",
                "curl",
                "-s",
                "--noproxy",
                "*",
                "--unix-socket",
                fabric.adminSocket("lb"),
                "http://localhost" + path);
    }

    private String askPebble(String url) throws Exception {
        return fabric.output(
                "outside",
                "curl",
                "-s",
                "--noproxy",
                "*",
                "--retry",
                "5",
                "--retry-connrefused",
                "--cacert",
                pebble.roots().toString(),
                url);
    }
}
