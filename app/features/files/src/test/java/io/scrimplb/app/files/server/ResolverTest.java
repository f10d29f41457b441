package io.scrimplb.app.files.server;

import static io.scrimplb.app.model.problem.ProblemCode.arg;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.files.catalogue.FilesProblem;
import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.LocalTarget;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.application.ApplicationDirectory;
import io.scrimplb.testing.Patience;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the rules of a site in {@code www/site}, where {@code www} is the only allowed directory. */
final class ResolverTest {
    private static final String PHP = "php: 'unix:@/fpm.sock', fallback: /index.php";
    private static final String DENY = "Require all denied";

    @TempDir
    Path directory;

    private final List<Problem> refusals = new ArrayList<>();
    private LocalTarget.Directory settings;
    private String method = "GET";

    @BeforeEach
    void createSite() throws IOException {
        touch("index.php", "index.html", "d/a.txt", "d/a.css", "d/index.php", "d/sub/b.txt");
        configure(PHP);
    }

    @Test
    void namesTheMissingKeyWhenAScriptCannotRun() throws IOException {
        configure("listing: false");

        expect("/d/ 403");

        assertThat(refusals)
                .extracting(Problem::details)
                .singleElement()
                .asString()
                .contains("files.php");
    }

    /** A semicolon stands for a line break. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            true  | false | Require all denied;Satisfy All
            true  | false | \uFEFFDENY  from ALL # private
            true  | false | Order deny,allow;Deny from all
            true  | false | Order allow,deny
            true  | true  | AuthType Basic;Require valid-user
            true  | true  | Require all granted;<If "true">;Require all denied;</If>
            true  | true  | <RequireAll>;Require all granted;Require not ip 10.0.0.1;</RequireAll>
            true  | true  | SSLRequireSSL
            true  | false | Order Allow,Deny;Allow from all;Deny from all
            true  | false | Require all \\;denied
            true  | false | <IfModule mod_authz_core.c>;Require all denied;</IfModule>;<IfModule !mod_authz_core.c>;Deny from all;</IfModule>
            true  | false | <IfModule !mod_authz_core.c>;<IfModule !mod_access_compat.c>;Deny from all;</IfModule>;</IfModule>
            true  | false | <IfVersion < 2.4>;Deny from all;</IfVersion>
            true  | false | <IfVersion >= 2.4>;Require all denied;</IfVersion>
            true  | false | <Files *>;Deny from all;</Files>
            true  | false | <Files ~ "^.*$">;Require all denied;</Files>
            true  | false | </Files>;<FilesMatch ".*">;Require all denied
            true  | false | RewriteEngine On;RewriteRule .* - [F,L]
            true  | true  | <RequireAll>;Require ip 10.0.0.1;Require all denied;</RequireAll>
            true  | false | Require all denied;<If "false">;Require all granted;</If>
            true  | false | Deny from all;<If "false">;Allow from all;</If>
            true  | false | Deny from all;<Limit OPTIONS>;Allow from all;</Limit>
            true  | false | <Limit GET POST>;Deny from all;</Limit>
            true  | false | <Limit GET>;Require all denied;</Limit>
            true  | false | RedirectMatch 403 ^/.*$
            true  | false | Redirect 404 /
            true  | false | RewriteRule ^(.+) - [F]
            false | false | RedirectMatch 403 ^/$
            false | false | Order allow,deny;<Limit GET>;Allow from all;</Limit>;<Limit PUT>;Deny from all;</Limit>
            false | false | ;# Deny from all;Options -Indexes
            false | false | Order deny,allow;Deny from all;Allow from all
            false | false | <IfModule !mod_rewrite.c>;Require all denied;</IfModule>
            false | false | <Files "*.sql">;Require all denied;</Files>
            false | false | RewriteCond %{REQUEST_FILENAME} !-f;RewriteRule . /index.php [L]
            true  | true  | Order deny,allow;Deny from all;Allow from 10.0.0.1
            true  | true  | Order allow,deny;Allow from all;Deny from 10.0.0.1
            true  | true  | Require all denied;Require ip 10.0.0.1
            true  | true  | Deny from all;Require valid-user;Satisfy any
            false | false | <LimitExcept GET>;Require all denied;</LimitExcept>
            true  | true  | <FilesMatch "(">;Require all denied;</FilesMatch>
            true  | true  | RewriteCond %{HTTP_REFERER} spam;RewriteRule .* - [F]
            true  | false | <IfVersion < 2.5>;Require all denied;</IfVersion>;Allow from all
            true  | false | <IfVersion !< 2.4>;Require all denied;</IfVersion>;Allow from all
            true  | false | Require all denied;<IfVersion >= 3>;Require all granted;</IfVersion>
            true  | true  | <IfVersion !~ ^1>;Require all denied;</IfVersion>;Allow from all
            false | false | <IfVersion < 2.4>;Deny from all;</IfVersion>;Require all granted
            true  | true  | <If "true">;Require all denied;</If>;<Files *>;Require all granted;</Files>
            false | true  | RewriteCond %{QUERY_STRING} base64_encode [OR];RewriteCond %{QUERY_STRING} GLOBALS;RewriteRule .* index.php [F]
            false | true  | 'RewriteCond %{REQUEST_URI} ({{|}}|{%|%}) [OR];RewriteCond %{QUERY_STRING} (<|%3C);RewriteRule .* - [F]'
            false | true  | RewriteCond %{REQUEST_METHOD} ^TRACE;RewriteRule .* - [F]
            true  | true  | 'RewriteCond %{REQUEST_METHOD} ^(TRACE|GET);RewriteRule .* - [F]'
            true  | true  | RewriteCond %{QUERY_STRING} !key=1;RewriteRule .* - [F]
            true  | true  | RewriteCond %{QUERY_STRING} ^$;RewriteRule .* - [F]
            true  | true  | RewriteCond %{REQUEST_URI} ^/d [OR];RewriteCond %{QUERY_STRING} a;RewriteRule .* - [F]
            true  | true  | RewriteCond %{QUERY_STRING} a;RewriteRule .* - [F];RewriteRule .* - [F]
            false | false | RewriteRule ^config - [R=404,L]
            """)
    void obeysUnconditionalRulesAndClosesWhatTheOthersCover(boolean closed, boolean reported, String text)
            throws IOException {
        write("d/.htaccess", text.replace(";", "\r\n"));

        for (String path : List.of("/d", "/d/", "/d/a.txt", "/d/sub/b.txt", "/d/index.php/x", "/d/missing")) {
            assertThat(answer(path).equals("403")).as(path).isEqualTo(closed);
        }
        assertThat(HtaccessParser.read(file("d"), method).unsupportedLines().isEmpty())
                .isNotEqualTo(reported);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            /d/a.txt     | <Files a.txt>;Require valid-user;</Files>
            /d/sub/b.txt | RewriteRule ^SUB/ - [NC,R=404]
            /alias/b.txt | RewriteRule ^sub/ - [F]
            /d/a.txt     | RewriteRule !css$ - [F]
            /d/          | RewriteRule ^$ - [F]
            /d/a.txt     | RewriteCond %{HTTP_REFERER} spam;RewriteRule txt$ - [F]
            /d/sub/b.txt | Redirect 403 /d/sub
            /d/route/x   | RedirectMatch 404 ^/d/route/x
            /d/          | php_flag engine off
            """)
    void aRuleClosesOnlyWhatItCovers(String closed, String text) throws IOException {
        write("d/.htaccess", text.replace(';', '\n'));
        link("alias", "d/sub");

        expect(closed + " 403", "/d/a.css file /d/a.css", "/ run /index.php");
    }

    @Test
    void aRuleForSomeMethodsClosesOnlyThoseAndSaysWhy() throws IOException {
        write("d/.htaccess", "<LimitExcept GET>\nRequire valid-user\n</LimitExcept>");
        method = "HEAD";
        expect("/d/ run /d/index.php");

        method = "POST";
        expect("/d/ 403");
        assertThat(refusals).map(Problem::details).singleElement().asString().contains("d/.htaccess", "line 2");
    }

    @Test
    void aFileSectionOrASubdirectoryCanGrantAccessAgain() throws IOException {
        write("d/.htaccess", DENY + "\n<FilesMatch \"^a\\.(css|js)$\">\nRequire all granted\n</FilesMatch>");
        write("d/sub/.htaccess", "Require all granted");
        expect("/d/a.css file /d/a.css", "/d/a.txt 403", "/d/index.php/a.css 403", "/d/sub/b.txt file /d/sub/b.txt");

        write("d/sub/.htaccess", "Require valid-user");
        expect("/d/sub/b.txt 403");

        write("d/sub/.htaccess", DENY);
        touch("d/sub/a.css");
        expect("/d/sub/a.css 403");
    }

    @Test
    void aSubdirectoryLiftsNeitherAConditionalDenialNorOneThatItMergesWith() throws IOException {
        write("d/.htaccess", "<If true>\n" + DENY + "\n</If>");
        write("d/sub/.htaccess", "Require all granted");
        expect("/d/sub/b.txt 403");

        write("d/.htaccess", "Require ip 10.0.0.1");
        write("d/sub/.htaccess", "AuthMerging And\nRequire all granted");
        expect("/d/sub/b.txt 403");

        write("d/.htaccess", "");
        expect("/d/sub/b.txt file /d/sub/b.txt");
    }

    @Test
    void noLinkLeadsIntoOrOutOfAClosedDirectory() throws IOException {
        write("../../etc/htaccess", DENY);
        link("d/.htaccess", "../../../etc/htaccess");
        link("alias", "d/sub");
        link("index.html.gz", "d/a.txt");
        link("open/index.html", "../d/a.txt");
        link("d/back", "..");

        expect("/alias/b.txt 403", "/alias/missing 403", "/open/ 403", "/d/back/index.html 403");
        DocumentRoot root = new DocumentRoot(settings, refusal -> {});
        for (String path : List.of("/index.html.gz", "/d", "/alias", "/d/back/index.html")) {
            assertThat(new Resolver(settings, root, method)
                            .maySend(root.find(path).orElseThrow()))
                    .as(path)
                    .isFalse();
        }
    }

    @Test
    void anHtaccessThatIsUnreadableOrExceedsALimitClosesItsDirectory() throws IOException {
        write("d/sub/.htaccess", "Require all granted");
        for (String text : List.of(
                "#".repeat(HtaccessParser.MAX_BYTES + 1),
                ("<FilesMatch " + "a?".repeat(500) + ">\nRequire all granted\n</FilesMatch>\n").repeat(20),
                "<IfModule a>\n".repeat(HtaccessParser.MAX_NESTING),
                "<Files a>\nRequire all granted\n</Files>\n".repeat(Htaccess.MAX_RULES + 1))) {
            write("d/.htaccess", text);
            expect("/d/sub/b.txt 403");
        }
        Files.delete(file("d/.htaccess"));
        link("d/.htaccess", "gone");
        expect("/d/sub/b.txt 403");
        assertThat(refusals).hasSize(5).allMatch(problem -> problem.code() == FilesProblem.HTACCESS_UNREADABLE);
    }

    @Test
    void aNewHtaccessAppliesToTheNextRequest() throws IOException {
        FileTime longAgo = FileTime.from(Instant.EPOCH);
        Files.setLastModifiedTime(file("d"), longAgo);
        expect("/d/a.txt file /d/a.txt");
        link("d/.htaccess", "gone");
        expect("/d/a.txt 403");

        Files.delete(file("d/.htaccess"));
        Files.setLastModifiedTime(file("d"), longAgo);
        expect("/d/a.txt file /d/a.txt");
        write("d/.htaccess", DENY);
        Files.setLastModifiedTime(file("d"), longAgo);
        expect("/d/a.txt 403");
    }

    @Test
    void dotSegmentsDoNotLeaveTheRoot() throws IOException {
        touch("../other/a");
        DocumentRoot root = new DocumentRoot(settings, refusal -> {});

        assertThat(root.find("/d/../../other/a")).isEmpty();
        assertThat(root.find("/d/../index.html").orElseThrow().real())
                .isEqualTo(file("index.html").toRealPath());
    }

    @Test
    void aPatternThatBacktracksEndlesslyDeniesTheRequest() throws IOException {
        write(".htaccess", "<FilesMatch (.*a){20}b>\nRequire all granted\n</FilesMatch>");
        expect("/" + "a".repeat(200) + " 403");

        for (String withoutReading :
                List.of("(|)".repeat(60), "^?".repeat(60), "((){999999}){999999}", "()\\1{2000000000}")) {
            write(".htaccess", "<FilesMatch " + withoutReading + "\\z>\nRequire all granted\n</FilesMatch>");
            expect("/a 403");
        }
    }

    @Test
    void understandsTheUsualSyntaxOfPatterns() throws IOException {
        write(
                ".htaccess",
                "<FilesMatch (?i)(?<!ok)\\.(?:sql|sw[op]|v\\d{1,2})(~|\\.bak)?$|^#.*?#$|^x(?!y)[^](|]+\\b>\n" + DENY);
        expect("/a.SQL 403", "/a.swp.bak 403", "/a.v12~ 403", "/#a# 403", "/xz 403");
        expect("/ok.sql run /index.php", "/a.v123 run /index.php", "/xy run /index.php");
    }

    @Test
    void aFileIsParsedAgainOnlyAfterOthersHaveFilledTheCache() throws IOException {
        write(".htaccess", DENY);
        HtaccessParser.Result first = HtaccessParser.read(file(""), method);
        assertThat(HtaccessParser.read(file(""), method)).isSameAs(first);

        for (int i = 0; i <= HtaccessParser.MAX_CACHED_BYTES / HtaccessParser.MAX_BYTES; i++) {
            write("d/.htaccess", "#".repeat(HtaccessParser.MAX_BYTES - i));
            HtaccessParser.read(file("d"), method);
        }
        assertThat(HtaccessParser.read(file(""), method)).isEqualTo(first).isNotSameAs(first);
    }

    @Test
    void judgesTheScriptThatWouldRun() throws IOException {
        touch("w/uploads/d/index.php", "w/uploads/a.png", "w/my-uploads/a.php", "w/d/a.php", "store/a.php");
        link("alias.php", "w/uploads/d/index.php");
        link("x/uploads", "../store");
        link("y", "d");
        configure(PHP + ", no-scripts-in: [uploads, /d/]");

        for (String path :
                List.of("/w/uploads/d/", "/w/uploads/d/index.php/a.png", "/alias.php", "/x/uploads/a.php", "/y/")) {
            expect(path + " 403");
        }
        expect(
                "/w/uploads/a.png file /w/uploads/a.png",
                "/w/uploads/missing run /index.php",
                "/index.php/uploads/a.php run /index.php",
                "/w/my-uploads/a.php run /w/my-uploads/a.php",
                "/w/d/a.php run /w/d/a.php");

        configure("php: 'unix:@/s', fallback: /d/index.php, no-scripts-in: '@/site/d'");
        expect("/missing 403");
    }

    @Test
    void uploadedScriptsRunOnlyIfTheSiteAsksForIt() throws IOException {
        touch("uploads/x.php", "w/Uploads/2027/x.php", "uploads/a.png", "uploads.php");

        expect("/uploads/x.php 403", "/w/Uploads/2027/x.php/a.png 403");
        assertThat(refusals.toString()).contains("no-scripts-in: []");
        expect("/uploads/a.png file /uploads/a.png", "/uploads.php run /uploads.php");

        configure(PHP + ", no-scripts-in: ");
        expect("/uploads/x.php 403");

        configure(PHP + ", no-scripts-in: []");
        expect("/uploads/x.php run /uploads/x.php");
    }

    /** A semicolon stands for a line break. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            UTF-16       | Require all denied                                 | UTF-16
            UTF-16LE     | Require all denied                                 | UTF-16
            UTF-16BE     | # private;Require all denied                       | UTF-16
            UTF-16LE     | # private;Require all denied                       | UTF-16
            UTF-8        | Require\u00a0all denied                            | line 1 contains a no-break space
            UTF-8        | # private;\u00a0Require all denied                 | line 2 contains a no-break space
            UTF-8        | Re\u200bquire all denied                           | invisible character
            UTF-8        | Require all granted;Deny from\u00a0all             | line 2
            UTF-8        | <Files “a.txt”>;Require all denied;</Files>        | typographic quote
            UTF-8        | <Limit GET\u00a0POST>;Require all denied;</Limit>  | no-break space
            UTF-8        | RewriteRule .* -\u00a0[F]                          | no-break space
            UTF-8        | RedirectMatch 403\u00a0.*                          | no-break space
            windows-1252 | Require\u00a0all denied                            | line 1
            windows-1252 | <Files “a.txt”>;Require all denied;</Files>        | line 1
            """)
    void anAccessFileThatCannotBeReadWithCertaintyClosesItsDirectory(String encoding, String text, String cause)
            throws IOException {
        Files.writeString(file("d/.htaccess"), text.replace(";", "\r\n"), Charset.forName(encoding));

        expect("/d/a.txt 403", "/d/sub/b.txt 403", "/index.html file /index.html");
        assertThat(refusals.toString()).contains(cause);
    }

    @ParameterizedTest
    @CsvSource({"UTF-8", "windows-1252"})
    void bytesInCommentsAndTextsCloseNothing(String encoding) throws IOException {
        String text = """
                # “Geschützt”\u00a0– \0
                \tRequire all granted # für\u00a0alle
                ErrorDocument 404 "Nicht\u00a0gefunden – “leider”"
                RewriteRule ^über–uns$ /about [R=301,L]
                """;
        Files.writeString(file("d/.htaccess"), text, Charset.forName(encoding));

        expect("/d/a.txt file /d/a.txt");
    }

    @Test
    void missingScriptsReachOnlyTheFrontController() throws IOException {
        expect(
                "/contact.php run /index.php",
                "/d/old.php/x run /index.php",
                "/wiki/.NET run /index.php",
                "/d/a.txt/x.php run /index.php",
                "/.git/x.php 404",
                "/d/.env 404",
                "/missing.css run /index.php");
        configure("php: 'unix:@/s', spa: true");
        expect("/contact.php 404", "/d/a.txt/x.php 404");
    }

    @Test
    void theIncludedFilesOfAPhpSiteAreNotSentButItsScriptsForBrowsersAre() throws IOException {
        touch("config.inc", "config.INC.bak", "tool.phar", "menu.inc.js");

        expect("/config.inc 404", "/config.INC.bak 404", "/tool.phar 404", "/menu.inc.js file /menu.inc.js");

        configure("listing: false");
        expect("/config.inc file /config.inc");
    }

    @Test
    void sourceIsKnownByTheNameOfALinkAsWellAsByThatOfItsTarget() throws IOException {
        link("config.php", "d/a.txt");

        expect("/config.php 404");
    }

    @Test
    void aFileHasNoSecondPathWithASlash() throws IOException {
        configure("listing: false");

        expect("/d/a.txt/ 404");
    }

    @Test
    void followsLinksOnlyWhereTheSiteAsksAndTheOperatorAllows() throws IOException {
        touch("../storage/a.png", "../storage/closed/sub/a", "../.env", "../other/a", "../../outside/a");
        write("../.htaccess", DENY);
        write("../storage/closed/.htaccess", DENY);
        link("storage", "../storage");
        link("closed", "../storage/closed/sub");
        link("../storage/env", "../.env");
        link("other", "../other");
        link("outside", "../../outside");

        configure("follow-links: false");
        expect("/storage/a.png 404");
        assertThat(refusals.get(0).details()).contains(file("storage") + " is not followed", "files.follow-links");

        configure("follow-links: true");
        expect("/storage/a.png file /storage/a.png", "/outside/a 404", "/closed/a 403", "/storage/env 403");
        Files.delete(file("../.htaccess"));
        expect("/storage/env 404");

        configure("follow-links: ['@/storage', '@/later']");
        link("../later", "../outside");
        expect("/storage/a.png file /storage/a.png", "/other/a 404", "/outside/a 404");
    }

    @Test
    void aNeighbourWhoseNameBeginsWithThatOfAPermittedDirectoryIsOutside() throws IOException {
        touch("../site-private/key", "../storage/a.png", "../storage-private/key");
        link("private", "../site-private");
        link("key", "../site-private/key");
        link("storage", "../storage");
        link("../storage/key", "../storage-private/key");
        configure("listing: true, follow-links: '@/storage'");

        expect("/key 404", "/private/key 404", "/private/ 404", "/storage/key 404");
        expect("/storage/a.png file /storage/a.png");
        assertThat(refusals).hasSize(4).allMatch(problem -> problem.code() == FilesProblem.LINK_NOT_FOLLOWED);
    }

    @Test
    void aScriptCannotLeaveAllowedDirsByReplacingItsStorageWithALink() throws IOException {
        touch("../../outside/a");
        link("storage", "../storage");
        configure(PHP + ", follow-links: '@/storage', internal: '/dl=@/uploads'");
        // The main configuration file may name any path.
        settings = new LocalTarget.Directory(
                settings.dir(),
                settings.index(),
                settings.fallback(),
                false,
                settings.php(),
                AllowedDirs.unrestricted(List.of(file(".."))),
                settings.rules());
        link("../storage", "../outside");
        expect("/storage/a run /index.php");

        link("../uploads", "../outside");
        Resolver resolver = new Resolver(settings, new DocumentRoot(settings, refusal -> {}), method);
        assertThatThrownBy(() -> resolver.internal("/dl/a")).hasMessageContaining("outside allowed-dirs");
    }

    @Test
    void onlyScriptsReachInternalDirectories() throws IOException {
        touch("../store/a.pdf", "d/.env", "d2/a");
        link("alias", "d");
        link("../store/out", "../site/index.html");
        configure(PHP + ", internal: [d, '/dl=@/store']");
        expect("/d/a.txt 404", "/d/ 404", "/d/index.php 404", "/alias/a.txt 404", "/dl/a.pdf 404", "/d2/a file /d2/a");

        write("d/.htaccess", DENY);
        DocumentRoot root = new DocumentRoot(settings, refusal -> {});
        Resolver resolver = new Resolver(settings, root, method);
        for (String row : List.of(
                "/d/a.txt file /d/a.txt",
                "/dl/a.pdf file /dl/a.pdf",
                "/d2/a 502",
                "/d/index.php 404",
                "/d/.env 404",
                "/d/sub/ 404",
                "/dl 404",
                "/dl/out 404")) {
            String[] cells = row.split(" ", 2);
            assertThat(describe(resolver.internal(cells[0]), root)).as(row).isEqualTo(cells[1]);
        }
    }

    @ParameterizedTest
    @CsvSource({"spa: true", "fallback: /index.html", "fallback: index.html"})
    void aSinglePageIsRevalidatedAndDoesNotReplaceAssets(String keys) throws IOException {
        configure(keys);
        for (String path : List.of("/", "/index.html", "/users/j.doe", "/v1.2/", "/d/sub", "/a.js/edit")) {
            expect(path + " no-cache /index.html");
        }
        expect("/app-1.js 404", "/a.CSS 404", "/a.js.map 404", "/favicon.ico 404", "/d/a.css file /d/a.css");
    }

    @Test
    void aSingleFileAnswersEveryPathAndHidesItsNeighbours() throws IOException {
        configure("@/site/d/a.txt", "listing: true");
        expect("/ file /a.txt", "/a.css file /a.txt", "/sub/ file /a.txt");
        configure("@/site/index.php", "listing: true");
        expect("/ 404");
        configure("@/site/index.php", "php: 'unix:@/s'");
        expect("/d/index.php run /index.php");

        touch(".env");
        link("settings.txt", ".env");
        configure("@/site/settings.txt", "listing: false");
        expect("/ 404");
    }

    @Test
    void theSurveyReportsOnlyPublicDirectoriesAndIsLimited() throws IOException {
        write("d/sub/.htaccess", "AuthType Basic\nRequire user anna");
        write("private/.htaccess", "Require valid-user");
        link("d/loop", "..");
        configure("internal: /private");
        assertThat(SiteSurvey.run(settings, Patience.PATIENCE))
                .map(Problem::details)
                .singleElement()
                .asString()
                .contains("d/sub/.htaccess", "line 2")
                .doesNotContain("anna");

        for (int i = 0; i <= SiteSurvey.MAX_FINDINGS; i++) {
            link("out" + i, "../..");
        }
        assertThat(SiteSurvey.run(settings, Patience.PATIENCE))
                .hasSize(SiteSurvey.MAX_FINDINGS + 1)
                .map(Problem::code)
                .endsWith(FilesProblem.HTACCESS_SEARCH_INCOMPLETE);
    }

    @Test
    void eachRefusalIsLoggedOncePerPeriod() {
        List<String> lines = new ArrayList<>();
        AtomicReference<Instant> now = new AtomicReference<>(Instant.EPOCH);
        RefusalLog log = new RefusalLog(now::get, lines::add);
        for (int i = 0; i < 1000; i++) {
            log.accept(FilesProblem.LINK_NOT_FOLLOWED.of(arg("link", "/link" + i / 30), arg("target", "/target")));
        }
        assertThat(lines).hasSize(RefusalLog.MAX_LINES_PER_PERIOD).doesNotHaveDuplicates();

        now.set(Instant.EPOCH.plus(RefusalLog.PERIOD));
        log.accept(FilesProblem.LINK_NOT_FOLLOWED.of(arg("link", "/link0"), arg("target", "/target")));
        assertThat(lines).hasSize(RefusalLog.MAX_LINES_PER_PERIOD + 1);
    }

    private void configure(String keys) throws IOException {
        configure("@/site", keys);
    }

    private void configure(String dir, String keys) throws IOException {
        write(
                "../../apps/a.yaml",
                ("files: {dir: '" + dir + "', " + keys + "}")
                        .replace("@", file("..").toString()));
        var reading = new ApplicationDirectory(directory.resolve("apps"), List.of(file("..")), List.of()).read();
        assertThat(reading.problems()).isEmpty();
        settings = (LocalTarget.Directory) reading.applications().get(0).local().orElseThrow();
    }

    /** Each row consists of a path and its expected answer. */
    private void expect(String... rows) throws IOException {
        for (String row : rows) {
            String path = row.substring(0, row.indexOf(' '));
            assertThat(path + " " + answer(path)).isEqualTo(row);
        }
    }

    private String answer(String path) throws IOException {
        DocumentRoot root = new DocumentRoot(settings, refusals::add);
        return describe(new Resolver(settings, root, method).resolve(path, false), root);
    }

    private static String describe(Resolver.Answer answer, DocumentRoot root) throws IOException {
        if (answer instanceof Resolver.StaticFile found) {
            root.open(found.file()).close();
            return (found.revalidate() ? "no-cache " : "file ") + found.file().path();
        }
        if (answer instanceof Resolver.Script script) {
            return "run " + script.file().path();
        }
        return answer instanceof Resolver.Refusal refusal
                ? String.valueOf(refusal.status().code())
                : answer.toString();
    }

    private Path file(String name) throws IOException {
        Path file = directory.resolve("www/site").resolve(name).normalize();
        Files.createDirectories(file.getParent());
        return file;
    }

    private void touch(String... names) throws IOException {
        for (String name : names) {
            write(name, name);
        }
    }

    private void write(String name, String text) throws IOException {
        Files.writeString(file(name), text);
    }

    private void link(String name, String target) throws IOException {
        Files.createSymbolicLink(file(name), Path.of(target));
    }
}
