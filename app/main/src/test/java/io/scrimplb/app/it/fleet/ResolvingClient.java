package io.scrimplb.app.it.fleet;

import com.sun.net.httpserver.HttpServer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Hashtable;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.InitialDirContext;

/**
 * A client on a host of its own. It resolves a name twice a second, and tries the addresses in turn until one accepts its connection, as
 * browsers do. It repeats no request. On its input, a number sets the requests per second, and any other word makes it print that word and
 * what it has seen since the last one; or, if the word begins with {@code answers}, the number of all good answers. Prometheus
 * finds the rate that is set at port 9494.
 */
final class ResolvingClient {
    private volatile List<String> addresses = List.of();
    private volatile int rate = 5;
    private final AtomicInteger answers = new AtomicInteger();
    private final Map<String, Integer> seen = new TreeMap<>();
    private long answered = System.nanoTime();
    private long longestGap;

    private ResolvingClient() {}

    /** @param args address of the name server, and the name */
    public static void main(String[] args) throws Exception {
        ResolvingClient client = new ResolvingClient();
        ScheduledExecutorService threads = Executors.newScheduledThreadPool(2);
        while (client.addresses.isEmpty()) {
            client.resolve(args[0], args[1]);
        }
        client.report();
        client.serveMetrics();
        var unused =
                threads.scheduleWithFixedDelay(() -> client.resolve(args[0], args[1]), 0, 500, TimeUnit.MILLISECONDS);
        threads.execute(client::request);
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            if (line.matches("[0-9]+")) {
                client.rate = Integer.parseInt(line);
            } else if (line.startsWith("answers")) {
                System.out.println(line + " " + client.answers);
            } else {
                System.out.println(line + " " + client.report());
            }
        }
        System.exit(0);
    }

    private void serveMetrics() throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(9494), 0);
        server.createContext("/metrics", exchange -> {
            byte[] text = ("client_rate " + rate + "\n").getBytes(StandardCharsets.US_ASCII);
            exchange.getResponseHeaders().set("Content-Type", "text/plain; version=0.0.4");
            exchange.sendResponseHeaders(200, text.length);
            exchange.getResponseBody().write(text);
            exchange.close();
        });
        server.start();
    }

    @SuppressWarnings({"JdkObsolete", "BanJNDI"}) // The only resolver of the JDK that can be given a server.
    private void resolve(String server, String name) {
        Hashtable<String, String> settings = new Hashtable<>(Map.of(
                "java.naming.factory.initial", "com.sun.jndi.dns.DnsContextFactory",
                "java.naming.provider.url", "dns://" + server,
                "com.sun.jndi.dns.timeout.initial", "500",
                "com.sun.jndi.dns.timeout.retries", "1"));
        try {
            InitialDirContext dns = new InitialDirContext(settings);
            Attribute records = dns.getAttributes(name, new String[] {"A"}).get("A");
            if (records == null) {
                throw new NamingException("no addresses");
            }
            addresses = Collections.list(records.getAll()).stream()
                    .map(String::valueOf)
                    .toList();
            dns.close();
        } catch (NamingException e) {
            count("queries without answer");
        }
    }

    private void request() {
        for (int turn = 0; !Thread.currentThread().isInterrupted(); turn++) {
            long next = System.nanoTime() + TimeUnit.SECONDS.toNanos(1) / rate;
            List<String> order = new ArrayList<>(addresses);
            Collections.rotate(order, turn);
            if (order.stream().noneMatch(this::send)) {
                count("failed");
            }
            LockSupport.parkNanos(next - System.nanoTime());
        }
    }

    /** Returns whether the connection was accepted. */
    private boolean send(String address) {
        boolean connected = false;
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(address, 80), 2_000);
            connected = true;
            socket.setSoTimeout(30_000);
            String request = "GET / HTTP/1.1\r\nHost: shop.test\r\nConnection: close\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            String response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
            if (response.startsWith("HTTP/1.1 200")) {
                count("from " + address);
            } else {
                System.err.println(Instant.now() + " " + address + " answers " + response.replace("\r\n", " "));
                count("failed");
            }
        } catch (IOException e) {
            System.err.println(Instant.now() + " " + address + ": " + e);
            count(connected ? "failed" : "tried another address");
        }
        return connected;
    }

    private synchronized void count(String what) {
        seen.merge(what, 1, Integer::sum);
        if (what.startsWith("from")) {
            longestGap = Math.max(longestGap, System.nanoTime() - answered);
            answered = System.nanoTime();
            answers.incrementAndGet();
        }
    }

    private synchronized String report() {
        String text = seen + ", longest gap " + TimeUnit.NANOSECONDS.toMillis(longestGap) + " ms";
        seen.clear();
        longestGap = 0;
        return text;
    }
}
