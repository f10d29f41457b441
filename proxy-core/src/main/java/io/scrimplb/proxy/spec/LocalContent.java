package io.scrimplb.proxy.spec;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Describes the directory, Unix socket or child load balancer behind an endpoint.
 *
 * <p>An endpoint may serve a different path than requested, such as {@code /docs/index.html} for {@code /docs/}. This
 * record lets the proxy check access to the actual path.
 *
 * @param id identifies the content. Endpoints on the same machine may share an ID
 * @param substitutes a directory's index files (such as {@code index.html}) and its fallback file (such as {@code
 *     /app.html}, with a leading slash), and {@link #PAGE_SUFFIX}
 * @param rewrites how a child load balancer may rewrite paths, if at all
 * @param scripts whether the endpoint is a directory in which scripts are run
 */
public record LocalContent(String id, List<String> substitutes, Optional<Rewrites> rewrites, boolean scripts) {
    /**
     * The header that controls substitute paths. For example, an endpoint may serve {@code /docs/index.html} as a
     * substitute for {@code /docs/}. The proxy must check access to the substitute too, which takes three steps:
     *
     * <ol>
     * <li>The proxy sends a query with this header set to {@link #QUERY}.
     * <li>The endpoint replies with status 204 and repeats the header for each percent-encoded substitute. If there are
     * none, the value is {@link #NO_SUBSTITUTE}. A child load balancer also lists its own rewritten path.
     * <li>The proxy forwards the real request. The header now lists the permitted substitutes, separated by spaces.
     * </ol>
     */
    public static final String FILE_HEADER = "Scrimp-File";

    /**
     * Among the {@link #substitutes}, means that {@code /note.html} may be served for {@code /note}. It cannot be the
     * name of an index file, because those do not begin with a dot.
     */
    public static final String PAGE_SUFFIX = ".html";

    /** The encodings of precompressed copies. If a client gives several the same weight, the earliest is used. */
    public static final List<Encoding> ENCODINGS =
            List.of(new Encoding("br", ".br"), new Encoding("zstd", ".zst"), new Encoding("gzip", ".gz"));

    public static final String QUERY = "?";
    public static final String NO_SUBSTITUTE = "none";

    /**
     * Lists the path rewrites that a child load balancer or its descendants may apply.
     *
     * @param complete false if the list was truncated
     */
    public record Rewrites(List<Replacement> replacements, boolean complete) {
        public Rewrites {
            replacements = List.copyOf(replacements);
        }
    }

    /**
     * A rewrite that replaces one path prefix with another. Both prefixes are written as in the configuration.
     *
     * @param ofAllPaths true if the rewrite applies to the whole application, false if a condition restricts it to some
     *     paths
     */
    public record Replacement(String from, String to, boolean ofAllPaths) {}

    /** A content coding, and the suffix of the files that have it. */
    public record Encoding(String name, String suffix) {}

    public LocalContent {
        substitutes = List.copyOf(substitutes);
    }

    /**
     * Returns whether the endpoint may serve a different path than the one requested, because of an index file, a
     * fallback file or a rewrite. Such an endpoint must honour {@link #FILE_HEADER}.
     */
    public boolean mayChangePath() {
        return !substitutes.isEmpty() || rewrites.isPresent();
    }

    /**
     * Returns whether an endpoint may serve the given path, such as an index file, in place of the requested path.
     *
     * @param header the request's {@link #FILE_HEADER}, which lists the permitted paths; null if there is no
     *     restriction
     * @param substitute a percent-encoded path, or {@link #NO_SUBSTITUTE}
     */
    public static boolean allows(@Nullable String header, String substitute) {
        return header == null
                || substitute.equals(NO_SUBSTITUTE)
                || List.of(header.split(" ")).contains(substitute);
    }
}
