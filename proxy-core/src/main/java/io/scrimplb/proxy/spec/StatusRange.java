package io.scrimplb.proxy.spec;

/**
 * An inclusive range of HTTP status codes.
 *
 * @param from the lowest code, from 100 to 999
 * @param to the highest code, at least {@code from}
 */
public record StatusRange(int from, int to) {
    /** Successes and redirects. */
    public static final StatusRange SUCCESS = new StatusRange(200, 399);

    public boolean contains(int status) {
        return status >= from && status <= to;
    }

    @Override
    public String toString() {
        return from == to ? Integer.toString(from) : from + "-" + to;
    }
}
