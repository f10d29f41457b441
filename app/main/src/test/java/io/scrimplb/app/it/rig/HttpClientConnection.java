package io.scrimplb.app.it.rig;

import io.scrimplb.proxy.partners.MessageHead;
import io.scrimplb.proxy.partners.ReceivedBody;
import io.scrimplb.proxy.partners.WireReader;
import io.scrimplb.testing.Patience;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/** One client connection with HTTP/1.1 spoken by hand, so that the Host is ours to choose and nothing is retried. */
public final class HttpClientConnection implements AutoCloseable {
    /** The limit for a connect or a read. */
    static final int TIMEOUT_MILLIS = Patience.onQuietMachine(30_000);

    private final Socket socket;
    private final WireReader reader;

    /** @param headers names in lower case; the last of one name counts */
    public record Reply(int status, Map<String, String> headers, String body) {}

    public HttpClientConnection(int port) throws IOException {
        this(connect(port));
    }

    private HttpClientConnection(Socket connected) throws IOException {
        socket = connected;
        reader = new WireReader(connected.getInputStream());
    }

    /** By TLS, for a host that the certificate has to be for. */
    public static HttpClientConnection tls(int port, String host, SSLContext trust) throws IOException {
        Socket plain = connect(port);
        try {
            SSLSocket secure = (SSLSocket) trust.getSocketFactory().createSocket(plain, host, port, true);
            SSLParameters parameters = secure.getSSLParameters();
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
            secure.setSSLParameters(parameters);
            secure.startHandshake();
            return new HttpClientConnection(secure);
        } catch (IOException e) {
            plain.close();
            throw e;
        }
    }

    private static Socket connect(int port) throws IOException {
        Socket socket = new Socket();
        try {
            socket.setTcpNoDelay(true);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), TIMEOUT_MILLIS);
            return socket;
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    /** The certificate that the other side showed. */
    public X509Certificate shown() throws IOException {
        return (X509Certificate) ((SSLSocket) socket).getSession().getPeerCertificates()[0];
    }

    /** One request on a connection of its own. */
    public static Reply get(int port, String host, String path) throws IOException {
        try (HttpClientConnection exchange = new HttpClientConnection(port)) {
            return exchange.get(host, path);
        }
    }

    public Reply get(String host, String path) throws IOException {
        send(host, path);
        return receive();
    }

    public Reply post(String host, String path) throws IOException {
        String request =
                "POST " + path + " HTTP/1.1\r\nHost: " + host + "\r\nUser-Agent: it\r\nContent-Length: 2\r\n\r\nhi";
        socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
        return receive();
    }

    public void send(String host, String path) throws IOException {
        String head = "GET " + path + " HTTP/1.1\r\nHost: " + host + "\r\nUser-Agent: it\r\n\r\n";
        socket.getOutputStream().write(head.getBytes(StandardCharsets.ISO_8859_1));
    }

    public Reply receive() throws IOException {
        return receive(reader);
    }

    /** Reads the last response of a stream. */
    public static Reply receive(InputStream in) throws IOException {
        return receive(new WireReader(in));
    }

    private static Reply receive(WireReader reader) throws IOException {
        MessageHead head = reader.head().orElseThrow(() -> new EOFException("closed without a response"));
        Map<String, String> headers = new LinkedHashMap<>();
        head.fields().forEach(field -> headers.put(field.name().toLowerCase(Locale.ROOT), field.value()));
        byte[] body = ReceivedBody.ofResponse("GET", head, reader).readAllBytes();
        return new Reply(head.status(), headers, new String(body, StandardCharsets.UTF_8));
    }

    public static Map<String, String> headers(InputStream in) throws IOException {
        Map<String, String> headers = new LinkedHashMap<>();
        for (String line = line(in); !line.isEmpty(); line = line(in)) {
            int colon = line.indexOf(':');
            headers.put(
                    line.substring(0, colon).toLowerCase(Locale.ROOT),
                    line.substring(colon + 1).trim());
        }
        return headers;
    }

    /** A line without its end. */
    public static String line(InputStream in) throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream(80);
        for (int b = in.read(); b != '\n'; b = in.read()) {
            if (b < 0) {
                throw new EOFException("connection ended inside a line: '" + line + "'");
            }
            if (b != '\r') {
                line.write(b);
            }
        }
        return line.toString(StandardCharsets.ISO_8859_1);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
