package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.filter.ClosedFilter;
import io.scrimplb.proxy.partners.AcceptingSocket;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.MessageHead;
import io.scrimplb.proxy.partners.NtlmApplication;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.partners.WireReader;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.DenySpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.transport.address.NetworkSet;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An application that answers twice, or reads only part of a body, harms only its own client. */
class CarelessApplicationTest {
    private static final String SMUGGLING = "a=1GET /admin HTTP/1.1\r\nHost: a.test\r\n\r\n";
    private static final AllowSpec OFFICE = new AllowSpec(List.of("192.0.2.0/24"));
    private static final FilterSpec ADMIN_FOR_OFFICE = new ConditionalSpec(
            new Condition(List.of(), List.of("/admin"), List.of(), List.of(), List.of(), List.of(), Map.of()),
            List.of(),
            OFFICE);

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final List<String> served = new CopyOnWriteArrayList<>();
    private final AcceptingSocket endpoint = proxy.with(AcceptingSocket.start("careless", this::serve));

    /**
     * Answers with the target, and reads three bytes of a body. Repeats its answer to a target below {@code /twice} at the
     * worst moment, which is when the next request has arrived.
     */
    private void serve(Socket socket, int number) throws IOException {
        WireReader reader = new WireReader(socket.getInputStream());
        String late = "";
        for (Optional<MessageHead> next = reader.head(); next.isPresent(); next = reader.head()) {
            MessageHead head = next.get();
            served.add(head.target());
            reader.exactly(head.method().equals("POST") ? 3 : 0);
            String response = "HTTP/1.1 200 OK\r\n" + (head.target().endsWith("/login") ? "Set-Cookie: id=1\r\n" : "")
                    + "Connection-Number: " + number + "\r\nContent-Length: "
                    + head.target().length() + "\r\n\r\n" + head.target();
            socket.getOutputStream().write((late.isEmpty() ? response : late).getBytes(StandardCharsets.US_ASCII));
            late = head.target().startsWith("/twice") ? response : "";
            if (head.lists("Connection", "close")) {
                return;
            }
        }
    }

    private SpecBuilder site() {
        return SpecBuilder.webTo(endpoint.address());
    }

    private static RawResponse post(RawClient client, String body, String lines) throws IOException {
        return client.send("POST / HTTP/1.1\r\nHost: a.test\r\nContent-Length: " + body.length() + "\r\n" + lines
                        + "\r\n" + body)
                .response();
    }

    private static String connection(RawResponse response) {
        return response.head().value("Connection-Number");
    }

    private void assertNothingIsSmuggled(String lines) throws IOException {
        assertThat(post(proxy.client(), SMUGGLING, lines).status()).isEqualTo(200);
        await().until(() -> endpoint.open() == 0);
        assertThat(served).doesNotContain("/admin");
    }

