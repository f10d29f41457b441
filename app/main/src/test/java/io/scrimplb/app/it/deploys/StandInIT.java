package io.scrimplb.app.it.deploys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.HttpClientConnection.Reply;
import io.scrimplb.app.it.rig.Load;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.SessionHost;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.it.rig.WebSocketClient;
import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.process.handover.HandoverState;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A load balancer stops while a WebSocket is open. It may refuse clients while it waits only if another serves them. */
@Tag(Part.SCENARIOS)
class StandInIT {
    private static final String HOST = "chat.test";
    private static final Consumer<ObjectNode> SECURED = config -> config.put("cluster-secret", Site.SECRET);

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private int application;
    private int started;

    private record Started(LoadBalancer balancer, int port, Path file, Path state) {}

    @BeforeEach
    void startApplication() throws IOException {
        application = rig.closing(TestEndpoint.of((request, in, out) -> SessionHost.answer("web", request, in, out)))
                .port();
    }

    @Test
    void aPeerStandsIn() throws Exception {
        Started stopping = start("main", serving("chat"));
        awaitReady(start("main", serving("chat")));

        assertWaitsForWebSocket(stopping, stopping);
    }

    @Test
    void aLoadBalancerWaitsForWebSocketsOnlyWhileOneOfItsStandInsRemains() throws Exception {
        Started first = start(
                "main",
                serving("chat")
                        .andThen(
                                config -> settings(config).putObject("timeouts").put("drain", "1h")));
        Started second = start("main", serving("chat"));
        Started third = start("main", serving("chat"));
        awaitReady(second);
        awaitReady(third);
        Waiting.until(
                "it knows both", () -> first.balancer().status().registry().otherMembers() == 2);
        Waiting.routed(first.port(), HOST, "web");
        WebSocketClient session = rig.closing(new WebSocketClient(first.port(), HOST));

        Future<Boolean> stop = stopInBackground(first);
        Waiting.until("it refuses clients", () -> first.balancer().listeners().isEmpty());
        assertWaitsForWebSocket(second, second);
        assertThat(stop).isNotDone();
        assertThat(session.echoes()).isTrue();

        assertStopsAsALoneOne(third, third);
        Waiting.until("the first has stopped too, so that it can start again", stop::isDone);
        assertThat(stop.get()).isTrue();
    }

    @Test
    void anOrchestratorDoesNotStandIn() throws Exception {
        Started stopping = start("main", serving("chat"));
        awaitReady(start("main", serving("chat"), ListenDefaults.closed()));

        assertStopsAsALoneOne(stopping, stopping);
    }

    @Test
    void aPeerThatIsOnlyANameServerDoesNotStandIn() throws Exception {
        Started stopping = start("main", serving("chat"));
        awaitReady(start(
                "main",
                serving("chat")
                        .andThen(config -> settings(config)
                                .putObject("dns")
                                .put("zone", "lb.example.com")
                                .put("address", "127.0.0.1:" + Ports.any())
                                .put("hand-out", false))));

        assertStopsAsALoneOne(stopping, stopping);
    }

    @Test
    void aPeerThatLacksAnApplicationDoesNotStandIn() throws Exception {
        Started stopping = start("main", serving("chat", "blog"));
        awaitReady(start(
                "main",
                serving("blog")
                        .andThen(config ->
                                config.withObject("/load-balancer-config").put("local-settings", "static-backends"))));

        assertStopsAsALoneOne(stopping, stopping);
    }

    @Test
    void aPeerThatHasNotFinishedItsStartDoesNotStandIn() throws Exception {
        Started stopping = start("main", serving("chat"));

        start("main", serving("chat"), listen(), beforeItIsReady -> assertStopsAsALoneOne(stopping, stopping));
    }

    @Test
    void aPeerThatReachesAnApplicationOnlyThroughTheStoppingOneDoesNotStandIn() throws Exception {
        Started stopping = start("main", hosting("chat"));
        Started peer = start("main", SECURED);
        awaitReady(peer);

        assertStopsAsALoneOne(stopping, peer);
    }

