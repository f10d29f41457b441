package io.scrimplb.app.acme.upload;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.platform.certificates.CertificateEntry;
import io.scrimplb.app.platform.certificates.CertificateRegistry;
import io.scrimplb.app.platform.certificates.CertificateSource;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.app.platform.config.TlsConfig;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.net.InetAddress;
import java.security.KeyStore;
import java.time.Clock;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.Test;

class UploadWarningsTest {
    private final TestCertificateAuthority authority =
            TestCertificateAuthority.root("root").intermediate("issuer");
    private final CertificateRegistry registry = new CertificateRegistry(Clock.systemUTC());
    private final CertificateSpec wildcard = issue("*.example.com");

    @Test
    void anUploadNamesTheAutomaticCertificatesThatItDisplaces() {
        registry.setRoutedHosts(Set.of("blog.example.com", "new.example.com", "example.org"));
        install(CertificateSource.ACME, issue("blog.example.com"), issue("example.org"));

        assertThat(warnings(true).forUpload(wildcard, List.of()).toString())
                .contains("instead of the automatic certificate for blog.example.com.");
    }

    @Test
    void onlyACertificateOfAnUnknownCaIsCalledUntrusted() throws Exception {
        assertThat(warnings(true).forUpload(wildcard, List.of()).toString()).contains("will not trust");

        var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init((KeyStore) null);
        var known = ((X509TrustManager) factory.getTrustManagers()[0]).getAcceptedIssuers()[0];
        var trusted = new CertificateSpec("known", List.of(known), wildcard.key());
        assertThat(warnings(true).forUpload(trusted, List.of()).toString()).doesNotContain("will not trust");
    }

    @Test
    void aRemovalNamesOnlyTheDomainsThatDependOnTheCertificate() {
        CertificateSpec shop = issue("shop.example.com");
        registry.setRoutedHosts(Set.of("blog.example.com", "shop.example.com"));
        install(CertificateSource.UPLOADED, wildcard, shop);

        assertThat(warnings(false).forRemoval(shop, false)).isEmpty();
        assertThat(warnings(false).forRemoval(wildcard, false).toString()).contains("refuse blog.example.com until");
        assertThat(warnings(true).forRemoval(wildcard, false).toString()).contains("take over for blog.example.com.");
    }

    @Test
    void theFirstUploadNamesTheSitesWhoseOwnPortsStopSpeakingHttp() {
        ApplicationStatus[] sites = {
            site("blog", new Route(Route.Kind.HTTP, 80, "blog.example.com", "/")),
            site("db", Route.wholePort(5432, false)),
            site("ip", new Route(Route.Kind.HTTP, 8082, "*", "/")),
            site("nas", new Route(Route.Kind.HTTP, 8083, "nas.lan", "/")),
            site("plain", new Route(Route.Kind.HTTP, 8081, "*", "/"))
        };

        assertThat(warnings(false, sites).forUpload(wildcard, List.of()).toString())
                .contains("addresses of ip, nas stop", "plain-ports to [8081, 8082, 8083]");
        assertThat(warnings(true, sites).forUpload(wildcard, List.of()).toString())
                .doesNotContain("plain-ports");
    }

    private UploadWarnings warnings(boolean acme, ApplicationStatus... sites) {
        var ordering = new TlsConfig.Ordering(acme, Optional.empty(), Optional.empty());
        var tls = new TlsConfig(
                List.of(),
                false,
                ordering,
                Optional.empty(),
                TlsConfig.Redirect.DEFAULT,
                List.of(8081),
                false,
                true,
                false);
        var listen = new ListenDefaults(InetAddress.getLoopbackAddress(), 80, 443);
        return new UploadWarnings(registry, tls, listen, List.of(sites), Instant.now());
    }

    private static ApplicationStatus site(String name, Route route) {
        return new ApplicationStatus(name, null, List.of(route), List.of(), null);
    }

    private void install(CertificateSource source, CertificateSpec... certificates) {
        registry.replace(
                source, Stream.of(certificates).map(CertificateEntry::of).toList());
    }

    private CertificateSpec issue(String host) {
        var issued = authority.issue(host);
        return new CertificateSpec(host, issued.chain(), issued.pair().getPrivate());
    }
}
