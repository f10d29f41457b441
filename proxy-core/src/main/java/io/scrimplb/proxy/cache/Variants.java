package io.scrimplb.proxy.cache;

import io.scrimplb.proxy.cache.policy.CacheRequest;
import io.scrimplb.proxy.cache.policy.StoragePolicy;
import io.scrimplb.proxy.cache.policy.StoredHead;
import io.scrimplb.proxy.telemetry.CacheOutcome;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * What the cache knows about one URL: its stored responses, newest first, and who could not store one. Immutable.
 *
 * @param anonymousPass why the last response to a request without cookies or unknown headers was not stored, or null
 * @param personalPass the same for the other requests
 */
public record Variants(
        List<StoredResponse> responses,
        @Nullable CacheOutcome anonymousPass,
        @Nullable CacheOutcome personalPass) implements ObjectStore.Value {
    static final Variants NONE = new Variants(List.of(), null, null);

    /** Bounds the search of each request. Browsers differ in about four codings, and a site has a few languages. */
    private static final int MAX_RESPONSES = 24;

    /** How long a URL without a stored response is remembered as not cacheable. */
    private static final long PASS_NANOS = TimeUnit.HOURS.toNanos(1);

    /** The estimated heap for the objects of one response, beyond its headers and body. */
    private static final int RESPONSE_BYTES = 400;

    /** Returns the newest response that the request may get, whether it is fresh or not (RFC 9111, 4). */
    public @Nullable StoredResponse find(CacheRequest request) {
        for (int i = 0; i < responses.size(); i++) {
            if (responses.get(i).head().audience().includes(request)) {
                return responses.get(i);
            }
        }
        return null;
    }

    /** Returns the newest response that the request may get while the application does not answer. */
    public @Nullable StoredResponse findLastCopy(CacheRequest request, long nowNanos) {
        return responses.stream()
                .filter(response -> response.head().audience().includes(request)
                        && response.lifetime().coversOutage(nowNanos))
                .findFirst()
                .orElse(null);
    }

    /** Returns why the last similar request could not store its response, or null if nothing speaks against it. */
    public @Nullable CacheOutcome lastPass(CacheRequest request) {
        return request.isPersonal() ? personalPass : anonymousPass;
    }

    /** Returns the request headers with which the URL was last seen to vary. */
    List<String> vary() {
        return responses.isEmpty()
                ? List.of()
                : responses.get(0).head().audience().vary();
    }

    /**
     * Adds a response. What a personal request has fetched is never served stale, so it does not replace a last copy.
     *
     * @param maxBytes the size beyond which older responses make room
     */
    Variants with(StoredResponse fetched, CacheRequest fetchedBy, long maxBytes) {
        // An application may name a header in Vary, or show by its response that it matters, for only some requests.
        var added = new StoredResponse(fetched.head().varyingAlsoWith(vary(), fetchedBy), fetched.body());
        StoredHead.Audience audience = added.head().audience();
        List<StoredResponse> kept = new ArrayList<>(List.of(added));
        responses.stream()
                .filter(old -> !hasSameKey(old.head().audience(), audience)
                        || (fetchedBy.isPersonal() && old.lifetime().mayBeStale()))
                .forEach(kept::add);
        while (kept.size() > MAX_RESPONSES || (kept.size() > 1 && bytes(kept) > maxBytes)) {
            kept.remove(leastUseful(kept));
        }
        return new Variants(List.copyOf(kept), null, audience.isShared() ? null : personalPass);
    }

    private static boolean hasSameKey(StoredHead.Audience old, StoredHead.Audience added) {
        return old.selector().equals(added.selector())
                && (!old.vary().equals(added.vary()) || old.variant().equals(added.variant()));
    }

    /** A stranger can make up any number of selectors, but none that is shorter than an ordinary visitor's. The newest response stays. */
    private static int leastUseful(List<StoredResponse> newestFirst) {
        int worst = 1;
        for (int i = 2; i < newestFirst.size(); i++) {
            if (selectorLength(newestFirst.get(i)) >= selectorLength(newestFirst.get(worst))) {
                worst = i;
            }
        }
        return worst;
    }

    private static int selectorLength(StoredResponse response) {
        return response.head().audience().selector().length();
    }

    /** Records that a request's response was not stored. */
    Variants withPass(CacheRequest request, StoragePolicy.Pass pass) {
        CacheOutcome reason = pass.reason();
        List<StoredResponse> kept = responses.stream()
                .filter(old -> !(pass.outdates()
                        && old.head().audience().includes(request)
                        && old.head().audience().hasKeyOf(request)))
                .toList();
        return request.isPersonal()
                ? new Variants(kept, anonymousPass, reason)
                : new Variants(kept, reason, personalPass);
    }

    /** Returns the responses that are still of use in an outage, as no longer fresh. */
    Variants invalidated() {
        List<StoredResponse> kept = responses.stream()
                .filter(old -> old.lifetime().mayBeStale())
                .map(old -> new StoredResponse(
                        old.head().withLifetime(old.lifetime().invalidated()), old.body()))
                .toList();
        return new Variants(kept, anonymousPass, personalPass);
    }

    @Override
    public boolean holds(StoredBody body) {
        return responses.stream().anyMatch(response -> response.body().equals(body));
    }

    @Override
    public long bytes() {
        return bytes(responses);
    }

    private static long bytes(List<StoredResponse> all) {
        return all.stream()
                .mapToLong(response -> RESPONSE_BYTES
                        + response.head().bytes()
                        + response.body().bytes())
                .sum();
    }

    @Override
    public long keptNanos(long nowNanos) {
        return responses.stream()
                .mapToLong(response -> response.lifetime().keptNanos(nowNanos))
                .max()
                .orElse(PASS_NANOS);
    }
}
