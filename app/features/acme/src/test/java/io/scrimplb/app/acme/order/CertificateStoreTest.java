package io.scrimplb.app.acme.order;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.state.StateDirectory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which certificates are kept, in memory and on disk. */
class CertificateStoreTest {
    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

    @TempDir
    Path directory;

    private final SampleAuthority authority = new SampleAuthority();

    @Test
    void certificatesAndKeysSurviveARestart() {
        CertificateStore store = new CertificateStore(new StateDirectory(directory));
        for (String host : new String[] {"shop.example.com", "*.example.com"}) {
            store.add(authority.issue(host, NOW, NOW.plusSeconds(60)), Set.of());
        }

        CertificateStore again = new CertificateStore(new StateDirectory(directory));
        again.load();
        assertThat(again.readProblems()).isEmpty();

        assertThat(again.all()).containsExactlyInAnyOrderElementsOf(store.all());
        assertThat(again.certificate("*.example.com").orElseThrow().key())
                .isEqualTo(store.certificate("*.example.com").orElseThrow().key());
    }

    @Test
    void brokenFilesAreReportedAndTheOthersRead() throws Exception {
        CertificateStore store = new CertificateStore(new StateDirectory(directory));
        store.add(authority.issue("good.example.com", NOW, NOW.plusSeconds(60)), Set.of());
        store.add(authority.issue("cut.example.com", NOW, NOW.plusSeconds(60)), Set.of());
        Path cut = directory.resolve("cut.example.com.pem");
        Files.writeString(cut, Files.readString(cut).substring(0, 300));
        Files.copy(directory.resolve("good.example.com.pem"), directory.resolve("other.example.com.pem"));

        CertificateStore again = new CertificateStore(new StateDirectory(directory));

        again.load();
        assertThat(again.readProblems())
                .extracting(Problem::message)
                .hasSize(2)
                .anyMatch(line -> line.contains("cut.example.com.pem cannot be read"))
                .anyMatch(line -> line.contains("it is not for other.example.com"))
                .noneMatch(line -> line.contains("BEGIN"));
        assertThat(again.all()).extracting(IssuedCertificate::host).containsExactly("good.example.com");

        String cutText = Files.readString(cut);
        again.add(authority.issue("cut.example.com", NOW, NOW.plusSeconds(60)), Set.of());
        assertThat(directory.resolve("cut.example.com.pem.unreadable")).hasContent(cutText);
    }

    @Test
    void certificatesAreUsedAndReportedIfTheyCannotBeSaved() throws Exception {
        Path blocked = Files.writeString(directory.resolve("file"), "in the way");
        CertificateStore store = new CertificateStore(new StateDirectory(blocked.resolve("below")));

        assertThat(store.add(authority.issue("shop.example.com", NOW, NOW.plusSeconds(60)), Set.of()))
                .isTrue();

        assertThat(store.certificate("shop.example.com")).isPresent();
        assertThat(store.diskProblem().map(Problem::message).orElseThrow())
                .contains("shop.example.com")
                .contains("lost in a restart");
        Files.delete(blocked);
        store.saveAgain();
        assertThat(store.diskProblem().map(Problem::message)).isEmpty();
        CertificateStore again = new CertificateStore(new StateDirectory(blocked.resolve("below")));
        again.load();
        assertThat(again.certificate("shop.example.com")).isPresent();
    }

    @Test
    void theLaterSignedCertificateWinsInAnyOrder() {
        IssuedCertificate early = authority.issue("shop.example.com", NOW.minusSeconds(60), NOW.plusSeconds(90));
        IssuedCertificate late = authority.issue("shop.example.com", NOW, NOW.plusSeconds(61));
        IssuedCertificate equal = authority.issue("shop.example.com", NOW, NOW.plusSeconds(61));
        for (IssuedCertificate[] come :
                new IssuedCertificate[][] {{early, late, equal}, {equal, late, early}, {late, equal, early}}) {
            CertificateStore store = new CertificateStore(new StateDirectory(directory.resolve("x")));
            for (IssuedCertificate certificate : come) {
                store.add(certificate, Set.of());
            }
            IssuedCertificate expected = IssuedCertificate.BETTER.compare(late, equal) > 0 ? late : equal;
            assertThat(store.certificate("shop.example.com")).contains(expected);
        }
    }

    @Test
    void unwantedCertificatesAreDeletedAWeekAfterTheyExpired() {
        CertificateStore store = new CertificateStore(new StateDirectory(directory));
        store.add(authority.issue("shop.example.com", NOW, NOW.plusSeconds(60)), Set.of());

        store.prune(Set.of("shop.example.com"), NOW.plusSeconds(800_000));
        store.prune(Set.of(), NOW.plusSeconds(600_000));
        assertThat(directory.resolve("shop.example.com.pem")).exists();
        store.prune(Set.of(), NOW.plusSeconds(800_000));
        assertThat(store.all()).isEmpty();
        assertThat(directory.resolve("shop.example.com.pem")).doesNotExist();
    }

    @Test
    void ifThereAreTooManyTheUnwantedOneThatExpiresFirstIsDeleted() {
        CertificateStore store = new CertificateStore(new StateDirectory(directory), 3);
        for (int i = 1; i <= 3; i++) {
            store.add(authority.issue("h" + i + ".example.com", NOW, NOW.plusSeconds(100 * i)), Set.of());
        }
        Set<String> wanted = Set.of("h1.example.com", "own.example.com");

        IssuedCertificate early = authority.issue("early.example.com", NOW, NOW.plusSeconds(50));
        assertThat(store.add(early, wanted)).isFalse();

        assertThat(store.add(authority.issue("own.example.com", NOW, NOW.plusSeconds(50)), wanted))
                .isTrue();

        assertThat(store.all())
                .extracting(IssuedCertificate::host)
                .containsExactly("h1.example.com", "h3.example.com", "own.example.com");
        assertThat(directory.resolve("h2.example.com.pem")).doesNotExist();
    }
}
