package io.scrimplb.app.hosting.containers;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.config.DockerConfig;
import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.hosting.containers.engine.Image;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.platform.config.TestSettings;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Labels and variables are written in one text, separated by spaces. Names in upper case are variables. */
final class InheritedLabelsTest {
    private static final DockerConfig ALL = ScriptedEngine.reading(DockerConfig.Labels.values());
    private static final String DOMAIN = "scrimp.domains=own.test";
    private static final String RULE = "traefik.http.routers.own.rule=Host(`own.test`)";
    private static final String BUILT = "com.docker.compose.project=bank com.docker.compose.service=vault";

    private static ObjectNode json(String text) {
        ObjectNode json = ScriptedEngine.container("web", "172.17.0.2", 3000);
        Stream.of(text.split(" ", -1)).filter(word -> !word.isEmpty()).forEach(word -> {
            if (Character.isUpperCase(word.charAt(0))) {
                json.withArray("/Config/Env").add(word);
            } else {
                json.withObject("/Config/Labels").put(word.split("=", 2)[0], word.split("=", 2)[1]);
            }
        });
        return json;
    }

    private static ContainerLabels read(String ofImage, String own) {
        return InheritedLabels.read(
                Container.of(json(ofImage + " " + own), VirtualHostVariables.NAMES),
                Image.of(json(ofImage), VirtualHostVariables.NAMES),
                ALL,
                TraefikDefinitions.Shared.NONE);
    }

    private static String served(ContainerLabels read) {
        assertThat(read.problems()).isEmpty();
        assertThat(read.applications()).hasSize(1);
        Application only = read.applications().get(0).config();
        assertThat(read.applications().get(0).settings().filters()).isEmpty();
        return only.name() + " " + only.domains() + " "
                + only.paths() + " "
                + only.protocol().label() + " "
                + only.applicationPort();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "scrimp.name=vault scrimp.domains=bank.test scrimp.paths=/admin",
                "scrimp.listen-port=8443",
                "scrimp.domains=bank.test scrimp.paths=/admin scrimp.wrong=1",
                "traefik.http.routers.r.rule=Host(`bank.test`)&&PathPrefix(`/admin`)",
                "VIRTUAL_HOST=bank.test VIRTUAL_PATH=/admin"
            })
    void anImageAloneClaimsNothingAndClosesNothing(String ofImage) {
        ContainerLabels read = read(ofImage, "");

        assertThat(read.applications()).isEmpty();
        assertThat(read.closed()).isEmpty();
        assertThat(read.problems())
                .singleElement()
                .asString()
                .contains("container web", "from its image", "trust-images");
        assertThat(read(ofImage, "scrimp.enable=false").isEmpty()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "scrimp.name=vault scrimp.paths=/admin scrimp.protocol=h2c, " + DOMAIN,
        "scrimp.domains=bank.test scrimp.filters.0.rewrite.path=/admin, " + DOMAIN,
        "scrimp.domains=bank.test, " + RULE,
        "traefik.http.routers.r.rule=Host(`bank.test`), " + RULE,
        "traefik.http.routers.r.rule=Host(`bank.test`), VIRTUAL_HOST=own.test",
        "VIRTUAL_HOST=bank.test VIRTUAL_PATH=/admin, VIRTUAL_HOST=own.test",
        BUILT + ", " + DOMAIN,
        BUILT + " com.docker.compose.config-hash=1 com.docker.compose.container-number=1, " + DOMAIN
    })
    void aContainerGetsOnlyTheNameAndTheRoutesOfItsOwnLabels(String ofImage, String own) {
        assertThat(served(read(ofImage, own))).isEqualTo("web [own.test] [/] http 3000");
    }

    @Test
    void aContainerOfComposeKeepsItsNameThoughComposeHasBuiltItsImage() {
        assertThat(served(read(BUILT, DOMAIN + " com.docker.compose.config-hash=1")))
                .startsWith("bank-vault ");
    }

    @ParameterizedTest
    @CsvSource({
        "scrimp.port=8080, " + DOMAIN,
        "traefik.http.services.s.loadbalancer.server.port=8080, " + RULE,
        "VIRTUAL_PORT=8080, VIRTUAL_HOST=own.test"
    })
    void anImageMayNameItsPort(String ofImage, String own) {
        assertThat(served(read(ofImage, own))).endsWith(" 8080");
    }

    @ParameterizedTest
    @CsvSource({
        "scrimp.filters.0.allow=10.0.0.0/8, " + DOMAIN,
        "scrimp.filters.0.alow=10.0.0.0/8, " + DOMAIN,
        "scrimp.body-bytes=1k, " + DOMAIN,
        "scrimp.filters.0.headers.request.remove=X-User, " + DOMAIN,
        "scrimp.filters.0.unless.0.paths=/x, scrimp.filters.0.allow=10.0.0.0/8 " + DOMAIN,
        "scrimp.domains=bank.test scrimp.filters.0.allow=10.0.0.0/8, " + RULE,
        "traefik.http.routers.own.middlewares=auth@file, " + RULE,
        "NETWORK_ACCESS=internal, VIRTUAL_HOST=own.test",
        "com.github.nginx-proxy.nginx-proxy.ssl_verify_client=on, VIRTUAL_HOST=own.test"
    })
    void aContainerIsNotServedWithoutAProtectionOfItsImage(String ofImage, String own) {
        ContainerLabels read = read(ofImage, own);

        assertThat(read.applications()).isEmpty();
        assertThat(read.problems())
                .singleElement()
                .asString()
                .contains("look like access restrictions", "trust-images");
        assertThat(read.closed()).flatMap(Application::domains).containsExactly("own.test");
    }

    @ParameterizedTest
    @CsvSource({
        "scrimp.paths=/admin, 0",
        "scrimp.paths=/admin scrimp.filters.0.alow=10.0.0.0/8, 1",
        "scrimp.paths=/admin scrimp.filters.0.allow=10.0.0.0/8, 1"
    })
    void withAnUnknownImageAContainerIsNotServedAndOnlyAProtectedPathIsClosed(String labels, int closed) {
        ContainerLabels read = InheritedLabels.read(
                Container.of(json(DOMAIN + " " + labels), Set.of()),
                Image.unknown("403"),
                ALL,
                TraefikDefinitions.Shared.NONE);

        assertThat(read.applications()).isEmpty();
        assertThat(read.problems()).last().asString().contains("cannot be inspected (403)");
        assertThat(read.closed()).hasSize(closed);
    }

    @Test
    void withAnUnknownImageNoLabelCountsAsTheContainersOwn() {
        Container container = Container.of(json("traefik.http.middlewares.auth.compress=true"), Set.of());

        assertThat(InheritedLabels.own(container, Image.unknown("403")).labels())
                .isEmpty();
    }

    @Test
    void aContainerMayOverrideAProtectionOfItsImage() {
        ContainerLabels read = read("scrimp.filters.0.allow=10.0.0.0/8", DOMAIN + " scrimp.filters.0.allow=192.0.2.1");

        assertThat(TestSettings.text(
                        read.applications().get(0).config().options().settings()))
                .contains("192.0.2.1");
    }
}
