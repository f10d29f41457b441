package io.scrimplb.app.it.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The commands for bans, at two load balancers. */
class BanIT {
    private static final String HOST = "blog.example.com";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    @Test
    @Tag(Part.SLOW)
    void aBanAtOneLoadBalancerHoldsAtTheOtherAndOutlivesItsRestart() throws Exception {
        Site site = new Site(rig, directory);
        int port = Ports.any();
        Site.Balancer first = site.balancer(config -> config.withObject("/load-balancer-config")
                .put("state-dir", directory.resolve("one").toString()));
        Site.Balancer second = site.balancer(config -> {
            ObjectNode settings = config.withObject("/load-balancer-config")
                    .put("state-dir", directory.resolve("two").toString());
            ObjectNode blog = settings.putArray("static-backends")
                    .addObject()
                    .put("name", "blog")
                    .put("domains", HOST)
                    .put("listen-port", port);
            blog.putArray("filters").addObject().putObject("respond").put("status", 200);
        });
        Waiting.until("the second one serves", () -> serves(port));
        Waiting.until(
                "they are one cluster",
                () -> first.admin().status().path("members").size() == 2);

        run(first, "Banned 127.0.0.1 for 1h: saved on 2 of 2", "ban", "127.0.0.1", "--for", "1h");
        Waiting.until("the second one refuses the client", () -> !serves(port));
        second.process().term();
        second.process().awaitExit();
        first.process().kill();
        Site.Balancer again = site.again(second);
        again.admin().awaitStarted(again.process());

        run(again, "{\"address\":\"127.0.0.1\"", "ban", "--list", "--json");
        assertThat(serves(port)).isFalse();
        run(again, "provisional: saved on 1 of 2", "ban", "--undo", "127.0.0.1");
        Waiting.until("it serves the client again", () -> serves(port));
    }

    /** Repeats the command until it prints the text, because it gives a busy disk only some seconds. */
    private void run(Site.Balancer at, String text, String... command) {
        String[] arguments = Stream.concat(
                        Stream.of(command), Stream.of("-c", at.file().toString()))
                .toArray(String[]::new);
        Waiting.until(command[0] + " prints " + text, () -> {
            Scrimp process = rig.scrimp(arguments).start();
            return process.awaitExit() == 0
                    && String.join("\n", process.stdout()).contains(text);
        });
    }

    private static boolean serves(int port) {
        try {
            return HttpClientConnection.get(port, HOST, "/").status() == 200;
        } catch (IOException closed) {
            return false;
        }
    }
}
