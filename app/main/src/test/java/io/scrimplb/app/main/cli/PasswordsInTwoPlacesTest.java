package io.scrimplb.app.main.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.cli.AdminClient;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A request carries one password, so it must never meet two checks. */
@Tag(Part.SLOW)
class PasswordsInTwoPlacesTest {
    /** The hash of "secret". */
    private static final String HASH = "$2y$04$d9iTmJH4dTLNodKyL9UN/O6uG4sC0J1mSu57xezTwM10VXPGkQnvS";

    private static final String ANNA = "'password': 'anna:" + HASH + "'";
    private static final String BOB = "'password': 'bob:" + HASH + "'";
    private static final String OVERRIDE = "config/applications/site";

    private CommandedBalancer balancer;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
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

    private void announce(String keys) throws IOException {
        put("announcements/site", "'port': " + balancer.originPort() + ", 'domains': ['a.test'], " + keys);
    }

    @Test
    void aSecondListIsRefusedUnlessItReplacesTheFirstInItsPosition() throws Exception {
        announce(ANNA + ", 'redirect': 'https://b.test'");

        assertThat(put(OVERRIDE, BOB).body()).contains("site would check two passwords");
        assertThat(put("config/defaults/applications", BOB).status()).isEqualTo(422);
        assertThat(balancer.status("anna:secret")).isEqualTo(308);

        assertThat(put(OVERRIDE, BOB + ", 'replace': ['password']").status()).isEqualTo(200);
        assertThat(balancer.status("bob:secret")).isEqualTo(308);
        assertThat(balancer.status("anna:secret")).isEqualTo(401);
    }

    @Test
    void theLastProtectionCanOnlyBeRemovedWhereItIsDefined() throws Exception {
        announce(ANNA);
        put(OVERRIDE, BOB + ", 'replace': ['password']");

        assertThat(put(OVERRIDE, "'replace': ['password']").body()).contains("scrimp.public=true in its labels");
        assertThat(balancer.status("anna:wrong")).isEqualTo(401);

        announce("'compress': true");
        balancer.command("add", "site", "--unset", "password");
        assertThat(balancer.status("anna:wrong")).isEqualTo(200);
    }

    @Test
    void aChangedPasswordThatIsNotInForceIsReportedAndUnsetReturnsToIt() throws Exception {
        announce(ANNA);
        put(OVERRIDE, BOB + ", 'replace': ['password']");

        announce(ANNA.replace("anna", "carl"));
        assertThat(get("status")).contains("access-overridden", "scrimp add site --unset password");

        assertThat(balancer.command("add", "site", "--unset", "password")).contains("applies again");
        assertThat(balancer.status("carl:secret")).isEqualTo(200);
        assertThat(balancer.status("anna:secret")).isEqualTo(401);
        assertThat(get("status")).doesNotContain("access-overridden");
    }

    @Test
    void anOverrideThatHasNotRecordedWhatItReplacedMayAddUsers() throws Exception {
        put(OVERRIDE, "'password': ['anna:%1$s', 'bob:%1$s'], 'replace': ['password']".formatted(HASH));
        announce(ANNA);
        assertThat(balancer.status("bob:secret")).isEqualTo(200);
        assertThat(get("status")).doesNotContain("access-overridden");

        announce(ANNA.replace("anna", "carl"));
        // If a periodic check has recorded the first definition by now, the override follows the second.
        assertThat(get("status").contains("access-overridden") || balancer.status("carl:secret") == 200)
                .isTrue();
    }

    @Test
    void aSecondListThatArrivesWithTheDefinitionClosesTheSiteAndIsReported() throws Exception {
        put(OVERRIDE, BOB);
        announce(ANNA);

        assertThat(balancer.status("anna:secret")).isEqualTo(503);
        assertThat(get("status")).contains("two-passwords");
        assertThat(get("effective-config/site/access")).containsPattern("(?s)in-force.*anna:.*bob:");
    }

    @Test
    void addChangesTheAllowListOfADefinitionWithoutAFileAndKeepsItsOtherRules() throws Exception {
        announce(ANNA + ", 'allow': '192.0.2.0/24', 'filters': [{'when': {'paths': '/admin'}, 'allow': '10.0.0.0/8'}]");
        assertThat(balancer.status("anna:secret")).isEqualTo(403);

        assertThat(balancer.command("add", "site", "--allow", "127.0.0.1"))
                .contains("allow now lists 192.0.2.0/24, 127.0.0.1");

        assertThat(balancer.status("anna:secret")).isEqualTo(200);
        assertThat(balancer.status("anna:wrong")).isEqualTo(401);
        assertThat(get("effective-config/site")).contains("/admin", "10.0.0.0/8");
    }
}
