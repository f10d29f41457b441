package io.scrimplb.app.agent.containers;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.agent.config.DockerConfig;
import io.scrimplb.app.agent.containers.engine.Container;
import io.scrimplb.app.agent.containers.engine.Image;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Labels are separated by spaces. {@code R.} and {@code M.} stand for the prefixes of routers and middlewares. */
final class TraefikLabelsTest {
    private static final String RULE = "R.a.rule=Host(`a.test`) ";
    private static final String USER = RULE + "R.a.middlewares=m@docker ";
    private static final String LAN = "M.m.ipAllowList.sourceRange=10.0.0.0/8 ";
    private static final String PROTECTED = "web: a.test/ (only from 10.0.0.0/8)";

    private ContainerTable table = table(new TraefikConfirmation());
    private Instant now = Instant.EPOCH;

    @TempDir
    Path state;

    private static ContainerTable table(TraefikConfirmation confirmation, String... entryPoints) {
        return new ContainerTable(
                new DockerConfig(
                        true,
                        Optional.empty(),
                        Set.of(DockerConfig.Labels.TRAEFIK),
                        false,
                        Optional.of("{name}.test"),
                        List.of(entryPoints),
                        false),
                confirmation);
    }

    private void run(String name, String labels) {
        run(name, labels, false);
    }

    private void run(String name, String labels, boolean inherited) {
        String[] full = Stream.of(labels.strip().split(" +", -1))
                .map(label -> label.replaceFirst("^R\\.", "traefik.http.routers.")
                        .replaceFirst("^M\\.", "traefik.http.middlewares."))
                .toArray(String[]::new);
        now = now.plusSeconds(1);
        var json = ScriptedEngine.container(name, "172.17.0.2", 80, full).put("Created", now.toString());
        table.put(Container.of(json, Set.of()), inherited ? Image.of(json, Set.of()) : Image.NONE, now);
    }

