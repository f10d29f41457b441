package io.scrimplb.proxy.partners;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/**
 * An HTTP/2 endpoint with prior knowledge. It answers SETTINGS and PING by itself. It returns the connection's window when data
 * arrives, and a stream's window when the handler reads. The handler runs in a separate thread for each stream.
 */
public final class H2Endpoint implements AutoCloseable {
    @FunctionalInterface
    public interface Handler {
        void handle(H2EndpointExchange exchange) throws IOException;
    }

    private static final byte[] PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

    private final Handler handler;
    private final int[] settings;
    private final AcceptingSocket accepting;
    private final AtomicInteger requests = new AtomicInteger();
    private final AtomicInteger mostStreams = new AtomicInteger();
    private final List<H2Frame> resets = new CopyOnWriteArrayList<>();
    private final List<H2Frame> goodbyes = new CopyOnWriteArrayList<>();
    private final AtomicInteger pings = new AtomicInteger();
    private final boolean told;
    private volatile Runnable greeting = () -> {};
    private volatile SSLContext context;

    private H2Endpoint(Handler handler, int bufferBytes, boolean told, int... settings) {
        this.handler = handler;
        this.settings = settings;
        this.told = told;
        this.accepting = AcceptingSocket.start("H2Endpoint", bufferBytes, this::serve);
    }

    public static H2Endpoint start(Handler handler) {
        return new H2Endpoint(handler, 0, false);
    }

    /** Sends these SETTINGS; see {@link H2Frame#settings}. */
    public static H2Endpoint with(int[] settings, Handler handler) {
        return new H2Endpoint(handler, 0, false, settings);
    }

    /** With small socket buffers, so that little data fits between the proxy and this endpoint. */
    public static H2Endpoint startWithSmallBuffers(Handler handler) {
        return new H2Endpoint(handler, BodyBytes.SMALL_SOCKET_BUFFER, false);
    }

    /** Expects a PROXY protocol line at the start of each connection; see {@link H2EndpointExchange#proxyLine}. */
    public static H2Endpoint behindProxyHeader(Handler handler) {
        return new H2Endpoint(handler, 0, true);
    }

    /** Speaks TLS from now on and accepts HTTP/2 (ALPN). */
    public H2Endpoint secured(SSLContext by) {
        context = by;
        return this;
    }

    /** Runs {@code before} after each preface, before it sends its SETTINGS. */
    public H2Endpoint greeting(Runnable before) {
        greeting = before;
        return this;
    }

    public InetSocketAddress address() {
        return accepting.address();
    }

    public int connections() {
        return accepting.accepted();
    }

    public int open() {
        return accepting.open();
    }

    /** Number of request heads received. */
    public int requests() {
        return requests.get();
    }

    /** Largest number of streams that were open at once on a connection. */
    public int mostStreams() {
        return mostStreams.get();
    }

    /** RST_STREAM frames received. */
    public List<H2Frame> resets() {
        return resets;
    }

    /** GOAWAY frames received. */
    public List<H2Frame> goodbyes() {
        return goodbyes;
    }

    public int pings() {
        return pings.get();
    }

    public void closeConnections() {
        accepting.closeConnections();
    }

