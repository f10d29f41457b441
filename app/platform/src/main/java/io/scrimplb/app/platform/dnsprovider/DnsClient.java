package io.scrimplb.app.platform.dnsprovider;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;

/**
 * Sends one message to a name server and waits up to a few seconds for the response.
 *
 * <p>This class replaces dnsjava's resolver, which would keep a thread and a shutdown hook for the life of the process.
 */
final class DnsClient {
    private static final int UDP_TIMEOUT_MILLIS = 2_000;
    private static final int TCP_TIMEOUT_MILLIS = 5_000;

    /** The longest UDP response without EDNS (RFC 1035, 4.2.1). */
    private static final int UDP_BYTES = 512;

    private DnsClient() {}

    /** Sends a query over UDP, and retries over TCP if the response is lost or truncated. */
    static Message ask(InetSocketAddress server, Message query) throws IOException {
        if (Thread.currentThread().isInterrupted()) {
            throw new InterruptedIOException("interrupted");
        }
        if (server.isUnresolved()) {
            throw new IOException("the host name is not known");
        }
        Optional<Message> whole = udp(server, query.toWire())
                .filter(response -> !response.getHeader().getFlag(Flags.TC));
        Message response =
                whole.isPresent() ? whole.get() : new Message(tcp(server, query.toWire(), TCP_TIMEOUT_MILLIS));
        if (response.getHeader().getID() != query.getHeader().getID()) {
            throw new IOException("the response belongs to another query");
        }
        return response;
    }

    private static Optional<Message> udp(InetSocketAddress server, byte[] request) {
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(server);
            socket.setSoTimeout(UDP_TIMEOUT_MILLIS);
            socket.send(new DatagramPacket(request, request.length));
            DatagramPacket response = new DatagramPacket(new byte[UDP_BYTES], UDP_BYTES);
            socket.receive(response);
            return Optional.of(new Message(ByteBuffer.wrap(response.getData(), 0, response.getLength())));
        } catch (IOException | UncheckedIOException e) {
            return Optional.empty();
        }
    }

    static byte[] tcp(InetSocketAddress server, byte[] request, int timeoutMillis) throws IOException {
        try (Socket socket = new Socket()) {
            socket.connect(server, timeoutMillis);
            socket.getOutputStream()
                    .write(ByteBuffer.allocate(Short.BYTES + request.length)
                            .putShort((short) request.length)
                            .put(request)
                            .array());
            long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
            int length = Short.toUnsignedInt(
                    ByteBuffer.wrap(read(socket, Short.BYTES, deadline)).getShort());
            return read(socket, length, deadline);
        }
    }

    /**
     * Reads exactly {@code length} bytes. All reads share one deadline, so that a server cannot stall the caller by
     * trickling bytes.
     */
    private static byte[] read(Socket socket, int length, long deadlineNanos) throws IOException {
        byte[] bytes = new byte[length];
        for (int at = 0; at < length; ) {
            long leftMillis = TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime());
            if (leftMillis <= 0) {
                throw new SocketTimeoutException();
            }
            socket.setSoTimeout((int) leftMillis);
            int read = socket.getInputStream().read(bytes, at, length - at);
            if (read < 0) {
                throw new IOException("the connection was closed");
            }
            at += read;
        }
        return bytes;
    }
}
