package io.scrimplb.proxy.balance;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.endpoint.ExpectedUse;
import io.scrimplb.proxy.endpoint.SlowStart;
import io.scrimplb.proxy.health.EndpointHealth;
import io.scrimplb.proxy.health.Liveness;
import io.scrimplb.proxy.health.Standing;
import io.scrimplb.proxy.spec.RequestCost;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * The per-request state of endpoint selection, such as the endpoints already tried and the current time. It also
 * supplies random numbers, so that tests are reproducible. An instance is confined to one event loop and is reused for
 * subsequent requests.
 */
public final class Pick {

    private static final double UNIT = 0x1.0p-53;

    private @Nullable Endpoint[] tried = new @Nullable Endpoint[4];
    private int triedCount;
    private int maxInFlight = Integer.MAX_VALUE;
    private long nowNanos;
    private long random;
    private boolean keyed;
    private boolean sessionLost;
    private long key;
    private @Nullable String token;
    private @Nullable RequestCost cost;
    private int percentile = -1;
    private @Nullable String version;
    private @Nullable String only;

    public Pick() {
        this(ThreadLocalRandom.current().nextLong());
    }

    /** @param seed the seed of the random number generator */
    public Pick(long seed) {
        // With a seed of 0, xorshift would only produce zeros.
        random = seed == 0 ? 1 : seed;
    }

    /**
     * Returns whether the endpoint must not be selected for this request. An endpoint is excluded if it is out of
     * service, paused, asleep or at its request limit. It is also excluded if the request has already tried it, or if a
     * parent load balancer has chosen a different version.
     */
    public boolean excludes(Endpoint endpoint) {
        return endpoint.state().health().isExcluded() || isFull(endpoint) || wasTried(endpoint) || !admits(endpoint);
    }

    /** Returns how suitable an endpoint is for this request. */
    public Standing standing(Endpoint endpoint) {
        return excludes(endpoint)
                ? Standing.EXCLUDED
                : endpoint.state().health().standing(nowNanos);
    }

    public Standing bestStanding(List<Endpoint> endpoints) {
        return endpoints.stream()
                .map(this::standing)
                .max(Comparator.naturalOrder())
                .orElse(Standing.EXCLUDED);
    }

    /**
     * Returns whether the endpoint is at its concurrency limit but is otherwise suitable. Such an endpoint is worth
     * waiting for.
     */
    public boolean awaits(Endpoint endpoint) {
        return isFull(endpoint) && endpoint.fit() && endpoint.weight() > 0 && !wasTried(endpoint);
    }

    /**
     * Returns whether the request should stay with the endpoint that its sticky cookie or hash key selects. The request
     * goes elsewhere if, for example, the endpoint has stopped or was already tried. If the endpoint is merely full,
     * the request stays and waits.
     */
    boolean staysAt(Endpoint endpoint) {
        EndpointHealth health = endpoint.state().health();
        return health.liveness(nowNanos) == Liveness.RUNNING
                && !health.isHeld()
                && !wasTried(endpoint)
                && admits(endpoint);
    }

    /** Returns whether the endpoint has reached its limit of requests in flight. */
    public boolean isFull(Endpoint endpoint) {
        return maxInFlight != Integer.MAX_VALUE
                && endpoint.state().inFlight() >= capacity(endpoint)
                && admits(endpoint);
    }

    /** Returns the maximum number of requests that the endpoint may have in flight. */
    public long capacity(Endpoint endpoint) {
        return (long) maxInFlight * endpoint.size();
    }

    /** Restricts the selection to the version chosen by a parent load balancer. Null removes the restriction. */
    public void restrictToVersion(@Nullable String chosen) {
        only = chosen;
    }

    /**
     * Returns whether a parent load balancer has already decided which version of the application must serve the
     * request.
     */
    public boolean isVersionChosen() {
        return only != null;
    }

    /**
     * Returns whether the endpoint runs the application version that a parent load balancer chose for this request.
     * Always true if no version was chosen.
     */
    public boolean admits(Endpoint endpoint) {
        return only == null || only.equals(endpoint.version());
    }

    private boolean wasTried(Endpoint endpoint) {
        for (int i = 0; i < triedCount; i++) {
            if (tried[i] == endpoint) {
                return true;
            }
        }
        return false;
    }

    /** Marks an endpoint as tried, so that it is not selected again. */
    public void exclude(Endpoint endpoint) {
        if (triedCount == tried.length) {
            tried = Arrays.copyOf(tried, 2 * triedCount);
        }
        tried[triedCount++] = endpoint;
    }

