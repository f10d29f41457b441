package io.scrimplb.app.platform.certificates;

import static io.scrimplb.testing.Patience.PROMPTLY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.proxy.spec.CertificateSpec;
import io.scrimplb.testing.CapturedLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CertificateFileWatcherTest {
    private static final Duration LOOK = Duration.ofMillis(20);

    @TempDir
    Path directory;

    private final TestCertificateAuthority authority = TestCertificateAuthority.root("root");
    private final TestCertificateAuthority.Issued first = authority.issue("a.example.com");
    private final TestCertificateAuthority.Issued second = authority.issue("a.example.com");
    private final CertificateRegistry registry = new CertificateRegistry(Clock.systemUTC());
    private final CertificateFileWatcher follower = new CertificateFileWatcher(registry, LOOK);
    /** The leaf certificate after each change. */
    private final List<Optional<X509Certificate>> told = new CopyOnWriteArrayList<>();

    private Path chain;
    private Path key;

    @BeforeEach
    void files() {
        chain = directory.resolve("chain.pem");
        key = directory.resolve("key.pem");
        registry.listen(material -> told.add(leaf(material)));
        told.clear();
    }

    @AfterEach
    void close() {
        follower.close();
    }

    private static Optional<X509Certificate> leaf(TlsMaterial material) {
        return material.certificates().stream()
                .findFirst()
                .map(CertificateSpec::chain)
                .map(chain -> chain.get(0));
    }

    private void follow() {
        follower.follow(List.of(new CertificateFile(chain, key)));
    }

    private void awaitLeaf(X509Certificate leaf) {
        await().atMost(PROMPTLY).until(() -> leaf(registry.material()).equals(Optional.of(leaf)));
    }

    private String problem() {
        return registry.status().get(0).problem().map(Problem::message).orElse("");
    }

    private void awaitProblem(String words) {
        await().atMost(PROMPTLY).until(() -> problem().contains(words));
    }

    @Test
    void aKeyThatMayNotBeReadIsNotCalledMissingAndGetsARemedy() throws IOException {
        // Not even root may read this file.
        Path forbidden = Path.of("/proc/sys/vm/drop_caches");
        assumeTrue(Files.exists(forbidden), "needs Linux");
        Files.writeString(chain, first.chainPem());
        Files.createSymbolicLink(key, forbidden);
        follow();

        Problem problem = registry.status().get(0).problem().orElseThrow();
        assertThat(problem.summary()).endsWith("cannot be loaded");
        assertThat(problem.details()).contains("chmod g+r " + key).doesNotContain("Put a valid certificate");

        first.write(chain, key);
        awaitLeaf(first.leaf());
        assertThat(problem()).isEmpty();
    }

    @Test
    void aReplacedCertificateIsUsedSoonWithoutAGap() throws IOException {
        first.write(chain, key);
        follow();
        assertThat(leaf(registry.material())).contains(first.leaf());

        second.write(chain, key);
        awaitLeaf(second.leaf());

        assertThat(told).containsExactly(Optional.of(first.leaf()), Optional.of(second.leaf()));
    }

    @Test
    void theOldPairStaysUntilBothFilesAreReplaced() throws IOException {
        first.write(chain, key);
        follow();
        Files.writeString(chain, second.chainPem());
        // After two looks, the file no longer counts as being written.
        awaitProblem("contains no certificate that matches the key");
        assertThat(leaf(registry.material())).contains(first.leaf());

        Files.writeString(key, second.keyPem());
        awaitLeaf(second.leaf());
        assertThat(registry.status().get(0).problem()).isEmpty();
    }

    @Test
    void theCertificateStaysWhileItsFileIsBroken() throws IOException {
        first.write(chain, key);
        follow();
        Files.writeString(chain, first.chainPem().substring(0, 200));
        awaitProblem("is incomplete");
        Files.delete(chain);
        awaitProblem("no such file");
        Files.createDirectory(chain);
        awaitProblem("is a directory");
        assertThat(leaf(registry.material())).contains(first.leaf());

        Files.delete(chain);
        Files.writeString(chain, first.chainPem());
        await().atMost(PROMPTLY).until(() -> problem().isEmpty());
        assertThat(told).containsExactly(Optional.of(first.leaf()));
    }

    @Test
    void aNewFileDateIsNoChange() throws IOException {
        first.write(chain, key);
        follow();
        told.clear();
        first.write(chain, key);
        Files.setLastModifiedTime(key, FileTime.fromMillis(0));
        follow();
        assertThat(told).isEmpty();
    }

    @Test
    void aDirectoryBehindAReplacedLinkIsReadAsInKubernetes() throws IOException {
        Path oldDirectory = Files.createDirectory(directory.resolve("..one"));
        Path newDirectory = Files.createDirectory(directory.resolve("..two"));
        first.write(oldDirectory.resolve("tls.crt"), oldDirectory.resolve("tls.key"));
        second.write(newDirectory.resolve("tls.crt"), newDirectory.resolve("tls.key"));
        Path data = Files.createSymbolicLink(directory.resolve("..data"), oldDirectory.getFileName());
        chain = Files.createSymbolicLink(directory.resolve("tls.crt"), Path.of("..data", "tls.crt"));
        key = Files.createSymbolicLink(directory.resolve("tls.key"), Path.of("..data", "tls.key"));
        follow();
        assertThat(leaf(registry.material())).contains(first.leaf());

        Path fresh = Files.createSymbolicLink(directory.resolve("..data_tmp"), newDirectory.getFileName());
        Files.move(fresh, data, StandardCopyOption.ATOMIC_MOVE);
        awaitLeaf(second.leaf());
    }

    @Test
    void aFileThatIsMissingAtTheStartIsUsedOnceItIsThere() throws IOException {
        follow();
        assertThat(registry.material().certificates()).isEmpty();
        assertThat(problem()).contains("no such file");
        first.write(chain, key);
        awaitLeaf(first.leaf());
    }

    @Test
    void certificateAndKeyMayBeInOneFile() throws IOException {
        key = chain;
        Files.writeString(chain, first.keyPem() + first.chainPem());
        follow();
        assertThat(leaf(registry.material())).contains(first.leaf());
    }

    @Test
    void aNewListOfFilesReplacesTheOldOne() throws IOException {
        first.write(chain, key);
        follow();
        follower.follow(List.of());
        assertThat(registry.material().certificates()).isEmpty();
        assertThat(registry.status()).isEmpty();
    }

    @Test
    void expiredAndExpiringCertificatesAreInTheStatus() throws IOException {
        authority.issueFor(Duration.ofHours(1), "a.example.com").write(chain, key);
        follow();
        assertThat(problem()).startsWith("The certificate expires at ");
        authority.issueFor(Duration.ofHours(-1), "a.example.com").write(chain, key);
        follow();
        assertThat(problem()).startsWith("The certificate expired at ");
        assertThat(registry.material().certificates()).hasSize(1);
        authority.issueFor(Duration.ofDays(50), "a.example.com").write(chain, key);
        follow();
        assertThat(problem()).isEmpty();
    }

    @Test
    void expiryIsLoggedForOtherCertificatesToo() throws Exception {
        try (CapturedLog log = new CapturedLog()) {
            follower.follow(List.of());
            TestCertificateAuthority.Issued issued = authority.issueFor(Duration.ofHours(1), "late.example.com");
            registry.replace(
                    CertificateSource.ACME,
                    List.of(CertificateEntry.of(new CertificateSpec(
                            "late.example.com", issued.chain(), issued.pair().getPrivate()))));
            await().atMost(PROMPTLY)
                    .until(() -> !log.lines("certificate late.example.com: The certificate expires at")
                            .isEmpty());
        }
    }
}
