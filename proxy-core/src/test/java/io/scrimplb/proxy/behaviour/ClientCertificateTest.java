package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.proxy.ProxyOptions.TlsEngine;
import io.scrimplb.proxy.partners.H2Client;
import io.scrimplb.proxy.partners.H2Frame;
import io.scrimplb.proxy.partners.Hpack;
import io.scrimplb.proxy.partners.MessageHead;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.partners.RecordingEndpoint;
import io.scrimplb.proxy.partners.TestAuthority;
import io.scrimplb.proxy.spec.CertificateSpec;
import io.scrimplb.proxy.spec.ClientCertificateSpec;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Applications that need a client certificate, beside others at the same port and with the same server certificate. */
final class ClientCertificateTest {
    private static final String SECURE = "secure";
    private static final String CLOSED = "closed.apps.example";
    private static final String OPEN = "open.apps.example";
    private static final List<String> VERSIONS = List.of("TLSv1.3", "TLSv1.2");
    private static final CertificateSpec SERVER = TestAuthority.SHARED.ec("*.apps.example");
    private static final TestAuthority STAFF = new TestAuthority();
    private static final CertificateSpec ANNA = STAFF.commonName("anna");
    private static final FilterSpec ONLY_STAFF = new ClientCertificateSpec(List.of(STAFF.certificate()));
    /** Its authority has the same name as ours. */
    private static final CertificateSpec FORGED = new TestAuthority().ec("anna");

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final RecordingEndpoint closed = proxy.with(RecordingEndpoint.start());
    private final RecordingEndpoint open = proxy.with(RecordingEndpoint.start());

    private SpecBuilder site(FilterSpec... filters) {
        return SpecBuilder.web()
                .https(SECURE, SpecBuilder.anyPort())
                .certificates(SERVER)
                .upstream("closed", closed.address())
                .filters(filters)
                .upstream("open", open.address())
                .route(SpecBuilder.WEB, CLOSED, "/", "closed")
                .route(SECURE, "*.apps.example", "/", "closed")
                .route(SECURE, OPEN, "/", "open");
    }

    private InetSocketAddress address() {
        return proxy.address(SECURE);
    }

    private static TlsClient showing(CertificateSpec own, String host) {
        return new TlsClient(
                TestAuthority.SHARED.server(own), TlsClient.asking(host).how());
    }

    private RawResponse get(TlsClient tls, String host, String path, String... headers) throws IOException {
        try (RawClient client = tls.connect(address())) {
            return client.get(host, path, headers);
        }
    }

    private H2Client http2(TlsClient tls) throws IOException {
        SSLSocket socket = (SSLSocket) tls.context()
                .getSocketFactory()
                .createSocket(address().getAddress(), address().getPort());
        socket.setSSLParameters(tls.offering("h2").how().apply(socket.getSSLParameters()));
        return H2Client.over(socket);
    }

    private static int request(H2Client client, String host) throws IOException {
        int stream = client.newStream();
        client.send(H2Frame.headers(
                stream, true, Hpack.block(":method: GET", ":scheme: https", ":authority: " + host, ":path: /")));
        return stream;
    }

    private static int status(H2Client client, String host) throws IOException {
        return client.response(request(client, host)).status();
    }

    @EveryEngine
    void theApplicationLearnsWhoCallsAndNothingThatTheClientClaims(TlsEngine engine) throws Exception {
        proxy.by(engine).start(site(ONLY_STAFF));

        for (String version : VERSIONS) {
            RawResponse response = get(
                    showing(ANNA, CLOSED).versions(version),
                    CLOSED,
                    "/",
                    "X-Client-Subject: CN=root",
                    "X_Client_Subject: CN=root",
                    "Client-Cert-Chain: :cm9vdA==:");

            assertThat(response.status()).isEqualTo(200);
            MessageHead head = closed.next().head();
            assertThat(head.all("X-Client-Subject")).containsExactly("CN=anna");
            assertThat(head.all("X_Client_Subject")).isEmpty();
            assertThat(head.all("Client-Cert-Chain")).isEmpty();
            assertThat(head.all("Client-Cert"))
                    .containsExactly(":"
                            + Base64.getEncoder()
                                    .encodeToString(ANNA.chain().get(0).getEncoded()) + ":");
        }
    }

