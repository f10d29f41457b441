package io.scrimplb.proxy.spec;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The directory, Unix socket or child load balancer behind an endpoint. The proxy needs it to apply protection to the path that really
 * answers a request.
 *
 * @param id equal for all endpoints of a machine that lead to the same program, although their ports differ
 * @param substitutes what may answer in place of the requested path: names of index files, and the fallback, which begins with a slash.
 *     Empty for a socket. A child names its rewrites instead. An endpoint that has any must obey the header {@link #FILE_HEADER}
 */
public record LocalContent(String id, List<String> substitutes) {
    /**
     * With the value {@link #QUESTION}, this request header asks which substitutes would answer the request. The endpoint replies with 204,
     * and names the percent-encoded path of each substitute in a line of the same header, or {@link #NO_SUBSTITUTE}. A child names the
     * result of its rewrite in addition to the answer of its own endpoint. Any other value lists the only substitutes that may be used,
     * separated by spaces.
     */
    public static final String FILE_HEADER = "Scrimp-File";

    public static final String QUESTION = "?";
    public static final String NO_SUBSTITUTE = "none";

    public LocalContent {
        substitutes = List.copyOf(substitutes);
    }

    /**
     * Whether a request may be answered by a substitute.
     *
     * @param header the request's {@link #FILE_HEADER}; null if it has none
     * @param substitute a percent-encoded path, or {@link #NO_SUBSTITUTE}
     */
    public static boolean allows(@Nullable String header, String substitute) {
        return header == null
                || substitute.equals(NO_SUBSTITUTE)
                || List.of(header.split(" ")).contains(substitute);
    }
}
