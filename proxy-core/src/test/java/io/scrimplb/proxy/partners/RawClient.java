package io.scrimplb.proxy.partners;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;

import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;

/** A client that sends exactly the given bytes and reads responses strictly. A read fails after {@code PATIENCE}. */
public final class RawClient implements AutoCloseable {
    private final Socket socket;
    private final OutputStream out;
    private final WireReader reader;

    private RawClient(Socket socket) throws IOException {
        this.socket = socket;
        this.out = socket.getOutputStream();
        this.reader = new WireReader(socket.getInputStream());
    }

    public static RawClient connect(InetSocketAddress address) {
        return connect(address, 0);
    }

    /** Connects with a small receive buffer, so that little data fits between the proxy and this client. */
    public static RawClient connect(InetSocketAddress address, int receiveBufferBytes) {
        try {
            Socket socket = new Socket();
            if (receiveBufferBytes > 0) {
                socket.setReceiveBufferSize(receiveBufferBytes);
                socket.setSendBufferSize(receiveBufferBytes);
            }
            socket.connect(address, PATIENCE_MILLIS);
            return over(TlsAddresses.clientOf(socket, address));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Uses an open connection. */
    public static RawClient over(Socket connected) throws IOException {
        connected.setTcpNoDelay(true);
        connected.setSoTimeout(PATIENCE_MILLIS);
        return new RawClient(connected);
    }

    /** Connects with TLS. */
    public static RawClient connect(InetSocketAddress address, SSLContext context, UnaryOperator<SSLParameters> how)
            throws IOException {
        Socket plain = new Socket();
        plain.connect(address, PATIENCE_MILLIS);
        return over(plain, context, how);
    }

    /** Starts TLS on an open connection. */
    public static RawClient over(Socket plain, SSLContext context, UnaryOperator<SSLParameters> how)
            throws IOException {
        plain.setTcpNoDelay(true);
        plain.setSoTimeout(PATIENCE_MILLIS);
        SSLSocket socket = (SSLSocket) context.getSocketFactory()
                .createSocket(plain, plain.getInetAddress().getHostAddress(), plain.getPort(), true);
        try {
            socket.setSSLParameters(how.apply(socket.getSSLParameters()));
            socket.startHandshake();
            return new RawClient(socket);
        } catch (IOException e) {
            plain.close();
            throw e;
        }
    }

    public SSLSession session() {
        return ((SSLSocket) socket).getSession();
    }

    /** The application protocol of the TLS session; empty for none. */
    public String protocol() {
        return ((SSLSocket) socket).getApplicationProtocol();
    }

    public RawClient send(String text) throws IOException {
        return send(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    public RawClient send(byte[] bytes) throws IOException {
        out.write(bytes);
        return this;
    }

    /** Sends a head with these lines. Adds CRLF and the empty line. */
    public RawClient head(String... lines) throws IOException {
        return send(String.join("\r\n", lines) + "\r\n\r\n");
    }

    /** Sends as much as the proxy takes. A proxy that has refused the request may have closed already. */
    public RawClient sendAsFarAsTaken(byte[] bytes) {
        try {
            out.write(bytes);
        } catch (IOException ignored) {
            // The test only checks the response.
        }
        return this;
    }

    /** Sends {@code GET target} for a host and reads the response. */
    public RawResponse get(String host, String target, String... headerLines) throws IOException {
        StringBuilder request = new StringBuilder("GET " + target + " HTTP/1.1\r\nHost: " + host + "\r\n");
        for (String line : headerLines) {
            request.append(line).append("\r\n");
        }
        send(request.append("\r\n").toString());
        return response("GET");
    }

    /** Reads the response to a GET or POST. */
    public RawResponse response() throws IOException {
        return response("GET");
    }

    /** Reads the response to a request with this method, including 1xx responses before it. */
    public RawResponse response(String requestMethod) throws IOException {
        List<MessageHead> interim = new ArrayList<>();
        MessageHead head = responseHead();
        while (head.status() < 200 && head.status() != 101) {
            interim.add(head);
            head = responseHead();
        }
        ReceivedBody body = body(requestMethod, head);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        byte[] chunk = new byte[8192];
        boolean complete = true;
        try {
            for (int count = body.read(chunk); count >= 0; count = body.read(chunk)) {
                bytes.write(chunk, 0, count);
            }
        } catch (EOFException | SocketException cut) {
            complete = false;
        }
        return new RawResponse(
                List.copyOf(interim), head, body.framing(), bytes.toByteArray(), complete, body.trailers());
    }

    /** Reads the next response head, which may be a 1xx. */
    public MessageHead responseHead() throws IOException {
        return reader.head().orElseThrow(() -> new EOFException("closed without a response"));
    }

    /** The body after a head, as a stream. */
    public ReceivedBody body(String requestMethod, MessageHead head) {
        return ReceivedBody.ofResponse(requestMethod, head, reader);
    }

    public byte[] exactly(int length) throws IOException {
        return reader.exactly(length);
    }

    public String exactText(int length) throws IOException {
        return new String(reader.exactly(length), StandardCharsets.ISO_8859_1);
    }

    /** Reads until the proxy closes or resets the connection. */
    public String untilClosed() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        byte[] chunk = new byte[8192];
        try {
            for (int count = 0; count >= 0; count = reader.read(chunk, 0, chunk.length)) {
                bytes.write(chunk, 0, count);
            }
        } catch (SocketException reset) {
            // The client saw what came before the reset.
        }
        return bytes.toString(StandardCharsets.ISO_8859_1);
    }

    /** Reads until the proxy closes, or is silent for this long. */
    public String untilClosedOrSilentFor(Duration time) throws IOException {
        socket.setSoTimeout((int) time.toMillis());
        StringBuilder text = new StringBuilder();
        try {
            for (int b = reader.read(); b >= 0; b = reader.read()) {
                text.append((char) b);
            }
        } catch (SocketTimeoutException | SocketException over) {
            // The client saw what came before.
        } finally {
            socket.setSoTimeout(PATIENCE_MILLIS);
        }
        return text.toString();
    }

    /** Whether the proxy closes the connection within this time without sending anything more. */
    public boolean closedWithin(Duration limit) throws IOException {
        socket.setSoTimeout((int) limit.toMillis());
        try {
            return reader.read() < 0;
        } catch (SocketTimeoutException open) {
            return false;
        } catch (SocketException reset) {
            return true;
        } finally {
            socket.setSoTimeout(PATIENCE_MILLIS);
        }
    }

    /** Whether neither a byte nor the end of the connection has arrived so far. */
    public boolean isSilent() throws IOException {
        return silentFor(Duration.ofMillis(20));
    }

    /** Whether neither a byte nor the end of the connection arrives for this long. */
    public boolean silentFor(Duration time) throws IOException {
        socket.setSoTimeout((int) time.toMillis());
        try {
            reader.read();
            return false;
        } catch (SocketTimeoutException silent) {
            return true;
        } catch (SocketException reset) {
            return false;
        } finally {
            socket.setSoTimeout(PATIENCE_MILLIS);
        }
    }

    /** Ends the client's output. It can still read. */
    public RawClient halfClose() throws IOException {
        socket.shutdownOutput();
        return this;
    }

    /** Ends the connection with a reset. */
    public void reset() throws IOException {
        socket.setSoLinger(true, 0);
        socket.close();
    }

    public OutputStream out() {
        return out;
    }

    public WireReader reader() {
        return reader;
    }

    public InetSocketAddress localAddress() {
        return (InetSocketAddress) socket.getLocalSocketAddress();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