    private void assertRefused(String words) {
        ContainerTable.Result result = table.result(now, true);
        assertThat(table.unconfirmedRoutes()).isEmpty();
        assertThat(result.applications())
                .isNotEmpty()
                .allMatch(definition -> definition.application().isClosed());
        assertThat(result.problems()).singleElement().asString().contains(words).doesNotContain("SECRET");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            M.m.basicauth.usersfile=/SECRET                     | usersfile is not supported; the replacement is the label scrimp.filters.0.auth.users
            M.m.basicauth.users=                                | missing or empty
            M.m.basicauth.users=SECRET                          | NAME:HASH
            M.m.basicauth.users=anna:{SHA}SECRET                | scrimp hash-password
            M.m.forwardauth.address=SECRET M.m.forwardauth.a=b  | scrimp.filters.0.auth.login
            M.m.ipwhitelist.sourcerange=                        | addresses and networks
            M.m.ipwhitelist.sourcerange=file:/SECRET            | addresses and networks
            M.m.ipallowlist.sourcerange=::1 M.m.ipallowlist.ipstrategy.depth=1 | ipstrategy.depth
            M.m.ipallowlist.sourcerange=::1 M.m.ipAllowList.sourcerange=::/0   | set twice
            M.m.compress=true M.m.ipallowlist.sourcerange=::1   | exactly one kind
            M.m.headers.allowedhosts=a.test                     | scrimp.filters.0.headers
            M.m.headers.framedeny=yes                           | framedeny
            M.m.headers.customrequestheaders.X-Real-IP=::1      | identifies the client
            M.m.redirectscheme.scheme=http                      | must be https
            M.m.stripprefix.prefixes=/a R.a.middlewares=m,m     | after another stripprefix
            M.m.compress=true R.a.middlewares=m@file            | no container defines
            """)
    void anUnsupportedMiddlewareClosesItsRoutes(String labels, String words) {
        run("web", USER + labels);
        assertRefused(words);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            R.b.rule=Host(`A.test`)
            R.b.rule=Host(`a.test`) R.b.tls=true R.a.entrypoints=web
            R.b.rule=Host(`a.test`)&&PathPrefix(`/x`) R.a.priority=100
            R.b.rule=Host(`a.test`)&&PathPrefix(`/x`) R.b.entrypoints=web R.a.tls=true
            R.b.rule=Host(`a.test`) R.a.rule=PathPrefix(`/admin`)
            """)
    void anOpenRouterCannotTakeTheRequestsOfAProtectedOne(String labels) {
        run("web", USER + LAN + labels);
        assertRefused("routers a and b match the same requests");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            R.b.rule=Host(`a.test`) R.b.entrypoints=web
            R.b.rule=Host(`a.test`) R.b.entrypoints=web R.b.middlewares=r,m
            R.b.rule=Host(`a.test`,`b.test`) R.b.middlewares=r
            R.b.rule=HostRegexp(`.+`) R.b.entrypoints=web R.b.middlewares=r
            """)
    void theHttpsRouterOfAPairDecides(String labels) {
        run("web", USER + LAN + "R.a.tls=true M.r.redirectscheme.scheme=https " + labels);
        assertThat(table.unconfirmedRoutes()).containsExactly(PROTECTED);
    }

    @Test
    void aContainersOwnFiltersDoNotReplaceItsMiddlewares() {
        run("web", USER + LAN + "scrimp.filters.0.allow=0.0.0.0/0");
        assertThat(table.unconfirmedRoutes()).singleElement().asString().contains("0.0.0.0/0", "10.0.0.0/8");
    }

    @Test
    void aSharedMiddlewareMustHaveExactlyOneTrustedDefinition() {
        run("web", USER);
        run("image", LAN, true);
        run("disabled", LAN + "traefik.enable=false");
        assertRefused("no container defines");
        run("traefik", LAN + "traefik.enable=true");
        assertThat(table.unconfirmedRoutes()).containsExactly(PROTECTED);
        run("rival", "M.m.compress=true");
        assertRefused("defined differently by the containers rival and traefik");
        table.remove("rival");
        assertThat(table.unconfirmedRoutes()).containsExactly(PROTECTED);
        table.remove("traefik");
        assertRefused("no container defines");
    }

    @Test
    void theNewestContainerOfAServiceDefinesItsMiddlewares() {
        run("web", USER);
        run("old", "M.m.compress=true com.docker.compose.service=traefik");
        run("new", LAN + "com.docker.compose.service=traefik");
        assertThat(table.unconfirmedRoutes()).containsExactly(PROTECTED);
    }

    @Test
    void onlyTheNamedEntryPointsArePublic() {
        table = table(new TraefikConfirmation(), "Outside");
        run("web", USER + LAN + "R.a.entrypoints=outside,lan R.b.rule=Host(`b.test`) R.b.entrypoints=websecure");
        run("private", "traefik.enable=true scrimp.enable=true R.c.entrypoints=lan");
        assertThat(table.unconfirmedRoutes()).containsExactly(PROTECTED);
        assertThat(table.unreached()).isEmpty();
    }

    @Test
    void onlyAContainerThatOptsInGetsTheDefaultDomain() {
        run("My_Blog", "scrimp.enable=true");
        run("wiki", "traefik.enable=true");
        run("image", "scrimp.enable=true", true);
        run("port", "scrimp.port=80");
        run("router", "R.a.tls=true");
        assertThat(table.unconfirmedRoutes()).containsExactly("wiki: wiki.test/ (open to everybody)");
        assertThat(table.result(now, true).applications())
                .filteredOn(definition -> !definition.application().isClosed())
                .flatExtracting(definition -> definition.application().domains())
                .containsExactly("my-blog.test");
    }

    private List<String> servedAfterStart() {
        table = table(new TraefikConfirmation(state));
        run("a", RULE);
        run("b", "R.b.rule=Host(`b.test`)");
        run("compressed", USER + "M.m.compress=true");
        return table.unreached().stream()
                .map(port -> port.container().name())
                .sorted()
                .toList();
    }

    @Test
    void onlyTheConfirmationPublishesContainersAndARestartDoesNot() throws IOException {
        var confirmation = new TraefikConfirmation(state);
        Files.createFile(state.resolve("lock"));
        assertThat(servedAfterStart()).isEmpty();
        confirmation.confirm();
        assertThat(servedAfterStart()).hasSize(3);
    }

    @Test
    void theStateOfAnEarlierVersionIsNoConfirmation() throws IOException {
        Files.createFile(state.resolve("lock"));
        Files.writeString(state.resolve("claims.tsv"), "a\tRANK\t1\t0\t80\tHTTP\tHOLDER\ta.test\t/\n");
        assertThat(servedAfterStart()).isEmpty();
    }

    @Test
    void aRouterThatHidesAnotherPortOfItsOwnContainerIsRefused() {
        run(
                "web",
                RULE + "R.a.priority=100 R.a.service=a R.b.service=b R.b.rule=Host(`a.test`)&&PathPrefix(`/x`) "
                        + "traefik.http.services.a.loadbalancer.server.port=80 "
                        + "traefik.http.services.b.loadbalancer.server.port=81");
        assertRefused("higher priority");
    }

    @ParameterizedTest
    @CsvSource({"Host(`a.test`)", "Host(`a.test`)&&PathPrefix(`/x`)"})
    void aRouterThatAnotherContainersPriorityHidesIsRefused(String rule) {
        run("hidden", "R.b.rule=" + rule);
        run("image", RULE + "R.a.priority=200", true);
        run("web", RULE + "R.a.priority=100");
        assertThat(table.unconfirmedRoutes()).containsExactly("web: a.test/ (open to everybody)");
        assertThat(table.result(now, true).problems().toString())
                .contains("router a of the container web", "scrimp.paths");
        table.remove("web");
        assertThat(table.unconfirmedRoutes()).singleElement().asString().startsWith("hidden:");
    }

    @ParameterizedTest
    @CsvSource({"100, true", "1, false"})
    void aRouterWithoutAHostGetsTheHostsOnWhichItsPriorityWins(int priority, boolean wins) {
        run("tool", "R.b.rule=PathPrefix(`/tool`) R.b.priority=" + priority);
        run("web", RULE);
        assertThat(table.unconfirmedRoutes().contains("tool: a.test/tool (open to everybody)"))
                .isEqualTo(wins);
    }

    @ParameterizedTest
    @CsvSource({"R.b.priority=1", "R.b.tls=false R.b.entrypoints=web"})
    void aRedirectDoesNotPublishAPrivateRouter(String labels) {
        table = table(new TraefikConfirmation(), "web");
        run(
                "web",
                RULE + "R.a.entrypoints=lan R.a.tls=true M.r.redirectscheme.scheme=https "
                        + "R.b.rule=Host(`a.test`) R.b.middlewares=r " + labels);
        assertThat(table.unconfirmedRoutes()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"R.a.rule=Host(`a.test`)||Host(`b.test`)", "R.c.rule=Host(`b.test`)"})
    void aContainerThatLosesOneHostKeepsItsOthers(String labels) {
        run("web", USER + LAN + labels);
        run("notice", "R.n.rule=Host(`b.test`) R.n.priority=100");
        assertThat(table.unconfirmedRoutes()).containsExactly("notice: b.test/ (open to everybody)", PROTECTED);
    }

    @Test
    void hidingAProtectedRouterNeitherRenamesNorOpensItsSibling() throws IOException {
        var confirmation = new TraefikConfirmation(state);
        confirmation.confirm();
        table = table(confirmation);
        run("web", RULE + LAN + "R.b.rule=Host(`a.test`)&&PathPrefix(`/admin`) R.b.middlewares=m");
        var before = table.result(now, true).applications().get(0);
        run("rival", "R.n.rule=Host(`a.test`)&&PathPrefix(`/adm`) R.n.priority=100");
        assertThat(before.application().paths()).containsExactly("/");
        assertThat(table.result(now, true).applications()).contains(before);
        assertThat(table.result(now, true).problems()).isEmpty();
    }

    @Test
    void aNeighboursInvalidLabelsDoNotCloseASite() {
        run("web", "R.a.rule=PathPrefix(`/`)");
        run("typo", "R.b.rule=Host(`a..test`)&&PathPrefix(`/x`) R.b.middlewares=m@file");
        assertThat(table.unconfirmedRoutes()).containsExactly("web: */ (open to everybody)");
    }

    @Test
    void aSiteIsRefusedWhileItsNeighboursPrefixesCanNeitherBeProtectedNorBlocked() {
        run("web", "R.a.rule=PathPrefix(`/`)");
        var routers = new StringBuilder(LAN);
        for (int i = 0; i < 33; i++) {
            routers.append("R.r%1$d.rule=Host(`h%1$d.test`)&&PathPrefix(`/p%1$d`) R.r%1$d.middlewares=m ".formatted(i));
        }
        run("admin", routers.toString());
        assertThat(table.unconfirmedRoutes()).noneMatch(route -> route.startsWith("web:"));
        assertThat(table.result(now, true).problems().toString()).contains("simplify the rules of admin");
        table.remove("admin");
        assertThat(table.unconfirmedRoutes()).containsExactly("web: */ (open to everybody)");
    }

    @Test
    void theConfirmationNamesTheRequestsThatChangeContainers() {
        run("hook", "R.c.rule=Host(`a.test`)&&Method(`POST`)");
        assertThat(table.confirmationLines()).isEmpty();
        run("web", RULE);
        run("admin", "R.b.rule=Host(`a.test`)&&PathPrefix(`/admin`)");
        assertThat(table.confirmationLines())
                .hasSize(4)
                .anyMatch(line -> line.contains("a.test/admin* to admin") && line.endsWith("reach web"))
                .anyMatch(line -> line.contains("hook is not served"));
    }

    @Test
    void theAdviceToReplaceARuleMentionsItsMiddlewares() {
        run("web", USER + LAN + "R.a.rule=HostRegexp(`.+`)");
        assertThat(table.result(now, true).problems())
                .singleElement()
                .asString()
                .contains("replace them too");
    }
}
