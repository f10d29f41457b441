package io.scrimplb.proxy;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.scrimplb.proxy.listener.ClientLimit;
import io.scrimplb.proxy.listener.Listeners;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.ProxyContext;
import io.scrimplb.proxy.routing.ProxyTrust;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.ListenerSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.TimeoutSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.AccessLog;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import io.scrimplb.proxy.tls.TlsContextFactory;
import io.scrimplb.proxy.transport.Dial;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.address.NetworkSet;
import io.scrimplb.proxy.transport.loop.Sweepable;
import io.scrimplb.proxy.transport.port.ListeningSockets;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/**
 * Sends requests through a temporary proxy so that the JVM loads and compiles the request path before the first clients
 * arrive. The client, the proxy and the application share one event loop to avoid context switches.
 */
final class RequestWarmUp {
    /**
     * Number of warm-up requests. The JIT compiles a method after 200 calls, and even code that runs only once per
     * connection should reach that count. At four requests per connection, this number gives 300 connections.
     */
    static final int REQUESTS = 1_200;

    private static final String HOST = "warm-up";

    /** Number of concurrent connections. */
    private static final int CLIENTS = 4;

    private static final int REQUESTS_PER_CONNECTION = 4;

    /**
     * The one-byte body of every warm-up request and response. It occurs in no header, so the end of a message can be
     * found without parsing HTTP.
     */
    private static final byte END = '~';

    private static final byte[] REQUEST = request("");

    /**
     * A request that makes the proxy close the connection. If the client closed first, the client's port would stay in
     * TIME_WAIT, and nothing could bind that port for a minute.
     */
    private static final byte[] LAST_REQUEST = request("Connection: close\r\n");

    private static final byte[] RESPONSE = ascii("HTTP/1.1 200 OK\r\nDate: Thu, 01 Jan 1970 00:00:00 GMT\r\n"
            + "Content-Type: text/plain\r\nContent-Length: 1\r\n\r\n" + (char) END);

    private final EventLoops loops;
    private final InetSocketAddress proxy;
    private final int requests;
    private final Duration limit;
    private final BooleanSupplier stop;
    private final AtomicInteger answered = new AtomicInteger();
    private final CompletableFuture<Integer> result = new CompletableFuture<>();

