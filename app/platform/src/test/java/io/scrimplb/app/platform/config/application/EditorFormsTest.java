package io.scrimplb.app.platform.config.application;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.platform.config.TestSettings;
import io.scrimplb.app.platform.config.file.FileTimes;
import io.scrimplb.testing.TestClock;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An application file, as editors save it, gives the result of the clean file or one error. A tilde ends a line. */
class EditorFormsTest {
    private static final String HASH = "$2b$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW";

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(
            strings = {
                "\ufeffport: 1\ndomains:\n  - a.test\n",
                "port: 1\r\ndomains:\r\n  - a.test\r\n",
                "# blog\rport: 1\rdomains:\r  - a.test",
                "port: 1  \ndomains:\n  - a.test \n\n \n",
                "port:\t1\ndomains:\t\n  -\ta.test\t# “𝄞”\u00a0\n\t\n\t# end\n",
                "# 𝄞\nport\t:\t 1\t\ndomains:\t[\ta.test\t]\t",
                "{\n\t\"port\":\t1,\n\t\"domains\": [\n\t\t\"a.test\"\n\t]\n}\n",
                "---\nport: 1\ndomains: A.Test.\n"
            })
    void theFormOfAFileMakesNoDifference(String text) throws IOException {
        Application read = application(text);

        assertThat(read.applicationPort()).isOne();
        assertThat(read.domains()).containsExactly("a.test");
    }

    @Test
    void tabsAndQuotesWithinAValueStay() throws IOException {
        Application read = application("port:\t1\nerror-pages:\n  502:\t|\n    <p>\ta\n    \tb\n  503: '<p>\tc'\n"
                + "filters:\n  - respond: {status: 200, body: \"“d”\"}\n");

        assertThat(TestSettings.text(read.options().settings())).contains("<p>\\ta\\n\\tb", "<p>\\tc", "“d”");
    }

