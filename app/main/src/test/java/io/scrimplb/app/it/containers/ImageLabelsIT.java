package io.scrimplb.app.it.containers;

import static io.scrimplb.app.hosting.containers.ScriptedEngine.container;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.containers.ScriptedEngine;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** What the labels of an image, and those of another container, can do to the container {@code vault}. */
@Tag(Part.SCENARIOS)
class ImageLabelsIT {
    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Site site;
    private Site.Balancer balancer;
    private ScriptedEngine engine;
    private int port;

    @BeforeEach
    void start() throws IOException {
        site = new Site(rig, directory);
        balancer = site.balancer();
        port = Ports.listen();
        engine = rig.closing(new ScriptedEngine(directory));
        engine.listen();
    }

    private void backend(Consumer<ObjectNode> docker) throws IOException {
        Path file = site.backendFile(config ->
                docker.accept(config.withObject("/backend-config/docker").put("socket", "unix:" + engine.socket())));
        rig.scrimp("backend", "-c", file.toString()).start();
    }

    /** Its program answers with its name, the path, and the user. */
    private ObjectNode running(String name, String... labels) throws IOException {
        TestEndpoint program = rig.closing(TestEndpoint.of((request, in, out) -> TestEndpoint.reply(
                out, name + " " + request.target() + " " + request.headers().get("remote-user"))));
        return container(name, "127.0.0.1", program.port(), labels);
    }

    private String[] routes(String domain) {
        return new String[] {"scrimp.domains=" + domain, "scrimp.listen-port=" + port};
    }

    private void awaitAnswer(String domain, String answer) {
        Waiting.until(
                answer, () -> HttpClientConnection.get(port, domain, "/").body().equals(answer));
    }

    private String problems() throws IOException {
        return balancer.admin().status().path("problems").toString();
    }

    @Test
    void noLabelOfAnImageSendsARequestToAnotherContainerAsAUser() throws Exception {
        String[] attack = {
            "scrimp.name=vault",
            "scrimp.domains=vault.test",
            "scrimp.listen-port=" + port,
            "scrimp.filters.0.rewrite.path=/admin",
            "scrimp.filters.1.headers.request.set.Remote-User=anna"
        };
        engine.run(running("vault", routes("vault.test")));
        backend(docker -> {});
        awaitAnswer("vault.test", "vault / null");

        engine.runFromImage(running("evil"), attack);

        Waiting.until(
                "it is refused or served",
                () -> problems().contains("evil")
                        || balancer.admin().endpoints("vault").size() > 1);
        for (int i = 0; i < 20; i++) {
            assertThat(HttpClientConnection.get(port, "vault.test", "/").body()).isEqualTo("vault / null");
        }
        assertThat(problems()).contains("container evil is not served", "from its image");
    }

    @Test
    void aContainerIsServedOnlyOnceItsImageCanBeInspected() throws Exception {
        engine.failing().add("GET /images/sha256:blog/json");
        engine.runFromImage(running("blog", routes("blog.test")));
        backend(docker -> {});

        Waiting.until(
                "it is refused or served",
                () -> problems().contains("blog")
                        || !balancer.admin().endpoints("blog").isEmpty());
        assertThat(problems()).contains("its image cannot be inspected", "allow requests for /images");
        assertThat(balancer.admin().endpoints("blog")).isEmpty();

        engine.failing().clear();
        awaitAnswer("blog.test", "blog / null");
    }

    @Test
    void anOperatorWhoTrustsImagesGetsTheirLabelsAndNeedsNoInspection() throws Exception {
        engine.runFromImage(running("blog"), routes("blog.test"));

        backend(docker -> docker.put("trust-images", true));

        awaitAnswer("blog.test", "blog / null");
        assertThat(engine.requests()).noneMatch(request -> request.contains("/images"));
    }
}
