package io.scrimplb.proxy.partners;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Lets an HTTP/1.1 client use HTTP/2 with a proxy: each of its connections becomes an HTTP/2 connection, and each request a
 * stream. So tests that are written for one version also run for the other. A reset stream ends the client's connection early.
 */
public final class H2Gateway implements Gateway {
    private final AcceptingSocket accepting;

    private H2Gateway(Supplier<Optional<InetSocketAddress>> proxy) {
        this.accepting = AcceptingSocket.start("H2Gateway", (socket, number) -> {
            Optional<InetSocketAddress> there = proxy.get();
            if (there.isPresent()) {
                try (H2Client h2 = H2Client.connect(there.get())) {
                    new Session(socket, h2).serve();
                } catch (UncheckedIOException e) {
                    // The proxy was just closed.
                    throw e.getCause();
                }
            }
        });
    }

    /** @param proxy current address of the proxy; empty after it is gone, while the test's clients may still connect */
    public static H2Gateway to(Supplier<Optional<InetSocketAddress>> proxy) {
        return new H2Gateway(proxy);
    }

    @Override
    public AcceptingSocket accepting() {
        return accepting;
    }

    /**
     * A connection. Its own thread reads from the client and sends frames; another thread reads frames and writes to the client.
     */
    private static final class Session {
        private final Socket socket;
        private final H2Client h2;
        private final OutputStream out;
        private final Object state = new Object();
        private long connectionWindow = 65_535;
        private long streamWindow;
        private long initialWindow = 65_535;
        private int stream;
        private MessageHead request;
        private Http1Response response;
        private boolean tunnel;
        private boolean responded;
        private boolean dead;

        Session(Socket socket, H2Client h2) throws IOException {
            this.socket = socket;
            this.h2 = h2;
            this.out = socket.getOutputStream();
        }

        void serve() throws IOException {
            Thread responses = new Thread(this::readFrames, "H2Gateway responses");
            responses.setDaemon(true);
            responses.start();
            WireReader reader = new WireReader(socket.getInputStream());
            for (Optional<MessageHead> head = reader.head(); head.isPresent(); head = reader.head()) {
                begin(head.get());
                boolean upgrade = isWebSocket(head.get());
                ReceivedBody body = ReceivedBody.ofRequest(head.get(), reader);
                boolean bodiless = !upgrade && body.framing() == ReceivedBody.Framing.NONE;
                h2.send(H2Frame.headers(stream, bodiless, block(head.get(), upgrade)));
                if (upgrade) {
                    awaitResponse();
                    if (tunnel) {
                        InputStream rest = new InputStream() {
                            @Override
                            public int read() throws IOException {
                                return reader.read();
                            }

                            @Override
                            public int read(byte[] target, int offset, int length) throws IOException {
                                return reader.read(target, offset, length);
                            }
                        };
                        pump(rest);
                        awaitResponse();
                        return;
                    }
                } else if (!bodiless) {
                    pump(body);
                }
                awaitResponse();
                if (head.get().lists("Connection", "close")) {
                    return;
                }
            }
        }

        private void begin(MessageHead head) {
            synchronized (state) {
                stream = h2.newStream();
                streamWindow = initialWindow;
                request = head;
                response = new Http1Response(head, out);
                responded = false;
            }
        }

        private static boolean isWebSocket(MessageHead head) {
            return head.lists("Upgrade", "websocket") && head.lists("Connection", "upgrade");
        }

        private static byte[] block(MessageHead head, boolean upgrade) {
            List<byte[]> fields = new ArrayList<>();
            fields.add(Hpack.field(":method", upgrade ? "CONNECT" : head.method()));
            fields.add(Hpack.field(":scheme", "http"));
            fields.add(Hpack.field(":path", head.target()));
            fields.add(Hpack.field(":authority", head.value("Host")));
            if (upgrade) {
                fields.add(Hpack.field(":protocol", "websocket"));
            }
            Gateway.endToEnd(head).forEach(field -> fields.add(Hpack.field(field.name(), field.value())));
            return Hpack.concat(fields.toArray(byte[][]::new));
        }

