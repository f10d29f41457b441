package io.scrimplb.app.platform.config.application;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.app.platform.config.TestSettings;
import io.scrimplb.app.platform.config.file.FileTimes;
import io.scrimplb.testing.TestClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the scan with a virtual clock. */
class DirectoryScanTest {
    private static final Duration MISSING_GRACE = Duration.ofSeconds(5);
    private static final Duration SETTLE = Duration.ofMillis(500);
    private static final String GOOD = "{\"name\": \"a\", \"application-port\": 1}";
    private static final String BETTER = "{\"name\": \"a\", \"application-port\": 2}";
    private static final String BAD = "{\"name\": \"a\", \"appl";

    private static final TestCertificateAuthority OLD = TestCertificateAuthority.root("old");
    private static final TestCertificateAuthority NEW = TestCertificateAuthority.root("new");

    @TempDir
    Path directory;

    private final TestClock clock = new TestClock(Instant.now());
    private DirectoryScan scan;

    private final FileTimes times = new FileTimes(Optional.empty(), "");

    @BeforeEach
    void scanned() {
        scan = new DirectoryScan(new ApplicationDirectory(directory, List.of(), List.of()), clock, Map.of(), times);
    }

    @Test
    void readsOnlyTheFileThatAChangeConcerns() throws Exception {
        List<String> reads = new ArrayList<>();
        scan = new DirectoryScan(
                new ApplicationDirectory(directory, () -> AllowedDirs.ANY, List.of(), file -> {
                    reads.add(String.valueOf(file.getFileName()));
                    return Files.newInputStream(file);
                }),
                clock,
                Map.of(),
                times);
        for (String name : List.of("a", "b", "c")) {
            Files.writeString(directory.resolve(name + ".yaml"), "port: 1");
        }
        clock.advance(Duration.ofMinutes(1));
        scan.scan();
        reads.clear();

        assertThat(scan.find("new")).isEmpty();
        assertThat(reads).isEmpty();

        Files.writeString(directory.resolve("new.yaml"), "port: 2");
        assertThat(ports(scan.scan())).containsExactly(1, 1, 1, 2);
        assertThat(reads).containsExactly("new.yaml");

        scan.find("c").orElseThrow().deleted().save();
        assertThat(ports(scan.scan())).containsExactly(1, 1, 2);
        assertThat(reads).containsExactly("new.yaml", "c.yaml");
    }

    @Test
    void findsAnApplicationThatHasMovedOrBrokenSinceTheLastScan() throws Exception {
        Path first = Files.writeString(directory.resolve("a.yaml"), "{name: shop, port: 1}");
        Path second = Files.writeString(directory.resolve("b.yaml"), "{name: blog, port: 2}");
        clock.advance(Duration.ofMinutes(1));
        scan.scan();

        Files.writeString(first, "{port: many}");
        Files.writeString(second, "{name: shop, port: 22}");
        Path third = Files.writeString(directory.resolve("c.yaml"), "{name: blog, port: 3}");

        assertThat(scan.find("a")).map(ApplicationFile::path).contains(first);
        assertThat(scan.find("shop")).map(ApplicationFile::path).contains(second);
        assertThat(scan.find("blog")).map(ApplicationFile::path).contains(third);
    }

    @Test
    void keepsOnlySoMuchTextOfBrokenFiles() throws Exception {
        String padding = " ".repeat(ApplicationDirectory.MAX_FILE_BYTES - 100);
        int fitting = DirectoryScan.MAX_OUTDATED_CHARS / ApplicationDirectory.MAX_FILE_BYTES;
        for (int i = 0; i < fitting + 2; i++) {
            Path file = directory.resolve(i + ".scrimp.json");
            Files.writeString(file, "{\"name\": \"a" + i + "\", \"port\": 1}" + padding);
            scan.scan();
            Files.writeString(file, BAD);
        }

        assertThat(scan.scan().applications()).hasSize(fitting + 2);
        assertThat(scan.validTexts()).hasSize(fitting);
    }

