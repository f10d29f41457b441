package io.scrimplb.app.it.rig;

import java.io.BufferedInputStream;
import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * A process of its own with steady traffic to several load balancers: requests on new and on kept connections, WebSockets and TCP
 * sessions that stay. A visitor goes to the next load balancer if the first one refuses the connection, and repeats nothing
 * else.
 *
 * <p>Each line on standard input ends a step. The answer is one line with what happened in it: {@code KEY=NUMBER} each.
 *
 * <p>A line that starts with {@code posts} instead lists all finished POSTs, as {@code NUMBER=true} for a success or {@code NUMBER=false} for a failure.
 */
final class Visitors {
    private static final int HTTP = 8080;
    private static final int TCP = 8500;
    private static final int PATIENCE_MILLIS = 10_000;
    private static final int CONNECT_MILLIS = 1_000;

    private static final AtomicInteger NONE = new AtomicInteger();

    private final long periodNanos;
    private final String[] balancers;
    private final AtomicInteger turn = new AtomicInteger();
    private final AtomicLong slowest = new AtomicLong();
    private final AtomicLong slowestPost = new AtomicLong();
    /** Requests without an answer, by thread: when each began. */
    private final Map<Thread, Long> onTheirWay = new ConcurrentHashMap<>();

    /** When the last round of each session began that was answered, by thread. */
    private final Map<Thread, Long> sessions = new ConcurrentHashMap<>();

    private volatile long stepNanos = System.nanoTime();
    /** Time from the start of the step to the last failure. */
    private final AtomicLong trouble = new AtomicLong();

    private final Map<String, AtomicInteger> tally = new ConcurrentHashMap<>();

    /** Whether each finished POST succeeded, by request number. */
    private final Map<Integer, Boolean> posts = new ConcurrentHashMap<>();

    private interface Visit {
        void make() throws IOException;
    }

    private Visitors(long periodNanos, String... balancers) {
        this.periodNanos = periodNanos;
        this.balancers = balancers;
    }

