package io.scrimplb.proxy.transport;

import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.scrimplb.proxy.spec.LocalEndpoint;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.socket.ConnectFailures;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.channels.UnresolvedAddressException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import jdk.net.ExtendedSocketOptions;
import org.jspecify.annotations.Nullable;

/**
 * Tests whether a program is listening at a TCP address. Thread-safe.
 *
 * <p>In a running proxy, use {@link #probe}. It connects the same way as a real request, through a tunnel if necessary.
 * In CLI commands and on backends, use {@link #probeAll}, which blocks and needs no event loop.
 */
public final class Prober {
    /** Maximum number of concurrent connection attempts in {@code probeAll}. */
    public static final int PARALLEL = 256;

    private static final Duration CHOICE_TIMEOUT = Duration.ofMillis(1_500);

    /** The result of an attempt to connect, ordered from the most to the least conclusive. */
    public enum Result {
        LISTENING("answers"),
        REFUSED("refuses connections"),
        /**
         * There was no response. Typically, a firewall dropped the packets, the machine is off, or its listen backlog
         * is full.
         */
        TIMED_OUT("does not answer"),
        /** This machine or a router on the path has no route to the address. */
        UNREACHABLE("cannot be reached"),
        /** This machine could not make the attempt, for example because it has too many open files or a tunnel is full. */
        LOCAL_FAILURE("cannot be reached");

        private final String text;

        Result(String text) {
            this.text = text;
        }

        /** Classifies the failure of any attempt to connect, whether it was made for a probe, a health check or a request. */
        public static Result of(Throwable failure) {
            if (ConnectFailures.noRoute(failure)) {
                return UNREACHABLE;
            }
            if (!(failure instanceof ConnectException)
                    || ConnectFailures.noLocalPort(failure)
                    || TunnelException.isFull(failure)) {
                return LOCAL_FAILURE;
            }
            if (ConnectFailures.isRefused(failure) || failure instanceof TunnelException) {
                return REFUSED;
            }
            return ConnectFailures.isTimeout(failure) ? TIMED_OUT : UNREACHABLE;
        }

        /** Returns whether the attempt failed because of the endpoint or the network that leads to it. */
        public boolean blamesEndpoint() {
            return this == REFUSED || isSilent();
        }

        /** Returns whether the attempt was made, but the endpoint's host did not respond. */
        public boolean isSilent() {
            return this == TIMED_OUT || this == UNREACHABLE;
        }

        /** Returns a phrase, such as "refuses connections", that can follow the address in a message. */
        public String text() {
            return text;
        }
    }

    private final Dialer dialer;
    private final Loop loop;

    /** The callers that are waiting for a result. Accessed only on {@link #loop}. */
    private final Map<InetSocketAddress, List<Consumer<Result>>> pending = new HashMap<>();

    public Prober(EventLoops loops) {
        this.dialer = loops.dialer();
        this.loop = loops.loops().get(0);
    }

    /**
     * Tests in the background whether an endpoint accepts connections.
     *
     * <p>When one probe succeeds, all pending probes of the same endpoint succeed too. This keeps an older probe from
     * reporting a failure after the endpoint has recovered.
     *
     * @param answer receives the result on an event loop and must not block. Not called if the proxy has been closed
     */
    public void probe(InetSocketAddress endpoint, Duration timeout, Consumer<Result> answer) {
        try {
            loop.executor().execute(() -> dial(endpoint, timeout, answer));
        } catch (RejectedExecutionException proxyClosed) {
            // The result is no longer needed.
        }
    }

    private void dial(InetSocketAddress endpoint, Duration timeout, Consumer<Result> answer) {
        LocalEndpoint local = dialer.find(endpoint).orElse(null);
        if (local != null && !(local instanceof UnixEndpoint)) {
            answer.accept(Result.LISTENING);
            return;
        }
        List<Consumer<Result>> callers = pending.computeIfAbsent(endpoint, address -> new ArrayList<>());
        callers.add(answer);
        ChannelHandler closing = new ChannelInboundHandlerAdapter() {
            @Override
            public void channelActive(ChannelHandlerContext ctx) {
                ctx.close();
                List<Consumer<Result>> answered = pending.remove(endpoint);
                while (answered != null && !answered.isEmpty()) {
                    answered.remove(0).accept(Result.LISTENING);
                }
            }
        };
        dialer.connect(loop, new Dial(endpoint, timeout, null, local), closing, failure -> {
            if (callers.remove(answer)) {
                if (callers.isEmpty()) {
                    pending.remove(endpoint);
                }
                answer.accept(Result.of(failure));
            }
        });
    }