    @ParameterizedTest
    @ValueSource(strings = {"Cookie: id=ann", "Authorization: Bearer ann", "X-Api-Key: ann", "X-Unheard-Of: ann"})
    void aStrangerDoesNotGetThePageOfAClientWithCredentials(String credentials) throws IOException {
        proxy.start(site());
        proxy.client().get("a.test", "/twice", credentials);

        assertThat(proxy.client().get("a.test", "/page").text()).isEqualTo("/page");
        assertThat(proxy.client().get("a.test", "/page", credentials).text()).isEqualTo("/page");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/twice?token=ann", "/twice/login"})
    void aStrangerGetsNeitherThePageOfAQueryNorANewCookie(String target) throws IOException {
        proxy.start(site());
        proxy.client().get("a.test", target);

        assertThat(proxy.client().get("a.test", "/page").text()).isEqualTo("/page");
    }

    @Test
    void aClientWithCredentialsDoesNotGetThePageThatAStrangerChose() throws IOException {
        proxy.start(site());
        proxy.client().get("a.test", "/twice");

        assertThat(proxy.client().get("a.test", "/page", "Cookie: id=ann").text())
                .isEqualTo("/page");
    }

    @Test
    void aStrangerDoesNotGetAProtectedPage() throws IOException {
        proxy.start(site().trusted("127.0.0.1").filters(ADMIN_FOR_OFFICE));
        proxy.client().get("a.test", "/twice", "X-Forwarded-For: 192.0.2.1");

        assertThat(proxy.client()
                        .get("a.test", "/page", "X-Forwarded-For: 198.51.100.1")
                        .text())
                .isEqualTo("/page");
    }

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1", "203.0.113.1"})
    void peopleWhoShareAProxyAndAnAddressAreToldApartByTheirCredentials(String trusted) throws IOException {
        proxy.start(site().trusted(trusted));
        RawClient front = proxy.client();
        String address = "X-Forwarded-For: 192.0.2.1";
        front.get("a.test", "/twice", address, "Cookie: id=ann");
        front.get("a.test", "/twice/login", address);

        assertThat(front.get("a.test", "/page", address, "Cookie: id=bob").text())
                .isEqualTo("/page");
        assertThat(front.get("a.test", "/page", address).text()).isEqualTo("/page");
        assertThat(front.get("a.test", "/page", "X-Forwarded-For: 192.0.2.2", "Cookie: id=ann")
                        .text())
                .isEqualTo("/page");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void aClientKeepsItsConnectionAndAnonymousVisitorsShareOne(int version) throws IOException {
        useHttp(version);
        proxy.start(site().filters(new DenySpec(List.of("192.0.2.0/24"))));
        RawClient ann = proxy.client();
        String own = connection(ann.get("a.test", "/", "Cookie: id=ann", "Accept: text/html"));
        String shared = connection(proxy.client().get("a.test", "/", "Accept-Language: de", "Sec-Fetch-User: ?1"));

        assertThat(connection(ann.get("a.test", "/b?c", "Cookie: id=ann", "Referer: http://a.test/")))
                .isEqualTo(own);
        assertThat(connection(post(ann, "a=1", "Cookie: id=ann\r\n"))).isEqualTo(own);
        assertThat(connection(ann.get("a.test", "/", "Cookie: id=ann"))).isEqualTo(own);
        assertThat(connection(proxy.client().get("a.test", "/")))
                .isEqualTo(shared)
                .isNotEqualTo(own);
        assertThat(connection(proxy.client().get("a.test", "/a.js?v=3&utm_source=x", "X-Amz-Cf-Id: 1")))
                .isEqualTo(shared);
        assertThat(connection(proxy.client().get("a.test", "/a.js?v=3&token=x")))
                .isNotEqualTo(shared);
    }

    private void useHttp(int version) {
        if (version == 2) {
            proxy.overHttp2();
        } else if (version == 3) {
            proxy.overHttp3();
        }
    }

    @Test
    void visitorsWithCookiesWhoComeOneAfterTheOtherOccupyOneWorker() throws IOException {
        proxy.start(site());

        for (int i = 0; i < 8; i++) {
            proxy.client().get("a.test", "/", "Cookie: id=" + i);
            proxy.passTime(Duration.ofMillis(50));
        }

        await().until(() -> endpoint.open() == 1);
    }

    @Test
    void manyClientsWithCookiesLeaveFewIdleConnections() throws IOException {
        proxy.start(site());
        RawClient front = proxy.client();

        for (int i = 0; i < 100; i++) {
            front.get("a.test", "/", "Cookie: id=" + i);
        }

        await().until(() -> endpoint.open() <= 32);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void theRestOfABodyDoesNotReachAProtectedPath(int version) throws IOException {
        useHttp(version);
        proxy.start(site().filters(ADMIN_FOR_OFFICE));

        assertNothingIsSmuggled("");
    }

    @Test
    void theRestOfABodyDoesNotReachAProtectedDomainOfTheSameServer() throws IOException {
        proxy.start(SpecBuilder.web()
                .upstream("admin", endpoint.address())
                .filters(OFFICE)
                .upstream("app", endpoint.address())
                .route("admin.test", "/", "admin")
                .route("a.test", "/", "app"));

        assertNothingIsSmuggled("");
    }

    @Test
    void theRestOfABodyDoesNotReachAClosedPath() throws IOException {
        proxy.start(SpecBuilder.web()
                .upstream("admin")
                .filters(ClosedFilter.DEFINITION_GONE)
                .upstream("app", endpoint.address())
                .route("a.test", "/admin", "admin")
                .route("a.test", "/", "app"));

        assertNothingIsSmuggled("");
    }

    @Test
    void aChildEndsTheConnectionOfABodyWhenItsParentDoes() throws IOException {
        proxy.start(SpecBuilder.bare()
                .listener(
                        new HttpListenerSpec("web", SpecBuilder.anyPort(), false, OptionalInt.empty(), Optional.of("")))
                .upstream("app", endpoint.address())
                .route("a.test", "/", "app"));
        proxy.server().admitParents(NetworkSet.ALL);

        assertNothingIsSmuggled("Connection: close\r\n");
    }

    @Test
    void aClientCannotKeepTheConnectionByPretendingToUseNtlm() throws IOException {
        proxy.start(site().filters(ADMIN_FOR_OFFICE));

        assertNothingIsSmuggled("Authorization: NTLM hello\r\n");
    }

    @Test
    void ntlmWorksWithBodiesOnASiteWithAProtectedPath() throws IOException {
        HttpEndpoint first = proxy.with(HttpEndpoint.start(new NtlmApplication()::handle));
        HttpEndpoint second = proxy.with(HttpEndpoint.start(new NtlmApplication()::handle));
        proxy.start(SpecBuilder.webTo(first.address(), second.address()).filters(ADMIN_FOR_OFFICE));
        RawClient ann = proxy.client();

        assertThat(post(ann, "a=1", "").status()).isEqualTo(401);
        String challenge =
                post(ann, "a=1", "Authorization: NTLM hello\r\n").head().value("WWW-Authenticate");

        assertThat(post(ann, "a=1", "Authorization: " + challenge + " ann\r\n").text())
                .isEqualTo("ann");
        assertThat(post(ann, "a=1", "").text()).isEqualTo("ann");
    }

    @Test
    void anNtlmLoginThroughATrustedProxyServesNoOtherAddress() throws IOException {
        HttpEndpoint application = proxy.with(HttpEndpoint.start(new NtlmApplication()::handle));
        proxy.start(SpecBuilder.webTo(application.address()).trusted("127.0.0.1"));
        RawClient front = proxy.client();
        front.get("a.test", "/", "X-Forwarded-For: 192.0.2.1", "Authorization: Negotiate ann");

        assertThat(front.get("a.test", "/", "X-Forwarded-For: 192.0.2.2").text())
                .isEqualTo("nobody");
        assertThat(front.get("a.test", "/", "X-Forwarded-For: 192.0.2.1").text())
                .isEqualTo("ann");
    }
}
