package io.scrimplb.app.routing.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.core.config.ApplicationDefaults;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.ApplicationOptions;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.membership.NamedEndpoint;
import java.time.Instant;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Conflicts between an application file and a container of the same machine. */
class FilesBeforeContainersTest {
    private static final int PLAIN = 8081;
    private static final int ENCRYPTED = 8443;

    private final TestCluster cluster = start();

    @ParameterizedTest
    @CsvSource({
        "HTTP,HTTP",
        "TCP,TCP",
        "UDP,UDP",
        "TLS,TLS",
        "HTTP,TCP",
        "TCP,HTTP",
        "HTTP,TLS",
        "TLS,HTTP",
        "TCP,TLS",
        "TLS,TCP"
    })
    void aLaterFileWinsBeforeAndAfterARestart(String ofFile, String ofContainer) {
        for (int port : List.of(PLAIN, ENCRYPTED)) {
            Application file = file("file", ofFile, port);
            Application container = protectedContainer(ofContainer, port);
            TestCluster running = start().backend("web", container);
            assertThat(served(running)).containsExactly("container");

            running.announce("web", file, container);

            assertThat(served(running)).as("port %d", port).containsExactly("file");
            assertThat(served(restart(running, file, container))).containsExactly("file");
        }
    }

    @Test
    void aSecondFileWinsWhenTheFirstIsRemoved() {
        Application container = protectedContainer("HTTP", PLAIN);
        Application first = file("first", "HTTP", PLAIN);
        Application another = file("another", "HTTP", PLAIN);
        cluster.backend("web", container).announce("web", first, container);
        cluster.announce("web", another, first, container);
        assertThat(served(cluster)).containsExactly("first");

        cluster.announce("web", another, container);

        assertThat(served(cluster)).containsExactly("another");
        assertThat(served(restart(cluster, another, container))).containsExactly("another");
    }

    @Test
    void aRepairedFileWinsAgainstAContainerThatStartedWhileItWasBroken() {
        Application container = protectedContainer("HTTP", PLAIN);
        Application file = file("file", "HTTP", PLAIN);
        cluster.backend("web", file).announce("web", file.closed(0), container);
        assertThat(served(cluster)).isEqualTo(served(restart(cluster, file.closed(0), container)));

        cluster.announce("web", file, container);

        assertThat(served(cluster)).containsExactly("file");
        assertThat(served(restart(cluster, file, container))).containsExactly("file");
    }

    @Test
    void aFileDoesNotChangeTheUseOfAPortThatAnotherMachineNeeds() {
        Application container = protectedContainer("HTTP", PLAIN);
        cluster.backend("web", container).backend("other", TestCluster.httpAt(PLAIN, "site", "site.test"));

        cluster.announce("web", file("file", "TCP", PLAIN), container);

        assertThat(served(cluster)).containsExactly("container", "site");
        assertRestartsChangeNothing(
                TestCluster.httpAt(PLAIN, "site", "site.test"), file("file", "TCP", PLAIN), container);
    }

    @ParameterizedTest
    @CsvSource({"HTTP,TCP", "TCP,HTTP", "HTTP,TLS", "HTTP,HTTP"})
    void aWaitingApplicationOfAnotherMachineGainsNothing(String ofContainer, String ofOthers) {
        Application container = protectedContainer(ofContainer, ENCRYPTED);
        cluster.backend("web", container).backend("other", file("waiting", ofOthers, ENCRYPTED));
        assertThat(served(cluster)).containsExactly("container");

        cluster.announce("web", file("file", ofOthers, ENCRYPTED), container);

        assertThat(served(cluster)).hasSize(1).doesNotContain("waiting");
        assertRestartsChangeNothing(file("waiting", ofOthers, ENCRYPTED), file("file", ofOthers, ENCRYPTED), container);
    }

    @Test
    void aFileThatOlderStateRecordsAsWaitingWins() {
        Application container = protectedContainer("HTTP", PLAIN);
        ClosedPath saved =
                start().backend("web", container).registry.closedPaths().get(0);
        cluster.registry.mergeClosedPaths(List.of(new ClosedPath(
                saved.name(), saved.rights(), saved.places(), 1, false, Rivals.NONE.withWaiting("file"))));

        cluster.backend("web", file("file", "HTTP", PLAIN), container);

        assertThat(served(cluster)).containsExactly("file");
    }

    private void assertRestartsChangeNothing(Application ofOther, Application... ofWeb) {
        TestCluster webFirst = restart(cluster, ofWeb);
        webFirst.registry.plan();
        assertThat(served(webFirst.backend("other", ofOther))).isEqualTo(served(cluster));

        TestCluster otherFirst = start().withStateOf(cluster).backend("other", ofOther);
        otherFirst.registry.plan();
        assertThat(served(otherFirst.backend("web", ofWeb))).isEqualTo(served(cluster));
    }

    private static TestCluster start() {
        return start(new TestCluster());
    }

    /** Makes {@code started} terminate TLS on every port except 8081. */
    static TestCluster start(TestCluster started) {
        var tls = new ListenerTlsPolicy(true, Set.of(PLAIN), OptionalInt.of(80), 443, true, false);
        started.registry.policy(TestCluster.policy(
                new ClaimPolicy(TestCluster.LISTEN_PORTS, List.of(), 443, ApplicationDefaults.BUILT_IN, tls)));
        return started;
    }

    private static TestCluster restart(TestCluster before, Application... applications) {
        return start().withStateOf(before).backend("web", applications);
    }

    private static Application file(String name, String kind, int port) {
        return switch (kind) {
            case "HTTP" -> TestCluster.httpAt(port, name, "a.test");
            case "TLS" -> TestCluster.application(name, ApplicationProtocol.TLS, port, List.of("/"), "a.test");
            case "TCP" -> TestCluster.tcp(name, port);
            default -> TestCluster.udp(name, port);
        };
    }

    private static Application protectedContainer(String kind, int port) {
        return file("container", kind, port)
                .withOptions(ApplicationOptions.NONE.withSettings("{\"filters\": [{\"allow\": \"192.0.2.0/24\"}]}"))
                .at(3001, NamedEndpoint.of("c", null).withCreated(Instant.ofEpochSecond(1)));
    }

    private static List<String> served(TestCluster cluster) {
        return cluster.registry.status().applications().stream()
                .filter(application -> !application.routes().isEmpty())
                .map(ApplicationStatus::name)
                .toList();
    }
}
