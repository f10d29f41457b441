package io.scrimplb.app.it.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** An invited load balancer enforces the address lists whose files only the first one has. */
@Tag(Part.SCENARIOS)
class SharedListIT {
    /** The same path leads each process to its own working directory, as if it ran on another machine. */
    private static final String HERE = "file:/proc/self/cwd/";

    private static final String DENY = "{when: {paths: /denied}, deny: '" + HERE + "denied'}";
    private static final String ALLOW = "{allow: '" + HERE + "allowed'}";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final int firstAdmin = Ports.any();
    private final int firstCluster = Ports.any();
    private final int firstHttp = Ports.listen();
    private final int secondHttp = Ports.listen();

    @Test
    void listsReachAnInvitedLoadBalancerFollowTheirFilesAndOutlastTheirOwner() throws Exception {
        Path files = Files.createDirectory(directory.resolve("first"));
        Files.createDirectory(directory.resolve("second"));
        writeLargestList(files.resolve("denied"));
        Site.replace(files.resolve("allowed"), "127.0.0.1\n");
        configureFirst(DENY);
        Scrimp first = start("first");
        configure("second", "invitation: " + invite() + "\nport: 0\nadmin-address: 'off'", secondHttp, "");
        Scrimp second = start("second");

        Waiting.until("the site is served", () -> status("/") == 200);
        assertThat(status("/denied")).isEqualTo(403);

        configureFirst(DENY + ", " + ALLOW);
        first.signal("HUP");
        Set<Integer> statuses = ConcurrentHashMap.newKeySet();
        Waiting.until("the allow list has arrived", () -> {
            statuses.add(status("/"));
            return second.report().contains("allowed (networks: 1)");
        });
        assertThat(statuses).containsExactly(200);

        // A command may name a list that is not on its machine.
        String secondFile = directory.resolve("second/lb.yaml").toString();
        Scrimp adding = rig.scrimp(
                        "add",
                        "more=1,more.test",
                        "--allow",
                        "file:" + directory.resolve("elsewhere"),
                        "-c",
                        secondFile)
                .start();
        assertThat(adding.awaitExit()).as(adding.report()).isZero();

        Site.replace(files.resolve("allowed"), "192.0.2.1\n");
        Waiting.until("the client has lost its access", () -> status("/") == 403);
        Site.replace(files.resolve("allowed"), "127.0.0.1\n192.0.2.1\n");
        Waiting.until("the copy is saved", () -> second.report().contains("allowed (networks: 2)"));

        first.kill();
        second.kill();
        start("second");
        Waiting.until("the site is served again", () -> status("/") == 200);
        assertThat(status("/denied")).isEqualTo(403);
    }

    private static void writeLargestList(Path file) throws IOException {
        StringBuilder text = new StringBuilder("127.0.0.1\n");
        for (int i = 1; i < 500_000; i++) {
            text.append("2001:db8:" + i % 1000 + ":" + i / 1000 + "::/64\n");
        }
        Site.replace(file, text.toString());
    }

    private void configureFirst(String filters) throws IOException {
        String top = "cluster-secret: %1$s\nadmin-token: %1$s-admin\nport: %2$d\nadmin-address: 127.0.0.1:%3$d"
                .formatted(Site.SECRET, firstCluster, firstAdmin);
        configure("first", top, firstHttp, ", filters: [" + filters + "]");
    }

    private void configure(String name, String top, int http, String settings) throws IOException {
        Site.replace(directory.resolve(name + "/lb.yaml"), """
                %s
                bind-address: 127.0.0.1
                load-balancer-config: {listen-address: 127.0.0.1, state-dir: %s%s,
                  static-backends: [{name: web, domains: web.test, listen-port: %d, filters: [{respond: {body: web}}]}]}
                """.formatted(
                        top, directory.resolve(name + "/state"), settings, http));
    }

    private Scrimp start(String name) throws IOException {
        Scrimp process = rig.scrimp(
                        "lb", "-c", directory.resolve(name + "/lb.yaml").toString())
                .in(directory.resolve(name))
                .jvm(Rig.operatorsJvm(Role.LOAD_BALANCER, OptionalLong.of(192L << 20)))
                .start();
        process.awaitLog("load balancer ready");
        return process;
    }

    private String invite() throws Exception {
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create("http://127.0.0.1:" + firstAdmin + "/api/v1/invitations"))
                .header("Authorization", "Bearer " + Site.SECRET + "-admin")
                .POST(HttpRequest.BodyPublishers.ofString("{\"role\": \"lb\", \"name\": \"second\"}"))
                .build();
        HttpResponse<String> answer = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
        assertThat(answer.statusCode()).as(answer.body()).isBetween(200, 202);
        return Json.parse(answer.body()).path("invitation").asText();
    }

    private int status(String path) throws IOException {
        return HttpClientConnection.get(secondHttp, "web.test", path).status();
    }
}
