package io.scrimplb.proxy.spec;

import java.util.List;

/**
 * The directory or Unix socket behind an endpoint. The proxy needs it to apply protection to the file that really answers a request.
 *
 * @param id equal for all endpoints of a machine that serve the same directory or socket, although their ports differ
 * @param substitutes files that may answer in place of the requested path: names of index files, and the fallback, which begins with a
 *     slash. Empty for a socket. An endpoint that has any must obey the header {@link #FILE_HEADER}
 */
public record LocalContent(String id, List<String> substitutes) {
    /**
     * With the value {@link #QUESTION}, this request header asks which substitute would answer the request. The endpoint replies with 204,
     * and names the percent-encoded path of the substitute in the same header, or {@link #NO_SUBSTITUTE}. With any other value, the endpoint
     * refuses to use a substitute other than the one named.
     */
    public static final String FILE_HEADER = "Scrimp-File";

    public static final String QUESTION = "?";
    public static final String NO_SUBSTITUTE = "none";

    public LocalContent {
        substitutes = List.copyOf(substitutes);
    }
}
