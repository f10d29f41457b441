package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.balance.RequestView;
import io.scrimplb.proxy.cache.Deployment;
import io.scrimplb.proxy.cache.StoredResponse;
import io.scrimplb.proxy.cache.Variants;
import io.scrimplb.proxy.cache.policy.CacheRequest;
import io.scrimplb.proxy.cache.policy.StoredHead;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.telemetry.CacheOutcome;
import io.scrimplb.proxy.upstream.Upstream;
import java.util.Set;

/** Describes what the cache would do with a hypothetical request, for {@code scrimp explain}. Changes nothing. */
final class CachePreview {
    private CachePreview() {}

    /** @param facts what the filters have decided about a request for which the cache is on */
    static String describe(
            RequestHead head,
            RequestFacts facts,
            CacheGate.Sender sender,
            RequestView view,
            Upstream upstream,
            Snapshot snapshot,
            long nowNanos) {
        Deployment deployment = upstream.deployment();
        if (deployment == null) {
            return "does not cache here, because a child load balancer runs the application's filters";
        }
        Set<String> versions = CacheGate.versions(deployment, sender.listener(), view);
        CacheRequest request = CacheGate.describe(head, facts, sender, view, versions, snapshot);
        CacheOutcome refusal = CacheGate.refusal(request, facts);
        if (refusal != null) {
            return "does not use the cache, because " + refusal.description();
        }
        Variants variants = deployment.cache().variants(request.url());
        StoredResponse stored = variants.find(request);
        if (stored != null) {
            StoredResponse last = upstream.isAway() ? variants.findLastCopy(request, nowNanos) : null;
            return last == null || stored.lifetime().isFresh(nowNanos)
                    ? describe(stored.lifetime(), nowNanos)
                    : "answers with " + copy(last.lifetime(), nowNanos) + ", because the application is away";
        }
        CacheOutcome pass = variants.lastPass(request);
        if (pass != null) {
            return "has no copy. The last response was not stored, because " + pass.description();
        }
        return request.isPersonal()
                ? "has no copy for this request, and stores the response only if it is public with a lifetime"
                : "has no copy for this request, and stores the response if its headers allow that";
    }

    private static String describe(StoredHead.Lifetime lifetime, long nowNanos) {
        return lifetime.isFresh(nowNanos)
                ? "answers with " + copy(lifetime, nowNanos) + ", and fresh for another "
                        + lifetime.ttlSeconds(nowNanos) + " s"
                : "asks the application, because " + copy(lifetime, nowNanos) + " has expired";
    }

    private static String copy(StoredHead.Lifetime lifetime, long nowNanos) {
        return "a copy that is " + lifetime.ageSeconds(nowNanos) + " s old";
    }
}
