package io.scrimplb.app.it.operations;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.it.rig.Webhook;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Three sites keep their visitors waiting: one hangs, one is overloaded, and one has only long polls. */
@Tag(Part.SCENARIOS)
class SlowSitesIT {
    private static final Duration MINUTE = Duration.ofMinutes(1);

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final CompletableFuture<Void> repaired = new CompletableFuture<>();
    private final Object onlyWorker = new Object();
    private final int port = Ports.listen();

    private TestEndpoint application(String name) throws IOException {
        return rig.closing(TestEndpoint.of((request, in, out) -> {
            if (name.equals("hanging") || request.target().equals("/poll")) {
                repaired.join();
            } else if (name.equals("overloaded")) {
                synchronized (onlyWorker) {
                    repaired.copy().completeOnTimeout(null, 1, TimeUnit.SECONDS).join();
                }
            }
            TestEndpoint.reply(out, name);
        }));
    }

    private List<Socket> visit(String name, String target, int visitors) throws IOException {
        String accept = target.equals("/poll") ? "*/*" : "text/html";
        List<Socket> sockets = new ArrayList<>();
        for (int i = 0; i < visitors; i++) {
            Socket socket = rig.closing(new Socket(InetAddress.getLoopbackAddress(), port));
            socket.getOutputStream()
                    .write(("GET " + target + " HTTP/1.1\r\nHost: " + name + ".test\r\nAccept: " + accept + "\r\n\r\n")
                            .getBytes(StandardCharsets.US_ASCII));
            sockets.add(socket);
        }
        return sockets;
    }

    @Test
    void theSickSitesAreReportedWithinAMinuteAndRecoverByThemselves() throws Exception {
        rig.<AutoCloseable>closing(() -> repaired.complete(null));
        Webhook webhook = rig.closing(new Webhook());
        Map<String, TestEndpoint> applications = Map.of(
                "hanging",
                application("hanging"),
                "overloaded",
                application("overloaded"),
                "chat",
                application("chat"));
        Site.Balancer balancer = new Site(rig, directory).balancer(config -> {
            config.withObject("/load-balancer-config/alerts")
                    .putArray("webhooks")
                    .add(webhook.url());
            applications.forEach((name, endpoint) -> config.withArray("/load-balancer-config/static-backends")
                    .addObject()
                    .put("name", name)
                    .put("domains", name + ".test")
                    .put("listen-port", port)
                    .put("address", "127.0.0.1:" + endpoint.port()));
        });
        Waiting.routed(port, "chat.test", "chat");

        List<Socket> leaving = new ArrayList<>(visit("chat", "/poll", 30));
        leaving.addAll(visit("hanging", "/page", 3));
        visit("overloaded", "/page", 60);

        Waiting.until("both alerts arrive", MINUTE, () -> siteAlerts(webhook).size() >= 2);
        assertThat(siteAlerts(webhook))
                .containsExactlyInAnyOrder(
                        "began: hanging hangs or is too slow", "began: overloaded hangs or is too slow");
        for (Socket visitor : leaving) {
            visitor.close();
        }
        assertThat(run(balancer, "status"))
                .anyMatch(line -> line.matches("hanging .* slow\\b.*"))
                .anyMatch(line -> line.matches("chat .* ok\\b.*"));
        assertThat(run(balancer, "doctor")).anyMatch(line -> line.matches("FAULT +requests +hanging hangs.*"));
        Waiting.until(
                "the visitors who left are failed requests",
                () -> run(balancer, "logs", "--errors").stream()
                                .filter(line -> line.contains("no-answer"))
                                .count()
                        == 3);
        Waiting.until("the history has it", () -> {
            JsonNode usage = new ObjectMapper()
                    .readTree(balancer.admin()
                            .get("/api/v1/usage?application=hanging")
                            .body());
            return usage.findValues("availability").stream().anyMatch(share -> share.asDouble(1) < 1)
                    && balancer.admin().get("/api/v1/events").body().contains("hardly any are answered");
        });

        repaired.complete(null);

        Waiting.until("both are solved", MINUTE, () -> siteAlerts(webhook).size() >= 4);
        assertThat(siteAlerts(webhook).subList(2, 4))
                .containsExactlyInAnyOrder(
                        "ended: hanging hangs or is too slow", "ended: overloaded hangs or is too slow");
    }

    /** Another process on this machine may cause an alert about a port. */
    private static List<String> siteAlerts(Webhook webhook) {
        return webhook.alerts().stream()
                .filter(alert -> alert.matches(".*\\b(hanging|overloaded|chat)\\b.*"))
                .toList();
    }

    private List<String> run(Site.Balancer balancer, String... command) throws Exception {
        List<String> arguments = new ArrayList<>(List.of(command));
        arguments.addAll(List.of("-c", balancer.file().toString()));
        Scrimp ended = rig.scrimp(arguments.toArray(String[]::new)).run();
        return ended.stdout();
    }
}
