package io.scrimplb.app.acme.order;

import io.scrimplb.io.BoundedHttpClient;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.Authenticator;
import java.net.CookieHandler;
import java.net.ProxySelector;
import java.net.http.HttpClient;
import java.net.http.HttpClient.Redirect;
import java.net.http.HttpClient.Version;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;

/**
 * Adapts a {@link BoundedHttpClient} to the JDK class that acme4j requires, so that the timeout covers the whole
 * response. Thread-safe.
 *
 * <p>The JDK's own timeout covers only the headers. If the body stalled, acme4j would wait forever, and on JDK 17 it
 * could not even be interrupted (JDK-8294047).
 */
final class Acme4jHttpClient extends HttpClient {

    private final HttpClient client;
    private final Duration longest;
    private final AuthorityClock clock;

    /** @param longest the timeout for the entire exchange, including the response body */
    Acme4jHttpClient(HttpClient client, Duration longest, AuthorityClock clock) {
        this.client = client;
        this.longest = longest;
        this.clock = clock;
    }

    @Override
    public <T> HttpResponse<T> send(HttpRequest request, HttpResponse.BodyHandler<T> handler)
            throws IOException, InterruptedException {
        try {
            return new BoundedHttpClient(client, longest)
                    .send(request, status -> BoundedHttpClient.MAX_BYTES, (head, body) -> {
                        clock.responseReceived(head.headers());
                        return pass(body, handler.apply(head));
                    });
        } catch (InterruptedIOException e) {
            // Contrary to convention, throw this without clearing the interrupt flag. acme4j turns the exception into a
            // network error, so its caller needs the flag to recognize the interruption.
            throw new InterruptedException();
        } catch (IOException e) {
            if (e.getCause() instanceof TimeoutException) {
                throw new HttpTimeoutException("no complete response within " + longest.toSeconds() + " s");
            }
            throw e.getCause() instanceof IOException fault ? fault : e;
        }
    }

    @Override
    public <T> CompletableFuture<HttpResponse<T>> sendAsync(HttpRequest request, HttpResponse.BodyHandler<T> handler) {
        throw new UnsupportedOperationException("acme4j sends only blocking requests");
    }

    @Override
    public <T> CompletableFuture<HttpResponse<T>> sendAsync(
            HttpRequest request, HttpResponse.BodyHandler<T> handler, HttpResponse.PushPromiseHandler<T> pushed) {
        return sendAsync(request, handler);
    }

    private static <T> T pass(byte[] body, HttpResponse.BodySubscriber<T> reader) {
        reader.onSubscribe(new Flow.Subscription() {
            @Override
            public void request(long more) {}

            @Override
            public void cancel() {}
        });
        reader.onNext(List.of(ByteBuffer.wrap(body)));
        reader.onComplete();
        return reader.getBody().toCompletableFuture().join();
    }

    @Override
    public Optional<CookieHandler> cookieHandler() {
        return client.cookieHandler();
    }

    @Override
    public Optional<Duration> connectTimeout() {
        return client.connectTimeout();
    }

    @Override
    public Redirect followRedirects() {
        return client.followRedirects();
    }

    @Override
    public Optional<ProxySelector> proxy() {
        return client.proxy();
    }

    @Override
    public SSLContext sslContext() {
        return client.sslContext();
    }

    @Override
    public SSLParameters sslParameters() {
        return client.sslParameters();
    }

    @Override
    public Optional<Authenticator> authenticator() {
        return client.authenticator();
    }

    @Override
    public Version version() {
        return client.version();
    }

    @Override
    public Optional<Executor> executor() {
        return client.executor();
    }
}
