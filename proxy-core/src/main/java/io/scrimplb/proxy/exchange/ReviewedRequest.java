package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.filter.ErrorPagesFilter;
import io.scrimplb.proxy.filter.FilteredRequest;
import io.scrimplb.proxy.filter.HttpsRedirectFilter;
import io.scrimplb.proxy.filter.LogFilter;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.filter.Responder;
import io.scrimplb.proxy.filter.ResponseStage;
import io.scrimplb.proxy.filter.RewrittenTarget;
import io.scrimplb.proxy.filter.SuspendedRequest;
import io.scrimplb.proxy.http.ClientChain;
import io.scrimplb.proxy.http.ForwardedClient;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.spec.CompressSpec;
import io.scrimplb.proxy.tls.ClientCertificate;
import io.scrimplb.proxy.tls.TlsSession;
import io.scrimplb.proxy.transport.address.NetworkSet;
import java.net.InetAddress;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** A running request as {@link RequestFilter#review} sees it. Whatever a filter would do to the request is ignored. */
final class ReviewedRequest extends FilteredRequest {
    private final RequestHead head;
    private final ClientStream stream;
    private final RequestFacts facts;
    private final long startNanos;
    private final long nowNanos;
    private final boolean trusted;
    private final ClientChain clientChain;
    private boolean suspended;

    ReviewedRequest(
            RequestHead head,
            ClientStream stream,
            RequestFacts facts,
            Snapshot snapshot,
            long startNanos,
            long nowNanos) {
        this.head = head;
        this.stream = stream;
        this.facts = facts;
        this.startNanos = startNanos;
        this.nowNanos = nowNanos;
        NetworkSet proxies = snapshot.trusted(stream.listener());
        this.trusted = stream.peer().trusted(proxies);
        InetAddress client = ForwardedClient.of(
                head, trusted ? proxies : NetworkSet.NONE, stream.peer().inet());
        this.clientChain = new ClientChain(client, snapshot.visitors(stream.listener(), client, head), proxy -> {});
    }

    /** Returns whether a filter could not decide yet. */
    boolean isSuspended() {
        return suspended;
    }

    @Override
    public SuspendedRequest suspend(Runnable abandoned) {
        suspended = true;
        return rest -> {};
    }

    @Override
    public RequestHead head() {
        return head;
    }

    @Override
    public InetAddress client() {
        return clientChain.client();
    }

    @Override
    public ClientChain clientChain() {
        return clientChain;
    }

    @Override
    public boolean trusted() {
        return trusted;
    }

    @Override
    public boolean fromParent() {
        return stream.listener().forParents();
    }

    @Override
    public boolean secure() {
        return stream.peer().secure();
    }

    @Override
    public @Nullable ClientCertificate clientCertificate() {
        TlsSession tls = stream.peer().tls();
        return tls == null ? null : tls.clientCertificate();
    }

    @Override
    public String user() {
        return facts.user == null ? "" : facts.user.name();
    }

    @Override
    public boolean hasProof(Object proof) {
        return facts.proofs.contains(proof);
    }

    @Override
    public Duration age() {
        return Duration.ofNanos(nowNanos - startNanos);
    }

    @Override
    public long nowNanos() {
        return nowNanos;
    }

    @Override
    public boolean hasResponder() {
        return facts.responder != null;
    }

    @Override
    public HttpsRedirectFilter.Kind httpsRedirect() {
        return HttpsRedirectFilter.Kind.NONE;
    }

    @Override
    public HeaderEdits requestEdits() {
        return HeaderEdits.ofRequest();
    }

    @Override
    public HeaderEdits responseEdits() {
        return HeaderEdits.ofResponse();
    }

    @Override
    public RewrittenTarget rewrite() {
        return new RewrittenTarget(head, isHttps());
    }

    @Override
    public void addStage(ResponseStage stage) {}

    @Override
    public void respondWith(Responder responder) {}

    @Override
    public void limitBody(long bytes) {}

    @Override
    public void log(LogFilter which) {}

    @Override
    public void compress(CompressSpec spec) {}

    @Override
    public void useErrorPages(ErrorPagesFilter pages) {}
}
