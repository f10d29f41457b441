package io.scrimplb.proxy.behaviour;

import static io.scrimplb.proxy.behaviour.ConditionTest.condition;
import static io.scrimplb.proxy.behaviour.ConditionTest.when;
import static io.scrimplb.testing.Patience.PATIENCE;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.MemberReport;
import io.scrimplb.proxy.filter.ClosedFilter;
import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.filter.SharedServer;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.partners.CarelessEndpoint;
import io.scrimplb.proxy.partners.H2Client;
import io.scrimplb.proxy.partners.H2Frame;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HeaderEditSpec;
import io.scrimplb.proxy.spec.HeadersSpec;
import io.scrimplb.proxy.spec.LocalContent;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.spec.RateLimitSpec;
import io.scrimplb.proxy.spec.RespondSpec;
import io.scrimplb.proxy.spec.RewriteSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.RequestCounters;
import io.scrimplb.proxy.telemetry.StatusClass;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The path that was checked is the path that is forwarded. The protecting filter here refuses everybody with 403. */
class ProtectedPathsTest {
    private static final FilterSpec NOBODY = new AllowSpec(List.of("192.0.2.0/24"));
    private static final String PREFLIGHT = "Access-Control-Request-Method: GET";

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final List<String> received = new CopyOnWriteArrayList<>();

