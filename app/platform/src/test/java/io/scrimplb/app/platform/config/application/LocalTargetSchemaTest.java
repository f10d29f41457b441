package io.scrimplb.app.platform.config.application;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.LocalTarget;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.platform.config.Loading;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.SharedConfigReader;
import io.scrimplb.app.platform.config.TestSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class LocalTargetSchemaTest {

    @TempDir
    Path directory;

    private static String json(String text) {
        return text.replace('\'', '"');
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
                    'files': '/srv', 'port': 80 | files: cannot be set together with port
                    'files': '/srv', 'address': 'unix:/s' | files: cannot be set together with address
                    'files': 'srv' | files.dir: must be a path that begins with /
                    'files': {'listing': true} | files.dir: is required
                    'files': {'dir': '/srv', 'fallback': '/../x'} | files.fallback: must be the path of a file within 'dir'
                    'files': {'dir': '/srv', 'fallback': '/index.php?$args'} | without a query
                    'files': {'dir': '/srv', 'index': '../x'} | must be the name of a file
                    'files': {'dir': '/srv', 'php': '/run/php.sock'} | files.php: must be 'unix:' followed by the absolute path
                    'files': {'dir': '/srv', 'php': 'unix//run/php.sock'} | files.php: must be 'unix:' followed by the absolute path
                    'files': {'dir': '/srv', 'php-root': '/app'} | files.php-root: requires 'php'
                    'files': {'dir': '/srv', 'php': 'php:9000', 'php-root': 'app'} | files.php-root: must be a path that begins with /
                    'files': {'dir': '/srv', 'root': '/srv'} | use "dir" in "files"
                    'files': {'dir': '/srv', 'no-scripts-in': '**/uploads'} | without wildcards
                    'files': {'dir': '/srv', 'internal': '/a/../b'} | must be a directory within 'dir'
                    'files': {'dir': '/srv', 'internal': '/'} | would block direct access to the whole site
                    'files': {'dir': '/srv', 'follow-links': 'storage'} | must be true, false or a directory
                    'files': '/srv', 'protocol': 'h2c' | protocol: must be 'http' when 'files' is set
                    'files': '/srv', 'proxy-protocol': 'v2' | proxy-protocol: cannot be combined with 'files'
                    'address': 'unix:app.sock' | address[0]: must be 'unix:' followed by the absolute path
                    """)
    void aMistakeGetsOneLine(String keys, String expected) {
        String file = json("{'backend-config': {'applications': [{'name': 'a', " + keys + "}]}}");

        assertThat(Loading.text(directory, "b.json", file).problems())
                .singleElement()
                .asString()
                .startsWith("b.json:1")
                .contains(expected);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "'files': '/etc'",
                "'files': '/etc', 'port': 80",
                "'address': 'unix:/s'",
                "'address': 'unix:/s', 'port': 80"
            })
    void theAdminApiRefusesPathsInAnAnnouncement(String keys) {
        assertThatThrownBy(() -> AnnouncementRequest.read("a", json("{" + keys + "}")))
                .isInstanceOf(ConfigException.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"'files': '/etc'", "'files': '/etc', 'address': 'h:1'", "'address': 'unix:/s'"})
    void theSharedConfigurationRefusesPaths(String keys) {
        for (String kind : List.of("static-backends", "applications")) {
            SharedConfigReader.Result read = SharedConfigReader.read(Map.of(kind, Map.of("a", json("{" + keys + "}"))));

            assertThat(read.problems()).isNotEmpty();
            assertThat(read.config().staticBackends()).isEmpty();
        }
    }

    @Test
    void aFileOfTheApplicationDirectoryMayNameOnlyWhatIsInAllowedDirs() throws IOException {
        Path allowed = Files.createDirectory(directory.resolve("www"));
        Files.createSymbolicLink(allowed.resolve("out"), directory);

        for (String keys : List.of(
                "'files': '@'",
                "'files': '@/new/site'",
                "'address': 'unix:@/s'",
                "'files': {'dir': '@', 'php': 'unix:@/s'}")) {
            assertThat(read(keys, allowed, List.of(allowed)).applications())
                    .as(keys)
                    .hasSize(1);
            assertThat(read(keys, allowed, List.of()).applications()).as(keys).isEmpty();
        }
        for (String keys : List.of(
                "'files': '/etc'",
                "'files': '@/..'",
                "'files': {'dir': '@', 'php': 'unix:@/s', 'php-root': '/etc'}",
                "'files': '@2'",
                "'files': {'dir': '@', 'follow-links': '/etc'}",
                "'files': {'dir': '@', 'internal': '/a=@/out'}",
                "'files': '@/out'",
                "'files': '@/out/new'",
                "'address': 'unix:/run/docker.sock'",
                "'files': {'dir': '@', 'php': 'unix:/run/php.sock'}")) {
            assertThat(read(keys, allowed, List.of(allowed)).problems())
                    .as(keys)
                    .singleElement()
                    .asString()
                    .contains("not within allowed-dirs");
        }
        assertThat(read("'files': {'dir': '@', 'php': '127.0.0.1:9000'}", allowed, List.of(allowed))
                        .applications())
                .isEmpty();
    }

    @Test
    void onlyFilesAreCompressedUnlessTheySayOtherwise() throws IOException {
        Map<String, String> announced = Map.of(
                "'files': '@'",
                "{'compress':true}",
                "'files': '@', 'compress': false",
                "{'compress':false}",
                "'address': 'unix:@/s'",
                "{}");
        for (Map.Entry<String, String> entry : announced.entrySet()) {
            Application application = read(entry.getKey(), directory, List.of(directory))
                    .applications()
                    .get(0);

            assertThat(TestSettings.text(application.options().settings())).isEqualTo(json(entry.getValue()));
        }
    }

    private ApplicationDirectory.Reading read(String keys, Path www, List<Path> allowed) throws IOException {
        Files.writeString(
                directory.resolve("a.scrimp.json"), json("{'name': 'a', " + keys.replace("@", www.toString()) + "}"));
        return new ApplicationDirectory(directory, allowed, List.of()).read();
    }

    @Test
    void theFlagNamesADirectoryOrASocketAndNeitherIsAnnounced() throws ConfigException {
        List<ApplicationFlag> flags = Stream.of("a=./public,a.test@8443", "b=unix:/run/b.sock,b.test")
                .map(ApplicationFlag::parse)
                .toList();

        List<Application> applications = Loading.nothing()
                .flags(new Overrides(
                        List.of(),
                        flags,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        false))
                .load()
                .config()
                .backend()
                .applications();

        assertThat(applications.get(0).local())
                .get()
                .extracting("dir")
                .isEqualTo(Path.of("public").toAbsolutePath());
        assertThat(applications.get(1).local())
                .contains(new LocalTarget.UnixSocket(Path.of("/run/b.sock"), AllowedDirs.ANY));
        assertThat(AnnouncementCodec.encode(new Announcement(1, null, applications))
                        .text())
                .doesNotContain("public", "b.sock");
    }
}
