package io.scrimplb.app.it.certificates;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** How the tokens of wildcards are stored and shared. */
@Tag(Part.SCENARIOS)
class WildcardsIT {
    private static final String ADMIN_TOKEN = "correct-horse-battery-staple";
    private static final String TOKEN = "dns-token-7f3a";
    private static final String ACCOUNT = "{\"provider\": \"hetzner\", \"token\": \"" + TOKEN + "\"}";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final HttpClient client = HttpClient.newHttpClient();

    @Test
    void aTokenReachesEveryLoadBalancerAndLeavesTheirDisksWhenItIsRemoved() throws Exception {
        Site site = new Site(rig, directory);
        Site.Balancer first = start(site, "first");
        Site.Balancer second = start(site, "second");
        // A load balancer that is still joining gets a token only after the change has been acknowledged.
        Waiting.until(
                "the second one is ready", () -> second.admin().get("/readyz").status() == 200);
        assertThat(send(first, "PUT", "/*.Example.com", ACCOUNT)).isEqualTo("200 saved on 2 of 2");
        assertThat(file("second")).content().contains(TOKEN);
        assertThat(Files.getPosixFilePermissions(file("second")))
                .isEqualTo(PosixFilePermissions.fromString("rw-------"));

        Site.Balancer late = start(site, "late");
        Waiting.until("a new load balancer has it", () -> Files.exists(file("late")));
        assertThat(send(late, "GET", "", "")).contains("*.example.com").doesNotContain(TOKEN);

        assertThat(send(first, "DELETE", "/*.example.com", "")).isEqualTo("200 saved on 3 of 3");
        assertThat(List.of("first", "second", "late"))
                .allSatisfy(name -> assertThat(file(name)).content().doesNotContain(TOKEN));
    }

    @Test
    void aStoredTokenCannotBeGivenAnotherDestinationAndNoErrorQuotesAToken() throws Exception {
        Site.Balancer balancer = start(new Site(rig, directory), "only");
        assertThat(send(balancer, "PUT", "/*.example.com", ACCOUNT)).startsWith("200");
        String saved = Files.readString(file("only"));

        for (String body : List.of(
                "{\"provider\": \"cloudflare\"}",
                "{\"provider\": \"hetzner\", \"url\": \"https://evil.test\"}",
                ACCOUNT.replace(TOKEN, ""),
                ACCOUNT.replace(TOKEN, TOKEN + " x"),
                ACCOUNT.replace("hetzner", "command"),
                ACCOUNT.replace("hetzner", TOKEN),
                TOKEN,
                "null",
                "")) {
            assertThat(send(balancer, "PUT", "/*.example.com", body))
                    .as(body)
                    .startsWith("422")
                    .doesNotContain(TOKEN);
        }
        for (String name : List.of("/example.com", "/*.com", "/*.home.lan")) {
            assertThat(send(balancer, "PUT", name, ACCOUNT)).as(name).startsWith("422");
        }
        assertThat(send(balancer, "DELETE", "/*.example.com?dry-run=true", "")).startsWith("200");
        assertThat(file("only")).hasContent(saved);
    }

    private Site.Balancer start(Site site, String name) throws IOException {
        return site.balancer(config -> config.put("cluster-secret", Site.SECRET)
                .put("admin-token", ADMIN_TOKEN)
                .putObject("load-balancer-config")
                .put("state-dir", directory.resolve(name).toString()));
    }

    private Path file(String balancer) {
        return directory.resolve(balancer).resolve("cluster/wildcards.jsonl");
    }

    private String send(Site.Balancer balancer, String method, String path, String body) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create("http://127.0.0.1:" + balancer.admin().port() + "/api/v1/wildcards" + path))
                .timeout(PATIENCE)
                .header("Authorization", "Bearer " + ADMIN_TOKEN)
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build();
        HttpResponse<String> response = client.send(request, HttpResponse.BodyHandlers.ofString());
        return response.statusCode() + " " + response.body().strip();
    }
}