    /**
     * Tries to connect to all addresses, in batches of {@value #PARALLEL}. Each batch blocks for at most {@code limit}.
     * An interrupt ends the call at once, and the remaining addresses are reported as timed out.
     *
     * <p>On Linux, each connection is reset before its handshake completes. The listening program therefore does not
     * see, log or count the connection.
     *
     * @param limit the timeout for each connection. Allow more than 1 s, which is how long TCP waits to resend a lost
     *     packet
     * @return a result for each address, in the same order
     */
    public static Map<InetSocketAddress, Result> probeAll(Collection<InetSocketAddress> addresses, Duration limit) {
        Map<InetSocketAddress, Result> results = new LinkedHashMap<>();
        Deque<InetSocketAddress> waiting = new ArrayDeque<>(new LinkedHashSet<>(addresses));
        waiting.forEach(address -> results.put(address, Result.TIMED_OUT));
        try (Selector selector = Selector.open()) {
            while (!waiting.isEmpty() && !Thread.currentThread().isInterrupted()) {
                for (int i = 0; i < PARALLEL && !waiting.isEmpty(); i++) {
                    start(waiting.remove(), selector, results);
                }
                await(selector, limit, results);
            }
        } catch (IOException noSelector) {
            // The process has probably run out of file descriptors, so the remaining addresses cannot be probed.
            waiting.forEach(address -> results.put(address, Result.LOCAL_FAILURE));
        }
        return results;
    }

    /**
     * Chooses among the addresses of a host name. Returns the first that listens on the TCP port, or the very first if
     * none does. A single address is not probed. Blocks for up to three seconds.
     *
     * @param hosts at least one address, in order of preference
     */
    public static InetAddress choose(List<InetAddress> hosts, int port) {
        List<InetSocketAddress> all =
                hosts.stream().map(host -> new InetSocketAddress(host, port)).toList();
        if (all.size() == 1 || probeAll(all.subList(0, 1), CHOICE_TIMEOUT).containsValue(Result.LISTENING)) {
            return hosts.get(0);
        }
        Map<InetSocketAddress, Result> others = probeAll(all.subList(1, all.size()), CHOICE_TIMEOUT);
        return all.stream()
                .filter(address -> others.get(address) == Result.LISTENING)
                .findFirst()
                .orElse(all.get(0))
                .getAddress();
    }

    private static void start(InetSocketAddress address, Selector selector, Map<InetSocketAddress, Result> results) {
        SocketChannel channel = null;
        try {
            channel = SocketChannel.open();
            channel.configureBlocking(false);
            if (channel.supportedOptions().contains(ExtendedSocketOptions.TCP_QUICKACK)) {
                // Abort the TCP handshake, so that the listening program never sees the probe. Disabling TCP_QUICKACK
                // delays the final ACK by 200 ms. With SO_LINGER at 0, close() resets the connection during that delay.
                channel.setOption(ExtendedSocketOptions.TCP_QUICKACK, false);
                channel.setOption(StandardSocketOptions.SO_LINGER, 0);
            }
            if (channel.connect(address)) {
                results.put(address, Result.LISTENING);
                channel.close();
            } else {
                channel.register(selector, SelectionKey.OP_CONNECT, address);
            }
        } catch (IOException | UnresolvedAddressException e) {
            results.put(address, address.isUnresolved() ? Result.UNREACHABLE : Result.of(e));
            close(channel);
        }
    }

    private static void await(Selector selector, Duration limit, Map<InetSocketAddress, Result> results)
            throws IOException {
        long end = System.nanoTime() + limit.toNanos();
        // Keep our own count of pending connections, because the selector still lists a channel for a while after it is
        // closed.
        int open = selector.keys().size();
        // Stop on an interrupt, because select() would keep returning immediately.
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
            return channel.finishConnect() ? Result.LISTENING : Result.TIMED_OUT;
        } catch (IOException e) {
            return Result.of(e);
        }
    }

    private static void close(@Nullable SocketChannel channel) {
        if (channel != null) {
            try {
                channel.close();
            } catch (IOException ignored) {
                // Nothing is lost, because the channel was never connected.
            }
        }
    }
}
