package io.scrimplb.proxy.h2;

import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.exchange.Exchange;
import io.scrimplb.proxy.upstream.PendingConnection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** An exchange that waits for a connection to its endpoint. */
final class WaitingExchange implements PendingConnection {
    private final EndpointState endpoint;
    private @Nullable Exchange exchange;

    WaitingExchange(Exchange exchange, EndpointState endpoint) {
        this.exchange = exchange;
        this.endpoint = endpoint;
    }

    @Override
    public void abandon() {
        exchange = null;
    }

    boolean abandoned() {
        return exchange == null;
    }

    /** Hands the waiting exchange over to the caller. Returns null if it has already been taken or abandoned. */
    @Nullable
    Exchange take() {
        Exchange taken = exchange;
        exchange = null;
        return taken;
    }

    void begin(H2EndpointConnection on) {
        Exchange waiting = take();
        if (waiting != null) {
            waiting.connected(on.serve(waiting));
        }
    }

    void fail(Throwable cause) {
        Exchange waiting = take();
        if (waiting != null) {
            waiting.connectFailed(endpoint, cause);
        }
    }

    /** The exchanges that wait for one connection, in order of arrival. */
    static final class Queue {
        private final Consumer<WaitingExchange> elsewhere;
        private List<WaitingExchange> waiting = new ArrayList<>();

        /** @param elsewhere moves an exchange to another connection when this connection has no free stream */
        Queue(Consumer<WaitingExchange> elsewhere) {
            this.elsewhere = elsewhere;
        }

        void add(WaitingExchange exchange) {
            waiting.add(exchange);
        }

        int count() {
            return waiting.size();
        }

        /** Starts the first waiting exchange on the given connection. Returns false if no exchange is waiting. */
        boolean beginFirst(H2EndpointConnection on) {
            waiting.removeIf(WaitingExchange::abandoned);
            if (waiting.isEmpty()) {
                return false;
            }
            waiting.remove(0).begin(on);
            return true;
        }

        /**
         * Starts the waiting exchanges on a connection that has just become ready. Exchanges beyond the stream limit
         * move to another connection. If the endpoint allows no streams at all, every exchange fails.
         */
        void beginAll(H2EndpointConnection on) {
            for (WaitingExchange next : takeAll()) {
                if (on.takesStream()) {
                    next.begin(on);
                } else if (on.served()) {
                    elsewhere.accept(next);
                } else {
                    next.fail(new IOException("the endpoint allows no HTTP/2 streams"));
                }
            }
        }

        void failAll(Throwable cause) {
            takeAll().forEach(next -> next.fail(cause));
        }

        private List<WaitingExchange> takeAll() {
            List<WaitingExchange> all = waiting;
            waiting = new ArrayList<>();
            all.removeIf(WaitingExchange::abandoned);
            return all;
        }
    }
}
