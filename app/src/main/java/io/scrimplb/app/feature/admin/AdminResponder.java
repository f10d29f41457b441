package io.scrimplb.app.feature.admin;

import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import io.scrimplb.app.feature.admin.AdminHandler.Admission;
import io.scrimplb.app.process.Worker;
import io.scrimplb.proxy.filter.RequestInfo;
import io.scrimplb.proxy.filter.Responder;
import io.scrimplb.proxy.http.HttpHeader;
import java.io.ByteArrayOutputStream;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * Serves the resources of the admin address inside the proxy, for the domain of the console. There every client needs a token of the API,
 * wherever it is. It shares no connection, thread or count of wrong tokens with the admin address, and never connects to it. Thread-safe.
 */
public final class AdminResponder implements Responder, AutoCloseable {
    /** Requests that wait for the check of their token, which takes microseconds. Further ones get 503. */
    static final int MAX_WAITING = 512;

    private final Worker worker = Worker.named("console");
    private final Worker pages = Worker.named("console-pages");
    private final ResourceWorkers resourceWorkers = new ResourceWorkers();
    private final AtomicInteger waiting = new AtomicInteger();

    // Only for the worker.
    private final AdminHandler handler;
    private final ConnectionSlots<Exchange> streams =
            new ConnectionSlots<>(ConnectionLimits.MAX_STREAMING, ConnectionLimits.MAX_STREAMING_PER_SOURCE);

    public AdminResponder(AdminSources sources, ApiTokens tokens) {
        var authentication = new Authentication(
                null, Caller.ANYBODY, tokens, new FailedLoginLimiter(pages, System::nanoTime), InstantSource.system());
        var table = new ResourceTable(new BuiltInPages(sources, pages, resourceWorkers).all());
        this.handler = new AdminHandler(authentication, null, table, true);
    }

    @Override
    public void respond(Call call) {
        Exchange exchange = new Exchange(call);
        exchange.onWorker(exchange::admit);
    }

    @Override
    public void close() {
        worker.close();
        pages.close();
        resourceWorkers.close();
    }

    /** One request. Its steps alternate between the event loop of the proxy and the worker. */
    private final class Exchange {
        private final Call call;
        private final RequestInfo request;
        private final ByteArrayOutputStream body = new ByteArrayOutputStream(0);

        Exchange(Call call) {
            this.call = call;
            this.request = call.request();
        }

        /** Called on the event loop. */
        void onWorker(Runnable step) {
            if (waiting.incrementAndGet() > MAX_WAITING) {
                waiting.decrementAndGet();
                send(Reply.BUSY);
                return;
            }
            worker.execute(() -> {
                waiting.decrementAndGet();
                step.run();
            });
        }

        /** @return false if the proxy is closed */
        private boolean onLoop(Runnable step) {
            try {
                call.execute(step);
                return true;
            } catch (RejectedExecutionException closed) {
                return false;
            }
        }

        void admit() {
            try {
                Admission admission = handler.admit(head(), request.client());
                if (admission.takesBody()) {
                    onLoop(() -> read(admission));
                } else {
                    answer(admission);
                }
            } catch (RequestRefusedException refusal) {
                onLoop(() -> send(refusal.reply()));
            }
        }

        private HttpRequest head() throws RequestRefusedException {
            try {
                var head = new DefaultHttpRequest(
                        HttpVersion.HTTP_1_1, HttpMethod.valueOf(request.method()), request.target());
                request.headers().forEach(header -> head.headers().add(header.name(), header.value()));
                return head;
            } catch (IllegalArgumentException e) {
                throw new RequestRefusedException(400, "the request is not valid");
            }
        }

        private void read(Admission admission) {
            call.read(part -> {
                if (!part.hasRemaining()) {
                    onWorker(() -> answer(admission));
                    return;
                }
                try {
                    admission.checkLength((long) body.size() + part.remaining());
                    byte[] bytes = new byte[part.remaining()];
                    part.get(bytes);
                    body.writeBytes(bytes);
                    call.holdMemory(2L * body.size());
                    read(admission);
                } catch (RequestRefusedException tooLong) {
                    send(tooLong.reply());
                }
            });
        }

        private void answer(Admission admission) {
            HandlerResult result = admission.answer().apply(body.toByteArray());
            if (result instanceof Reply reply) {
                onLoop(() -> send(reply));
            } else if (!((HandlerResult.Later) result).request(reply -> onLoop(() -> send(reply)))) {
                onLoop(() -> send(Reply.BUSY));
            }
        }

        private void send(Reply reply) {
            Map<String, String> headers = new HashMap<>(AdminConnection.SECURITY_HEADERS);
            headers.put("Content-Type", reply.contentType());
            headers.put("Cache-Control", "no-store");
            // A page that has opened the console could lead that window to one login after the other, until the user
            // may have no more.
            headers.put("Cross-Origin-Opener-Policy", "same-origin");
            headers.putAll(reply.headers());
            Consumer<Reply.ResponseStream> stream = reply.stream();
            call.sendHead(
                    reply.status(),
                    headers.entrySet().stream()
                            .map(one -> new HttpHeader(one.getKey(), one.getValue()))
                            .toList(),
                    stream == null ? reply.body().length : -1);
            if (stream == null) {
                call.holdMemory(reply.body().length);
                write(reply.body(), 0);
            } else {
                begin(stream);
            }
        }

        private void write(byte[] bytes, int from) {
            int length = Math.min(bytes.length - from, AdminConnection.PIECE_BYTES);
            call.write(ByteBuffer.wrap(bytes, from, length));
            if (from + length < bytes.length) {
                call.whenWritable(() -> write(bytes, from + length));
            }
        }

        /** A stream has the same limits as at the admin address. */
        private void begin(Consumer<Reply.ResponseStream> stream) {
            Object source = ConnectionLimits.source(new InetSocketAddress(request.client(), 0));
            AtomicBoolean open = new AtomicBoolean(true);
            Worker.Scheduled end = worker.after(AdminConnection.STREAM, () -> onLoop(call::end));
            worker.execute(() -> streams.enter(source, this).ifPresent(oldest -> oldest.onLoop(oldest.call::end)));
            call.onClose(() -> {
                open.set(false);
                end.cancel();
                worker.execute(() -> streams.leave(source, this));
            });
            worker.execute(() -> stream.accept(text -> open.get()
                    && onLoop(() -> {
                        if (call.isWritable()) {
                            call.write(StandardCharsets.UTF_8.encode(text));
                        } else {
                            call.end();
                        }
                    })));
        }
    }
}
