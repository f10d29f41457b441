package io.scrimplb.app.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** What operators do with curl at two load balancers, as the page about the shared configuration describes it. */
@Tag(Part.NETWORK)
class SharedConfigurationIT {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String BLOG = "/applications/blog";
    private static final String SHOP = "/applications/shop";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Fabric fabric;

    @Test
    void changesSurviveARestartAndAPartitionAndTheLoserOfAConflictStaysVisible() throws Exception {
        fabric = rig.closing(Fabric.createOrSkip());
        fabric.host("one", 1);
        fabric.host("two", 2);
        Scrimp lb1 = balancer("one");
        balancer("two");
        together();

        // Two operators have read the same revision. The second one is told.
        String first = change("two", "PUT", BLOG, "{\"max-in-flight\": 10}", "saved on 2 of 2");
        change("one", "PUT", BLOG, "{\"max-in-flight\": 20}", "saved on 2 of 2", "If-Match: \"" + first + "\"");
        assertThat(curl("two", "PUT", BLOG, "{\"max-in-flight\": 30}", "If-Match: \"" + first + "\""))
                .startsWith("applications/blog was changed by ")
                .endsWith("\n412");

        // One of the two can still write, and the other one catches up.
        lb1.kill();
        Waiting.until("two is alone", () -> present("two") == 1);
        assertThat(curl("two", "PUT", BLOG, "{\"max-in-flight\": 40}")).contains("saved on 1 of 2: ", " is away");
        balancer("one");
        together();
        Waiting.until("one has caught up", () -> inFlight("one", BLOG) == 40);

        // Both sides of a partition are changed.
        fabric.unplug("two");
        Waiting.until("one is alone", () -> present("one") == 1);
        change("one", "PUT", BLOG, "{\"max-in-flight\": 50}", "provisional: saved on 1 of 2");
        change("two", "PUT", BLOG, "{\"max-in-flight\": 60}", "provisional: saved on 1 of 2");
        change("two", "PUT", SHOP, "{\"max-in-flight\": 70}", "provisional: saved on 1 of 2");
        fabric.plug("two");
        together();
        Waiting.until("both changes hold", () -> inFlight("one", SHOP) == 70 && inFlight("one", BLOG) == 60);
        Waiting.until("they agree", () -> json("one", BLOG + "/revisions").equals(json("two", BLOG + "/revisions")));
        Waiting.until(
                "the loss is an event",
                () -> fabric.output(
                                "one",
                                "curl",
                                "-s",
                                "--unix-socket",
                                fabric.adminSocket("one"),
                                "localhost/api/v1/events")
                        .contains("configuration-change-lost"));
        JsonNode loser = json("one", BLOG + "/revisions").at("/revisions/1");
        assertThat(loser.path("state").asText()).isEqualTo("lost");

        change(
                "two",
                "POST",
                BLOG + "/revert?revision=" + loser.path("revision").asText(),
                "",
                "saved on 2 of 2");
        assertThat(inFlight("one", BLOG)).isEqualTo(50);
    }

    private Scrimp balancer(String host) throws IOException {
        return rig.scrimp("lb", "--join", fabric.address(1), "--join", fabric.address(2))
                .environment("SCRIMP_OPEN_CLUSTER", "true")
                .under(fabric.on(host))
                .in(directory)
                .environment("STATE_DIRECTORY", directory.resolve(host).toString())
                .start();
    }

    private void together() {
        Waiting.until("they see each other", () -> present("one") == 2 && present("two") == 2);
    }

    private int present(String host) throws Exception {
        return json(host, "").path("load-balancers").path("present").size();
    }

    private int inFlight(String host, String document) throws Exception {
        return json(host, document).path("max-in-flight").asInt();
    }

    private JsonNode json(String host, String path) throws Exception {
        return JSON.readTree(curl(host, "GET", path, "").replaceFirst("\n200$", ""));
    }

    /** @return the new revision */
    private String change(String host, String method, String path, String body, String message, String... headers)
            throws Exception {
        String answer = curl(host, method, path, body, headers);
        assertThat(answer)
                .contains("\"message\":\"" + message)
                .endsWith(message.startsWith("provisional") ? "\n202" : "\n200");
        return JSON.readTree(answer).path("revision").asText();
    }

    /** @return the body, a line end and the status */
    private String curl(String host, String method, String path, String body, String... headers) throws Exception {
        List<String> command = new ArrayList<>(List.of("curl", "-s", "-m", "20", "-w", "%{http_code}", "-X", method));
        command.addAll(List.of("--unix-socket", fabric.adminSocket(host)));
        for (String header : headers) {
            command.addAll(List.of("-H", header));
        }
        if (!body.isEmpty()) {
            command.addAll(List.of("-H", "Content-Type: application/json", "-d", body));
        }
        command.add("http://127.0.0.1:9494/api/v1/config" + path);
        return fabric.output(host, command.toArray(String[]::new));
    }
}
