package io.scrimplb.proxy.cache;

import io.scrimplb.proxy.cache.policy.CacheRequest;
import io.scrimplb.proxy.cache.policy.StoragePolicy;
import io.scrimplb.proxy.telemetry.CacheUsage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * The cached responses of one application, for as long as its {@link Deployment} lasts. Requests that began under an
 * older snapshot keep the older instance, so they cannot store a page of the previous version in the new one. Thread-safe.
 */
public final class ApplicationCache {
    /** All responses for one URL may take this many times the size of the largest body. */
    private static final int BODIES_PER_URL = 2;

    private final ObjectStore store;

    /** The responses that are being fetched, by URL. Guarded by this, like every change to the stored responses. */
    private final Map<String, Set<Fill>> fills = new HashMap<>();

    private volatile boolean retired;

    public ApplicationCache(ObjectStore store) {
        this.store = store;
    }

    /** Returns what each cache holds. This visits every object. */
    public static Map<ApplicationCache, CacheUsage> usage(ObjectStore store) {
        Map<ApplicationCache, CacheUsage> usage = new HashMap<>();
        store.forEach((key, value) -> {
            if (key.owner() instanceof ApplicationCache cache && value instanceof Variants variants) {
                usage.merge(cache, new CacheUsage(variants.responses().size(), variants.bytes()), CacheUsage::plus);
            }
        });
        return usage;
    }

    public ObjectStore store() {
        return store;
    }

    public Variants variants(String url) {
        return !retired && store.get(key(url)) instanceof Variants known ? known : Variants.NONE;
    }

    private ObjectStore.Key key(String url) {
        return new ObjectStore.Key(this, url);
    }

    /**
     * Returns the fill that a request should read: a running one for the same object, or else a new one. The caller has to
     * fetch the response of a new fill, and recognizes it by {@link Fill#isFetchedBy}.
     *
     * @param isShared false to get a new fill that no other request waits for
     */
    public synchronized Fill fillFor(CacheRequest request, boolean isShared, long nowNanos) {
        String object = null;
        List<Fill> overdue = new ArrayList<>(0);
        if (isShared) {
            object = request.isPersonal() + request.selector() + "\n"
                    + request.variant(variants(request.url()).vary());
            for (Fill running : fills.getOrDefault(request.url(), Set.of())) {
                if (running.fetches(object) && running.takesReaders(nowNanos)) {
                    return running;
                } else if (running.fetches(object) && running.isOverdue(nowNanos)) {
                    overdue.add(running);
                }
            }
        }
        Fill fill = new Fill(store, request, object, nowNanos, overdue);
        if (!retired) {
            fills.computeIfAbsent(request.url(), url -> new HashSet<>()).add(fill);
        }
        return fill;
    }

    /** Ends a fill without a result. Returns false if it has ended before, or its URL has been dropped meanwhile. */
    public synchronized boolean forget(Fill fill) {
        String url = fill.request().url();
        Set<Fill> running = fills.get(url);
        boolean wasCurrent = running != null && running.remove(fill);
        if (running != null && running.isEmpty()) {
            fills.remove(url);
        }
        return wasCurrent;
    }

    /** Ends a fill by storing its response, unless its URL has been dropped meanwhile. */
    public void put(Fill fill, StoredResponse response) {
        end(fill, known -> known.with(response, fill.request(), (long) BODIES_PER_URL * store.maxBodyBytes()));
    }

    /** Creates the body for the response of a fill. */
    public StoredBody newBody(Fill fill, byte[] bytes) {
        return store.newBody(key(fill.request().url()), bytes);
    }

    /** Ends a fill whose response cannot be stored; see {@link Variants#withPass}. */
    public void pass(Fill fill, StoragePolicy.Pass pass) {
        end(fill, known -> known.withPass(fill.request(), pass));
    }

    private synchronized void end(Fill fill, UnaryOperator<Variants> change) {
        if (forget(fill)) {
            store.update(
                    key(fill.request().url()),
                    value -> change.apply(value instanceof Variants known ? known : Variants.NONE));
        }
    }

    /**
     * Ends the reuse of the responses for a URL, including those that are being fetched (RFC 9111, 4.4).
     *
     * @param keepsLastCopy whether they may still be served in an outage
     */
    public synchronized void invalidate(String url, boolean keepsLastCopy) {
        fills.remove(url);
        store.update(key(url), value -> keepsLastCopy && value instanceof Variants known ? known.invalidated() : null);
    }

    /** Drops all responses, including those that are being fetched. */
    public void purge() {
        forgetFills();
        store.removeAll(this::equals);
    }

    private synchronized void forgetFills() {
        fills.clear();
    }

    /** Drops all responses for good, because the applications have changed or gone. The caches must share one store. */
    public static void retire(Set<ApplicationCache> caches) {
        for (ApplicationCache cache : caches) {
            cache.retired = true;
            cache.forgetFills();
        }
        caches.stream().findAny().ifPresent(any -> any.store.removeAll(caches::contains));
    }
}
