package io.scrimplb.io;

import com.fasterxml.jackson.core.StreamReadConstraints;

/**
 * Limits on the number of tokens in untrusted JSON and YAML. A token is a key, a value or a bracket.
 *
 * <p>Limiting the input's length is not enough to protect memory. For example, an empty object takes three bytes of
 * input, but a hundred bytes once parsed.
 */
public final class JsonLimits {
    /**
     * Maximum number of JSON tokens in one application's settings. A maximum-length list of IP networks uses half of
     * this limit.
     */
    public static final int SETTINGS_TOKENS = 4_096;

    /**
     * Maximum number of JSON tokens in a cluster message. This allows 500 applications with 100 domains each, which
     * take about 5 MB once parsed.
     */
    public static final int MESSAGE_TOKENS = 65_536;

    /** Maximum heap size of one token in a tree, excluding its text. */
    public static final int TOKEN_BYTES = 80;

    private static final int KEY_CHARS = 256;

    private JsonLimits() {}

    /** Returns parser constraints that allow at most {@code count} tokens. */
    public static StreamReadConstraints.Builder tokens(long count) {
        return StreamReadConstraints.builder().maxTokenCount(count).maxNameLength(KEY_CHARS);
    }
}