    @Test
    void aRequestOfAPeerIsFinishedWhileTheStoppingOneGoesOnServing() throws Exception {
        var arrived = new CountDownLatch(1);
        var answer = new CompletableFuture<String>();
        application = rig.closing(TestEndpoint.of((request, in, out) -> {
                    boolean slow = request.target().equals("/slow");
                    if (slow) {
                        arrived.countDown();
                    }
                    TestEndpoint.reply(out, slow ? answer.join() : "web");
                }))
                .port();
        Started stopping = start(
                "main",
                hosting("chat")
                        .andThen(
                                config -> settings(config).putObject("timeouts").put("drain", "1h")));
        Started peer = start("main", SECURED);
        Waiting.routed(peer.port(), HOST, "web");
        var slow = new FutureTask<>(() -> HttpClientConnection.get(peer.port(), HOST, "/slow"));
        new Thread(slow, "slow request").start();
        arrived.await();

        Future<Boolean> stop = stopInBackground(stopping);
        try (Load load = new Load(stopping.port(), HOST, 50)) {
            Waiting.until(
                    "the stop has lasted for seconds",
                    () -> load.answered() > 200 || !load.failures().isEmpty());
            assertThat(load.failures()).isEmpty();
        } finally {
            answer.complete("done");
        }

        assertThat(slow.get().body()).isEqualTo("done");
        assertThat(stop.get()).isTrue();
    }

