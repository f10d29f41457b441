package io.scrimplb.proxy.cache.policy;

import io.scrimplb.proxy.http.HeaderList;
import io.scrimplb.proxy.http.HttpDate;
import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.telemetry.CacheOutcome;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Decides whether a response may be stored (3), and for whom and for how long. */
public final class StoragePolicy {
    /** The headers that are not stored (3.1), because they concern one connection, one request or one moment. */
    private static final Set<String> UNSTORED =
            Set.of("age", "proxy-authenticate", "proxy-authentication-info", "x-request-id", "authentication-info");

    /** The headers that describe the stored bytes, so that a 304 must not replace them (3.2). */
    private static final Set<String> OF_CONTENT =
            Set.of("content-encoding", "content-range", "content-md5", "content-digest", "etag");

    /** These statuses answer a range, a condition, or something else about one client, whatever the headers say. */
    private static final Set<Integer> OF_ONE_REQUEST =
            Set.of(206, 304, 400, 401, 403, 406, 407, 408, 412, 414, 416, 417, 421, 429, 431, 451);

    /** Applications serve these in place of a page or an older kind of image. */
    private static final Pattern NEGOTIATED_TYPE =
            Pattern.compile("(?i)(application|text)/([^;]*\\+)?(json|xml)|image/(webp|avif|jxl)");

    private static final List<String> STREAM_TYPES = List.of(
            "text/event-stream", "multipart/x-mixed-replace", "application/x-ndjson", "application/stream+json");

    private static final Set<Integer> SUCCESSFUL = Set.of(200, 203, 204);

    /**
     * The time at which a response arrived.
     *
     * @param askedNanos when its request began, by a monotonic clock
     * @param nanos when it arrived, by that clock
     * @param time when it arrived, by the calendar
     */
    public record Arrival(long askedNanos, long nanos, Instant time) {}

    /** The decision about a response. */
    public sealed interface Verdict {}

    /** The response may be stored. */
    public record Store(StoredHead head) implements Verdict {}

    /**
     * The response is only for the request that has fetched it.
     *
     * @param outdates whether it also makes an older stored response invalid, so that it is not even served in an outage
     */
    public record Pass(CacheOutcome reason, boolean outdates) implements Verdict {}

    private final CacheRequest request;
    private final int status;
    private final List<HttpHeader> headers;
    private final Arrival arrival;
    private final CacheControl general;
    private final CacheControl targeted;
    private final boolean isTargeted;

    /** The directives that state the lifetime. */
    private final CacheControl control;

    private StoragePolicy(CacheRequest request, int status, List<HttpHeader> headers, Arrival arrival) {
        this.request = request;
        this.status = status;
        this.headers = headers;
        this.arrival = arrival;
        String forCdn = joined("CDN-Cache-Control");
        this.general = new CacheControl(joined("Cache-Control"));
        this.targeted = new CacheControl(forCdn);
        this.isTargeted = CacheControl.isValidTarget(forCdn);
        this.control = isTargeted ? targeted : general;
    }

    /**
     * Judges the response to a request that {@linkplain CacheRequest#refusal may use the cache}.
     *
     * @param statusLine the status code and its reason phrase
     * @param headers the headers without those of the connection
     */
    public static Verdict judge(
            CacheRequest request, int status, String statusLine, List<HttpHeader> headers, Arrival arrival) {
        return new StoragePolicy(request, status, headers, arrival).verdict(statusLine);
    }

    /** Returns the headers of a stored response after a 304 has confirmed it (3.2, 4.3.4). */
    public static List<HttpHeader> updatedHeaders(StoredHead stored, List<HttpHeader> ofNotModified) {
        List<HttpHeader> updates = ofNotModified.stream()
                .filter(header -> !OF_CONTENT.contains(lowerCaseName(header)))
                .toList();
        Set<String> replaced =
                updates.stream().map(StoragePolicy::lowerCaseName).collect(Collectors.toSet());
        Stream<HttpHeader> kept = stored.headers().stream()
                .filter(header -> !header.is("Date") && !replaced.contains(lowerCaseName(header)));
        return Stream.concat(kept, updates.stream()).toList();
    }

    /**
     * Returns the URLs whose responses are outdated after an unsafe request (4.4): its own, and those that the response names
     * on the same host.
     *
     * @param url see {@link CacheRequest#url}
     */
    public static List<String> invalidatedUrls(String url, int status, List<HttpHeader> headers) {
        if (status >= 400) {
            return List.of();
        }
        String authority = url.split("[/?]", 2)[0];
        List<String> urls = new ArrayList<>(List.of(url));
        for (HttpHeader header : headers) {
            if (header.is("Location") || header.is("Content-Location")) {
                String named =
                        header.value().replaceFirst("^(?i:https?:)?//", "").split("#", 2)[0];
                String absolute = named.startsWith("/") ? authority + named : named;
                if (absolute.startsWith(authority + "/")) {
                    urls.add(absolute);
                }
            }
        }
        return urls;
    }

    /** Returns whether a {@code Cache-Control} value keeps a response out of a shared cache. */
    public static boolean forbidsStoring(String cacheControl) {
        return new CacheControl(cacheControl).forbidsStoring();
    }

