package io.scrimplb.app.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Two load balancers, each with another program at 127.0.0.1:3000 that answers with the name of its machine. */
@Tag(Part.NETWORK)
class SharedLoopbackIT {
    private static final String DOCUMENT = "config/static-backends/blog";
    private static final String BLOG = "{'address': '127.0.0.1:3000', 'listen-port': 8080}";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Fabric fabric;
    private Scrimp one;

    @BeforeEach
    void start() throws Exception {
        fabric = rig.closing(Fabric.createOrSkip());
        machine("one", 1);
        machine("two", 2);
        one = balancer("one", "one", 2);
        balancer("two", "two", 1);
        Waiting.until("they have met", () -> api("one", "GET", "members", "").contains("two"));
        api("one", "PUT", DOCUMENT, BLOG);
        awaitAnswer("one", "one");
    }

    private void machine(String host, int number) throws Exception {
        fabric.host(host, number);
        Path pages = Files.createDirectory(directory.resolve(host + "-pages"));
        Files.writeString(pages.resolve("index.html"), host);
        List<String> server = new ArrayList<>(fabric.on(host));
        server.addAll(
                List.of(Rig.find("python3", "python3").toString(), "-m", "http.server", "--bind", "127.0.0.1", "3000"));
        rig.installed("env", "coreutils", pages, Map.of(), server.toArray(String[]::new));
    }

    private Rig.Launch scrimp(String host, String state, String... arguments) {
        return rig.scrimp(arguments)
                .under(fabric.on(host))
                .environment("HOSTNAME", host)
                .environment("SCRIMP_CLUSTER_SECRET", Site.SECRET)
                .environment("SCRIMP_STATE_DIR", directory.resolve(state).toString());
    }

    private Scrimp balancer(String host, String state, int peer) throws Exception {
        Scrimp balancer =
                scrimp(host, state, "lb", "--join", fabric.address(peer)).start();
        balancer.awaitLog("load balancer ready");
        return balancer;
    }

    private String api(String host, String method, String path, String body) throws Exception {
        String socket = directory.resolve(host).resolve("admin-lb/socket").toString();
        String url = "localhost/api/v1/" + path;
        return fabric.output(
                host, "curl", "-s", "--unix-socket", socket, "-X", method, url, "-d", body.replace('\'', '"'));
    }

    private String answer(String host) throws Exception {
        return fabric.output(host, "sh", "-c", "curl -s -m 20 --noproxy '*' 127.0.0.1:8080 || true");
    }

    private void awaitAnswer(String host, String text) {
        Waiting.until(host + " answers " + text, () -> answer(host).equals(text));
    }

    @Test
    void theOtherLoadBalancerDoesNotPublishItsOwnPortUntilTheHintIsFollowed() throws Exception {
        api("two", "PUT", DOCUMENT, BLOG.replace("}", ", 'compress': true}"));
        api("two", "DELETE", DOCUMENT, "");
        api("two", "POST", DOCUMENT + "/revert", "");

        awaitAnswer("one", "one");
        Waiting.until("two refuses", () -> {
            String answer = answer("two");
            assertThat(answer).isNotEqualTo("two");
            return answer.contains("503");
        });
        String hint = api("two", "GET", "status", "").replaceFirst("(?s).*'scrimp add \\W*([\\w=.:@]+).*", "$1");
        assertThat(hint).startsWith("blog=");

        Scrimp add = scrimp("one", "one", "add", hint).run();

        assertThat(add.awaitExit()).as(add::report).isZero();
        awaitAnswer("two", "one");
        assertThat(api("two", "GET", "status", "")).doesNotContain("shared-address-local");
    }

    @Test
    void theAddressStaysWithTheStateDirectoryInANewNetworkNamespace() throws Exception {
        one.term();
        one.awaitExit();
        machine("rebooted", 3);

        balancer("rebooted", "one", 2);

        awaitAnswer("rebooted", "rebooted");
    }

    @Test
    void theOperatorCanSayThatEachLoadBalancerHasAnInstance() throws Exception {
        api("one", "PATCH", DOCUMENT, "{'local-to': {'127.0.0.1:3000': 'each'}}");

        awaitAnswer("two", "two");
        awaitAnswer("one", "one");
    }
}
