package io.scrimplb.proxy.h3;

import io.scrimplb.proxy.transport.address.ClientAddresses;
import io.scrimplb.proxy.transport.loop.Footprint;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.loop.MemoryBudget.Area;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Limits the memory of an event loop's unfinished QUIC handshakes. The client that holds the most loses first. Only
 * quiche decrypts a ClientHello, so each handshake is charged for the worst content of its bytes. Runs on that loop.
 */
final class UnfinishedHandshakes {
    /**
     * Handshakes may use a third of the loop's budget. This is below {@link QuicSocket#MAX_UTILIZATION}, so that they
     * alone cannot keep new clients out.
     */
    private static final int BUDGET_DIVISOR = 3;

    /** Handshake input between two checks. It can start seven handshakes. */
    private static final int INTERVAL_BYTES = 8 * 1024;

    private static final long LARGEST_HANDSHAKE_BYTES = Footprint.QUIC
            + Footprint.QUIC_HANDSHAKE
            + Footprint.ofHandshakeInput(H3ClientConnection.MAX_HANDSHAKE_BYTES);

    private final Loop loop;
    private int uncheckedBytes;

    UnfinishedHandshakes(Loop loop) {
        this.loop = loop;
    }

    /** Counts a handshake datagram that quiche has read. May close connections. */
    void received(int bytes) {
        uncheckedBytes += bytes;
        if (uncheckedBytes >= INTERVAL_BYTES) {
            uncheckedBytes = 0;
            enforce();
        }
    }

    /**
     * Returns whether a client may begin a handshake. If that might only displace another of the client's handshakes,
     * refusing it saves the key exchange.
     */
    boolean admits(InetAddress client) {
        Map<Long, List<H3ClientConnection>> byClient = byClient();
        long own = heapBytes(byClient.getOrDefault(ClientAddresses.clientKey(client), List.of()));
        return own == 0
                || excessBytes(byClient) + LARGEST_HANDSHAKE_BYTES <= 0
                || byClient.values().stream().anyMatch(other -> heapBytes(other) > own);
    }

    private Map<Long, List<H3ClientConnection>> byClient() {
        Map<Long, List<H3ClientConnection>> byClient = new HashMap<>();
        for (H3ClientConnection connection : H3ClientConnection.allOn(loop)) {
            if (connection.isInHandshake()) {
                long client = ClientAddresses.clientKey(connection.peer().inet());
                byClient.computeIfAbsent(client, key -> new ArrayList<>()).add(connection);
            }
        }
        return byClient;
    }

    private long excessBytes(Map<Long, List<H3ClientConnection>> byClient) {
        long used = byClient.values().stream()
                .mapToLong(UnfinishedHandshakes::heapBytes)
                .sum();
        return used - loop.memory().budget().share(Area.HEAP) / BUDGET_DIVISOR;
    }

    private void enforce() {
        H3ClientConnection.allOn(loop).forEach(H3ClientConnection::measureHandshake);
        Map<Long, List<H3ClientConnection>> byClient = byClient();
        long excess = excessBytes(byClient);
        while (excess > 0) {
            List<H3ClientConnection> largest =
                    Collections.max(byClient.values(), Comparator.comparingLong(UnfinishedHandshakes::heapBytes));
            H3ClientConnection oldest =
                    Collections.max(largest, Comparator.comparingLong(H3ClientConnection::idleNanos));
            largest.remove(oldest);
            excess -= oldest.heapBytes();
            oldest.evict();
        }
    }

    private static long heapBytes(List<H3ClientConnection> connections) {
        return connections.stream().mapToLong(H3ClientConnection::heapBytes).sum();
    }
}
