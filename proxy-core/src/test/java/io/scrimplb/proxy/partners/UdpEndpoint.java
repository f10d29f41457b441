package io.scrimplb.proxy.partners;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** An application on loopback that notes each datagram, and sends it back unless it is silent. */
public final class UdpEndpoint implements AutoCloseable {
    private final DatagramSocket socket;
    private final InetSocketAddress address;
    private final Thread thread = new Thread(this::serve, "udp-endpoint");

    /** The last sender of each text. */
    private final Map<String, InetSocketAddress> senders = new ConcurrentHashMap<>();

    private volatile boolean silent;

    /** On an address of its own, so that no other test gets its port after it is closed. */
    public UdpEndpoint() {
        this(new InetSocketAddress(ownHost(), 0));
    }

    public UdpEndpoint(InetSocketAddress at) {
        try {
            socket = new DatagramSocket(at);
            socket.setReceiveBufferSize(1 << 20);
        } catch (SocketException e) {
            throw new UncheckedIOException(e);
        }
        address = (InetSocketAddress) socket.getLocalSocketAddress();
        thread.setDaemon(true);
        thread.start();
    }

    /** A loopback address that the tests in other processes hardly use. */
    public static String ownHost() {
        return "127.51." + ProcessHandle.current().pid() % 250 + ".1";
    }

    public UdpEndpoint silent() {
        silent = true;
        return this;
    }

    private void serve() {
        byte[] bytes = new byte[65_536];
        try {
            while (true) {
                DatagramPacket packet = new DatagramPacket(bytes, bytes.length);
                socket.receive(packet);
                senders.put(new String(bytes, 0, packet.getLength(), StandardCharsets.ISO_8859_1), (InetSocketAddress)
                        packet.getSocketAddress());
                if (!silent) {
                    socket.send(packet);
                }
            }
        } catch (IOException closed) {
            // The test has ended it.
        }
    }

    public InetSocketAddress address() {
        return address;
    }

    /** From where a text came; null if it has not come. */
    public @Nullable InetSocketAddress senderOf(String text) {
        return senders.get(text);
    }

    public boolean got(String text) {
        return senders.containsKey(text);
    }

    /** Sends a text to where an earlier one came from. */
    public void push(String text, String earlier) throws IOException {
        byte[] bytes = text.getBytes(StandardCharsets.ISO_8859_1);
        socket.send(new DatagramPacket(bytes, bytes.length, senders.get(earlier)));
    }

    /** The port is closed when this returns. */
    @Override
    public void close() throws InterruptedException {
        socket.close();
        thread.join();
    }
}
