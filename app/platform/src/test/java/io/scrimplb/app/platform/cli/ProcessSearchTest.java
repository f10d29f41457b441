package io.scrimplb.app.platform.cli;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminSources;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.config.ConfigSchema;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.feature.AdminAddress;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Prerequisite;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which process a command asks, and whom it believes. */
class ProcessSearchTest {

    private static final int NOBODY = 65_534;

    @TempDir
    Path state;

    private final List<Runnable> ends = new ArrayList<>();

    @AfterEach
    void end() {
        ends.forEach(Runnable::run);
    }

    private static LoadedConfig load(Optional<Path> file, Optional<String> addressFlag) throws Exception {
        return new ConfigLoader(new ConfigSchema(List.of()), Map.of(), List.of())
                .load(new LoadRequest(
                        file,
                        Optional.empty(),
                        new Overrides(
                                List.of(),
                                List.of(),
                                addressFlag,
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty(),
                                false)));
    }

    private static LoadedConfig withoutFlags() throws Exception {
        return load(Optional.empty(), Optional.empty());
    }

    private LoadedConfig file(String name, String json) throws Exception {
        return load(Optional.of(Files.writeString(state.resolve(name + ".json"), json)), Optional.empty());
    }

    private LoadedConfig withoutAddress(String name) throws Exception {
        return file(name, "{\"admin-address\": \"off\"}");
    }

    /** Starts a process that tells its name to operators. */
    private AdminAddress start(String name, Role role, LoadedConfig config) throws Exception {
        Resource who = new Resource("POST", "/api/v1/who", Access.OPERATE, request -> Reply.text(200, name));
        Resource owner = new Resource(
                "GET",
                "/api/v1/owner",
                Access.OPERATE,
                request -> Reply.text(request.caller().ownsProcess() ? 200 : 403, name));
        AdminAddress admin = new AdminAddress(
                config,
                role,
                Optional.of(state),
                List::of,
                () -> new AdminSources(
                        List::of, page -> {}, status -> {}, List.of(who, owner), (change, author) -> {}));
        ends.add(admin::close);
        admin.open(new FeatureContext());
        admin.start();
        return admin;
    }

    private ProcessSearch search(LoadedConfig config) {
        return new ProcessSearch(config, List.of(Role.LOAD_BALANCER, Role.BACKEND), role -> List.of(state));
    }

    private static AdminClient.Reply who(AdminClient client) throws IOException {
        return client.send("POST", "/api/v1/who", "", PATIENCE);
    }

    private String asked(LoadedConfig config) throws IOException {
        return who(search(config).one().orElseThrow()).body();
    }

    @Test
    void theLoadBalancerComesBeforeABackendUnlessTheFileIsTheBackends() throws Exception {
        start("backend", Role.BACKEND, withoutAddress("backend"));
        assertThat(asked(withoutFlags())).isEqualTo("backend");

        start("lb", Role.LOAD_BALANCER, withoutAddress("lb"));
        assertThat(asked(withoutFlags())).isEqualTo("lb");
        assertThat(asked(withoutAddress("backend"))).isEqualTo("backend");
    }

    @Test
    void ofSeveralBackendsTheFileOrTheAddressChoosesOne() throws Exception {
        start("a", Role.BACKEND, withoutAddress("a"));
        LoadedConfig guarded = file("b", "{\"admin-address\": \"127.0.0.1:0\", \"admin-token\": \"secret\"}");
        int port = start("b", Role.BACKEND, guarded).address().orElseThrow().getPort();

        assertThat(asked(withoutAddress("a"))).isEqualTo("a");
        assertThat(asked(load(Optional.empty(), Optional.of("127.0.0.1:" + port))))
                .isEqualTo("b");
        assertThatThrownBy(() -> asked(withoutFlags()))
                .hasMessageContainingAll(
                        "several backends are running on this machine", "a.json", "127.0.0.1:" + port, "-c FILE");
    }

    @Test
    void theFileOfABackendThatIsDownDoesNotLeadToAnotherOne() throws Exception {
        start("a", Role.BACKEND, withoutAddress("a")).close();
        start("b", Role.BACKEND, withoutAddress("b"));

        assertThat(search(withoutAddress("a")).one()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"LOAD_BALANCER, BACKEND", "BACKEND, LOAD_BALANCER"})
    void anAddressDoesNotLeadToAProcessWithTheOtherRole(Role running, Role wanted) throws Exception {
        String address = "127.0.0.1:" + RefusingAddress.portForLater();
        LoadedConfig configured = file("shared", "{\"admin-address\": \"%s\"}".formatted(address));
        start("running", running, configured);

        for (LoadedConfig config : List.of(configured, load(Optional.empty(), Optional.of(address)))) {
            ProcessSearch search = new ProcessSearch(config, List.of(wanted), role -> List.of(state));
            assertThat(search.one()).isEmpty();
            assertThat(search.places()).isEqualTo(address + " (it belongs to another process of Scrimp LB)");
            assertThat(asked(config)).isEqualTo("running");
        }
    }

