package io.scrimplb.app.core.process;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.channels.UnresolvedAddressException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import jdk.net.ExtendedSocketOptions;
import org.jspecify.annotations.Nullable;

/**
 * Tries TCP connections, many at a time. On Linux it resets each one before its handshake is complete, so the program that listens never
 * sees it: it logs nothing, and a database counts no aborted connection. Stateless.
 */
public final class ConnectProbe {
    /** Attempts at a time. */
    public static final int PARALLEL = 256;

    public enum Result {
        OPEN("answers"),
        REFUSED("refuses connections"),
        /** Nothing came back: mostly a firewall, or a machine that is off. */
        SILENT("does not answer"),
        /** This machine has no route, or a router in between said so. */
        UNREACHABLE("cannot be reached");

        private final String text;

        Result(String text) {
            this.text = text;
        }

        /** Follows the name of an address in a sentence. */
        public String text() {
            return text;
        }
    }

    private ConnectProbe() {}

    /**
     * Connects to all addresses. Blocks for the time limit of one connection at most, or for several times that if
     * there are more than {@value #PARALLEL} silent addresses. Ends at once if the thread is interrupted; the rest then
     * counts as silent.
     *
     * @param limit for each connection. After a lost packet the system tries again after 1 s, so take more than that
     * @return a result for each address, in the order of the addresses
     */
    public static Map<InetSocketAddress, Result> connect(Collection<InetSocketAddress> addresses, Duration limit) {
        Map<InetSocketAddress, Result> results = new LinkedHashMap<>();
        Deque<InetSocketAddress> waiting = new ArrayDeque<>(new LinkedHashSet<>(addresses));
        waiting.forEach(address -> results.put(address, Result.SILENT));
        try (Selector selector = Selector.open()) {
            while (!waiting.isEmpty() && !Thread.currentThread().isInterrupted()) {
                for (int i = 0; i < PARALLEL && !waiting.isEmpty(); i++) {
                    start(waiting.remove(), selector, results);
                }
                await(selector, limit, results);
            }
        } catch (IOException noSelector) {
            // Too many open files. The check of limits reports that.
            waiting.forEach(address -> results.put(address, Result.UNREACHABLE));
        }
        return results;
    }

    private static void start(InetSocketAddress address, Selector selector, Map<InetSocketAddress, Result> results) {
        SocketChannel channel = null;
        try {
            channel = SocketChannel.open();
            channel.configureBlocking(false);
            if (channel.supportedOptions().contains(ExtendedSocketOptions.TCP_QUICKACK)) {
                // The kernel then holds the last packet of the handshake back for 200 ms, and closing sends a reset
                // instead.
                channel.setOption(ExtendedSocketOptions.TCP_QUICKACK, false);
                channel.setOption(StandardSocketOptions.SO_LINGER, 0);
            }
            if (channel.connect(address)) {
                results.put(address, Result.OPEN);
                channel.close();
            } else {
                channel.register(selector, SelectionKey.OP_CONNECT, address);
            }
        } catch (IOException | UnresolvedAddressException e) {
            results.put(address, e instanceof ConnectException ? refusal(e) : Result.UNREACHABLE);
            close(channel);
        }
    }

    private static void await(Selector selector, Duration limit, Map<InetSocketAddress, Result> results)
            throws IOException {
        long end = System.nanoTime() + limit.toNanos();
        // A key stays in the selector for a while after its connection was closed, so this counts them itself.
        int open = selector.keys().size();
        // An interrupted thread does not wait in select.
        for (long left = limit.toMillis();
                left > 0 && open > 0 && !Thread.currentThread().isInterrupted();
                left = (end - System.nanoTime()) / 1_000_000) {
            selector.select(left);
            for (SelectionKey key : selector.selectedKeys()) {
                results.put((InetSocketAddress) key.attachment(), finish((SocketChannel) key.channel()));
                key.channel().close();
                open--;
            }
            selector.selectedKeys().clear();
        }
        for (SelectionKey key : selector.keys()) {
            key.channel().close();
        }
        selector.selectNow();
    }

    private static Result finish(SocketChannel channel) {
        try {
            return channel.finishConnect() ? Result.OPEN : Result.SILENT;
        } catch (ConnectException e) {
            return refusal(e);
        } catch (IOException e) {
            return Result.UNREACHABLE;
        }
    }

    private static Result refusal(Exception e) {
        String message = String.valueOf(e.getMessage());
        return message.contains("refused")
                ? Result.REFUSED
                : message.contains("timed out") ? Result.SILENT : Result.UNREACHABLE;
    }

    private static void close(@Nullable SocketChannel channel) {
        if (channel != null) {
            try {
                channel.close();
            } catch (IOException ignored) {
                // It was never connected.
            }
        }
    }
}
