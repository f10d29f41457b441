package io.scrimplb.app.it.cluster;

import static io.scrimplb.app.main.BuiltModules.FLEET;
import static io.scrimplb.app.main.BuiltModules.assumeModules;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpServer;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.main.backend.Backend;
import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.ApiToken;
import io.scrimplb.app.platform.admin.ApiTokenKey;
import io.scrimplb.app.platform.config.TokenFlags;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.EnrollmentClient;
import io.scrimplb.membership.trust.Invitation;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.membership.trust.MachineKey;
import io.scrimplb.seed.Seed;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Members in this process, on loopback, with a configured secret. */
@Tag(Part.SCENARIOS)
class RevocationIT {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String ADMIN_TOKEN = "the-admin-token-of-this-test";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final ClusterSecret secret = ClusterSecret.generate();
    private final HttpClient http = HttpClient.newHttpClient();
    private final int clusterPort = Ports.any();
    private final int adminPort = Ports.any();
    private final int webPort = Ports.any();
    private LoadBalancer balancer;
    private int application;

    @BeforeEach
    void start() throws Exception {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write('a');
            exchange.getResponseBody().flush();
            if (!exchange.getRequestURI().getPath().equals("/endless")) {
                exchange.close();
            }
        });
        server.start();
        rig.closing(() -> server.stop(0));
        application = server.getAddress().getPort();
        restart(secret, null);
    }

    @Test
    void aRevokedTokenLosesItsRoutesItsLeasesAndWhatIsInFlight() throws Exception {
        backend("shop", config -> config.put("join-token", token(secret, "shop").reveal()));
        String announcer = apiToken(secret, "blog");
        served("shop");
        assertThat(announce(announcer)).isIn(200, 202);
        served("blog");
        assertThat(admin("POST", "revocations", "{\"name\":\"blog\"}", ADMIN_TOKEN)
                        .statusCode())
                .isEqualTo(200);
        assertThat(status("blog"))
                .as("as soon as the revocation is acknowledged")
                .isEqualTo(404);
        assertThat(announce(announcer)).isEqualTo(401);

        try (Socket client = new Socket(InetAddress.getLoopbackAddress(), webPort)) {
            client.setSoTimeout(30_000);
            client.getOutputStream()
                    .write("GET /endless HTTP/1.1\r\nHost: shop.test\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            assertThat(client.getInputStream().read()).isEqualTo('H');
            String id = JSON.readTree(admin("GET", "machines", "", ADMIN_TOKEN).body())
                    .at("/machines/1/id")
                    .asText();
            admin("POST", "revocations", "{\"name\":\"" + id + "\"}", ADMIN_TOKEN);
            Throwable end = catchThrowable(() -> client.getInputStream().readAllBytes());
            assertThat(end instanceof SocketTimeoutException)
                    .as("the response goes on")
                    .isFalse();
        }
        assertNothingIsRouted();

        restart(secret, null);
        assertNothingIsRouted();
    }

    @Test
    void aLimitedBackendThatIsLeftOutOfAChangeOfTheSecretByHandLosesWhatWasSaved() throws Exception {
        Backend guest = backend(
                "shop", config -> config.put("join-token", token(secret, "shop").reveal()));
        announce(apiToken(secret, "blog"));
        served("shop");
        ClusterSecret next = ClusterSecret.generate();

        restart(next, secret);
        Waiting.until(
                "the limited backend has joined",
                () -> admin("GET", "machines", "", ADMIN_TOKEN).body().contains("old-secret"));
        served("shop");
        served("blog");
        restart(next, null);

        assertNothingIsRouted();
        guest.close();
    }

    @Test
    void afterARotationListedTokensWorkAndWhatIsMadeWithTheOldSecretDoesNot() throws Exception {
        JoinToken listed = token(secret, "shop");
        admin("POST", "tokens", "{\"token\":\"" + listed.reveal() + "\"}", ADMIN_TOKEN);
        String announcer = apiToken(secret, "blog");
        announce(announcer);
        Backend holder = backend("wiki", config -> config.put("cluster-secret", secret.reveal()));
        served("wiki");

        admin("POST", "secret/rotate", "", ADMIN_TOKEN);
        Waiting.promptly(
                "all have it",
                () -> !admin("GET", "machines", "", ADMIN_TOKEN).body().contains("old-secret"));
        holder.close();
        // Both configurations still name the old secret.
        restart(secret, null);
        backend("wiki", config -> config.put("cluster-secret", secret.reveal()));
        Waiting.until(
                "it has joined",
                () -> admin("GET", "machines", "", ADMIN_TOKEN).body().contains("\"backend\""));

        assertThat(status("blog")).isEqualTo(200);
        assertThat(announce(announcer)).isIn(200, 202);
        backend("shop", config -> config.put("join-token", listed.reveal()));
        served("shop");

        assertThat(announce(apiToken(secret, "thief"))).isEqualTo(401);
        MachineKey thief = MachineKey.generate();
        for (EnrollmentClient client :
                List.of(token(secret, "thief").enrollmentClient(), thief.enrollmentClient(secret))) {
            String request = "{\"role\":\"backend\",\"key\":\"" + thief.publicKey() + "\"}";
            assertThat(client.ask(balancer.clusterAddress(), request.getBytes(StandardCharsets.UTF_8)))
                    .asString()
                    .contains("has no record of");
        }
    }

    @Test
    void whatAHolderOfTheOldSecretHasLeftBehindEndsWithARotation() throws Exception {
        Backend intruder = backend("wiki", config -> config.put("cluster-secret", secret.reveal()));
        served("wiki");
        intruder.close();
        Waiting.until(
                "it has left",
                () -> !admin("GET", "machines", "", ADMIN_TOKEN).body().contains("\"backend\""));
        served("wiki");

        admin("POST", "secret/rotate", "", ADMIN_TOKEN);

        Waiting.promptly("its route is gone", () -> status("wiki") != 200);
    }

    @Test
    void theNamesOfItsMachinesDoNotKeepATokenFromBeingRevoked() throws Exception {
        JoinToken token = token(secret, "shop");
        admin("POST", "tokens", "{\"name\":\"shop\",\"token\":\"" + token.reveal() + "\"}", ADMIN_TOKEN);
        backend("shop", config -> config.put("join-token", token.reveal()));
        served("shop");
        MachineKey key = MachineKey.generate();
        ObjectNode request =
                Site.object().put("role", "backend").put("host", "shop").put("key", key.publicKey());
        request.put("proof", key.proofFor(token.key().id()));
        assertThat(token.enrollmentClient().ask(balancer.clusterAddress(), JSON.writeValueAsBytes(request)))
                .asString()
                .contains("certificate");

        assertThat(admin("POST", "revocations", "{\"name\":\"shop\"}", ADMIN_TOKEN)
                        .statusCode())
                .isEqualTo(200);
    }

    @Test
    void aChildInATreeFollowsARotationOfItsParents() throws Exception {
        assumeModules(FLEET);
        ObjectNode config =
                Site.object().put("bind-address", "127.0.0.1").put("port", 0).put("admin-address", "off");
        ObjectNode own = config.putObject("load-balancer-config")
                .put("state-dir", directory.resolve("child").toString());
        own.putObject("parents")
                .put("join-token", token(secret, "shop").reveal())
                .put("provider", "manual")
                .putObject("provider-config")
                .put("ip", "127.0.0.1:" + clusterPort);
        rig.closing(LoadBalancer.start(
                load("child", config, Role.LOAD_BALANCER), new ListenDefaults(InetAddress.getLoopbackAddress(), 0, 0)));
        Waiting.until(
                "its token is listed",
                () -> admin("GET", "tokens", "", ADMIN_TOKEN).body().contains("shop.test"));

        admin("POST", "secret/rotate", "", ADMIN_TOKEN);

        Waiting.promptly(
                "both have it",
                () -> JSON.readTree(admin("GET", "machines", "", ADMIN_TOKEN).body())
                        .findValuesAsText("state")
                        .equals(List.of("up", "up")));
    }

    @Test
    void theNextRunOfABackendWithTheSecretEndsWhatItNoLongerOffers() throws Exception {
        Backend first = backend("shop", config -> config.put("cluster-secret", secret.reveal()));
        served("shop");
        balancer.close();
        first.close();
        restart(secret, null);
        served("shop");

        backend("wiki", config -> config.put("cluster-secret", secret.reveal()));

        Waiting.promptly("the old one is gone", () -> status("shop") != 200);
    }

    @Test
    void anOperatorsTokenCannotInvite() throws Exception {
        String operator = ApiTokenKey.of(secret)
                .sign(new ApiToken(
                        "alice", Access.OPERATE, Claims.UNLIMITED, Instant.now().plusSeconds(3_600)));

        assertThat(admin("POST", "invitations", "{\"role\":\"lb\"}", operator).statusCode())
                .isEqualTo(403);
    }

    @Test
    void aBadInvitationGetsOneLineAndChangesNothing() throws Exception {
        String good = JSON.readTree(
                        admin("POST", "invitations", "{}", ADMIN_TOKEN).body())
                .path("invitation")
                .asText();
        List<Seed> here = List.of(new Seed("127.0.0.1", clusterPort, null));
        Map<List<String>, String> cases = Map.of(
                List.of("backend", "--join", good.substring(0, good.length() - 9)),
                        "a part of the invitation is missing",
                List.of(
                                "backend",
                                "--join",
                                Invitation.create(ClusterSecret.generate(), here)
                                        .reveal()),
                        "for a different cluster",
                List.of("backend", "--join", Invitation.create(secret, here).reveal()),
                        "has no record of this invitation",
                List.of("lb", "--join", good), "scrimp invite --role lb");
        Path state = directory.resolve("newcomer");

        for (var entry : cases.entrySet()) {
            Scrimp process = rig.scrimp(entry.getKey().toArray(String[]::new))
                    .environment("STATE_DIRECTORY", state.toString())
                    .run();
            assertThat(process.awaitExit()).isEqualTo(3);
            assertThat(process.stderr())
                    .singleElement()
                    .asString()
                    .contains(entry.getValue())
                    .doesNotContain(good.substring(20, 60));
        }

        try (Stream<Path> files = Files.walk(state)) {
            assertThat(files.filter(Files::isRegularFile))
                    .as("only the keys with which the attempts can be repeated, and the number of the format")
                    .allMatch(file -> file.getFileName().toString().matches(".*[.]key|(backend-)?format"));
        }
        assertThat(admin("GET", "tokens", "", ADMIN_TOKEN).body()).contains("invitation");
    }

    private void restart(ClusterSecret present, @Nullable ClusterSecret previous) throws Exception {
        if (balancer != null) {
            balancer.close();
        }
        ObjectNode config = Site.object().put("bind-address", "127.0.0.1").put("port", clusterPort);
        config.put("admin-address", "127.0.0.1:" + adminPort)
                .put("admin-token", ADMIN_TOKEN)
                .put("cluster-secret", present.reveal());
        if (previous != null) {
            config.put("previous-cluster-secret", previous.reveal());
        }
        config.putObject("load-balancer-config")
                .put("state-dir", directory.resolve("lb").toString());
        balancer = rig.closing(LoadBalancer.start(
                load("lb", config, Role.LOAD_BALANCER),
                new ListenDefaults(InetAddress.getLoopbackAddress(), webPort, 0)));
    }

    private Backend backend(String name, Consumer<ObjectNode> credential) throws Exception {
        ObjectNode config =
                Site.object().put("bind-address", "127.0.0.1").put("port", 0).put("admin-address", "off");
        config.put("provider", "manual").putObject("provider-config").put("ip", "127.0.0.1:" + clusterPort);
        config.putObject("backend-config")
                .put("tunnel", "off")
                .putArray("applications")
                .addObject()
                .put("name", name)
                .put("domains", name + ".test")
                .put("application-port", application);
        credential.accept(config);
        return rig.closing(Backend.start(load(name, config, Role.BACKEND), Optional.of(directory.resolve(name))));
    }

    private LoadedConfig load(String name, ObjectNode config, Role role) throws Exception {
        return Site.load(Files.writeString(directory.resolve(name + ".json"), config.toString()), role);
    }

    private static Claims claims(String name) {
        return new Claims(List.of(name + ".test"), TokenFlags.ANY_PORT, TokenFlags.addresses("127.0.0.1"));
    }

    private static JoinToken token(ClusterSecret signing, String name) {
        return JoinToken.create(
                signing, Role.BACKEND, claims(name), Instant.now().plusSeconds(3_600));
    }

    private static String apiToken(ClusterSecret signing, String name) {
        return ApiTokenKey.of(signing)
                .sign(new ApiToken(
                        name, Access.ANNOUNCE, claims(name), Instant.now().plusSeconds(3_600)));
    }

    private int announce(String token) throws Exception {
        String body = "{\"application-port\": " + application + ", \"domains\": [\"blog.test\"]}";
        return admin("PUT", "announcements/blog?lease=30m", body, token).statusCode();
    }

    private HttpResponse<String> admin(String method, String resource, String body, String token) throws Exception {
        return http.send(
                HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + adminPort + "/api/v1/" + resource))
                        .header("Authorization", "Bearer " + token)
                        .version(HttpClient.Version.HTTP_1_1)
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    private int status(String name) throws IOException {
        return HttpClientConnection.get(webPort, name + ".test", "/").status();
    }

    private void assertNothingIsRouted() throws IOException {
        assertThat(List.of(status("shop"), status("blog"))).doesNotContain(200);
        assertThat(balancer.status().registry().applications()).isEmpty();
    }

    private void served(String name) {
        Waiting.until(name + " is served", () -> status(name) == 200);
    }
}
