package io.scrimplb.app.it.deploys;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.FreshConnections;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Machine;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Patience;
import io.scrimplb.testing.TestSize;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two load balancers are in DNS, and restart one after the other. */
@Tag(Part.TIMING)
class RollingRestartIT {
    private static final int REQUESTS_PER_SECOND = TestSize.of(20, 200);
    private static final Duration CLIENT_TIMEOUT = Duration.ofMillis(Patience.onQuietMachine(2_000));

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final List<Machine> machines = new ArrayList<>();
    private final AtomicInteger connections = new AtomicInteger();

    @ParameterizedTest
    @ValueSource(strings = {"off", "on"})
    void aClientThatTriesTheOtherAddressAfterARefusalLosesNothing(String tunnel) throws Exception {
        Site site = new Site(rig, directory);
        List<Scrimp> processes = new ArrayList<>();
        for (String name : List.of("a", "b")) {
            Machine machine = new Machine(rig, directory.resolve(name));
            machine.config().put("provider", "file").put("cluster-secret", Site.SECRET);
            machine.config()
                    .putObject("provider-config")
                    .put("path", site.seedFile().toString());
            machines.add(machine);
            processes.add(machine.startBalancer());
        }
        int application = rig.closing(TestEndpoint.named("web")).port();
        site.embeddedBackend(site.backendFile(config -> config.put("cluster-secret", Site.SECRET)
                .put("tunnel", tunnel)
                .putObject("backend-config")
                .putArray("applications")
                .addObject()
                .put("name", "web")
                .put("application-port", application)
                .put("domains", "web.test")));
        machines.forEach(machine -> Waiting.routed(machine.defaultPort(), "web.test", "web"));
        FreshConnections load = rig.closing(new FreshConnections("web.test", REQUESTS_PER_SECOND, this::connect));

        for (int i = 0; i < machines.size(); i++) {
            processes.get(i).term();
            assertThat(processes.get(i).awaitExit()).isZero();
            machines.get(i).startBalancer();
            long before = load.answered();
            Waiting.until("the load goes on", () -> load.answered() > before + REQUESTS_PER_SECOND);
        }
        load.close();

        Figures.tell("requests over a rolling restart of two load balancers", load.toString());
        assertThat(load.failures()).isEmpty();
        assertThat(load.slowest()).isLessThan(CLIENT_TIMEOUT);
    }

    private HttpClientConnection connect() throws IOException {
        int first = connections.getAndIncrement() % 2;
        try {
            return new HttpClientConnection(machines.get(first).defaultPort());
        } catch (ConnectException refused) {
            return new HttpClientConnection(machines.get(1 - first).defaultPort());
        }
    }
}
