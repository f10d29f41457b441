package io.scrimplb.proxy.telemetry;

/**
 * Counts one listener's connections, bytes and TLS handshakes. Only event loops may update the counters, but any thread
 * may read them.
 */
public final class ListenerCounters {
    private static final int OPENED = 0;
    private static final int CLOSED = 1;
    private static final int BYTES_IN = 2;
    private static final int BYTES_OUT = 3;
    private static final int HANDSHAKES = 4;
    private static final int DROPPED = HANDSHAKES + HandshakeResult.values().length;
    private static final int SIZE = DROPPED + DropReason.values().length;

    private final String listener;
    private final StripedCounters counters;

    public ListenerCounters(String listener, int loops) {
        this.listener = listener;
        this.counters = new StripedCounters(loops, SIZE);
    }

    public String listener() {
        return listener;
    }

    public void opened(int loop) {
        counters.add(loop, OPENED, 1);
    }

    public void closed(int loop) {
        counters.add(loop, CLOSED, 1);
    }

    /** Counts bytes from clients. */
    public void received(int loop, long bytes) {
        counters.add(loop, BYTES_IN, bytes);
    }

    /** Counts bytes to clients. */
    public void sent(int loop, long bytes) {
        counters.add(loop, BYTES_OUT, bytes);
    }

    public void countHandshake(int loop, HandshakeResult result) {
        counters.add(loop, HANDSHAKES + result.ordinal(), 1);
    }

    public long handshakes(HandshakeResult result) {
        return counters.sum(HANDSHAKES + result.ordinal());
    }

    /** Counts a datagram that was dropped. */
    public void dropped(int loop, DropReason reason) {
        counters.add(loop, DROPPED + reason.ordinal(), 1);
    }

    public long dropped(DropReason reason) {
        return counters.sum(DROPPED + reason.ordinal());
    }

    /** Open client connections. */
    public long connections() {
        long closed = counters.sum(CLOSED);
        return Math.max(0, counters.sum(OPENED) - closed);
    }

    public long bytesIn() {
        return counters.sum(BYTES_IN);
    }

    public long bytesOut() {
        return counters.sum(BYTES_OUT);
    }
}
