package io.scrimplb.io;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.IntUnaryOperator;
import javax.net.ssl.SSLContext;

/**
 * An HTTP client that limits the total time and size of a response. The JDK's own timeout covers only the response
 * head. Clients created by {@link #remote} and {@link #direct} do not follow redirects, which could leak credentials to
 * another server. Thread-safe.
 */
public final class BoundedHttpClient {
    /** Default maximum size of a response body. */
    public static final int MAX_BYTES = 1 << 20;

    /** Default time limit for connecting. */
    public static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

    /** Default time limit for a request, until the response is complete. */
    public static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);

    private final HttpClient client;
    private final Duration timeout;

    /**
     * Wraps a JDK client.
     *
     * @param timeout the time allowed from sending the request to the end of the response
     */
    public BoundedHttpClient(HttpClient client, Duration timeout) {
        this.client = client;
        this.timeout = timeout;
    }

    /** Creates a client for remote servers with the default timeouts. */
    public static BoundedHttpClient remote() {
        return remote(CONNECT_TIMEOUT, REQUEST_TIMEOUT);
    }

    /** Creates a client for remote servers. It uses the JVM's HTTP proxy if one is set. */
    public static BoundedHttpClient remote(Duration connectTimeout, Duration timeout) {
        return remote(connectTimeout, timeout, defaultTrust());
    }

    /** Creates a client for remote servers that trusts the CAs in the given TLS context. */
    public static BoundedHttpClient remote(Duration connectTimeout, Duration timeout, SSLContext trust) {
        return new BoundedHttpClient(builder(connectTimeout).sslContext(trust).build(), timeout);
    }

    /** Creates a client for local services such as instance metadata. It never uses a proxy. */
    public static BoundedHttpClient direct(Duration timeout) {
        return new BoundedHttpClient(
                builder(timeout).proxy(HttpClient.Builder.NO_PROXY).build(), timeout);
    }

    /**
     * Returns a TLS context that trusts the default CAs of this process. Unlike {@link SSLContext#getDefault}, it lets
     * the installed trust manager choose them, which may be those of the operating system.
     */
    public static SSLContext defaultTrust() {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, null, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java runtime has no TLS", e);
        }
    }

    private static HttpClient.Builder builder(Duration connectTimeout) {
        return HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .followRedirects(HttpClient.Redirect.NEVER)
                .connectTimeout(connectTimeout);
    }

    /**
     * A complete response.
     *
     * @param body the body. An oversized body is cut off one byte past {@link BoundedHttpClient#MAX_BYTES}, so callers
     *     can detect it by its length
     */
    public record Reply(int status, HttpHeaders headers, byte[] body) {
        /** Returns the first value of the named header. */
        public Optional<String> header(String name) {
            return headers.firstValue(name);
        }
    }

    /**
     * Sends a request and waits for the response.
     *
     * @throws IOException if there is no complete response in time; the message is a few words
     */
    public Reply send(HttpRequest request) throws IOException {
        return send(request, status -> MAX_BYTES + 1);
    }

    /**
     * Sends a request with a custom body limit.
     *
     * @param limitBytes maps the response status to the maximum number of body bytes to read; 0 skips the body
     */
    public Reply send(HttpRequest request, IntUnaryOperator limitBytes) throws IOException {
        HttpResponse<byte[]> response = send(request, limitBytes, (head, body) -> body);
        return new Reply(response.statusCode(), response.headers(), response.body());
    }

    /**
     * Sends a request and returns the JDK's response object, for libraries that need it. On timeout, the cause of the
     * exception is a {@link TimeoutException}.
     *
     * @param decoder converts the complete body; must not block
     */
    public <T> HttpResponse<T> send(
            HttpRequest request, IntUnaryOperator limitBytes, BiFunction<HttpResponse.ResponseInfo, byte[], T> decoder)
            throws IOException {
        CompletableFuture<HttpResponse<T>> pending = client.sendAsync(
                request,
                head -> HttpResponse.BodySubscribers.mapping(
                        new LimitedBody(limitBytes.applyAsInt(head.statusCode()), head.statusCode() >= 400),
                        body -> decoder.apply(head, body)));
        try {
            return TimeLimit.await(pending, timeout);
        } catch (TimeoutException e) {
            pending.cancel(true);
            throw new IOException("no response within " + timeout.toMillis() + " ms", e);
        } catch (InterruptedException e) {
            pending.cancel(true);
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted");
        } catch (ExecutionException e) {
            throw new IOException(IoErrorText.text(e.getCause()), e.getCause());
        }
    }

    /** Collects a body up to a limit, then closes the connection. */
    private static final class LimitedBody implements HttpResponse.BodySubscriber<byte[]> {
        private final int limitBytes;
        private final boolean errorResponse;
        private final ByteArrayOutputStream collected = new ByteArrayOutputStream();
        private final CompletableFuture<byte[]> body = new CompletableFuture<>();
        private Flow.@org.jspecify.annotations.Nullable Subscription subscription;

        /**
         * Creates a subscriber.
         *
         * @param errorResponse whether the response has an error status. If so, a failure while reading the body is
         *     ignored, so that the caller still gets the status and whatever part of the body arrived
         */
        LimitedBody(int limitBytes, boolean errorResponse) {
            this.errorResponse = errorResponse;
            this.limitBytes = limitBytes;
        }

        @Override
        public CompletionStage<byte[]> getBody() {
            return body;
        }

        @Override
        public void onSubscribe(Flow.Subscription subscription) {
            this.subscription = subscription;
            if (limitBytes == 0) {
                onComplete();
                subscription.cancel();
            } else {
                subscription.request(Long.MAX_VALUE);
            }
        }

        @Override
        public void onNext(List<ByteBuffer> buffers) {
            for (ByteBuffer buffer : buffers) {
                byte[] bytes = new byte[Math.min(buffer.remaining(), limitBytes - collected.size())];
                buffer.get(bytes);
                collected.writeBytes(bytes);
            }
            if (collected.size() >= limitBytes && subscription != null) {
                onComplete();
                subscription.cancel();
            }
        }

        @Override
        public void onError(Throwable failure) {
            if (errorResponse) {
                onComplete();
            } else {
                body.completeExceptionally(failure);
            }
        }

        @Override
        public void onComplete() {
            body.complete(collected.toByteArray());
        }
    }
}
