package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.balance.RequestView;
import io.scrimplb.proxy.cache.Deployment;
import io.scrimplb.proxy.cache.StoredResponse;
import io.scrimplb.proxy.cache.Variants;
import io.scrimplb.proxy.cache.policy.CacheRequest;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.telemetry.CacheOutcome;
import io.scrimplb.proxy.upstream.Upstream;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Describes what the cache would do with a hypothetical request, for {@code scrimp explain}. Changes nothing. */
final class CachePreview {
    private CachePreview() {}

    /**
     * What the cache would do.
     *
     * @param status the status with which the cache would answer, or 0 if the request would go to the application
     */
    record Effect(String text, int status) {
        Effect(String text) {
            this(text, 0);
        }
    }

    /** @param facts what the filters have decided about a request for which the cache is on */
    static Effect describe(
            RequestHead head,
            RequestFacts facts,
            CacheGate.Sender sender,
            RequestView view,
            Upstream upstream,
            Snapshot snapshot,
            long nowNanos) {
        Deployment deployment = upstream.deployment();
        if (deployment == null) {
            return new Effect("does not cache here, because a child load balancer runs the application's filters");
        }
        Set<String> versions = CacheGate.versions(deployment, sender.listener(), view);
        CacheRequest request = CacheGate.describe(head, facts, sender, view, versions, snapshot);
        CacheOutcome refusal = CacheGate.refusal(request, facts);
        if (refusal != null) {
            return new Effect("is not used, because " + refusal.description());
        }
        Variants variants = deployment.cache().variants(request.url());
        StoredResponse stored = variants.find(request);
        if (stored == null) {
            return new Effect(withoutCopy(request, variants.lastPass(request)));
        }
        if (stored.lifetime().isFresh(nowNanos)) {
            long ttl = stored.lifetime().ttlSeconds(nowNanos);
            return new Effect(
                    "answers with " + copy(stored, nowNanos) + ", and fresh for another " + ttl + " s",
                    stored.head().status());
        }
        StoredResponse last = upstream.isAway() ? variants.findLastCopy(request, nowNanos) : null;
        return last == null
                ? new Effect("has " + copy(stored, nowNanos) + ", and has to refresh it")
                : new Effect(
                        "answers with " + copy(last, nowNanos) + ", because the application is away",
                        last.head().status());
    }

    private static String withoutCopy(CacheRequest request, @Nullable CacheOutcome lastPass) {
        if (lastPass != null) {
            return "has no copy. The last response was not stored, because " + lastPass.description();
        }
        return request.isPersonal()
                ? "has no copy for this request, and stores the response only if it is public with a lifetime"
                : "has no copy for this request, and stores the response if its headers allow that";
    }

    private static String copy(StoredResponse response, long nowNanos) {
        return "a copy that is " + response.lifetime().ageSeconds(nowNanos) + " s old";
    }
}
