package io.scrimplb.proxy.h1;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.scrimplb.proxy.exchange.BoundConnections;
import io.scrimplb.proxy.exchange.ClientPeer;
import io.scrimplb.proxy.exchange.ClientStream;
import io.scrimplb.proxy.exchange.EndpointStream;
import io.scrimplb.proxy.exchange.PauseAllowance;
import io.scrimplb.proxy.exchange.RequestFacts;
import io.scrimplb.proxy.http.HeadBuffer;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.MessageBody;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.tls.TlsSession;
import io.scrimplb.proxy.transport.loop.LingeringClose;
import io.scrimplb.proxy.transport.loop.SendBuffer;
import io.scrimplb.proxy.transport.loop.Sweepable;
import io.scrimplb.proxy.transport.relay.ByteRelay;
import io.scrimplb.proxy.transport.socket.KernelSocket;
import java.net.InetAddress;
import java.nio.channels.FileChannel;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes responses to an HTTP/1.x connection and counts the bytes in both directions. Each {@link H1ClientConnection}
 * uses one instance for all its requests.
 */
final class H1ClientStream implements ClientStream {
    private final H1Resources h1;
    private final H1ClientConnection connection;
    private final ListenerHandle listener;
    private final @Nullable TlsSession tls;
    private final SendBuffer sending;
    private final ResponseFraming framing = new ResponseFraming();
    private @Nullable ClientPeer peer;
    private @Nullable BoundConnections bound;

    /** The part of a file that is being sent. Its bytes are added to {@link #bytesOut} when it ends. */
    private @Nullable CachedRegion region;

    private long received;
    private long bytesInBeforeHead;
    private long bytesOut;

    H1ClientStream(H1Resources h1, H1ClientConnection connection, ListenerHandle listener, @Nullable TlsSession tls) {
        this.h1 = h1;
        this.connection = connection;
        this.listener = listener;
        this.tls = tls;
        this.sending = tls == null ? h1.loop.sending() : h1.loop.encrypting();
    }

    /** Called before the first byte of a request head is read. */
    void headBegins() {
        bytesInBeforeHead = bytesIn();
    }

    /** Resets the response framing for a new exchange. */
    void requestBegins() {
        framing.reset();
    }

    // ---- Responses

    @Override
    public void allowPause(PauseAllowance allowance) {
        connection.allowPause(allowance);
    }

    @Override
    public void sendInterim(ResponseHead head) {
        write(h1.responseWriter.writeInterim(head));
    }

    @Override
    public void sendHead(ResponseHead head, RequestFacts facts, MessageBody body, boolean mayPersist) {
        framing.decide(head, facts, body, mayPersist && !connection.mustClose());
        write(framing.write(head, h1.responseWriter, facts.responseEdits()));
    }

    @Override
    public void sendBody(ByteBuf part, boolean last) {
        countOut(part.readableBytes());
        sending.put(channel(), part);
    }

    @Override
    public boolean maySendFile() {
        return plainChannel() instanceof EpollSocketChannel;
    }

    @Override
    public void sendFile(FileChannel file, long position, int length, IntConsumer done) {
        flush();
        CachedRegion started = new CachedRegion(file, position, length, h1.loop::tick);
        region = started;
        // Full segments cost the kernel less CPU time.
        KernelSocket.setCorked(channel(), true);
        channel().writeAndFlush(started).addListener(written -> {
            int sent = (int) started.transferred();
            region = null;
            KernelSocket.setCorked(channel(), false);
            countOut(sent);
            if (!written.isSuccess()) {
                channel().close();
            }
            done.accept(sent);
        });
    }

    private long sentOfRegion() {
        return region == null ? 0 : region.transferred();
    }

    /** Does nothing, because in HTTP/1.1 any trailers have already been sent with the last chunk of the body. */
    @Override
    public void endResponse(byte[] trailers) {}

    @Override
    public void reply(LocalReply reply, RequestFacts facts, boolean mayPersist) {
        framing.frameLocalReply(facts.keepAlive && mayPersist && !connection.mustClose());
        write(reply.render(facts.prefersJson, facts.requestId(), framing.persistent(), !facts.isHead));
    }

