package io.scrimplb.proxy.h2;

import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.Http2Error;
import io.scrimplb.proxy.exchange.ClientPeer;
import io.scrimplb.proxy.exchange.ClientStream;
import io.scrimplb.proxy.exchange.Exchange;
import io.scrimplb.proxy.exchange.ExchangeRecord;
import io.scrimplb.proxy.exchange.PauseAllowance;
import io.scrimplb.proxy.exchange.RequestFacts;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.MessageBody;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.http.TrailerFields;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.transport.loop.MinimumRate;
import io.scrimplb.proxy.transport.loop.StallTimer;
import io.scrimplb.proxy.transport.loop.Sweepable;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A client's request and its response on an HTTP/2 or HTTP/3 connection. This class implements the behaviour that the
 * two protocols have in common. A subclass for each protocol adds framing, flow control, and closing the stream. Runs
 * on the connection's event loop.
 */
public abstract class MultiplexedStream implements ClientStream {
    /** What a stream needs from the connection that carries it. */
    public interface Connection extends Sweepable {
        ListenerHandle listener();

        ClientPeer peer();

        Cancellations cancellations();

        /** Called when a stream is about to send the head of an application's response. */
        void answered();

        /** Asks the client to use another connection for further requests. */
        void beginShutdown();
    }

    /**
     * How long a request that normally has no body waits for the end of its stream. After that, it is forwarded with a
     * body of unknown length. The time allows for a lost packet.
     */
    private static final long END_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    protected final H2Resources resources;
    protected final BodyDiscarder unwanted = new BodyDiscarder();
    protected final long begunNanos;

    /** Null before the exchange has begun and after it has ended. */
    protected @Nullable Exchange exchange;

    protected boolean grpc;

    /** Null unless the response is a download that the client may pause. */
    protected @Nullable PauseAllowance pause;

    private final Connection connection;
    private final boolean http3;
    private final long startNanos;
    private final StallTimer finish = new StallTimer();

    /**
     * Checks that the client reads the remaining buffered data fast enough after the exchange has ended. Created on
     * first use.
     */
    private @Nullable MinimumRate rate;

    /** The request head in HTTP/1.1 form, while it is {@linkplain #holdHead held}. */
    private byte @Nullable [] heldHead;

    private boolean likelyBodiless;

    protected MultiplexedStream(Connection connection, H2Resources resources, boolean http3) {
        this.connection = connection;
        this.resources = resources;
        this.http3 = http3;
        this.begunNanos = resources.loop().now();
        this.startNanos = begunNanos + connection.cancellations().delayNanos(connection.peer());
    }

    /**
     * Writes the head of a final response.
     *
     * @param edits changes to the application's header; null for none
     * @param last whether the response has neither a body nor a trailer
     */
    protected abstract void writeHead(ResponseHead head, @Nullable HeaderEdits edits, boolean last);

    protected final long now() {
        return resources.loop().now();
    }

    protected final Snapshot snapshot() {
        return resources.exchanges().context().snapshot();
    }

    // ---- The request

    @Override
    public long startDelayNanos() {
        return startNanos - now();
    }

    /**
     * Holds a translated head until it is known whether a body follows. A request without a body may end its stream
     * after its head, and some servers refuse it if it arrives with an empty chunked body.
     */
    protected final void holdHead(RequestTranslator requests, FieldSection fields) {
        likelyBodiless = requests.isLikelyBodiless(fields);
        heldHead = Arrays.copyOf(requests.form().array(), requests.form().length());
        resources.loop().memory().charge(heldHead.length);
    }

    /**
     * Returns whether to forward the held head although neither data nor the end of the stream has arrived. Other
     * requests than those that normally have no body do not wait, because the server may have to speak first.
     */
    protected final boolean isHeldHeadDue() {
        return heldHead != null && (!likelyBodiless || now() - begunNanos > END_WAIT_NANOS);
    }

    /** Removes and {@linkplain #parse parses} the held head. Returns null if there is none, or if it is invalid. */
    protected final @Nullable RequestHead takeHeldHead() {
        byte[] form = heldHead;
        if (form == null) {
            return null;
        }
        heldHead = null;
        resources.loop().memory().charge(-form.length);
        return parse(form, form.length);
    }

    protected final int heldHeadBytes() {
        return heldHead == null ? 0 : heldHead.length;
    }

    /**
     * Parses a request head in the HTTP/1.1 form produced by {@link RequestTranslator}. For an invalid head, sends an
     * error reply and returns null.
     */
    protected final @Nullable RequestHead parse(byte[] form, int length) {
        RequestHead head = resources.exchanges().requestHead();
        LocalReply refusal = head.parse(form, length, snapshot().limits());
        if (refusal != null) {
            refuse(refusal, head.complete && head.prefersJson(), !head.methodIs("HEAD"));
            return null;
        }
        head.http2 = true;
        head.http3 = http3;
        return head;
    }

