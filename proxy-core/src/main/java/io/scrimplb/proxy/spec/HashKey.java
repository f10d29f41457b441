package io.scrimplb.proxy.spec;

/**
 * The part of a request that is hashed to select an endpoint. A request that lacks it may go to any endpoint.
 *
 * @param name the header or cookie name; empty for other sources
 */
public record HashKey(Source source, String name) {
    /** The client's address. */
    public static final HashKey CLIENT = new HashKey(Source.CLIENT, "");

    /** What is hashed. */
    public enum Source {
        /** The client's IP address. This is the only choice for raw TCP, which has no headers, cookies or path. */
        CLIENT,
        HEADER,
        COOKIE,
        /** The path without the query. */
        PATH
    }
}
