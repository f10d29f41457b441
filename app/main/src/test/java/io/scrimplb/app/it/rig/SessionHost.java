package io.scrimplb.app.it.rig;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Locale;

/**
 * A process of its own with applications that keep their connections: HTTP/1.1 with WebSocket, and raw TCP. A page is the
 * application's name; WebSocket and TCP send back what they get.
 */
public final class SessionHost {
    /** RFC 6455, 1.3. */
    private static final String WEBSOCKET_GUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

    private static final int CLOSE = 8;

    private SessionHost() {}

    /** @param args {@code NAME=PORT} or {@code tcp=PORT} of each application, optionally preceded by {@code posts=FILE}, a file to which the number of each POST is appended. The process ends with its standard input */
    public static void main(String[] args) throws IOException {
        OutputStream posts = OutputStream.nullOutputStream();
        for (String argument : args) {
            String[] parts = argument.split("=", 2);
            if (parts[0].equals("posts")) {
                posts = new FileOutputStream(parts[1], true);
                continue;
            }
            int port = Integer.parseInt(parts[1]);
            if (parts[0].equals("tcp")) {
                echo(port);
            } else {
                serve(parts[0], port, posts);
            }
        }
        System.out.println("all answer");
        while (System.in.read() >= 0) {
            // Nobody writes; the end of the stream is the end of the parent.
        }
    }

    private static void serve(String name, int port, OutputStream posts) throws IOException {
        TestEndpoint.at(new InetSocketAddress(port), (request, in, out) -> {
            if (request.method().equals("POST")) {
                posts.write((request.headers().get("x-number") + "\n").getBytes(StandardCharsets.US_ASCII));
            }
            answer(name, request, in, out);
        });
    }

    /** Answers a page with the name, and a WebSocket with what it gets. */
    public static void answer(String name, TestEndpoint.Request request, InputStream in, OutputStream out)
            throws IOException, GeneralSecurityException {
        if (request.headers()
                .getOrDefault("upgrade", "")
                .toLowerCase(Locale.ROOT)
                .equals("websocket")) {
            byte[] proof = MessageDigest.getInstance("SHA-1")
                    .digest((request.headers().get("sec-websocket-key") + WEBSOCKET_GUID)
                            .getBytes(StandardCharsets.US_ASCII));
            out.write(("HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                            + "Sec-WebSocket-Accept: " + Base64.getEncoder().encodeToString(proof) + "\r\n\r\n")
                    .getBytes(StandardCharsets.US_ASCII));
            messages(new DataInputStream(in), out);
            throw new IOException("the WebSocket ended");
        }
        in.readNBytes(Integer.parseInt(request.headers().getOrDefault("content-length", "0")));
        TestEndpoint.reply(out, name);
    }

    /** Short messages only: their length is in the second byte (RFC 6455, 5.2). */
    private static void messages(DataInputStream in, OutputStream out) throws IOException {
        while (true) {
            int kind = in.readUnsignedByte();
            byte[] frame = new byte[2 + (in.readUnsignedByte() & 0x7f)];
            byte[] mask = in.readNBytes(4);
            frame[0] = (byte) kind;
            frame[1] = (byte) (frame.length - 2);
            for (int i = 2; i < frame.length; i++) {
                frame[i] = (byte) (in.readByte() ^ mask[(i - 2) % 4]);
            }
            out.write(frame);
            if ((kind & 0xf) == CLOSE) {
                return;
            }
        }
    }

    private static void echo(int port) throws IOException {
        ServerSocket server = new ServerSocket();
        server.setReuseAddress(true);
        server.bind(new InetSocketAddress(port));
        daemon(() -> {
            while (true) {
                Socket socket = server.accept();
                daemon(() -> {
                    try (socket) {
                        new BufferedInputStream(socket.getInputStream()).transferTo(socket.getOutputStream());
                    }
                });
            }
        });
    }

    private interface Task {
        void run() throws IOException;
    }

    private static void daemon(Task task) {
        Thread thread = new Thread(() -> {
            try {
                task.run();
            } catch (IOException ended) {
                // The client notices.
            }
        });
        thread.setDaemon(true);
        thread.start();
    }
}