    @Test
    void onlyTheUserOfTheProcessCanEnterTheDirectoryOfItsSocket() throws Exception {
        Path directory = Files.createDirectory(state.resolve("admin-lb"));
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwxrwx"));

        start("lb", Role.LOAD_BALANCER, withoutAddress("lb"));

        assertThat(directory.resolve("socket")).exists();
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(directory)))
                .isEqualTo("rwx------");
    }

    @Test
    void aGeneratedTokenClosesTheAddressAndStaysAfterARestart() throws Exception {
        LoadedConfig config = file("lb", "{\"admin-address\": \"127.0.0.1:0\"}");
        start("lb", Role.LOAD_BALANCER, config).close();
        String token = Files.readString(state.resolve("admin-lb/token")).strip();

        HostPort address = new HostPort(
                "127.0.0.1",
                start("lb", Role.LOAD_BALANCER, config).address().orElseThrow().getPort());

        assertThat(who(AdminClient.named(address, Optional.of("wrong"))).status())
                .isEqualTo(401);
        assertThat(who(AdminClient.named(address, Optional.of(token))).body()).isEqualTo("lb");
    }

    @Test
    void aCommandThatLooksInAnotherStateDirectoryStillMakesItsChangeAtTheSocket() throws Exception {
        int port = start("lb", Role.LOAD_BALANCER, file("lb", "{\"admin-address\": \"127.0.0.1:0\"}"))
                .address()
                .orElseThrow()
                .getPort();
        LoadedConfig named = load(Optional.empty(), Optional.of("localhost:" + port));
        AdminClient client = new ProcessSearch(
                        named, List.of(Role.LOAD_BALANCER), role -> List.of(state.resolve("other")))
                .one()
                .orElseThrow();

        assertThat(who(client).body()).isEqualTo("lb");
        assertThat(client.get("/api/v1/owner", PATIENCE).status()).isEqualTo(200);

        // As if the refusal had come through an SSH tunnel, and named the socket of an unrelated local process.
        Files.writeString(state.resolve("admin-lb/address"), "127.0.0.1:1");
        assertThat(who(client).status()).isEqualTo(401);
        assertThat(client.get("/api/v1/owner", PATIENCE).status()).isEqualTo(401);
    }

    /** Runs Python as the user nobody, and keeps its sockets open. */
    private void stranger(String statements) throws IOException {
        Prerequisite.program("python3");
        if (!System.getProperty("user.name").equals("root") || !Files.exists(Path.of("/proc/net"))) {
            Prerequisite.missing("only root on Linux can act as another user");
        }
        String script = "import os, sys; from socket import *; os.setuid(" + NOBODY + "); " + statements
                + "; print('ok', flush=True); sys.stdin.read()";
        Process process = new ProcessBuilder("python3", "-c", script)
                .redirectErrorStream(true)
                .start();
        ends.add(process::destroyForcibly);
        assertThat(process.inputReader(StandardCharsets.UTF_8).readLine()).isEqualTo("ok");
    }

    private void plantSocket(Path directory) throws IOException {
        stranger("os.makedirs('%1$s/admin-lb'); s = socket(AF_UNIX); s.bind('%1$s/admin-lb/socket'); s.listen()"
                .formatted(directory));
    }

    @Test
    void theSocketOfAStrangerIsNotUsedButThatOfTheServiceIs() throws Exception {
        Files.setPosixFilePermissions(state, PosixFilePermissions.fromString("rwxrwxrwx"));
        Path directory = state.resolve("service");
        plantSocket(directory);
        Files.writeString(directory.resolve("admin-lb/address"), "off");
        LoadedConfig config = withoutAddress("lb");
        List<Role> role = List.of(Role.LOAD_BALANCER);

        ProcessSearch planted = new ProcessSearch(config, role, any -> List.of(directory));
        assertThat(planted.one()).isEmpty();
        assertThat(planted.places()).contains("it belongs to the user");

        // Now only root can have given the directory to that user.
        Files.setPosixFilePermissions(state, PosixFilePermissions.fromString("rwxr-xr-x"));
        assertThat(new ProcessSearch(config, role, any -> List.of(directory)).one())
                .isPresent();
    }

    @Test
    void aProcessDoesNotListenInTheDirectoryOfAStranger() throws Exception {
        Files.setPosixFilePermissions(state, PosixFilePermissions.fromString("rwxrwxrwx"));
        plantSocket(state);

        start("lb", Role.LOAD_BALANCER, withoutAddress("lb"));

        assertThat(search(withoutFlags()).one().orElseThrow().address()).endsWith("admin-lb-2/socket");
    }

    @Test
    void aStrangerAtTheAdminPortIsNotAsked() throws Exception {
        int port = RefusingAddress.portForLater();
        stranger("s = create_server(('127.0.0.1', %d))".formatted(port));

        ProcessSearch search = search(file("lb", "{\"admin-address\": \"127.0.0.1:%d\"}".formatted(port)));

        assertThat(search.one()).isEmpty();
        assertThat(search.places()).contains("it belongs to the user");
    }

    @Test
    void aProcessWithAnUnusableStateDirectoryDoesNotAdviseSudo() throws Exception {
        LoadedConfig open = file("open", "{\"admin-address\": \"127.0.0.1:0\"}");
        LoadedConfig guarded = file("guarded", "{\"admin-address\": \"127.0.0.1:0\", \"admin-token\": \"secret\"}");

        state = Files.createFile(state.resolve("not-a-directory"));

        assertThat(List.of(refusal(open), refusal(guarded)))
                .allSatisfy(text -> assertThat(text)
                        .contains("cannot use its state directory")
                        .doesNotContain("sudo"));
    }

    private String refusal(LoadedConfig config) throws Exception {
        int port =
                start("lb", Role.LOAD_BALANCER, config).address().orElseThrow().getPort();
        AdminClient client = AdminClient.guessed(new HostPort("127.0.0.1", port), new TrustedUsers(List.of()));
        return client.refusal(who(client));
    }
}
