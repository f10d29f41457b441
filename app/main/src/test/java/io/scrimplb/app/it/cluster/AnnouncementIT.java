package io.scrimplb.app.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Servers that announce an application with curl to one of two load balancers, as the page about it says. */
@Tag(Part.NETWORK)
class AnnouncementIT {
    private static final Path PAGE = Path.of("docs/how-to/announce-with-curl.md");
    private static final int REQUESTS = 20;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path empty;

    private Fabric fabric;
    private final String secret = ClusterSecret.generate().reveal();
    private String token;

    @Test
    void curlRegistersAServerKeepsItAliveAndLetsItVanish() throws Exception {
        fabric = rig.closing(Fabric.createOrSkip());
        fabric.host("one", 1);
        fabric.host("two", 2);
        fabric.host("blog", 11);
        fabric.host("dead", 12);
        rig.applications(fabric, "blog", "hello=8081");
        Scrimp first = balancer("one");
        Scrimp second = balancer("two");
        token = token();
        first.awaitLog("load balancer ready");
        second.awaitLog("load balancer ready");
        String page = Files.readString(PAGE);
        List<String> lines = firstBlock(page);
        int removal = lines.indexOf("api -X DELETE \"$URL\"");
        String register = String.join("\n", lines.subList(0, removal));

        assertThat(lines).hasSizeLessThanOrEqualTo(12);
        // Names may belong to backends that have not come back yet.
        Waiting.until(
                "the load balancer gives names to tokens",
                () -> shell("blog", register).contains("served at"));
        assertThat(shell("blog", register))
                .contains("\"message\" : \"served at http://blog.example.com/\"")
                .contains("\"left-seconds\" : ")
                .contains("\"answered-seconds-ago\" : ");
        Waiting.until("both load balancers serve it", () -> serves("one") && serves("two"));

        assertThat(shell("dead", register.replace("30s", "5s"))).contains("does not respond: connection refused");
        assertThat(shell("blog", register)).contains("served at");
        for (int i = 0; i < REQUESTS; i++) {
            assertThat(serves("one")).as("request %s beside a dead server", i).isTrue();
        }
        Waiting.until(
                "a server that stops renewing is out",
                () -> !shell("blog", register).contains("10.77.0.12:8081"));

        String removed = shell("blog", String.join("\n", lines));
        assertThat(removed).endsWith("removed " + idOf(removed) + "\n");
        Waiting.until("it is gone on both", () -> !serves("one") && !serves("two"));

        assertThat(shell("blog", cronCommand(page))).isEmpty();
        Waiting.until("the line for cron works", () -> serves("one") && serves("two"));
    }

    private static String idOf(String answer) {
        Matcher id = Pattern.compile("blog@10\\.77\\.0\\.11:8081~[0-9a-f]+").matcher(answer);
        assertThat(id.find()).as(answer).isTrue();
        return id.group();
    }

    private static List<String> firstBlock(String page) {
        int start = page.indexOf("```sh\n") + 6;
        return page.substring(start, page.indexOf("\n```", start)).lines().toList();
    }

    /** What cron runs, with the address of this load balancer and the file of this token. */
    private String cronCommand(String page) throws IOException {
        Path file = Files.writeString(empty.resolve("token"), token);
        int start = page.indexOf("* * * * * root ") + 15;
        return page.substring(start, page.indexOf('\n', start))
                .replace("http://10.0.0.1:9494", "$LB")
                .replace("/etc/blog.token", file.toString());
    }

    private Scrimp balancer(String host) throws IOException {
        return rig.scrimp("lb", "--join", fabric.address(1), "--join", fabric.address(2))
                .environment("SCRIMP_CLUSTER_SECRET", secret)
                .environment("SCRIMP_ADMIN_ADDRESS", "0.0.0.0:9494")
                .environment("SCRIMP_ADMIN_TOKEN", "only-for-the-operator-of-this-test")
                .under(fabric.on(host))
                .in(empty)
                .start();
    }

    private String token() throws Exception {
        Scrimp created = rig.scrimp(
                        "token", "create", "--role", "announcer", "--name", "blog", "--domains", "blog.example.com")
                .environment("SCRIMP_CLUSTER_SECRET", secret)
                .run();
        assertThat(created.awaitExit()).as(created.report()).isZero();
        return created.stdout().get(0);
    }

    private String shell(String host, String script) throws Exception {
        return fabric.output(
                host, "env", "LB=http://" + fabric.address(1) + ":9494", "TOKEN=" + token, "sh", "-e", "-c", script);
    }

    private boolean serves(String host) throws Exception {
        List<String> command =
                new ArrayList<>(List.of("curl", "-s", "-m", "10", "-H", "Host: blog.example.com", "http://127.0.0.1/"));
        return fabric.output(host, command.toArray(String[]::new)).equals("hello");
    }
}
