package io.scrimplb.proxy.exchange;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.scrimplb.proxy.filter.Subrequest;
import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.MessageBody;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import io.scrimplb.proxy.transport.loop.Sweepable;
import io.scrimplb.proxy.transport.loop.TightAllocator;
import io.scrimplb.proxy.transport.relay.ByteRelay;
import io.scrimplb.proxy.upstream.Upstream;
import java.io.ByteArrayOutputStream;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Acts as the client for a {@link Subrequest}. It supplies the request head and collects the response. Used on one
 * event loop.
 */
final class SubrequestStream implements ClientStream {

    /**
     * Disables the head size limits for subrequests. A subrequest is built from a client request that is already within
     * the limits, and a filter adds only a little to it.
     */
    private static final LimitSpec ANY_HEAD = new LimitSpec(
            Integer.MAX_VALUE, Integer.MAX_VALUE, 1, 1, 0, LimitSpec.defaults().rateGrace());

    private final Sweepable holder;
    private final String upstreamName;
    private final Duration timeout;
    private final int maxBodyBytes;
    private final ListenerHandle listener;
    private final ClientPeer peer;
    private final Object origin;
    private final boolean isPathQuery;

    private final Consumer<LocalReply> done;

    private final ByteArrayOutputStream body = new ByteArrayOutputStream(0);
    /** The request head. It may be large, so this field is cleared as soon as the subrequest starts. */
    private byte[] unsent;

    private List<HttpHeader> headers = List.of();
    private int status;
    private boolean tooLong;

    private long deadlineNanos;
    private boolean over;

    /**
     * Creates a stream for a request that the proxy itself makes. This is either a plain GET or a {@linkplain
     * RequestFacts#isPathQuery lookup} of the file behind a URL.
     *
     * @param askedMethod for a lookup, the HTTP method of the client's request; null for a plain GET
     * @param client the client address reported to the upstream
     * @param done called exactly once with the result
     */
    SubrequestStream(
            Subrequest request,
            @Nullable String askedMethod,
            ClientStream from,
            @Nullable InetAddress forwardedClient,
            InetAddress client,
            String requestId,
            Consumer<LocalReply> done) {
        this.holder = from.holder();
        this.upstreamName = request.upstream();
        this.timeout = request.timeout();
        this.maxBodyBytes = request.maxBodyBytes();
        this.isPathQuery = askedMethod != null;
        this.unsent = head(askedMethod == null ? "GET" : askedMethod, request, requestId);
        // Copy the listener without its settings, which are meant only for client requests. For example, the original
        // listener may have retries disabled.
        this.listener = new ListenerHandle(
                from.listener().name(), from.listener().port(), from.listener().counters());
        ClientPeer sender = from.peer();
        this.origin = from.origin(forwardedClient);
        this.peer = new ClientPeer(
                sender.addresses(),
                client,
                ClientAddresses.text(client).getBytes(StandardCharsets.US_ASCII),
                sender.local(),
                sender.tls());

        this.done = done;
    }

    /**
     * Returns the upstream that the subrequest is addressed to. If there is no such upstream, ends the subrequest with
     * an error and returns null.
     */
    @Nullable
    Upstream findUpstream(Snapshot snapshot) {
        Upstream upstream = snapshot.upstreams().get(upstreamName);
        if (upstream == null || upstream.connection().protocol() == EndpointProtocol.RAW) {
            finish(LocalReply.NO_ENDPOINT);
            return null;
        }
        return upstream;
    }

    /**
     * Starts the subrequest's timer and returns its request head. If the head is invalid, the subrequest fails and this
     * method returns null.
     */
    @Nullable
    RequestHead begin(long nowNanos) {
        deadlineNanos = nowNanos + timeout.toNanos();
        RequestHead head = new RequestHead();
        LocalReply fault = head.parse(unsent, unsent.length, ANY_HEAD);
        unsent = new byte[0];
        if (fault != null) {
            finish(fault);
            return null;
        }
        return head;
    }

    boolean isPathQuery() {
        return isPathQuery;
    }

    private static byte[] head(String method, Subrequest request, String requestId) {
        StringBuilder text = new StringBuilder(1024)
                .append(method)
                .append(' ')
                .append(request.target())
                .append(" HTTP/1.1\r\n");
        request.headers().forEach(header -> text.append(header).append("\r\n"));
        if (!request.mayPassProxy()) {
            text.append(CdnLoop.usedUp());
        }
        return text.append("X-Request-Id: ")
                .append(requestId)
                .append("\r\n\r\n")
                .toString()
                .getBytes(StandardCharsets.ISO_8859_1);
    }

