package io.scrimplb.app.it.containers;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;

/**
 * Sends 100 POSTs a second to a port of this host, and never repeats one. Prints each new answer and each failure. A line on its input ends
 * it. Needs only the JDK.
 */
final class Posters {
    private static final long PERIOD_NANOS = 10_000_000;

    /** More would not fit into the heap. Requests are then late. */
    private static final int MAX_WAITING = 100;

    private Posters() {}

    /** @param arguments the port and the host name */
    public static void main(String[] arguments) throws Exception {
        Set<String> seen = ConcurrentHashMap.newKeySet();
        Semaphore room = new Semaphore(MAX_WAITING);
        ExecutorService clients = Executors.newCachedThreadPool();
        int sent = 0;
        for (long due = System.nanoTime(); System.in.available() == 0; sent++) {
            room.acquire();
            due = Math.max(due + PERIOD_NANOS, System.nanoTime());
            LockSupport.parkNanos(due - System.nanoTime());
            clients.execute(() -> {
                String answer = post(Integer.parseInt(arguments[0]), arguments[1]);
                if (!answer.startsWith("HTTP/1.1 200")) {
                    System.out.println("failed " + answer.replace("\r\n", " "));
                } else if (seen.add(body(answer))) {
                    System.out.println("answered " + body(answer));
                }
                room.release();
            });
        }
        room.acquire(MAX_WAITING);
        clients.shutdown();
        System.out.println("sent " + sent);
    }

    private static String body(String answer) {
        return answer.substring(answer.indexOf("\r\n\r\n") + 4);
    }

    private static String post(int port, String host) {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.getOutputStream()
                    .write(("POST / HTTP/1.1\r\nHost: " + host
                                    + "\r\nConnection: close\r\nContent-Length: 5\r\n\r\norder")
                            .getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        } catch (IOException e) {
            return e.toString();
        }
    }
}
