package io.scrimplb.proxy.telemetry;

import java.util.Locale;

/** What the cache did with a request.  The request log stores the labels, so do not rename a constant. */
public enum CacheOutcome {
    HIT(Kind.HIT, "answered from the cache"),
    COLLAPSED(Kind.HIT, "shared the response that another request was fetching"),
    STALE(Kind.HIT, "got the old copy while it was being refreshed"),
    LAST_COPY(Kind.HIT, "got the last copy, because the application did not answer"),
    REVALIDATED(Kind.STORED, "the application confirmed the stored copy"),
    STORED(Kind.STORED, "fetched from the application and stored"),
    METHOD(Kind.NOT_STORED, "the request is not a plain GET or HEAD"),
    CREDENTIALS(Kind.NOT_STORED, "the request has credentials or a login"),
    PARTIAL(Kind.NOT_STORED, "the request asks for only a part of the response, or has a precondition"),
    COOKIES(Kind.NOT_STORED, "the request has cookies, and the response is not public with a lifetime"),
    UNKNOWN_HEADER(
            Kind.NOT_STORED,
            "the request has a header that browsers do not send, and the response is not public with a lifetime"),
    SETS_COOKIE(Kind.NOT_STORED, "the response sets a cookie"),
    PRIVATE(Kind.NOT_STORED, "Cache-Control says private or no-store"),
    NO_LIFETIME(Kind.NOT_STORED, "the response states no lifetime"),
    STATUS(Kind.NOT_STORED, "responses with this status are not stored"),
    VARY(Kind.NOT_STORED, "Vary says that the response differs for each request"),
    STREAM(Kind.NOT_STORED, "the response is a stream, or has trailers"),
    TOO_LARGE(Kind.NOT_STORED, "the response is too large for the memory that the cache has now"),
    OTHER_VERSION(Kind.NOT_STORED, "another version of the application stood in"),
    FAILED(Kind.NOT_STORED, "the application did not answer");

    /** The groups in which outcomes are shown. */
    public enum Kind {
        /** The response came from the cache. */
        HIT,
        /** The application was asked, and the cache now has its response. */
        STORED,
        /** The cache has passed the request on. The outcome gives the reason. */
        NOT_STORED
    }

    private final Kind kind;
    private final String description;
    private final String label = name().toLowerCase(Locale.ROOT).replace('_', '-');

    CacheOutcome(Kind kind, String description) {
        this.kind = kind;
        this.description = description;
    }

    public Kind kind() {
        return kind;
    }

    /** Returns the name in logs, metrics and {@code Cache-Status}, such as {@code sets-cookie}. */
    public String label() {
        return label;
    }

    /** Returns a clause for users, in lower case and without a full stop. */
    public String description() {
        return description;
    }
}
