package io.scrimplb.app.main.balancer;

import static io.scrimplb.app.main.BuiltModules.FLEET;
import static io.scrimplb.app.main.BuiltModules.assumeModules;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.peers.Rosters;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.handover.HandoverState;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag(Part.SLOW)
final class LoadBalancerTest {
    private static final InetAddress HERE = InetAddress.getLoopbackAddress();

    @TempDir
    Path directory;

    private final Set<Thread> before = Thread.getAllStackTraces().keySet();
    private final Map<String, Integer> ports = Map.of(
            "admin",
            RefusingAddress.portForLater(),
            "cluster",
            RefusingAddress.portForLater(),
            "dns",
            RefusingAddress.portForLater());

    /** The name server stands for a feature that has a port of its own. */
    @BeforeEach
    void needsTheNameServer() {
        assumeModules(FLEET);
    }

    private LoadBalancer start() throws Exception {
        return LoadBalancer.start(config(), new ListenDefaults(HERE, 0, 0));
    }

    private LoadedConfig config() throws Exception {
        Path file = Files.writeString(directory.resolve("lb.json"), """
                {"bind-address": "127.0.0.1", "port": %d, "admin-address": "127.0.0.1:%d",
                 "load-balancer-config": {"state-dir": "%s",
                   "dns": {"zone": "lb.test", "address": "127.0.0.1:%d", "name-servers": ["ns.test"]}}}""".formatted(
                        ports.get("cluster"), ports.get("admin"), directory.resolve("state"), ports.get("dns")));
        return load(file);
    }

    private LoadedConfig member(String name) throws Exception {
        return load(Files.writeString(directory.resolve(name + ".json"), """
                {"bind-address": "127.0.0.1", "port": 0, "admin-address": "127.0.0.1:0",
                 "open-cluster": true, "provider": "file", "provider-config": {"path": "%s"},
                 "load-balancer-config": {"state-dir": "%s"}}""".formatted(
                        directory.resolve("seeds.json"), directory.resolve(name))));
    }

    private static LoadedConfig load(Path file) throws Exception {
        return new ConfigLoader(ScrimpModules.schema(), Map.of(), List.of())
                .load(new LoadRequest(Optional.of(file), Optional.of(Role.LOAD_BALANCER), Overrides.NONE));
    }

    private void assertNoThreadIsLeft() {
        await().untilAsserted(() -> assertThat(Thread.getAllStackTraces().keySet())
                .filteredOn(thread -> !before.contains(thread))
                .noneMatch(thread -> thread.getName().startsWith("scrimp-")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"admin", "cluster", "dns"})
    void aFailedStartLeavesNothingRunning(String taken) throws Exception {
        try (ServerSocket other = new ServerSocket(ports.get(taken), 1, HERE);
                DatagramSocket udp = new DatagramSocket(ports.get(taken), HERE)) {
            assertThatThrownBy(this::start).isInstanceOf(StartException.class);
        }

        assertNoThreadIsLeft();
        start().close();
        assertNoThreadIsLeft();
    }

    @Test
    void afterTheReleaseOnlyThePortsForClientsAreOpen() throws Exception {
        try (LoadBalancer balancer = start()) {
            await().until(() -> balancer.notReady().isEmpty());

            balancer.release();

            new ServerSocket(ports.get("admin"), 1, HERE).close();
            new ServerSocket(ports.get("cluster"), 1, HERE).close();
            new Socket(HERE, ports.get("dns")).close();
            new Socket(HERE, balancer.listeners().get("0").getPort()).close();
        }
        assertNoThreadIsLeft();
    }

    @ParameterizedTest
    @ValueSource(strings = {"ACTIVE", "STOPPED", "FORGOTTEN"})
    void aLoadBalancerWhosePeerIsAbsentTakesConnectionsBeforeItsStartHasEnded(String peer) throws Exception {
        Rosters.save(directory.resolve("state"), peer);

        assertThat(takesConnectionsEarly(config())).isTrue();
    }

    @Test
    void aLoadBalancerThatHasJoinedAnotherRefusesConnectionsUntilItsStartHasEnded() throws Exception {
        try (LoadBalancer first = LoadBalancer.start(member("first"), new ListenDefaults(HERE, 0, 0))) {
            await().until(() -> Files.exists(directory.resolve("seeds.json")));

            assertThat(takesConnectionsEarly(member("second"))).isFalse();
        }
    }

    /** Starts a load balancer, and connects to it during the warm-up, which is the last step before it can answer. */
    private static boolean takesConnectionsEarly(LoadedConfig config) throws Exception {
        int port = RefusingAddress.portForLater();
        var connectedEarly = new AtomicBoolean();

        try (LoadBalancer balancer = LoadBalancer.start(
                config,
                new ListenDefaults(HERE, port, 0),
                HandoverState.NONE,
                false,
                proxy -> connectedEarly.set(connects(port)))) {
            assertThat(connects(port)).as("after the start").isTrue();
            await().until(() -> balancer.notReady().isEmpty());
        }
        return connectedEarly.get();
    }

    private static boolean connects(int port) {
        try (Socket client = new Socket(HERE, port)) {
            return true;
        } catch (IOException refused) {
            return false;
        }
    }
}