        /** Sends a body as the windows allow. */
        private void pump(InputStream body) throws IOException {
            byte[] chunk = new byte[16_384];
            for (int count = body.read(chunk); count >= 0; count = body.read(chunk)) {
                int sent = 0;
                while (sent < count) {
                    int part = (int) Math.min(count - sent, awaitWindow());
                    if (part == 0) {
                        return;
                    }
                    byte[] bytes = new byte[part];
                    System.arraycopy(chunk, sent, bytes, 0, part);
                    h2.send(H2Frame.data(stream, false, bytes));
                    take(part);
                    sent += part;
                }
            }
            List<String> trailers = body instanceof ReceivedBody message ? message.trailers() : List.of();
            if (trailers.isEmpty()) {
                h2.send(H2Frame.data(stream, true));
            } else {
                String[] lower = trailers.stream()
                        .map(line -> line.substring(0, line.indexOf(':')).toLowerCase(Locale.ROOT)
                                + line.substring(line.indexOf(':')))
                        .toArray(String[]::new);
                h2.send(H2Frame.headers(stream, true, Hpack.block(lower)));
            }
        }

        private void take(int bytes) {
            synchronized (state) {
                connectionWindow -= bytes;
                streamWindow -= bytes;
            }
        }

        /** How much may be sent; 0 if nobody wants it any more. */
        private long awaitWindow() throws IOException {
            synchronized (state) {
                while (Math.min(connectionWindow, streamWindow) <= 0 && !dead && (!responded || tunnel)) {
                    pause();
                }
                return dead || (responded && !tunnel) ? 0 : Math.min(connectionWindow, streamWindow);
            }
        }

        private void awaitResponse() throws IOException {
            synchronized (state) {
                while (!responded && !dead) {
                    pause();
                }
            }
        }

        private void pause() throws IOException {
            try {
                state.wait();
            } catch (InterruptedException e) {
                throw new IOException(e);
            }
        }

        private void readFrames() {
            try {
                Answer answer = new Answer();
                while (true) {
                    answer.take(h2.patiently());
                }
            } catch (IOException | RuntimeException ended) {
                end();
            }
        }

        private void end() {
            synchronized (state) {
                dead = true;
                state.notifyAll();
            }
            try {
                socket.close();
            } catch (IOException e) {
                throw new IllegalStateException(e);
            }
        }

        /** Converts the frames of the responses to HTTP/1.1. */
        private final class Answer {

            void take(H2Frame frame) throws IOException {
                switch (frame.type()) {
                    case H2Frame.SETTINGS ->
                        window(frame.setting(H2Frame.INITIAL_WINDOW_SIZE, initialWindow) - initialWindow, true, false);
                    case H2Frame.WINDOW_UPDATE -> {
                        if (frame.stream() == 0) {
                            window(frame.number(), false, true);
                        } else if (frame.stream() == stream) {
                            window(frame.number(), false, false);
                        }
                    }
                    case H2Frame.GOAWAY -> {
                        if (frame.errorCode() != H2Frame.NO_ERROR) {
                            throw new IOException("the connection ended: " + frame);
                        }
                    }
                    case H2Frame.RST_STREAM -> {
                        if (frame.errorCode() != H2Frame.NO_ERROR) {
                            throw new IOException("the stream was reset: " + frame);
                        }
                    }
                    case H2Frame.HEADERS -> headers(h2.fields(frame), frame.endsStream());
                    case H2Frame.DATA -> data(frame.payload(), frame.endsStream());
                    default -> {}
                }
            }

            private void window(long delta, boolean initial, boolean connection) {
                synchronized (state) {
                    if (connection) {
                        connectionWindow += delta;
                    } else {
                        streamWindow += delta;
                    }
                    if (initial) {
                        initialWindow += delta;
                    }
                    state.notifyAll();
                }
            }

            private void headers(List<String> fields, boolean last) throws IOException {
                if (isWebSocket(request) && fields.get(0).equals(":status: 200")) {
                    tunnel = true;
                    response.switchToWebSocket(fields);
                    responded();
                } else {
                    response.headers(fields, last);
                }
                if (last) {
                    end();
                }
            }

            private void data(byte[] bytes, boolean last) throws IOException {
                response.data(bytes);
                if (last) {
                    end();
                }
            }

            private void end() throws IOException {
                response.end();
                if (tunnel) {
                    throw new EOFException();
                }
                responded();
            }

            private void responded() {
                synchronized (state) {
                    responded = true;
                    state.notifyAll();
                }
            }
        }
    }
}
