package io.scrimplb.app.it.cluster;

import io.scrimplb.app.it.rig.BigBodyEndpoint;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.SessionHost;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.WebSocketClient;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** The application of {@link NatTunnelIT}, and its client for what curl cannot do. Each runs in a process of its own, on its host. */
final class HomeServer {
    private HomeServer() {}

    /** @param args the address and port to listen on; ends when it is killed or its standard input ends */
    public static void main(String[] args) throws IOException {
        BigBodyEndpoint big = new BigBodyEndpoint();
        TestEndpoint.at(new InetSocketAddress(args[0], Integer.parseInt(args[1])), (request, in, out) -> {
            if (request.target().equals("/")) {
                SessionHost.answer("hello " + request.headers().get("x-forwarded-for"), request, in, out);
            } else {
                big.answer(request, in, out);
            }
        });
        System.out.println("all answer");
        while (System.in.read() >= 0) {
            // Nobody writes; the end of the stream is the end of the parent.
        }
    }

    /** Prints one line for a WebSocket, a download and an upload. */
    static final class Visitor {
        private Visitor() {}

        /** @param args port on loopback, domain, bytes of a body */
        public static void main(String[] args) throws IOException {
            int port = Integer.parseInt(args[0]);
            long size = Long.parseLong(args[2]);
            try (WebSocketClient socket = new WebSocketClient(port, args[1]);
                    BigBodyEndpoint bodies = new BigBodyEndpoint();
                    Socket client = new Socket(InetAddress.getLoopbackAddress(), port)) {
                long expected = bodies.checksum(size);
                InputStream in = new BufferedInputStream(client.getInputStream());
                long start = System.nanoTime();
                BigBodyEndpoint.head(client, "GET /" + size + " HTTP/1.1\r\nHost: " + args[1]);
                HttpClientConnection.line(in);
                HttpClientConnection.headers(in);
                tell("download", BigBodyEndpoint.checksumOf(in, size) == expected, size, start);

                start = System.nanoTime();
                BigBodyEndpoint.head(client, "PUT /big HTTP/1.1\r\nHost: " + args[1] + "\r\nContent-Length: " + size);
                bodies.send(client.getOutputStream(), size, new AtomicLong());
                HttpClientConnection.line(in);
                int length = Integer.parseInt(HttpClientConnection.headers(in).get("content-length"));
                String got = new String(in.readNBytes(length), StandardCharsets.US_ASCII);
                tell("upload", got.equals(Long.toHexString(expected)), size, start);

                System.out.println("websocket " + (socket.echoes() ? "whole" : "damaged"));
            }
        }

        private static void tell(String what, boolean whole, long bytes, long startNanos) {
            System.out.println(what + (whole ? " whole, " : " damaged, ")
                    + bytes * 1_000 / (System.nanoTime() - startNanos) + " MB/s");
        }
    }

    /** Asks for a page again and again, with a new connection each, and prints the statuses. Ends when it reads something. */
    static final class SteadyVisitor {
        private static final long PAUSE_NANOS = 20_000_000;

        private SteadyVisitor() {}

        /** @param args port on loopback, domain */
        public static void main(String[] args) throws IOException {
            while (System.in.available() == 0) {
                System.out.println(HttpClientConnection.get(Integer.parseInt(args[0]), args[1], "/")
                        .status());
                LockSupport.parkNanos(PAUSE_NANOS);
            }
        }
    }
}
