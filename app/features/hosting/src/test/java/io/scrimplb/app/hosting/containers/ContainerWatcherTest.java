package io.scrimplb.app.hosting.containers;

import static io.scrimplb.app.hosting.containers.ScriptedEngine.container;
import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTimeout;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.containers.engine.EngineClient;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ContainerWatcherTest {
    private static final String BLOG = "scrimp.domains=blog.test";

    @TempDir
    Path directory;

    private ScriptedEngine engine;
    private ContainerWatcher watcher;
    private final List<ServerSocket> listeners = new ArrayList<>();
    private int port;

    /** Each announcement, as the identities of its endpoints. One without an address has a question mark. */
    private final List<List<String>> announced = new CopyOnWriteArrayList<>();

    private volatile List<Application> applications = List.of();
    private volatile List<String> problems = List.of();

    @BeforeEach
    void prepare() throws IOException {
        port = RefusingAddress.portForLater();
        engine = new ScriptedEngine(directory);
        watcher = engine.watcher();
        listen("127.0.0.1");
    }

    @AfterEach
    void close() throws IOException {
        watcher.close();
        engine.close();
        for (ServerSocket listener : listeners) {
            listener.close();
        }
    }

    private void listen(String host) throws IOException {
        ServerSocket listener = new ServerSocket();
        listeners.add(listener);
        listener.setReuseAddress(true);
        listener.bind(new InetSocketAddress(host, port));
        var unused = Worker.runOnce("container", () -> accept(listener));
    }

    /** Keeps each connection until the watcher closes it. Otherwise, its probes would fill the backlog. */
    private static void accept(ServerSocket listener) {
        while (!listener.isClosed()) {
            try (Socket probe = listener.accept()) {
                probe.getInputStream().readAllBytes();
            } catch (IOException e) {
                // The probe was reset, or the test has ended.
            }
        }
    }

    private ObjectNode web(String name) {
        return container(
                name, "127.0.0.1", port, BLOG, "com.docker.compose.project=blog", "com.docker.compose.service=web");
    }

    private void startWatching() {
        watcher.start((all, found) -> {
            applications = all;
            problems = found.stream().map(Problem::details).toList();
            announced.add(all.stream()
                    .map(application -> application.hasPort() ? application.identity() : application.name() + "?")
                    .sorted()
                    .toList());
        });
    }

    private void watch(ObjectNode... running) throws IOException {
        Stream.of(running).forEach(engine::run);
        engine.listen();
        startWatching();
    }

    private void awaitAnnounced(String... identities) {
        await().untilAsserted(() -> assertThat(announced).last().isEqualTo(List.of(identities)));
    }

    private void awaitProblem(String words) {
        await().untilAsserted(() -> assertThat(problems).anyMatch(line -> line.contains(words)));
    }

    /** Returns when all earlier events have had their effect. */
    private void settle(String name) {
        engine.run(container(name, "127.0.0.1", port, "scrimp.domains=" + name + ".test"));
        await().until(() -> applications.stream()
                .anyMatch(application -> application.name().equals(name) && application.applicationPort() != 0));
    }

    @Test
    void aNamedContainerIsFollowedAndItsFormerAddressIsNeverUsedAgain() throws IOException {
        listen("127.0.0.2");
        Application wiki = Application.named("wiki").at(port, NamedEndpoint.ofContainer("wiki"));
        watcher.follow(List.of(wiki));
        watch(container("wiki", "127.0.0.1", port));
        await().until(() -> "127.0.0.1".equals(watcher.locate(wiki).host()));

        String first = watcher.locate(wiki).options().instance();
        engine.change("wiki", json -> json.put("Created", "2001-01-01T00:00:00Z"));
        engine.event("wiki", "start");
        await().until(() -> watcher.locate(wiki).hasPort()
                && !watcher.locate(wiki).options().instance().equals(first));

        engine.kill("wiki", 15);
        settle("first");
        assertThat(watcher.locate(wiki).hasPort()).isFalse();

        engine.destroy("wiki");
        engine.run(container("wiki2", "127.0.0.1", port));
        awaitProblem("The container wiki (application wiki) does not exist");
        settle("second");
        assertThat(watcher.locate(wiki).hasPort()).isFalse();

        engine.run(container("wiki", "127.0.0.2", port).put("Id", "successor"));
        await().until(() -> "127.0.0.2".equals(watcher.locate(wiki).host()));

        engine.change("successor", json -> json.put("Name", "/archive"));
        engine.event("successor", "rename");
        await().until(() -> !watcher.locate(wiki).hasPort());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anAddressEndsWithoutAnEventOnceAnotherContainerHasIt(boolean canBeInspected) throws IOException {
        watch(web("web-1"));
        awaitAnnounced("blog-web/web-1");

        engine.change("web-1", json -> json.remove("NetworkSettings"));
        if (!canBeInspected) {
            engine.failing().add("GET /containers/web-1/json");
        }
        engine.run(container("vault", "127.0.0.1", port));
        awaitAnnounced("blog-web?");

        listen("127.0.0.2");
        engine.change(
                "web-1",
                json -> json.withObject("/NetworkSettings/Networks/bridge").put("IPAddress", "127.0.0.2"));
        engine.failing().clear();
        engine.event("web-1", "connect");
        awaitAnnounced("blog-web/web-1");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aContainerHasAnAddressOnlyWhileItIsConnectedToItsNetwork(boolean isPodman) throws IOException {
        if (isPodman) {
            engine.playPodman();
        }
        watch(web("web-1"));
        awaitAnnounced("blog-web/web-1");

        engine.change("web-1", json -> json.remove("NetworkSettings"));
        engine.event("web-1", "disconnect");
        awaitAnnounced("blog-web?");

        engine.change("web-1", json -> json.set("NetworkSettings", web("web-1").get("NetworkSettings")));
        engine.event("web-1", "connect");
        awaitAnnounced("blog-web/web-1");
    }

    @Test
    void aFailedInspectionAloneTakesNoAddressAway() throws IOException {
        watch(web("web-1"));
        awaitAnnounced("blog-web/web-1");

        engine.failing().add("GET /containers/web-1/json");
        engine.health("web-1", "healthy");
        awaitProblem("returned no details for the container web-1");

        assertThat(applications).singleElement().matches(Application::hasPort);
    }

    /** The engine describes the containers in any order. */
    @Test
    void theFirstAnnouncementHasAllContainers() throws IOException {
        for (int i = 0; i < 20; i++) {
            engine.run(container("new" + i, "127.0.0.1", port, BLOG, "scrimp.name=vault")
                    .put("Created", "2021-01-01T00:00:00Z"));
        }

        watch(container("old", "127.0.0.1", port, BLOG, "scrimp.name=vault", "scrimp.filters.0.allow=10.0.0.0/8")
                .put("Created", "2020-01-01T00:00:00Z"));

        await().until(() -> !announced.isEmpty());
        assertThat(announced.get(0)).hasSize(21).contains("vault/old");
    }

    @Test
    void replicasAreTheEndpointsOfOneApplicationAndOtherContainersAreIgnored() throws IOException {
        watch(web("web-1"), container("db", "127.0.0.1", port));
        awaitAnnounced("blog-web/web-1");

        engine.run(web("web-2"));
        awaitAnnounced("blog-web/web-1", "blog-web/web-2");

        engine.destroy("web-1");
        awaitAnnounced("blog-web/web-2");
        assertThat(problems).isEmpty();
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aUdpContainerInTheNetworkOfTheHostIsAnEndpointWhenItHasItsUdpPort() throws IOException {
        ObjectNode game = container("game", "", port, "scrimp.listen-port=8777", "scrimp.port=" + port + "/udp");
        game.withObject("/HostConfig").put("NetworkMode", "host");
        watch(game);
        awaitAnnounced("game?");

        try (DatagramSocket program = new DatagramSocket(port, InetAddress.getLoopbackAddress())) {
            awaitAnnounced("game/game");
        }
    }

    @Test
    void aContainerIsAnEndpointWhateverItsHealthCheckSays() throws IOException {
        ObjectNode starting = web("web-1");
        starting.withObject("/State/Health").put("Status", "starting");
        watch(starting);
        awaitAnnounced("blog-web/web-1");

        engine.health("web-1", "unhealthy");
        awaitProblem("container web-1 (application blog-web) fails its health check");
        awaitAnnounced("blog-web/web-1");
    }

    @Test
    void aNamedContainerIsStartingOnlyWhileItRunsWithoutListening() throws IOException {
        Application wiki = Application.named("wiki").at(port, NamedEndpoint.ofContainer("wiki"));
        watcher.follow(List.of(wiki));
        watch(container("wiki", "127.0.0.2", port));
        await().until(() -> watcher.locate(wiki).isStarting());

        engine.state("wiki", "paused", "pause");
        await().until(() -> !watcher.locate(wiki).isStarting());
        engine.state("wiki", "running", "unpause");
        await().until(() -> watcher.locate(wiki).isStarting());

        listen("127.0.0.2");
        await().until(() -> watcher.locate(wiki).hasPort());
        assertThat(watcher.locate(wiki).isStarting()).isFalse();
    }

    @Test
    void aContainerThatDoesNotListenYetIsNoEndpoint() throws IOException {
        watch(container("slow", "127.0.0.2", port, BLOG));
        settle("other");
        awaitAnnounced("other/other", "slow?");

        listen("127.0.0.2");
        awaitAnnounced("other/other", "slow/slow");
    }

    @Test
    void aContainerGetsNoRequestsFromItsSignalUntilItsNextStart() throws IOException {
        watch(web("web-1"));
        awaitAnnounced("blog-web/web-1");

        engine.kill("web-1", 1);
        settle("reloaded");
        awaitAnnounced("blog-web/web-1", "reloaded/reloaded");

        engine.kill("web-1", 15);
        settle("still-running");
        awaitAnnounced("blog-web?", "reloaded/reloaded", "still-running/still-running");

        engine.state("web-1", "exited", "die");
        engine.start("web-1");
        awaitAnnounced("blog-web/web-1", "reloaded/reloaded", "still-running/still-running");
    }

    /** A signal is forgotten after two minutes, which would also bring the container back. */
    @Test
    @Tag(Part.TIMING)
    void aRestartedContainerDoesNotWaitForItsSignalToExpire() {
        assertTimeout(Duration.ofSeconds(100), this::aContainerGetsNoRequestsFromItsSignalUntilItsNextStart);
    }

    @Test
    void aPausedContainerGetsNoRequestsEvenIfTheEngineCannotDescribeIt() throws IOException {
        watch(web("web-1"));
        awaitAnnounced("blog-web/web-1");

        engine.failing().add("GET /containers/web-1/json");
        engine.state("web-1", "paused", "pause");
        awaitAnnounced("blog-web?");
        awaitProblem("returned no details for the container web-1");

        engine.state("web-1", "running", "unpause");
        engine.failing().clear();
        awaitAnnounced("blog-web/web-1");
    }

    @Test
    void rootlessPodmanIsReachedAtThePublishedPortAndStopsWithoutAnEvent() throws IOException {
        engine.playRootlessPodman();
        // A stranger answers at the address that the container has in its hidden network.
        listen("127.0.0.2");
        ObjectNode published = container("web", "127.0.0.2", port, BLOG);
        published
                .withObject("/NetworkSettings/Ports")
                .putArray(port + "/tcp")
                .addObject()
                .put("HostIp", "")
                .put("HostPort", "" + port);
        watch(published, container("hidden", "127.0.0.2", port, "scrimp.domains=hidden.test"));

        awaitAnnounced("hidden?", "web/web");
        assertThat(applications.get(1).host()).isEqualTo("127.0.0.1");
        awaitProblem(
                "Scrimp LB has no network route to the container hidden (application hidden). Hint: Publish its port");

        engine.state("web", "stopping", "");
        awaitWhilePodmanReports("hidden?", "web?");
    }

    private void awaitWhilePodmanReports(String... identities) {
        await().untilAsserted(() -> {
            engine.reportStatistics();
            assertThat(announced).last().isEqualTo(List.of(identities));
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aContainerThatPodmanStopsGetsNoRequestsAlthoughItIsCalledRunning(boolean hasStatistics) throws IOException {
        engine.playPodman();
        if (!hasStatistics) {
            engine.failing().add(ScriptedEngine.STATISTICS);
        }
        watch(web("web-1"), web("web-2"));
        awaitAnnounced("blog-web/web-1", "blog-web/web-2");

        engine.beginStopInPodman("web-1");

        awaitWhilePodmanReports("blog-web/web-2", "blog-web?");
    }

    @Test
    void aContainerIsServedIfItsImageWasBuiltAgainWithoutAChange() throws IOException {
        engine.runFromImage(web("web-1"), "scrimp.name=vault");
        engine.rebuild("web-1", "scrimp.name=vault");

        watch();

        awaitAnnounced("blog-web/web-1");
    }

    /** The saved description has only what the release that saved it was interested in. */
    @Test
    void aSavedImageIsUsedOnlyOnceTheEngineHasDroppedIt() throws IOException {
        try (SavedStates files = savedStates()) {
            files.file("container-images" + SavedStates.NOT_BACKED_UP, "")
                    .save(() -> "{\"id\":\"sha256:web-1\",\"labels\":{},\"variables\":{}}\n")
                    .join();
        }
        engine.runFromImage(web("web-1"), "scrimp.name=vault");
        engine.listen();
        awaitAnnouncedAfterRestart("blog-web/web-1");

        engine.rebuild("web-1");
        awaitAnnouncedAfterRestart("blog-web/web-1");
    }

    private SavedStates savedStates() {
        return new SavedStates(new StateDirectory(directory.resolve("state")), Worker::named);
    }

    private void awaitAnnouncedAfterRestart(String identity) {
        watcher.close();
        announced.clear();
        try (SavedStates files = savedStates()) {
            watcher = engine.watcher(Optional.of(files));
            startWatching();
            awaitAnnounced(identity);
        }
    }

    @Test
    void anotherBuildDoesNotVouchForAnImageThatWasNeverSeen() throws IOException {
        engine.runFromImage(web("web-1"), "scrimp.name=vault");
        engine.rebuild("web-1");

        watch();

        awaitProblem("--force-recreate");
        assertThat(applications).isEmpty();

        engine.destroy("web-1");
        engine.runFromImage(web("web-2"));
        awaitAnnounced("blog-web/web-2");
    }

    @Test
    void aRestartOfTheEngineWithdrawsNothingAndWhatChangedMeanwhileIsFound() throws IOException {
        watch(web("web-1"), web("web-2"));
        awaitAnnounced("blog-web/web-1", "blog-web/web-2");
        int before = announced.size();

        engine.close();
        awaitProblem("The engine at " + engine.socket() + " does not respond");
        assertThat(watcher.hasEngineOutage()).isTrue();
        engine.destroy("web-2");
        engine.run(web("web-3"));
        engine.failing().add("GET /containers/json?all=1");
        engine.listen();
        awaitProblem("it returned 500");
        assertThat(announced).last().isEqualTo(List.of("blog-web/web-1", "blog-web/web-2"));
        engine.failing().clear();

        awaitAnnounced("blog-web/web-1", "blog-web/web-3");
        assertThat(List.copyOf(announced).stream().skip(before)).allMatch(all -> all.contains("blog-web/web-1"));
        assertThat(problems).isEmpty();
        assertThat(watcher.hasEngineOutage()).isFalse();
    }

    @Test
    void aContainerThatRunsBeforeAndAfterARestartOfTheEngineIsAskedForItsAddressAgain() throws IOException {
        listen("127.0.0.2");
        watch(web("web-1"));
        awaitAnnounced("blog-web/web-1");

        engine.close();
        awaitProblem("does not respond");
        engine.change(
                "web-1",
                json -> json.withObject("/NetworkSettings/Networks/bridge").put("IPAddress", "127.0.0.2"));
        engine.listen();

        await().untilAsserted(() ->
                assertThat(applications).extracting(Application::host).containsExactly("127.0.0.2"));
    }

    @Test
    void anEngineThatStartsLaterIsFound() throws IOException {
        startWatching();
        awaitProblem("Start the engine");

        engine.run(web("web-1"));
        engine.listen();

        awaitAnnounced("blog-web/web-1");
    }

    @Test
    void aWrongLabelAffectsOnlyItsContainer() throws IOException {
        watch(web("web-1"), container("bad", "127.0.0.1", port, "scrimp.domians=bad.test"));

        awaitAnnounced("blog-web/web-1");
        awaitProblem("container bad");
        assertThat(problems)
                .singleElement()
                .asString()
                .startsWith("container bad scrimp.domians: unknown key")
                .contains("domains");
    }

    @Test
    void theContainersOfAnApplicationCanBeStoppedAndStarted() throws Exception {
        watch(web("web-1"));
        awaitAnnounced("blog-web/web-1");

        watcher.engine().stop("web-1").get();
        awaitAnnounced("blog-web?");
        assertThat(watcher.containersOf("blog-web")).containsExactly("web-1");

        watcher.engine().start("web-1").get();
        awaitAnnounced("blog-web/web-1");
        assertThatThrownBy(() -> watcher.engine().start("unknown").get()).hasMessageContaining("404");
    }

    @Test
    void aPublishedPortWhoseForwarderOnlyClosesIsNotOpen() throws Exception {
        try (EngineClient client = new EngineClient(NEVER, NEVER, NEVER);
                ServerSocket forwarder = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            var answer = client.probe((InetSocketAddress) forwarder.getLocalSocketAddress(), true);
            forwarder.accept().close();

            assertThat(answer).succeedsWithin(PATIENCE).isEqualTo(EngineClient.Answer.REFUSED);
        }
    }

    @Test
    void deniedAccessIsRecognizedInAnyLanguage() {
        assertThat(ContainerWatcher.isDenied(new IOException(new BindException("Keine Berechtigung"))))
                .isTrue();
        assertThat(ContainerWatcher.isDenied(new IOException("Verbindungsaufbau abgelehnt")))
                .isFalse();
    }
}
