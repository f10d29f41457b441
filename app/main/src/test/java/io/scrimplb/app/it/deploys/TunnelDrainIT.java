package io.scrimplb.app.it.deploys;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.main.backend.Backend;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The only backend of an application stops, and its tunnel with it. */
@Tag(Part.SCENARIOS)
class TunnelDrainIT {
    private static final String SECRET = "kq3Zr8vN1xTb7LwYp5HdC2mGf9JsA4eUo6RiXn0BtVc";

    /** Longer than a backend waits for requests that do not need it, and than its tunnel then stays open. */
    private static final long REQUEST_SECONDS = 9;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRequestOutlastsItsQueueTimeoutWhileTheBackendRestarts(boolean arrivesLate) throws Exception {
        Site site = new Site(rig, directory);
        Site.Balancer balancer = site.balancer(config -> config.put("cluster-secret", SECRET)
                .putObject("load-balancer-config")
                .put("queue-timeout", "1s"));
        int port = Ports.listen();
        Path file = backendFile(site, rig.closing(TestEndpoint.named("shop")), port);
        Backend first = rig.closing(Backend.start(Site.load(file, Role.BACKEND)));
        Waiting.routed(port, "shop.test", "shop");
        first.drain();
        first.close();
        if (arrivesLate) {
            balancer.process().awaitLog("application shop: no endpoint left");
        }

        FutureTask<HttpClientConnection.Reply> reply =
                new FutureTask<>(() -> HttpClientConnection.get(port, "shop.test", "/"));
        new Thread(reply, "client").start();
        assertThatThrownBy(() -> reply.get(REQUEST_SECONDS, TimeUnit.SECONDS)).isInstanceOf(TimeoutException.class);
        rig.closing(Backend.start(Site.load(file, Role.BACKEND)));

        assertThat(reply.get().status()).isEqualTo(200);
    }

    @Test
    void aLongRequestIsFinished() throws Exception {
        Site site = new Site(rig, directory);
        Site.Balancer balancer = site.balancer(config -> config.put("cluster-secret", SECRET)
                .putObject("load-balancer-config")
                // The request may come before the tunnel is open.
                .put("queue-timeout", "1m"));
        int port = Ports.listen();
        CompletableFuture<Boolean> begun = new CompletableFuture<>();
        CompletableFuture<Boolean> drained = new CompletableFuture<>();
        TestEndpoint slow = rig.closing(TestEndpoint.of((request, in, out) -> {
            begun.complete(true);
            drained.copy()
                    .completeOnTimeout(false, REQUEST_SECONDS, TimeUnit.SECONDS)
                    .join();
            TestEndpoint.reply(out, "done");
        }));
        Path file = backendFile(site, slow, port);
        Backend backend = rig.closing(Backend.start(Site.load(file, Role.BACKEND)));
        Waiting.until("it is served", () -> !balancer.admin().endpoints("shop").isEmpty());
        FutureTask<HttpClientConnection.Reply> reply =
                new FutureTask<>(() -> HttpClientConnection.get(port, "shop.test", "/"));
        new Thread(reply, "client").start();
        begun.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);

        backend.drain();
        backend.close();
        drained.complete(true);

        assertThat(reply.get().body()).isEqualTo("done");
    }

    private static Path backendFile(Site site, TestEndpoint application, int port) throws Exception {
        return site.backendFile(config -> config.put("cluster-secret", SECRET)
                .putObject("backend-config")
                .put("tunnel", "on")
                .putArray("applications")
                .addObject()
                .put("name", "shop")
                .put("application-port", application.port())
                .put("domains", "shop.test")
                .put("listen-port", port));
    }
}
