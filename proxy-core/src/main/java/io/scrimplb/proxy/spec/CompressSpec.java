package io.scrimplb.proxy.spec;

/**
 * Compresses responses with zstd or gzip for clients that accept it.
 *
 * @param on false disables compression, even if another filter enables it
 * @param tenant the tenant whose memory and CPU budget is charged; empty for the operator, who may use the whole budget
 */
public record CompressSpec(boolean on, String tenant) implements FilterSpec {

    public static final CompressSpec ON = new CompressSpec(true, "");
    public static final CompressSpec OFF = new CompressSpec(false, "");

    /** Returns a copy that charges the memory and CPU time for compression to the given tenant. */
    public CompressSpec of(String otherTenant) {
        return new CompressSpec(on, otherTenant);
    }
}