    /** The JDK's library would accept it, but would let any stranger choose handshakes that cost far more time and memory. */
    @Test
    void aClientWithAKeyThatBoringSslCannotAcceptIsToldWhichKeysWork() throws Exception {
        proxy.by(TlsEngine.OPENSSL).start(site(ONLY_STAFF));

        RawResponse response = get(showing(STAFF.withKey("Ed25519", "anna"), CLOSED), CLOSED, "/");

        assertThat(response.status()).isEqualTo(403);
        assertThat(response.text()).contains("RSA, P-256 or P-384", "Ed25519");
    }

    @EveryEngine
    void othersAreToldWhyTheyAreRefused(TlsEngine engine) throws Exception {
        proxy.by(engine).start(site(ONLY_STAFF));
        List<X509Certificate> borrowed =
                List.of(FORGED.chain().get(0), ANNA.chain().get(0), STAFF.certificate());

        Map.of(
                        TlsClient.asking(CLOSED), "requires a client certificate",
                        showing(FORGED, CLOSED), "does not accept",
                        showing(new CertificateSpec("", borrowed, FORGED.key()), CLOSED), "does not accept",
                        showing(STAFF.expired("anna"), CLOSED), "has expired")
                .forEach((client, reason) -> assertThat(VERSIONS).allSatisfy(version -> {
                    RawResponse response = get(client.versions(version), CLOSED, "/");
                    assertThat(response.status()).isEqualTo(403);
                    assertThat(response.text()).contains(reason);
                }));
        try (RawClient plain = proxy.client()) {
            assertThat(plain.get(CLOSED, "/").text()).contains("requires https");
        }
        assertThat(closed.requests()).isEmpty();
    }

    @EveryEngine
    void aCertificateWithoutItsKeyAndAnEndlessChainFailTheHandshake(TlsEngine engine) throws Exception {
        proxy.by(engine).start(site(ONLY_STAFF));
        List<X509Certificate> endless = new ArrayList<>(ANNA.chain());
        for (int i = 0; i < 5; i++) {
            endless.add(STAFF.commonName("filler " + i).chain().get(0));
        }

        for (CertificateSpec shown : List.of(
                new CertificateSpec("", ANNA.chain(), FORGED.key()), new CertificateSpec("", endless, ANNA.key()))) {
            assertThatThrownBy(() -> get(showing(shown, CLOSED).versions("TLSv1.2"), CLOSED, "/"))
                    .isInstanceOf(IOException.class)
                    .isNotInstanceOf(SocketTimeoutException.class);
        }
        assertThat(closed.requests()).isEmpty();
    }

    @EveryEngine
    void aSharedConnectionLeadsOnlyToTheHostThatItWasMadeFor(TlsEngine engine) throws Exception {
        proxy.by(engine).start(site(ONLY_STAFF));

        for (String first : List.of(OPEN, "other.apps.example", "")) {
            try (H2Client client = http2(showing(ANNA, first))) {
                assertThat(status(client, OPEN)).isEqualTo(200);
                assertThat(status(client, CLOSED)).isEqualTo(421);
            }
            assertThat(get(showing(ANNA, first), CLOSED, "/").status()).isEqualTo(421);
        }
        assertThat(closed.requests()).isEmpty();
        try (H2Client client = http2(showing(ANNA, CLOSED))) {
            assertThat(status(client, CLOSED)).isEqualTo(200);
        }
    }

