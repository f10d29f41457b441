package io.scrimplb.app.main.cli;

import static io.scrimplb.app.main.cli.CommandedBalancer.ADMIN_TOKEN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.io.Json;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The limits of tokens beyond their role, at a whole load balancer. */
@Tag(Part.SLOW)
final class TokenRightsTest {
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

    @Test
    void anOperatorsTokenCannotTakeTheRightsOfTheOwner() throws Exception {
        String operator = balancer.command("token", "create", "--role", "operator", "--name", "ci");

        for (String call : List.of(
                "POST invitations",
                "POST api-tokens",
                "POST tickets",
                "POST reopenings",
                "POST unconfirmed-routes",
                "GET containers")) {
            String[] parts = call.split(" ", 2);
            assertThat(status(operator, parts[0], parts[1], "")).as(call).isEqualTo(403);
            assertThat(status(ADMIN_TOKEN, parts[0], parts[1], "")).as(call).isNotEqualTo(403);
        }
    }

    @Test
    void aTokenFromTheApiHasItsRoleAndItsDomainsUntilItIsRevoked() throws Exception {
        String viewer = created("{'name': 'prometheus', 'role': 'viewer'}");
        String announcer = created("{'name': 'web', 'role': 'announcer', 'domains': 'a.test'}");
        String site = "{\"port\": %d, \"domains\": \"%s\"}";

        assertThat(Json.parse(balancer.send(viewer, "GET", "tokens", "").body()).path("tokens"))
                .filteredOn(token -> token.path("own").asBoolean())
                .extracting(token -> token.path("name").asText())
                .containsExactly("prometheus");
        assertThat(status(viewer, "POST", "revocations", "{\"name\": \"web\"}")).isEqualTo(403);
        status(announcer, "PUT", "announcements/b", site.formatted(balancer.originPort(), "b.test"));
        status(announcer, "PUT", "announcements/a", site.formatted(balancer.originPort(), "a.test"));
        await().until(() -> balancer.status("") == 200);
        assertThat(CommandedBalancer.status(balancer.port(), "b.test", "/", "")).isEqualTo(404);

        balancer.command("revoke", "prometheus");
        assertThat(status(viewer, "GET", "tokens", "")).isEqualTo(401);
    }

    @Test
    void theApiCreatesNoTokenFromAnUnclearRequest() throws Exception {
        for (String request : List.of(
                "{'role': 'viewer'}",
                "{'name': 'a'}",
                "{'name': 'a b', 'role': 'viewer'}",
                "{'name': 'admin', 'role': 'viewer'}",
                "{'name': 'a', 'role': 'backend'}",
                "{'name': 'a', 'role': 'viewer', 'ttl': 'soon'}",
                "{'name': 'a', 'role': 'operator', 'domains': 'a.test'}",
                "{'name': 'a', 'role': 'announcer', 'domain': 'a.test'}")) {
            assertThat(status(ADMIN_TOKEN, "POST", "api-tokens", request.replace('\'', '"')))
                    .as(request)
                    .isEqualTo(400);
        }
        assertThat(Json.parse(balancer.send(ADMIN_TOKEN, "GET", "tokens", "").body())
                        .path("tokens"))
                .isEmpty();
    }

    private String created(String request) throws IOException {
        return Json.parse(balancer.send(ADMIN_TOKEN, "POST", "api-tokens", request.replace('\'', '"'))
                        .body())
                .path("token")
                .asText();
    }

    @Test
    void anInvitationWithLimitsIsNeverOneForALoadBalancer() throws Exception {
        assertThat(status(ADMIN_TOKEN, "POST", "invitations", "{\"role\": \"lb\", \"domains\": \"a.test\"}"))
                .isBetween(400, 499);
    }

    @Test
    void anAnnouncerNeitherAnnouncesNorRemovesAServerOfAnotherMachine() throws Exception {
        String announcer = announcer();
        String elsewhere = "{\"port\": 1, \"domains\": \"a.test\", \"address\": \"127.0.0.2\"}";

        assertThat(status(announcer, "PUT", "announcements/site", elsewhere)).isEqualTo(403);
        assertThat(status(announcer, "DELETE", "announcements/site?address=127.0.0.2", ""))
                .isEqualTo(403);
    }

    @Test
    void byDefaultAnInvitationAndAJoinTokenLastAnHourAnApiToken90DaysAndALeaseAMinute() throws Exception {
        Instant before = Instant.now().minusSeconds(1);
        assertThat(status(ADMIN_TOKEN, "POST", "invitations", "{\"name\": \"invited\"}"))
                .isEqualTo(200);
        balancer.command("token", "create", "--name", "joining", "--domains", "a.test");
        var lease = balancer.send(announcer(), "PUT", "announcements/site", "{\"port\": 1, \"domains\": \"a.test\"}");
        JsonNode tokens = Json.parse(
                        balancer.send(ADMIN_TOKEN, "GET", "tokens", "").body())
                .path("tokens");
        Instant after = Instant.now();

        var lifetimes =
                Map.of("invited", Duration.ofHours(1), "joining", Duration.ofHours(1), "web", Duration.ofDays(90));
        assertThat(tokens).hasSize(3).allSatisfy(token -> {
            Instant end = Instant.parse(token.path("expires").asText());
            assertThat(end.minus(lifetimes.get(token.path("name").asText()))).isBetween(before, after);
        });
        assertThat(Json.parse(lease.body()).path("lease-seconds").asInt()).isEqualTo(60);
    }

    @Test
    void theAnnouncementsOfARevokedTokenEndAndDoNotReturnWithARestart() throws Exception {
        String announcer = announcer();
        String site = "{\"port\": %d, \"domains\": \"a.test\"}".formatted(balancer.originPort());
        assertThat(status(announcer, "PUT", "announcements/site?lease=1h", site))
                .isIn(200, 202);
        await().until(() -> balancer.status("") == 200);

        Path file = directory.resolve("state/cluster/leases.jsonl");
        String saved = Files.readString(file);
        assertThat(saved).contains("a.test");

        balancer.command("revoke", "web");

        assertThat(balancer.status("")).isNotEqualTo(200);
        assertThat(announcements()).doesNotContain("site");
        assertThat(status(announcer, "PUT", "announcements/site", site)).isEqualTo(401);

        balancer.stop();
        // As after a crash that came between the two writes.
        Files.writeString(file, saved);
        balancer.start();
        assertThat(balancer.status("")).isNotEqualTo(200);
        assertThat(announcements()).doesNotContain("site");
    }

    private String announcer() {
        return balancer.command("token", "create", "--role", "announcer", "--name", "web", "--domains", "a.test");
    }

    private String announcements() throws IOException {
        return balancer.send(ADMIN_TOKEN, "GET", "announcements", "").body();
    }

    private int status(String token, String method, String path, String json) throws IOException {
        return balancer.send(token, method, path, json).status();
    }
}
