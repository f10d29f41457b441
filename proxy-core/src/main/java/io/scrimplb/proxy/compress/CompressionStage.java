package io.scrimplb.proxy.compress;

import io.scrimplb.proxy.filter.ResponseStage;
import io.scrimplb.proxy.http.Ascii;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.HeaderLines;
import io.scrimplb.proxy.http.RequestHead;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Decides whether to compress a response and adjusts its headers accordingly. Confined to one event loop. */
public final class CompressionStage {

    /** Minimum body size for compression. A smaller response fits in a single packet anyway. */
    private static final int MIN_BYTES = 512;

    private static final List<ContentCoding> ALL = List.of(ContentCoding.values());
    private static final String ACCEPT_ENCODING = "Accept-Encoding";
    private static final String ETAG = "ETag";
    private static final HeaderEdit VARY = HeaderEdit.set("Vary", ACCEPT_ENCODING);

    private final Compressors compressors;
    private final List<ContentCoding> accepted;

    /**
     * The {@code If-None-Match} value as the client sent it, before suffixes such as {@code -gzip} were removed from
     * its ETags. An empty string if nothing was removed.
     */
    private final String cachedTags;

    private boolean forbidden;

    /**
     * Prepares to compress the response to {@code request}.
     *
     * @param edits receives changes to the request headers. The changes restore the application's original ETags, so
     *     that {@code W/"a-gzip"} becomes {@code "a"}
     */
    public CompressionStage(Compressors compressors, RequestHead request, HeaderEdits edits) {
        this.compressors = compressors;
        boolean unchanged = !value(request, "range").isEmpty() || hasNoTransform(value(request, "cache-control"));
        accepted = unchanged ? List.of() : compressors.accepted(value(request, "accept-encoding"));

        // Turn our ETag W/"a-gzip" back into the application's "a", so that the application can answer 304. Skip this
        // for a GET or HEAD that needs uncompressed content, such as a range request. Given a 304, Chromium wrongly
        // reads the range from its cached gzip copy.
        boolean reads = request.methodIs("GET") || request.methodIs("HEAD");
        cachedTags = restoreTags(request, "If-None-Match", reads ? accepted : ALL, edits);
        restoreTags(request, "If-Match", ALL, edits);
    }

    /** Returns whether the filters and the client allow compression. */
    public boolean isWanted() {
        return !forbidden && !accepted.isEmpty();
    }

    /** Keeps the response uncompressed. */
    public void forbid() {
        forbidden = true;
    }

    /**
     * Rewrites the ETags in the request header {@code name} to the form that the application issued. For example,
     * {@code W/"a-gzip"} becomes {@code "a"}.
     *
     * @return the header value as the client sent it, or an empty string if no ETag needed rewriting
     */
    private static String restoreTags(
            RequestHead request, String name, List<ContentCoding> codings, HeaderEdits edits) {
        String sent = value(request, name.toLowerCase(Locale.ROOT));
        String original = sent.isEmpty() ? sent : EntityTags.original(sent, codings);
        if (original.equals(sent)) {
            return "";
        }
        HeaderEdit edit = HeaderEdit.set(name, original);
        // Do not bring back a header that an earlier filter has removed.
        if (!edits.drops(edit.line(), 0, edit.nameLength())) {
            edits.put(edit);
        }
        return sent;
    }

    /**
     * Compresses a response if that is worthwhile. Call this after all other stages.
     *
     * @param body the whole body with its compressed copies, or null if the body is streamed
     * @return the copy to send in place of {@code body}, or null if the body is unchanged or a transformer compresses it
     */
    public byte @Nullable [] apply(ResponseStage.Response response, @Nullable CompressedCopies body) {
        int status = response.status();
        // Do not compress the proxy's own error responses, which must stay cheap during a request flood.
        if (status == 204 || status == 205 || response.cause().isPresent()) {
            return null;
        }
        Optional<String> tag = Optional.of(response.joinedHeader(ETAG)).filter(own -> !own.isEmpty());
        if (status == 304) {
            tag.ifPresent(own -> repeatCachedTag(own, response));
        }
        if (forbidden || !isCompressible(status, response)) {
            return null;
        }
        addVary(response.joinedHeader("Vary"), response);
        if (status == 206 || status == 304) {
            return null;
        }
        if (body != null) {
            return chooseCopy(body, tag, response);
        }
        Compressor compressor = compressors.open(accepted, response.contentLength());
        if (compressor != null && response.transformBody(compressor)) {
            announce(compressor.coding(), tag, response);
        }
        return null;
    }

