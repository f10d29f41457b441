package io.scrimplb.proxy.spec;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Describes the directory, Unix socket or child load balancer behind an endpoint.
 *
 * <p>An endpoint may serve a different path than the one requested, such as {@code /docs/index.html} for {@code
 * /docs/}. This description lets the proxy apply access control to the path that is actually served.
 *
 * @param id identifies the program behind the endpoint; endpoints on one machine that lead to the same program share
 *     the ID
 * @param substitutes the names of the index files, and the path of the fallback file (which starts with a slash); empty
 *     unless the endpoint is a directory
 * @param rewrites present if the endpoint is a child load balancer and it, or anything behind it, may change a
 *     request's path
 */
public record LocalContent(String id, List<String> substitutes, Optional<Rewrites> rewrites) {
    /**
     * The header with which the proxy controls substitute paths. A substitute is a path that an endpoint serves in
     * place of the requested one, such as {@code /docs/index.html} for {@code /docs/}. Access rules must cover that
     * path too.
     *
     * <p>To ask which substitutes a request would lead to, the proxy sends the value {@link #QUESTION}. The endpoint
     * replies with 204 and one such header per percent-encoded substitute, or with {@link #NO_SUBSTITUTE}. A child load
     * balancer lists both its own rewritten path and its endpoint's substitutes.
     *
     * <p>To limit which substitutes the endpoint may serve, the proxy sends the permitted paths, separated by spaces.
     */
    public static final String FILE_HEADER = "Scrimp-File";

    public static final String QUESTION = "?";
    public static final String NO_SUBSTITUTE = "none";

    /**
     * Lists how an application's request paths may be rewritten after they leave this proxy, by a child load balancer
     * or by further load balancers behind it.
     *
     * @param complete false if there are more rewrites than those listed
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