    private void write(HeadBuffer bytes) {
        countOut(bytes.length());
        bytes.sendTo(sending, channel());
    }

    void write(byte[] bytes) {
        countOut(bytes.length);
        sending.put(channel(), bytes, 0, bytes.length);
    }

    @Override
    public void flush() {
        sending.flush(channel());
    }

    // ---- The end of an exchange

    @Override
    public void forgetExchange() {
        connection.forgetExchange();
    }

    @Override
    public void exchangeEnded(boolean requestRead) {
        connection.responseEnded(requestRead, framing.persistent());
    }

    @Override
    public void cut(boolean clientStalls) {
        // Send a TCP reset when a normal close could make the truncated response look complete. Also reset clients that
        // have stopped reading, or that would keep a file open.
        if (clientStalls || framing.closeDelimited() || region != null) {
            LingeringClose.reset(channel());
        } else {
            connection.close(false);
        }
    }

    @Override
    public void upgraded(
            ResponseHead head, ByteRelay.Events upgrade, EndpointStream endpoint, ByteBuf afterHead, long idleNanos) {
        sendInterim(head);
        flush();
        Channel client = channel();
        ByteBuf early = connection.leaveWithInput();
        // The bytes that followed the upgrade request have already been counted as received. ByteRelay will count them
        // again when it forwards them, so undo the first count.
        countIn(-early.readableBytes());
        new ByteRelay(h1.loop, client, endpoint.detach(), idleNanos, upgrade)
                .start(early, afterHead.readRetainedSlice(afterHead.readableBytes()));
    }

    // ---- The connection

    private Channel channel() {
        return connection.context().channel();
    }

    @Override
    public @Nullable Channel plainChannel() {
        return tls == null ? channel() : null;
    }

    @Override
    public ListenerHandle listener() {
        return listener;
    }

    @Override
    public Sweepable holder() {
        return connection;
    }

    @Override
    public ClientPeer peer() {
        ClientPeer known = peer;
        if (known == null) {
            known = ClientPeer.of(channel(), tls);
            peer = known;
        }
        return known;
    }

    @Override
    public ByteBufAllocator alloc() {
        return connection.context().alloc();
    }

    @Override
    public boolean isWritable() {
        // Netty does not count the bytes of a file as pending.
        return region == null && channel().isWritable();
    }

    @Override
    public long pendingMark() {
        return LingeringClose.pendingMark(channel()) + sentOfRegion();
    }

    @Override
    public void advance() {
        connection.advance();
    }

    @Override
    public @Nullable BoundConnections bound() {
        return bound;
    }

    @Override
    public void bind(BoundConnections.Connection toEndpoint, @Nullable InetAddress forwardedClient) {
        BoundConnections present = bound;
        if (present == null) {
            present = new BoundConnections();
            bound = present;
        }
        present.add(toEndpoint, forwardedClient);
    }

    void closeBound() {
        BoundConnections present = bound;
        if (present != null) {
            bound = null;
            present.closeAll();
        }
    }

    @Override
    public long bytesIn() {
        return received - connection.waitingBytes();
    }

    @Override
    public long bytesInBeforeHead() {
        return bytesInBeforeHead;
    }

    @Override
    public long bytesOut() {
        return bytesOut + sentOfRegion();
    }

    @Override
    public long bytesTaken() {
        // This is approximate, because pending bytes may include TLS overhead. The progress of a file region
        // reduces the unsent bytes.
        return bytesOut - LingeringClose.unsentBytes(channel());
    }

    @Override
    public long bytesTransmitted() {
        return bytesTaken() - KernelSocket.unsentBytes(channel());
    }

    @Override
    public void countIn(int bytes) {
        received += bytes;
        listener.counters().received(h1.loop.index(), bytes);
    }

    @Override
    public void countOut(int bytes) {
        bytesOut += bytes;
        listener.counters().sent(h1.loop.index(), bytes);
    }
}
