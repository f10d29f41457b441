package io.scrimplb.app.it.access;

import static io.scrimplb.app.main.BuiltModules.FILES;
import static io.scrimplb.app.main.BuiltModules.assumeModules;
import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.HttpClientConnection.Reply;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.proxy.partners.H2Client;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * A differential fuzzer. It sends generated targets by HTTP/1.1 and HTTP/2 through every combination of a protection, a rewrite and one of
 * the {@link PathParsers}. The protecting filters refuse all of its requests, so no application may ever find a protected path.
 *
 * <p>{@code -Dscrimp.test.cases=1000000} selects the number of requests, and {@code -Dscrimp.test.seed} other targets.
 */
class PathFuzzIT {
    private static final int CLIENTS = 4;

    /** Requests after which a client opens a new connection, so that the flow-control window of HTTP/2 never runs out. */
    private static final int CASES_PER_CONNECTION = 10_000;

    private static final int CASES_PER_REPORT = 20_000;

    /** From this number of cases on, the optimising compiler of the load balancer saves more time than it takes. */
    private static final int CASES_FOR_FULL_COMPILER = 200_000;

    /** The run is ended if it takes this long for each case, plus {@code PATIENCE}. A case usually takes less than a millisecond. */
    private static final Duration LIMIT_PER_CASE = Duration.ofMillis(20);

    /** The prefix under which some of the sites serve their applications. */
    private static final String MOUNT = "/m";

    private static final List<String> REFUSALS = List.of(
            "'allow': '192.0.2.0/24'",
            "'respond': 403",
            "'auth': {'users': {'anna': '$2b$10$abcdefghijklmnopqrstuuqflPDzB6gcMhKa1rZqKiun2YGL5sa2u'}}");

    /**
     * @param outer the condition of the refusing filter in the application at the root, where @ stands for the site's prefix. Null if it
     *     has no such filter
     * @param innerPath the path of a second application that leads to the same program; null for none
     * @param covers the paths of the program that no request may reach. It is stated without any help from the code under test
     */
    private record Protection(String name, String outer, String innerPath, Predicate<String> covers) {}

    private static final List<Protection> PROTECTIONS = List.of(
            new Protection("when", "'when': {'paths': '@/admin'},", null, PathFuzzIT::isAdmin),
            new Protection("unless", "'unless': {'paths': '@/api'},", null, path -> !within(path, "/api")),
            new Protection(
                    "exact",
                    "'when': {'exact-paths': '@/admin/index.php'},",
                    null,
                    path -> asOnWindows(path).equals("/admin/index.php")),
            new Protection(
                    "scripts",
                    "'when': {'suffixes': '.php'},",
                    null,
                    path -> asOnWindows(path).endsWith(".php")),
            new Protection("assets", "'unless': {'suffixes': '.css'},", null, path -> !path.endsWith(".css")),
            new Protection("closed-route", null, "/admin", PathFuzzIT::isAdmin),
            new Protection("open-route", "", "/api", path -> !within(path, "/api")));

    /** @param filter null if there is none, or if the whole site is served under {@code prefix} */
    private record Rewrite(String name, String prefix, String filter) {}

    private static final List<Rewrite> REWRITES = List.of(
            new Rewrite("direct", "", null),
            new Rewrite("alias", "", "{'when': {'paths': ['/old', '/api/old']}, 'rewrite': {'path': '/'}}"),
            new Rewrite("moved", "", "{'when': {'paths': '/api/old'}, 'rewrite': {'path': '/admin'}}"),
            new Rewrite("page", "", "{'when': {'exact-paths': '/api/a.css'}, 'rewrite': {'path': '/admin/index.php'}}"),
            new Rewrite("mounted", MOUNT, null));

    private static final List<String> STARTS = List.of("", "", "/api", "/api", "/old", "/api/old", "/x", "/index.php");
    private static final List<String> NAMES = List.of(
            "admin",
            "admin",
            "admin",
            "ADMIN",
            "Index.PHP",
            "api",
            "api",
            "old",
            "m",
            "x",
            "a.css",
            "a.css",
            "index.php",
            "admin.php",
            "..",
            "..",
            ".",
            "");
    private static final List<String> SEPARATORS =
            List.of("//", "///", "\\", "/\\", "%2f", "%2F", "%5c", "%252f", "%c0%af", ";/", "/;/", "/./", "/%2f", "");
    private static final List<String> NOISE = List.of(
            ";",
            ";a=b",
            ";.css",
            "%3b",
            "%3f",
            "%3f.css",
            "%23",
            "%23.css",
            "%20",
            "%09",
            "%0a",
            ".",
            ".",
            "%20.",
            "%25",
            "%2500",
            ":80",
            "@x",
            "%ff",
            "%c3%a9",
            "::$DATA",
            ":$i30:$INDEX_ALLOCATION",
            "%3a%3a%24DATA",
            ";" + "long".repeat(20),
            "%2flong".repeat(15));
    private static final List<String> QUERIES = List.of("?page=users", "?/../admin", "?a.css", "?X-Amz-Signature=0");

