package io.scrimplb.proxy.spec;

/**
 * Compresses responses with zstd or gzip for clients that accept it.
 *
 * @param on false disables compression, even if another filter enables it
 */
public record CompressSpec(boolean on) implements FilterSpec {

    public static final CompressSpec ON = new CompressSpec(true);
    public static final CompressSpec OFF = new CompressSpec(false);
}