    /** Answers every method with the target that it got. */
    private final HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
        received.add(exchange.target());
        exchange.send(
                exchange.head().all("Range").isEmpty() ? 200 : 206,
                exchange.target() + String.join("", exchange.head().all("X-Key")),
                "Access-Control-Allow-Origin: *",
                "Set-Cookie: session=private",
                "Location: /private");
    }));

    private static FilterSpec unless(String parts) {
        return new ConditionalSpec(Condition.ALWAYS, List.of(condition(parts)), NOBODY);
    }

    /** From a text such as {@code when paths=/admin}. */
    private static FilterSpec protection(String rule) {
        String[] words = rule.split(" ", 2);
        return words[0].equals("when") ? when(words[1], NOBODY) : unless(words[1]);
    }

    /** From a text such as {@code paths=/old /new}, or {@code /a,/b /new} for all paths of the application. */
    private static FilterSpec rewrite(String rule) {
        String[] words = rule.split(" ");
        if (words[0].startsWith("/")) {
            return new RewriteSpec(List.of(words[0].split(",")), false, words[1], "");
        }
        Condition when = condition(words[0]);
        return when(words[0], new RewriteSpec(when.paths(), when.paths().isEmpty(), words[1], ""));
    }

    private static UpstreamSpec application(String name, HttpEndpoint at, FilterSpec... filters) {
        return new UpstreamSpec(name, BalancePolicy.ROUND_ROBIN, List.of(new EndpointSpec(at.address()))).with(filters);
    }

    private void start(FilterSpec... filters) {
        proxy.start(SpecBuilder.webTo(endpoint.address()).filters(filters));
    }

    /** The target that the application gets, or the status of the refusal. */
    private String outcome(String target, String... headers) throws IOException {
        RawResponse response = proxy.client().get("a.test", target, headers);
        return response.status() == 200 ? response.text() : Integer.toString(response.status());
    }

    private RawResponse options(String target, String... headers) throws IOException {
        List<String> lines = new ArrayList<>(List.of("OPTIONS " + target + " HTTP/1.1", "Host: a.test"));
        lines.addAll(List.of(headers));
        return proxy.client().head(lines.toArray(String[]::new)).response();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        unless paths=/api | //api/admin              | /api/admin
        unless paths=/api | /admin/../api//a/./b?//. | /api/a/b?//.
        unless paths=/api | /%61pi/%2e/%7Ea%2Fb%20c  | /api/~a%2Fb%20c
        unless paths=/api | /api/x/..                | /api/x/..
        when paths=/admin | /img/https://a.test/%7Ea | /img/https://a.test/%7Ea
        when paths=/admin | //x/admin                | /x/admin
        unless paths=/api | /%61pi/https://e//a%2Db  | /api/https://e/a-b
        unless paths=/api | /a://../api/b://c/../d   | /api/b://d
        when paths=/admin | /admin/%2E%2e/x          | /x
        when suffixes=.db | //x//a                   | //x//a
        when methods=PUT  | //x/../%61               | //x/../%61
        """)
    void aPathIsNormalisedOnlyIfItsReadingsDisagreeAboutACondition(String rule, String sent, String got)
            throws IOException {
        start(protection(rule));

        assertThat(outcome(sent)).isEqualTo(got);
        assertThat(outcome("http://a.test" + sent)).isEqualTo(got);
        assertThat(proxy.with(H2Client.connect(proxy.web()))
                        .fetch("a.test", sent)
                        .text())
                .isEqualTo(got);
    }

    /** The wait stands for a login, which keeps a copy of the request. */
    @ParameterizedTest
    @CsvSource({
        "/admin/../page, /page",
        "http://a.test/admin/../page, /page",
        "/admin, 403",
        "/old/admin, 403",
    })
    void aRequestThatAFilterHasSuspendedIsJudgedAndForwardedLikeAnyOther(String sent, String got) throws IOException {
        RequestFilter login = request -> {
            request.suspend(() -> {}).resume(resumed -> null);
            return null;
        };
        start(login, protection("when paths=/admin"), rewrite("paths=/old /"));

        assertThat(outcome(sent)).isEqualTo(got);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        when paths=/admin      | /index.php/admin/users | 403
        when exact=/login      | /index.php/login       | 403
        when paths=/shop/admin | /shop/index.php/admin  | 403
        when paths=/admin      | /index.php/news/admin  | /index.php/news/admin
        unless paths=/api      | /index.php/api         | 403
        """)
    void aPathIsAlsoProtectedBelowTheFrontControllerOfPhp(String rule, String sent, String got) throws IOException {
        start(protection(rule));

        assertThat(outcome(sent)).isEqualTo(got);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        /ADMIN                  | 403
        /Admin/users%2F1        | 403
        /%41dmin                | 403
        /index.php/admin/users  | 403
        /INDEX.php./Admin.      | 403
        /admin.                 | 403
        /admin../users          | 403
        /admin%20.              | 403
        /.../admin              | 403
        /shop/index.php/orders  | 403
        /shop./orders           | 403
        /admin::$INDEX_ALLOCATION/x      | 403
        /admin:$i30:$INDEX_ALLOCATION/x  | 403
        /Admin.%3A%3A%24DATA             | 403
        /shop::$INDEX_ALLOCATION/orders  | 403
        /::$INDEX_ALLOCATION/admin       | 403
        /admin:list             | /admin:list
        /wiki/Talk:$5           | /wiki/Talk:$5
        /admin.json             | /admin.json
        /admin%20               | 400
        /ADMIN;x                | 400
        /Administrator          | /Administrator
        /admin.html             | /admin.html
        /wiki/Admin_Inc.        | /wiki/Admin_Inc.
        /index.php/news/admin   | /index.php/news/admin
        """)
    void aRouteProtectsTheSameSpellingsOfAPathAsACondition(String sent, String got) throws IOException {
        SpecBuilder spec = SpecBuilder.webTo(endpoint.address())
                .filters(when("paths=/admin,/Shop/orders", NOBODY))
                .upstream(application("open", endpoint))
                .upstream(application("admin", endpoint, NOBODY))
                .upstream(application("mounted", endpoint, rewrite("/m /")))
                .upstream(application("mounted-admin", endpoint, NOBODY, rewrite("/m/admin /admin")))
                .upstream(application("mounted-orders", endpoint, NOBODY, rewrite("/m/Shop/orders /Shop/orders")))
                .route("mounted.test", "/m", "mounted")
                .route("mounted.test", "/m/admin", "mounted-admin")
                .route("mounted.test", "/m/Shop/orders", "mounted-orders");
        for (String host : List.of("few.test", "many.test")) {
            spec.route(host, "/", "open").route(host, "/admin", "admin").route(host, "/Shop/orders", "admin");
        }
        IntStream.range(0, 20).forEach(i -> spec.route("many.test", "/other" + i, "open"));
        proxy.start(spec);

        int status = got.startsWith("/") ? 200 : Integer.parseInt(got);
        assertThat(outcome(sent)).isEqualTo(got);
        assertThat(proxy.client().get("few.test", sent).status()).isEqualTo(status);
        assertThat(proxy.client().get("many.test", sent).status()).isEqualTo(status);
        assertThat(proxy.client().get("mounted.test", "/m" + sent).status()).isEqualTo(status);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        only.test   | /shop;jsessionid=A1      | 200
        only.test   | /shop;jsessionid=A1/cart | 200
        only.test   | /shop/cart;jsessionid=A1 | 200
        only.test   | /shops;jsessionid=A1     | 404
        only.test   | /shop%3Bx                | 400
        only.test   | /shop;x/..;/admin        | 400
        only.test   | /shop;%2F..%2Fadmin      | 400
        beside.test | /shop;jsessionid=A1      | 200
        beside.test | /shop;x/admin            | 400
        beside.test | /shop/admin;x            | 403
        beside.test | /shop;x/ADMIN            | 400
        closed.test | /shop;jsessionid=A1      | 400
        """)
    void aParameterAfterAPrefixBelongsToItsRouteUnlessThatAvoidsProtection(String host, String sent, int status)
            throws IOException {
        HttpEndpoint home = proxy.with(HttpEndpoint.start(exchange -> exchange.send(200, "home")));
        proxy.start(SpecBuilder.web()
                .upstream(application("home", home))
                .upstream(application("shop", endpoint))
                .upstream(application("closed", endpoint, NOBODY))
                .route("only.test", "/shop", "shop")
                .route("beside.test", "/", "home")
                .route("beside.test", "/shop", "shop")
                .route("beside.test", "/shop/admin", "closed")
                .route("closed.test", "/", "closed")
                .route("closed.test", "/shop", "shop"));

        assertThat(proxy.client().get(host, sent).status()).isEqualTo(status);
        assertThat(received).isEqualTo(status == 200 ? List.of(sent) : List.of());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        when exact=/secret.txt | /secret.txt::$DATA       | 403
        when suffixes=.txt     | /secret.txt::$DATA       | 403
        when suffixes=.txt     | /secret.txt%253A:%24data | 403
        when suffixes=.txt     | /secret.txt:copy         | /secret.txt:copy
        unless suffixes=.css   | /a.php::$DATA/a.css      | 403
        unless suffixes=.css   | /12:30/a.css             | /12:30/a.css
        unless paths=/api      | /api::$INDEX_ALLOCATION  | 403
        """)
    void aFileIsAlsoProtectedUnderTheNameOfItsNtfsStream(String rule, String sent, String got) throws IOException {
        start(protection(rule));

        assertThat(outcome(sent)).isEqualTo(got);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/a%25db", "/a%25db;%2F..%2Fx", "/a%c0%a5db"})
    void aSuffixIsNotHiddenByDecodingTooOften(String sent) throws IOException {
        start(protection("when suffixes=db"));

        assertThat(outcome(sent)).isEqualTo("403");
    }

    @Test
    void aLongPathIsNotCopiedForEachOfItsReadings() throws IOException {
        proxy.start(SpecBuilder.webTo(endpoint.address())
                .upstream(application("admin", endpoint, NOBODY, rewrite("/admin /private")))
                .route("*", "/admin", "admin"));
        String target = "/a;" + "x".repeat(30_000) + "/b./c./d%20/e%5c/f%252f/g/h/index.php/i";
        assertThat(outcome(target)).isEqualTo(target);

        long before = AllocationTest.allocatedByLoops();
        assertThat(outcome(target)).isEqualTo(target);

        assertThat(AllocationTest.allocatedByLoops() - before).isLessThan(100L * target.length());
    }

    @Test
    void anotherSpellingOfAClosedPathIsNoErrorOfTheApplicationAtTheRoot() throws IOException {
        proxy.start(SpecBuilder.webTo(endpoint.address())
                .upstream(application("open", endpoint))
                .upstream(UpstreamSpec.local("closed", new RespondSpec(503, "", RespondSpec.PLAIN_TEXT, "closed")))
                .route("site.test", "/", "open")
                .route("site.test", "/admin", "closed"));

        assertThat(proxy.client().get("site.test", "/ADMIN").status()).isEqualTo(503);

        await().untilAsserted(() -> assertThat(proxy.server().traffic().requests().stream()
                        .filter(counters -> counters.requests(StatusClass.SERVER_ERROR) > 0)
                        .map(RequestCounters::application))
                .containsExactly(RequestCounters.NO_APPLICATION));
    }

    /** A deploy moves the site to another port, and leaves the application that protects its path where it was. */
    @ParameterizedTest
    @CsvSource({"/ADMIN, 403", "/index.php/admin, 403", "/admin./users, 403", "/Administration, /Administration"})
    void anotherSpellingIsProtectedWhicheverServerItLeadsTo(String sent, String got) throws IOException {
        proxy.start(SpecBuilder.webTo(endpoint.address())
                .upstream(application("admin", proxy.with(HttpEndpoint.named("old")), NOBODY))
                .route("*", "/admin", "admin"));

        assertThat(outcome(sent)).isEqualTo(got);
    }

    @ParameterizedTest
    @CsvSource({
        "/index.php/s/photo, /index.php/s/photo",
        "/index.php/s/TOOL, 403",
        "/index.php/s/Private, /index.php/s/Private",
        "/index.php/s/private, 403",
        "/index.php/s/PRIVATE., 403",
        "/index.php/files, 403"
    })
    void aPathThatOnlyResemblesAProtectedOneStaysOpenIfItHasItsOwnRoute(String sent, String got) throws IOException {
        proxy.start(SpecBuilder.webTo(endpoint.address())
                .filters(NOBODY)
                .upstream(application("shares", endpoint))
                .upstream(application("private", endpoint, NOBODY))
                .upstream(application("tool", proxy.with(HttpEndpoint.named("tool")), NOBODY))
                .route("*", "/index.php/s", "shares")
                .route("*", "/index.php/s/Private", "shares")
                .route("*", "/index.php/s/private", "private")
                .route("*", "/index.php/s/tool", "tool"));

        assertThat(outcome(sent)).isEqualTo(got);
    }

    /** Paths of about 1,650 and 30,000 bytes. The @ in each pattern is replaced by repetitions of the part beside it. */
    static Stream<String> longPaths() {
        String inner = escaped("https://cdn.b.test/photos/summer 2026/a;v=2.jpg?w=1&sig=a+b/c==#top");
        String url = escaped("https://b.test/get/my file;jsessionid=1F?from=" + inner + "&next=" + escaped(inner));
        String token = "eyJhbGciOiJIUzI1NiJ9-_0aF";
        String[][] patternsAndParts = {
            {"/insecure/rs:fill:300:400/plain/@", url},
            {"/Zm9vYmFy/wm:0.5/plain/@/a.webp", url},
            {"/unsafe/300x200/filters:watermark(" + url + ",0,0):quality(80)/@", url},
            {"/demo/image/fetch/w_300,l_text:Arial_20:Hello%2520you/@", url},
            {"/demo/image/upload/$w_200/l_text:Arial:$(name)/@", url},
            {"/cdn-cgi/image/width=80;quality=75/@", url},
            {"/img/w=300;h=200;url=@", url},
            {"/@", url},
            {"/iiif/3/ark:%2F12025%2F@/full/max/0/default.jpg", "page%2F1%3B2"},
            {"/camo/0a1b2c/@%3D%3D", "68747470733a2f2f"},
            {"/signed/exp=1790000000~acl=%2F*~hmac=@/video;1.m3u8", token},
            {"/bucket/reports%2F2026%2F@.pdf", "a%2Bb%3D%20%25"},
            {"/shop/cart.xhtml;jsessionid=@", token},
            {"/shop;jsessionid=1F.node1/faces/@", "view;a=b%2Fc/"},
            {"/wps/portal/!ut/p/z1/@/dz/d5/", token + "%2F!!/"},
            {"/odata/Files('@')/$value", "%2Fsites%2FTeam%20A%3B%23"},
            {"/odata/Orders(Id=1,Key='a%2Fb')/@$count", "Items(Name='50%25%3F')/"},
            {"/remote.php/dav/files/anna/@", "100%25%20done%3B%20%231%3F/"},
            {"/dav/@", "%E6%96%87%E4%BB%B6%20%F0%9F%93%81%E0%B8%81/"},
            {"/api/v4/projects/group%2Fproject/repository/files/@a%2Ec/raw", "src%2FC%23%2F.config%2F"},
            {"/repository/maven/@1.0%2B2/a-1.0%2B2.jar;build.number=7", "org/example/"},
            {"/npm/%40scope%2F@/-/a-1.0.0.tgz", "name"},
            {"/web/20260101000000id_/https:/b.test/a;jsessionid=1/@", url + "/"},
            {"/v2/render/data:image%2Fpng;base64,@%3D", "iVBORw0KGgo%2B%2F"},
            {"/index.php/apps/files/@", "100%25%20done%3B%20%231/"},
            {"/maps/dir/@data=!4m2", "52.5,13.4;Caf%C3%A9+%231/"},
        };
        return Stream.of(patternsAndParts)
                .flatMap(row -> Stream.of(1650, 30_000)
                        .map(bytes -> row[0].replace("@", row[1].repeat(bytes / row[1].length()))));
    }

    private static String escaped(String url) {
        return RequestPath.encode(url, "");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "when paths=/admin",
                "when paths=/api/v4/internal/administration,/shop/admin,/img/private,/dav/private",
                "when exact=/login",
                "when suffixes=.sql,.bak"
            })
    @Tag(Part.SLOW)
    void longHonestPathsPassARuleThatNoneOfTheirReadingsFits(String rule) throws IOException {
        SpecBuilder spec = SpecBuilder.webTo(endpoint.address())
                .filters(protection(rule))
                .upstream(application("open", endpoint, protection(rule)))
                .upstream(application("admin", endpoint, NOBODY))
                .route("divided.test", "/", "open")
                .route("divided.test", "/admin", "admin")
                .upstream(application("mounted", endpoint, rewrite("/m /")))
                .route("many.test", "/m", "mounted");
        IntStream.range(0, 20).forEach(i -> spec.route("many.test", "/m/admin" + i, "admin"));
        proxy.start(spec);
        RawClient client = proxy.client();

        List<String> refused = new ArrayList<>();
        for (String path : longPaths().toList()) {
            for (String host : List.of("a.test", "divided.test", "many.test")) {
                int status = client.get(host, host.equals("many.test") ? "/m" + path : path)
                        .status();
                if (status != 200) {
                    refused.add(status + " for " + path.length() + " bytes at " + host + path.substring(0, 40));
                    client = proxy.client();
                }
            }
        }

        assertThat(refused).isEmpty();
    }

    @Test
    void aLongUrlInsideAPathDoesNotEndAnException() throws IOException {
        String target = "/api/resize/" + "https%3A%2F%2Fb.test%2Fa%2520b%2F".repeat(500) + "a.jpg";
        start(unless("paths=/api suffixes=.jpg"));

        assertThat(outcome(target)).isEqualTo(target);
        assertThat(outcome(target + "%3Fa.jpg%252Fb")).isEqualTo("403");
        assertThat(outcome(target + "%2F..%2F..%2Fa.jpg")).isIn("400", "403");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "/api/v4/projects/group%2Fproject/repository/files/src%2Fa%2Bb.c/raw",
                "/api/files/docs%2F..%2FREADME",
                "/api/dav/100%25%20done/%2541.txt",
                "/api/dav/a%20%21%22%23%24%25%26%27%28%29%2A%2B%2C%2F%3A%3B%3C%3D%3E%3F%40%5B%5C%5D%5E%60%7B%7C%7D",
                "/api/dav/.../a;b",
                "/%25done.txt",
                "/ad%2Fmin",
                "/a%25"
            })
    void reservedCharactersPassUnchangedIfAllReadingsAgree(String target) throws IOException {
        proxy.start(SpecBuilder.webTo(endpoint.address())
                .filters(when("paths=/admin", NOBODY))
                .upstream("api", endpoint.address())
                .route("*", "/api", "api"));

        assertThat(outcome(target)).isEqualTo(target);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        /bucket/a//b%7E%2Bc%3D                    | Authorization: AWS4-HMAC-SHA256 Signature=0 | /bucket/a//b%7E%2Bc%3D
        /bucket//a?X-Amz-Signature=0              | Accept: */*                                 | /bucket//a?X-Amz-Signature=0
        /bucket/a%2Fb%25%20c?uploads&a=%2F        | Authorization: AWS key:0                    | /bucket/a%2Fb%25%20c?uploads&a=%2F
        /bucket/a//b                              | Accept: */*                                 | /bucket/a//b
        //bucket/admin                            | Authorization: AWS4-HMAC-SHA256 Signature=0 | /bucket/admin
        /bucket//../admin                         | Authorization: AWS4-HMAC-SHA256 Signature=0 | 403
        /%62ucket/a                               | Authorization: AWS4-HMAC-SHA256 Signature=0 | /bucket/a
        """)
    void aSignedRequestForS3KeepsItsBytesButOpensNothing(String sent, String header, String got) throws IOException {
        start(unless("paths=/bucket"));

        assertThat(outcome(sent, header)).isEqualTo(got);
    }

    @ParameterizedTest
    @ValueSource(strings = {"directory%2F", "100%25%20done/", "%E6%96%87%E4%BB%B6/", "a%2Bb%3Dc/", "v1./", "a/"})
    void anHonestPathOfEightKilobytesPasses(String part) throws IOException {
        String target = "/api/" + part.repeat(8192 / part.length());
        start(unless("paths=/api"));

        assertThat(outcome(target)).isEqualTo(target);
    }

    @ParameterizedTest
    @CsvSource({"25, 100", "2f%, 10000"})
    void aPathThatTakesTooMuchWorkIsRefusedOnlyBehindAPathRule(String part, int times) throws IOException {
        String target = "/x/y%2F..%2F%" + part.repeat(times) + "41";
        proxy.start(SpecBuilder.webTo(endpoint.address())
                .upstream(application("ruled", endpoint, when("paths=/admin", NOBODY)))
                .route("a.test", "/", "ruled"));

        assertThat(outcome(target)).isEqualTo("400");
        assertThat(proxy.client().get("b.test", target).text()).isEqualTo(target);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        when paths=/admin        | paths=/old /            | /old/admin      | 403
        when paths=/admin        | paths=/old /            | /old/x          | /x
        when paths=/admin        | paths=/old /            | /old/%5cx/admin | 400
        when paths=/admin        | /docs /                 | /docs/admin     | 403
        when paths=/admin        | exact=/a /admin/users   | /a              | 403
        when suffixes=.php       | exact=/a /a.php         | /a              | 403
        when paths=/a/admin      | /a,/b /                 | /b/admin        | 403
        when exact=/a/admin      | /a,/b /                 | /b/admin        | 403
        when paths=/api/admin    | paths=/api /v1          | /v1/admin       | 403
        when paths=/api/admin    | paths=/api /v1          | /v1/x           | /v1/x
        when paths=/private      | paths=/private /        | /x              | /x
        unless paths=/pub        | paths=/pub /            | /pub/admin      | 403
        unless paths=/pub        | paths=/pub/x /admin     | /pub/x          | 403
        unless paths=/pub        | /,/pub /                | /pub/admin      | 403
        unless paths=/pub,/files | paths=/pub /files       | /pub/a          | /files/a
        unless suffixes=.css     | exact=/a.css /admin     | /a.css          | 403
        unless paths=/sync/api   | /sync /                 | /sync/api/x     | /api/x
        unless paths=/sync/api   | /sync /                 | /sync/x         | 403
        unless paths=/a/x,/b/x   | /a,/b /                 | /b/x            | /x
        unless exact=/a/x        | /a,/b /                 | /a/x            | 403
        unless exact=/health     | / /base                 | /health         | /base/health
        """)
    void protectionAlsoAppliesToThePathAfterARewriteInEitherOrder(String rule, String rewrite, String sent, String got)
            throws IOException {
        proxy.start(SpecBuilder.webTo(endpoint.address())
                .filters(protection(rule), rewrite(rewrite))
                .upstream(application("reversed", endpoint, rewrite(rewrite), protection(rule)))
                .route("b.test", "/", "reversed"));

        assertThat(outcome(sent)).isEqualTo(got);
        assertThat(proxy.client().get("b.test", sent).status())
                .isEqualTo(got.startsWith("/") ? 200 : Integer.parseInt(got));
    }

    @Test
    void aLimitCountsARequestOnceWhicheverOfItsPathsFit() throws IOException {
        start(
                when("paths=/login,/old/login", new RateLimitSpec(2, Duration.ofHours(1))),
                rewrite("paths=/old,/older /"));

        assertThat(outcome("/old/login")).isEqualTo("/login");
        assertThat(outcome("/older/login")).isEqualTo("/login");
        assertThat(outcome("/login")).isEqualTo("429");
    }

    @Test
    void aHeaderForASecretPathIsNotSetOnThePathThatItIsRewrittenTo() throws IOException {
        HeaderEditSpec key = new HeaderEditSpec(Map.of("X-Key", "+key"), Map.of(), List.of());
        start(when("paths=/hook", new HeadersSpec(key, HeaderEditSpec.NONE)), rewrite("paths=/hook /api"));

        assertThat(outcome("/hook")).isEqualTo("/api+key");
        assertThat(outcome("/api")).isEqualTo("/api");
    }

    @ParameterizedTest
    @CsvSource({"true, /old/admin/x, 403", "true, /old/admin/open, /admin/open", "false, /old/admin/x, /admin/x"})
    void aRewrittenPathHasTheProtectionOfItsApplicationIfThatIsTheSameProgram(boolean same, String sent, String got)
            throws IOException {
        HttpEndpoint other = proxy.with(HttpEndpoint.named("other"));
        proxy.start(SpecBuilder.webTo(endpoint.address())
                .filters(rewrite("paths=/old /"))
                .upstream(application("admin", same ? endpoint : other, unless("paths=/admin/open")))
                .route("*", "/admin", "admin"));

        assertThat(outcome(sent)).isEqualTo(got);
    }

    @ParameterizedTest
    @CsvSource({"/site/old/admin/x, 403", "/site/%5cx/admin, 400", "/site/%2Fx, /%2Fx", "/site/old/x, /x"})
    void theSameHoldsIfBothApplicationsAreServedUnderAPrefix(String sent, String got) throws IOException {
        proxy.start(SpecBuilder.web()
                .upstream(application("site", endpoint, rewrite("/site/old,/site /")))
                .upstream(application("admin", endpoint, NOBODY, rewrite("/site/admin /admin")))
                .route("*", "/site", "site")
                .route("*", "/site/admin", "admin"));

        assertThat(outcome(sent)).isEqualTo(got);
    }

    @Test
    void aRewrittenPathStaysProtectedWhileItsApplicationHasNoEndpoint() throws IOException {
        proxy.start(SpecBuilder.webTo(endpoint.address())
                .filters(rewrite("paths=/old /"))
                .upstream(UpstreamSpec.local("admin", NOBODY))
                .route("*", "/admin", "admin"));

        assertThat(outcome("/old/admin")).isEqualTo("403");
    }

    @ParameterizedTest
    @CsvSource({"true, 403", "false, /admin"})
    void aStoppedApplicationOutsideTheRouteProtectsItsPathIfItIsKnownToShareTheServer(boolean known, String got)
            throws IOException {
        FilterSpec[] filters = known ? new FilterSpec[] {NOBODY, new SharedServer()} : new FilterSpec[] {NOBODY};
        proxy.start(SpecBuilder.web()
                .upstream(application("mounted", endpoint, rewrite("/m /")))
                .upstream(UpstreamSpec.local("admin", filters))
                .route("*", "/m", "mounted")
                .route("*", "/admin", "admin"));

        assertThat(outcome("/m/admin")).isEqualTo(got);
    }

    /** One server is at an open and at a protected path, and the protected application then loses its definition. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        /shop                | /shop/admin                | /shop/ADMIN                |
        /shop                | /shop/admin                | /shop/index.php/admin      |
        /shop                | /shop/admin                | /shop/admin./users         |
        /shop                | /shop/de/admin             | /shop/DE/admin             |
        /a/b/c/d/e/f/g/h/i/j | /a/b/c/d/e/f/g/h/i/j/admin | /a/b/c/d/e/f/g/h/i/j/Admin |
        /index.php           | /admin                     | /index.php/admin           |
        /shop                | /shop/admin                | /shop/old/admin            | paths=/shop/old /shop
        /shop                | /shop/admin                | /shop/ADMIN                | /shop /store
        /shop                | /shop/admin                | /shop/index.php/admin      | /shop /store
        """)
    void aNestedPathIsRefusedUnderTheSameUrlsWhetherItIsServedStoppedOrClosed(
            String open, String nested, String sent, String rewrite) throws IOException {
        SpecBuilder spec = SpecBuilder.web()
                .upstream(
                        rewrite == null
                                ? application("shop", endpoint)
                                : application("shop", endpoint, rewrite(rewrite)))
                .upstream(application("served", endpoint, NOBODY))
                .upstream(UpstreamSpec.local("stopped", NOBODY))
                .upstream(UpstreamSpec.local("closed", ClosedFilter.DEFINITION_GONE))
                .upstream(application("reopened", endpoint));
        Map<String, Integer> expected = Map.of("served", 403, "stopped", 403, "closed", 503, "reopened", 200);
        for (String state : expected.keySet()) {
            spec.route(state, open, "shop").route(state, nested, state);
        }
        proxy.start(spec);

        for (String state : expected.keySet()) {
            assertThat(proxy.client().get(state, sent).status()).as(state).isEqualTo(expected.get(state));
            assertThat(proxy.client().get(state, open + "/Administration").status())
                    .as(state)
                    .isEqualTo(200);
        }
    }

    private static EndpointSpec files(HttpEndpoint at, List<String> substitutes) {
        return new EndpointSpec(
                "web",
                at.address(),
                100,
                false,
                false,
                AdminState.ENABLED,
                "",
                Optional.empty(),
                Optional.empty(),
                "",
                Optional.of(new LocalContent("site", substitutes, Optional.empty(), false)),
                false,
                Optional.empty());
    }

    private static SpecBuilder site(FilterSpec protection, EndpointSpec... endpoints) {
        return SpecBuilder.web()
                .upstream(new UpstreamSpec("app", BalancePolicy.ROUND_ROBIN, List.of(endpoints)).with(protection))
                .queue(new QueueSpec(Integer.MAX_VALUE, 10, PATIENCE))
                .route("*", "/", "app");
    }

    /** A file server that answers every path with its fallback, as far as {@link LocalContent#FILE_HEADER} lets it. */
    private EndpointSpec withFallback() {
        HttpEndpoint server = proxy.with(HttpEndpoint.start(exchange -> {
            List<String> named = exchange.head().all(LocalContent.FILE_HEADER);
            if (named.contains(LocalContent.QUERY)) {
                exchange.raw("HTTP/1.1 204 No Content\r\n" + LocalContent.FILE_HEADER + ": /index.php\r\n\r\n");
            } else {
                exchange.send(named.contains(LocalContent.NO_SUBSTITUTE) ? 503 : 200, "index");
            }
        }));
        return files(server, List.of("/index.php"));
    }

    @Test
    @Tag(Part.SLOW)
    void anEndpointCannotMultiplyTheCostOfConditionsByNamingManyFiles() throws IOException {
        HttpEndpoint server = proxy.with(HttpEndpoint.start(exchange -> {
            String line = LocalContent.FILE_HEADER + ": /admin\r\n";
            exchange.raw("HTTP/1.1 204 No Content\r\n"
                    + line.repeat(exchange.target().equals("/many") ? 17 : 1) + "\r\n");
        }));
        List<String> none = List.of();
        List<Condition> searches = IntStream.range(0, 60)
                .mapToObj(i ->
                        new Condition(none, none, none, none, none, none, Map.of("X-Key", List.of("*z" + i + "*"))))
                .toList();
        proxy.start(site(
                new ConditionalSpec(condition("paths=/admin"), searches, NOBODY), files(server, List.of("/admin"))));

        long one = Long.MAX_VALUE;
        long many = Long.MAX_VALUE;
        for (int i = 0; i < TestSize.of(3, 20); i++) {
            one = Math.min(one, nanosToRefuse("/one"));
            many = Math.min(many, nanosToRefuse("/many"));
        }

        assertThat(many).isLessThan(4 * one);
    }

    private long nanosToRefuse(String target) throws IOException {
        long begin = proxy.loopCpuNanos();
        assertThat(outcome(target, "X-Key: " + "z".repeat(30_000))).isEqualTo("403");
        return proxy.loopCpuNanos() - begin;
    }

    private RawClient waitingRequest(String target) throws IOException {
        RawClient client = proxy.client().head("GET " + target + " HTTP/1.1", "Host: a.test");
        proxy.awaitQueued();
        return client;
    }

    @ParameterizedTest
    @CsvSource({"when paths=/admin, 200", "unless paths=/assets, 403"})
    void aRequestThatWaitsForARestartingFileServerIsJudgedByItsFallback(String rule, int status) throws IOException {
        EndpointSpec files = withFallback();
        proxy.start(site(protection(rule), files));
        proxy.swap(site(protection(rule)));
        RawClient client = waitingRequest("/assets/none");

        proxy.swap(site(protection(rule), files));

        assertThat(client.response().status()).isEqualTo(status);
    }

    @ParameterizedTest
    @CsvSource({"when paths=/admin, 200", "unless paths=/assets, 403"})
    void aRequestThatWaitsForAFileServerThatWasNeverSeenIsJudgedByItsFallback(String rule, int status)
            throws IOException {
        proxy.start(site(protection(rule)));
        RawClient client = waitingRequest("/assets/none");

        proxy.swap(site(protection(rule), withFallback()));

        assertThat(client.response().status()).isEqualTo(status);
    }

    @Test
    void anOrdinaryApplicationGetsARequestThatHasWaitedOnlyOnce() throws IOException {
        proxy.start(site(protection("when paths=/admin")));
        RawClient client = waitingRequest("/once");

        proxy.swap(site(protection("when paths=/admin"), new EndpointSpec(endpoint.address())));

        assertThat(client.response().text()).isEqualTo("/once");
        assertThat(received).containsOnlyOnce("/once");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRequestThatWaitsDoesNotReachTheFallbackOfAProtectedSibling(boolean seenBefore) throws IOException {
        EndpointSpec files = withFallback();
        Function<List<EndpointSpec>, SpecBuilder> siblings = endpoints -> SpecBuilder.web()
                .upstream(new UpstreamSpec("closed", BalancePolicy.ROUND_ROBIN, endpoints).with(NOBODY))
                .route("*", "/", "closed")
                .upstream(new UpstreamSpec("open", BalancePolicy.ROUND_ROBIN, endpoints)
                        .with(new QueueSpec(Integer.MAX_VALUE, 10, PATIENCE)))
                .route("*", "/assets", "open");
        proxy.start(siblings.apply(seenBefore ? List.of(files) : List.of()));
        proxy.swap(siblings.apply(List.of()));
        RawClient client = waitingRequest("/assets/none");

        proxy.swap(siblings.apply(List.of(files)));

        assertThat(client.response().status()).isEqualTo(403);
    }

    @ParameterizedTest
    @CsvSource({"192.0.2.0/24, 403", "127.0.0.0/8, 200"})
    void aRequestThatWaitsForItsFirstEndpointIsJudgedByTheSiblingsOnThatServer(String allowed, int status)
            throws IOException {
        Function<List<EndpointSpec>, SpecBuilder> siblings = endpoints -> SpecBuilder.web()
                .upstream(new UpstreamSpec("app", BalancePolicy.ROUND_ROBIN, endpoints)
                        .with(new QueueSpec(Integer.MAX_VALUE, 10, PATIENCE))
                        .with(rewrite("/m /")))
                .route("*", "/m", "app")
                .upstream(application("admin", endpoint, new AllowSpec(List.of(allowed))))
                .route("*", "/admin", "admin");
        proxy.start(siblings.apply(List.of()));

        RawClient client = waitingRequest("/m/admin");
        proxy.swap(siblings.apply(List.of(new EndpointSpec(endpoint.address()))));

        assertThat(client.response().status()).isEqualTo(status);
    }

    @Test
    void aProtectedPageIsProtectedUnderTheNameOfItsFile() throws IOException {
        proxy.start(site(protection("when exact=/note"), files(endpoint, List.of(LocalContent.PAGE_SUFFIX))));

        assertThat(outcome("/note.html")).isEqualTo("403");
    }

    /** Two applications of a container learn its new address at different times if one of them uses its host name. */
    @ParameterizedTest
    @CsvSource({
        "old, new, new, new, /m/ADMIN, 503",
        "old, new, new, new, /m/admin, 503",
        "old, new, new, new, /m/admin%5cx, 503",
        "new, old, new, new, /m/admin, 503",
        "old, new, new, new, /page, 200",
        "old, other, new, other, /m/admin, 200"
    })
    void aRequestThatWaitsDoesNotFollowItsApplicationToTheServerOfAProtectedSibling(
            String openBefore, String adminBefore, String openAfter, String adminAfter, String sent, int status)
            throws IOException {
        Map<String, HttpEndpoint> servers = Map.of(
                "old", proxy.with(HttpEndpoint.named("old")),
                "new", endpoint,
                "other", proxy.with(HttpEndpoint.named("other")));
        BiFunction<String, String, SpecBuilder> siblings = (open, admin) -> SpecBuilder.web()
                .upstream(new UpstreamSpec(
                                "app",
                                BalancePolicy.ROUND_ROBIN,
                                List.of(new EndpointSpec(
                                        "web", servers.get(open).address(), 100, false)))
                        .with(new QueueSpec(Integer.MAX_VALUE, 10, PATIENCE))
                        .with(when("paths=/m", new RewriteSpec(List.of("/m"), false, "/", ""))))
                .route("*", "/", "app")
                .upstream(application("admin", servers.get(admin), NOBODY))
                .route("*", "/admin", "admin");
        proxy.start(siblings.apply(openBefore, adminBefore));
        proxy.server().members().put("web", new MemberReport(false, Set.of("app"), Set.of(), null, Map.of()));
        RawClient client = waitingRequest(sent);

        proxy.swap(siblings.apply(openAfter, adminAfter));
        proxy.server().members().put("web", new MemberReport(false, Set.of(), Set.of(), null, Map.of()));

        assertThat(client.response().status()).isEqualTo(status);
    }

    @Test
    void aRequestThatWaitsDoesNotReachAFallbackThatIsAddedMeanwhile() throws IOException {
        proxy.start(site(unless("paths=/assets"), files(endpoint, List.of())));
        proxy.server().members().put("web", new MemberReport(false, Set.of("app"), Set.of(), null, Map.of()));
        RawClient client = waitingRequest("/assets/none");

        proxy.swap(site(unless("paths=/assets"), withFallback()));
        proxy.server().members().put("web", new MemberReport(false, Set.of(), Set.of(), null, Map.of()));

        assertThat(client.response().status()).isEqualTo(503);
        assertThat(outcome("/assets/none")).isEqualTo("403");
    }

    /** A limited backend chooses these names, and evaluating the filters for each of them would keep the event loop busy. */
    @ParameterizedTest
    @CsvSource({"5, 1", "6, 2", "1000, 2"})
    void withManyIndexFilesTheEndpointIsAskedWhichOneAnswers(int names, int requests) throws IOException {
        List<String> indexFiles =
                IntStream.range(0, names).mapToObj(i -> "index" + i).toList();
        proxy.start(site(protection("when paths=/admin"), files(endpoint, indexFiles)));

        assertThat(outcome("/docs/")).isEqualTo("/docs/");
        assertThat(received).filteredOn("/docs/"::equals).hasSize(requests);
    }

    @ParameterizedTest
    @CsvSource({"a%20b, 1, 1", "a%2Fb, 1, 2", "+, 600, 2"})
    void theEndpointIsAlsoAskedAboutADirectoryThatIsCostlyToCheck(String part, int times, int requests)
            throws IOException {
        String target = "/" + part.repeat(times) + "/";
        proxy.start(site(protection("when paths=/admin"), files(endpoint, List.of("index.html"))));

        assertThat(outcome(target)).isEqualTo(target);
        assertThat(received).filteredOn(target::equals).hasSize(requests);
    }

    @Test
    void theNumberOfProtectedPathsTimesRewritesIsLimited() {
        List<FilterSpec> filters = new ArrayList<>(Collections.nCopies(65, rewrite("/a /b")));
        filters.add(when("paths=" + "/a,".repeat(64), NOBODY));

        assertThat(FilterChain.fault(filters.toArray(FilterSpec[]::new))).contains("more than 4096 combinations");
    }

    @ParameterizedTest
    @ValueSource(strings = {"methods=OPTIONS Access-Control-Request-Method=*", "methods=OPTIONS"})
    void aPreflightThatSkipsTheLoginGetsOnlyTheCorsHeaders(String exception) throws IOException {
        start(unless(exception));

        RawResponse response = options("/admin.php?delete=1", PREFLIGHT, "Range: bytes=0-");

        assertThat(response.status()).isEqualTo(200);
        assertThat(response.text()).isEmpty();
        assertThat(response.head().all("Access-Control-Allow-Origin")).containsExactly("*");
        assertThat(response.head().all("Set-Cookie")).isEmpty();
        assertThat(response.head().all("Location")).isEmpty();
        assertThat(received).contains("/admin.php").doesNotContain("/admin.php?delete=1");
    }

    @Test
    void aPreflightCarriesNeitherCredentialsNorAnotherMethodToTheApplication() throws IOException {
        HttpEndpoint application = proxy.with(HttpEndpoint.start(exchange -> {
            Stream.of(
                            "Origin",
                            "Cookie",
                            "Authorization",
                            "X-HTTP-Method-Override",
                            "X-HTTP-Method",
                            "X-Method-Override")
                    .forEach(name -> received.addAll(exchange.head().all(name)));
            exchange.send(200, "");
        }));
        proxy.start(SpecBuilder.webTo(application.address()).filters(unless("methods=OPTIONS")));

        options(
                "/users/7/delete",
                PREFLIGHT,
                "Origin: https://b.test",
                "Cookie: session=1",
                "Authorization: Bearer 1",
                "X-HTTP-Method-Override: DELETE",
                "X-HTTP-Method: DELETE",
                "X-Method-Override: DELETE");

        assertThat(received).containsExactly("https://b.test");
    }

    @Test
    void aPreflightGetsNeitherEarlyHintsNorATrailer() throws IOException {
        CarelessEndpoint talkative = proxy.with(new CarelessEndpoint(null));
        talkative.answer(
                "HTTP/1.1 103 Early Hints\r\nLink: </private>\r\n\r\n"
                        + "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n0\r\nX-Note: private\r\n\r\n",
                "");
        proxy.start(SpecBuilder.webTo(talkative.address()).filters(unless("methods=OPTIONS")));

        try (Socket client = new Socket(proxy.web().getAddress(), proxy.web().getPort())) {
            client.setSoTimeout(PATIENCE_MILLIS);
            String request = "OPTIONS " + CarelessEndpoint.FAULTY
                    + " HTTP/1.1\r\nHost: a.test\r\nTE: trailers\r\nConnection: close\r\n\r\n";
            client.getOutputStream().write(request.getBytes(US_ASCII));

            assertThat(new String(client.getInputStream().readAllBytes(), US_ASCII))
                    .contains("HTTP/1.1 200")
                    .doesNotContain("private");
        }
    }

    @Test
    void aRequestWithABodyOrAnUpgradeIsNoPreflight() throws IOException {
        start(unless("methods=OPTIONS"));
        RawClient client = proxy.client().head("OPTIONS / HTTP/1.1", "Host: a.test", PREFLIGHT, "Content-Length: 1");

        assertThat(client.responseHead().status()).isEqualTo(403);
        assertThat(options("/", PREFLIGHT, "Transfer-Encoding: chunked").status())
                .isEqualTo(403);
        assertThat(options("/", PREFLIGHT, "Connection: Upgrade", "Upgrade: websocket")
                        .status())
                .isEqualTo(403);
    }

    @Test
    void aPreflightByHttp2CannotCarryABodyThatItDoesNotAnnounce() throws IOException {
        HttpEndpoint application = proxy.with(HttpEndpoint.start(
                exchange -> exchange.send(200, new String(exchange.body().readAllBytes(), US_ASCII))));
        proxy.start(SpecBuilder.webTo(application.address()).filters(unless("methods=OPTIONS")));
        H2Client client = proxy.with(H2Client.connect(proxy.web()));

        int stream = client.begin("OPTIONS", "a.test", "/");
        client.send(H2Frame.data(stream, true, "delete=1"));

        assertThat(client.response(stream).status()).isEqualTo(413);
    }

    @Test
    void optionsOnAPathThatIsOpenAnywayIsNotRestricted() throws IOException {
        List<Condition> exceptions = List.of(condition("methods=OPTIONS"), condition("paths=/api"));
        start(new ConditionalSpec(Condition.ALWAYS, exceptions, NOBODY), rewrite("paths=/api/old /"));

        assertThat(options("/api/x?y", PREFLIGHT).text()).isEqualTo("/api/x?y");
        assertThat(options("/api/old/admin", PREFLIGHT).text()).isEmpty();
    }
}