    @Test
    void servesAnApplicationWithoutItsErrorPageButNotWithoutItsAuthority() throws Exception {
        write("{\"name\": \"a\", \"port\": 1, \"error-pages\": {\"502\": \"down.html\"}}");
        Files.writeString(
                directory.resolve("b.scrimp.yaml"), "{name: b, port: 2, filters: [{auth: {client-ca: ca.pem}}]}");

        ApplicationDirectory.Reading reading = scan.scan();
        assertThat(ports(reading)).containsExactly(1);
        assertThat(reading.problems()).hasSize(2).first().asString().contains("down.html", "default page");
        assertThat(scan.scan()).isEqualTo(reading);
        assertThat(scan.isUnsettled()).isFalse();

        Files.writeString(directory.resolve("down.html"), "<p>back");
        assertThat(scan.scan().problems()).singleElement().asString().contains("ca.pem");
        assertThat(TestSettings.text(scan.scan().applications().get(0).options().settings()))
                .contains("<p>back");
    }

    @Test
    void reusesTheResultUntilAFileChangesOrAppears() throws Exception {
        write(GOOD);
        clock.advance(Duration.ofMinutes(1));
        assertThat(scan.scan()).isSameAs(scan.scan());

        write(BETTER + " ");
        assertThat(ports(scan.scan())).containsExactly(2);

        Files.writeString(directory.resolve("b.yaml"), "port: 3");
        assertThat(ports(scan.scan())).containsExactly(2, 3);
    }

    @ParameterizedTest
    @CsvSource({"1999, 2", "2000, 1"})
    void rereadsAFileForTwoSecondsBecauseAnEditMayKeepItsSizeAndTime(int millis, int port) throws Exception {
        FileTime time = FileTime.from(clock.instant().minusMillis(millis));
        write(GOOD);
        Files.setLastModifiedTime(file(), time);
        scan.scan();

        write(BETTER);
        Files.setLastModifiedTime(file(), time);

        assertThat(ports(scan.scan())).containsExactly(port);
    }

    @Test
    void reportsErrorsOfTheFirstScanAtOnce() throws Exception {
        write(BAD);

        assertThat(scan.scan().problems()).hasSize(1);
    }

    @Test
    void reportsAnInvalidFileOnlyAfterItHasSettled() throws Exception {
        scan.scan();
        write(BAD);

        assertThat(scan.scan().problems()).isEmpty();
        assertThat(scan.isUnsettled()).isTrue();

        clock.advance(SETTLE);
        assertThat(scan.scan().problems()).hasSize(1);
        assertThat(scan.isUnsettled()).isFalse();
    }

    @Test
    void doesNotReportAFileThatIsFinishedInTime() throws Exception {
        scan.scan();
        write(BAD);
        scan.scan();
        clock.advance(SETTLE.minusMillis(1));
        write(GOOD);

        assertThat(scan.scan()).satisfies(reading -> {
            assertThat(reading.problems()).isEmpty();
            assertThat(ports(reading)).containsExactly(1);
        });
    }

    @Test
    void waitsAgainAfterEachChangeOfAFile() throws Exception {
        scan.scan();
        write("{\"na");
        scan.scan();
        clock.advance(SETTLE.minusMillis(1));
        write(BAD);
        scan.scan();
        clock.advance(SETTLE.minusMillis(1));

        assertThat(scan.scan().problems()).isEmpty();
    }

    @Test
    void keepsTheApplicationsOfAFileThatBecomesInvalid() throws Exception {
        write(GOOD);
        scan.scan();
        write(BAD);
        scan.scan();
        clock.advance(SETTLE);

        ApplicationDirectory.Reading reading = scan.scan();

        assertThat(ports(reading)).containsExactly(1);
        assertThat(reading.problems())
                .hasSize(2)
                .last()
                .satisfies(problem -> assertThat(problem.message())
                        .isEqualTo("its last valid content stays in use until the errors are fixed"));
        clock.advance(Duration.ofMinutes(1));
        assertThat(scan.scan()).isEqualTo(reading);
    }

    @Test
    void removesTheApplicationsOfADeletedFileAtOnce() throws Exception {
        write(GOOD);
        scan.scan();
        write(BAD);
        scan.scan();
        Files.delete(file());

        assertThat(scan.scan().applications()).isEmpty();
    }

