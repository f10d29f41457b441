package io.scrimplb.proxy.compress;

import java.util.List;
import java.util.regex.Pattern;

/**
 * Converts between an application's ETags and the ETags of compressed responses, which must differ (RFC 9110, 8.8.3).
 * For example, {@code "a"} becomes {@code W/"a-gzip"}.
 *
 * <p>The new tag is weak because the same content does not always compress to the same bytes.
 *
 * <p>The suffix lets the proxy recognize its own tags in a conditional request and restore the original tags for the
 * application.
 */
final class EntityTags {

    private static final Pattern COMPRESSED = Pattern.compile("W/\"([^\"]*)-(zstd|gzip)\"");

    private EntityTags() {}

    /**
     * Returns the ETag for the compressed response. A weak tag is returned unchanged, since it is valid for all
     * codings.
     */
    static String compressed(String tag, ContentCoding coding) {
        if (tag.length() < 2 || !tag.startsWith("\"") || !tag.endsWith("\"")) {
            return tag;
        }
        return "W/" + tag.substring(0, tag.length() - 1) + "-" + coding.token() + "\"";
    }

    /**
     * Restores the application's ETags in {@code tags}, which is an {@code If-None-Match} or {@code If-Match} value.
     * For example, {@code W/"a-gzip"} becomes {@code "a"} if {@code codings} includes gzip.
     */
    static String original(String tags, List<ContentCoding> codings) {
        return COMPRESSED
                .matcher(tags)
                .replaceAll(tag ->
                        codings.stream().anyMatch(coding -> coding.token().equals(tag.group(2))) ? "\"$1\"" : "$0");
    }
}
