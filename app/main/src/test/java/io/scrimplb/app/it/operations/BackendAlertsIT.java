package io.scrimplb.app.it.operations;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.it.rig.Webhook;
import io.scrimplb.testing.Part;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** A backend with its own webhook notices that the only load balancer has died. */
@Tag(Part.SCENARIOS)
class BackendAlertsIT {
    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Scrimp run(String command, Path file) throws Exception {
        return rig.scrimp(command, "-c", file.toString()).run();
    }

    @Test
    void eachRoleUsesOnlyItsOwnWebhooksAndTheBackendReportsTheLoss() throws Exception {
        Webhook ofBalancer = rig.closing(new Webhook());
        Webhook ofBackend = rig.closing(new Webhook());
        Site site = new Site(rig, directory);
        Site.Balancer balancer = site.balancer(
                config -> config.putObject("alerts").putArray("webhooks").add(ofBalancer.url()));
        ObjectNode config = site.member(Ports.any());
        Path file = site.write("backend.json", config);
        rig.scrimp("backend", "-c", file.toString()).start();
        Waiting.until(
                "the backend has joined",
                () -> balancer.admin().status().path("members").size() == 2);

        Scrimp withoutWebhook = run("test-alert", file);
        assertThat(withoutWebhook.awaitExit()).isEqualTo(1);
        assertThat(withoutWebhook.stderr()).anyMatch(line -> line.contains("has no webhook"));

        config.putObject("alerts").putArray("webhooks").add(ofBackend.url());
        site.write("backend.json", config);
        assertThat(run("reload", file).awaitExit()).isZero();
        assertThat(run("test-alert", file).awaitExit()).isZero();
        assertThat(run("test-alert", balancer.file()).awaitExit()).isZero();
        assertThat(ofBackend.alerts()).singleElement().asString().startsWith("began: Test alert from");
        assertThat(ofBalancer.alerts())
                .filteredOn(alert -> alert.startsWith("began: Test alert from"))
                .hasSize(1);

        ofBalancer.close();
        Scrimp undelivered = run("test-alert", balancer.file());
        assertThat(undelivered.awaitExit()).isEqualTo(1);
        assertThat(undelivered.stdout()).singleElement().asString().contains("did not reach 127.0.0.1");

        balancer.process().kill();
        Duration waited = Waiting.until(
                "the backend reports the loss",
                Duration.ofSeconds(90),
                () -> ofBackend.alerts().size() == 2);
        assertThat(waited).isGreaterThan(Duration.ofSeconds(55));
        assertThat(ofBackend.alerts().get(1)).matches("began: .* reaches no load balancer");

        site.again(balancer);
        Waiting.until(
                "it reports the end",
                Duration.ofSeconds(90),
                () -> ofBackend.alerts().size() == 3);
        assertThat(ofBackend.alerts().get(2)).matches("ended: .* reaches no load balancer");
    }
}
