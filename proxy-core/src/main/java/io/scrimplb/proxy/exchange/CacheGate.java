package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.balance.Balancer;
import io.scrimplb.proxy.balance.Pick;
import io.scrimplb.proxy.balance.RequestView;
import io.scrimplb.proxy.cache.ApplicationCache;
import io.scrimplb.proxy.cache.Deployment;
import io.scrimplb.proxy.cache.policy.CacheRequest;
import io.scrimplb.proxy.cache.policy.StoragePolicy;
import io.scrimplb.proxy.filter.ResponseStage;
import io.scrimplb.proxy.filter.RewrittenTarget;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.http.ScriptContext;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.telemetry.CacheOutcome;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import io.scrimplb.proxy.upstream.Upstream;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The one place where requests meet the cache: after all filters and destination checks, and before an endpoint is chosen.
 * It describes the request for the {@linkplain io.scrimplb.proxy.cache.policy policy}, and then either lets it through or
 * gives it a {@link CacheStream} in place of an endpoint. Each event loop has its own instance.
 */
public final class CacheGate implements Exchange.Interceptor {
    private static final String SCRIPT_CONTEXT = ScriptContext.HEADER.toLowerCase(Locale.ROOT);

    private final Exchange.Pool exchanges;

    public CacheGate(Exchange.Pool exchanges) {
        this.exchanges = exchanges;
    }

    @Override
    public @Nullable EndpointStream intercept(Exchange exchange, RequestHead head) {
        RequestFacts facts = exchange.facts();
        Upstream upstream = exchange.search().upstream();
        Deployment deployment = upstream.deployment();
        if (deployment == null || facts.responder != null) {
            return null;
        }
        if (CacheRequest.isUnsafe(head)) {
            facts.pipeline(exchanges.resources())
                    .add(response -> invalidate(deployment.cache(), exchange.routedHead(), response));
        }
        if (!Objects.requireNonNull(facts.cache).on()) {
            return null;
        }
        if (!CacheRequest.isPlainRead(head)) {
            CacheStatus.reportBypass(facts, CacheOutcome.METHOD);
            return null;
        }
        ClientStream client = exchange.client();
        RequestView view = new BalancedRequest(head, client.peer().inet(), exchange.proxies());
        var sender =
                new Sender(client.listener(), client.peer().secure(), exchange.isTrusted(), client.bound() != null);
        Set<String> versions = versions(deployment, client.listener(), view);
        CacheRequest request = describe(head, facts, sender, view, versions, exchange.snapshot());
        CacheOutcome refusal = refusal(request, facts);
        if (refusal != null) {
            CacheStatus.reportBypass(facts, refusal);
            return null;
        }
        return CacheStream.open(exchanges, exchange, new CacheFetch.Target(deployment.cache(), request, versions));
    }

    private static void invalidate(ApplicationCache cache, RequestHead head, ResponseStage.Response response) {
        // Many pages answer anybody's POST as if it were a GET.
        boolean keepsLastCopy = head.methodIs("POST");
        for (String url :
                StoragePolicy.invalidatedUrls(CacheRequest.urlOf(head), response.status(), response.headers())) {
            cache.invalidate(url, keepsLastCopy);
        }
    }

    /**
     * Where a request comes from.
     *
     * @param isTrusted whether it is a trusted proxy
     * @param isLoggedIn whether it has logged in on its connection, as with NTLM
     */
    record Sender(ListenerHandle listener, boolean isSecure, boolean isTrusted, boolean isLoggedIn) {}

    /** Returns the versions of the application that a request is meant for, or an empty set if any version will do. */
    static Set<String> versions(Deployment deployment, ListenerHandle listener, RequestView request) {
        String chosenByParent = listener.version();
        if (chosenByParent != null) {
            return Set.of(chosenByParent);
        }
        Balancer balancer = deployment.balancer();
        if (balancer == null || !balancer.usesVersions()) {
            return Set.of();
        }
        Pick pick = new Pick();
        balancer.read(request, pick);
        return balancer.versionsFor(pick);
    }

    static CacheRequest describe(
            RequestHead head,
            RequestFacts facts,
            Sender sender,
            RequestView view,
            Set<String> versions,
            Snapshot snapshot) {
        String ofParent = sender.listener.forParents() ? head.firstValue(SCRIPT_CONTEXT) : null;
        ScriptContext parent = ofParent == null ? ScriptContext.UNKNOWN : ScriptContext.parse(ofParent);
        String target = sender.isSecure ? "s" + sender.listener.name() : "-" + sender.listener.name();
        if (!versions.isEmpty()) {
            target += "\rversions " + new TreeSet<>(versions);
        }
        // A rewrite may have a condition, so it does not follow from the URL.
        RewrittenTarget rewritten = facts.rewritten;
        if (rewritten != null) {
            RequestPath path = rewritten.path();
            target += "\rto " + rewritten.host() + " " + (path == null ? "" : path.text());
        }
        if (ofParent != null) {
            target += "\r" + parent.mount();
        }
        // While an application is away, we know less about who shares its server. A page that needed a neighbour's
        // filters must not be found by a request that has been asked for none.
        if (facts.destination != null && facts.destination.hasFilters()) {
            target += "\rchecked " + facts.destination.filterCount();
        }
        boolean hasLogin =
                facts.user != null || sender.isLoggedIn || !parent.user().equals(ScriptContext.User.NOBODY);
        var context = new CacheRequest.Context(
                target,
                sender.isTrusted ? ClientAddresses.text(view.client()) : null,
                hasLogin,
                snapshot.trust().identityHeaders(),
                Objects.requireNonNull(facts.cache).lifetime(),
                addedVary(facts.responseEdits));
        return new CacheRequest(head, facts.requestEdits, context);
    }

    private static String addedVary(HeaderEdits edits) {
        String names = "";
        for (int i = 0; i < edits.count(); i++) {
            if (edits.get(i).name().equals("vary")) {
                names += "," + edits.get(i).value();
            }
        }
        return names;
    }

    /** Returns why a request stays out of the cache, or null. The operator can mark a page as private with a filter. */
    static @Nullable CacheOutcome refusal(CacheRequest request, RequestFacts facts) {
        CacheOutcome refusal = request.refusal();
        for (int i = 0; refusal == null && i < facts.responseEdits.count(); i++) {
            HeaderEdit edit = facts.responseEdits.get(i);
            if (edit.name().equals("cache-control")
                    && edit.appliesTo(200)
                    && StoragePolicy.forbidsStoring(edit.value())) {
                refusal = CacheOutcome.PRIVATE;
            }
        }
        return refusal;
    }
}
