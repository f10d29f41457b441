package io.scrimplb.app.hosting.containers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.hosting.config.DockerConfig;
import io.scrimplb.app.hosting.config.DockerSchema;
import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.hosting.containers.engine.Image;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.ConfigSchema;
import io.scrimplb.app.platform.config.Loading;
import io.scrimplb.app.platform.config.ScrimpConfig;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.routing.problems.ReportedProblems;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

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

    private static ContainerTable table(TraefikConfirmation confirmation) {
        return table(confirmation, Optional.of("{name}.test"));
    }

    private static ContainerTable table(TraefikConfirmation confirmation, Optional<String> defaultDomain) {
        return new ContainerTable(
                new DockerConfig(
                        true,
                        Optional.empty(),
                        Set.of(DockerConfig.Labels.TRAEFIK),
                        false,
                        defaultDomain,
                        Map.of(),
                        false,
                        true,
                        Map.of(),
                        Optional.empty(),
                        Optional.empty(),
                        0),
                confirmation);
    }

    private void run(String name, String labels) {
        run(name, labels, false);
    }

    private void run(String name, String labels, boolean inherited) {
        put(name, labels, inherited, "running");
    }

    private void put(String name, String labels, boolean inherited, String status) {
        String[] full = Stream.of(labels.strip().split(" +", -1))
                .map(label -> label.replaceFirst("^R\\.", "traefik.http.routers.")
                        .replaceFirst("^M\\.", "traefik.http.middlewares."))
                .toArray(String[]::new);
        now = now.plusSeconds(1);
        var json = ScriptedEngine.container(name, "172.17.0.2", 80, full).put("Created", now.toString());
        json.withObject("/State").put("Status", status);
        table.put(Container.of(json, Set.of()), inherited ? Image.of(json, Set.of()) : Image.NONE, now);
    }

    private List<String> confirmationLines() {
        return table.unconfirmedRoutes().lines(ApplicationDefaults.BUILT_IN);
    }

    private List<String> routes() {
        return confirmationLines().stream()
                .filter(line -> !line.startsWith("Note:"))
                .toList();
    }

    private void assertRefused(String words) {
        ContainerTable.Result result = table.result(now, true);
        assertThat(routes()).isEmpty();
        assertThat(result.applications()).isNotEmpty().allMatch(definition -> definition.isClosed());
        assertThat(result.problems()).singleElement().asString().contains(words).doesNotContain("SECRET");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            M.m.basicauth.usersfile=/SECRET                     | {"users": {"NAME": "HASH"}}
            M.m.basicauth.users=                                | missing or empty
            M.m.basicauth.users=SECRET                          | NAME:HASH
            M.m.basicauth.users=anna:{SHA}SECRET                | scrimp hash-password
            M.m.forwardauth.address=SECRET M.m.forwardauth.a=b  | ADDRESS FROM THE LABEL
            M.m.ipwhitelist.sourcerange=                        | addresses and networks
            M.m.ipwhitelist.sourcerange=file:/SECRET            | addresses and networks
            M.m.ipallowlist.sourcerange=::1 M.m.ipallowlist.ipstrategy.depth=1 | ipstrategy.depth
            M.m.ipallowlist.sourcerange=::1 M.m.ipAllowList.sourcerange=::/0   | set twice
            M.m.compress=true M.m.ipallowlist.sourcerange=::1   | exactly one kind
            M.m.headers.allowedhosts=a.test                     | allowedhosts is not supported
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
        assertThat(routes()).containsExactly(PROTECTED);
    }

    @Test
    void eachOfEightyRoutersKeepsItsOwnProtection() {
        StringBuilder labels = new StringBuilder(LAN);
        Set<String> restricted = new TreeSet<>();
        Set<String> open = new TreeSet<>();
        for (int i = 0; i < 80; i++) {
            labels.append("R.r%d.rule=Host(`s%d.test`) ".formatted(i, i));
            if (i % 2 == 0) {
                labels.append("R.r%d.middlewares=m ".formatted(i));
            }
            (i % 2 == 0 ? restricted : open).add("s%d.test/".formatted(i));
        }

        run("web", labels.toString());

        assertThat(routes())
                .containsExactlyInAnyOrder(
                        "web: " + String.join(", ", restricted) + " (only from 10.0.0.0/8)",
                        "web: " + String.join(", ", open) + " (open to everybody)");
    }

    @Test
    void aContainersOwnFiltersDoNotReplaceItsMiddlewares() {
        run("web", USER + LAN + "scrimp.filters.0.allow=0.0.0.0/0");
        assertThat(routes()).singleElement().asString().contains("0.0.0.0/0", "10.0.0.0/8");
    }

    @Test
    void aSharedMiddlewareMustHaveExactlyOneTrustedDefinition() {
        run("web", USER);
        run("image", LAN, true);
        run("disabled", LAN + "traefik.enable=false");
        assertRefused("no container defines");
        run("traefik", LAN + "traefik.enable=true");
        assertThat(routes()).containsExactly(PROTECTED);
        run("rival", "M.m.compress=true");
        assertRefused("defined differently by the containers rival and traefik");
        table.remove("rival", now);
        assertThat(routes()).containsExactly(PROTECTED);
        table.remove("traefik", now);
        assertRefused("no container defines");
    }

    @Test
    void theNewestContainerOfAServiceDefinesItsMiddlewares() {
        run("web", USER);
        run("old", "M.m.compress=true com.docker.compose.service=traefik");
        run("new", LAN + "com.docker.compose.service=traefik");
        assertThat(routes()).containsExactly(PROTECTED);
    }

    @Test
    void onlyTheNamedEntryPointsArePublic() throws Exception {
        configure("entrypoints: Outside");
        run("web", USER + LAN + "R.a.entrypoints=outside,lan R.b.rule=Host(`b.test`) R.b.entrypoints=websecure");
        run("private", "traefik.enable=true scrimp.enable=true R.c.entrypoints=lan");
        assertThat(routes()).containsExactly(PROTECTED);
        assertThat(table.unreached()).isEmpty();
    }

    @Test
    void onlyAContainerThatOptsInGetsTheDefaultDomain() {
        run("My_Blog", "scrimp.enable=true");
        run("wiki", "traefik.enable=true");
        run("image", "scrimp.enable=true", true);
        run("port", "scrimp.port=80");
        run("router", "R.a.tls=true");
        assertThat(routes()).containsExactly("wiki: wiki.test/ (open to everybody)");
        assertThat(table.result(now, true).applications())
                .filteredOn(definition -> !definition.isClosed())
                .flatExtracting(definition -> definition.domains())
                .containsExactly("my-blog.test");
    }

    @Test
    void containersWithoutARuleAreOneProblemThatNamesTheirDefaultDomains() {
        table = table(new TraefikConfirmation(), Optional.empty());
        run("My_Blog", "traefik.enable=true R.blog.tls=true");
        run("wiki", "traefik.enable=true R.wiki.tls=true");
        run("shop", "traefik.enable=true");
        assertThat(table.result(now, true).problems())
                .singleElement()
                .asString()
                .contains(
                        "{\"default-domain\": \"{name}.example.com\"}",
                        "my-blog.example.com, shop.example.com, wiki.example.com");

        table = table(new TraefikConfirmation());
        run("wiki", "R.wiki.tls=true");
        assertThat(table.result(now, true).problems())
                .singleElement()
                .asString()
                .contains("traefik.enable=true", "wiki.test");
    }

    @Test
    void theTemplateForARedirectDoesNotMatchTheTargetBelowItsPath() {
        run("web", USER + "M.m.redirectregex.regex=^https://a.test/$ M.m.redirectregex.replacement=/admin/");
        assertRefused("{\"exact-paths\": \"PATH\"}, \"respond\"");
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
        confirmation.confirm(ScriptedEngine.reading());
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
        assertThat(routes()).containsExactly("web: a.test/ (open to everybody)");
        assertThat(table.result(now, true).problems().toString()).contains("router a of web", "higher priority");
        table.remove("web", now);
        assertThat(routes()).singleElement().asString().startsWith("hidden:");
    }

    @ParameterizedTest
    @CsvSource({"R.b.priority=1", "R.b.tls=false R.b.entrypoints=web"})
    void aRedirectDoesNotPublishAPrivateRouter(String labels) throws Exception {
        configure("entrypoints: [web]");
        run(
                "web",
                RULE + "R.a.entrypoints=lan R.a.tls=true M.r.redirectscheme.scheme=https "
                        + "R.b.rule=Host(`a.test`) R.b.middlewares=r " + labels);
        assertThat(routes()).isEmpty();
    }

    @Test
    void aNeighboursInvalidLabelsDoNotCloseASite() {
        run("web", "R.a.rule=PathPrefix(`/`)");
        run("typo", "R.b.rule=Host(`a..test`)&&PathPrefix(`/x`) R.b.middlewares=m@file");
        assertThat(routes()).containsExactly("web: */ (open to everybody)");
    }

    @Test
    void theConfirmationNamesTheRequestsThatChangeContainers() {
        run("hook", "R.c.rule=Host(`a.test`)&&Method(`POST`)");
        assertThat(confirmationLines()).isEmpty();
        run("web", RULE);
        run("admin", "R.b.rule=Host(`a.test`)&&PathPrefix(`/admin`)");
        assertThat(confirmationLines())
                .hasSize(4)
                .anyMatch(line -> line.contains("whole segments"))
                .anyMatch(line -> line.contains("hook is not served"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            R.b.rule=PathPrefix(`/x`) R.b.priority=100                  | add Host() to the rule of b
            R.b.rule=Host(`a.test`)&&PathPrefix(`/x`) R.b.middlewares=m | write PathPrefix(`/x/`)
            R.b.rule=Host(`a.test`,`b.test`) R.b.priority=1             | higher priority
            """)
    void aRouterThatTraefikWouldServeDifferentlyIsRefusedAndTheSiteIsNot(String labels, String words) {
        run("tool", LAN + labels);
        run("web", RULE);
        assertThat(routes()).containsExactly("web: a.test/ (open to everybody)");
        assertThat(table.result(now, true).problems().toString()).contains("router a of web", words);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            R.b.rule=Host(`a.test`)&&PathPrefix(`/x`)                    | R.a.priority=1
            R.b.rule=Host(`a.test`)&&PathPrefix(`/x`) R.b.priority=100   | R.a.middlewares=m
            R.b.rule=Host(`a.test`)&&PathPrefix(`/x`) R.b.middlewares=m  | R.a.middlewares=m
            R.b.rule=Host(`a.test`)&&PathPrefix(`/x/`) R.b.middlewares=m | R.a.priority=1
            R.b.rule=Host(`b.test`)&&PathPrefix(`/x`) R.b.middlewares=m  | R.a.priority=1
            R.b.rule=PathPrefix(`/`) R.b.priority=1                      | R.a.middlewares=m
            """)
    void containersShareAHostIfTraefikWouldRouteThemTheSameWay(String tool, String web) {
        run("tool", LAN + tool);
        run("web", RULE + web);
        assertThat(routes()).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "scrimp.domains=a.test",
                "scrimp.domain=a.test",
                "scrimp.domains.0=a.test",
                "scrimp.domains=a.test traefik.enable=false",
                "scrimp.domains=a.test scrimp.filters.0.deny=::1",
                "scrimp.enable=true traefik.enable=false",
                "scrimp.paths=/x",
                "scrimp.filters.9000.allow=0.0.0.0/0",
                "scrimp.filters[9000].when.paths=/x",
                "scrimp.port=81 R.a.service=a R.b.service=b R.b.rule=Host(`b.test`) traefik.http.services.a.loadbalancer.server.port=81 traefik.http.services.b.loadbalancer.server.port=80"
            })
    void aLabelThatWouldDropAMiddlewaresProtectionIsRefused(String labels) {
        run("web", USER + LAN + labels);
        assertRefused("traefik.http.routers.a.middlewares may restrict access");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "R.a.middlewares=login@file",
                "R.a.Middlewares[0]=m M.m.forwardauth.address=SECRET",
                "R.a.entrypoints=lan",
                "R.a.middleware=auth",
                "R.a.entrypoint=lan",
                "R.a.tls.option=mtls",
                "R.a.parentRefs=guard",
                "traefik.http.services.s.loadbalancer.serverAuth=on",
                "traefik.http.services.s.loadbalancer.server.auth=on",
                "traefik.domain=internal",
                "R.a.rule=Host(`old.test`)&&ClientIP(`::1`)",
                "R.a.rule=Host(`x.test`)||(Host(`a.test`)&&Path(`/a`))",
                "R.a.rule=(Host(`x.test`)||Host(`a.test`)||Host(`y.test`))&&Path(`/a`)",
                "R.a.rule=Header(`K`,`)||Host(\"a.test\")||(`)",
                "R.a.rule=Host(`a.test`)||Host(`x.test`)&&Path(`/a`) scrimp.domains=a.test,x.test",
                "R.a.rule=Host(`a.test`) R.b.rule=Host(`a.test`)&&ClientIP(`::1`)",
                "R.middlewares=auth",
                "traefik.middlewares=auth",
                "traefik.internal=true",
                "traefik.http.router.a.middlewares=auth",
                "traefik.https.routers.a.middlewares=auth",
                "traefik.http.services.a.middlewares=auth",
                "traefik.tcp.routers.a.middleware=lan",
                "traefik.frontend.entryPoints=lan",
                "traefik.frontend.rule=Host:a.test;Method:GET",
                "R.a.rule=Host(`a.test`)&&Path(`/hook`)",
                "R.a.rule=HostRegexp(`a.test`)&&PathPrefix(`/hook`)",
                "R.a.rule=Host(`a.test`)&&ClentIP(`10.0.0.0/8`)",
                "R.a.tls.options=mtls@file",
                "R.a.rule=Host(`a.test`)&&ClientIP(`10.0.0.0/8`)",
                "R.a.rule=Host(`a.test`)&&!PathPrefix(`/admin`)",
                "traefik.tcp.routers.a.middlewares=lan",
                "traefik.frontend.auth.basic=SECRET",
                "com.github.nginx-proxy.nginx-proxy.ssl_verify_client=on"
            })
    void anotherProxysRestrictionCountsEvenIfItsLabelsAreNotRead(String labels) {
        table = new ContainerTable(ScriptedEngine.reading(), new TraefikConfirmation());
        run("web", "scrimp.domains=a.test " + labels);
        assertRefused("may restrict access");
    }

    @Test
    void ownDomainsMayStandBesideLabelsThatRestrictNothing() {
        run("web", USER + "M.m.compress=true R.a.entrypoints=websecure scrimp.domains=b.test");
        assertThat(table.result(now, true).problems()).isEmpty();
        assertThat(table.unreached()).hasSize(1);
    }

    @Test
    void aProtectedRouterCannotBecomeARawPort() {
        run(
                "web",
                USER
                        + "M.m.basicauth.users=anna:$apr1$rfxpN3Vi$cbVxIMrEBfobWLmHO9hAP. scrimp.protocol=tcp scrimp.listen-port=8500");
        assertRefused("tcp");
    }

    private void configure(String keys) throws Exception {
        load("docker: {labels: traefik, " + keys + "}");
    }

    private void load(String text) throws Exception {
        table = new ContainerTable(parse(text), new TraefikConfirmation());
    }

    private DockerConfig parse(String text) throws Exception {
        var loading = new Loading.Factory(new ConfigSchema(List.of(new DockerSchema())));
        ScrimpConfig config = loading.text(state, "scrimp.yaml", text).load().config();
        return DockerConfig.of(config).orElseThrow();
    }

    private String advice() {
        return table.result(now, true).problems().get(0).argument("advice");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            m        | M.m.forwardauth.address=x
            M@docker | M.m.compress=true R.a.middlewares=m
            m@file   | R.a.middlewares=M@file,errors@file
            sso@file | M.m.chain.middlewares=errors@file,shared
            """)
    void aMappingAppliesOnlyToTheRoutersThatUseItsMiddleware(String name, String labels) throws Exception {
        configure("middlewares: {errors@file: [], " + name + ": [{auth: {login: sso}}]}");
        run("web", USER + "R.api.rule=Host(`a.test`)&&PathPrefix(`/api`) " + labels);
        run("traefik", "M.shared.chain.middlewares=inner M.inner.chain.middlewares=sso@file");

        assertThat(routes())
                .containsExactly("web: a.test/ (only after a login)", "web: a.test/api (open to everybody)");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            R.a.middlewares=open@file                     | open@file has no translation
            M.m.chain.middlewares=open,other              | other has no translation
            M.m.chain.middlewares=m,m                     | circular chain
            M.m.chain.middlewares=                        | empty name
            R.a.middlewares=sso scrimp.domains=a.test     | may restrict access
            R.a.middlewares=block scrimp.domains=a.test   | may restrict access
            R.a.middlewares=sso R.b.rule=Host(`a.test`)   | match the same requests
            """)
    void aMappingOpensNothingElse(String labels, String words) throws Exception {
        configure("middlewares: {open: [], sso: [{auth: {login: sso}}], block: [{when: {paths: /x}, respond: 403}]}");
        run("web", USER + labels);

        assertRefused(words);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "m: null",
                "m: [{auth: null}]",
                "m: [{deny: 'file:/list'}]",
                "m: [{allow: private}], M@docker: []"
            })
    void aDoubtfulMappingIsAConfigurationError(String entries) {
        assertThatThrownBy(() -> configure("middlewares: {" + entries + "}"))
                .hasMessageContaining("docker.middlewares.");
    }

    @Test
    void anIgnoredRedirectDoesNotBecomeAnOpenRoute() throws Exception {
        configure("middlewares: {https@file: []}");
        run("web", USER + LAN + "R.a.tls=true R.b.rule=Host(`b.test`) R.b.entrypoints=web R.b.middlewares=https@file");

        assertThat(routes()).containsExactly(PROTECTED);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            M.m.errors.status=500                             | "m": []
            M.m.buffering.maxRequestBodyBytes=0               | "m": []
            M.m.buffering.maxRequestBodyBytes=2000            | "body-bytes": 2000
            M.m.ratelimit.average=5 M.m.ratelimit.period=1m   | "requests": 5, "per": "1m"
            M.m.compress.minResponseBodyBytes=1               | "compress": true
            M.m.forwardauth.address=http://auth:4181          | /_oauth
            """)
    void theAdviceCanBePasted(String labels, String words) throws Exception {
        run("web", USER + labels);
        assertThat(advice()).contains(words);

        load(advice().replaceFirst(" On each .*", "").replaceFirst("\\{", "{labels: traefik, "));
        run("web", USER + labels);

        assertThat(routes()).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            http://server:80/api/verify?rd=https://auth.test/ | "application":"sso-server","headers"
            http://portal/outpost.goauthentik.io/auth/traefik | "application":"sso-server","headers"
            https://auth.test/verify                          | "application":"sso-server","headers"
            http://server:81/verify                           | verify","headers"
            https://a.test/verify                             | verify","headers"
            http://server/verify?key=SECRET                   | LABEL","headers"
            http://anna:SECRET@server/verify                  | LABEL","headers"
            """)
    void theAdviceNamesOnlyTheApplicationAtTheAddressOfTheLogin(String address, String words) {
        run("web", USER);
        run("wiki", "R.w.rule=Host(`wiki.example.com`) R.w.middlewares=m");
        run(
                "portal",
                "R.p.rule=Host(`auth.test`) R.p.middlewares=other@file com.docker.compose.project=sso "
                        + "com.docker.compose.service=server M.m.forwardauth.address=" + address);

        assertThat(advice()).contains(words, "[\"*.example.com\",\"a.test\"]").doesNotContain("SECRET");
    }

    @ParameterizedTest
    @CsvSource({
        "/v1, /v2, ''",
        "/v1, /authelia, portal",
        "/, /authelia, portal",
        "/, /v2, api",
        "/, /auth, ''",
        "/authelia/api/other, /v2, ''",
        "/authelia, /authelia, ''"
    })
    void theAdviceNamesAnApplicationOnlyIfItGetsThePathOfTheLogin(String api, String portal, String named) {
        run("web", USER + "M.m.forwardauth.address=https://host.test/v1/../authelia/api/verify");
        run("api", "scrimp.domains=host.test scrimp.paths=" + api);
        run("portal", "scrimp.domains=host.test scrimp.paths=" + portal);

        assertThat(problems().toString())
                .contains(named.isEmpty() ? "verify\",\"headers\"" : "\"application\":\"" + named + "\"");
    }

    @Test
    void theAdviceDoesNotNameTheSiteAboveALoginServiceThatIsRefused() {
        run("web", USER + "M.m.forwardauth.address=https://host.test/authelia/api/verify");
        run("site", "R.s.rule=Host(`host.test`)");
        run("portal", "R.p.rule=Host(`host.test`)&&PathPrefix(`/authelia`) R.p.middlewares=m");

        assertThat(problems().toString()).contains("verify\",\"headers\"");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "traefik.http.services.s.loadbalancer.server.url=http://authentik:9000",
                "traefik.http.services.s.loadBalancer.server.URL=http://authentik:9000 R.a.service=s",
                "traefik.http.services.s.weighted.services[0].name=authentik",
                "traefik.http.services.s.failover.service=authentik",
                "R.a.service=authentik",
                "R.a.service=authentik@docker traefik.http.services.s.loadbalancer.server.port=80",
                "R.a.service=s@file traefik.http.services.s.loadbalancer.server.port=80",
                "R.a.service=web traefik.http.services.s.loadbalancer.server.port=80"
            })
    void aContainerWhoseRequestsGoToAnotherServerIsNotServedDirectly(String labels) {
        for (String own : List.of("", " scrimp.port=80", " scrimp.domains=a.test", " scrimp.paths=/")) {
            run("web", RULE + labels + own);

            assertThat(table.result(now, true).applications()).allMatch(definition -> definition.isClosed());
            assertThat(problems())
                    .isNotEmpty()
                    .allSatisfy(problem -> assertThat(problem.hint() + problem.message())
                            .containsIgnoringCase("give the domain to the server that it names")
                            .doesNotContain("scrimp.port"));
        }

        run("web", RULE + labels + " scrimp.enable=false");
        run("authentik", "scrimp.domains=a.test");
        assertThat(problems()).isEmpty();
        assertThat(table.result(now, true).applications()).singleElement().matches(served -> !served.isClosed());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "R.b.rule=Host(`a.test`)&&PathPrefix(`/admin`) R.b.service=noop@internal",
                "traefik.tcp.routers.a.service=s traefik.http.services.s.loadbalancer.server.port=80",
                "traefik.frontend.redirect.replacement=https://login.test"
            })
    void ownDomainsDoNotReplaceALabelThatKeepsRequestsFromTheContainer(String labels) {
        run("web", labels + " scrimp.domains=a.test scrimp.paths=/");
        assertRefused("may restrict access");
    }

    private static final String REDIRECTING = " R.b.rule=Host(`a.test`) R.b.entrypoints=web R.b.middlewares=https"
            + " traefik.http.middlewares.https.redirectscheme.scheme=https scrimp.domains=a.test R.b.service=";

    @ParameterizedTest
    @ValueSource(strings = {"noop@internal", "other@docker"})
    void theServiceOfARouterThatRedirectsToItsTwinGetsNoRequests(String service) {
        run("web", RULE + "R.a.entrypoints=websecure" + REDIRECTING + service);
        assertThat(table.result(now, true).applications()).singleElement().matches(served -> !served.isClosed());
    }

    @ParameterizedTest
    @ValueSource(strings = {"R.a.rule=Host(`b.test`)", "R.a.rule=Host(`a.test`) R.b.tls=true"})
    void aRedirectDoesNotExcuseAServiceThatMayGetTheRequests(String labels) {
        run("web", labels + REDIRECTING + "login@docker");
        assertRefused("may restrict access");
    }

    @Test
    void aRouterMayNameTheServiceThatTraefikCreatesForItsContainer() {
        run("web", RULE + "R.a.service=web");
        assertThat(routes()).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"true, false, true", "false, false, false", "true, true, false"})
    void aWildcardOnTraefiksOwnContainerCoversTheOthers(boolean enabled, boolean inherited, boolean used)
            throws Exception {
        configure("traefik-wildcards: " + enabled);
        run("web", "R.a.rule=Host(`a.example.com`)");
        run("traefik", "scrimp.enable=false R.t.tls.domains[0].sans=example.com,*.example.com", inherited);

        assertThat(confirmationLines().toString().contains("below *.example.com"))
                .isEqualTo(used);
    }

    private static final String ENTRY_POINTS = "entrypoints: {web: [], websecure: [], Home: [{allow: 10.0.0.0/8}],"
            + " homesec: [{allow: 10.0.0.0/8}], vpn: [{allow: 100.64.0.0/10}]}";
    private static final String CONSTRAINT =
            "constraint: {label: traefik.external=true, filters: [{allow: 10.0.0.0/8}]}";

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            R.a.entrypoints=homesec                                                          | only from 10.0.0.0/8
            R.a.entrypoints=home,HomeSec,unknown                                             | only from 10.0.0.0/8
            R.a.entrypoints=homesec,websecure                                                | open to everybody
            R.a.entrypoints=web,vpn,homesec                                                  | open to everybody
            R.a.tls=true                                                                     | open to everybody
            R.a.entrypoints=homesec R.a.tls=true R.b.rule=Host(`a.test`) R.b.entrypoints=web | only from 10.0.0.0/8
            R.a.entrypoints=homesec R.b.rule=Host(`a.test`) R.b.entrypoints=websecure        | open to everybody
            R.a.entrypoints=homesec R.b.rule=Host(`a.test`,`b.test`) R.b.middlewares=r       | only from 10.0.0.0/8
            R.a.entrypoints=homesec R.b.rule=Host(`b.test`) R.b.middlewares=r R.b.entrypoints=home | only from 10.0.0.0/8
            """)
    void aRouterGetsTheFiltersOfItsMostOpenEntryPoint(String labels, String exposure) throws Exception {
        configure(ENTRY_POINTS);
        run("web", RULE + "M.r.redirectscheme.scheme=https " + labels);
        assertThat(routes()).containsExactly("web: a.test/ (" + exposure + ")");
    }

    @ParameterizedTest
    @ValueSource(strings = {"R.a.tls=true", "R.a.entrypoints=web,websecure"})
    void portEightyDoesNotOpenAPrivateHttpsPort(String labels) throws Exception {
        configure("entrypoints: {web: [], websecure: [{allow: 10.0.0.0/8}]}");
        run("web", RULE + labels);
        assertThat(routes()).containsExactly(PROTECTED);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            R.a.entrypoints=homesec,vpn                                         | different filters
            R.a.entrypoints=homesec scrimp.domains=a.test                       | may restrict access
            R.a.entrypoints=homesec R.b.rule=Host(`a.test`) R.b.entrypoints=web | match the same requests
            R.a.entrypoints=homsec R.b.rule=Host(`a.test`) R.b.entrypoints=web  | "homsec":"CHOICE"
            """)
    void aDoubtfulEntryPointPublishesNothing(String labels, String words) throws Exception {
        configure(ENTRY_POINTS);
        run("web", RULE + labels);
        assertThat(routes()).isEmpty();
        assertThat(table.result(now, true).problems())
                .singleElement()
                .asString()
                .contains(words);
    }

    @ParameterizedTest
    @CsvSource({
        "traefik.external=true, open to everybody",
        "traefik.external=false, only from 10.0.0.0/8",
        "traefik.external=ture, only from 10.0.0.0/8",
        "traefik.External=true, only from 10.0.0.0/8",
        "external=true, only from 10.0.0.0/8"
    })
    void onlyTheExactLabelOfTheConstraintMakesAContainerPublic(String label, String exposure) throws Exception {
        configure(CONSTRAINT);
        run("web", RULE + label);
        assertThat(routes()).containsExactly("web: a.test/ (" + exposure + ")");
    }

    @ParameterizedTest
    @ValueSource(strings = {"scrimp.filters=[{\"allow\":\"10.1.0.0/16\"}]", "scrimp.filters.0.allow=10.1.0.0/16"})
    void theConstraintAddsToAContainersOwnFiltersInEitherForm(String label) throws Exception {
        configure(CONSTRAINT);
        run("web", RULE + label);
        assertThat(routes()).singleElement().asString().contains("10.1.0.0/16", "10.0.0.0/8");
    }

    @Test
    void anImageCannotMarkItselfAsPublic() throws Exception {
        configure(CONSTRAINT);
        var image = ScriptedEngine.container("web", "172.17.0.2", 80, "traefik.external=true");
        var own = ScriptedEngine.container(
                "web", "172.17.0.2", 80, "traefik.external=true", "traefik.http.routers.a.rule=Host(`a.test`)");
        table.put(Container.of(own, Set.of()), Image.of(image, Set.of()), now);
        assertThat(routes()).containsExactly(PROTECTED);
    }

    @Test
    void protectedPathsDoNotLimitAConstraintOrAMiddleware() throws Exception {
        String partly = "scrimp.allow=10.0.0.1 scrimp.protected-paths=/admin ";
        configure(CONSTRAINT);

        run("web", RULE + partly);
        assertThat(routes()).singleElement().asString().contains("only from 10.0.0.0/8");
        run("web", USER + LAN + partly + "traefik.external=true");
        assertThat(routes()).singleElement().asString().contains("only from 10.0.0.0/8");
        run("web", RULE + "scrimp.protected-paths=/admin");
        assertRefused("protects nothing by itself");
    }

    @Test
    void aProtectedPathNeedsToBelongToOnlyOneRouter() {
        run("web", RULE + "R.b.rule=Host(`b.test`)&&PathPrefix(`/api`) scrimp.allow=::1 scrimp.protected-paths=/admin");

        assertThat(routes()).hasSize(2);
    }

    @Test
    void otherUnknownLabelsAreStillRefused() throws Exception {
        configure(CONSTRAINT);
        run("web", RULE + "traefik.external=true traefik.internal=true");
        assertRefused("{\"constraint\": {\"label\": \"NAME=VALUE\"");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "constraint: null",
                "constraint: {label: a=b}",
                "constraint: {label: a=b, filters: []}",
                "constraint: {label: a=b, filters: [{compress: true}]}",
                "constraint: {label: a=b, filters: [{alow: private}]}",
                "constraint: {label: a, filters: [{allow: private}]}",
                "constraint: {filters: [{allow: private}]}",
                "entrypoints: null",
                "entrypoints: {lan: null}",
                "entrypoints: {lan: [{allow: null}]}",
                "entrypoints: {lan: [{allow: private}], LAN: []}"
            })
    void anIncompleteSettingForPrivateContainersIsAConfigurationError(String setting) {
        assertThatThrownBy(() -> configure(setting)).hasMessageContaining("docker." + setting.split(":", -1)[0]);
    }

    @Test
    void aConfirmationEndsWithItsConstraint() throws Exception {
        DockerConfig constrained = parse("docker: {labels: traefik, " + CONSTRAINT + "}");
        new TraefikConfirmation(state).confirm(constrained);
        assertThat(new TraefikConfirmation(state).isGiven(constrained)).isTrue();
        assertThat(servedAfterStart()).isEmpty();
    }

    @Test
    void aTransportIsAcceptedWithTheLabelFromItsHint() {
        String labels = RULE + "traefik.http.services.s.loadbalancer.server.scheme=https"
                + " traefik.http.services.s.loadbalancer.serversTransport=insecure@file ";
        run("web", labels);
        assertRefused("add the label scrimp.backend-tls.insecure=true");
        run("web", labels + "scrimp.backend-tls.insecure=true");
        assertThat(routes()).hasSize(1);
    }

    @Test
    void theOptionsOfTheOldRedirectToHttpsAreIgnored() {
        run("web", USER + "M.m.headers.SSLHost=a.test M.m.headers.SSLForceHost=true M.m.headers.SSLRedirect=true");
        assertThat(routes()).hasSize(1);
    }

    private List<Problem> problems() {
        return table.result(now, true).problems();
    }

    /** Restarts with the configuration from a hint. */
    private void paste(String advice) throws Exception {
        load(advice.replaceFirst("\\{", "{labels: traefik, "));
    }

    private static String found(String regex, String text) {
        assertThat(text).containsPattern(regex);
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
    }

    private static String filledIn(String hint) {
        return hint.replace("ADDRESS/BITS", "10.0.0.0/8").replace("LOGIN NAME", "sso");
    }

    /** Returns the filters that a hint lists before the given words. */
    private static String choice(Problem problem, String words) {
        return filledIn(found("(\\[[^;]*]) " + words, problem.hint()));
    }

    @ParameterizedTest
    @CsvSource({
        "https-redirect, if it restricts nothing, open to everybody",
        "no-auth, if it restricts nothing, open to everybody",
        "secHeaders, for a login, only after a login",
        "authelia, for an allow list, only from 10.0.0.0/8"
    })
    void onlyTheUserSaysWhatAMiddlewareFromAFileDoes(String name, String words, String exposure) throws Exception {
        String labels = RULE + "R.a.middlewares=" + name + "@file";
        run("web", labels);
        assertRefused("cannot read");
        assertRefused("excludes Tailscale");
        assertThatThrownBy(() -> paste(advice())).hasMessageContaining("docker.middlewares");

        paste(advice().replace("\"CHOICE\"", choice(problems().get(0), words)));
        run("web", labels);

        assertThat(routes()).containsExactly("web: a.test/ (" + exposure + ")");
    }

    @ParameterizedTest
    @ValueSource(strings = {"R.a.middleware", "R.a.midlewares", "R.a.middlewares[0]"})
    void theHintForAMisspeltKeyKeepsItsRestriction(String label) {
        run("web", RULE + LAN + label + "=m");
        assertRefused("may restrict access");
        assertThat(problems().toString()).doesNotContain("scrimp.domains");

        run(
                "web",
                RULE + LAN + "R.a." + found("did you mean \"(.*?)\"", problems().toString()) + "=m");

        assertThat(routes()).containsExactly(PROTECTED);
    }

    @ParameterizedTest
    @ValueSource(strings = {"traefik.auth=true", "traefik.office=yes", "traefik.public=no", "traefik.non-public=true"})
    void aLabelIsNotProposedAsTheMarkOfPublicContainersUnlessItSaysSo(String label) {
        run("web", RULE + label);
        assertRefused("\"NAME=VALUE\"");
        assertRefused("excludes Tailscale");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "R.a.rule=HostRegexp(`(a|b).test`) R.a.tls.certresolver=le R.a.priority=1 R.a.service=web",
                "R.a.service=S@docker traefik.http.services.s.loadbalancer.server.port=80",
                "R.a.service=web-shop com.docker.compose.project=shop com.docker.compose.service=web",
                "traefik.tcp.routers.a.service=s traefik.tcp.services.s.loadbalancer.server.port=22",
                "R.a.rule=HostRegexp(`a.test`)&&PathPrefix(`/x`) scrimp.paths=/x",
                "R.a.rule=Host(`a.test`)||(Host(`x.test`)&&Path(`/a`))",
                "R.a.rule=Host(`x.test`)&&!Path(`/a`)||Host(`A.test`)",
                "R.a.rule=Host(`a.test`) R.b.rule=Host(`x.test`)&&Path(`/a`)",
                "traefik.weight=10 traefik.web.weight=1 traefik.domain=example.com",
                "traefik.frontend.errors.e.status=500 traefik.frontend.passTLSCert=false",
                "traefik.http.services.s.loadbalancer.serversTransport=t@file",
                "traefik.enable=true traefik.docker.network=web traefik.external=true",
                "traefik.port=80 traefik.frontend.rule=Host:a.test traefik.frontend.entryPoints=http,https",
                "traefik.tcp.routers.a.rule=HostSNI(`*`) traefik.tcp.routers.a.entrypoints=ssh traefik.tcp.routers.a.tls.passthrough=true",
                "traefik.http.services.s.loadbalancer.responseForwarding.flushInterval=1ms"
            })
    void ownDomainsReplaceUnsupportedLabelsThatRestrictNothing(String labels) {
        run("web", labels + " scrimp.domains=a.test");
        assertThat(problems()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                RULE,
                "traefik.enable=true",
                RULE + "scrimp.domains=a.test",
                RULE + "R.a.entrypoints=https scrimp.domains=a.test",
                "traefik.frontend.entryPoints=http scrimp.domains=a.test"
            })
    void theHintForAnEntryPointClosesNoOtherSite(String labels) throws Exception {
        run("home", "R.h.rule=Host(`home.test`) R.h.entrypoints=lan");
        run("web", labels);
        assertThat(advice().replace("\"lan\":\"CHOICE\"", "")).contains("CHOICE");
        paste(advice().replace("\"lan\":\"CHOICE\"", "\"lan\":[{\"allow\":\"10.0.0.0/8\"}]")
                .replace("\"CHOICE\"", "[]"));

        run("web", labels);

        assertThat(routes().toString()).doesNotContain("only from");
        assertThat(problems().toString()).doesNotContain("may restrict access");
    }

    @Test
    void theHintForALeftoverPrivateRouterNamesItsLabels() throws Exception {
        configure("entrypoints: {lan: [{allow: 10.0.0.0/8}]}");
        run("web", "R.A.rule=Host(`a.test`) R.A.tls=true scrimp.domains=a.test");
        assertRefused("remove traefik.http.routers.A.rule, traefik.http.routers.A.tls.");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "R.a.rule=Host(`a.test`)&&Header(`K`,`SECRET`)",
                "R.a.rule=HeadersRegexp(\"K\",\"(a)SECRET\")",
                "R.a.rule=Query(`k=SECRET`)",
                "traefik.frontend.rule=Headers:K,SECRET"
            })
    void aSecretInARuleIsNotQuoted(String label) {
        run("web", label);
        assertThat(problems().toString()).contains("is not supported").doesNotContain("SECRET");
    }

    private void runOnEntryPoints() {
        run("both", "R.a.rule=Host(`both.test`) R.a.entrypoints=websecure,lan");
        run("every", "R.a.rule=Host(`every.test`)");
        run("home", "R.a.rule=Host(`home.test`) R.a.entrypoints=lan");
        run("outside", "R.a.rule=Host(`outside.test`) R.a.entrypoints=websecure");
    }

    @Test
    void theHintsForEntryPointsKeepTheLoginOfOneAndTheAllowListOfTheOther() throws Exception {
        runOnEntryPoints();
        Problem unknown = problems().get(0);
        assertThat(unknown.details()).contains("both, home", "middlewares").doesNotContain("private");
        assertThatThrownBy(() -> paste(advice())).hasMessageContaining("docker.entrypoints");
        String chosen = advice().replace("\"lan\":\"CHOICE\"", "\"lan\":" + choice(unknown, "for an allow list"))
                .replace("\"CHOICE\"", choice(unknown, "for a login"));
        paste(chosen);
        runOnEntryPoints();

        assertThat(problems().get(0).details()).contains("both, every").doesNotContain("private");
        String merged = chosen.replaceFirst("}}$", ",") + advice().split("\\{", 3)[2];
        assertThatThrownBy(() -> paste(merged)).hasMessageContaining("ADDRESS/BITS");
        paste(filledIn(merged));
        runOnEntryPoints();

        assertThat(routes())
                .containsExactly(
                        "both: both.test/ (only after a login, except from 10.0.0.0/8)",
                        "every: every.test/ (only after a login, except from 10.0.0.0/8)",
                        "home: home.test/ (only from 10.0.0.0/8)",
                        "outside: outside.test/ (only after a login)");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {auth: {login: sso, groups: admins}}                             | admins
            {auth: {users: {anna: $apr1$rfxpN3Vi$SECRETrEBfobWLmHO9hAP.}}}   | "HASH"
            {auth: {login: sso}, deny: 192.0.2.1}                            | "FILTERS"
            {auth: {login: sso}, unless: {headers: {Key: SECRET}}}           | "FILTERS"
            """)
    void theHintForTwoEntryPointsDropsNoRestrictionAndShowsNoSecret(String filter, String words) throws Exception {
        configure("entrypoints: {lan: [{allow: private}], websecure: [" + filter + "]}");
        run("web", RULE);
        assertRefused(words);
        assertThat(problems().toString()).doesNotContain("private");
    }

    @Test
    void theEntryPointsOfACombinationMayBeInAnyOrder() throws Exception {
        configure("entrypoints: {lan: [{allow: 10.0.0.1}], vpn: [{allow: 10.0.0.2}], VPN+lan: [{allow: 10.0.0.0/8}]}");
        run("web", RULE + "R.a.entrypoints=lan,vpn");
        assertThat(routes()).containsExactly(PROTECTED);
    }

    @ParameterizedTest
    @ValueSource(ints = {16, 160})
    void fourMissingSettingsAreFourProblemsThatABackendCanReportInFull(int containers) {
        put("traefik", "R.t.rule=Host(`t.test`) R.t.service=api@internal", false, "exited");
        for (int i = 1; i <= containers; i++) {
            run(
                    "media-service-" + i,
                    ("R.r#.rule=Host(`r#.test`) R.r#.entrypoints=lan traefik.external=true"
                                    + " R.r#.middlewares=https-redirect@file,no-auth@file")
                            .replace("#", "" + i));
        }

        assertThat(problems()).hasSize(4).allSatisfy(problem -> {
            assertThat(problem.message()).contains("containers media-service-1, ", "media-service-16");
            assertThat(problem.message().contains(" more ")).isEqualTo(containers > 16);
            assertThat(ReportedProblems.toEntry(problem).arguments()).isEqualTo(problem.arguments());
        });
    }

    @ParameterizedTest
    @CsvSource({"tls=true, scrimp confirm", "tls.options=modern@file, routers.*.tls.options"})
    void routersWithDifferentNamesShareAProblem(String key, String words) {
        run("blog", RULE + "R.a." + key);
        run("wiki", "R.b.rule=Host(`b.test`) R.b." + key);
        assertThat(problems()).singleElement().asString().contains("containers blog, wiki", words);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"R.t.service=api@internal R.t.middlewares=x@file", "org.opencontainers.image.title=Traefik"})
    void aStoppedTraefikIsNoProblemAndStillDefinesItsMiddlewares(String labels) {
        run("web", USER);
        put("proxy", LAN + "R.t.rule=Host(`t.test`) " + labels, false, "exited");
        assertThat(confirmationLines()).containsExactly(PROTECTED);
        assertThat(problems().toString()).doesNotContain("proxy");

        run("proxy", LAN + "R.t.rule=Host(`t.test`) " + labels);
        assertThat(problems().toString()).contains("proxy");
    }

    @Test
    void theHintForATcpRouterLeavesTheWebsitesAlone() {
        run("web", RULE + "traefik.tcp.routers.s.rule=HostSNI(`*`) traefik.tcp.services.s.loadbalancer.server.port=22");
        assertRefused("--container web --allow ADDRESS/BITS");
        assertThat(problems().toString()).doesNotContain("scrimp.protocol");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "R.a.rule=Host(`a.test`)&&Method(`GET`)",
                "R.a.tls.options=mutual@file",
                "traefik.http.services.s.loadbalancer.passHostHeader=false"
            })
    void aHintDoesNotChangeAFilterThatTheContainerHas(String label) {
        run("web", RULE + "scrimp.filters.0.allow=10.0.0.0/8 " + label);
        assertThat(problems()).singleElement().asString().contains("scrimp.filters.1");
    }

    @Test
    void theHintForAHeaderAdmitsNobodyUntilItsValueIsFilledIn() {
        run("web", "R.a.rule=Host(`a.test`)&&Header(`Key`,`k`)");
        run("web", RULE + found("label (scrimp\\S*})", problems().toString()));
        assertRefused("unless");
    }

    @Test
    void theHintForAHeaderDoesNotLeaveTheSiteToItsPlainHttpRouter() {
        run("web", "R.a.rule=Host(`a.test`)&&Header(`Key`,`k`) R.a.tls=true R.b.rule=Host(`a.test`)");
        assertRefused("\"respond\":404");
    }

    @ParameterizedTest
    @ValueSource(strings = {"noop@internal", "socket"})
    void theHintForARouterWithItsOwnServiceKeepsItsRequestsFromTheOtherService(String service) {
        String site = RULE + "R.a.service=site traefik.http.services.site.loadbalancer.server.port=80"
                + " traefik.http.services.socket.loadbalancer.server.port=81 ";
        run("web", site + "R.b.rule=Host(`a.test`)&&Path(`/metrics`) R.b.service=" + service);

        assertRefused("{\"when\":{\"exact-paths\":[\"/metrics\"],\"domains\":[\"a.test\"]},\"respond\":404}");
    }

    @Test
    void theHintForAnExactPathLeavesTheRestOfItsDomainToAnotherContainer() {
        run("matrix", "R.m.rule=Host(`a.test`)&&Path(`/.well-known/matrix`)");
        String hint = problems().toString();
        String rule = found("the rule to (.*?`\\))\\.", hint).replace(" ", "");

        run("matrix", "R.m.rule=" + rule + " " + found("label (scrimp\\S*})", hint));
        run("site", RULE);

        assertThat(routes())
                .containsExactlyInAnyOrder(
                        "matrix: a.test/.well-known/matrix (open to everybody)", "site: a.test/ (open to everybody)");
    }

    @Test
    void theHintsForTwoExactPathsDoNotRefuseEachOthersRequests() {
        run("web", "R.a.rule=Host(`a.test`)&&Path(`/a`) R.b.rule=Host(`a.test`)&&Path(`/b`)");

        assertThat(problems().toString())
                .contains("\"when\":{\"domains\":[\"a.test\"],\"paths\":[\"/a\"]}")
                .doesNotContain("\"when\":{\"domains\":[\"a.test\"]}");
    }

    @Test
    void theHintForTlsOptionsDoesNotAssumeClientCertificates() {
        run("web", RULE + "R.a.tls.options=modern@file");
        assertRefused("cannot read these options");
    }

    @Test
    void authentiksOutpostSharesTheHostThatItProtects() throws Exception {
        configure("middlewares: {m: [{auth: {login: sso}}]}");
        run("web", USER);
        run("outpost", "traefik.port=9000 R.o.rule=Host(`a.test`)&&PathPrefix(`/outpost.goauthentik.io/`)");

        assertThat(routes()).hasSize(2).contains("web: a.test/ (only after a login)");
    }
}
