package io.scrimplb.app.platform.admin;

import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import io.scrimplb.app.platform.admin.AdminHandler.Admission;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.proxy.filter.RequestInfo;
import io.scrimplb.proxy.filter.Responder;
import io.scrimplb.proxy.http.HttpHeader;
import java.io.ByteArrayOutputStream;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves the admin API on the console's domain, from within the proxy. Every client needs an API token, wherever it
 * connects from. Thread-safe.
 *
 * <p>This responder is independent of the server on the admin address. The two share no connections, threads or
 * failed-login counters.
 */
public final class AdminResponder implements Responder, AutoCloseable {
    /** Maximum number of requests that may wait to have their token verified. Further requests get status 503. */
    static final int MAX_WAITING = 512;

    /** Memory overhead of the objects for one header, excluding its characters. */
    private static final long HEADER_BYTES = 160;

    private final Worker worker = Worker.named("console");
    private final Worker pages = Worker.named("console-pages");
    private final ResourceWorkers resourceWorkers = new ResourceWorkers();
    private final AtomicInteger waiting = new AtomicInteger();

    // Accessed only on the worker thread.
    private final AdminHandler handler;

    public AdminResponder(AdminSources sources, ApiTokens tokens) {
        var authentication = new Authentication(
                null,
                Caller.ANONYMOUS,
                tokens,
                new FailedLoginLimiter(pages, System::nanoTime),
                InstantSource.system());
        var table = new ResourceTable(new BuiltInPages(sources, pages, resourceWorkers).all());
        this.handler = new AdminHandler(authentication, null, table, Optional::empty, true);
    }

    @Override
    public void respond(Call call) {
        new Exchange(call).start(call);
    }

    @Override
    public void close() {
        worker.close();
        pages.close();
        resourceWorkers.close();
    }

    /** Processes one request. The steps alternate between the proxy's event loop and the worker thread. */
    private final class Exchange {
        private final InetAddress client;
        private final long headBytes;
        private final ByteArrayOutputStream body = new ByteArrayOutputStream(0);

        /**
         * The call being answered, or null once it is closed. Clearing the field lets the request be garbage-collected
         * even if this exchange is still waiting in a worker's queue.
         */
        private volatile @Nullable Call open;

        Exchange(Call call) {
            this.client = call.request().client();
            this.headBytes = call.request().headers().stream()
                            .mapToLong(header -> HEADER_BYTES
                                    + header.name().length()
                                    + header.value().length())
                            .sum()
                    + 4L * call.request().target().length();
            this.open = call;
        }

        /**
         * Charges the request head to the proxy's memory budget, and queues the request for authentication. Called on
         * the event loop.
         */
        void start(Call call) {
            call.holdMemory(headBytes);
            call.onClose(() -> open = null);
            onWorker(call, this::admit);
        }

        private void onWorker(Call call, Runnable step) {
            if (waiting.incrementAndGet() > MAX_WAITING) {
                waiting.decrementAndGet();
                send(call, Reply.BUSY);
                return;
            }
            worker.execute(() -> {
                waiting.decrementAndGet();
                step.run();
            });
        }

        /** Runs a step on the call's event loop, unless the call is closed. */
        private void onLoop(Consumer<Call> step) {
            Call call = open;
            if (call == null) {
                return;
            }
            try {
                call.execute(() -> step.accept(call));
            } catch (RejectedExecutionException closed) {
                // The proxy has stopped, and has closed the connection.
            }
        }

        private void admit() {
            Call admitted = open;
            if (admitted == null) {
                return;
            }
            try {
                Admission admission = handler.admit(head(admitted.request()), client);
                if (admission.takesBody()) {
                    onLoop(call -> read(call, admission));
                } else {
                    answer(admission);
                }
            } catch (RequestRefusedException refusal) {
                onLoop(call -> send(call, refusal.reply()));
            }
        }

        private HttpRequest head(RequestInfo request) throws RequestRefusedException {
            try {
                var head = new DefaultHttpRequest(
                        HttpVersion.HTTP_1_1, HttpMethod.valueOf(request.method()), request.target());
                request.headers().forEach(header -> head.headers().add(header.name(), header.value()));
                return head;
            } catch (IllegalArgumentException e) {
                throw new RequestRefusedException(400, "the request is not valid");
            }
        }

        private void read(Call call, Admission admission) {
            call.read(part -> {
                if (!part.hasRemaining()) {
                    onWorker(call, () -> answer(admission));
                    return;
                }
                try {
                    admission.checkLength((long) body.size() + part.remaining());
                    byte[] bytes = new byte[part.remaining()];
                    part.get(bytes);
                    body.writeBytes(bytes);
                    call.holdMemory(headBytes + 2L * body.size());
                    read(call, admission);
                } catch (RequestRefusedException tooLong) {
                    send(call, tooLong.reply());
                }
            });
        }

        private void answer(Admission admission) {
            HandlerResult result = admission.answer().apply(body.toByteArray());
            if (result instanceof Reply reply) {
                onLoop(call -> send(call, reply));
            } else if (!((HandlerResult.Later) result).request(reply -> onLoop(call -> send(call, reply)))) {
                onLoop(call -> send(call, Reply.BUSY));
            }
        }

        private void send(Call call, Reply reply) {
            Map<String, String> headers = new HashMap<>(AdminConnection.SECURITY_HEADERS);
            headers.put("Content-Type", reply.contentType());
            headers.put("Cache-Control", "no-store");
            // A malicious site could open our login page in a popup and keep reloading it until the user is locked out.
            // This header takes away the site's control of the popup.
            headers.put("Cross-Origin-Opener-Policy", "same-origin");
            headers.putAll(reply.headers());

            call.sendHead(
                    reply.status(),
                    headers.entrySet().stream()
                            .map(header -> new HttpHeader(header.getKey(), header.getValue()))
                            .toList(),
                    reply.body().length);
            call.holdMemory(headBytes + reply.body().length);
            write(call, reply.body(), 0);
        }

        private void write(Call call, byte[] bytes, int from) {
            int length = Math.min(bytes.length - from, AdminConnection.PIECE_BYTES);
            call.write(ByteBuffer.wrap(bytes, from, length));
            if (from + length < bytes.length) {
                call.runWhenWritable(() -> write(call, bytes, from + length));
            }
        }
    }
}
