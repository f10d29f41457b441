package io.scrimplb.proxy.spec;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The directory, Unix socket or child load balancer behind an endpoint. The proxy needs it to apply protection to the path that really
 * answers a request.
 *
 * @param id equal for all endpoints of a machine that lead to the same program, although their ports differ
 * @param substitutes the files that may answer in place of the requested path: names of index files, and the fallback, which begins with
 *     a slash. Empty for a socket and for a child
 * @param rewrites present for a child at which, or below which, some requests end up at another path, because of a rewrite, an index
 *     file or a fallback
 */
public record LocalContent(String id, List<String> substitutes, Optional<Rewrites> rewrites) {
    /**
     * With the value {@link #QUESTION}, this request header asks which substitutes would answer the request. The endpoint replies with 204,
     * and names the percent-encoded path of each substitute in a line of the same header, or {@link #NO_SUBSTITUTE}. A child names the
     * result of its rewrite in addition to the answer of its own endpoint. Any other value lists the only substitutes that may be used,
     * separated by spaces.
     */
    public static final String FILE_HEADER = "Scrimp-File";

    public static final String QUESTION = "?";
    public static final String NO_SUBSTITUTE = "none";

    /**
     * The path prefixes that a child and the levels below it replace for one application.
     *
     * @param complete false if there are further replacements that are not listed
     */
    public record Rewrites(List<Replacement> replacements, boolean complete) {
        public Rewrites {
            replacements = List.copyOf(replacements);
        }
    }

    /**
     * The replacement of one path prefix by another. Both are written as in the configuration.
     *
     * @param ofAllPaths whether it moves the whole application, and not only the paths that a condition selects
     */
    public record Replacement(String from, String to, boolean ofAllPaths) {}

    public LocalContent {
        substitutes = List.copyOf(substitutes);
    }

    /** Whether a request may end up at another path than the one that was sent. Such an endpoint must obey {@link #FILE_HEADER}. */
    public boolean mayChangePath() {
        return !substitutes.isEmpty() || rewrites.isPresent();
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
