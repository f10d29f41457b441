package io.scrimplb.app.it.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.routing.api.DescribedApi;
import io.scrimplb.testing.Part;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** What any user of the machine can do at the admin address of the plain jar. */
@Tag(Part.SCENARIOS)
class LocalUserIT {
    @RegisterExtension
    final Rig rig = new Rig();

    private final HttpClient http = HttpClient.newHttpClient();

    @Test
    void everyChangeOfBothRolesIsRefusedWhileCommandsWork(@TempDir Path directory) throws Exception {
        Site site = new Site(rig, directory);
        Site.Balancer balancer = site.balancer();
        Admin backend = new Admin(Ports.any());
        Path file = site.write("backend.json", site.member(backend.port()));
        String application = "blog=" + rig.closing(TestEndpoint.named("blog")).port() + "@" + Ports.listen();
        rig.scrimp("backend", "-c", file.toString(), "--app", application).start();
        Waiting.until("the backend is ready", () -> backend.get("/readyz").status() == 200);

        for (Admin admin : List.of(balancer.admin(), backend)) {
            URI address = URI.create("http://127.0.0.1:" + admin.port());
            assertThat(new DescribedApi(address).operations())
                    .filteredOn(call ->
                            !call.method().equals("get") && !call.toString().equals("post /api/v1/session"))
                    .isNotEmpty()
                    .allSatisfy(call ->
                            assertThat(change(address, call)).as("%s", call).isEqualTo(401));
            assertThat(admin.getAnonymously("/api/v1/status").status()).isEqualTo(401);
        }
        assertThat(balancer.admin().get("/api/v1/session").body())
                .contains("\"ways\"")
                .doesNotContain("role");

        // Each command has another state directory than the process that it asks.
        assertThat(rig.scrimp("ban", "203.0.113.7", "-c", balancer.file().toString())
                        .run()
                        .awaitExit())
                .isZero();
        assertThat(balancer.admin().get("/api/v1/bans").body()).contains("203.0.113.7");
        assertThat(rig.scrimp("drain", "blog", "--admin-address", "127.0.0.1:" + backend.port())
                        .run()
                        .stdout())
                .contains("draining: blog");
    }

    private int change(URI address, DescribedApi.Operation call) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(address.resolve(call.path().replaceAll("\\{\\w+}", "blog")))
                .method(call.method().toUpperCase(), HttpRequest.BodyPublishers.ofString("{}"))
                .build();
        return http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
    }
}
