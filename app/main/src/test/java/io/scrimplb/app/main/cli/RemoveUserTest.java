package io.scrimplb.app.main.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag(Part.SLOW)
class RemoveUserTest {
    /** The hash of "secret". */
    private static final String HASH = "$2y$04$d9iTmJH4dTLNodKyL9UN/O6uG4sC0J1mSu57xezTwM10VXPGkQnvS";

    private static final String BOTH = "'password': ['anna:HASH', 'bob:HASH']";
    private static final String IN_FILTER =
            "'filters': [{'unless': [{'paths': '/open'}], 'auth': {'users': {'anna': 'HASH', 'bob': 'HASH'}}}]";

    @TempDir
    Path directory;

    private CommandedBalancer balancer;

    @BeforeEach
    void start() throws Exception {
        balancer = new CommandedBalancer(directory);
    }

    @AfterEach
    void stop() {
        balancer.close();
    }

    private String site() {
        return "'port': " + balancer.originPort() + ", 'domains': ['a.test']";
    }

    private static String json(String keys) {
        return "{" + keys.replace('\'', '"').replace("HASH", HASH) + "}";
    }

    private void put(String path, String keys) throws IOException {
        var reply = balancer.send(CommandedBalancer.ADMIN_TOKEN, "PUT", path, json(keys));
        assertThat(reply.ok()).as(reply.body()).isTrue();
    }

    private Path file(String text) throws IOException {
        Path file = Files.writeString(directory.resolve("apps.d/site.yaml"), text.replace("HASH", HASH));
        balancer.command("reload");
        await().ignoreExceptions().until(() -> balancer.status("nobody:secret") != 404);
        return file;
    }

    private void define(String place, String keys) throws IOException {
        switch (place) {
            case "file" -> file(json(site() + ", " + keys));
            case "document" -> put("config/static-backends/site", site() + ", " + keys);
            case "label" -> put("announcements/site", site() + ", " + keys);
            default -> {
                put("announcements/site", site());
                put(place.equals("override") ? "config/applications/site" : "config/defaults/applications", keys);
            }
        }
        await().ignoreExceptions().until(() -> balancer.status("bob:secret") == 200);
    }

    @ParameterizedTest
    @ValueSource(strings = {"file", "document", "label", "override", "defaults"})
    void theUserIsOutAndTheLastOneClosesTheSite(String place) throws Exception {
        define(place, BOTH);

        String output = balancer.command("remove-user", "bob");

        assertThat(output.contains("still named by site on")).as(output).isEqualTo(place.equals("label"));
        assertThat(balancer.status("bob:secret")).isEqualTo(401);
        assertThat(balancer.status("anna:secret")).isEqualTo(200);

        balancer.command("remove-user", "anna");
        assertThat(balancer.status("anna:secret")).isEqualTo(401);
        assertThat(balancer.status("bob:secret")).isEqualTo(401);
    }

    @ParameterizedTest
    @ValueSource(strings = {"file", "document", "override"})
    void aFilterWithExceptionsKeepsThemAndItsEmptyList(String place) throws Exception {
        define(place, IN_FILTER);

        balancer.command("remove-user", "bob");
        assertThat(balancer.status("anna:secret")).isEqualTo(200);
        balancer.command("remove-user", "anna");

        assertThat(balancer.status("anna:secret")).isEqualTo(401);
        assertThat(balancer.status("/open", "")).isEqualTo(200);
    }

    @Test
    void aFileKeepsItsCommentsAndTheListOfItsLogin() throws Exception {
        Path file = file("""
                # The wiki of the team.
                port: %d
                domains: a.test
                login:
                  name: sso
                  emails:
                    - anna@a.test # the owner
                    - Bob@a.test
                """.formatted(balancer.originPort()));

        balancer.command("remove-user", "bob@A.test");
        assertThat(file)
                .content()
                .contains("# The wiki", "anna@a.test # the owner")
                .doesNotContain("Bob");

        balancer.command("remove-user", "anna@a.test");
        assertThat(file).content().contains("emails: []");
    }

    @Test
    void aLabelThatNoOverrideCanReplaceFailsTheCommandUntilItIsEdited() throws Exception {
        define("label", IN_FILTER);

        assertThat(balancer.refusal("remove-user", "bob")).contains("bob may still get in", "site");

        put("announcements/site", site() + ", " + IN_FILTER.replace(", 'bob': 'HASH'", ""));
        assertThat(balancer.command("remove-user", "bob")).contains("no application names bob");
    }

    @Test
    void aUserWhomTheLabelHasGainedSinceAnOverrideIsRemovedAlone() throws Exception {
        define("label", BOTH);
        put("config/applications/site", "'password': ['anna:HASH', 'bob:HASH', 'eve:HASH'], 'replace': 'password'");
        put("announcements/site", site() + ", 'password': ['anna:HASH', 'bob:HASH', 'carl:HASH', 'dora:HASH']");

        balancer.command("remove-user", "carl");

        assertThat(balancer.status("carl:secret")).isEqualTo(401);
        assertThat(balancer.status("dora:secret")).isEqualTo(200);
        assertThat(balancer.status("eve:secret")).isEqualTo(200);
    }

    @Test
    void aUserStaysOutIfTheContainerWasAwayAtTheRemoval() throws Exception {
        define("label", BOTH);
        put("config/applications/site", "'password': ['anna:HASH', 'bob:HASH', 'eve:HASH'], 'replace': 'password'");
        balancer.send(CommandedBalancer.ADMIN_TOKEN, "DELETE", "announcements/site", "");

        assertThat(balancer.command("remove-user", "bob")).contains("not checked", "site");
        put("announcements/site", site() + ", " + BOTH);

        assertThat(balancer.status("bob:secret")).isEqualTo(401);
        balancer.command("remove-user", "bob");
        assertThat(balancer.status("anna:secret")).isEqualTo(200);
    }
}