    @Test
    void seesAChangeThatDoesNotChangeTheTimestamp() throws Exception {
        write(GOOD);
        FileTime time = FileTime.from(clock.instant());
        Files.setLastModifiedTime(file(), time);
        scan.scan();
        write(BETTER);
        Files.setLastModifiedTime(file(), time);

        assertThat(ports(scan.scan())).containsExactly(2);
    }

    @Test
    void keepsTheApplicationsOfADirectoryThatCannotBeListed() throws Exception {
        Path apps = Files.createDirectory(directory.resolve("apps.d"));
        scan = new DirectoryScan(new ApplicationDirectory(apps, List.of(), List.of()), clock, Map.of(), times);
        Files.writeString(apps.resolve("a.scrimp.json"), GOOD);
        scan.scan();
        Files.delete(apps.resolve("a.scrimp.json"));
        Files.delete(apps);
        Files.writeString(apps, "a file where the directory was");

        ApplicationDirectory.Reading reading = scan.scan();

        assertThat(ports(reading)).containsExactly(1);
        assertThat(reading.problems())
                .extracting(Problem::message)
                .containsExactly(
                        "is not a directory", "its applications are kept until the directory can be read again");
    }

    @Test
    void ignoresADirectoryThatIsMissingForAMoment() throws Exception {
        Path apps = appsWithOneFile();
        ApplicationDirectory.Reading before = scan.scan();
        Path aside = Files.move(apps, directory.resolve("aside"));

        assertThat(scan.scan()).isEqualTo(before);
        clock.advance(MISSING_GRACE.minusMillis(1));
        assertThat(scan.scan()).isEqualTo(before);
        Files.move(aside, apps);
        assertThat(scan.scan()).isEqualTo(before);
        // The time starts again.
        Files.move(apps, aside);
        assertThat(scan.scan()).isEqualTo(before);
    }

    @Test
    void reportsADirectoryThatStaysMissingAndKeepsItsApplications() throws Exception {
        Path apps = appsWithOneFile();
        scan.scan();
        Path aside = Files.move(apps, directory.resolve("aside"));
        scan.scan();
        clock.advance(MISSING_GRACE);

        ApplicationDirectory.Reading reading = scan.scan();

        assertThat(ports(reading)).containsExactly(1);
        assertThat(reading.problems())
                .singleElement()
                .satisfies(
                        problem -> assertThat(problem.message()).startsWith("is missing; its applications are kept"));
        clock.advance(Duration.ofDays(1));
        assertThat(scan.scan()).isEqualTo(reading);

        Files.writeString(aside.resolve("a.scrimp.json"), BETTER);
        Files.move(aside, apps);
        assertThat(scan.scan()).satisfies(back -> {
            assertThat(ports(back)).containsExactly(2);
            assertThat(back.problems()).isEmpty();
        });
    }

    @Test
    void removesTheApplicationsOfDeletedFiles() throws Exception {
        Path apps = appsWithOneFile();
        scan.scan();
        Files.delete(apps.resolve("a.scrimp.json"));

        assertThat(scan.scan().applications()).isEmpty();
        assertThat(scan.scan().problems()).isEmpty();
    }

    @Test
    void keepsTheApplicationsAfterAnUnmount() throws Exception {
        Path apps = appsWithOneFile();
        ApplicationDirectory.Reading before = scan.scan();
        Files.move(apps, directory.resolve("aside"));
        Files.createDirectory(apps);

        assertThat(scan.scan()).isEqualTo(before);
        clock.advance(MISSING_GRACE);
        ApplicationDirectory.Reading reading = scan.scan();
        assertThat(ports(reading)).containsExactly(1);
        assertThat(reading.problems())
                .singleElement()
                .satisfies(problem -> assertThat(problem.message()).contains("possibly by an unmount"));

        Files.writeString(apps.resolve("b.scrimp.json"), "{\"name\": \"b\", \"application-port\": 3}");
        assertThat(ports(scan.scan())).containsExactly(3);
    }

    @Test
    void readsAReplacedAuthorityFileAgain() throws Exception {
        Path ca = writeWithAuthority(TestCertificateAuthority.pem(OLD.certificate()));
        String before = authorities(scan.scan());
        clock.advance(Duration.ofHours(1));
        TestCertificateAuthority.replace(ca, TestCertificateAuthority.pem(NEW.certificate()));

        assertThat(authorities(scan.scan())).contains("BEGIN CERTIFICATE").isNotEqualTo(before);
    }

