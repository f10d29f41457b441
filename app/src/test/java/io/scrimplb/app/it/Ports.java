package io.scrimplb.app.it;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/** Free ports. The product has to be told fixed ones where its user would tell them. */
final class Ports {
    /** Inside what a load balancer lets backends open by default, above what the demo takes. */
    private static final int FIRST = 8100;

    /** A build runs this many processes with tests at a time (forkCount of Failsafe). Each takes every fourth port. */
    private static final int PROCESSES = 4;

    private static final int OWN = FIRST + Integer.getInteger("scrimp.test.fork", 0) % PROCESSES;

    private static final int COUNT = 222;
    /** Another build at the same time starts elsewhere. */
    private static final AtomicInteger NEXT =
            new AtomicInteger((int) (ProcessHandle.current().pid() * 37 % COUNT));

    /** Hold the ports until this process ends, without listening, so that no other test gets them. */
    private static final Queue<Socket> HOLDERS = new ConcurrentLinkedQueue<>();

    private Ports() {}

    /** A port at which a load balancer may listen for clients; never the same one twice. */
    static int listen() {
        for (int i = 0; i < COUNT; i++) {
            int port = OWN + PROCESSES * Math.floorMod(NEXT.getAndIncrement(), COUNT);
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
            }
        }
        throw new IllegalStateException("no free port from " + FIRST + " on");
    }

    /** Any port, from the same range, so that no outgoing connection of this machine gets it meanwhile. */
    static int any() {
        return listen();
    }
}
