package io.scrimplb.app.it.rig;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** A WebSocket to an application of {@link SessionHost}. */
public final class WebSocketClient implements AutoCloseable {
    /** A text with a mask of zeros (RFC 6455, 5.2). */
    private static final byte[] ASKED = {(byte) 0x81, (byte) 0x82, 0, 0, 0, 0, 'h', 'i'};

    private static final byte[] ANSWERED = {(byte) 0x81, 2, 'h', 'i'};

    private final Socket socket;
    private final InputStream in;

    public WebSocketClient(int port, String host) throws IOException {
        socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setSoTimeout(HttpClientConnection.TIMEOUT_MILLIS);
        in = new BufferedInputStream(socket.getInputStream());
        String head = "GET / HTTP/1.1\r\nHost: " + host + "\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n";
        socket.getOutputStream().write(head.getBytes(StandardCharsets.US_ASCII));
        String status = HttpClientConnection.line(in);
        if (!status.startsWith("HTTP/1.1 101 ")) {
            throw new IOException(status);
        }
        HttpClientConnection.headers(in);
    }

    /** Sends a message and waits until it comes back. */
    public boolean echoes() throws IOException {
        socket.getOutputStream().write(ASKED);
        return Arrays.equals(in.readNBytes(ANSWERED.length), ANSWERED);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