    @Test
    void aFileWithTabsCanBeEdited() throws Exception {
        write("blog.yaml", "port:\t1\t# ours\ndomains:\ta.test\n");
        ApplicationFile file = files().file("blog.yaml");

        assertThat(file.keys("blog")).isPresent();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            protected-paths: /admin,~allow: private                        | write "/admin"
            protected-paths: /admin, /api~allow: private                   | [/admin, /api]
            protected-paths: /admin"~allow: private                        | write "/admin"
            protected-paths: shop.test/admin~allow: private                | write "/admin"
            protected-paths: https://shop.test/admin~allow: private        | write "/admin"
            domains: shop.test~protected-paths: /shop.test/a~allow: ::1    | write "/a"
            filters: [{when: {paths: '/admin,'}, allow: private}]          | write "/admin"
            filters: [{when: {exact-paths: '/admin,'}, allow: private}]    | write "/admin"
            paths: /admin–panel                                            | typographic dash
            domains: “a.example.com”                                       | typographic quote
            domains: '“a.example.com”'                                     | typographic quote
            filters: [{when: {domains: “a.example.com”}, allow: private}]  | typographic quote
            domains: my–shop.example.com                                   | typographic dash
            domains: a\u200b.example.com                                   | invisible character
            domains: a.example.com\u00a0                                   | no-break space
            domains:~  – a.example.com                                     | typographic dash
            domains: straße.example.com                                    | xn--
            domains: STRAẞE.example.com                                    | xn--
            domains: οδός.example.com                                      | xn--
            allow: straße.example.com                                      | xn--
            domains:~  # - a.example.com                                   | is empty
            domains: [~  # a.example.com~  ]                               | is empty
            paths:~  # - /a                                                | is empty
            paths: []                                                      | is empty
            allow:~  # - private                                           | is empty
            protected-paths:~  # - /a~allow: private                       | is empty
            filters:~  - allow: private~    when:~      # paths: /a        | is empty
            filters: [{allow: private, unless: {paths: []}}]               | is empty
            login: {name: sso, groups: [“admins”]}                         | typographic quote
            login: {name: sso, emails: 'anna@my–shop.test'}                | typographic dash
            filters: [{auth: {users: {“anna”: HASH}}}]                     | typographic quote
            \u00a0\u00a0allow: private                                     | no-break space
            allow:\u00a0private~weight: 1                                  | no-break space
            hsts:~\tmax-age: 1d                                            | indent with spaces
            """)
    void whatCannotBeReadWithCertaintyIsRefusedWithItsCause(String keys, String cause) throws IOException {
        write("blog.yaml", "port: 1\n" + keys.replace('~', '\n').replace("HASH", HASH));

        ApplicationDirectory.Reading reading = files().read();

        assertThat(reading.applications()).isEmpty();
        assertThat(reading.problems()).singleElement().asString().contains("blog.yaml:", cause);
    }

    @ParameterizedTest
    @CsvSource({
        "Bücher.example.com, xn--bcher-kva.example.com",
        "*.bücher.example, *.xn--bcher-kva.example",
        "xn--strae-oqa.example.com, xn--strae-oqa.example.com",
        "例え。テスト, xn--r8jz45g.xn--zckzah",
        "my_shop.test, my_shop.test"
    })
    void aDomainBecomesWhatBrowsersSend(String written, String sent) throws IOException {
        assertThat(application("port: 1\ndomains: '" + written + "'").domains()).containsExactly(sent);
    }

    @Test
    void unusualPathsAndNamesAreStillValid() throws IOException {
        Application read =
                application("port: 1\ndomains: a.test\nprotected-paths: ['/a,b', /v1.2/admin, /wp-login.php]\n"
                        + "password: O’Brien:" + HASH);

        assertThat(TestSettings.text(read.options().settings())).contains("/a,b", "/v1.2/admin", "O’Brien");
    }

    @ParameterizedTest
    @CsvSource({"UTF-16, UTF-16", "UTF-16LE, UTF-16", "windows-1252, Windows-1252"})
    void anotherEncodingIsNamed(String encoding, String named) throws IOException {
        Files.writeString(directory.resolve("down.html"), "<p>Zurück", Charset.forName(encoding));
        Files.writeString(directory.resolve("shop.yaml"), "port: 1\n# Büro", Charset.forName(encoding));
        write("blog.yaml", "port: 1\nerror-pages: {502: down.html}");

        assertThat(files().read().problems())
                .hasSize(2)
                .allSatisfy(problem -> assertThat(problem.toString()).contains(named, "save the file as UTF-8"));
    }

    @Test
    void theCaseOfAnExtensionDoesNotMatterAndAMisnamedFileIsNamed() throws IOException {
        for (String name :
                List.of("blog.YAML", "shop.Yml", "wiki.yaml.txt", "old.yaml.bak", "off.yaml.disabled", "list.txt")) {
            write(name, "port: 1");
        }
        write("api.JSON", "{\"port\": 1}");

        ApplicationDirectory.Reading reading = newScan().scan();

        assertThat(reading.applications()).extracting(Application::name).containsExactly("api", "blog", "shop");
        assertThat(reading.problems()).isEmpty();
        assertThat(reading.warnings()).singleElement().asString().contains("wiki.yaml.txt", "rename");
    }

    @Test
    void aFileThatIsCommentedOutDefinesNothing() throws IOException {
        DirectoryScan scan = newScan();
        write("blog.yaml", "port: 1\n");
        assertThat(scan.scan().applications()).hasSize(1);

        write("blog.yaml", "---\n# port: 1\n");

        assertThat(scan.scan().applications()).isEmpty();
        assertThat(scan.scan().problems()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            allow:~  # - 10.0.0.1                          | false
            password:~  # - anna:HASH                      | false
            login:~  name: sso~  emails:~  # - a@b.test    | false
            filters:~  - auth:~      users:~        # anna | false
            password: ""                                   | false
            password:~  -                                  | false
            allow: " "                                     | false
            allow: 10.0.0.1~weigth: 1                      | true
            allow: 10.0.0.1~paths:~  # - /a                | true
            """)
    void theLastValidContentDoesNotReadmitTheLastEntryOfAnAccessList(String keys, boolean isKept) throws IOException {
        TestClock clock = new TestClock();
        DirectoryScan scan = new DirectoryScan(files(), clock, Map.of(), new FileTimes(Optional.empty(), ""));
        write("blog.yaml", "port: 1\ndomains: a.test\nallow: 10.0.0.1\n");
        scan.scan();

        write("blog.yaml", "port: 1\ndomains: a.test\n" + keys.replace('~', '\n'));
        scan.scan();
        clock.advance(Duration.ofSeconds(1));

        assertThat(scan.scan().applications()).hasSize(isKept ? 1 : 0);
        assertThat(scan.scan().problems()).isNotEmpty();
    }

    private DirectoryScan newScan() {
        return new DirectoryScan(files(), new TestClock(), Map.of(), new FileTimes(Optional.empty(), ""));
    }

    private Application application(String text) throws IOException {
        write("blog.yaml", text);
        ApplicationDirectory.Reading reading = files().read();
        assertThat(reading.problems()).isEmpty();
        return reading.applications().get(0);
    }

    private void write(String name, String text) throws IOException {
        Files.writeString(directory.resolve(name), text, StandardCharsets.UTF_8);
    }

    private ApplicationDirectory files() {
        return new ApplicationDirectory(directory, List.of(), List.of());
    }
}
