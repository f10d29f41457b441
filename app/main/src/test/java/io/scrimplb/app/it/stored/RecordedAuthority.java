package io.scrimplb.app.it.stored;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Trust;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority.Issued;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Stands in for the ACME server of a recording, and notes as whom the load balancer signs its requests. It fails all of
 * them. The saved account belongs to the server's URL, so the load balancer keeps that URL and comes through a proxy.
 */
final class RecordedAuthority {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final List<JsonNode> signedHeaders = new CopyOnWriteArrayList<>();
    private final TestEndpoint server;
    private final TestEndpoint proxy;

    /** @param directory has the certificate and the key of the recording's server */
    RecordedAuthority(Rig rig, Path directory) throws IOException, GeneralSecurityException {
        server = rig.closing(TestEndpoint.at(
                Trust.showing(identity(directory)).getServerSocketFactory().createServerSocket(),
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                this::answer));
        proxy = rig.closing(TestEndpoint.of((connect, in, out) -> relay(in, out)));
    }

    /** Makes a process send its HTTPS requests here, including those for loopback. */
    Rig.Launch intercept(Rig.Launch launch) {
        return launch.property("https.proxyHost", "127.0.0.1")
                .property("https.proxyPort", proxy.port())
                .property("http.nonProxyHosts", "");
    }

    /** Returns the protected header of each signed request (RFC 8555, 6.2). */
    List<JsonNode> signedHeaders() {
        return List.copyOf(signedHeaders);
    }

    private static Issued identity(Path directory) throws IOException, GeneralSecurityException {
        String key = Files.readString(directory.resolve("pebble.key")).replaceAll("-----.*-----", "");
        var encoded = new PKCS8EncodedKeySpec(Base64.getMimeDecoder().decode(key));
        try (InputStream pem = Files.newInputStream(directory.resolve("pebble.pem"))) {
            var certificate =
                    (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(pem);
            return new Issued(
                    List.of(certificate),
                    new KeyPair(
                            certificate.getPublicKey(),
                            KeyFactory.getInstance("EC").generatePrivate(encoded)));
        }
    }

    private void relay(InputStream in, OutputStream out) throws IOException {
        try (Socket upstream = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            out.write("HTTP/1.1 200 OK\r\n\r\n".getBytes(UTF_8));
            Thread responses = new Thread(() -> {
                try {
                    upstream.getInputStream().transferTo(out);
                } catch (IOException closed) {
                    // One side has ended the connection.
                }
            });
            responses.setDaemon(true);
            responses.start();
            in.transferTo(upstream.getOutputStream());
        }
    }

    private void answer(TestEndpoint.Request request, InputStream in, OutputStream out) throws IOException {
        switch (request.method()) {
            case "GET" ->
                reply(out, "200 OK", """
                    {"newNonce": "%1$s/nonce", "newAccount": "%1$s/new-account", "newOrder": "%1$s/new-order"}
                    """.formatted(
                                "https://" + request.headers().get("host")));
            case "HEAD" -> reply(out, "200 OK", "");
            default -> {
                byte[] body = in.readNBytes(Integer.parseInt(request.headers().getOrDefault("content-length", "0")));
                String header = JSON.readTree(body).required("protected").asText();
                signedHeaders.add(JSON.readTree(Base64.getUrlDecoder().decode(header)));
                reply(out, "503 Service Unavailable", "");
            }
        }
    }

    private static void reply(OutputStream out, String status, String body) throws IOException {
        out.write(("HTTP/1.1 " + status
                        + "\r\nReplay-Nonce: bm9uY2U\r\nContent-Type: application/json\r\nContent-Length: "
                        + body.length() + "\r\n\r\n" + body)
                .getBytes(UTF_8));
    }
}
