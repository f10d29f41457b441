package io.scrimplb.app.it.operations;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.platform.admin.Operator;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** An operator takes endpoints out of service, closes an application and changes its settings, all by the API of one load balancer. */
class OperatorIT {
    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private int listen;
    private URI api;

    private HttpResponse<String> send(String method, String path, String body) throws Exception {
        return Operator.send(HttpRequest.newBuilder(api.resolve(path))
                .timeout(PATIENCE)
                .method(method, HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')))
                .build());
    }

    /** Who answers eight requests. */
    private Set<String> answers() throws IOException {
        Set<String> answers = new TreeSet<>();
        for (int i = 0; i < 8; i++) {
            answers.add(HttpClientConnection.get(listen, "old.test", "/").body());
        }
        return answers;
    }

    @Test
    void everyActTakesEffectAndStaysAfterARestart() throws Exception {
        Site site = new Site(rig, directory);
        TestEndpoint a = rig.closing(TestEndpoint.named("a"));
        TestEndpoint b = rig.closing(TestEndpoint.named("b"));
        listen = Ports.listen();
        int admin = Ports.any();
        api = URI.create("http://127.0.0.1:" + admin + "/api/v1/");
        var config = site.member(admin);
        config.putObject("load-balancer-config")
                .put("state-dir", directory.resolve("state").toString());
        Path file = site.write("lb.json", config);
        Scrimp lb = rig.scrimp("lb", "-c", file.toString()).start();
        new Admin(admin).awaitStarted(lb);

        assertThat(send(
                                "PUT",
                                "config/static-backends/old",
                                "{'listen-port':%d,'domains':['old.test'],'balance':'round-robin','address':['127.0.0.1:%d','127.0.0.1:%d']}"
                                        .formatted(listen, a.port(), b.port()))
                        .body())
                .contains("\"saved\"");
        Waiting.routed(listen, "old.test", "a");
        assertThat(answers()).containsExactly("a", "b");

        String second = "127.0.0.1:" + b.port();
        String first = "127.0.0.1:" + a.port();
        send("PATCH", "config/applications/old", "{'endpoints':{'" + first + "':{'state':'disabled'}}}");
        Waiting.until("the first is out of service", () -> answers().equals(Set.of("b")));

        lb.term();
        lb.awaitExit();
        lb = rig.scrimp("lb", "-c", file.toString()).start();
        new Admin(admin).awaitStarted(lb);
        Waiting.routed(listen, "old.test", "b");
        assertThat(answers()).as("after the restart").containsExactly("b");

        JsonNode values = new ObjectMapper()
                .readTree(send("GET", "effective-config/old", "").body())
                .path("values");
        assertThat(values)
                .extracting(value ->
                        value.path("key").asText() + " " + value.path("value").asText() + " "
                                + value.path("origin").asText())
                .contains(
                        "balance.policy round-robin static-backends/old",
                        "queue-size 100 default",
                        "endpoints." + first + ".state disabled applications/old",
                        "endpoints." + second + ".weight 100 default");

        send("PATCH", "config/applications/old", "{'maintenance':{'message':'back soon'}}");
        Waiting.until(
                "it is closed",
                () -> HttpClientConnection.get(listen, "old.test", "/").body().contains("back soon"));
        send("DELETE", "config/applications/old", "");
        Waiting.until("both are in service", () -> answers().equals(Set.of("a", "b")));

        assertThat(send("PUT", "log-level", "{'level':'debug','for':'1m'}").body())
                .contains("\"level\":\"debug\"");
        assertThat(send("PUT", "log-level", "{'level':'loud'}").body()).contains("unknown level");
        Site.replace(file, "{\"load-balancer-config\": {\"queue-size\": \"many\"}}");
        HttpResponse<String> refused = send("POST", "reload", "");
        assertThat(refused.statusCode()).isEqualTo(422);
        assertThat(refused.body()).contains("not reloaded", "lb.json:1:", "queue-size");
    }
}
