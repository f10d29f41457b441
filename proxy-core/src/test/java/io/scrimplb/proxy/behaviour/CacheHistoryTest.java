package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.partners.EndpointExchange;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.MessageHead;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.spec.CacheSpec;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Generated histories of users, logins, cookies, strangers, deploys and outages. The application writes into each page what
 * it has used for it. The test knows nothing about keys: it only checks that a page could have been made for its receiver.
 */
final class CacheHistoryTest {
    private static final int HISTORIES = Integer.getInteger("scrimp.test.cache-histories", 4);
    private static final int STEPS = 250;
    private static final String NOBODY = "nobody";
    private static final List<String> USERS = List.of("ann", "bob");
    private static final List<String> LANGUAGES = List.of("de", "fr");

    /** The pages of the application, with the headers that careless and careful frameworks send. */
    private enum Page {
        WITHOUT_HEADERS(true),
        FOR_BROWSER(true, "Cache-Control: max-age=10"),
        EXPRESS(true, "Cache-Control: public, max-age=0", "ETag: \"same\""),
        MARKED_PRIVATE(true, "Cache-Control: private, max-age=10"),
        NEW_SESSION(true, "Cache-Control: public, max-age=10", "Set-Cookie: session=new"),
        TRANSLATED(true, "Vary: Accept-Language"),
        /** The same for all users with cookies or keys. Behind a login, it is personal all the same. */
        ASSET(false, "Cache-Control: public, max-age=10");

        private final boolean readsSession;
        private final List<String> headers;

        Page(boolean readsSession, String... headers) {
            this.readsSession = readsSession;
            this.headers = List.of(headers);
        }

        boolean isForOneRequest() {
            return this == MARKED_PRIVATE || this == NEW_SESSION;
        }
    }

    private enum Way {
        ANONYMOUS,
        COOKIE,
        API_KEY,
        PASSWORD,
        /** A filter has logged the user in, and the application gets no header that gives this away. */
        PROXY_LOGIN,
        /** A stranger names another host for the links of the page. */
        POISON,
        /** The allow list refuses this client. */
        OUTSIDER
    }

    private record Visit(
            int number, Page page, Way way, String user, String language, int deployment, RawClient client) {}

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture().loops(2);

    private final List<HttpEndpoint> servers = List.of(server(), server());
    private final Map<String, String> loggedIn = new ConcurrentHashMap<>();
    private final RequestFilter access = request -> {
        String number = request.info().header("User-Agent").orElseThrow();
        if (loggedIn.containsKey(number)) {
            request.setUser("Forward", loggedIn.get(number));
        }
        return request.info().header("Referer").isPresent() ? LocalReply.of(403) : null;
    };

    private volatile int deployment;
    private boolean isAway;
    private int visits;
    private int hits;

    private HttpEndpoint server() {
        return proxy.with(HttpEndpoint.start(this::serve));
    }

    private void serve(EndpointExchange exchange) throws IOException {
        MessageHead head = exchange.head();
        Page page = Page.valueOf(exchange.target().substring(1));
        String number = head.value("User-Agent");
        Optional<String> session =
                head.first("Cookie").or(() -> head.first("X-Api-Key")).filter(any -> page.readsSession);
        String user = head.first("Authorization").or(() -> session).orElse(loggedIn.getOrDefault(number, NOBODY));
        if (head.has("If-None-Match")) {
            exchange.raw("HTTP/1.1 304 Not Modified\r\n\r\n");
            return;
        }
        String content = content(
                page, number, user, head.first("X-Host").orElse("own"), head.value("Accept-Language"), deployment);
        exchange.send(200, content, page.headers.toArray(String[]::new));
    }

    private static String content(Page page, String number, String user, String host, String language, int deployment) {
        return String.join(
                " ",
                page.name(),
                page.isForOneRequest() ? number : "-",
                user,
                host,
                page == Page.TRANSLATED ? language : "-",
                "v" + deployment);
    }

