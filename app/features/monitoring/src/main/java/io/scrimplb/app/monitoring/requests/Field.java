package io.scrimplb.app.monitoring.requests;

import io.scrimplb.io.KebabCase;
import java.util.List;

/** The texts of a stored request. Do not reorder the constants, because a {@link Block} stores them in this order. */
public enum Field {
    APPLICATION,
    /** The HTTP method, or a protocol such as {@code tcp}. */
    METHOD,
    /** {@code http://} or {@code https://}, or empty if this was not a valid HTTP request. */
    SCHEME,
    HOST,
    /** Such as {@code :8443}, or empty for the default port of the scheme. */
    PORT,
    /** The path without the query. */
    PATH,
    /** The status, or {@code 0} if there was no response. */
    STATUS,
    ERROR,
    CLIENT,
    USER,
    /** The user agent, or {@code -} if the client named none. */
    USER_AGENT,
    /** The referrer without its credentials, query and fragment. */
    REFERRER,
    ENDPOINT,
    /** The display name that the endpoint had at the time. */
    LABEL,
    REQUEST_ID,
    /** The label of the cache's outcome, or empty if the request was not meant for a cache. */
    CACHE;

    static final List<Field> ALL = List.of(values());

    /** The fields that make up the URL. */
    static final List<Field> URL = List.of(SCHEME, HOST, PORT, PATH);

    /** The fields whose most frequent values a summary lists, and by which a query can be narrowed. */
    public static final List<Field> RANKED =
            List.of(APPLICATION, HOST, PATH, CLIENT, USER_AGENT, REFERRER, USER, STATUS, CACHE);

    /** Returns the name of the field in the API and on the command line. */
    public String label() {
        return KebabCase.of(this);
    }

    /** Returns whether the field tells who sent a request, and is therefore only for operators. */
    public boolean identifiesClient() {
        return this == CLIENT || this == USER;
    }
}
