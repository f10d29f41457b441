package io.scrimplb.app.main.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What an override has copied from labels follows their changes, and what the operator has changed stays. */
@Tag(Part.SLOW)
class OverriddenListsTest {
    /** The hash of "secret". */
    private static final String HASH = "$2y$04$d9iTmJH4dTLNodKyL9UN/O6uG4sC0J1mSu57xezTwM10VXPGkQnvS";

    private static final String OTHER_HASH = HASH.replace("d9iT", "AAAA");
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

    private String send(String method, String path, String keys) throws IOException {
        String body = method.equals("GET") ? "" : "{" + keys.replace('\'', '"') + "}";
        var reply = balancer.send(CommandedBalancer.ADMIN_TOKEN, method, path, body);
        assertThat(reply.ok()).as(reply.body()).isTrue();
        return reply.body();
    }

    private void label(String keys) throws IOException {
        send("PUT", "announcements/site", "'port': " + balancer.originPort() + ", 'domains': ['a.test'], " + keys);
    }

    private void override(String users) throws IOException {
        send("PATCH", OVERRIDE, users + ", 'replace': ['password']");
    }

    private static String users(String... names) {
        return Stream.of(names)
                .map(name -> "'" + name + ":" + HASH + "'")
                .collect(Collectors.joining(", ", "'password': [", "]"));
    }

    private String admitted() throws IOException {
        StringBuilder admitted = new StringBuilder();
        for (String name : new String[] {"anna", "bob", "carl", "dora"}) {
            int status = balancer.status(name + ":secret");
            assertThat(status).isIn(200, 401);
            admitted.append(status == 200 ? name + " " : "");
        }
        return admitted.toString().strip();
    }

    @Test
    void aUserWhoIsDeletedFromTheLabelIsOutAndOneWhoIsAddedThereIsIn() throws Exception {
        label(users("anna", "bob"));
        override(users("anna", "bob", "carl"));
        assertThat(admitted()).isEqualTo("anna bob carl");

        label(users("anna", "dora"));

        assertThat(admitted()).isEqualTo("anna carl dora");
        assertThat(send("GET", "status", "")).doesNotContain("access-overridden");
    }

    @Test
    void aPasswordThatIsChangedInTheLabelStopsWorking() throws Exception {
        label(users("anna", "bob"));
        override(users("anna", "bob", "carl"));

        label("'password': ['anna:%s', 'bob:%s']".formatted(HASH, OTHER_HASH));

        assertThat(admitted()).isEqualTo("anna carl");
    }

    @Test
    void aDeletedLabelLeavesOnlyTheUsersOfTheOverride() throws Exception {
        label(users("anna"));
        override(users("anna", "carl"));

        label("'compress': true");

        assertThat(admitted()).isEqualTo("carl");
    }

    @Test
    void aScriptThatEditsTheStoredListDoesNotBringADeletedUserBack() throws Exception {
        label(users("anna", "bob"));
        override(users("anna", "bob", "carl"));
        label(users("anna"));

        send("PATCH", OVERRIDE, "'compress': true");
        override(users("anna", "bob", "carl", "dora"));

        assertThat(admitted()).isEqualTo("anna carl dora");
    }

    @Test
    void aUserWhomTheOverrideLeavesOutStaysOutWithANewPassword() throws Exception {
        label("'password': ['anna:%s', 'bob:%s']".formatted(HASH, OTHER_HASH));
        override(users("anna"));

        label(users("anna", "bob"));

        assertThat(admitted()).isEqualTo("anna");
    }

    @Test
    void anOverrideThatKeepsNobodyOfTheLabelTakesNoNewUserFromIt() throws Exception {
        label(users("anna"));
        override(users("bob"));

        label(users("anna", "carl"));

        assertThat(admitted()).isEqualTo("bob");
    }

