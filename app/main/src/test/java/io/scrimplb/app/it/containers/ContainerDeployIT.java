package io.scrimplb.app.it.containers;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.hosting.containers.ScriptedEngine;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Load;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.platform.admin.Operator;
import io.scrimplb.io.Json;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** A load balancer replaces its own containers while visitors send requests. The part 'compose' does that with real Docker. */
class ContainerDeployIT {
    private static final String ALLOW = "--label scrimp.allow=127.0.0.0/8 ";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final int listenPort = Ports.listen();
    private Site site;
    private Site.Balancer balancer;
    private ScriptedEngine engine;
    private ScriptedDocker docker;
    private Load visitors;

    @BeforeEach
    void start() throws Exception {
        engine = rig.closing(new ScriptedEngine(directory));
        engine.listen();
        docker = new ScriptedDocker(rig, engine, directory);
        site = new Site(rig, directory);
        balancer = site.balancer(config -> config.withObject("/load-balancer-config")
                .putObject("docker")
                .put("socket", "unix:" + engine.socket()));
    }

    @AfterEach
    void noVisitorHasNoticed() throws Exception {
        visitors.close();
        assertThat(visitors.failures()).isEmpty();
        assertThat(docker.visitsToFaulty()).isZero();
    }

    @Test
    void aGoodImageTakesOverAfterABadOneAndIsRolledBack() throws Exception {
        serve("v1");

        assertThat(replace(1, "error", "--timeout", "1s"))
                .contains("  | this is error", "returned 500", "shop stays with shop");
        assertThat(engine.states()).containsOnlyKeys("shop");

        assertThat(replace(0, "v2")).contains("shop is served by shop now; shop-scrimp-previous is stopped");
        assertServes("v2");
        assertThat(engine.states()).isEqualTo(Map.of("shop", "running", "shop-scrimp-previous", "exited"));

        deploy(0, "--rollback");
        assertServes("v1");
        assertThat(engine.states()).isEqualTo(Map.of("shop", "running"));
    }

    @Test
    @Tag(Part.SCENARIOS)
    void aFaultyImageNeverServesAndThePreviousContainerSurvivesIt() throws Exception {
        serve("v1");
        replace(0, "v2");

        assertThat(replace(1, "crash")).contains("  | this is crash", "has exited");
        assertThat(replace(1, "hang", "--timeout", "2s")).contains("is not healthy after 2 s");
        assertThat(replace(125, "missing")).contains("the command has failed");
        assertThat(replace(1, "--label scrimp.colour=red v3")).contains("scrimp.colour");

        assertServes("v2");
        assertThat(deploy(0, "--rollback", "--dry-run")).contains("would be served only from shop-scrimp-previous");
        deploy(0, "--rollback");
        assertServes("v1");
        assertThat(deploy(1, "--rollback")).contains("no earlier container is kept");
    }

    @Test
    @Tag(Part.SCENARIOS)
    void theOldContainerRunsUntilItsRequestsHaveEnded() throws Exception {
        serve("v1");
        try (HttpClientConnection slow = new HttpClientConnection(listenPort)) {
            slow.send("shop.test", "/slow");
            Waiting.until("the request has arrived", () -> docker.slowRequests() == 1);
            Scrimp deploy = launch(withCommand("v2")).start();
            deploy.awaitStdout(line -> line.startsWith("switched"), "the switch");
            assertServes("v2");

            docker.answerSlowRequests();

            assertThat(slow.receive().body()).isEqualTo("v1");
            assertThat(deploy.awaitExit()).as(deploy.report()).isZero();
        }
    }

    @Test
    @Tag(Part.SCENARIOS)
    void anInterruptedDeployRemovesItsContainer() throws Exception {
        serve("v1");
        Scrimp deploy = launch(withCommand("error")).start();
        deploy.awaitStdout(line -> line.startsWith("waiting until"), "the checks");

        deploy.term();

        Waiting.until("only the old container is left", () -> engine.states().size() == 1);
        assertServes("v1");
    }

    @Test
    @Tag(Part.SCENARIOS)
    void anUntestedContainerGetsNoVisitorAfterARestartAndTheNextDeployRemovesIt() throws Exception {
        serve("v1");
        Scrimp deploy = launch(
                        ("-- " + docker.program() + " " + runLine("error").replace("--name shop", "--name other"))
                                .split(" "))
                .start();
        deploy.awaitStdout(line -> line.startsWith("waiting until"), "the checks");
        visitors.close();
        balancer.process().kill();
        balancer.process().awaitExit();
        deploy.kill();
        balancer = site.again(balancer);

        visit("v1");
        assertServes("v1");
        replace(0, "v2");
        assertThat(engine.states()).containsOnlyKeys("shop", "shop-scrimp-previous");
    }

    @Test
    @Tag(Part.SCENARIOS)
    void containersThatShareAVolumeTakeTurnsAndTheOldOneReturnsAfterAFailure() throws Exception {
        serve("-v /data v1");

        assertThat(replace(1, "-v /data error", "--timeout", "1s"))
                .contains("writes to a volume at /data", "holding new requests", "stays with shop");
        assertServes("v1");
        assertThat(replace(125, "-v /data missing")).doesNotContain("holding");
        assertThat(replace(1, "-v /data v2", "--canary", "10%")).contains("Nothing was changed");
        replace(0, "-v /data v2");
        assertServes("v2");
        assertThat(deploy(0, "--rollback")).contains("holding new requests");
        assertServes("v1");
        assertThat(replace(0, "-v /data v3", "--side-by-side")).doesNotContain("holding");
    }

