package io.scrimplb.app.it.fleet;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Clients of port 80 in a process of their own, for a network that this JVM is not in. Each line of its input is a command: {@code
 * NAME await} asks until the answer is 200; {@code NAME COUNT} makes so many requests, half of them POST, and prints the answers.
 * A failure is printed as {@code failed-METHOD:CAUSE}.
 */
final class TreeVisitors {

    static final int CLIENTS = 4;

    /** So that a client does not run into the same failure twice. */
    private static final long PAUSE_AFTER_FAILURE_NANOS = 500_000_000;

    private static final long PAUSE_NANOS = 5_000_000;

    private static final Pattern ERROR = Pattern.compile("(?i)x-scrimp-error: *(\\S+)");

    private TreeVisitors() {}

    /** @param args the host to ask for */
    public static void main(String[] args) throws Exception {
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
        for (String line = commands.readLine(); line != null; line = commands.readLine()) {
            int space = line.indexOf(' ');
            String what = line.substring(space + 1);
            System.out.println(line.substring(0, space) + " begun");
            if (what.equals("await")) {
                while (ask("GET", args[0]).startsWith("failed")) {
                    LockSupport.parkNanos(4 * PAUSE_NANOS);
                }
            }
            System.out.println(line.substring(0, space) + " done"
                    + (what.equals("await") ? "" : visit(args[0], Integer.parseInt(what))));
        }
    }

    private static String visit(String host, int count) throws InterruptedException {
        Map<String, Integer> answers = new ConcurrentHashMap<>();
        ConcurrentLinkedQueue<Long> millis = new ConcurrentLinkedQueue<>();
        List<Thread> clients = new ArrayList<>();
        for (int i = 0; i < CLIENTS; i++) {
            String method = i % 2 == 0 ? "GET" : "POST";
            clients.add(new Thread(() -> {
                for (int n = 0; n < count / CLIENTS; n++) {
                    long start = System.nanoTime();
                    String answer = ask(method, host);
                    millis.add((System.nanoTime() - start) / 1_000_000);
                    answers.merge(answer, 1, Integer::sum);
                    LockSupport.parkNanos(answer.startsWith("failed") ? PAUSE_AFTER_FAILURE_NANOS : PAUSE_NANOS);
                }
            }));
        }
        clients.forEach(Thread::start);
        for (Thread client : clients) {
            client.join();
        }
        List<Long> sorted = millis.stream().sorted().toList();
        StringBuilder text = new StringBuilder();
        answers.forEach(
                (answer, times) -> text.append(' ').append(answer).append('=').append(times));
        return text + " p50-ms=" + sorted.get(sorted.size() / 2) + " p99-ms=" + sorted.get(sorted.size() * 99 / 100);
    }

    private static String ask(String method, String host) {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), 80)) {
            socket.setSoTimeout(30_000);
            socket.getOutputStream()
                    .write((method + " / HTTP/1.0\r\nHost: " + host + "\r\nContent-Length: 0\r\n\r\n")
                            .getBytes(StandardCharsets.US_ASCII));
            String response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
            if (response.startsWith(" 200", "HTTP/1.1".length())) {
                return response.substring(response.indexOf("\r\n\r\n") + 4);
            }
            Matcher cause = ERROR.matcher(response);
            return "failed-" + method + ":" + (cause.find() ? cause.group(1) : response.length() + "-bytes");
        } catch (IOException e) {
            return "failed-" + method + ":" + e.getClass().getSimpleName();
        }
    }
}
