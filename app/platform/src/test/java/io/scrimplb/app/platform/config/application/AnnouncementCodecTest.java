package io.scrimplb.app.platform.config.application;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Launcher;
import io.scrimplb.app.model.application.LocalTarget;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.app.platform.config.TestSettings;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.testing.Part;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AnnouncementCodecTest {
    private static final Claims INVITED = new Claims(List.of("*.test"), List.of(PortRange.of(443)));
    private static final Application GOOD = Application.named("good").withPort(80);
    private static final String ADMIN = "'name': 'admin', 'domains': 'a.test', 'paths': '/admin'";

    @TempDir
    Path directory;

    private static Announcement sent(Announcement announcement) {
        return AnnouncementCodec.decode(AnnouncementCodec.encode(announcement), INVITED);
    }

    /** Decodes an announcement of {@link #GOOD} and one handwritten definition. */
    private static Announcement received(String keys, String beside, Claims claims) {
        String line = "\n{'definition': {" + keys + "}, 'origin': {'kind': 'file', 'id': 'a.yaml', 'time-millis': 5}"
                + beside + "}";
        String text = AnnouncementCodec.encode(new Announcement(1, null, List.of(GOOD)))
                        .text()
                + line.replace('\'', '"');
        return AnnouncementCodec.decode(new MemberDocument(1, text), claims);
    }

    private static void assertAdminIsClosed(Announcement announcement) {
        assertThat(announcement.applications())
                .containsExactly(
                        GOOD,
                        Application.named("admin")
                                .withDomains(List.of("a.test"))
                                .withPaths(List.of("/admin"))
                                .withOrigin(new Origin(Origin.Kind.FILE, "a.yaml", 5))
                                .closed(0));
        assertThat(announcement.refusals())
                .singleElement()
                .asString()
                .startsWith("application admin: ")
                .doesNotContain("\n");
    }

    private static Announcement everything() throws ConfigException {
        Application full = ApplicationLabels.read(
                        "web",
                        Map.of(
                                "name",
                                "blog",
                                "port",
                                "8443",
                                "protocol",
                                "https",
                                "domains",
                                "a.test,*.b.test,fd00::7",
                                "proxy-protocol",
                                "v2",
                                "hsts",
                                "{max-age: 3650d, include-subdomains: true}",
                                "backend-tls.server-name",
                                "inner.test",
                                "compatible-with",
                                "2.3.x,>=3.0.0 <3.2.0",
                                "error-pages.502",
                                "<p>\u00e9\n",
                                "filters",
                                "[{allow: private, unless: {paths: /up}}]"))
                .withListenPort(443)
                .withVersion("1.4.2")
                .withWeight(7)
                .withOrigin(new Origin(Origin.Kind.CONTAINER, "blog/web", 7));
        NamedEndpoint container = NamedEndpoint.of("web-1", null)
                .at("172.17.0.2", NetworkTypes.network("172.17.0.0/16").orElseThrow());
        return new Announcement(
                        3,
                        "10.0.0.9",
                        List.of(
                                full,
                                full.at(80, container),
                                full.at(Application.NO_PORT, NamedEndpoint.of("web-2", null)),
                                GOOD,
                                full.closed(0),
                                GOOD.closed(1)),
                        true,
                        TunnelMode.AUTO)
                .by("1.2.3", new Launcher(Launcher.Kind.DOCKER, "edge", true, true))
                .withDrained(Set.of("good"));
    }

    @Test
    void announcementArrivesUnchanged() throws Exception {
        assertThat(sent(everything())).isEqualTo(everything());
    }

    @Test
    void aLauncherWhoseNameIsACommandDoesNotArrive() throws Exception {
        String text = AnnouncementCodec.encode(everything()).text().replace("\"edge\"", "\"edge; reboot\"");
        assertThat(AnnouncementCodec.decode(new MemberDocument(1, text), Claims.UNLIMITED)
                        .launcher())
                .isEmpty();
    }

    @Test
    void pathOfALocalTargetIsNotSent() {
        Application local = GOOD.withTarget(new LocalTarget.UnixSocket(Path.of("/run/secret.sock"), AllowedDirs.ANY))
                .withPort(80);
        var announcement = new Announcement(1, null, List.of(local));

        assertThat(AnnouncementCodec.encode(announcement).text()).doesNotContain("secret.sock");
        assertThat(sent(announcement).applications()).containsExactly(local.withoutLocal());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "'weight': 1001",
                "'version': '\\u0007'",
                "'newer': 1",
                "'timeouts': {'client-idle': '1h'}",
                "'compress': 9",
                "'queue-size': 1000000",
                "'max-in-flight': 0",
                "'queue-timeout': '10h'",
                "'health': {'interval': '1ms'}",
                "'health': {'path': '/ HTTP/1.1\\r\\nX: y'}",
                "'balance': 'quick'",
                "'proxy-protocol': 'v3'",
                "'hsts': {'max-age': '-1s'}",
                "'backend-tls': {'insecure': true}",
                "'compatible-with': ['']",
                "'rate-limit': {'per': '1s'}",
                "'body-bytes': 'few'",
                "'filters': [{'allow': null}]",
                "'filters': [{'newer': {}}]",
                "'filters': [{'allow': '10.0.0.0/99'}]",
                "'filters': {'allow': '10.0.0.0/8'}",
                "'filters': [{'headers': {'request': {'set': {'Host': 'x'}}}}]",
                "'filters': [{'headers': {'request': {'set': {'A': 'x\\r\\nB: y'}}}}]"
            })
    void invalidDefinitionIsRefusedWholeAndItsRoutesAreClosed(String key) {
        assertAdminIsClosed(received(ADMIN + ", 'port': 80, " + key, "", INVITED));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", ", 'endpoint': {'name': 'a\\nb'}", ", 'endpoint': {'name': 'a', 'host': '/run/a.sock'}"})
    void definitionWithoutAValidEndpointIsClosed(String endpoint) {
        assertAdminIsClosed(received(ADMIN, endpoint, INVITED));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "'files': '/etc'",
                "'address': 'unix:/run/docker.sock'",
                "'address': '127.0.0.1:22'",
                "'unit': 'ssh.service', 'sleep-after': '1m'",
                "'error-pages': {'502': 'FILE'}",
                "'protocol': 'https', 'backend-tls': {'ca': 'FILE'}",
                "'filters': [{'auth': {'client-ca': 'FILE'}}]"
            })
    void noMemberCanNameOurFilesSocketsOrUnits(String key) throws Exception {
        Path file = Files.writeString(
                directory.resolve("ca.pem"), TestCertificateAuthority.root("ca").pem());

        Announcement announcement =
                received(ADMIN + ", 'port': 80, " + key.replace("FILE", file.toString()), "", Claims.UNLIMITED);

        assertThat(announcement.applications().get(1).isClosed()).isTrue();
        assertThat(announcement.refusals()).hasSize(1);
    }

    @Test
    void onlyAMemberWithTheSecretMayNameAListFile() {
        String keys = ADMIN + ", 'port': 80, 'filters': [{'deny': 'file:/srv/blocked.txt'}]";

        assertAdminIsClosed(received(keys, "", INVITED));
        assertThat(received(keys, "", Claims.UNLIMITED).applications().get(1).listFiles())
                .containsExactly("/srv/blocked.txt");
    }

    @Test
    void variablesAreNotExpanded() {
        assertThat(received(ADMIN + ", 'port': 80, 'version': '${PATH}'", "", INVITED)
                        .applications()
                        .get(1)
                        .version())
                .isEqualTo("${PATH}");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "'domains': 'a..test'",
                "'paths': 'x y'",
                "'listen-port': 0",
                "'paths': '/', 'protocol': 'tcp'",
                "{"
            })
    void definitionWithoutValidRoutesIsLeftOut(String key) {
        Announcement announcement = received("'name': 'a', 'port': 80, " + key, "", INVITED);

        assertThat(announcement.applications()).containsExactly(GOOD);
        assertThat(announcement.refusals()).hasSize(1);
    }

    @Test
    void largestDefinitionsAreClosedIfTheAnnouncementIsTooLarge() {
        SettingsLayer page = TestSettings.of("{\"error-pages\": {\"502\": \"<" + "x".repeat(59_000) + "\"}}");
        List<Application> all = IntStream.range(0, 30)
                .mapToObj(i -> GOOD.withName("a" + i).withSettings(i < 20 ? page : SettingsLayer.NONE))
                .toList();

        Announcement announcement = sent(new Announcement(1, null, all));

        assertThat(announcement.applications())
                .containsAll(all.subList(20, 30))
                .filteredOn(Application::isClosed)
                .hasSize(4);
        assertThat(announcement.refusals()).singleElement().asString().startsWith("4 of its definitions do not fit");
    }

    @Test
    void smallDefinitionsBeyondTheLimitAreLeftOut() {
        List<Application> all = IntStream.range(0, 1_000)
                .mapToObj(i -> GOOD.withName("a" + i).withPaths(List.of("/" + "x".repeat(1_000))))
                .toList();

        Announcement announcement = sent(new Announcement(1, null, all));

        assertThat(announcement.applications())
                .hasSizeBetween(800, all.size() - 1)
                .noneMatch(Application::isClosed);
        assertThat(announcement.refusals()).hasSize(1);
    }

    @Test
    @Tag(Part.SLOW)
    void damagedDocumentYieldsOnlyValidApplications() throws Exception {
        String good = AnnouncementCodec.encode(everything()).text();
        Random random = new Random(42);
        for (int round = 0; round < 300; round++) {
            char[] damaged = good.toCharArray();
            random.ints(4, 0, damaged.length).forEach(at -> damaged[at] = good.charAt(random.nextInt(damaged.length)));

            Announcement read = AnnouncementCodec.decode(new MemberDocument(1, new String(damaged)), INVITED);

            assertThat(sent(read).refusals()).as("round %d", round).isEmpty();
        }
    }
}