    private void finish(LocalReply result) {
        if (!over) {
            over = true;
            unsent = new byte[0];
            done.accept(result);
        }
    }

    // ---- The response

    @Override
    public void sendInterim(ResponseHead head) {}

    @Override
    public void sendHead(ResponseHead head, RequestFacts facts, MessageBody framing, boolean mayPersist) {
        status = head.status;
        headers = head.lines.toList(line -> head.passes(line, null));
        framing.expectContentOf(head, false);
    }

    @Override
    public void sendBody(ByteBuf part, boolean last) {
        tooLong |= body.size() + part.readableBytes() > maxBodyBytes;
        if (!tooLong) {
            body.writeBytes(ByteBufUtil.getBytes(part));
        }
        part.release();
    }

    @Override
    public void endResponse(byte[] trailers) {
        finish(tooLong ? LocalReply.BAD_RESPONSE : response());
    }

    /**
     * Converts the response to the subrequest's result. A 5xx with {@code X-Scrimp-Error} comes from an intermediate
     * load balancer, so it counts as a failure to reach the service.
     */
    private LocalReply response() {
        Optional<String> error = HttpHeader.first(headers, "X-Scrimp-Error").filter(any -> status >= 500);
        if (error.isPresent() || status > 599) {
            return error.equals(Optional.of(ErrorCause.LOOP_DETECTED.label()))
                    ? LocalReply.LOOP_DETECTED
                    : LocalReply.CONNECT_FAILED;
        }
        List<HttpHeader> own = headers.stream()
                .filter(header -> !header.is("X-Scrimp-Error")
                        && !header.is("X-Request-Id")
                        && !header.is(DeclineReason.FIELD)
                        && !header.is("Trailer"))
                .toList();
        return new LocalReply(status, null, "", own, ByteBuffer.wrap(body.toByteArray()));
    }

    @Override
    public void reply(LocalReply reply, RequestFacts facts, boolean mayPersist) {
        finish(reply);
    }

    @Override
    public void cut(boolean clientStalls) {
        finish(tooLong ? LocalReply.BAD_RESPONSE : LocalReply.UPSTREAM_RESET);
    }

    @Override
    public void upgraded(
            ResponseHead head, ByteRelay.Events upgrade, EndpointStream endpoint, ByteBuf afterHead, long idleNanos) {
        throw new IllegalStateException("a subrequest cannot be upgraded");
    }

    @Override
    public void forgetExchange() {}

    @Override
    public void exchangeEnded(boolean requestRead) {}

    /**
     * Returns false once the response is too large, which stops further reading. The next periodic limit check then
     * aborts the subrequest.
     */
    @Override
    public boolean isWritable() {
        return !tooLong;
    }

    // ---- Deadlines and memory

    /** Returns the error that ends the subrequest if it has exceeded its size or time limit, and null otherwise. */
    @Nullable
    LocalReply exceededLimit(long nowNanos) {
        if (tooLong) {
            return LocalReply.BAD_RESPONSE;
        }
        return nowNanos - deadlineNanos >= 0 ? LocalReply.UPSTREAM_TIMEOUT : null;
    }

    void abort() {
        finish(LocalReply.OVERLOADED);
    }

    long keptBytes() {
        return unsent.length + body.size();
    }

    // ---- Connection properties

    @Override
    public ListenerHandle listener() {
        return listener;
    }

    /** Returns the origin of the request on whose behalf the subrequest is made. */
    @Override
    public Object origin(@Nullable InetAddress forwardedClient) {
        return origin;
    }

    @Override
    public Sweepable holder() {
        return holder;
    }

    @Override
    public ClientPeer peer() {
        return peer;
    }

    @Override
    public ByteBufAllocator alloc() {
        return TightAllocator.INSTANCE;
    }

    @Override
    public long pendingMark() {
        return 0;
    }

    @Override
    public void advance() {}

    @Override
    public void flush() {}

    @Override
    public long bytesIn() {
        return 0;
    }

    @Override
    public long bytesOut() {
        return body.size();
    }

    @Override
    public long bytesTaken() {
        return body.size();
    }
}
