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
 * What a balancer knows about one request: the endpoints that were tried for it, and the time. Also the source of randomness, so that
 * tests can repeat a run. Belongs to one event loop. Used again for the next request.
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

    /** @param seed for the random choices */
    public Pick(long seed) {
        // The generator would stay at 0.
        random = seed == 0 ? 1 : seed;
    }

    /** Whether the endpoint must not be chosen, because it was tried, is out of service, is held or is full. */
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

    /** Whether only other requests keep the endpoint from taking this one. */
    public boolean awaits(Endpoint endpoint) {
        return isFull(endpoint) && endpoint.fit() && endpoint.weight() > 0 && !wasTried(endpoint);
    }

    /** Whether a request whose session is at the endpoint has to go there, or to wait for it. */
    boolean staysAt(Endpoint endpoint) {
        EndpointHealth health = endpoint.state().health();
        return health.liveness(nowNanos) == Liveness.RUNNING
                && !health.isHeld()
                && !wasTried(endpoint)
                && admits(endpoint);
    }

    /** Whether the endpoint has as many requests in flight as it may have. */
    public boolean isFull(Endpoint endpoint) {
        return maxInFlight != Integer.MAX_VALUE
                && endpoint.state().inFlight() >= capacity(endpoint)
                && admits(endpoint);
    }

    /** Number of requests that the endpoint may have in flight. */
    public long capacity(Endpoint endpoint) {
        return (long) maxInFlight * endpoint.size();
    }

    /** Excludes all endpoints with another version, because a parent has chosen this one; null for none. */
    public void only(@Nullable String chosen) {
        only = chosen;
    }

    /** Whether a parent has chosen the version. */
    public boolean isVersionChosen() {
        return only != null;
    }

    /** Whether the endpoint has the version that a parent has chosen, if one has. */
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

    /** Adds an endpoint to those that were tried. */
    public void exclude(Endpoint endpoint) {
        if (triedCount == tried.length) {
            tried = Arrays.copyOf(tried, 2 * triedCount);
        }
        tried[triedCount++] = endpoint;
    }

    /** Takes an endpoint out of those that were tried. */
    public void allow(Endpoint endpoint) {
        for (int i = 0; i < triedCount; i++) {
            if (tried[i] == endpoint) {
                tried[i] = tried[triedCount - 1];
                keepTried(triedCount - 1);
            }
        }
    }

    /** Number of endpoints that were tried. */
    public int tried() {
        return triedCount;
    }

    /**
     * Sets the time of the choice.
     *
     * @param now as {@link System#nanoTime()}
     */
    public void at(long now) {
        nowNanos = now;
    }

    /** Excludes endpoints that have so many requests in flight. */
    public void limit(int inFlight) {
        maxInFlight = inFlight;
    }

    /** Allows the endpoints again that were excluded after the first {@code number}. */
    public void keepTried(int number) {
        while (triedCount > number) {
            tried[--triedCount] = null;
        }
    }

    /** Forgets the request. */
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

    /** The time of the choice, as {@link System#nanoTime()}. */
    public long nowNanos() {
        return nowNanos;
    }

    /** Requests with the same key belong together. */
    void key(long hash) {
        key = hash;
        keyed = true;
    }

    /** No connection could be made to the endpoint of the client's session. */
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

    /** The name of an endpoint that the client's cookie contains; null for none. */
    @Nullable
    String token() {
        return token;
    }

    void token(@Nullable String named) {
        token = named;
    }

    /** The hundredth of all clients that this one belongs to, 0 to 99; -1 if nobody asked for it. */
    int percentile() {
        return percentile;
    }

    void percentile(int ofClient) {
        percentile = ofClient;
    }

    /** The version that the request asks for; null for any. */
    @Nullable
    String version() {
        return version;
    }

    void version(@Nullable String wanted) {
        version = wanted;
    }

    /** What the request needs; null if no policy asks for it. */
    @Nullable
    RequestCost cost() {
        return cost;
    }

    void cost(RequestCost expected) {
        cost = expected;
    }

    /** Counts what the request needs at an endpoint that gets it, if the policy asks for that. */
    public void reserve(EndpointState endpoint) {
        RequestCost needed = cost;
        ExpectedUse use = needed == null ? null : endpoint.expectedUse();
        if (needed != null && use != null) {
            use.begin(needed.cores(), needed.memoryBytes());
        }
    }

    /** The endpoint has done with the request. */
    public void release(EndpointState endpoint) {
        RequestCost needed = cost;
        ExpectedUse use = needed == null ? null : endpoint.expectedUse();
        if (needed != null && use != null) {
            use.end(needed.cores(), needed.memoryBytes());
        }
    }

    /**
     * Whether a policy should consider the endpoint: it was not tried, nothing speaks against it, and if it joined a moment ago, this
     * request belongs to the share that it already gets.
     */
    boolean suits(Endpoint endpoint) {
        if (excludes(endpoint) || !endpoint.fit()) {
            return false;
        }
        SlowStart start = endpoint.state().slowStart();
        // A key would move twice: away from its old endpoint, and later to the new one.
        return start == null || keyed || start.share(nowNanos) > (next() >>> 11) * UNIT;
    }

    /** A random number from 0 to {@code bound - 1}. */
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