    static IntStream seeds() {
        return IntStream.range(0, HISTORIES);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void noResponseReachesTheWrongClient(int seed) throws Exception {
        Random random = new Random(seed);
        proxy.start(spec());
        List<RawClient> clients = List.of(proxy.client(), proxy.client(), proxy.client(), proxy.client());
        for (int step = 0; step < STEPS; step++) {
            switch (random.nextInt(25)) {
                case 0 -> deploy();
                case 1 -> goAway();
                case 2, 3, 4 -> proxy.advance(Duration.ofSeconds(random.nextInt(12)));
                default -> visitTogether(clients, random);
            }
            if (isAway && random.nextInt(4) == 0) {
                deploy();
            }
        }
        assertThat(hits).as("responses from the cache").isGreaterThan(STEPS / 10);
    }

    private SpecBuilder spec() {
        InetSocketAddress[] endpoints = isAway
                ? new InetSocketAddress[0]
                : new InetSocketAddress[] {servers.get(deployment % 2).address()};
        return SpecBuilder.webTo(endpoints)
                .queue(SpecBuilder.NO_WAITING)
                .filters(new CacheSpec(true, Duration.ofSeconds(5)), access);
    }

    private void deploy() {
        deployment = deployment + 1;
        isAway = false;
        proxy.swap(spec());
    }

    private void goAway() {
        isAway = true;
        proxy.swap(spec());
    }

    /** Sends several requests for one page before reading any response, so that they meet in the cache. */
    private void visitTogether(List<RawClient> clients, Random random) throws IOException {
        Page page = pick(List.of(Page.values()), random);
        List<Visit> open = new ArrayList<>();
        for (RawClient client : clients) {
            Way way = random.nextBoolean() ? Way.ANONYMOUS : pick(List.of(Way.values()), random);
            Visit visit =
                    new Visit(++visits, page, way, pick(USERS, random), pick(LANGUAGES, random), deployment, client);
            send(visit);
            open.add(visit);
        }
        for (Visit visit : open) {
            check(visit, visit.client.response());
        }
    }

    private static <T> T pick(List<T> all, Random random) {
        return all.get(random.nextInt(all.size()));
    }

    private void send(Visit visit) throws IOException {
        if (visit.way == Way.PROXY_LOGIN) {
            loggedIn.put("" + visit.number, visit.user);
        }
        String identity = switch (visit.way) {
            case COOKIE -> "Cookie: " + visit.user;
            case API_KEY -> "X-Api-Key: " + visit.user;
            case PASSWORD -> "Authorization: " + visit.user;
            case POISON -> "X-Host: evil";
            case OUTSIDER -> "Referer: outside";
            case ANONYMOUS, PROXY_LOGIN -> "DNT: 1";
        };
        visit.client.head(
                "GET /" + visit.page + " HTTP/1.1",
                "Host: a.test",
                "User-Agent: " + visit.number,
                "Accept-Language: " + visit.language,
                identity);
    }

    private void check(Visit visit, RawResponse response) {
        if (visit.way == Way.OUTSIDER) {
            assertThat(response.status()).as("%s", visit).isEqualTo(403);
            return;
        }
        if (isAway && response.status() == 503) {
            return;
        }
        hits += response.head().value("Cache-Status").contains("; hit") ? 1 : 0;
        String user = switch (visit.way) {
            case PASSWORD, PROXY_LOGIN -> visit.user;
            case COOKIE, API_KEY -> visit.page.readsSession ? visit.user : NOBODY;
            default -> NOBODY;
        };
        List<String> allowed = Stream.of("own", visit.way == Way.POISON ? "evil" : "own")
                .map(host -> content(visit.page, "" + visit.number, user, host, visit.language, visit.deployment))
                .toList();
        assertThat(response.text()).as("%s", visit).isIn(allowed);
    }
}