    @Test
    void aNetworkThatIsDeletedFromTheLabelIsOutUntilACommandAddsIt() throws Exception {
        label("'allow': ['10.0.0.1', '127.0.0.1']");
        balancer.command("add", "site", "--allow", "10.0.0.3");
        balancer.stop();
        balancer.start();

        label("'allow': '10.0.0.1'");
        assertThat(balancer.status("")).isEqualTo(403);
        balancer.command("add", "site", "--allow", "10.0.0.4");
        assertThat(balancer.status("")).isEqualTo(403);

        balancer.command("add", "site", "--allow", "127.0.0.1");
        assertThat(balancer.status("")).isEqualTo(200);
    }

    @Test
    void aLoginLosesTheAddressesAndGainsTheGroupsOfTheLabel() throws Exception {
        label("'login': {'name': 'sso', 'emails': ['anna@a.test', 'bob@a.test']}");
        send("PUT", OVERRIDE, """
                'login': {'name': 'sso', 'emails': ['anna@a.test', 'bob@a.test', 'carl@a.test']}, 'replace': 'login'""");

        label("'login': {'name': 'sso', 'emails': 'anna@a.test', 'groups': 'staff'}");

        assertThat(send("GET", "effective-config/site/access", "").replaceFirst("(?s).*in-force", ""))
                .contains("anna@a.test", "carl@a.test", "staff")
                .doesNotContain("bob@a.test");
    }

    @Test
    void aUserWhomTheLabelTakesOverFromTheOverrideIsOutWhenItDeletesThem() throws Exception {
        label(users("anna"));
        override(users("anna", "carl"));
        label(users("anna", "carl"));
        await().until(() -> send("GET", OVERRIDE + "/revisions", "").contains("recorded the entries"));

        label(users("anna"));

        assertThat(admitted()).isEqualTo("anna");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", ", 'protected-paths': '/b'", ", 'protected-paths': ['/a', '/b']"})
    void aUserStaysOutWhenTheLabelProtectsOtherPaths(String paths) throws Exception {
        label(users("anna", "bob") + ", 'protected-paths': '/a'");
        balancer.command("remove-user", "bob");

        label(users("anna", "bob") + paths);

        assertThat(balancer.status("/b", "bob:secret")).isEqualTo(401);
        assertThat(balancer.status("/b", "anna:secret")).isEqualTo(200);
        assertThat(balancer.status("/a", "anna:secret")).isEqualTo(200);
    }

    @Test
    void aLongListCanBeOverridden() throws Exception {
        label(IntStream.range(0, 250)
                .mapToObj(number -> "'10.0.0." + number + "'")
                .collect(Collectors.joining(",", "'allow': [", "]")));

        balancer.command("add", "site", "--allow", "127.0.0.1");

        assertThat(balancer.status("")).isEqualTo(200);
    }

    @Test
    void anOverrideOfStateFormat2ThatRemovedAUserIsConvertedWhileTheLabelIsUnchanged() throws Exception {
        overrideOfFormat2(users("bob", "carl"));
        label(users("anna", "bob"));
        await().until(() -> send("GET", OVERRIDE + "/revisions", "").contains("recorded the entries"));

        label(users("anna"));

        assertThat(admitted()).isEqualTo("carl");
    }

    @Test
    void anOverrideOfStateFormat2WhoseCopiesAreUnknownKeepsOnlyWhatTheLabelHas() throws Exception {
        overrideOfFormat2(users("bob", "carl", "dora"));

        label(users("anna", "dora"));

        assertThat(admitted()).isEqualTo("dora");
    }

    /** That format has this one hash for the label with anna and bob. */
    private void overrideOfFormat2(String users) throws IOException {
        send("PUT", OVERRIDE, users + """
                , 'replace': ['password'], 'replaced-hashes': {'password': '893b7fb2688c71045a5e1c291f58dd8f'}""");
    }

    @Test
    void anOverrideOfStateFormat2ThatAddedAUserFollowsALabelThatHasChangedBefore() throws Exception {
        overrideOfFormat2(users("anna", "bob", "carl"));

        label(users("anna"));

        assertThat(admitted()).isEqualTo("anna carl");
    }
}
