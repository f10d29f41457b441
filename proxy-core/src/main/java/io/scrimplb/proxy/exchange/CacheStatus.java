package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.cache.policy.StoredHead;
import io.scrimplb.proxy.http.HeadBuffer;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.telemetry.CacheOutcome;
import java.nio.charset.StandardCharsets;
import java.util.EnumMap;
import java.util.Map;

/** Tells the client and the logs what the cache has done with a request (RFC 9211). */
final class CacheStatus {
    private static final String HEADER = "Cache-Status";
    private static final String NAME = "scrimp";
    private static final byte[] AGE = "Age: ".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] TTL = "; ttl=".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] MINUS = {'-'};

    /** The start of the header line for each outcome with a stored response. */
    private static final Map<CacheOutcome, byte[]> LINES = new EnumMap<>(Map.of(
            CacheOutcome.HIT, line("hit"),
            CacheOutcome.COLLAPSED, line("fwd=miss; collapsed"),
            CacheOutcome.STALE, line("hit; detail=" + CacheOutcome.STALE.label()),
            CacheOutcome.LAST_COPY, line("hit; detail=" + CacheOutcome.LAST_COPY.label()),
            CacheOutcome.REVALIDATED, line("fwd=stale; fwd-status=304; stored"),
            CacheOutcome.STORED, line("fwd=miss; stored")));

    private CacheStatus() {}

    private static byte[] line(String parameters) {
        return (HEADER + ": " + NAME + "; " + parameters).getBytes(StandardCharsets.US_ASCII);
    }

    /** Reports a request that goes to the application without using the cache. */
    static void reportBypass(RequestFacts facts, CacheOutcome reason) {
        report(facts, reason == CacheOutcome.METHOD ? "method" : "bypass", reason);
    }

    /** Reports a request whose response was not in the cache, and is not stored. */
    static void reportPass(RequestFacts facts, CacheOutcome reason) {
        report(facts, "miss", reason);
    }

    private static void report(RequestFacts facts, String forwarded, CacheOutcome reason) {
        facts.cacheOutcome = reason;
        facts.responseEdits.put(HeaderEdit.add(HEADER, NAME + "; fwd=" + forwarded + "; detail=" + reason.label()));
    }

    /** Reports a request that is answered with a stored response, and appends the header lines that say so. */
    static void report(
            RequestFacts facts, CacheOutcome outcome, StoredHead.Lifetime lifetime, long nowNanos, HeadBuffer out) {
        byte[] line = LINES.get(outcome);
        if (line == null) {
            reportPass(facts, outcome);
            return;
        }
        facts.cacheOutcome = outcome;
        long age = lifetime.ageSeconds(nowNanos);
        if (age > 0 || outcome.kind() == CacheOutcome.Kind.HIT) {
            out.put(AGE);
            out.putNumber(age);
            out.putCrlf();
        }
        long ttl = lifetime.ttlSeconds(nowNanos);
        out.put(line);
        out.put(TTL);
        if (ttl < 0) {
            out.put(MINUS);
        }
        out.putNumber(Math.abs(ttl));
        out.putCrlf();
    }
}
