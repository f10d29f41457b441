package io.scrimplb.proxy.compress;

import java.util.List;
import java.util.regex.Pattern;

/**
 * Gives compressed responses entity tags of their own (RFC 9110, 8.8.3), and gives the application its own tags back. The strong tag {@code
 * "a"} becomes {@code W/"a-gzip"}. It is weak because the bytes depend on how the response was read. The suffix tells it from a weak tag of
 * the application, so conditions work even if the application compares tags as plain text.
 */
final class EntityTags {

    private static final Pattern COMPRESSED = Pattern.compile("W/\"([^\"]*)-(zstd|gzip)\"");

    private EntityTags() {}

    /** The tag of the compressed response. A weak tag stays as it is, since it holds for all codings. */
    static String compressed(String tag, ContentCoding coding) {
        if (tag.length() < 2 || !tag.startsWith("\"") || !tag.endsWith("\"")) {
            return tag;
        }
        return "W/" + tag.substring(0, tag.length() - 1) + "-" + coding.token() + "\"";
    }

    /** The value of {@code If-None-Match} or {@code If-Match} with the application's tags for those of these codings. */
    static String original(String tags, List<ContentCoding> codings) {
        return COMPRESSED
                .matcher(tags)
                .replaceAll(tag ->
                        codings.stream().anyMatch(coding -> coding.token().equals(tag.group(2))) ? "\"$1\"" : "$0");
    }
}
