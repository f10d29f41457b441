package io.scrimplb.proxy.compress;

import io.scrimplb.proxy.http.AcceptEncoding;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.transport.loop.Footprint;
import java.util.ArrayList;
import java.util.List;

/** The codings that the proxy can produce (RFC 9110, 8.4.1). */
@SuppressWarnings("ImmutableEnumChecker") // A HeaderEdit is immutable, although it has an array.
enum ContentCoding {
    ZSTD("zstd", Footprint.ZSTD),
    GZIP("gzip", Footprint.GZIP);

    private final String token;
    private final int stateBytes;
    private final HeaderEdit header;

    ContentCoding(String token, int stateBytes) {
        this.token = token;
        this.stateBytes = stateBytes;
        this.header = HeaderEdit.set("Content-Encoding", token);
    }

    /** Returns the name of the coding in HTTP headers. */
    String token() {
        return token;
    }

    HeaderEdit header() {
        return header;
    }

    /** Returns the memory used by one compressor. */
    int stateBytes() {
        return stateBytes;
    }

    /**
     * Returns the compression formats that the client accepts, most preferred first (RFC 9110, 12.5.3). A format is
     * omitted if the client would rather have no compression ({@code identity}).
     *
     * <p>If gzip and zstd rank equally, zstd comes first only if the client lists it by name. Many clients claim to
     * accept any format ({@code *}) but cannot decode zstd.
     */
    static List<ContentCoding> accepted(String acceptEncoding) {
        AcceptEncoding client = new AcceptEncoding(acceptEncoding);
        double zstd = client.weight(ZSTD.token);
        double gzip = client.weight(GZIP.token);
        List<ContentCoding> accepted = new ArrayList<>(2);
        if (gzip > 0) {
            accepted.add(GZIP);
        }
        if (zstd > 0) {
            boolean first = client.names(ZSTD.token) ? zstd >= gzip : zstd > gzip;
            accepted.add(first ? 0 : accepted.size(), ZSTD);
        }
        return accepted;
    }
}
