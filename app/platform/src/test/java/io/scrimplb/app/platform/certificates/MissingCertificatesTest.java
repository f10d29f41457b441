package io.scrimplb.app.platform.certificates;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.time.Clock;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MissingCertificatesTest {
    private final CertificateRegistry board = new CertificateRegistry(Clock.systemUTC());

    @Test
    void aHostWithoutACertificateIsAProblemUntilThereIsOne() {
        MissingCertificates gaps = new MissingCertificates(board, () -> false, Clock.systemUTC());
        file("www.example.com", "*.shop.example.com");
        gaps.setHosts(Set.of("www.example.com", "a.shop.example.com", "blog.example.com"));

        assertThat(gaps.problems())
                .singleElement()
                .extracting(Problem::message)
                .asString()
                .startsWith("No certificate covers blog.example.com, so browsers refuse the connection");

        file("*.example.com", "*.shop.example.com");
        assertThat(gaps.problems()).isEmpty();
    }

    @Test
    void withoutFilesOrWithAutomaticCertificatesNothingIsMissing() {
        MissingCertificates manual = new MissingCertificates(board, () -> false, Clock.systemUTC());
        manual.setHosts(Set.of("blog.example.com"));
        assertThat(manual.problems()).isEmpty();

        MissingCertificates automatic = new MissingCertificates(board, () -> true, Clock.systemUTC());
        file("www.example.com");
        automatic.setHosts(Set.of("blog.example.com"));
        assertThat(automatic.problems()).isEmpty();
    }

    private void file(String... hosts) {
        TestCertificateAuthority.Issued issued =
                TestCertificateAuthority.root("root").issue(hosts);
        board.replace(
                CertificateSource.FILE,
                List.of(CertificateEntry.of(new CertificateSpec(
                        hosts[0], issued.chain(), issued.pair().getPrivate()))));
    }
}