    /** Returns a copy in the best coding that exists or can be made now, or null if there is none. */
    private byte @Nullable [] chooseCopy(CompressedCopies body, Optional<String> tag, ResponseStage.Response response) {
        for (ContentCoding coding : accepted) {
            byte[] copy = body.get(coding);
            if (copy == null) {
                Compressor compressor = compressors.open(List.of(coding), body.original().length);
                copy = compressor == null ? null : body.make(compressor);
            }
            if (copy != null) {
                announce(coding, tag, response);
                return copy;
            }
        }
        return null;
    }

    private static void announce(ContentCoding coding, Optional<String> tag, ResponseStage.Response response) {
        response.edit(coding.header());
        tag.map(own -> EntityTags.compressed(own, coding))
                .filter(own -> own.startsWith("W/"))
                .ifPresent(own -> response.edit(HeaderEdit.set(ETAG, own)));
    }

    /**
     * Rewrites the ETag of a 304 response to match the client's cached, compressed copy. For example, {@code "a"}
     * becomes {@code W/"a-gzip"}. Caches use the ETag to find the stored response (RFC 9111, 4.3.4).
     */
    private void repeatCachedTag(String own, ResponseStage.Response response) {
        for (ContentCoding coding : accepted) {
            String tag = EntityTags.compressed(own, coding);
            if (cachedTags.contains(tag)) {
                response.edit(HeaderEdit.set(ETAG, tag));
                return;
            }
        }
    }

    /**
     * Returns whether the content is worth compressing, regardless of what this client accepts. A 206 or 304 is judged
     * like the full response, because both need the same {@code Vary} header.
     */
    private static boolean isCompressible(int status, ResponseStage.Response response) {
        long length = response.contentLength();
        String type = response.joinedHeader("Content-Type");
        String coding = response.joinedHeader("Content-Encoding");
        return (status == 206 || status == 304 || length < 0 || length >= MIN_BYTES)
                && (type.isEmpty() ? status == 304 : CompressibleTypes.isCompressible(type.split(",", 2)[0]))
                && (coding.isEmpty() || coding.equalsIgnoreCase("identity"))
                && (status == 206 || response.joinedHeader("Content-Range").isEmpty())
                && !hasNoTransform(response.joinedHeader("Cache-Control"));
    }

    private static void addVary(String present, ResponseStage.Response response) {
        if (present.isEmpty()) {
            response.edit(VARY);
        } else if (!lists(present, "*") && !lists(present, ACCEPT_ENCODING)) {
            response.edit(HeaderEdit.set("Vary", joined(present, ACCEPT_ENCODING)));
        }
    }

    private static boolean hasNoTransform(String cacheControl) {
        return !cacheControl.isEmpty() && lists(cacheControl, "no-transform");
    }

    private static boolean lists(String list, String element) {
        for (String item : list.split(",", -1)) {
            if (item.strip().equalsIgnoreCase(element)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns all values of a request header joined by commas, or an empty string if it is absent.
     *
     * @param name the header name in lower case
     */
    private static String value(RequestHead request, String name) {
        HeaderLines lines = request.lines;
        String all = "";
        for (int i = 0; i < lines.count; i++) {
            if (Ascii.equals(request.bytes, lines.nameStart[i], lines.nameEnd[i], name)) {
                all = joined(all, request.value(i));
            }
        }
        return all;
    }

    private static String joined(String list, String more) {
        return list.isEmpty() ? more : list + ", " + more;
    }

    /**
     * Converts between an application's ETags and the ETags of compressed responses, which must differ (RFC 9110, 8.8.3).
     * For example, {@code "a"} becomes {@code W/"a-gzip"}.
     *
     * <p>The new tag is weak because the same content does not always compress to the same bytes.
     *
     * <p>The suffix lets the proxy recognize its own tags in a conditional request and restore the original tags for the
     * application.
     */
    private static final class EntityTags {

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
}
