package io.scrimplb.app.platform.admin;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.URI;
import java.net.URLDecoder;
import java.net.UnixDomainSocketAddress;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;

/** Uses an admin API as the user of its process. Like a command, it repeats a refused request at the Unix socket. */
public final class Operator {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private Operator() {}

    public static HttpResponse<String> send(HttpRequest request) throws IOException, InterruptedException {
        HttpResponse<String> response = HTTP.send(request, HttpResponse.BodyHandlers.ofString());
        Optional<String> socket = response.headers().firstValue("Scrimp-Socket");
        return socket.isEmpty()
                ? response
                : send(request, Path.of(URLDecoder.decode(socket.get(), StandardCharsets.UTF_8)));
    }

    /** The client of the JDK knows no Unix sockets, so its one connection goes through a relay. */
    private static HttpResponse<String> send(HttpRequest request, Path socket)
            throws IOException, InterruptedException {
        try (SocketChannel process = SocketChannel.open(StandardProtocolFamily.UNIX);
                ServerSocketChannel relay =
                        ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))) {
            AdminSocket.useShortPath(socket, path -> process.connect(UnixDomainSocketAddress.of(path)));
            inBackground(() -> {
                try (SocketChannel client = relay.accept()) {
                    inBackground(() -> copy(client, process));
                    copy(process, client);
                }
            });
            String port = ":" + relay.socket().getLocalPort();
            URI relayed = URI.create(request.uri().toString().replaceFirst(":\\d+", port));
            return HTTP.send(
                    HttpRequest.newBuilder(request, (name, value) -> true)
                            .uri(relayed)
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
        }
    }

    private static void copy(SocketChannel from, SocketChannel to) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate(8_192);
        while (from.read(buffer.clear()) >= 0) {
            to.write(buffer.flip());
        }
    }

    private interface Work {
        void run() throws IOException;
    }

    private static void inBackground(Work work) {
        Thread thread = new Thread(() -> {
            try {
                work.run();
            } catch (IOException closed) {
                // The exchange is over. If it was cut short, the client reports that.
            }
        });
        thread.setDaemon(true);
        thread.start();
    }
}