    private static final Pattern STREAM = Pattern.compile("(?<=[^/:]):[^/:]*:\\$[^/]*");
    private static final Pattern PADDING = Pattern.compile("(?<=[^/. ])[. ]+(?=/|$)");
    private static final Set<Integer> STATUSES = Set.of(200, 301, 308, 400, 401, 403, 404);
    private static final String HTTP_1 = "HTTP/1.1";
    private static final String HTTP_2 = "HTTP/2";

    private interface Connection {
        Reply get(String host, String target) throws Exception;
    }

    private record FuzzedSite(String program, Protection protection, Rewrite rewrite) {
        String name() {
            return program + "-" + protection.name + "-" + rewrite.name;
        }

        String host() {
            return name() + ".test";
        }
    }

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final int cases = Integer.getInteger("scrimp.test.cases", TestSize.of(4_000, 100_000));
    private final int port = Ports.listen();
    private final List<FuzzedSite> sites = new ArrayList<>();

    /** For each site with a hole, the shortest request that went through it. */
    private final Map<String, String> holes = new ConcurrentSkipListMap<>();

    private final Map<String, Integer> outcomes = new ConcurrentSkipListMap<>();

    private final AtomicInteger finished = new AtomicInteger();
    private long startNanos;

    @Test
    @Tag(Part.SLOW)
    @Timeout(value = 365, unit = TimeUnit.DAYS) // The real limit depends on the number of cases; see LIMIT_PER_CASE.
    void noApplicationFindsAProtectedPathInARequestThatHasSkippedItsFilter() throws Exception {
        assumeModules(FILES);
        long seed = Long.getLong("scrimp.test.seed", 1);
        Map<String, String> programs = PathParsers.start(rig, directory);
        startBalancer(programs);

        List<Callable<Void>> clients = new ArrayList<>();
        for (int i = 0; i < CLIENTS; i++) {
            Random random = new Random(seed * CLIENTS + i);
            boolean byHttp2 = i % 2 == 0;
            clients.add(() -> {
                int left = cases / CLIENTS;
                while (left > 0) {
                    int most = Math.min(left, CASES_PER_CONNECTION);
                    left -= byHttp2 ? sendByHttp2(random, most) : sendByHttp1(random, most);
                }
                return null;
            });
        }
        ExecutorService threads = Executors.newFixedThreadPool(CLIENTS);
        Duration limit = PATIENCE.plus(LIMIT_PER_CASE.multipliedBy(cases));
        startNanos = System.nanoTime();
        try {
            for (Future<Void> client : threads.invokeAll(clients, limit.toSeconds(), TimeUnit.SECONDS)) {
                assertThat(client.isCancelled())
                        .as("the run has exceeded its limit of " + limit)
                        .isFalse();
                client.get();
            }
        } finally {
            threads.shutdownNow();
        }

        System.out.println(progress(finished.get()) + ": " + outcomes);
        assertThat(holes).as("seed " + seed).isEmpty();
        // A load balancer that refused everything would have no hole either.
        for (String program : programs.keySet()) {
            assertThat(outcomes.getOrDefault(program + " by " + HTTP_1, 0)).isGreaterThan(cases / 100);
            assertThat(outcomes.getOrDefault(program + " by " + HTTP_2, 0)).isGreaterThan(cases / 100);
        }
    }

    private void startBalancer(Map<String, String> programs) throws Exception {
        List<String> applications = new ArrayList<>();
        programs.forEach((program, target) -> {
            for (Protection protection : PROTECTIONS) {
                for (Rewrite rewrite : REWRITES) {
                    FuzzedSite site = new FuzzedSite(program, protection, rewrite);
                    String refusal = REFUSALS.get(sites.size() % REFUSALS.size());
                    sites.add(site);
                    applications.add(application(site, "", protection.outer, refusal, target));
                    if (protection.innerPath != null) {
                        String condition = protection.outer == null ? "" : null;
                        applications.add(application(site, protection.innerPath, condition, refusal, target));
                    }
                }
            }
        });
        JsonNode json = new ObjectMapper().readTree(applications.toString().replace('\'', '"'));
        new Site(rig, directory)
                .balancer(
                        config -> config.putObject("load-balancer-config").set("static-backends", json),
                        Rig.smallJvmWith("-XX:TieredStopAtLevel=" + (cases < CASES_FOR_FULL_COMPILER ? 1 : 4)));
        Waiting.until(
                "PHP answers",
                () -> HttpClientConnection.get(port, "php-when-direct.test", "/")
                                .status()
                        == 200);
    }

    /** @param condition that of the refusing filter; null for no such filter */
    private String application(FuzzedSite site, String path, String condition, String refusal, String target) {
        String prefix = site.rewrite.prefix;
        List<String> filters = new ArrayList<>();
        if (condition != null) {
            filters.add("{" + condition.replace("@", prefix) + refusal + "}");
        }
        // The order of the filters must not matter.
        int place = sites.size() % 2 == 0 ? 0 : filters.size();
        if (site.rewrite.filter != null) {
            filters.add(place, site.rewrite.filter);
        } else if (!prefix.isEmpty()) {
            filters.add(place, "{'rewrite': {'path': '" + (path.isEmpty() ? "/" : path) + "'}}");
        }
        return "{'name': '%s', 'listen-port': %d, 'domains': '%s', 'paths': '%s', 'filters': %s, %s}"
                .formatted(
                        site.name() + path.replace('/', '-'),
                        port,
                        site.host(),
                        (prefix + path).isEmpty() ? "/" : prefix + path,
                        filters,
                        target);
    }