    private RequestWarmUp(
            EventLoops loops, InetSocketAddress proxy, int requests, Duration limit, BooleanSupplier stop) {
        this.loops = loops;
        this.proxy = proxy;
        this.requests = requests;
        this.limit = limit;
        this.stop = stop;
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private static byte[] request(String header) {
        return ascii("POST /search?q=1 HTTP/1.1\r\nHost: " + HOST + "\r\n" + header
                + "User-Agent: Mozilla/5.0 (X11; Linux x86_64)\r\nAccept: text/html,*/*;q=0.8\r\n"
                + "Accept-Language: en\r\nAccept-Encoding: gzip, br\r\nCookie: a=1\r\n"
                + "X-Forwarded-For: 192.0.2.1\r\nContent-Length: 1\r\n\r\n"
                + (char) END);
    }

    /**
     * Sends the warm-up requests and waits for the responses. Other proxies, metrics and logs are not affected.
     *
     * @param limit the maximum time to spend sending requests
     * @return the number of requests that received a response
     * @throws IOException if no port can be opened
     */
    static int run(SocketApi api, TlsContextFactory tls, Duration limit, BooleanSupplier stop) throws IOException {
        EventLoops loops = EventLoops.single(api);
        try {
            return send(loops, openProxy(loops, tls, limit), REQUESTS, limit, stop);
        } finally {
            // Abort connections through their handlers, which release their buffers.
            loops.forEachSweepable(Sweepable::abort);
            loops.close();
        }
    }

    /** Starts a minimal proxy with one application. It shares no counters, logs or limits with the real proxy. */
    private static InetSocketAddress openProxy(EventLoops loops, TlsContextFactory tls, Duration limit)
            throws IOException {
        InetSocketAddress anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        InetSocketAddress application = ListeningSockets.bind(loops, anyPort, loop -> new FixedAnswer(RESPONSE))
                .address();
        ListenerHandle handle = new ListenerHandle(HOST, 0, new ListenerCounters(HOST, 1));
        ListenerSpec listener = new HttpListenerSpec(HOST, anyPort);
        Snapshot snapshot = CompiledSpec.empty(1, tls)
                .next(new ProxySpec(
                        0,
                        List.of(listener),
                        List.of(new RouteSpec(HOST, HOST, "/", HOST)),
                        List.of(new UpstreamSpec(
                                HOST, BalancePolicy.ROUND_ROBIN, List.of(new EndpointSpec(application)))),
                        LimitSpec.defaults(),
                        new TimeoutSpec(limit, limit, limit, limit, limit, limit, limit),
                        List.of()))
                .snapshot(Map.of(handle, listener), trustInLoopback(), Map.of());
        Listeners listeners = new Listeners(
                loops, new ProxyContext(() -> snapshot, AccessLog.OFF, 1, Duration.ZERO), new ClientLimit());
        return ListeningSockets.bind(loops, anyPort, listeners.connections(listener, handle))
                .address();
    }

    /**
     * Lets all requests count as those of one forwarded client. Otherwise each client would need its own connection to
     * the application, and closing these would block hundreds of ports.
     */
    private static ProxyTrust trustInLoopback() {
        NetworkSet loopback = NetworkSet.parse(List.of("127.0.0.1", "::1"));
        return new ProxyTrust(loopback, NetworkSet.NONE, NetworkSet.NONE, ProxyTrust.NONE.identityHeaders());
    }

    /**
     * Sends requests to a proxy until enough responses have arrived, a connection fails or the time limit expires.
     *
     * @return the number of requests that received a response
     */
    static int send(EventLoops loops, InetSocketAddress proxy, int requests, Duration limit, BooleanSupplier stop) {
        RequestWarmUp warmUp = new RequestWarmUp(loops, proxy, requests, limit, stop);
        for (int i = 0; i < CLIENTS; i++) {
            loops.loops().get(0).executor().execute(warmUp::connect);
        }
        try {
            return warmUp.result.get(limit.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (TimeoutException | ExecutionException e) {
            // On a slow machine, start serving clients without finishing the warm-up.
        }
        warmUp.end();
        return warmUp.answered.get();
    }

    private void connect() {
        if (stop.getAsBoolean()) {
            end();
        } else if (!result.isDone()) {
            loops.dialer().connect(loops.loops().get(0), new Dial(proxy, limit, null), new Client(), failed -> end());
        }
    }

    private void end() {
        result.complete(answered.get());
    }

    /** Answers each message with the same bytes. */
    private static class FixedAnswer extends ChannelInboundHandlerAdapter {
        private final byte[] answer;

        FixedAnswer(byte[] answer) {
            this.answer = answer;
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            ByteBuf bytes = (ByteBuf) message;
            boolean complete = bytes.getByte(bytes.writerIndex() - 1) == END;
            bytes.release();
            if (complete) {
                answer(ctx);
            }
        }

        void answer(ChannelHandlerContext ctx) {
            ctx.writeAndFlush(Unpooled.wrappedBuffer(answer));
        }
    }

    /** Sends a few sequential requests on one connection, then starts the next client. */
    private final class Client extends FixedAnswer {
        private int left = REQUESTS_PER_CONNECTION;

        Client() {
            super(REQUEST);
        }

        @Override
        public void channelActive(ChannelHandlerContext ctx) {
            super.answer(ctx);
        }

        @Override
        void answer(ChannelHandlerContext ctx) {
            left--;
            if (answered.incrementAndGet() == requests) {
                end();
            }
            if (left > 1) {
                super.answer(ctx);
            } else if (left == 1) {
                ctx.writeAndFlush(Unpooled.wrappedBuffer(LAST_REQUEST));
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            if (left > 0) {
                end();
            } else {
                connect();
            }
        }
    }
}