    /** @param args milliseconds from one request of a visitor to its next, then the addresses of the load balancers */
    public static void main(String[] args) throws IOException {
        String[] balancers = Arrays.copyOfRange(args, 1, args.length);
        Visitors visitors = new Visitors(TimeUnit.MILLISECONDS.toNanos(Long.parseLong(args[0])), balancers);
        for (int i = 0; i < 2; i++) {
            visitors.keep("new", visitors::newConnection);
            visitors.keep("kept", visitors::keptConnection);
        }
        for (String balancer : balancers) {
            visitors.keep("websocket", () -> visitors.webSocket(balancer));
            visitors.keep("tcp", () -> visitors.tcp(balancer));
        }
        visitors.awaitAll(balancers.length);
        System.out.println("all are there");
        BufferedReader steps = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String step = steps.readLine(); step != null; step = steps.readLine()) {
            System.out.println(step + ": " + (step.startsWith("posts") ? format(visitors.posts) : visitors.taken()));
        }
    }

    private void awaitAll(int balancers) {
        while (tally.getOrDefault("begun-websocket", NONE).get() < balancers
                || tally.getOrDefault("begun-tcp", NONE).get() < balancers
                || tally.getOrDefault("served", NONE).get() < balancers) {
            LockSupport.parkNanos(periodNanos);
        }
    }

    private String taken() {
        // What began in this step belongs to it, however long it takes. So does the end of a session, until it has
        // answered again.
        long end = System.nanoTime();
        while (onTheirWay.values().stream().anyMatch(start -> start - end < 0)
                || sessions.values().stream().anyMatch(start -> start - end < 0)) {
            LockSupport.parkNanos(periodNanos / 10);
        }
        // A step may be shorter than the pause between two requests.
        while (tally.getOrDefault("served", NONE).get() == 0 && trouble.get() == 0) {
            LockSupport.parkNanos(periodNanos / 10);
        }
        Map<String, Integer> taken = new TreeMap<>();
        tally.forEach((key, count) -> taken.put(key, count.getAndSet(0)));
        taken.values().removeIf(count -> count == 0);
        taken.put("slowest-ms", (int) (slowest.getAndSet(0) / 1_000_000));
        taken.put("slowest-post-ms", (int) (slowestPost.getAndSet(0) / 1_000_000));
        taken.put("trouble-ms", (int) (trouble.getAndSet(0) / 1_000_000));
        stepNanos = System.nanoTime();
        return format(taken);
    }

    private static String format(Map<?, ?> entries) {
        return entries.toString().replaceAll("[{},]", "");
    }

    private void count(String what) {
        tally.computeIfAbsent(what, key -> new AtomicInteger()).incrementAndGet();
    }

    private void keep(String kind, Visit visit) {
        Thread thread = new Thread(
                () -> {
                    while (true) {
                        try {
                            visit.make();
                        } catch (IOException | RuntimeException e) {
                            String cause = e instanceof EOFException ? "closed" : String.valueOf(e.getMessage());
                            trouble.accumulateAndGet(System.nanoTime() - stepNanos, Math::max);
                            count("FAILED-" + kind + "-" + cause.replaceAll("[^A-Za-z0-9]+", "-"));
                            LockSupport.parkNanos(periodNanos);
                        }
                    }
                },
                kind);
        thread.setDaemon(true);
        thread.start();
    }

    /** A connection to the next load balancer that accepts it. */
    private Socket connect(int port) throws IOException {
        int first = turn.getAndIncrement();
        for (int i = 0; ; i++) {
            try {
                return connect(balancers[(first + i) % balancers.length], port);
            } catch (ConnectException | NoRouteToHostException | SocketTimeoutException e) {
                boolean refused = String.valueOf(e.getMessage()).contains("refused");
                count(refused ? "refused" : "unanswered");
                if (i > balancers.length) {
                    throw e;
                }
            }
        }
    }

    private static Socket connect(String balancer, int port) throws IOException {
        Socket socket = new Socket();
        try {
            socket.setTcpNoDelay(true);
            socket.setSoTimeout(PATIENCE_MILLIS);
            socket.connect(new InetSocketAddress(balancer, port), CONNECT_MILLIS);
            return socket;
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    private void newConnection() throws IOException {
        long start = System.nanoTime();
        try (Socket socket = connect(HTTP)) {
            request(socket, new BufferedInputStream(socket.getInputStream()), start);
        }
        pause(start);
    }

    private void keptConnection() throws IOException {
        try (Socket socket = connect(HTTP)) {
            InputStream in = new BufferedInputStream(socket.getInputStream());
            boolean kept = true;
            while (kept) {
                long start = System.nanoTime();
                kept = request(socket, in, start);
                pause(start);
                kept &= !closed(socket, in);
            }
        }
    }

    /** Whether the load balancer has closed an idle connection, which is its right. */
    private static boolean closed(Socket socket, InputStream in) throws IOException {
        socket.setSoTimeout(1);
        try {
            return in.read() < 0;
        } catch (SocketTimeoutException open) {
            return false;
        } finally {
            socket.setSoTimeout(PATIENCE_MILLIS);
        }
    }

    /** Every fourth one is a POST, which nobody may repeat. */
    private boolean request(Socket socket, InputStream in, long startNanos) throws IOException {
        onTheirWay.put(Thread.currentThread(), startNanos);
        int number = turn.getAndIncrement();
        boolean post = number % 4 == 0;
        boolean succeeded = false;
        try {
            boolean kept = answered(socket, in, post, number, startNanos);
            succeeded = true;
            return kept;
        } finally {
            if (post) {
                posts.put(number, succeeded);
            }
            onTheirWay.remove(Thread.currentThread());
        }
    }

    private boolean answered(Socket socket, InputStream in, boolean post, int number, long startNanos)
            throws IOException {
        String line =
                post ? "POST / HTTP/1.1\r\nX-Number: " + number + "\r\nContent-Length: 2\r\n" : "GET / HTTP/1.1\r\n";
        String body = post ? "hi" : "";
        socket.getOutputStream().write((line + "Host: shop.test\r\n\r\n" + body).getBytes(StandardCharsets.US_ASCII));
        int status = Integer.parseInt(HttpClientConnection.line(in).split(" ")[1]);
        Map<String, String> headers = HttpClientConnection.headers(in);
        int length = Integer.parseInt(headers.getOrDefault("content-length", "0"));
        if (in.readNBytes(length).length < length) {
            throw new IOException("cut body");
        }
        if (status != 200) {
            throw new IOException(line.split(" ")[0] + " " + status + " " + headers.get("x-scrimp-error"));
        }
        (post ? slowestPost : slowest).accumulateAndGet(System.nanoTime() - startNanos, Math::max);
        count("served");
        return !headers.getOrDefault("connection", "").equals("close");
    }

    private void webSocket(String balancer) throws IOException {
        try (Socket socket = open(balancer, HTTP)) {
            BufferedInputStream in = new BufferedInputStream(socket.getInputStream());
            socket.getOutputStream()
                    .write(("GET /live HTTP/1.1\r\n"
                                    + "Host: shop.test\r\n"
                                    + "Connection: Upgrade\r\n"
                                    + "Upgrade: websocket\r\n"
                                    + "Sec-WebSocket-Version: 13\r\n"
                                    + "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n")
                            .getBytes(StandardCharsets.US_ASCII));
            String status = HttpClientConnection.line(in);
            HttpClientConnection.headers(in);
            if (!status.contains(" 101 ")) {
                throw new IOException("refused " + status);
            }
            // "hi" as a masked text frame; the mask is 0 0 0 0 (RFC 6455, 5.2).
            say("websocket", socket, in, new byte[] {(byte) 0x81, (byte) 0x82, 0, 0, 0, 0, 'h', 'i'}, new byte[] {
                (byte) 0x81, 2, 'h', 'i'
            });
        }
    }

    private void tcp(String balancer) throws IOException {
        try (Socket socket = open(balancer, TCP)) {
            say("tcp", socket, socket.getInputStream(), new byte[] {'h', 'i'}, new byte[] {'h', 'i'});
        }
    }

    /** Waits until this load balancer takes the session. */
    private Socket open(String balancer, int port) {
        while (true) {
            try {
                return connect(balancer, port);
            } catch (IOException e) {
                LockSupport.parkNanos(periodNanos);
            }
        }
    }

    /** Until somebody ends the session. */
    private void say(String kind, Socket socket, InputStream in, byte[] words, byte[] answer) {
        count("begun-" + kind);
        try {
            while (true) {
                long start = System.nanoTime();
                socket.getOutputStream().write(words);
                if (!Arrays.equals(in.readNBytes(answer.length), answer)) {
                    throw new EOFException("no answer");
                }
                sessions.put(Thread.currentThread(), start);
                pause(start + 3 * periodNanos);
            }
        } catch (IOException e) {
            count("ended-" + kind);
        }
    }

    private void pause(long startNanos) {
        for (long left = startNanos + periodNanos - System.nanoTime();
                left > 0;
                left = startNanos + periodNanos - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }
}