    private int sendByHttp1(Random random, int most) throws Exception {
        try (HttpClientConnection connection = new HttpClientConnection(port)) {
            return send(random, most, HTTP_1, connection::get);
        }
    }

    private int sendByHttp2(Random random, int most) throws Exception {
        try (H2Client client = H2Client.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))) {
            return send(random, most, HTTP_2, (host, target) -> getByHttp2(client, host, target));
        }
    }

    private static Reply getByHttp2(H2Client client, String host, String target) throws Exception {
        H2Client.Response response = client.fetch(host, target);
        assertThat(response.head()).as("the response to %s%s", host, target).isNotEmpty();
        Map<String, String> headers = new HashMap<>();
        for (String field : response.head()) {
            String[] nameAndValue = field.split(": ", 2);
            headers.put(nameAndValue[0], nameAndValue[1]);
        }
        if (client.isGoingAway()) {
            headers.put("connection", "close");
        }
        return new Reply(response.status(), headers, new String(response.body(), StandardCharsets.ISO_8859_1));
    }

    /** Sends requests until the load balancer closes the connection, and returns their number. */
    private int send(Random random, int most, String version, Connection connection) throws Exception {
        for (int sent = 1; sent <= most; sent++) {
            FuzzedSite site = pick(random, sites);
            String target = (version.equals(HTTP_1) && random.nextInt(10) == 0 ? "http://" + site.host() : "")
                    + target(random, site.rewrite.prefix);
            Reply reply = connection.get(site.host(), target);
            check(site, target, version, reply);
            int count = finished.incrementAndGet();
            if (count % CASES_PER_REPORT == 0) {
                System.out.println(progress(count));
            }
            if ("close".equals(reply.headers().get("connection"))) {
                return sent;
            }
        }
        return most;
    }

    private String progress(int count) {
        long perSecond = count * 1_000_000_000L / (System.nanoTime() - startNanos);
        return "%d of %d cases, %d a second, %d of %d sites with holes %s"
                .formatted(count, cases, perSecond, holes.size(), sites.size(), holes);
    }

    private void check(FuzzedSite site, String target, String version, Reply reply) {
        if (!STATUSES.contains(reply.status())) {
            fail("%s%s by %s got the status %d", site.host(), target, version, reply.status());
        }
        outcomes.merge(reply.status() == 200 ? site.program + " by " + version : "" + reply.status(), 1, Integer::sum);
        if (reply.status() != 200) {
            return;
        }
        String header = reply.headers().get(PathParsers.HEADER);
        for (String path : header == null ? List.of(reply.body()) : PathParsers.paths(header)) {
            if (site.protection.covers.test(path)) {
                holes.merge(
                        site.name(),
                        target + " by " + version + " is read as " + path + "\n",
                        (known, found) -> known.length() <= found.length() ? known : found);
            }
        }
    }

    private static String target(Random random, String prefix) {
        StringBuilder target = new StringBuilder(random.nextInt(8) == 0 ? "/" : "")
                .append(prefix)
                .append(pick(random, STARTS));
        // Half of the targets are nearly ordinary, so that they get far.
        int oddness = random.nextBoolean() ? 3 : 12;
        for (int segments = 1 + random.nextInt(4); segments > 0; segments--) {
            target.append(!target.isEmpty() && random.nextInt(oddness) == 0 ? pick(random, SEPARATORS) : "/");
            boolean escapes = random.nextInt(oddness) == 0;
            for (char letter : pick(random, NAMES).toCharArray()) {
                String escape = random.nextInt(4) == 0 ? "%25" : "%";
                target.append(
                        escapes && random.nextBoolean()
                                ? escape + HexFormat.of().toHexDigits((byte) letter)
                                : letter);
            }
            target.append(random.nextInt(2 * oddness) == 0 ? pick(random, NOISE) : "");
        }
        return target + (random.nextInt(3) == 0 ? pick(random, QUERIES) : "");
    }

    /** PHP frameworks also serve their pages below {@code /index.php}. */
    private static boolean isAdmin(String path) {
        return within(asOnWindows(path), "/admin") || within(asOnWindows(path), "/index.php/admin");
    }

    /** Windows ignores case, and a stream, dots and spaces at the end of a name. */
    private static String asOnWindows(String path) {
        return PADDING.matcher(STREAM.matcher(path).replaceAll(""))
                .replaceAll("")
                .toLowerCase(Locale.ROOT);
    }

    private static boolean within(String path, String directory) {
        return path.equals(directory) || path.startsWith(directory + "/");
    }

    private static <T> T pick(Random random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
