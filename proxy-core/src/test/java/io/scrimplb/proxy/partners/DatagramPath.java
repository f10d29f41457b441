package io.scrimplb.proxy.partners;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;

/** The network between one UDP client and a server. It can lose datagrams, and choose the address from which they come. */
public final class DatagramPath implements AutoCloseable {
    private final DatagramSocket front = new DatagramSocket(0, InetAddress.getLoopbackAddress());
    private final List<DatagramSocket> senders = new CopyOnWriteArrayList<>();
    private final List<byte[]> answers = new CopyOnWriteArrayList<>();
    private volatile SocketAddress client;
    private volatile byte[] lastOfClient;
    private volatile IntFunction<DatagramSocket> route;
    private volatile BooleanSupplier losesAnswer = () -> false;

    public DatagramPath(InetSocketAddress server) throws IOException {
        DatagramSocket first = sender("127.0.0.1", true);
        route = number -> first;
        AtomicInteger numbers = new AtomicInteger();
        follow(front, packet -> {
            client = packet.getSocketAddress();
            lastOfClient = Arrays.copyOf(packet.getData(), packet.getLength());
            DatagramSocket from = route.apply(numbers.getAndIncrement());
            if (from != null) {
                from.send(new DatagramPacket(packet.getData(), packet.getLength(), server));
            }
        });
    }

    public InetSocketAddress address() {
        return (InetSocketAddress) front.getLocalSocketAddress();
    }

    /**
     * A further address for the client.
     *
     * @param hears false for one that the client has forged, so that it gets no answers
     */
    public DatagramSocket sender(String host, boolean hears) throws IOException {
        return sender(host, () -> hears);
    }

    /** @param hears decides for each answer to the new address whether it arrives */
    public DatagramSocket sender(String host, BooleanSupplier hears) throws IOException {
        DatagramSocket socket = new DatagramSocket(0, InetAddress.getByName(host));
        senders.add(socket);
        follow(socket, packet -> {
            if (hears.getAsBoolean() && !losesAnswer.getAsBoolean()) {
                if (answers.size() < 8) {
                    answers.add(Arrays.copyOf(packet.getData(), packet.getLength()));
                }
                front.send(new DatagramPacket(packet.getData(), packet.getLength(), client));
            }
        });
        return socket;
    }

    /** @param senders from where the client's datagram with a number comes; null loses it */
    public DatagramPath route(IntFunction<DatagramSocket> senders) {
        route = senders;
        return this;
    }

    public void loseAnswers(BooleanSupplier when) {
        losesAnswer = when;
    }

    public byte[] lastOfClient() {
        return lastOfClient;
    }

    /** The first datagrams that the client has got. */
    public List<byte[]> answers() {
        return answers;
    }

    private interface Step {
        void take(DatagramPacket packet) throws IOException;
    }

    private static void follow(DatagramSocket socket, Step step) {
        Thread thread = new Thread(() -> {
            while (!socket.isClosed()) {
                try {
                    DatagramPacket packet = new DatagramPacket(new byte[2048], 2048);
                    socket.receive(packet);
                    step.take(packet);
                } catch (IOException e) {
                    // It is lost, or the path is closed.
                }
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() {
        front.close();
        senders.forEach(DatagramSocket::close);
    }
}
