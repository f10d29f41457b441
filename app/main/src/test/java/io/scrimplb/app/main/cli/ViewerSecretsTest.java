package io.scrimplb.app.main.cli;

import static io.scrimplb.app.main.cli.CommandedBalancer.ADMIN_TOKEN;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.io.Json;
import io.scrimplb.testing.Part;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Puts secrets wherever settings can be written, and looks for them in the answer to every call of the API. */
@Tag(Part.SLOW)
class ViewerSecretsTest {
    private static final String HASH = "$2y$04$d9iTmJH4dTLNodKyL9UN/O6uG4sC0J1mSu57xezTwhiddenPGkQnS";
    private static final String SETTINGS = """
            "header": "X-Key: hidden1", "filters": [
              {"headers": {"response": {"set": {"X-Set": "hidden2"}}}},
              {"headers": {"request": {"set": {"Authorization": "hidden3"}}, "response": {"add": {"X-Add": "hidden4"}}}},
              {"when": {"headers": {"X-When": "hidden5"}}, "deny": "192.0.2.1"},
              {"unless": {"headers": {"X-Unless": "hidden6"}}, "allow": "127.0.0.1"}]""";
    private static final List<String> INVALID = List.of(
            "header: 'X-Key: hidden7ä'",
            "filters: [{headers: {request: {set: {X-Key: 'hidden8 '}}}}]",
            "filters: [{headers: {request: {set: 'X-Key: hidden9'}}}]",
            "filters: [{unless: {headers: {X-Key: '~hidden10'}}, allow: 10.0.0.1}]",
            "filters: [{unless: {headers: 'X-Key: hidden11'}, allow: 10.0.0.1}]",
            "filters: [{auth: {users: 'anna:hidden12'}}]",
            "password: 'anna:hidden13'",
            "filters: [{headers: {request: 'X-Key=hidden16'}}]",
            "header: \"X-Key: hidden14");

    @Test
    void noAnswerToAViewerContainsTheValueOfAHeaderOrAPassword(@TempDir Path directory) throws Exception {
        try (var balancer = new CommandedBalancer(directory)) {
            balancer.stop();
            String site = "{\"port\": %d, \"domains\": \"a.test\", \"password\": \"anna:%s\", %s}"
                    .formatted(balancer.originPort(), HASH, SETTINGS);
            Files.writeString(directory.resolve("apps.d/site.scrimp.yaml"), site);
            for (int i = 0; i < INVALID.size(); i++) {
                Files.writeString(
                        directory.resolve("apps.d/bad" + i + ".scrimp.yaml"),
                        "port: 1\ndomains: bad.test\n" + INVALID.get(i));
            }
            balancer.start();
            for (String path :
                    List.of("announcements/site", "config/applications/site", "config/defaults/applications")) {
                var reply = balancer.send(
                        ADMIN_TOKEN, "PUT", path, path.startsWith("config") ? "{" + SETTINGS + "}" : site);
                assertThat(reply.ok()).as(reply.body()).isTrue();
            }
            assertThat(balancer.status("anna:hidden15")).isEqualTo(401);
            String viewer = balancer.command("token", "create", "--role", "viewer", "--name", "guest");

            List<String> paths = new ArrayList<>(List.of("explain?url=http://a.test:" + balancer.port()));
            Json.parse(balancer.send(viewer, "GET", "openapi.json", "").body())
                    .path("paths")
                    .forEachEntry((path, calls) -> paths.add(path.replace("/api/v1/", "")
                            .replace("{kind}", "applications")
                            .replaceAll("\\{\\w+}", "site")));
            var answers = new StringBuilder();
            List<String> leaks = new ArrayList<>();
            for (String path : paths) {
                String body = balancer.send(viewer, "GET", path, "").body();
                answers.append(body);
                Pattern.compile("hidden\\w+|" + ADMIN_TOKEN)
                        .matcher(body)
                        .results()
                        .forEach(secret -> leaks.add(path + ": " + secret.group()));
            }

            assertThat(leaks).isEmpty();
            assertThat(answers).contains("X-Unless", "bad0.scrimp.yaml", "bad7.scrimp.yaml");
            assertThat(balancer.command("show", "site")).contains("X-Key: hidden1");
        }
    }
}