    private Socket secured(Socket plain) throws IOException {
        SSLContext by = context;
        if (by == null) {
            return plain;
        }
        SSLSocket secure = (SSLSocket) by.getSocketFactory().createSocket(plain, null, plain.getPort(), true);
        secure.setUseClientMode(false);
        SSLParameters parameters = secure.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {"h2"});
        secure.setSSLParameters(parameters);
        secure.startHandshake();
        return secure;
    }

    private void serve(Socket plain, int number) throws IOException {
        Socket socket = secured(plain);
        Connection connection = new Connection(socket, number);
        try {
            connection.serve();
        } finally {
            connection.end();
        }
    }

    @Override
    public void close() {
        accepting.close();
    }

    /** A connection. Reads frames and passes them to the streams. */
    final class Connection {
        private final Socket socket;
        private final int number;
        private final OutputStream out;
        private final WireReader reader;
        private final Hpack hpack = new Hpack();
        private final Map<Integer, H2EndpointExchange> streams = new ConcurrentHashMap<>();
        private final Object windows = new Object();
        private long window = 65_535;
        private long initialWindow = 65_535;
        private int served;
        private String proxyLine = "";

        Connection(Socket socket, int number) throws IOException {
            this.socket = socket;
            this.number = number;
            this.out = socket.getOutputStream();
            this.reader = new WireReader(socket.getInputStream());
        }

        int number() {
            return number;
        }

        Socket socket() {
            return socket;
        }

        void send(H2Frame... frames) throws IOException {
            synchronized (out) {
                for (H2Frame frame : frames) {
                    out.write(frame.bytes());
                }
            }
        }

        String proxyLine() {
            return proxyLine;
        }

        void serve() throws IOException {
            if (told) {
                proxyLine = reader.line();
            }
            String preface = new String(reader.exactly(PREFACE.length), StandardCharsets.US_ASCII);
            if (!preface.equals(new String(PREFACE, StandardCharsets.US_ASCII))) {
                throw new IOException("not a preface: " + preface);
            }
            greeting.run();
            send(H2Frame.settings(settings));
            while (true) {
                take(read());
            }
        }

        private H2Frame read() throws IOException {
            byte[] header = reader.exactly(9);
            int length = (header[0] & 0xff) << 16 | (header[1] & 0xff) << 8 | header[2] & 0xff;
            int stream =
                    (header[5] & 0x7f) << 24 | (header[6] & 0xff) << 16 | (header[7] & 0xff) << 8 | header[8] & 0xff;
            return new H2Frame(header[3], header[4] & 0xff, stream, reader.exactly(length));
        }

        private void take(H2Frame frame) throws IOException {
            H2EndpointExchange stream = streams.get(frame.stream());
            boolean ack = (frame.flags() & H2Frame.ACK) != 0;
            switch (frame.type()) {
                case H2Frame.SETTINGS -> {
                    if (!ack) {
                        settings(frame);
                        send(H2Frame.of(H2Frame.SETTINGS, H2Frame.ACK, 0));
                    }
                }
                case H2Frame.PING -> {
                    pings.incrementAndGet();
                    if (!ack) {
                        send(H2Frame.of(H2Frame.PING, H2Frame.ACK, 0, frame.payload()));
                    }
                }
                case H2Frame.WINDOW_UPDATE -> widen(stream, frame);
                case H2Frame.HEADERS -> headers(stream, frame);
                case H2Frame.DATA -> {
                    if (frame.payload().length > 0) {
                        send(H2Frame.windowUpdate(0, frame.payload().length));
                    }
                    if (stream != null) {
                        stream.data(frame);
                    }
                }
                case H2Frame.RST_STREAM -> {
                    resets.add(frame);
                    if (stream != null) {
                        stream.resetByPeer(frame.errorCode());
                    }
                }
                case H2Frame.GOAWAY -> goodbyes.add(frame);
                default -> {}
            }
        }

        private void headers(H2EndpointExchange known, H2Frame frame) throws IOException {
            byte[] block = frame.payload();
            H2Frame last = frame;
            while ((last.flags() & H2Frame.END_HEADERS) == 0) {
                last = read();
                block = Hpack.concat(block, last.payload());
            }
            List<String> fields = hpack.decode(block);
            if (known != null) {
                known.trailers(fields);
                return;
            }
            requests.incrementAndGet();
            H2EndpointExchange made;
            synchronized (windows) {
                made = new H2EndpointExchange(this, frame.stream(), ++served, fields, initialWindow);
            }
            streams.put(frame.stream(), made);
            int open = (int)
                    streams.values().stream().filter(H2EndpointExchange::isOpen).count();
            mostStreams.accumulateAndGet(open, Math::max);
            if (frame.endsStream()) {
                made.endsWithHead();
            }
            Thread thread = new Thread(() -> handle(made), "H2Endpoint stream " + frame.stream());
            thread.setDaemon(true);
            thread.start();
        }

        private void handle(H2EndpointExchange exchange) {
            try {
                handler.handle(exchange);
            } catch (IOException ended) {
                // The peer left or the test is over. The test checks what was recorded.
            }
        }

        private void settings(H2Frame frame) {
            synchronized (windows) {
                long now = frame.setting(H2Frame.INITIAL_WINDOW_SIZE, initialWindow);
                streams.values().forEach(stream -> stream.window += now - initialWindow);
                initialWindow = now;
                windows.notifyAll();
            }
        }

        private void widen(H2EndpointExchange stream, H2Frame frame) {
            synchronized (windows) {
                if (frame.stream() == 0) {
                    window += frame.number();
                } else if (stream != null) {
                    stream.window += frame.number();
                }
                windows.notifyAll();
            }
        }

        /** Takes as much of the stream's window as possible. Waits while it is empty. */
        int takeWindow(H2EndpointExchange stream, int wanted) throws IOException {
            synchronized (windows) {
                while (Math.min(window, stream.window) <= 0) {
                    if (!stream.isAlive()) {
                        throw new IOException("the stream is over");
                    }
                    try {
                        windows.wait();
                    } catch (InterruptedException e) {
                        throw new IOException(e);
                    }
                }
                int taken = (int) Math.min(wanted, Math.min(window, stream.window));
                window -= taken;
                stream.window -= taken;
                return taken;
            }
        }

        void wake() {
            synchronized (windows) {
                windows.notifyAll();
            }
        }

        private void end() {
            streams.values().forEach(stream -> stream.resetByPeer(H2EndpointExchange.CONNECTION_ENDED));
        }
    }
}