    /** A peer that keeps sending requests looks like one whose request never ends. */
    @Test
    void aBusyPeerLeavesTimeForTheLastRequests() throws Exception {
        var arrived = new Semaphore(0);
        var answer = new CompletableFuture<String>();
        application = rig.closing(TestEndpoint.of((request, in, out) -> {
                    boolean slow = request.target().equals("/slow");
                    if (slow) {
                        arrived.release();
                    }
                    TestEndpoint.reply(out, slow ? answer.join() : "web");
                }))
                .port();
        Started stopping = start(
                "main",
                hosting("chat")
                        .andThen(
                                config -> settings(config).putObject("timeouts").put("drain", "30s")));
        Started peer = start("main", SECURED);
        Waiting.routed(peer.port(), HOST, "web");
        Future<Reply> last = postInBackground(peer);
        arrived.acquire();

        Future<Boolean> stop = stopInBackground(stopping);
        try {
            Waiting.until(
                    "it has closed its ports",
                    () -> stopping.balancer().proxy().boundListeners().isEmpty());
            assertThatThrownBy(() -> stop.get(6, TimeUnit.SECONDS)).isInstanceOf(TimeoutException.class);
        } finally {
            answer.complete("done");
        }

        assertThat(last.get().body()).isEqualTo("done");
        assertThat(stop.get()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRequestThatBeginsAfterThePeersLastReportIsFinished(boolean besideWebSocket) throws Exception {
        var held = new LinkedBlockingQueue<CompletableFuture<String>>();
        application = rig.closing(TestEndpoint.of((request, in, out) -> {
                    if (request.target().equals("/slow")) {
                        var answer = new CompletableFuture<String>();
                        held.add(answer);
                        TestEndpoint.reply(out, answer.join());
                    } else {
                        SessionHost.answer("web", request, in, out);
                    }
                }))
                .port();
        Started stopping = start(
                "main",
                hosting("chat")
                        .andThen(
                                config -> settings(config).putObject("timeouts").put("drain", "1h")));
        Started peer = start("main", SECURED);
        Waiting.routed(peer.port(), HOST, "web");
        if (besideWebSocket) {
            assertThat(rig.closing(new WebSocketClient(peer.port(), HOST)).echoes())
                    .isTrue();
        }

        // The first request keeps the ports open for the second, and the second the tunnels for the last.
        var unusedFirst = postInBackground(peer);
        CompletableFuture<String> firstAnswer = held.take();
        Future<Boolean> stop = stopInBackground(stopping);
        Waiting.until("it is stopping", () -> stopping.balancer().notReady().contains("draining"));
        var unusedSecond = postInBackground(stopping);
        CompletableFuture<String> secondAnswer = held.take();
        firstAnswer.complete("done");
        Waiting.until(
                "it has closed its ports",
                () -> stopping.balancer().proxy().boundListeners().isEmpty());
        Future<Reply> last = postInBackground(peer);
        CompletableFuture<String> lastAnswer = held.take();
        secondAnswer.complete("done");
        try {
            assertThatThrownBy(() -> stop.get(6, TimeUnit.SECONDS)).isInstanceOf(TimeoutException.class);
        } finally {
            lastAnswer.complete("done");
        }

        assertThat(last.get().body()).isEqualTo("done");
        assertThat(stop.get()).isTrue();
    }

    @Test
    void theOnlyLoadBalancerOfAChildStopsAsALoneOne() throws Exception {
        Started parent = start("top", config -> {});
        Started child = start("leaf", serving("chat").andThen(below("top")));

        assertStopsAsALoneOne(child, parent);
    }

    @Test
    void aParentStopsAsALoneOneDespiteItsChildren() throws Exception {
        Started parent = start("top", config -> {});
        start("leaf", serving("chat").andThen(below("top")));

        assertStopsAsALoneOne(parent, parent);
    }

    @Test
    void aPeerThatTheParentsDoNotKnowDoesNotStandIn() throws Exception {
        Started parent = start("top", config -> {});
        Started child = start("leaf", serving("chat").andThen(below("top")));
        awaitReady(start("leaf", serving("chat")));

        assertStopsAsALoneOne(child, parent);
    }

    @Test
    void aPeerStandsInForAChild() throws Exception {
        Started parent = start("top", config -> {});
        Started child = start("leaf", serving("chat").andThen(below("top")));
        Waiting.routed(parent.port(), HOST, "web");
        WebSocketClient session = rig.closing(new WebSocketClient(parent.port(), HOST));
        awaitReady(start("leaf", serving("chat").andThen(below("top"))));
        awaitHealthyEndpoints(parent, 2);

        assertThat(child.balancer().drain()).as("ended before the timeout").isFalse();
        assertThat(session.echoes()).isTrue();
    }

    @Test
    void aChildKeepsServingWhileItWaitsForSessionsThatAnotherChildCouldTake() throws Exception {
        Started parent = start("top", config -> {});
        Started child = start(
                "leaf",
                serving("chat", "blog")
                        .andThen(below("top"))
                        .andThen(
                                config -> settings(config).putObject("timeouts").put("drain", "1h")));
        Waiting.routed(parent.port(), HOST, "web");
        WebSocketClient session = rig.closing(new WebSocketClient(parent.port(), HOST));
        start("other-leaf", serving("chat").andThen(below("top")));
        awaitHealthyEndpoints(parent, 2);

        Future<Boolean> stop = stopInBackground(child);
        try (Load load = new Load(parent.port(), "blog.test", 50)) {
            Waiting.until("the stop has lasted for seconds", () -> load.answered() > 200);
            assertThat(load.failures()).isEmpty();
        }
        assertThat(HttpClientConnection.get(child.port(), HOST, "/").status()).isEqualTo(200);
        assertThat(session.echoes()).isTrue();

        session.close();
        assertThat(stop.get()).isTrue();
    }

    @Test
    void clientsWaitForAStartBesideAnOrchestrator() throws Exception {
        start("main", config -> {}, ListenDefaults.closed());
        int clusterPort = Ports.any();
        Started first = start("main", serving("chat").andThen(config -> config.put("port", clusterPort)));
        awaitReady(first);
        first.balancer().drain();
        first.balancer().close();

        assertThat(Roster.mayKnowOthers(new StateDirectory(first.state()))).isFalse();
        rig.closing(LoadBalancer.start(
                Site.load(first.file(), Role.LOAD_BALANCER),
                listen(),
                HandoverState.NONE,
                false,
                proxy -> assertThat(proxy.boundListeners()).isNotEmpty()));
    }

    /** A lone load balancer does not wait for WebSockets, so its drain does not time out. */
    private void assertStopsAsALoneOne(Started stopping, Started entrance) {
        assertThat(drainWithWebSocket(stopping, entrance))
                .as("ended before the timeout")
                .isTrue();
    }

    private void assertWaitsForWebSocket(Started stopping, Started entrance) {
        assertThat(drainWithWebSocket(stopping, entrance))
                .as("ended before the timeout")
                .isFalse();
    }

    private boolean drainWithWebSocket(Started stopping, Started entrance) {
        Waiting.routed(entrance.port(), HOST, "web");
        try (WebSocketClient session = new WebSocketClient(entrance.port(), HOST)) {
            assertThat(session.echoes()).isTrue();
            return stopping.balancer().drain();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private static Future<Reply> postInBackground(Started entrance) {
        var request = new FutureTask<>(() -> {
            try (var connection = new HttpClientConnection(entrance.port())) {
                return connection.post(HOST, "/slow");
            }
        });
        new Thread(request, "slow request").start();
        return request;
    }

    private static Future<Boolean> stopInBackground(Started stopping) {
        var stop = new FutureTask<>(stopping.balancer()::drain);
        Thread thread = new Thread(stop, "stop");
        thread.setDaemon(true);
        thread.start();
        return stop;
    }

    private static void awaitReady(Started started) {
        Waiting.until(
                "it is ready, and has met the other",
                () -> started.balancer().notReady().isEmpty()
                        && started.balancer().status().registry().otherMembers() > 0);
    }

    private static void awaitHealthyEndpoints(Started parent, int count) {
        Waiting.until(
                "the parent can use both",
                () -> parent.balancer().proxy().traffic().conditions().stream()
                                .filter(upstream -> upstream.application().equals("chat"))
                                .flatMap(upstream -> upstream.endpoints().stream())
                                .filter(endpoint -> endpoint.facts().isEmpty())
                                .count()
                        == count);
    }

    private Consumer<ObjectNode> serving(String... names) {
        return config -> {
            for (String name : names) {
                ObjectNode own = settings(config).withArray("static-backends").addObject();
                own.put("name", name).putArray("domains").add(name + ".test");
                own.putArray("address").add("127.0.0.1:" + application);
            }
        };
    }

    /** The application is on the load balancer's own loopback address, where peers reach it through a tunnel. */
    private Consumer<ObjectNode> hosting(String name) {
        return SECURED.andThen(config -> config.put("tunnel", "on")
                .putArray("applications")
                .addObject()
                .put("name", name)
                .put("port", application)
                .put("domains", name + ".test"));
    }

    private Consumer<ObjectNode> below(String parents) {
        return config -> settings(config)
                .putObject("parents")
                .put("provider", "file")
                .put("cluster-name", parents)
                .put("bind-address", "127.0.0.1")
                .put("port", 0)
                .put("ports", (20_000 + 1_000 * started) + "-" + (20_999 + 1_000 * started))
                .putObject("provider-config")
                .put("path", directory.resolve(parents).resolve("seeds.json").toString());
    }

    private static ObjectNode settings(ObjectNode config) {
        return config.withObjectProperty("load-balancer-config");
    }

    private static ListenDefaults listen() {
        return new ListenDefaults(InetAddress.getLoopbackAddress(), Ports.listen(), Ports.listen());
    }

    private Started start(String cluster, Consumer<ObjectNode> change) throws Exception {
        return start(cluster, change, listen());
    }

    private Started start(String cluster, Consumer<ObjectNode> change, ListenDefaults listen) throws Exception {
        return start(cluster, change, listen, proxy -> {});
    }

    private Started start(
            String cluster, Consumer<ObjectNode> change, ListenDefaults listen, Consumer<ProxyEngine> warmUp)
            throws Exception {
        Site site = new Site(rig, Files.createDirectories(directory.resolve(cluster)));
        String name = "lb" + ++started;
        Path state = directory.resolve(name);
        ObjectNode config = site.member(0).put("cluster-name", cluster);
        settings(config)
                .put("state-dir", state.toString())
                .putObject("timeouts")
                .put("drain", "3s");
        change.accept(config);
        Path file = site.write(name + ".json", config);
        LoadBalancer balancer = rig.closing(
                LoadBalancer.start(Site.load(file, Role.LOAD_BALANCER), listen, HandoverState.NONE, false, warmUp));
        Waiting.until("it can be found", () -> Files.exists(site.seedFile()));
        return new Started(balancer, listen.port(), file, state);
    }
}
