package io.scrimplb.app.it.stored;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.HttpClientConnection.Reply;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.util.Map;
import java.util.Objects;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;

/**
 * The visitors and the operator of a load balancer.
 *
 * @param address the loopback address of the ports for visitors
 */
record BalancerClient(String address, int httpPort, int httpsPort, int adminPort, String adminToken) {
    private static final ObjectMapper JSON = new ObjectMapper();

    /** @param headers must include {@code Host} */
    Reply visit(boolean tls, String path, Map<String, String> headers) throws IOException, GeneralSecurityException {
        String host = Objects.requireNonNull(headers.get("Host"));
        try (Socket socket = tls ? connectWithTls(host) : connect(address, httpPort)) {
            return exchange(socket, "GET " + path, headers, "");
        }
    }

    Reply visit(String host) throws IOException, GeneralSecurityException {
        return visit(false, "/", Map.of("Host", host));
    }

    /** Returns the certificate of a host, after a handshake in which the load balancer has used its key. */
    Certificate certificate(String host) throws IOException, GeneralSecurityException {
        try (SSLSocket socket = connectWithTls(host)) {
            return socket.getSession().getPeerCertificates()[0];
        }
    }

    /** @param path below {@code /api/v1/} */
    JsonNode get(String path) throws IOException {
        return JSON.readTree(call("GET", path, ""));
    }

    /** @throws IOException unless the call succeeds */
    String call(String method, String path, String body) throws IOException {
        Reply reply = callWith(adminToken, method, path, body);
        if (reply.status() >= 300) {
            throw new IOException(method + " " + path + " failed: " + reply);
        }
        return reply.body();
    }

    Reply callWith(String token, String method, String path, String body) throws IOException {
        Map<String, String> headers = Map.of(
                "Host", "127.0.0.1:" + adminPort,
                "Authorization", "Bearer " + token,
                "Content-Type", "application/json",
                "Content-Length", "" + body.getBytes(UTF_8).length);
        try (Socket socket = connect("127.0.0.1", adminPort)) {
            return exchange(socket, method + " /api/v1/" + path, headers, body);
        }
    }

    private static Reply exchange(Socket socket, String line, Map<String, String> headers, String body)
            throws IOException {
        StringBuilder request = new StringBuilder(line + " HTTP/1.1\r\n");
        headers.forEach((name, value) -> request.append(name + ": " + value + "\r\n"));
        socket.getOutputStream().write((request + "\r\n" + body).getBytes(UTF_8));
        return HttpClientConnection.receive(socket.getInputStream());
    }

    private static Socket connect(String address, int port) throws IOException {
        Socket socket = new Socket(address, port);
        socket.setSoTimeout(PATIENCE_MILLIS);
        return socket;
    }

    /** Trusts every certificate, because those of a sample have expired by the clock of the test. */
    private SSLSocket connectWithTls(String host) throws IOException, GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
        return (SSLSocket) context.getSocketFactory().createSocket(connect(address, httpsPort), host, httpsPort, true);
    }
}
