package io.scrimplb.app.it.rig;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/** Free ports. The product has to be told fixed ones where its user would tell them. */
public final class Ports {
    /** Inside what a load balancer lets backends open by default, above what the demo takes. */
    private static final int FIRST = 8100;

    /** Every fourth port, so that the ports next to one that a test has are in no other test's use. */
    private static final int STEP = 4;

    private static final int COUNT = 222;
    /** All test processes of a machine share the ports. Each starts elsewhere. */
    private static final AtomicInteger NEXT =
            new AtomicInteger((int) (ProcessHandle.current().pid() * 37 % COUNT));

    /** Hold the ports until the test ends, without listening, so that no other test gets them. */
    private static final Queue<Socket> HOLDERS = new ConcurrentLinkedQueue<>();

    private Ports() {}

    /** A port at which a load balancer may listen for clients; never the same one twice in a test. */
    public static int listen() {
        for (int i = 0; i < COUNT; i++) {
            int port = FIRST + STEP * Math.floorMod(NEXT.getAndIncrement(), COUNT);
            Socket holder = new Socket();
            try {
                holder.setReuseAddress(false);
                holder.bind(new InetSocketAddress(port));
                // Lets a server socket listen there.
                holder.setReuseAddress(true);
                HOLDERS.add(holder);
                return port;
            } catch (IOException taken) {
                // The next one may be free.
                close(holder);
            }
        }
        throw new IllegalStateException("no free port from " + FIRST + " on");
    }

    /** Any port, from the same range, so that no outgoing connection of this machine gets it meanwhile. */
    public static int any() {
        return listen();
    }

    /**
     * Gives all ports back, after a test. Otherwise two builds on one machine would use up the range. A port that had connections
     * is free a minute later (TIME_WAIT).
     */
    static void release() {
        for (Socket holder = HOLDERS.poll(); holder != null; holder = HOLDERS.poll()) {
            close(holder);
        }
    }

    private static void close(Socket holder) {
        try {
            holder.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
