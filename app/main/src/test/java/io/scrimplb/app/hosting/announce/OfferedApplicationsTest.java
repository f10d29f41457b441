package io.scrimplb.app.hosting.announce;

import static io.scrimplb.app.main.BuiltModules.FILES;
import static io.scrimplb.app.main.BuiltModules.assumeModules;
import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.platform.config.application.ApplicationDirectory;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.app.routing.WatchedHosts;
import io.scrimplb.app.routing.local.LocalApplications;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.TunnelMode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class OfferedApplicationsTest {

    @TempDir
    Path directory;

    private final ManualWorker lookups = new ManualWorker();
    private List<String> records = List.of();
    private final LocalApplications local =
            new LocalApplications(Optional.empty(), Optional.empty(), ScrimpModules.directoryServers());
    private final OfferedApplications announcement = new OfferedApplications(
            List.of("directory"),
            local,
            new WatchedHosts(
                    this::lookUp,
                    OfferedApplications::chooseAddress,
                    address -> NetworkTypes.network("127.17.0.0/16").filter(network -> network.contains(address)),
                    lookups,
                    Runnable::run,
                    Runnable::run),
            Optional.empty(),
            null,
            TunnelMode.ON);

    @AfterEach
    void close() {
        local.close();
    }

    @Test
    void aFileCannotNameThePortOfAnotherApplicationsDirectory() throws IOException {
        assumeModules(FILES);
        int port = add("site", "\"files\": \"" + directory + "\"").get(0).applicationPort();

        assertThat(add("thief", "\"port\": " + port))
                .extracting(Application::name)
                .containsExactly("site");
        assertThat(announcement.problems())
                .extracting(Problem::message)
                .anyMatch(message -> message.contains("thief is skipped") && message.contains("port is " + port));
        assertThat(add("thief", "\"port\": 80")).hasSize(2);
    }

    private List<Application> add(String name, String target) throws IOException {
        Files.writeString(
                directory.resolve(name + ".scrimp.json"),
                "{\"name\": \"%1$s\", \"domains\": \"%1$s.test\", %2$s}".formatted(name, target));
        announcement.update(
                "directory",
                new ApplicationSource.Contents(
                        new ApplicationDirectory(directory, List.of(directory), List.of())
                                .read()
                                .applications(),
                        List.of()));
        return announcement.current().applications();
    }

    private InetAddress[] lookUp(String host) throws UnknownHostException {
        if (records.isEmpty()) {
            throw new UnknownHostException(host);
        }
        return records.stream().map(text -> IpLiteral.parse(text).orElseThrow()).toArray(InetAddress[]::new);
    }

    private @Nullable String hostAfter(String... answer) {
        records = List.of(answer);
        lookups.advance(WatchedHosts.PAUSE);
        return announcement.current().applications().get(0).host();
    }

    @Test
    void theStartWaitsForTheAddressOfAHostNameButNotForEver() throws IOException {
        records = List.of("127.0.0.7");
        add("api", "\"address\": \"nas.lan:80\"");

        announcement.awaitHosts(Duration.ZERO);
        assertThat(announcement.current().applications().get(0).hasPort()).isFalse();

        lookups.advance(Duration.ZERO);
        announcement.awaitHosts(PATIENCE);
        assertThat(announcement.current().applications().get(0).host()).isEqualTo("127.0.0.7");
    }

    @Test
    void aHostNameIsFollowedAndKeepsItsLastAddressWhileLookupsFail() throws IOException {
        announcement.followHosts(() -> {});
        assertThat(add("api", "\"address\": [\"nas.lan:80\", \"10.0.0.9:80\"]"))
                .extracting(Application::identity)
                .containsExactly("api/nas.lan:80", "api/10.0.0.9:80");

        assertThat(hostAfter()).isNull();
        assertThat(hostAfter("::1", "127.0.0.7")).isEqualTo("127.0.0.7");
        assertThat(hostAfter("127.0.0.8", "127.0.0.7")).isEqualTo("127.0.0.7");
        assertThat(announcement.problems()).isEmpty();
        assertThat(hostAfter()).isEqualTo("127.0.0.7");
        assertThat(announcement.problems()).singleElement().asString().contains("nas.lan of api cannot be resolved");
        assertThat(hostAfter("127.0.0.8")).isEqualTo("127.0.0.8");
        assertThat(hostAfter("169.254.169.254")).isNull();
    }

    @Test
    void aHostNameLeadsToTheAddressAtWhichTheApplicationListens() throws IOException {
        announcement.followHosts(() -> {});
        try (var application = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            add("api", "\"address\": \"localhost:" + application.getLocalPort() + '"');

            assertThat(hostAfter("127.0.0.7")).isEqualTo("127.0.0.7");
            assertThat(hostAfter("127.0.0.7", "::1", "127.0.0.1")).isEqualTo("127.0.0.1");
        }
    }

    @Test
    void aHostThatIsDefinedTwiceIsOnItsContainerNetworkBothTimes() throws IOException {
        announcement.followHosts(() -> {});
        add("api", "\"address\": \"api:80\"");
        announcement.update(
                "file", new ApplicationSource.Contents(announcement.defined().get("api"), List.of()));

        assertThat(hostAfter("127.17.0.2")).isEqualTo("127.17.0.2");
        assertThat(announcement.current().applications()).hasSize(2).allMatch(Application::isOnContainerNetwork);
    }

    @Test
    void eachSocketOfAnApplicationGetsAPort() throws IOException {
        assertThat(add("api", "\"address\": [\"unix:%1$s/a\", \"unix:%1$s/b\"]".formatted(directory)))
                .extracting(Application::applicationPort)
                .hasSize(2)
                .doesNotHaveDuplicates();
    }

    @Test
    void severalFilesMayHaveEndpointsOfOneApplication() throws IOException {
        Files.writeString(
                directory.resolve("green.scrimp.yaml"), "{name: blog, domains: blog.test, port: 3001, version: 1.1.0}");

        assertThat(add("blog", "\"port\": 3000"))
                .extracting(Application::identity)
                .containsExactly("blog/3000", "blog/3001");
        assertThat(announcement.problems()).isEmpty();
    }
}
