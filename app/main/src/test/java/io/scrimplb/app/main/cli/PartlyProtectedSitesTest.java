package io.scrimplb.app.main.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.platform.cli.AdminClient;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The key {@code protected-paths} in files and overrides, and paths below a protected site. */
@Tag(Part.SLOW)
class PartlyProtectedSitesTest {
    /** The hash of "secret". */
    private static final String HASH = "$2y$04$d9iTmJH4dTLNodKyL9UN/O6uG4sC0J1mSu57xezTwM10VXPGkQnvS";

    private static final String ANNA = "'password': 'anna:" + HASH + "'";
    private static final String BOB = "'password': 'bob:" + HASH + "'";
    private static final String ADMIN = ", 'protected-paths': '/admin'";
    private static final String OVERRIDE = "config/applications/site";
    private static final String OTHERS = "192.0.2.0/24";

    @TempDir
    private Path directory;

    private CommandedBalancer balancer;

    @BeforeEach
    void start() throws Exception {
        balancer = new CommandedBalancer(directory);
    }

    @AfterEach
    void stop() {
        balancer.close();
    }

    private AdminClient.Reply put(String path, String keys) throws IOException {
        return balancer.send(CommandedBalancer.ADMIN_TOKEN, "PUT", path, "{" + keys.replace('\'', '"') + "}");
    }

    private String get(String path) throws IOException {
        return balancer.send(CommandedBalancer.ADMIN_TOKEN, "GET", path, "").body();
    }

    /** Defines the site without a file, as the labels of a container do. */
    private void announce(String keys) throws IOException {
        var reply = put("announcements/site", "'port': " + balancer.originPort() + ", 'domains': ['a.test'], " + keys);
        assertThat(reply.ok()).as(reply.body()).isTrue();
    }

    private String add(String name, String route, String... options) {
        List<String> line = new ArrayList<>(List.of("add", name + "=" + balancer.originPort() + "," + route));
        line.addAll(List.of(options));
        return balancer.command(line.toArray(String[]::new));
    }

    /** Returns the statuses that a client without a valid password gets. */
    private List<Integer> stranger(String... paths) throws IOException {
        List<Integer> statuses = new ArrayList<>();
        for (String path : paths) {
            statuses.add(balancer.status(path, "anna:wrong"));
        }
        return statuses;
    }

    @Test
    void addProtectsAPathInAllItsSpellingsAndShowsIt() throws Exception {
        assertThat(add("site", "a.test", "--allow", OTHERS, "--protected-paths", "/admin"))
                .contains("allow applies only to /admin");

        assertThat(stranger("/", "/administrator")).containsOnly(200);
        assertThat(stranger("/admin", "/admin/x", "/ADMIN", "/index.php/admin", "//admin", "/x/..;/admin"))
                .isSubsetOf(400, 403);
        assertThat(balancer.command("show", "site")).contains("(only for /admin)");
        assertThat(balancer.command("explain", "http://a.test:" + balancer.port() + "/"))
                .contains("skipped");
        assertThat(get("overview")).containsPattern("\"partly\" ?: ?\\[ ?\"allow\"");
    }

    @Test
    void addExtendsThePathsOfAFileAndRemovesThemWithTheLastProtection() throws Exception {
        add("site", "a.test", "--allow", OTHERS, "--protected-paths", "/admin");

        balancer.command("add", "site", "--protected-paths", "/b,/c");
        assertThat(stranger("/", "/admin", "/b", "/c")).containsExactly(200, 403, 403, 403);

        assertThat(balancer.refusal("add", "site", "--unset", "protected-paths", "--protected-paths", ""))
                .contains("protected-paths");
        assertThat(stranger("/admin")).containsOnly(403);

        balancer.command("add", "site", "--unset", "allow");
        assertThat(stranger("/admin")).containsOnly(200);
        assertThat(Files.readString(directory.resolve("apps.d/site.yaml"))).doesNotContain("protected-paths");
    }

    @Test
    void addDoesNotLimitAPasswordInPassing() throws Exception {
        Files.writeString(
                directory.resolve("apps.d/site.yaml"),
                "port: %d\ndomains: a.test\npassword: anna:%s\n".formatted(balancer.originPort(), HASH));
        balancer.command("reload");
        await().until(() -> stranger("/").equals(List.of(401)));

        assertThat(balancer.refusal("add", "site", "--allow", OTHERS, "--protected-paths", "/admin"))
                .contains("would also limit its password", "scrimp add site --protected-paths /admin");
        assertThat(stranger("/")).containsOnly(401);

        assertThat(balancer.command("add", "site", "--protected-paths", "/admin"))
                .contains("password applies only to /admin");
        balancer.command("add", "site", "--allow", OTHERS, "--protected-paths", "/admin");
        assertThat(stranger("/", "/admin")).containsExactly(200, 403);
    }

