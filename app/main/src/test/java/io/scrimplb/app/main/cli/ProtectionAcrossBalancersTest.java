package io.scrimplb.app.main.cli;

import static io.scrimplb.app.main.cli.OperatedSites.ALLOW;
import static io.scrimplb.app.main.cli.OperatedSites.ANNA;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Another load balancer opens nothing. Both run in this JVM, so their machines have the same name. */
@Tag(Part.SLOW)
class ProtectionAcrossBalancersTest {
    private static final String SITE = "a.test/";
    private static final String DOMAIN = "scrimp.domains=a.test";
    private static final String DENY = "filters: [{deny: 192.0.2.9}]";

    @TempDir
    Path directory;

    private final List<OperatedSites> running = new ArrayList<>();
    private OperatedSites first;
    private OperatedSites second;

    private void startBoth(String keys) throws Exception {
        Path seeds = directory.resolve("seeds");
        String cluster = "provider: file\nprovider-config: {path: " + seeds + "}\n";
        first = new OperatedSites(directory.resolve("first"), cluster, keys);
        running.add(first);
        await().until(() -> Files.exists(seeds));
        second = new OperatedSites(directory.resolve("second"), cluster, keys);
        running.add(second);
    }

    @AfterEach
    void stop() throws IOException {
        for (OperatedSites sites : running) {
            sites.close();
        }
    }

    @Test
    void updatingTheOpenReplicaOnAMachineOfTheSameNameOpensNothing() throws Exception {
        startBoth("docker: {socket: 'ENGINE'}");
        second.up("shop", DOMAIN);
        first.awaitAnswer(SITE, 200);
        first.up("shop", DOMAIN, "scrimp.password=" + ANNA);
        first.awaitAnswer(SITE, 401);
        second.awaitAnswer(SITE, 401);

        // A container that starts later tells when a load balancer has heard of a change.
        second.up("shop", DOMAIN);
        second.up("later", "scrimp.domains=b.test");
        for (OperatedSites sites : running) {
            sites.awaitAnswer("b.test/", 200);
            assertThat(sites.stranger(SITE)).isEqualTo(401);
        }

        first.engine.state("shop", "exited", "die");
        first.up("marker", "scrimp.domains=d.test");
        second.up("shop", DOMAIN);
        second.up("latest", "scrimp.domains=c.test");
        for (OperatedSites sites : running) {
            sites.awaitAnswer("c.test/", 200);
            sites.awaitAnswer("d.test/", 200);
            assertThat(sites.stranger(SITE)).isIn(401, 503);
        }

        first.up("shop", DOMAIN, "scrimp.public=true");
        running.forEach(sites -> sites.awaitAnswer(SITE, 200));
    }

    @Test
    void anAllowListInTheFiltersOfOneFileClosesTheOtherLoadBalancerAlthoughBothHaveADenyList() throws Exception {
        startBoth(DENY);
        first.save("site", "port: ORIGIN", "domains: a.test");
        running.forEach(sites -> sites.awaitAnswer(SITE, 200));

        first.balancer.configure("", "filters: [{deny: 192.0.2.9}, {" + ALLOW + "}]");
        first.balancer.command("reload");

        first.awaitAnswer(SITE, 403);
        second.awaitAnswer(SITE, 503);
        String problems = await().until(() -> second.problems().toList().toString(), text -> text.contains("reopen"));
        assertThat(problems).contains("scrimp reopen defaults");

        second.reopenAsAdvised(problems);
        second.awaitAnswer(SITE, 200);
        assertThat(first.stranger(SITE)).isEqualTo(403);

        second.balancer.configure("", DENY + ", " + ALLOW);
        second.balancer.command("reload");
        second.awaitAnswer(SITE, 403);
    }
}