    private Verdict verdict(String statusLine) {
        List<String> vary = vary();
        CacheOutcome reason = reasonToPass(vary);
        if (reason != null) {
            return pass(reason);
        }
        Optional<Duration> stated = statedLifetime();
        if (stated.isEmpty() && !SUCCESSFUL.contains(status)) {
            return pass(CacheOutcome.STATUS);
        }
        // There is no heuristic freshness (4.2.2). Only the operator supplies a missing lifetime.
        Duration fresh = stated.orElse(request.defaultLifetime());
        // Express sends "public, max-age=0" even behind its own login.
        boolean isShared = stated.isPresent() && !fresh.isZero() && (control.has("public") || control.has("s-maxage"));
        if (request.isPersonal() && !isShared) {
            return pass(request.personalReason());
        }
        boolean mustRevalidate = control.has("must-revalidate") || control.has("proxy-revalidate");
        var lifetime = new StoredHead.Lifetime(
                arrival.nanos - (stated.isPresent() ? initialAge().toNanos() : 0),
                fresh.toNanos(),
                !fresh.isZero() && !mustRevalidate && !request.isPersonal(),
                control.duration("stale-while-revalidate").toNanos(),
                control.duration("stale-if-error").toNanos(),
                false);
        var audience = new StoredHead.Audience(request.selector(), vary, request.variant(vary), isShared);
        var head = new StoredHead(status, statusLine, storedHeaders(), audience, lifetime);
        // A response that is never fresh is useful only if the application can confirm it.
        boolean isUseless =
                fresh.isZero() && (stated.isEmpty() || head.validators().isEmpty());
        return isUseless ? pass(CacheOutcome.NO_LIFETIME) : new Store(head);
    }

    /** A 401 or 403 may concern one client, but it may also mean that the page is no longer public. */
    private Pass pass(CacheOutcome reason) {
        return new Pass(reason, status == 401 || status == 403 || (status < 500 && !OF_ONE_REQUEST.contains(status)));
    }

    private @Nullable CacheOutcome reasonToPass(List<String> vary) {
        // Section 7.3 would allow a cookie to be stored, and RFC 9213 a CDN to ignore "private". Both can leak a
        // session.
        if (has("Set-Cookie") || has("Set-Cookie2")) {
            return CacheOutcome.SETS_COOKIE;
        }
        if (general.forbidsStoring() || targeted.forbidsStoring()) {
            return CacheOutcome.PRIVATE;
        }
        if (OF_ONE_REQUEST.contains(status)) {
            return CacheOutcome.STATUS;
        }
        String type = joined("Content-Type").toLowerCase(Locale.ROOT);
        // X-Accel-Buffering is how applications announce a stream to nginx.
        if (has("Trailer")
                || STREAM_TYPES.stream().anyMatch(type::startsWith)
                || joined("X-Accel-Buffering").equals("no")) {
            return CacheOutcome.STREAM;
        }
        return VaryHeader.isUnmatchable(vary) ? CacheOutcome.VARY : null;
    }

    /** A response in a coding, a language or an alternative format was probably chosen for the request, even without Vary. */
    private List<String> vary() {
        Set<String> names = new TreeSet<>(VaryHeader.names(joined("Vary")));
        if (has("Content-Encoding")) {
            names.add("accept-encoding");
        }
        if (has("Content-Language")) {
            names.add("accept-language");
        }
        if (NEGOTIATED_TYPE.matcher(joined("Content-Type")).lookingAt()) {
            names.add("accept");
        }

        return List.copyOf(names);
    }

    /** Returns the freshness lifetime that the application has stated (4.2.1). */
    private Optional<Duration> statedLifetime() {
        // Old applications send only Pragma, although section 5.4 gives it no meaning in a response.
        boolean isPragma = !has("Cache-Control")
                && joined("Pragma").toLowerCase(Locale.ROOT).contains("no-cache");
        if (control.has("no-cache") || targeted.has("no-cache") || (isPragma && !isTargeted)) {
            return Optional.of(Duration.ZERO);
        }
        for (String directive : List.of("s-maxage", "max-age")) {
            if (control.has(directive)) {
                return Optional.of(control.duration(directive));
            }
        }
        if (isTargeted || !has("Expires")) {
            return Optional.empty();
        }
        // An invalid date, such as "0", is in the past (5.3).
        Instant expires = HttpDate.parseStrictly(joined("Expires")).orElse(Instant.EPOCH);
        return Optional.of(secondsBetween(date(), expires));
    }

    /** Returns the corrected initial age (4.2.3). Of several values of {@code Age}, the first one counts (5.1). */
    private Duration initialAge() {
        Duration apparent = secondsBetween(date(), arrival.time);
        Duration corrected = Duration.ofSeconds(CacheControl.parseSeconds(
                        joined("Age").split("[,;]", 2)[0].strip()))
                .plusNanos(arrival.nanos - arrival.askedNanos);
        return apparent.compareTo(corrected) > 0 ? apparent : corrected;
    }

    private Instant date() {
        return HttpHeader.first(headers, "Date").flatMap(HttpDate::parse).orElse(arrival.time);
    }

    private static Duration secondsBetween(Instant from, Instant to) {
        return Duration.ofSeconds(Math.max(
                0, Math.min(CacheControl.MAX_SECONDS, Duration.between(from, to).getSeconds())));
    }

    private List<HttpHeader> storedHeaders() {
        List<HttpHeader> stored = new ArrayList<>(headers);
        stored.removeIf(header -> UNSTORED.contains(lowerCaseName(header)));
        if (!has("Date")) {
            // RFC 9110, 6.6.1
            stored.add(new HttpHeader("Date", HttpDate.format(arrival.time)));
        }
        return List.copyOf(stored);
    }

    private boolean has(String name) {
        return HttpHeader.first(headers, name).isPresent();
    }

    private String joined(String name) {
        return Objects.requireNonNullElse(HeaderList.joined(headers, name), "");
    }

    private static String lowerCaseName(HttpHeader header) {
        return header.name().toLowerCase(Locale.ROOT);
    }
}
