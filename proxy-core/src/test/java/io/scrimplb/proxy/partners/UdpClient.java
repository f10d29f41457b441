package io.scrimplb.proxy.partners;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;

/** One flow. Texts stand for their bytes. */
public final class UdpClient implements AutoCloseable {
    private static final int REPEAT_MILLIS = 100;

    /** Not connected, because the JDK would send no empty datagram then. */
    private final DatagramSocket socket;

    private final InetSocketAddress to;

    public UdpClient(InetSocketAddress to) {
        this("127.0.0.1", to);
    }

    public UdpClient(String from, InetSocketAddress to) {
        this.to = to;
        try {
            socket = new DatagramSocket(new InetSocketAddress(from, 0));

        } catch (SocketException e) {
            throw new UncheckedIOException(e);
        }
    }

    public void send(String text) throws IOException {
        byte[] bytes = text.getBytes(StandardCharsets.ISO_8859_1);
        socket.send(new DatagramPacket(bytes, bytes.length, to));
    }

    /** The next datagram from the address to which this client sends. */
    public String receive() throws IOException {
        return receive(PATIENCE_MILLIS);
    }

    private String receive(int millis) throws IOException {
        DatagramPacket packet = new DatagramPacket(new byte[65_536], 65_536);
        socket.setSoTimeout(millis);
        // Another test may still send to the socket that had this port before.
        do {
            packet.setLength(65_536);
            socket.receive(packet);
        } while (!packet.getSocketAddress().equals(to));
        return new String(packet.getData(), 0, packet.getLength(), StandardCharsets.ISO_8859_1);
    }

    /** Sends a text once, and returns the next datagram. */
    public String ask(String text) throws IOException {
        send(text);
        return receive();
    }

    /** Repeats a text until it comes back. */
    public void insist(String text) throws IOException {
        for (int i = 0; i < PATIENCE_MILLIS / REPEAT_MILLIS; i++) {
            send(text);
            if (receivesSoon(text)) {
                return;
            }
        }
        throw new AssertionError("no answer to " + text);
    }

    /** Whether a text comes in a moment. Skips others. */
    public boolean receivesSoon(String text) throws IOException {
        try {
            while (!receive(REPEAT_MILLIS).equals(text)) {
                // An answer to an earlier text.
            }
            return true;
        } catch (SocketTimeoutException e) {
            return false;
        }
    }

    @Override
    public void close() {
        socket.close();
    }
}