    /** Rejects a request without parsing its head. Sends the error reply and logs the request. */
    protected final void refuse(LocalReply reply) {
        refuse(reply, false, true);
    }

    private void refuse(LocalReply reply, boolean json, boolean withBody) {
        String requestId = resources.exchanges().requestIds().next();
        send(reply.render(json, requestId, true, withBody));
        recordRefusal(reply, requestId);
        exchangeEnded(false);
    }

    /** Records a malformed request, whose stream is reset. */
    protected final void recordMalformed(String fault) {
        recordRefusal(
                LocalReply.badRequest(fault), resources.exchanges().requestIds().next());
    }

    private void recordRefusal(LocalReply reply, String requestId) {
        String protocol = http3 ? "HTTP/3.0" : "HTTP/2.0";
        ExchangeRecord.refused(resources.exchanges(), this, protocol, reply, requestId, begunNanos, (int) bytesOut());
    }

    // ---- The response

    @Override
    public void allowPause(PauseAllowance allowance) {
        pause = allowance;
    }

    /**
     * Returns whether the client may keep this download paused. If so, the stream stays open even though its idle
     * timeout has expired.
     */
    final boolean mayStayPaused(long pausedNanos) {
        return pause != null && pause.permits(pausedNanos, bytesTaken());
    }

    @Override
    public void sendHead(ResponseHead head, RequestFacts facts, MessageBody body, boolean mayPersist) {
        connection.answered();
        body.expectContentOf(head, facts.isHead);
        body.editTrailers(facts.responseEdits());
        writeHead(head, facts.responseEdits(), body.done());
    }

    @Override
    public void reply(LocalReply reply, RequestFacts facts, boolean mayPersist) {
        send((grpc ? Grpc.reply(reply) : reply).render(facts.prefersJson, facts.requestId(), true, !facts.isHead));
    }

    /** Sends a complete reply that was rendered in HTTP/1.1 form. */
    private void send(byte[] reply) {
        ResponseFields fields = resources.responseFields();
        ResponseHead head = fields.parseLocal(reply);
        int bodyStart = fields.localEnd();
        writeHead(head, null, bodyStart == reply.length);
        sendBody(Unpooled.wrappedBuffer(reply, bodyStart, reply.length - bodyStart), true);
        endResponse(TrailerFields.NONE);
    }

    // ---- The end

    /** @param cancelled true if only the stream has ended, false if it was dropped with its connection */
    protected final void endedUnanswered(boolean cancelled) {
        connection.cancellations().countUnanswered(peer(), listener(), now() - startNanos, cancelled);
    }

    @Override
    public void exchangeEnded(boolean requestRead) {
        finish.restart(now());
    }

    /**
     * Returns whether the client is reading the response too slowly or not at all. Used once the whole response has
     * been written to this stream, while part of it is still waiting to be sent.
     */
    protected final boolean stalls(long nowNanos) {
        if (rate == null) {
            rate = new MinimumRate();
            rate.restart();
        }
        Snapshot.Deadlines deadlines = snapshot().deadlines();
        long pausedNanos = finish.measureStall(pendingMark(), nowNanos);
        return (pausedNanos > deadlines.clientIdle() && !mayStayPaused(pausedNanos))
                || (deadlines.minBytesPerSecond() > 0
                        && rate.isTooSlow(
                                bytesTaken(), deadlines.minBytesPerSecond(), deadlines.rateGrace(), nowNanos));
    }

    @Override
    public void cut(boolean clientStalls) {
        if (grpc && !clientStalls) {
            endResponse(Grpc.lostTrailers());
            exchangeEnded(false);
        } else {
            reset(clientStalls ? Http2Error.CANCEL : Http2Error.INTERNAL_ERROR);
        }
    }

    @Override
    public abstract void reset(Http2Error code);

    /** Aborts this stream's exchange because the connection is about to be closed to free memory. */
    public void evict() {
        Exchange current = exchange;
        if (current != null) {
            current.evict();
        }
    }

    public void endForwarded(Predicate<InetAddress> banned) {
        if (exchange != null) {
            exchange.endForwarded(banned);
        }
    }

    /** See {@link Exchange#stalledBytes}. */
    public long stalledBytes() {
        return exchange == null ? 0 : exchange.stalledBytes();
    }

    // ---- The connection

    @Override
    public void refuseNewStreams() {
        connection.beginShutdown();
    }

    @Override
    public ListenerHandle listener() {
        return connection.listener();
    }

    @Override
    public Sweepable holder() {
        return connection;
    }

    @Override
    public ClientPeer peer() {
        return connection.peer();
    }
}
