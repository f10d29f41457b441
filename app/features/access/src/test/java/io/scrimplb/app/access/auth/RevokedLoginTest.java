package io.scrimplb.app.access.auth;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoop;
import io.scrimplb.app.access.auth.oidc.TestProvider;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.testing.LocalHttp;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The streams of a user who would no longer pass a password or login end, and those of other users go on. */
final class RevokedLoginTest {
    private static final String HOST = "app.example.com";
    private static final String BOB = AuthSite.basic("bob", "secret");
    private static final String OTHER_HASH = AuthSite.HASH.replace("abcd", "dcba");

    private final Deque<AutoCloseable> partners = new ArrayDeque<>();
    private final List<String> askedFor = new CopyOnWriteArrayList<>();
    private ServerSocket application;
    private AuthSite site;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        application = with(new ServerSocket(0, 0, InetAddress.getLoopbackAddress()));
        application.setSoTimeout(PATIENCE_MILLIS);
        site = with(new AuthSite(directory));
    }

    @AfterEach
    void stop() throws Exception {
        while (!partners.isEmpty()) {
            partners.pop().close();
        }
    }

    private <T extends AutoCloseable> T with(T partner) {
        partners.push(partner);
        return partner;
    }

    private void setFilters(String filters) {
        site.announce(Claims.UNLIMITED, "app", HOST + "/", "'filters': [" + filters + "]", application.getLocalPort());
    }

    private static String users(String annasHash, String... others) {
        return List.of(others).stream()
                .map(name -> ", '" + name + "': '" + AuthSite.HASH + "'")
                .collect(Collectors.joining("", "{'auth': {'users': {'anna': '" + annasHash + "'", "}}}"));
    }

    /** Opens an event stream. */
    private void stream(String lines) throws IOException {
        Socket client = with(site.open("GET /events HTTP/1.1|Host: " + HOST + "|" + lines + "||"));
        Socket served = with(application.accept());
        served.getInputStream().read();
        served.getOutputStream()
                .write("HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n"
                        .getBytes(StandardCharsets.US_ASCII));
        assertThat(new String(client.getInputStream().readNBytes(12), StandardCharsets.US_ASCII))
                .endsWith("200");
    }

    private void assertStreams(int expected) {
        // A loop runs its timers in their order, so its next sweep begins before this one.
        List<CompletableFuture<Boolean>> sweeps = new CopyOnWriteArrayList<>();
        for (Executor thread : site.proxy().threads()) {
            CompletableFuture<Boolean> swept = new CompletableFuture<>();
            var unused =
                    ((EventLoop) thread).schedule(() -> swept.complete(true), Loop.SWEEP_MILLIS, TimeUnit.MILLISECONDS);
            sweeps.add(swept);
        }
        sweeps.forEach(CompletableFuture::join);
        // A sweep first lets the loop read, so on a busy machine it may not have ended the streams yet.
        await().untilAsserted(() -> assertThat(site.proxy().activeExchanges()).isEqualTo(expected));
    }

    @Test
    void aNewPasswordEndsTheStreamsOfStrangers() throws IOException {
        setFilters("");
        stream("Accept: */*");
        stream(AuthSite.basic("anna", "guess"));

        setFilters(users(AuthSite.HASH));

        assertStreams(0);
    }

    @Test
    void aStreamEndsOnlyWhenItsOwnUserIsRemovedOrGetsAnotherPassword() throws IOException {
        setFilters(users(AuthSite.HASH, "bob"));
        stream(AuthSite.ANNA);
        stream(BOB);

        setFilters(users(AuthSite.HASH, "bob", "kim") + ", {'headers': {'response': {'set': {'X-A': 'b'}}}}");
        assertStreams(2);
        setFilters(users(AuthSite.HASH, "kim"));
        assertStreams(1);
        setFilters(users(OTHER_HASH, "kim"));
        assertStreams(0);
    }

    private void useForwardAuth(String path, LocalHttp service) throws Exception {
        site.configure(
                "'logins': [{'name': 'sso', 'domains': '*.example.com', 'url': '" + service.url() + path + "'}]");
        setFilters("{'auth': {'login': 'sso'}}");
    }

    private LocalHttp service() throws IOException {
        return with(new LocalHttp(exchange -> {
            askedFor.add(exchange.getRequestHeaders().getFirst("X-Forwarded-For"));
            LocalHttp.text(exchange, 200, "OK");
        }));
    }

    @Test
    void forwardAuthEndsTheStreamsThatItsServiceHasNotAdmitted() throws Exception {
        LocalHttp service = service();
        setFilters("");
        stream("Accept: */*");

        useForwardAuth("/verify", service);
        assertStreams(0);
        stream("Accept: */*");
        site.operator("other", "other.example.com/", "");
        assertStreams(1);
        useForwardAuth("/verify?group=admins", service);
        assertStreams(0);
    }

    @Test
    void forwardAuthDoesNotLearnThePrivateAddressOfAnUntrustedProxy() throws Exception {
        useForwardAuth("/verify", service());

        stream("X-Forwarded-For: 198.51.100.1");
        stream("X-Forwarded-For: 192.168.1.5");

        assertThat(askedFor).contains("0.0.0.0", "127.0.0.1");
    }

    private CookieClient logIn(TestProvider provider, String name) throws IOException {
        CookieClient browser = new CookieClient(site.port());
        String login = await().until(() -> browser.open("http://" + HOST + "/"), reply -> reply.status() == 302)
                .header("Location");
        browser.open(provider.authorize(login, claims -> claims.put("email", name + "@example.com")));
        stream(browser.cookies(HOST).entrySet().stream()
                .map(Object::toString)
                .collect(Collectors.joining("; ", "Cookie: ", "")));
        return browser;
    }

    @Test
    void aLogoutOrANarrowedRuleEndsTheStreamsOfThatSession() throws Exception {
        TestProvider provider = with(new TestProvider(Clock.systemUTC()));
        site.configure("'logins': [{'name': 'sso', 'domains': '*.example.com', 'oidc': {'issuer': '" + provider.url()
                + "', 'client-id': 'scrimp', 'client-secret': '" + TestProvider.SECRET + "'}}]");
        setFilters("{'auth': {'login': 'sso', 'emails': '@example.com'}}");
        CookieClient laptop = logIn(provider, "anna");
        logIn(provider, "anna");
        logIn(provider, "bob");

        laptop.send("POST", "http://" + HOST + "/.scrimp/login/sso/logout");
        assertStreams(2);
        setFilters("{'auth': {'login': 'sso', 'emails': 'anna@example.com'}}");
        assertStreams(1);
    }
}
