package io.scrimplb.app.platform.config.application;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ApplicationDirectoryTest {
    @TempDir
    Path directory;

    @Test
    void readsJsonAndYamlFilesWithOneApplicationOrAList() throws Exception {
        write("b.scrimp.yaml", "- name: two\n  port: 2\n- name: three\n  port: 3\n");
        write("a.scrimp.json", "{\"name\": \"one\", \"port\": \"1\"}");
        write("readme.txt", "not ours");
        write(".draft.scrimp.json", "not finished");

        ApplicationDirectory.Reading reading = read();

        assertThat(reading.problems()).isEmpty();
        assertThat(reading.applications())
                .extracting(application -> application.name() + application.applicationPort())
                .containsExactly("one1", "two2", "three3");
    }

    @Test
    void skipsABadFileWithItsNameAndReasonAndLoadsTheOthers() throws Exception {
        write("a.scrimp.json", "{\"name\": \"one\", \"prt\": 1}");
        write("b.scrimp.json", "{\"name\": \"two\", \"port\": 2");
        write("c.scrimp.json", "{\"name\": \"three\", \"port\": 3}");

        ApplicationDirectory.Reading reading = read();

        assertThat(reading.applications()).extracting(Application::name).containsExactly("three");
        assertThat(lines(reading))
                .satisfiesExactly(
                        line -> assertThat(line).isEqualTo("a.scrimp.json:1:1 port: is required"),
                        line -> assertThat(line)
                                .isEqualTo("a.scrimp.json:1:17 prt: unknown key (did you mean \"port\"?)"),
                        line -> assertThat(line)
                                .startsWith("b.scrimp.json:1:")
                                .contains("not valid JSON: nothing closes the bracket at 1:1"));
    }

    @Test
    void aHugeNumberIsAProblemOnlyOfItsFile() throws Exception {
        write("a.scrimp.json", "{\"name\": \"one\", \"port\": " + "9".repeat(5_000) + "}");
        write("b.scrimp.json", "{\"name\": \"two\", \"port\": 2}");

        ApplicationDirectory.Reading reading = read();

        assertThat(reading.applications()).extracting(Application::name).containsExactly("two");
        assertThat(lines(reading))
                .singleElement()
                .asString()
                .startsWith("a.scrimp.json")
                .contains("not valid JSON");
    }

    @Test
    void theFirstFileWinsIfTwoUseTheSameName() throws Exception {
        write("b.scrimp.json", "{\"name\": \"one\", \"port\": 2, \"domain\": \"b.test\"}");
        write("a.scrimp.json", "{\"name\": \"one\", \"port\": 1}");

        ApplicationDirectory.Reading reading = read();

        assertThat(reading.applications())
                .extracting(Application::applicationPort)
                .containsExactly(1);
        assertThat(lines(reading))
                .containsExactly("b.scrimp.json:1:10 name: \"one\" is already the name of the application at"
                        + " a.scrimp.json:1:10; rename one of the two. To balance requests between them, give both"
                        + " the same routes and different addresses;"
                        + " this entry is skipped");
    }

    @Test
    void warnsAboutKeysWithoutEffect() throws Exception {
        write(
                "a.scrimp.json",
                "{\"name\": \"one\", \"port\": 1, \"balance\": {\"policy\": \"random\", \"key\": \"path\"}, \"protocol\": \"h2c\"}");

        assertThat(read().warnings())
                .map(warning -> warning.replace(directory + "/", ""))
                .containsExactly(
                        "a.scrimp.json: balance.key has no effect, because the selected policy does not use this key");
    }

    @Test
    void theNameOfAFileIsTheDefaultNameOfItsApplications() throws Exception {
        write("wiki.json", "{\"port\": 1}");
        write("blog.scrimp.yaml", "port: 2");
        write("shop.yml", "[{port: 3}, {name: cart, port: 4, paths: /cart}]");
        write("README.md", "not for this program");
        write(".hidden.json", "nor this");
        write("scrimp.json", "{\"lb\": true}");

        assertThat(read().problems()).isEmpty();
        assertThat(read().applications()).extracting(Application::name).containsExactly("blog", "shop", "cart", "wiki");
    }

    @Test
    void reportsAMissingDirectory() {
        ApplicationDirectory.Reading reading =
                new ApplicationDirectory(directory.resolve("none"), List.of(), List.of()).read();

        assertThat(reading.applications()).isEmpty();
        assertThat(lines(reading)).containsExactly("none: no such directory; it will be read as soon as it exists");
    }

    @Test
    void reportsAFileInPlaceOfTheDirectory() throws Exception {
        write("file", "");

        assertThat(lines(new ApplicationDirectory(directory.resolve("file"), List.of(), List.of()).read()))
                .containsExactly("file: is not a directory");
    }

    @Test
    void aFileCannotReadTheEnvironment() throws Exception {
        write("a.scrimp.json", "{\"name\": \"a\", \"port\": 1, \"version\": \"${PATH}\"}");

        assertThat(read().applications()).isEmpty();
        assertThat(lines(read()))
                .containsExactly(
                        "a.scrimp.json:1:37 version: \"${PATH}\" is not allowed, because this file must not read"
                                + " the environment; write the value itself. For a literal '${', write '$${'");
    }

    @Test
    void aFileOfCountlessEmptyFiltersIsRefused() throws Exception {
        write("a.scrimp.yaml", "name: a\nport: 1\nfilters:\n" + "- {}\n".repeat(20_000));

        assertThat(read().toString()).contains("too many keys");
    }

    @Test
    void twoDollarSignsEscapeAVariable() throws Exception {
        write("a.scrimp.json", "{\"name\": \"a\", \"port\": 1, \"version\": \"$${PATH}\"}");

        assertThat(read().applications())
                .singleElement()
                .satisfies(application -> assertThat(application.version()).isEqualTo("${PATH}"));
    }

    @Test
    void followsLinksWithinTheDirectoryAsKubernetesCreatesThem() throws Exception {
        Path version = Files.createDirectory(directory.resolve("..2026_12_18"));
        Files.writeString(version.resolve("a.scrimp.json"), "{\"name\": \"a\", \"port\": 1}");
        Files.createSymbolicLink(directory.resolve("..data"), version.getFileName());
        Files.createSymbolicLink(directory.resolve("a.scrimp.json"), Path.of("..data", "a.scrimp.json"));

        assertThat(read().problems()).isEmpty();
        assertThat(read().applications()).extracting(Application::name).containsExactly("a");
    }

    @Test
    void theDirectoryItselfMayBeALink(@TempDir Path elsewhere) throws Exception {
        write("a.scrimp.json", "{\"name\": \"a\", \"port\": 1}");
        Path link = Files.createSymbolicLink(elsewhere.resolve("apps.d"), directory);

        assertThat(new ApplicationDirectory(link, List.of(), List.of()).read().applications())
                .hasSize(1);
    }

    @Test
    void aLinkToAnotherPlaceRevealsNothingAboutIt(@TempDir Path elsewhere) throws Exception {
        Path secret = Files.writeString(elsewhere.resolve("secret.json"), "{\"s3cret\": 1}");
        Files.createSymbolicLink(directory.resolve("a.scrimp.json"), secret);
        Files.createSymbolicLink(directory.resolve("b.scrimp.json"), elsewhere.resolve("nothing"));
        Files.createSymbolicLink(directory.resolve("dir"), elsewhere);
        Files.createSymbolicLink(directory.resolve("c.scrimp.json"), Path.of("dir", "secret.json"));
        String reason =
                "is a symbolic link that does not point to a file in this directory; copy the file here instead";

        assertThat(lines(read()))
                .containsExactly("a.scrimp.json: " + reason, "b.scrimp.json: " + reason, "c.scrimp.json: " + reason);
    }

    @Test
    void skipsPipesAndDirectoriesAtOnce() throws Exception {
        makePipe(directory.resolve("a.scrimp.json"));
        Files.createDirectory(directory.resolve("b.scrimp.json"));
        write("c.scrimp.json", "{\"name\": \"c\", \"port\": 1}");

        assertThat(lines(read()))
                .containsExactly("a.scrimp.json: is not a regular file", "b.scrimp.json: is not a regular file");
        assertThat(read().applications()).hasSize(1);
    }

    @Test
    void skipsFilesBeyondTheSizeLimits() throws Exception {
        String application = "{\"name\": \"a\", \"port\": 1}";
        String longest = application + " ".repeat(ApplicationDirectory.MAX_FILE_BYTES - application.length());
        int fitting = ApplicationDirectory.MAX_BYTES / ApplicationDirectory.MAX_FILE_BYTES;
        for (int i = 0; i < fitting; i++) {
            write("b" + i + ".scrimp.json", longest.replace("\"a\"", "\"" + i + "\""));
        }
        assertThat(read().problems()).isEmpty();
        write("a.scrimp.json", longest + " ");
        write("c.scrimp.json", application);

        assertThat(read().applications()).hasSize(fitting);
        assertThat(lines(read()))
                .containsExactlyInAnyOrder(
                        "a.scrimp.json: is larger than 128 KiB; check that it is the right file",
                        "c.scrimp.json: is ignored, because the application files together would exceed the limit of 1024 KiB");
    }

    @Test
    void reportsAtMostAHundredProblems() throws Exception {
        for (int i = 0; i < 120; i++) {
            write(i + ".scrimp.json", "{}");
        }

        assertThat(lines(read())).hasSize(101).last().isEqualTo("and 20 more problems");
    }

    @Test
    void aLineBreakInAFileNameCreatesNoLineInTheLog() throws Exception {
        write("a\n2026 INFO all is well.scrimp.json", "{");
        write(
                "b\n.scrimp.json",
                "{\"name\": \"b\", \"port\": 1, \"balance\": {\"policy\": \"random\", \"key\": \"path\"}}");

        assertThat(read().problems())
                .isNotEmpty()
                .allSatisfy(problem ->
                        assertThat(problem.toString()).doesNotContain("\n").contains("a?2026"));
        assertThat(read().warnings())
                .singleElement()
                .asString()
                .doesNotContain("\n")
                .contains("b?.scrimp.json");
    }

    @Test
    void readsOnlyTheCertificatesOfAnAuthorityFile(@TempDir Path elsewhere) throws Exception {
        TestCertificateAuthority authority = TestCertificateAuthority.root("root");
        String certificate = TestCertificateAuthority.pem(authority.certificate());
        String key = "-----BEGIN PRIVATE KEY-----\nc2VjcmV0\n-----END PRIVATE KEY-----\n";
        Path both = Files.writeString(elsewhere.resolve("both.pem"), key + certificate + key);
        writeWithAuthorities("a.scrimp.json", both);

        assertThat(read().applications())
                .singleElement()
                .satisfies(application ->
                        assertThat(application.options().backendTls().ca()).isEqualTo(certificate));
    }

    @Test
    void anInvalidAuthorityFileIsNotDescribed(@TempDir Path elsewhere) throws Exception {
        Path key = Files.writeString(
                elsewhere.resolve("key.pem"), "-----BEGIN PRIVATE KEY-----\nsecret!\n-----END PRIVATE KEY-----\n");
        Path pipe = makePipe(elsewhere.resolve("pipe"));
        Path missing = elsewhere.resolve("missing");
        for (Path file : List.of(key, pipe, missing, elsewhere)) {
            writeWithAuthorities("a.scrimp.json", file);

            assertThat(lines(read()))
                    .containsExactly("a.scrimp.json:1:69 backend-tls.ca: " + QuotedText.quote(file.toString())
                            + " has no usable certificates; check that the file exists, that this user may read it, and"
                            + " that it contains at most 16 KiB of certificates in PEM format");
        }
    }

    private void writeWithAuthorities(String name, Path authorities) throws IOException {
        write(
                name,
                "{\"name\": \"a\", \"port\": 1, \"protocol\": \"https\", \"backend-tls\": {\"ca\": \"" + authorities
                        + "\"}}");
    }

    private static Path makePipe(Path path) throws Exception {
        assertThat(new ProcessBuilder("mkfifo", path.toString()).start().waitFor())
                .isZero();
        return path;
    }

    private ApplicationDirectory.Reading read() {
        return new ApplicationDirectory(directory, List.of(), List.of()).read();
    }

    private List<String> lines(ApplicationDirectory.Reading reading) {
        return reading.problems().stream()
                .map(problem -> problem.toString().replace(directory + "/", ""))
                .toList();
    }

    private void write(String name, String text) throws IOException {
        Files.writeString(directory.resolve(name), text);
    }
}