    /** Makes a previously tried endpoint eligible again. */
    public void allow(Endpoint endpoint) {
        for (int i = 0; i < triedCount; i++) {
            if (tried[i] == endpoint) {
                tried[i] = tried[triedCount - 1];
                keepTried(triedCount - 1);
            }
        }
    }

    /** Returns the number of endpoints tried so far. */
    public int tried() {
        return triedCount;
    }

    /**
     * Sets the time used for endpoint selection.
     *
     * @param now the current {@link System#nanoTime()}
     */
    public void setTime(long now) {
        nowNanos = now;
    }

    /** Sets the number of requests in flight at which an endpoint is considered full. */
    public void limit(int inFlight) {
        maxInFlight = inFlight;
    }

    /**
     * Truncates the list of tried endpoints to its first {@code number} entries. The removed endpoints can be selected
     * again.
     */
    public void keepTried(int number) {
        while (triedCount > number) {
            tried[--triedCount] = null;
        }
    }

    /** Clears the per-request state so that this object can be reused. */
    public void reset() {
        keepTried(0);
        maxInFlight = Integer.MAX_VALUE;
        keyed = false;
        sessionLost = false;
        token = null;
        cost = null;
        percentile = -1;
        version = null;
        only = null;
    }

    /** Returns the time of the selection, as a {@link System#nanoTime()} value. */
    public long nowNanos() {
        return nowNanos;
    }

    /** Sets the request's hash key. Requests with the same key go to the same endpoint. */
    void setKey(long hash) {
        key = hash;
        keyed = true;
    }

    /**
     * Records that the endpoint of the client's sticky session could not be reached. The client then gets a new cookie
     * for whichever endpoint responds.
     */
    public void loseSession() {
        sessionLost = true;
    }

    boolean isSessionLost() {
        return sessionLost;
    }

    boolean hasKey() {
        return keyed;
    }

    long keyOrRandom() {
        return keyed ? key : next();
    }

    /** Returns the endpoint token from the client's cookie, or null if there is none. */
    @Nullable
    String token() {
        return token;
    }

    void setToken(@Nullable String named) {
        token = named;
    }

    /** Returns the client's bucket for traffic splitting (0 to 99), or -1 if it was not computed. */
    int percentile() {
        return percentile;
    }

    void setPercentile(int ofClient) {
        percentile = ofClient;
    }

    /** Returns the version that the request asks for, or null if any version is acceptable. */
    @Nullable
    String version() {
        return version;
    }

    void setVersion(@Nullable String wanted) {
        version = wanted;
    }

    /** Returns the request's expected resource cost, or null if the policy does not use costs. */
    @Nullable
    RequestCost cost() {
        return cost;
    }

    void setCost(RequestCost expected) {
        cost = expected;
    }

    /** Adds the request's cost to the endpoint's expected resource use, if the policy uses costs. */
    public void reserve(EndpointState endpoint) {
        RequestCost needed = cost;
        ExpectedUse use = needed == null ? null : endpoint.expectedUse();
        if (needed != null && use != null) {
            use.begin(needed.cores(), needed.memoryBytes());
        }
    }

    /** Subtracts the cost of the finished request from the endpoint's expected resource use. */
    public void release(EndpointState endpoint) {
        RequestCost needed = cost;
        ExpectedUse use = needed == null ? null : endpoint.expectedUse();
        if (needed != null && use != null) {
            use.end(needed.cores(), needed.memoryBytes());
        }
    }

    /**
     * Returns whether the endpoint is a good candidate, meaning that it is not excluded and has no known problem.
     * During slow start, an endpoint qualifies only for a random fraction of requests.
     */
    boolean suits(Endpoint endpoint) {
        if (excludes(endpoint) || !endpoint.fit()) {
            return false;
        }
        SlowStart start = endpoint.state().slowStart();
        // During slow start, skip the endpoint at random to reduce its traffic. Never skip it for a hashed request,
        // because the same key must keep going to the same endpoint.
        return start == null || keyed || start.share(nowNanos) > (next() >>> 11) * UNIT;
    }

    /** Returns a random number from 0 to {@code bound - 1}. */
    int below(int bound) {
        return (int) ((next() >>> 32) * bound >>> 32);
    }

    /** xorshift64* (Vigna, "An experimental exploration of Marsaglia's xorshift generators, scrambled", ACM TOMS 42(4), 2016). */
    private long next() {
        long x = random;
        x ^= x >>> 12;
        x ^= x << 25;
        x ^= x >>> 27;
        random = x;
        return x * 0x2545F4914F6CDD1DL;
    }
}