    @Test
    void anOverrideProtectsAPathOfAnOpenDefinition() throws Exception {
        announce("'compress': true");
        assertThat(balancer.refusal("add", "site", "--protected-paths", "/admin"))
                .contains("needs --password");

        balancer.command("add", "site", "--allow", OTHERS, "--protected-paths", "/admin");
        assertThat(stranger("/", "/admin")).containsExactly(200, 403);

        balancer.command("add", "site", "--unset", "protected-paths");
        assertThat(stranger("/", "/admin")).containsOnly(403);

        balancer.command("add", "site", "--protected-paths", "/b");
        balancer.command("add", "site", "--unset", "allow");
        assertThat(stranger("/", "/b")).containsOnly(200);
    }

    @Test
    void anOverrideNeverLimitsTheProtectionOfTheDefinition() throws Exception {
        announce(ANNA + ", 'allow': '127.0.0.0/8'");

        assertThat(balancer.refusal("add", "site", "--protected-paths", "/admin"))
                .contains("set protected-paths there");
        assertThat(put(OVERRIDE, BOB + ADMIN + ", 'replace': ['password']").body())
                .contains("'public: true'", "protected-paths there");

        assertThat(balancer.command("add", "site", "--allow", OTHERS, "--protected-paths", "/admin"))
                .contains("allow in the labels or the file of site applies as well");
        assertThat(stranger("/", "/admin")).containsExactly(401, 401);
        assertThat(balancer.status("/", "anna:secret")).isEqualTo(200);
        assertThat(balancer.status("/admin", "anna:secret")).isEqualTo(403);
        assertThat(get(OVERRIDE)).doesNotContain("\"replace\"");
    }

    @Test
    void anOverrideOfAPartlyProtectedDefinitionKeepsItsPathsOrAddsToThem() throws Exception {
        announce("'allow': '" + OTHERS + "'" + ADMIN);

        balancer.command("add", "site", "--allow", "10.0.0.1");
        assertThat(stranger("/", "/admin")).containsExactly(200, 403);
        balancer.command("add", "site", "--unset", "allow");
        assertThat(get(OVERRIDE)).doesNotContain("protected-paths");

        balancer.command("add", "site", "--protected-paths", "/b");
        assertThat(stranger("/", "/admin", "/b")).containsExactly(200, 403, 403);
        assertThat(balancer.refusal("add", "site", "--unset", "protected-paths", "--protected-paths", "/b"))
                .contains("'public: true'", "protected-paths there");

        balancer.command("add", "site", "--unset", "allow");
        assertThat(stranger("/", "/admin", "/b")).containsExactly(200, 403, 200);
    }

    @Test
    void aDefinitionThatProtectsMoreLaterIsNotLimitedByItsOverride() throws Exception {
        announce(ANNA + ADMIN);
        put(OVERRIDE, BOB + ADMIN + ", 'replace': ['password']");
        assertThat(balancer.status("/admin", "bob:secret")).isEqualTo(200);
        assertThat(stranger("/", "/admin")).containsExactly(200, 401);

        announce(ANNA);
        assertThat(stranger("/", "/admin")).containsOnly(401);
        assertThat(balancer.status("/", "bob:secret")).isEqualTo(200);
        assertThat(balancer.status("/", "anna:secret")).isEqualTo(401);

        balancer.command("add", "site", "--unset", "password");
        assertThat(balancer.status("/admin", "anna:secret")).isEqualTo(200);
        assertThat(stranger("/", "/admin")).containsOnly(401);
    }

    @Test
    void addTellsWhatAPathBelowAProtectedSiteInherits() throws Exception {
        add("wiki", "a.test", "--allow", OTHERS);

        assertThat(add("api", "a.test/api"))
                .contains("note: api inherits an allow list (" + OTHERS + ") from wiki", "scrimp add api --public");
        assertThat(stranger("/", "/api")).containsOnly(403);
        assertThat(get("status")).doesNotContain("inherits");

        assertThat(add("deeper", "a.test/api/v1")).contains("deeper inherits an allow list");
        assertThat(add("own", "a.test/own", "--allow", "10.0.0.1")).doesNotContain("inherits");
        assertThat(add("elsewhere", "b.test/api")).doesNotContain("inherits");
    }

    @Test
    void aPathInheritsOnlyIfTheSiteHasProtectionOfItsOwnThere() throws Exception {
        put("config/defaults/applications", "'allow': '127.0.0.0/8'");
        add("wiki", "a.test", "--allow", OTHERS, "--protected-paths", "/admin,/shop/admin");

        assertThat(add("api", "a.test/api")).doesNotContain("inherits");
        assertThat(add("below", "a.test/admin/api")).contains("below inherits an allow list", "from wiki");
        assertThat(add("above", "a.test/shop")).contains("above inherits an allow list", "from wiki");
        assertThat(stranger("/api", "/admin/api", "/shop", "/shop/admin")).containsExactly(200, 403, 200, 403);
    }

    @Test
    void anOverrideCannotProtectAPathThatTheApplicationDoesNotServe() throws Exception {
        announce("'paths': '/shop'");

        assertThat(balancer.refusal("add", "site", "--allow", OTHERS, "--protected-paths", "/admin"))
                .contains("/shop/admin");
    }
}
