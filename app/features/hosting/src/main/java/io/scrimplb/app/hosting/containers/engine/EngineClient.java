package io.scrimplb.app.hosting.containers.engine;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.scrimplb.io.Json;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.Prober;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.SocketTimeoutException;
import java.net.URLEncoder;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A client for the Docker and Podman API. Each request uses its own connection, so a hung request does not delay other
 * requests. No method blocks, except for the DNS lookup in {@link #use}. Futures complete on this client's thread.
 * Thread-safe.
 */
public final class EngineClient implements AutoCloseable {
    /** Maximum response size. A list of a thousand containers is about 2 MB. */
    static final int MAX_ANSWER_BYTES = 4 << 20;

    /**
     * How long to wait for a response from the container engine. The timeout is generous because the machine may be
     * busy.
     */
    private static final Duration ANSWER = Duration.ofSeconds(30);

    /**
     * Timeout for start and stop requests. It is long because the engine waits for the container's own stop timeout.
     */
    private static final Duration CHANGE = Duration.ofMinutes(5);

    private static final Duration CONNECT = Duration.ofSeconds(1);

    /**
     * How long to watch a test connection to a published port. The engine's port forwarder accepts every connection,
     * and then hangs up if the container is not listening. The test passes if the connection stays open for this time.
     */
    public static final Duration FORWARDER = Duration.ofMillis(150);

    /** The result of probing a port. */
    public enum Answer {
        OPEN,
        REFUSED,
        UNREACHABLE
    }

    /** Receives engine events on the client's thread. */
    public interface Events {
        /** Called once the subscription is active. All later events will be reported. */
        void subscribed(boolean podman);

        void onEvent(EngineReplies.Event event);
    }

    /** Receives a response that has one JSON object in each line, and no end. */
    private interface Lines {
        default void begin(HttpResponse response) {}

        void accept(JsonNode line);
    }

    private interface Parser {
        JsonNode parse(byte[] body) throws IOException;
    }

    private final EventLoops loops = EventLoops.single(SocketApi.NIO);
    private final EventLoop loop = loops.loops().get(0).executor();
    private final Duration answerTimeout;
    private final Duration connectTimeout;
    private final Duration forwarderWait;
    private volatile @Nullable SocketAddress socket;

    public EngineClient() {
        this(ANSWER, CONNECT, FORWARDER);
    }

    public EngineClient(Duration answerTimeout, Duration connectTimeout, Duration forwarderWait) {
        this.answerTimeout = answerTimeout;
        this.connectTimeout = connectTimeout;
        this.forwarderWait = forwarderWait;
    }

    /** Sets the engine's address. */
    public void use(SocketAddress address) {
        socket = address instanceof InetSocketAddress host
                ? new InetSocketAddress(host.getHostString(), host.getPort())
                : address;
    }

    /** Sends a GET request. The result is a missing node if the engine responds with 404. */
    public CompletableFuture<JsonNode> get(String path) {
        return send(HttpMethod.GET, path, new Exchange(null), answerTimeout);
    }

    /** Describes a container. The result is a missing node if it does not exist. */
    public CompletableFuture<JsonNode> inspect(String id) {
        return get("/containers/" + id + "/json");
    }

    /** Returns the last lines that a container has written to its standard output and error. */
    public CompletableFuture<String> output(String id, int lines) {
        return inspect(id)
                .thenCompose(container -> {
                    Exchange exchange = new Exchange(null);
                    boolean hasTerminal = container.at("/Config/Tty").asBoolean();
                    exchange.parser = bytes -> TextNode.valueOf(
                            new String(hasTerminal ? bytes : withoutFrames(bytes), StandardCharsets.UTF_8));
                    return send(
                            HttpMethod.GET,
                            "/containers/" + id + "/logs?stdout=1&stderr=1&tail=" + lines,
                            exchange,
                            answerTimeout);
                })
                .thenApply(JsonNode::asText);
    }

    /** Each piece of a container's output follows a header of eight bytes, whose last four are its length. */
    private static byte[] withoutFrames(byte[] framed) {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        for (ByteBuffer rest = ByteBuffer.wrap(framed); rest.remaining() >= Long.BYTES; ) {
            int length = (int) Math.min(Integer.toUnsignedLong((int) rest.getLong()), rest.remaining());
            text.write(framed, rest.position(), length);
            rest.position(rest.position() + length);
        }
        return text.toByteArray();
    }

    public CompletableFuture<?> rename(String id, String name) {
        return post(id, "rename?name=" + URLEncoder.encode(name, StandardCharsets.UTF_8));
    }

    /** Removes a stopped container, but not its volumes. */
    public CompletableFuture<?> remove(String id) {
        return send(HttpMethod.DELETE, "/containers/" + id, new Exchange(null), CHANGE);
    }

    /** Gives a container the restart policy {@code unless-stopped}. */
    public CompletableFuture<?> restartUnlessStopped(String id) {
        Exchange exchange = new Exchange(null);
        exchange.requestBody = "{\"RestartPolicy\": {\"Name\": \"unless-stopped\"}}";
        return send(HttpMethod.POST, "/containers/" + id + "/update", exchange, answerTimeout);
    }

    /** Starts a container. Succeeds if it is already running. */
    public CompletableFuture<?> start(String id) {
        return post(id, "start");
    }

    /** Stops a container, and completes when it has exited. Succeeds if it is already stopped. */
    public CompletableFuture<?> stop(String id) {
        return post(id, "stop");
    }

    /** Restarts a container. Unlike {@link #stop}, this keeps a container that was created with {@code --rm}. */
    public CompletableFuture<?> restart(String id) {
        return post(id, "restart");
    }

    private CompletableFuture<?> post(String id, String verb) {
        return send(HttpMethod.POST, "/containers/" + id + "/" + verb, new Exchange(null), CHANGE);
    }

    /** Subscribes to engine events until the returned future completes. Cancel the future to unsubscribe. */
    public CompletableFuture<?> follow(Events events) {
        Lines lines = new Lines() {
            @Override
            public void begin(HttpResponse response) {
                events.subscribed(response.headers().contains("Libpod-Api-Version"));
            }

            @Override
            public void accept(JsonNode line) {
                events.onEvent(Json.read(line, EngineReplies.Event.class));
            }
        };
        return send(HttpMethod.GET, "/events", new Exchange(lines), answerTimeout);
    }

    /** Like {@link #follow}, for the statistics that Podman sends every second. */
    public CompletableFuture<?> followStatistics(Consumer<EngineReplies.Statistics> reports) {
        Lines lines = line -> reports.accept(Json.read(line, EngineReplies.Statistics.class));
        return send(HttpMethod.GET, "/v4.0.0/libpod/containers/stats?interval=1", new Exchange(lines), answerTimeout);
    }

    private CompletableFuture<JsonNode> send(HttpMethod method, String path, Exchange exchange, Duration limit) {
        SocketAddress to = socket;
        if (to == null || loop.isShuttingDown()) {
            return CompletableFuture.failedFuture(new IOException("the engine is not connected"));
        }
        FullHttpRequest request = new DefaultFullHttpRequest(
                HttpVersion.HTTP_1_1,
                method,
                path,
                Unpooled.copiedBuffer(exchange.requestBody, StandardCharsets.UTF_8));
        request.headers()
                .set(HttpHeaderNames.HOST, "localhost")
                .set(HttpHeaderNames.CONTENT_TYPE, "application/json")
                .set(HttpHeaderNames.CONTENT_LENGTH, request.content().readableBytes());
        exchange.mayBeMissing = method.equals(HttpMethod.GET) && exchange.lines == null;
        ChannelFuture connecting = new Bootstrap()
                .group(loop)
                .channel(to instanceof UnixDomainSocketAddress ? NioDomainSocketChannel.class : NioSocketChannel.class)
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        channel.pipeline().addLast(new HttpClientCodec(), exchange);
                    }
                })
                .connect(to);
        Channel channel = connecting.channel();
        var unused = connecting.addListener(done -> {
            if (done.isSuccess()) {
                var unusedWrite = channel.writeAndFlush(request);
            } else {
                exchange.result.completeExceptionally(done.cause());
            }
        });
        var deadline = loop.schedule(exchange::timedOut, limit.toMillis(), TimeUnit.MILLISECONDS);
        var unusedEnd = exchange.result.whenComplete((answer, failure) -> {
            deadline.cancel(false);
            var unusedClose = channel.close();
        });
        return exchange.result;
    }

    /**
     * Tests whether a container port accepts connections, without sending any data.
     *
     * @param forwarded whether it is a published port
     */
    public CompletableFuture<Answer> probe(InetSocketAddress address, boolean forwarded) {
        CompletableFuture<Answer> answer = new CompletableFuture<>();
        ChannelFuture connecting = new Bootstrap()
                .group(loop)
                .channel(NioSocketChannel.class)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, Math.toIntExact(connectTimeout.toMillis()))
                .handler(new SimpleChannelInboundHandler<ByteBuf>() {
                    @Override
                    public void channelActive(ChannelHandlerContext ctx) {
                        if (forwarded) {
                            var unused = loop.schedule(
                                    () -> answer.complete(Answer.OPEN),
                                    forwarderWait.toMillis(),
                                    TimeUnit.MILLISECONDS);
                        } else {
                            answer.complete(Answer.OPEN);
                        }
                    }

                    @Override
                    protected void channelRead0(ChannelHandlerContext ctx, ByteBuf greeting) {
                        answer.complete(Answer.OPEN);
                    }

                    @Override
                    public void channelInactive(ChannelHandlerContext ctx) {
                        answer.complete(Answer.REFUSED);
                    }

                    @Override
                    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
                        answer.complete(Answer.REFUSED);
                    }
                })
                .connect(address);
        var unused = connecting.addListener(done -> {
            if (!done.isSuccess()) {
                boolean refused = Prober.Result.of(done.cause()) == Prober.Result.REFUSED;
                answer.complete(refused ? Answer.REFUSED : Answer.UNREACHABLE);
            }
        });
        return answer.whenComplete((result, failure) -> {
            var unusedClose = connecting.channel().close();
        });
    }

    @Override
    public void close() {
        loops.close();
    }

    /** Reads one response, which is either a JSON document or a stream of lines. */
    private final class Exchange extends SimpleChannelInboundHandler<HttpObject> {
        private final CompletableFuture<JsonNode> result = new CompletableFuture<>();
        private final @Nullable Lines lines;
        private final ByteArrayOutputStream body = new ByteArrayOutputStream();
        private String requestBody = "";
        private Parser parser = Json::parse;
        private boolean mayBeMissing;
        private int status;

        Exchange(@Nullable Lines lines) {
            this.lines = lines;
        }

        @Override
        protected void channelRead0(ChannelHandlerContext ctx, HttpObject message) throws IOException {
            if (result.isDone()) {
                return;
            }
            if (message.decoderResult().isFailure()) {
                throw new IOException("the engine's response is truncated or is not HTTP");
            }
            if (message instanceof HttpResponse response) {
                status = response.status().code();
                if (lines != null && isStreaming()) {
                    lines.begin(response);
                }
            }
            if (message instanceof HttpContent content) {
                take(content.content());
            }
            if (message instanceof LastHttpContent) {
                result.complete(answer());
            }
        }

        private boolean isStreaming() {
            return lines != null && status == HttpURLConnection.HTTP_OK;
        }

        private void take(ByteBuf bytes) throws IOException {
            while (bytes.isReadable()) {
                int line = isStreaming() ? bytes.bytesBefore((byte) '\n') + 1 : 0;
                bytes.readBytes(body, line > 0 ? line : bytes.readableBytes());
                if (body.size() > MAX_ANSWER_BYTES) {
                    throw new IOException("its response is larger than " + (MAX_ANSWER_BYTES >> 20) + " MiB");
                }
                if (lines != null && line > 0) {
                    JsonNode json = Json.parse(body.toByteArray());
                    if (json.isObject()) {
                        lines.accept(json);
                    }
                    body.reset();
                }
            }
        }

        private JsonNode answer() throws IOException {
            if (status == HttpURLConnection.HTTP_NOT_FOUND && mayBeMissing) {
                return Json.parse("");
            }
            if (status >= HttpURLConnection.HTTP_BAD_REQUEST) {
                throw new IOException("it returned " + status + " " + UntrustedText.printable(excerpt()));
            }
            return parser.parse(body.toByteArray());
        }

        private String excerpt() {
            String text = body.toString(StandardCharsets.UTF_8).strip();
            return text.substring(0, Math.min(text.length(), 200));
        }

        void timedOut() {
            if (!isStreaming()) {
                result.completeExceptionally(new SocketTimeoutException("no answer in time"));
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            result.completeExceptionally(new IOException("it has closed the connection"));
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            result.completeExceptionally(cause);
        }
    }
}
