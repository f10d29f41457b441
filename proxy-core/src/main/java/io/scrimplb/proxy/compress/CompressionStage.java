package io.scrimplb.proxy.compress;

import io.scrimplb.proxy.filter.ResponseStage;
import io.scrimplb.proxy.http.Ascii;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.HeaderLines;
import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.http.RequestHead;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Decides whether one response is compressed, and writes the headers that go with it. Used on one event loop. */
public final class CompressionStage implements ResponseStage {

    /** A smaller body fits into one packet with its header anyway. */
    private static final int MIN_BYTES = 512;

    private static final String ACCEPT_ENCODING = "Accept-Encoding";
    private static final String ETAG = "ETag";

    private final Compressors compressors;
    private final String tenant;
    private final List<ContentCoding> accepted;

    /** The client's {@code If-None-Match} if it has tags of compressed responses; else empty. */
    private final String cachedTags;

    private boolean forbidden;

    /**
     * @param tenant whose share it uses
     * @param edits of the request; its conditions get the application's entity tags back
     */
    public CompressionStage(Compressors compressors, String tenant, RequestHead request, HeaderEdits edits) {
        this.compressors = compressors;
        this.tenant = tenant;
        boolean unchanged = !value(request, "range").isEmpty() || hasNoTransform(value(request, "cache-control"));
        accepted = unchanged ? List.of() : ContentCoding.accepted(value(request, "accept-encoding"));
        List<ContentCoding> all = List.of(ContentCoding.values());
        // A 304 must not confirm a copy in a coding that this request cannot use. Chromium would take a range from its
        // compressed copy.
        boolean reads = request.methodIs("GET") || request.methodIs("HEAD");
        cachedTags = restoreTags(request, "If-None-Match", reads ? accepted : all, edits);
        restoreTags(request, "If-Match", all, edits);
    }

    /** Keeps the response uncompressed. */
    public void forbid() {
        forbidden = true;
    }

    /** Returns the client's value if it was changed, else an empty text. */
    private static String restoreTags(
            RequestHead request, String name, List<ContentCoding> codings, HeaderEdits edits) {
        String sent = value(request, name.toLowerCase(Locale.ROOT));
        String original = sent.isEmpty() ? sent : EntityTags.original(sent, codings);
        if (original.equals(sent)) {
            return "";
        }
        HeaderEdit edit = HeaderEdit.set(name, original);
        // An earlier filter may have removed the header.
        if (!edits.drops(edit.line(), 0, edit.nameLength())) {
            edits.put(edit);
        }
        return sent;
    }

    @Override
    public void onResponse(Response response) {
        int status = response.status();
        // Errors of the proxy must stay cheap, because a flood causes them.
        if (status == 204 || status == 205 || response.cause().isPresent()) {
            return;
        }
        List<HttpHeader> headers = response.headers();
        Optional<String> tag = HttpHeader.first(headers, ETAG);
        if (status == 304) {
            tag.ifPresent(own -> repeatCachedTag(own, response));
        }
        if (forbidden || !isCompressible(status, headers, response.contentLength())) {
            return;
        }
        vary(value(headers, "Vary"), response);
        if (status == 206 || status == 304) {
            return;
        }
        Compressor compressor = compressors.open(accepted, tenant, response.contentLength());
        if (compressor != null && response.transformBody(compressor)) {
            response.edit(compressor.coding().header());
            tag.map(own -> EntityTags.compressed(own, compressor.coding()))
                    .filter(own -> own.startsWith("W/"))
                    .ifPresent(own -> response.edit(HeaderEdit.set(ETAG, own)));
        }
    }

    /** A cache finds the response that a 304 confirms by its tag (RFC 9111, 4.3.4). */
    private void repeatCachedTag(String own, Response response) {
        for (ContentCoding coding : accepted) {
            String tag = EntityTags.compressed(own, coding);
            if (cachedTags.contains(tag)) {
                response.edit(HeaderEdit.set(ETAG, tag));
                return;
            }
        }
    }

    /** Whether some client may get this content compressed. A 206 or 304 does not tell its size, and a 304 seldom its type. */
    private static boolean isCompressible(int status, List<HttpHeader> headers, long length) {
        String coding = value(headers, "Content-Encoding");
        return (status == 206 || status == 304 || length < 0 || length >= MIN_BYTES)
                && HttpHeader.first(headers, "Content-Type")
                        .map(CompressibleTypes::isCompressible)
                        .orElse(status == 304)
                && (coding.isEmpty() || coding.equalsIgnoreCase("identity"))
                && (status == 206 || value(headers, "Content-Range").isEmpty())
                && !hasNoTransform(value(headers, "Cache-Control"));
    }

    private static void vary(String present, Response response) {
        if (!lists(present, "*") && !lists(present, ACCEPT_ENCODING)) {
            response.edit(HeaderEdit.set("Vary", joined(present, ACCEPT_ENCODING)));
        }
    }

    private static boolean hasNoTransform(String cacheControl) {
        return lists(cacheControl, "no-transform");
    }

    private static boolean lists(String list, String element) {
        for (String each : list.split(",", -1)) {
            if (each.strip().equalsIgnoreCase(element)) {
                return true;
            }
        }
        return false;
    }

    /** All lines of a field as one list; empty if there is none. */
    private static String value(List<HttpHeader> headers, String name) {
        String all = "";
        for (HttpHeader header : headers) {
            all = header.is(name) ? joined(all, header.value()) : all;
        }
        return all;
    }

    /** @param name in lower case */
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
}