    @Test
    void keepsTheLastAuthorityIfItsFileBecomesInvalid() throws Exception {
        Path ca = writeWithAuthority(TestCertificateAuthority.pem(OLD.certificate()));
        String before = authorities(scan.scan());
        clock.advance(Duration.ofHours(1));
        TestCertificateAuthority.replace(ca, "nothing");
        scan.scan();
        clock.advance(Duration.ofHours(1));

        ApplicationDirectory.Reading bad = scan.scan();
        assertThat(bad.problems()).hasSize(2);
        assertThat(authorities(bad)).isEqualTo(before);
        TestCertificateAuthority.replace(ca, TestCertificateAuthority.pem(NEW.certificate()));
        assertThat(scan.scan().problems()).isEmpty();
        assertThat(authorities(scan.scan())).isNotEqualTo(before);
    }

    /** Writes an application file and the authority file that it names, in another folder. */
    private Path writeWithAuthority(String pem) throws IOException {
        Path ca = Files.createDirectory(directory.resolve("ssl")).resolve("ca.pem");
        TestCertificateAuthority.replace(ca, pem);
        write("{\"name\": \"a\", \"application-port\": 1, \"protocol\": \"https\", \"backend-tls\": {\"ca\": \"" + ca
                + "\"}}");
        return ca;
    }

    private static String authorities(ApplicationDirectory.Reading reading) {
        return reading.applications().get(0).options().backendTls().ca();
    }

    private Path appsWithOneFile() throws Exception {
        Path apps = Files.createDirectory(directory.resolve("apps.d"));
        scan = new DirectoryScan(new ApplicationDirectory(apps, List.of(), List.of()), clock, Map.of(), times);
        Files.writeString(apps.resolve("a.scrimp.json"), GOOD);
        return apps;
    }

    private static List<Integer> ports(ApplicationDirectory.Reading reading) {
        return reading.applications().stream().map(Application::applicationPort).toList();
    }

    private Path file() {
        return directory.resolve("a.scrimp.json");
    }

    private void write(String text) throws IOException {
        Files.writeString(file(), text);
    }

    @Test
    void reportsAnInvalidFileAfterTheClockWasSetBack() throws Exception {
        scan.scan();
        write(BAD);
        scan.scan();
        clock.advance(Duration.ofDays(-1));
        assertThat(scan.scan().problems()).hasSize(1);
    }

    @Test
    void brokenFileKeepsTheOriginOfItsLastValidContentAcrossARestart() throws Exception {
        Path file = Files.writeString(directory.resolve("a.json"), GOOD);
        Files.setLastModifiedTime(file, FileTime.fromMillis(5_000));
        scan.scan();
        Files.writeString(file, BAD);

        scan = new DirectoryScan(
                new ApplicationDirectory(directory, List.of(), List.of()), clock, scan.validTexts(), times);

        assertThat(scan.scan().applications().get(0).origin())
                .isEqualTo(new Origin(Origin.Kind.FILE, file.toString(), 5_000));
    }

    @Test
    void invalidFileBlocksItsRoutesOnlyWhileItExists() throws Exception {
        Path file = Files.writeString(
                directory.resolve("admin.yaml"), "{domain: a.test, paths: /admin, port: 1, filtres: []}");

        Application placeholder = scan.scan().closed().get(0);
        assertThat(placeholder.isClosed()).isTrue();
        assertThat(placeholder.domains()).containsExactly("a.test");
        assertThat(placeholder.paths()).containsExactly("/admin");
        assertThat(placeholder.origin().id()).isEqualTo(file.toString());

        Files.delete(file);
        assertThat(scan.scan().closed()).isEmpty();
        assertThat(scan.scan().problems()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"{domain: a.test, port: 1", "{domain: a..test, paths: /admin, port: 1}", "{port: x}"})
    void invalidFileWithoutValidRoutesBlocksNothing(String text) throws Exception {
        Files.writeString(directory.resolve("admin.yaml"), text);

        assertThat(scan.scan().problems()).isNotEmpty();
        assertThat(scan.scan().closed()).isEmpty();
    }
}
