package io.scrimplb.app.it.operations;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpServer;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** An operator looks at the cache of two load balancers, and purges both from one of them. */
@Tag(Part.SCENARIOS)
class CachePurgeIT {
    private record Balancer(Site.Balancer running, int port, Path accessLog) {
        String get(String host, String path) throws IOException {
            return HttpClientConnection.get(port, host, path).body();
        }

        double metric(String series) throws IOException {
            return running.admin().metric(series);
        }
    }

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private volatile String page = "old";
    private Balancer first;
    private Balancer second;

    @Test
    void aPurgeOnOneLoadBalancerEmptiesBothAndSaysWhoDidNotConfirm() throws Exception {
        Site site = new Site(rig, directory);
        int origin = origin();
        first = balancer(site, origin);
        second = balancer(site, origin);
        Waiting.until(
                "they have met",
                () -> first.running.admin().status().path("members").size() == 2);
        for (Balancer balancer : List.of(first, second)) {
            Waiting.routed(balancer.port, "plain.test", "old");
            balancer.get("blog.test", "/");
            balancer.get("blog.test", "/");
            balancer.get("blog.test", "/login");
        }
        page = "new";

        metricsAndLogsShowAHitAndAReason();
        mistakesPurgeNothing();
        aPurgeEmptiesBoth();
        aLoadBalancerThatDoesNotConfirmIsNamed();
    }

    private void metricsAndLogsShowAHitAndAReason() throws Exception {
        Waiting.until("all are logged", () -> output(0, "logs", "blog").lines().count() == 6);
        assertThat(output(0, "cache"))
                .containsPattern("blog +6 +33% +2 +[0-9.]+ k?B")
                .contains("Why responses of blog were not stored:", "2  the response sets a cookie (sets-cookie)")
                .doesNotContain("plain");
        assertThat(second.metric("scrimp_cache_requests_total{app=\"blog\",kind=\"hit\",outcome=\"hit\"}"))
                .isOne();
        assertThat(second.metric(
                        "scrimp_cache_requests_total{app=\"blog\",kind=\"not-stored\",outcome=\"sets-cookie\"}"))
                .isOne();
        assertThat(second.metric("scrimp_cache_objects{app=\"blog\"}")).isOne();
        assertThat(second.metric("scrimp_cache_bytes{app=\"blog\"}")).isPositive();
        assertThat(second.running.admin().get("/metrics").body().lines())
                .noneMatch(line -> line.startsWith("scrimp_cache") && line.contains("plain"));

        assertThat(output(0, "logs", "--cache", "hit").lines())
                .hasSize(2)
                .allMatch(line -> line.endsWith("/  cache: hit"));
        assertThat(output(0, "logs", "blog", "--summary")).contains("sets-cookie: the response sets a cookie");
        assertThat(output(0, "logs", "plain") + output(0, "logs", "plain", "--summary", "--json"))
                .doesNotContain("cache");
        assertThat(output(1, "logs", "--cache", "miss")).contains("cache must be one of hit, ");
        Waiting.until(
                "the access log has it",
                () -> Files.readString(second.accessLog).contains("\"cache\":\"sets-cookie\""));
    }

    private void mistakesPurgeNothing() throws Exception {
        assertThat(output(1, "cache", "purge", "blgo"))
                .contains("there is no application", "blog")
                .hasLineCount(1);
        assertThat(output(1, "cache", "purge", "plain"))
                .contains("the cache of plain is off")
                .hasLineCount(1);
        assertThat(output(1, "cache", "plain")).contains("the cache of plain is off");
        assertThat(output(2, "cache", "--json", "purge", "blog")).contains("after 'purge'");

        assertThat(first.get("blog.test", "/") + second.get("blog.test", "/")).isEqualTo("oldold");
    }

    private void aPurgeEmptiesBoth() throws Exception {
        assertThat(output(0, "cache", "purge", "blog"))
                .matches("Purged the cache of blog: 2 objects \\([0-9.]+ k?B\\) on 2 load balancers\\.");

        assertThat(second.metric("scrimp_cache_objects{app=\"blog\"}")).isZero();
        assertThat(first.get("blog.test", "/") + second.get("blog.test", "/")).isEqualTo("newnew");
        assertThat(output(0, "events", "blog")).contains("cache purged by a command on");
    }

    private void aLoadBalancerThatDoesNotConfirmIsNamed() throws Exception {
        page = "newer";
        second.running.process().signal("STOP");
        try {
            assertThat(output(1, "cache", "purge", "blog")).contains("on 1 load balancer.", "did not confirm");
            Waiting.until(
                    "it is removed",
                    () -> first.running.admin().status().path("members").size() == 1);
            assertThat(output(1, "cache", "purge", "blog")).contains("did not confirm");
        } finally {
            second.running.process().signal("CONT");
        }

        Waiting.until(
                "a purge reaches both again",
                () -> run("cache", "purge", "blog").awaitExit() == 0);
        assertThat(second.get("blog.test", "/")).isEqualTo("newer");
    }

    private Scrimp run(String... line) throws Exception {
        Stream<String> file = Stream.of("-c", first.running.file().toString());
        return rig.scrimp(Stream.concat(Stream.of(line), file).toArray(String[]::new))
                .run();
    }

    private String output(int exitCode, String... line) throws Exception {
        Scrimp command = run(line);
        assertThat(command.awaitExit()).as(command::report).isEqualTo(exitCode);
        return String.join(
                "\n",
                Stream.concat(command.stdout().stream(), command.stderr().stream())
                        .toList());
    }

    /** Each has its own port, because they share an address. */
    private Balancer balancer(Site site, int origin) throws IOException {
        int port = Ports.listen();
        Path accessLog = directory.resolve(port + ".log");
        Site.Balancer running = site.balancer(config -> {
            ObjectNode settings = config.withObjectProperty("load-balancer-config");
            settings.putObject("access-log").put("target", accessLog.toString());
            for (String name : List.of("blog", "plain")) {
                settings.withArrayProperty("static-backends")
                        .addObject()
                        .put("name", name)
                        .put("address", "127.0.0.1:" + origin)
                        .put("domains", name + ".test")
                        .put("listen-port", port)
                        .put("cache", name.equals("blog") ? "1h" : "false");
            }
        });
        return new Balancer(running, port, accessLog);
    }

    private int origin() throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            if (exchange.getRequestURI().getPath().equals("/login")) {
                exchange.getResponseHeaders().add("Set-Cookie", "session=1");
            }
            byte[] body = page.getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        server.start();
        rig.<AutoCloseable>closing(() -> server.stop(0));
        return server.getAddress().getPort();
    }
}