    @EveryEngine
    void connectionsFromBeforeTheFilterAreSentAwayAndTheirSessionsAreAsked(TlsEngine engine) throws Exception {
        proxy.by(engine).start(site());
        TlsClient anna = showing(ANNA, CLOSED);
        TlsClient nobody = TlsClient.asking(CLOSED);

        try (RawClient first = anna.connect(address());
                H2Client second = http2(nobody)) {
            assertThat(first.get(CLOSED, "/").status()).isEqualTo(200);
            assertThat(status(second, CLOSED)).isEqualTo(200);

            proxy.swap(site(ONLY_STAFF));

            assertThat(first.get(CLOSED, "/").status()).isEqualTo(421);
            assertThat(first.closedWithin(PATIENCE)).isTrue();
            request(second, CLOSED);
            second.next(H2Frame.GOAWAY, 0);
        }
        assertThat(get(nobody, CLOSED, "/").status()).isEqualTo(403);
        assertThat(get(anna, CLOSED, "/").status()).isEqualTo(200);
    }

    @EveryEngine
    void resumedSessionsAndOpenConnectionsAreJudgedByThePresentAuthorities(TlsEngine engine) throws Exception {
        proxy.by(engine).start(site(ONLY_STAFF));

        for (String version : VERSIONS) {
            proxy.swap(site(ONLY_STAFF));
            TlsClient anna = showing(ANNA, CLOSED).versions(version);
            try (RawClient kept = anna.connect(address())) {
                assertThat(kept.get(CLOSED, "/").status()).isEqualTo(200);
                assertThat(get(anna, CLOSED, "/").status()).isEqualTo(200);

                proxy.swap(site(new ClientCertificateSpec(List.of(TestAuthority.SHARED.certificate()))));

                assertThat(kept.get(CLOSED, "/").status()).isEqualTo(403);
                assertThat(get(anna, CLOSED, "/").status()).isEqualTo(403);
            }
        }
    }

    @Test
    void onlyHostsThatNeedACertificateAskForOne() throws Exception {
        Condition admin =
                new Condition(List.of(CLOSED), List.of("/admin"), List.of(), List.of(), List.of(), List.of(), Map.of());
        proxy.start(site(new ConditionalSpec(admin, List.of(), ONLY_STAFF)));

        for (String host : List.of(CLOSED, OPEN, "other.apps.example")) {
            try (RawClient client = showing(ANNA, host).connect(address())) {
                assertThat(client.session().getLocalCertificates() != null)
                        .as("asked for " + host)
                        .isEqualTo(host.equals(CLOSED));
            }
        }
        assertThat(get(TlsClient.asking(CLOSED), CLOSED, "/").status()).isEqualTo(200);
        assertThat(get(TlsClient.asking(CLOSED), CLOSED, "/admin").status()).isEqualTo(403);

        proxy.swap(site(ONLY_STAFF));
        try (RawClient client = showing(ANNA, OPEN).connect(address())) {
            assertThat(client.session().getLocalCertificates())
                    .as("a wildcard cannot make another application's host ask")
                    .isNull();
        }
    }

    @Test
    void singleCertificatesCanBeTrustedAndAnyNameFitsIntoTheHeader() throws Exception {
        CertificateSpec odd = STAFF.commonName("Jürgen\r\nX-Admin: 1 ");
        proxy.start(site(new ClientCertificateSpec(odd.chain())));

        assertThat(get(showing(ANNA, CLOSED), CLOSED, "/").status()).isEqualTo(403);
        assertThat(get(showing(odd, CLOSED), CLOSED, "/").status()).isEqualTo(200);

        MessageHead head = closed.next().head();
        assertThat(head.all("X-Client-Subject")).containsExactly("CN=J\\C3\\BCrgen\\0D\\0AX-Admin: 1\\20");
    }

    @Test
    void theSubjectIsTheUserUnlessThereIsAnotherLogin() throws Exception {
        proxy.start(site(
                DynamicHeadersTest.SHOW_USER,
                ConditionTest.when("paths=/in", DynamicHeadersTest.login("bob")),
                ONLY_STAFF));

        assertThat(get(showing(ANNA, CLOSED), CLOSED, "/").head().all("X-User")).containsExactly("CN=anna");
        assertThat(get(showing(ANNA, CLOSED), CLOSED, "/in").head().all("X-User"))
                .containsExactly("bob");
    }
}
