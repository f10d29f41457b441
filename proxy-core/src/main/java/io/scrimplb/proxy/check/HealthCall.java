package io.scrimplb.proxy.check;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import io.scrimplb.proxy.cache.ObjectStore;
import io.scrimplb.proxy.cache.StoredBody;
import io.scrimplb.proxy.exchange.LoopCall;
import io.scrimplb.proxy.filter.RequestInfo;
import io.scrimplb.proxy.filter.Responder;
import io.scrimplb.proxy.http.EncodedHead;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Sends a health check to a responder in this process and discards the response body. Confined to one event loop. */
final class HealthCall implements LoopCall {
    private final HealthRequest check;
    private final RequestInfo request;
    private final EventLoop loop;
    private final SocketApi api;
    private final List<Runnable> cleanups = new ArrayList<>();
    private long remainingBytes = H1HealthHandler.MAX_BODY_BYTES;
    private boolean closed;

    HealthCall(HealthRequest check, RequestInfo request, EventLoop loop, SocketApi api) {
        this.check = check;
        this.request = request;
        this.loop = loop;
        this.api = api;
    }

    void start(Responder responder) {
        executeIfOpen(() -> responder.respond(this));
    }

    @Override
    public RequestInfo request() {
        return request;
    }

    @Override
    public EventLoop eventLoop() {
        return loop;
    }

    @Override
    public SocketApi socketApi() {
        return api;
    }

    @Override
    public boolean isClosed() {
        return closed;
    }

    @Override
    public void read(Consumer<ByteBuffer> reader) {
        executeIfOpen(() -> reader.accept(ByteBuffer.allocate(0)));
    }

    @Override
    public void reply(LocalReply reply) {
        check.answered(reply.status());
        end();
    }

    @Override
    public void sendHead(EncodedHead head) {
        int status = head.status();
        long contentLength = head.contentLength();
        check.answered(status);
        if (contentLength == 0 || status == 204 || status == 304) {
            end();
        } else if (contentLength > 0) {
            remainingBytes = Math.min(remainingBytes, contentLength);
        }
    }

    @Override
    public void write(ByteBuffer data) {
        write(Unpooled.wrappedBuffer(data));
    }

    @Override
    public void write(ByteBuf data) {
        remainingBytes -= data.readableBytes();
        data.release();
        if (remainingBytes <= 0) {
            end();
        }
    }

    @Override
    public void end() {
        if (!closed) {
            closed = true;
            cleanups.forEach(this::execute);
        }
    }

    @Override
    public boolean isWritable() {
        return !closed;
    }

    @Override
    public void runWhenWritable(Runnable task) {
        executeIfOpen(task);
    }

    @Override
    public void holdMemory(long bytes) {}

    /** A health check has to read the disk. */
    @Override
    public ObjectStore store() {
        return ObjectStore.none();
    }

    @Override
    public void sendStored(EncodedHead head, StoredBody body) {
        sendHead(head);
    }

    @Override
    public void discardRequestBody() {}

    @Override
    public void holdBuffers(long bytes) {}

    @Override
    public void onClose(Runnable cleanup) {
        if (closed) {
            execute(cleanup);
        } else {
            cleanups.add(cleanup);
        }
    }

    private void executeIfOpen(Runnable task) {
        execute(() -> {
            if (!closed) {
                task.run();
            }
        });
    }

    @Override
    public void execute(Runnable task) {
        loop.execute(() -> {
            try {
                task.run();
            } catch (RuntimeException e) {
                check.failed(e.toString());
                end();
            }
        });
    }
}
