package io.scrimplb.proxy.partners;

import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.List;

/**
 * An address that does not respond to connects. Its listening socket accepts nothing and has a full backlog, so the kernel drops
 * every SYN.
 */
public final class SilentAddress implements AutoCloseable {
    private static final int PROBE_MILLIS = 200;
    private static final int MOST_FILLERS = 64;

    private final ServerSocket server;
    private final List<Socket> fillers = new ArrayList<>();

    private SilentAddress(ServerSocket server) throws IOException {
        this.server = server;
        while (fillers.size() < MOST_FILLERS) {
            Socket filler = new Socket();
            try {
                filler.connect(address(), PROBE_MILLIS);
                fillers.add(filler);
            } catch (SocketTimeoutException full) {
                filler.close();
                return;
            }
        }
        throw new IOException("the backlog of a listening socket never filled up");
    }

    public static SilentAddress open() {
        try {
            return of(listen());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A socket that can accept connections first, and fall silent later by {@link #of}. */
    public static ServerSocket listen() throws IOException {
        return new ServerSocket(RefusingAddress.portForLater(), 1, InetAddress.getLoopbackAddress());
    }

    /** Makes a socket from {@link #listen} silent. */
    public static SilentAddress of(ServerSocket server) throws IOException {
        return new SilentAddress(server);
    }

    public InetSocketAddress address() {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), server.getLocalPort());
    }

    /** Empties the backlog, so that the next connects succeed. */
    public void answerAgain() throws IOException {
        for (int i = 0; i < fillers.size(); i++) {
            server.accept().close();
        }
    }

    @Override
    public void close() throws IOException {
        for (Socket filler : fillers) {
            filler.close();
        }
        server.close();
    }
}