    @Test
    @Tag(Part.SCENARIOS)
    void aCanaryKeepsItsShareAcrossARestartAndEndsHereOrInTheConsole() throws Exception {
        serve("v1");
        replace(0, "v2", "--canary", "100%");
        assertServes("v2");
        assertThat(replace(1, "v3")).contains("end it first");

        visitors.close();
        assertThat(visitors.failures()).isEmpty();
        balancer.process().term();
        balancer.process().awaitExit();
        balancer = site.again(balancer);
        visit("v2");
        assertServes("v2");

        decideInConsole("roll-back");
        Waiting.until("the canary is removed", () -> engine.states().size() == 1 && !isDeploying());
        assertServes("v1");

        replace(0, "v3", "--canary", "1%");
        decideInConsole("promote");
        Waiting.until("the old container is stopped", () -> engine.states().containsValue("exited") && !isDeploying());
        assertServes("v3");

        replace(0, "v4", "--canary", "1%");
        deploy(0, "--canary", "100%");
        assertServes("v4");
        deploy(0, "--promote");
        assertServes("v4");
        deploy(0, "--rollback");
        assertServes("v3");
    }

    private void decideInConsole(String action) throws Exception {
        String version = Json.parse(
                        balancer.admin().get("/api/v1/applications/shop").body())
                .path("versions")
                .valueStream()
                .filter(entry -> entry.path("state").asText().equals("canary"))
                .findFirst()
                .orElseThrow()
                .path("version")
                .asText();
        URI uri = URI.create("http://127.0.0.1:" + balancer.admin().port() + "/api/v1/applications/shop/" + action
                + "?version=" + version);
        assertThat(Operator.send(HttpRequest.newBuilder(uri)
                                .POST(HttpRequest.BodyPublishers.noBody())
                                .build())
                        .statusCode())
                .isEqualTo(200);
    }

    private boolean isDeploying() throws IOException {
        return !balancer.admin().get("/api/v1/deploys").body().contains("\"running\":[]");
    }

    @Test
    @Tag(Part.SCENARIOS)
    void theProtectionChangesOnlyWithASuccessfulDeployAndNeverByAnOmission() throws Exception {
        serve("v1");
        replace(1, "--label scrimp.allow=192.0.2.1 error", "--timeout", "1s");
        assertServes("v1");

        replace(0, ALLOW + "v2");
        assertThat(deploy(1, "--rollback")).contains("is not protected like");
        assertThat(replace(1, "v3")).contains("scrimp.public=true");
        assertServes("v2");

        replace(0, "--label scrimp.allow=127.0.0.1 v4");
        assertServes("v4");
        replace(0, "--label scrimp.public=true v5");
        assertServes("v5");
    }

    @Test
    @Tag(Part.SCENARIOS)
    void aContainerWithAnotherNameBelongsToTheSameApplication() throws Exception {
        serve("v1");
        deploy(0, ("-- " + docker.program() + " " + runLine("v2").replace("--name shop", "--name other")).split(" "));

        assertServes("v2");
        assertThat(engine.states()).containsOnlyKeys("other", "shop-scrimp-previous");
        assertThat(balancer.admin().endpoints("shop")).hasSize(1);
    }

    @Test
    @Tag(Part.SCENARIOS)
    void aSleepingContainerIsWokenAndStillProtectedFromABadImage() throws Exception {
        String sleeps = "--label scrimp.sleep-after=2s ";
        serve(sleeps + "v1");
        visitors.close();
        Waiting.until("it sleeps", () -> engine.states().containsValue("exited"));

        replace(1, sleeps + "error", "--timeout", "3s");
        assertServes("v1");
        replace(0, sleeps + "v2");
        Waiting.until("it sleeps again", () -> !engine.states().containsValue("running"));

        assertServes("v2");
        assertThat(engine.states()).containsEntry("shop-scrimp-previous", "exited");
    }

    private void serve(String image) throws IOException {
        docker.run(runLine(image));
        visit(image.replaceFirst(".* ", ""));
    }

    private void visit(String answer) {
        Waiting.routed(listenPort, "shop.test", answer);
        visitors = rig.closing(new Load(listenPort, "shop.test", "/", 100, true));
    }

    private String runLine(String image) {
        return "run -d --name shop --label scrimp.domains=shop.test --label scrimp.listen-port=" + listenPort + " "
                + image;
    }

    private void assertServes(String image) throws IOException {
        for (int i = 0; i < 10; i++) {
            assertThat(HttpClientConnection.get(listenPort, "shop.test", "/").body())
                    .isEqualTo(image);
        }
    }

    /** @param image with any options before it */
    private String replace(int code, String image, String... flags) throws Exception {
        return deploy(code, withCommand(image, flags));
    }

    private String[] withCommand(String image, String... flags) {
        return Stream.of(
                        flags,
                        new String[] {"--", docker.program()},
                        runLine(image).split(" "))
                .flatMap(Stream::of)
                .toArray(String[]::new);
    }

    private String deploy(int code, String... arguments) throws Exception {
        Scrimp deploy = launch(arguments).run();
        assertThat(deploy.awaitExit()).as(deploy.report()).isEqualTo(code);
        return String.join("\n", deploy.stdout()) + "\n" + String.join("\n", deploy.stderr());
    }

    private Rig.Launch launch(String... arguments) {
        return rig.scrimp(
                Stream.concat(Stream.of("deploy", "shop", "-c", balancer.file().toString()), Stream.of(arguments))
                        .toArray(String[]::new));
    }
}
